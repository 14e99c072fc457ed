# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the mismatches of a comparison by kind, and turns them into the comparison record.

Missing values are always a difference. Different, extra and unsent values are one too, unless the operator has accepted
their kind; that accepts all of them, not only the examples. Recomputed and newer values are expected, and only noted.
Accepted unsent values make the comparison partial, so that no report claims that all data has moved.

Every value is counted, but only the first few measurements of each kind are named.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list
from ..._text import all_of, plural
from ..formats.outline import AS_STORED
from . import unsent

MISSING = "missing"
DIFFERENT = "different"
EXTRA = "extra"
UNSENT = "unsent"
RECOMPUTED = "recomputed"
NEWER = "newer"

Kind = collections.namedtuple("Kind", ["name", "description", "waiver"])
"""waiver: the id that accepts the kind; None if there is none."""
KINDS = (
    Kind(MISSING, "missing in the target", None),
    Kind(DIFFERENT, "different in the target", "values-different"),
    Kind(EXTRA, "only in the target (deleted on the source, or backfilled)", "values-extra"),
    Kind(UNSENT, "not transferable", unsent.ACCEPT),
    Kind(RECOMPUTED, "computed differently by the target's continuous queries", None),
    Kind(NEWER, "written to the target alone since the migration began", None),
)
EXPECTED = (RECOMPUTED, NEWER)
MAX_NAMED = 20
"""Measurements that are named for each kind."""
BY_CHECKSUM = (
    "{0} matched by checksum on every replica, with one value of each series and field queried; "
    "{1} compared value by value"
)

# The totals in Tally.data. Those of shards are absent until a shard has matched by checksum.
SOURCE_VALUES = "values"
SHARDS_BY_CHECKSUM = "files"
INEXACT_SHARDS = "as_stored"


class Tally(object):
    """data is saved as JSON. Beside the totals, it has two entries by kind.

    counts: the number of values. named: {measurement: [count, example]}.
    """

    def __init__(self, data=None):
        # type: (t.Optional[dict[str, t.Any]]) -> None
        self.data = data or {SOURCE_VALUES: 0, "counts": {}, "named": {}}  # type: dict[str, t.Any]

    @classmethod
    def of_files(cls, values, is_exact):
        # type: (int, bool) -> Tally
        """Return the tally of one shard that matches by checksum. Unless is_exact, values may count a point twice."""
        tally = cls()
        tally.data[SOURCE_VALUES] = values
        tally.data[SHARDS_BY_CHECKSUM] = 1
        tally.data[INEXACT_SHARDS] = 0 if is_exact else 1
        return tally

    def count(self, kind):
        # type: (str) -> int
        return int(self.data["counts"].get(kind, 0))

    def add(self, kind, measurement, count, example):
        # type: (str, str, int, str) -> None
        """Count values of one kind in a measurement. Its first example is kept."""
        self.data["counts"][kind] = self.count(kind) + count
        self._name(kind, measurement, count, example)

    def _name(self, kind, measurement, count, example):
        # type: (str, str, int, str) -> None
        named = self.data["named"].setdefault(kind, {})
        if measurement in named:
            earlier_count, first_example = named[measurement]
            named[measurement] = [earlier_count + count, first_example]
        elif len(named) < MAX_NAMED:
            named[measurement] = [count, example]

    def merge(self, other):
        # type: (Tally) -> None
        """Add another tally to this one."""
        for total in (SOURCE_VALUES, SHARDS_BY_CHECKSUM, INEXACT_SHARDS):
            if total in other.data:
                self.data[total] = self.data.get(total, 0) + other.data[total]
        for kind, named in other.data["named"].items():
            self.data["counts"][kind] = self.count(kind) + other.count(kind)
            for measurement, (count, example) in sorted(named.items()):
                self._name(kind, measurement, count, example)

    def record(self, shards, skipped, accepted):
        # type: (int, list[str], set[str]) -> dict[str, t.Any]
        """Return the record that _verdict judges. shards: their number. skipped: what could not be compared."""
        differences = []
        notes = []
        for kind in KINDS:
            if not self.count(kind.name):
                continue
            text = self._describe(kind)
            if kind.waiver in accepted:
                notes.append("Accepted as {0}: {1}".format(kind.waiver, text))
            elif kind.name in EXPECTED:
                notes.append(text)
            elif kind.waiver:
                differences.append(text + " [{0}]".format(kind.waiver))
            else:
                differences.append(text)
        notes.extend(self._checksum_notes(shards))

        not_compared = list(skipped)
        has_accepted_loss = self.count(UNSENT) > 0 and unsent.ACCEPT in accepted
        if has_accepted_loss:
            not_compared.append("{0} that cannot be transferred".format(plural(self.count(UNSENT), "value")))
        values = self.data[SOURCE_VALUES]
        return {
            "level": "points",
            "method": "digest",
            "before": {"shards": shards, "values": values},
            "after": {"shards": shards, "values": values - self.count(MISSING) - self.count(UNSENT)},
            "differences": differences,
            "notes": notes,
            "skipped": not_compared,
            "partial_accepted": has_accepted_loss and not skipped,
            "sentence": self._sentence(shards, skipped),
        }

    def _describe(self, kind):
        # type: (Kind) -> str
        """Return the count of a kind, its measurements, and the example of the first one by name."""
        named = self.data["named"][kind.name]
        measurements = []
        for measurement, (count, _example) in sorted(named.items()):
            measurements.append("{0} ({1})".format(measurement, count))
        _count, example = named[min(named)]
        values = plural(self.count(kind.name), "value")
        return "{0} {1}: {2}, such as {3}".format(values, kind.description, name_list(measurements, MAX_NAMED), example)

    def _checksum_notes(self, shards):
        # type: (int) -> list[str]
        notes = []
        by_checksum = self.data.get(SHARDS_BY_CHECKSUM)
        if by_checksum:
            notes.append(BY_CHECKSUM.format(plural(by_checksum, "shard"), shards - by_checksum))
        inexact = self.data.get(INEXACT_SHARDS)
        if inexact:
            notes.append(AS_STORED.format(plural(inexact, "large shard")))
        return notes

    def _sentence(self, shards, skipped):
        # type: (int, list[str]) -> str
        """Return the summary for the report. Newer values do not keep it from saying "verified"."""
        counts = []
        for kind in KINDS:
            if self.count(kind.name) and kind.name != NEWER:
                counts.append("{0:,} {1}".format(self.count(kind.name), kind.name))
        outcome = "compared ({0})".format(", ".join(counts)) if counts else "verified"
        total = self.data[SOURCE_VALUES]
        values = plural(total, "value") if skipped else all_of(total, "value")
        return "{0} in {1} {2}".format(values, plural(shards, "shard"), outcome)
