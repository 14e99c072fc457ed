# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What to count in each shard."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401


class CountPlan(object):
    """A shard is counted whole, in some of its measurements and fields, or not at all.

    over_budget: the shards that should be counted whole, but are too large for that.
    routine: those that are counted whole only because their files are small enough.
    without_twins: the routine ones in which one field stands for its twins (twin_fields.py).
    """

    def __init__(self):
        # type: () -> None
        self.over_budget = set()  # type: set[str]
        self.routine = set()  # type: set[str]
        self.without_twins = set()  # type: set[str]
        self._whole = set()  # type: set[str]
        self._measurements = {}  # type: dict[str, set[str]]
        self._fields = {}  # type: dict[str, set[tuple[str, str]]]

    def count_whole(self, shard, is_routine=False):
        # type: (str, bool) -> None
        self._whole.add(shard)
        if is_routine:
            self.routine.add(shard)

    def count_measurements(self, shard, measurements):
        # type: (str, t.Iterable[str]) -> None
        for measurement in measurements:
            self._measurements.setdefault(shard, set()).add(measurement)

    def count_fields(self, shard, fields):
        # type: (str, t.Iterable[tuple[str, str]]) -> None
        """Count some fields of a shard, given as pairs of a measurement and a field."""
        for pair in fields:
            self._fields.setdefault(shard, set()).add(pair)

    def shards(self):
        # type: () -> set[str]
        """Return a new set of the shards in which anything is counted."""
        return self._whole.union(self._measurements, self._fields)

    def is_counted_whole(self, shard):
        # type: (str) -> bool
        return shard in self._whole

    def includes(self, shard, measurement, field):
        # type: (str, str, str) -> bool
        """Return whether a field of a shard is counted."""
        if shard in self._whole or measurement in self._measurements.get(shard, ()):
            return True
        return (measurement, field) in self._fields.get(shard, ())
