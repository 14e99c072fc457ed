# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The times for which InfluxDB 2 schedules a task. Times are whole seconds since 1970, and a schedule is in UTC."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.durations import SECONDS

DURATION_PART = re.compile(r"(\d+)(mo|ms|[a-z])")
YEAR_ONE = -62135596800
"""The server aligns an interval to the zero time of Go, so that a week begins on Monday."""
MACROS = {
    "@yearly": "0 0 0 1 1 *",
    "@annually": "0 0 0 1 1 *",
    "@monthly": "0 0 0 1 * *",
    "@weekly": "0 0 0 * * 0",
    "@daily": "0 0 0 * * *",
    "@midnight": "0 0 0 * * *",
    "@hourly": "0 0 * * * *",
    "@every_minute": "0 * * * * *",
    "@every_second": "* * * * * *",
}
WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
CRON_TERM = re.compile(r"(?:\*|(\d+)(?:-(\d+))?)(?:/([1-9]\d*))?$")
"""*, START or START-END, each with an optional /STEP."""


def duration(text):
    # type: (str) -> int
    """Return the seconds of a duration such as 1h30m or -5s.

    Raises FleetError for months and years, whose length varies, and for units below a second.
    """
    unsigned = text.lstrip("-")
    parts = DURATION_PART.findall(unsigned)
    other_text = DURATION_PART.sub("", unsigned)
    if not parts or other_text:
        raise FleetError("{0!r} is not a duration".format(text))
    total = 0
    for count, unit in parts:
        if unit not in SECONDS:
            raise FleetError("{0} is not a fixed number of seconds".format(text))
        total += int(count) * SECONDS[unit]
    return -total if text.startswith("-") else total


def parse(every, cron):
    # type: (str, str) -> t.Union[Interval, Cron]
    """Return the timetable for a task's options every and cron, of which one is set. Raises FleetError."""
    cron = cron.strip().lower()
    if cron.startswith("@every "):
        parts = cron.split()[1:]  # as in "@every 1h 30m"
        return Interval(duration("".join(parts)))
    if cron:
        return Cron(MACROS.get(cron, cron))
    return Interval(duration(every))


class Interval(object):
    """The option every."""

    def __init__(self, period):
        # type: (int) -> None
        if period < 1:
            raise FleetError("the interval is shorter than a second")
        self.period = period

    def between(self, first, last):
        # type: (int, int) -> list[int]
        """Return the scheduled times from first to last, inclusive."""
        aligned = first + (YEAR_ONE - first) % self.period
        return list(range(aligned, last + 1, self.period))


class Cron(object):
    """The option cron: five fields, or six with the second first, or seven with the year last.

    Unlike in Unix, both fields for the day must match.
    """

    def __init__(self, text):
        # type: (str) -> None
        fields = text.split()
        if len(fields) == 5:
            fields.insert(0, "0")
        if len(fields) == 6:
            fields.append("*")
        if len(fields) != 7:
            raise FleetError("{0!r} is not a cron expression".format(text))
        seconds, minutes, hours, days, months, weekdays, years = fields
        self._seconds = sorted(_values(seconds, 0, 59))
        self._minutes = _values(minutes, 0, 59)
        self._hours = _values(hours, 0, 23)
        self._days = _values(days, 1, 31)
        self._months = _values(months, 1, 12, MONTHS)
        self._weekdays = _values(weekdays, 0, 6, WEEKDAYS)
        self._years = _values(years, 1970, 2099)

    def between(self, first, last):
        # type: (int, int) -> list[int]
        """Return the scheduled times from first to last, inclusive."""
        times = []  # type: list[int]
        first_minute = first - first % 60
        for minute in range(first_minute, last + 1, 60):
            if self._matches(time.gmtime(minute)):
                times.extend(minute + second for second in self._seconds)
        return [moment for moment in times if first <= moment <= last]

    def _matches(self, date):
        # type: (time.struct_time) -> bool
        weekday = (date.tm_wday + 1) % 7  # Python counts from Monday
        return (
            date.tm_min in self._minutes
            and date.tm_hour in self._hours
            and date.tm_mday in self._days
            and date.tm_mon in self._months
            and weekday in self._weekdays
            and date.tm_year in self._years
        )


def _values(field, lowest, highest, names=()):
    # type: (str, int, int, t.Sequence[str]) -> set[int]
    """Return the values of one cron field. names stand for the values from the lowest on."""
    for number, name in enumerate(names, lowest):
        field = field.replace(name, str(number))
    values = set()  # type: set[int]
    for term in field.split(","):
        match = CRON_TERM.match(term)
        if not match:
            raise FleetError("{0!r} is not a field of a cron expression".format(field))
        start, end, step = match.groups()
        if start and not end and not step:
            values.add(int(start))
            continue
        first = int(start or lowest)
        last = int(end or highest)
        values.update(range(first, last + 1, int(step or 1)))
    if not values:
        raise FleetError("the cron field {0!r} matches nothing".format(field))
    return values
