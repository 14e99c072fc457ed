# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the backfill needs to know about a task or a continuous query. Times are seconds since 1970."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import re

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError

MAX_VALUES = 250000
"""The values of one run are compared in the memory of the database's host."""
TOO_LARGE = "its result is too large to compare"

Place = collections.namedtuple("Place", ["database", "policy", "measurements", "pattern"])
"""What a job reads or writes. In 2.x, database is a bucket's id. Each part is empty if it could be any.

pattern: a regular expression that is found in the name of each measurement.
"""
TimeRange = collections.namedtuple("TimeRange", ["start", "end"])
"""The end is not included."""
Key = collections.namedtuple("Key", ["bucket", "measurement", "tags", "field", "time"])
"""The identity of a value. tags: the sorted pairs that are not empty."""


class Job(object):
    """Scheduled work. A run is named by its scheduled time. The methods that ask the server raise FleetError."""

    def __init__(self, name):
        # type: (str) -> None
        self.name = name
        self.offset = 0
        """The seconds by which a run starts after its scheduled time."""
        self.sources = []  # type: list[Place]
        self.targets = [Place("", "", (), "")]
        self.obstacle = "its definition is not understood"
        """Why the definition permits no backfill. Such a job is never previewed or executed."""
        self.fills_own_gaps = False
        self.replaced_until = 0.0
        """Until this time, a task of 2.x has done the work of this continuous query."""
        self.resumed = 0
        """The run that the server is executing again, if any."""
        self.outcomes = {}  # type: dict[int, bool]
        """Whether each run has succeeded, as far as the server keeps a history."""

    def times(self, first, last):
        # type: (float, float) -> list[int]
        """Return the runs of a period, or none if the schedule is not understood."""
        return []

    def may_run(self, first, last):
        # type: (float, float) -> bool
        """Return False only if no run starts in a period."""
        return True

    def recomputed_range(self, first, last):
        # type: (int, int) -> t.Optional[TimeRange]
        """Return the range over which an operator recomputes some runs, or None if that takes their scheduled times."""
        return None  # noqa: RET501 (subclasses return values)

    def time_range(self, moment):
        # type: (int) -> TimeRange
        """Return what a run reads."""
        raise NotImplementedError

    def preview(self, moment):
        # type: (int) -> dict[Key, t.Any]
        """Return the values that a run would write now."""
        raise NotImplementedError

    def possible_keys(self, moment):
        # type: (int) -> set[Key]
        """Return at least the keys that a run would write now. These can be known where its values are not."""
        return set(self.preview(moment))

    def may_have_input(self, moment):
        # type: (int) -> bool
        """Return False only if the sources have no point for a run. A job that can know this also has time_range()."""
        return True

    def stored(self, moment, keys):
        # type: (int, set[Key]) -> dict[Key, t.Any]
        """Return what the targets hold for the keys of a run's preview, and perhaps more."""
        raise NotImplementedError

    def execute(self, moment):
        # type: (int) -> None
        """Write the values of a run."""
        raise NotImplementedError


def collect(pairs):
    # type: (t.Iterable[tuple[Key, t.Any]]) -> dict[Key, t.Any]
    """Return values by key. Raises FleetError if they are too many, or if their order would decide what is stored."""
    values = {}  # type: dict[Key, t.Any]
    for key, value in pairs:
        if values.get(key, value) != value:
            raise FleetError("it writes several values to one point")
        values[key] = value
        if len(values) > MAX_VALUES:
            raise FleetError(TOO_LARGE)
    return values


def may_overlap(places, others):
    # type: (list[Place], list[Place]) -> bool
    """Return whether two lists of places can have a measurement in common."""
    return any(_may_be_same(first, second) for first, second in itertools.product(places, others))


def _may_be_same(first, second):
    # type: (Place, Place) -> bool
    if first.database and second.database and first.database != second.database:
        return False
    if first.policy and second.policy and first.policy != second.policy:
        return False
    names = first.measurements or second.measurements
    return not names or any(may_have(first, name) and may_have(second, name) for name in names)


def may_have(place, measurement):
    # type: (Place, str) -> bool
    if place.measurements:
        return measurement in place.measurements
    return bool(re.search(place.pattern, to_text(measurement)))
