# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a task run when its continuous query would, and read the same intervals. Times are in seconds.

1.x counts its runs and intervals from 1970, which began on a Thursday, plus the query's offset. The option every counts
from the year 1, which began on a Monday. The option offset could make up for that, but a restart of 2.x drops each run
that waits for its offset, and so would lose a week. So where the two differ, the task gets a cron expression. If none has
the query's period, the task runs more often, and reads nothing in the runs between.

For the same reason, a task that waits for another has a later schedule, and a range that ends so much before now().
"""

from __future__ import annotations

import itertools

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.schedule.continuous import ContinuousQuery
from .....module_utils._influxdb.schedule.timetable import YEAR_ONE

MINUTE = 60
HOUR = 60 * MINUTE
DAY = 24 * HOUR
WEEK = 7 * DAY
THURSDAY = 4
PARTS_OF_60 = (30, 20, 15, 12, 10, 6, 5, 4, 3, 2, 1)
CRON_PERIODS = (
    WEEK,
    *(hours * HOUR for hours in (24, 12, 8, 6, 4, 3, 2, 1)),
    *(minutes * MINUTE for minutes in PARTS_OF_60),
    *PARTS_OF_60,
)
"""What a cron expression can repeat, longest first."""
MOST_IDLE_RUNS = 400
"""For each run that does work. It admits a year with daily runs."""
NO_DATA = ("1700-01-01T00:00:00Z", "1700-01-01T00:00:01Z")
"""Flux refuses an empty range."""


class Timing:
    """wait: by how much each run is later than the query's.

    option: every or cron, for the task's options. definitions: the lines that bounds, the arguments of range(), need.
    """

    def __init__(self, query: ContinuousQuery, wait: int) -> None:
        if query.every % query.interval and query.interval % query.every:
            raise FleetError("neither of RESAMPLE EVERY and its interval is a multiple of the other")
        self._query = query
        self._wait = wait
        period = query.every
        if (query.shift + wait - YEAR_ONE) % query.every == 0:
            self.option = f"every: {duration(query.every)}"
        else:
            period = next(candidate for candidate in CRON_PERIODS if query.every % candidate == 0)
            if query.every // period > MOST_IDLE_RUNS:
                raise FleetError("2.x cannot schedule a task at its times")
            self.option = f'cron: "{_cron(period, query.shift + wait)}"'

        self.definitions: list[str] = []
        if period == query.every and query.every >= query.interval:
            length = query.shift - query.executed_range(query.shift).start
            self.bounds = f"start: {duration(-length - wait)}"
            if wait:
                self.bounds += f", stop: {duration(-wait)}"
        else:
            self.definitions = self._computed_bounds(has_idle_runs=period < query.every)
            self.bounds = "start: start, stop: stop"

    @property
    def windows(self) -> str:
        """The arguments every and offset of a window."""
        offset = self._query.shift % self._query.interval
        return f"every: {duration(self._query.interval)}" + (f", offset: {duration(offset)}" if offset else "")

    @property
    def has_one_interval(self) -> bool:
        """Whether each run reads a single interval."""
        return self._query.span <= self._query.interval

    def _computed_bounds(self, has_idle_runs: bool) -> list[str]:
        """Return the definitions of start and stop, as in ExecuteContinuousQuery of 1.x."""
        query = self._query
        start = f"intervalAt(shift: {duration(query.interval - query.span - 1 - self._wait)})"
        stop = f"intervalAt(shift: {duration(query.interval - min(query.every, query.interval) - self._wait)})"
        lines = [
            "intervalAt = (shift) => {",
            "    t = int(v: now()) + int(v: shift)",
            "",
            f"    return time(v: t - {_remainder('t', query.interval, query.shift)})",
            "}",
        ]
        if not has_idle_runs:
            return [*lines, f"start = {start}", f"stop = {stop}"]
        return [
            *lines,
            "// No schedule has the period of the query, so the other runs read nothing.",
            f"isDue = {_remainder('int(v: now())', query.every, query.shift + self._wait)} == 0",
            f"start = if isDue then {start} else {NO_DATA[0]}",
            f"stop = if isDue then {stop} else {NO_DATA[1]}",
        ]


def _remainder(nanoseconds: str, step: int, shift: int) -> str:
    if phase := shift % step:
        nanoseconds = f"({nanoseconds} - int(v: {duration(phase)}))"
    return f"{nanoseconds} % int(v: {duration(step)})"


def duration(seconds: int) -> str:
    """Return a literal of Flux. It has no days, whose length would depend on the location."""
    hours, rest = divmod(abs(seconds), HOUR)
    parts = zip((hours, *divmod(rest, MINUTE)), "hms", strict=True)
    text = "".join(f"{count}{unit}" for count, unit in parts if count) or "0s"
    return f"-{text}" if seconds < 0 else text


def _cron(period: int, shift: int) -> str:
    """Return the expression, with seconds, for the multiples of one of CRON_PERIODS after a shift."""
    phase = shift % period
    fields = []
    for unit, next_unit in itertools.pairwise((1, MINUTE, HOUR, DAY)):
        count = next_unit // unit
        if period <= unit:
            fields.append("*")
        else:
            values = range(phase // unit % count, count, min(period // unit, count))
            fields.append(",".join(map(str, values)))
    weekday = str((THURSDAY + phase // DAY) % 7) if period == WEEK else "*"
    return " ".join([*fields, "*", "*", weekday])
