# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the findings of a comparison by kind, and turns them into the comparison record."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import name_list
from ..._text import plural
from ..formats.outline import AS_STORED
from . import unsent

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MISSING, DIFFERENT, EXTRA, UNSENT, RECOMPUTED, NEWER = "missing", "different", "extra", "unsent", "recomputed", "newer"
KINDS = (
    (MISSING, "missing in the target", None),
    (DIFFERENT, "different in the target", "values-different"),
    (EXTRA, "only in the target (deleted on the source, or backfilled)", "values-extra"),
    (UNSENT, "not transferable", unsent.ACCEPT),
    (RECOMPUTED, "computed differently by the target's continuous queries", None),
    (NEWER, "written to the target alone since the migration began", None),
)
"""Each kind with its description and the id that accepts it."""
EXPECTED = (RECOMPUTED, NEWER)
BY_CHECKSUM = "{0} matched by checksum on every replica, with one value of each series and field queried; {1} compared value by value"
NAMED = 20
"""Measurements that are named for each kind. All are counted."""


class Tally(object):
    """data is plain JSON: the source's values, and by kind the counts and {measurement: [count, example]}."""

    def __init__(self, data=None):
        # type: (Optional[Dict[str, Any]]) -> None
        self.data = data or {"values": 0, "counts": {}, "named": {}}  # type: Dict[str, Any]

    @classmethod
    def of_files(cls, values, is_exact):
        # type: (int, bool) -> Tally
        """Return the tally of one shard that matches by checksum."""
        return cls({"values": values, "counts": {}, "named": {}, "files": 1, "as_stored": int(not is_exact)})

    def count(self, kind):
        # type: (str) -> int
        return int(self.data["counts"].get(kind, 0))

    def add(self, kind, where, count, example):
        # type: (str, str, int, str) -> None
        self.data["counts"][kind] = self.count(kind) + count
        self._name(kind, where, count, example)

    def _name(self, kind, where, count, example):
        # type: (str, str, int, str) -> None
        named = self.data["named"].setdefault(kind, {})
        if where in named or len(named) < NAMED:
            named.setdefault(where, [0, example])[0] += count

    def merge(self, other):
        # type: (Tally) -> None
        for total in set(other.data).intersection(("values", "files", "as_stored")):
            self.data[total] = self.data.get(total, 0) + other.data[total]
        for kind, named in other.data["named"].items():
            self.data["counts"][kind] = self.count(kind) + other.count(kind)
            for where, (count, example) in sorted(named.items()):
                self._name(kind, where, count, example)

    def record(self, shards, skipped, accepted):
        # type: (int, List[str], Any) -> Dict[str, Any]
        """Return the record that _verdict judges."""
        differences, notes = [], []  # type: List[str], List[str]
        for kind, description, waiver in KINDS:
            if not self.count(kind):
                continue
            named = sorted(self.data["named"][kind].items())
            places = name_list(["{0} ({1})".format(where, found[0]) for where, found in named], NAMED)
            text = "{0} {1}: {2}, such as {3}".format(
                plural(self.count(kind), "value"), description, places, named[0][1][1]
            )
            if waiver in accepted:
                notes.append("Accepted as {0}: {1}".format(waiver, text))
            else:
                (notes if kind in EXPECTED else differences).append(text + (" [{0}]".format(waiver) if waiver else ""))
        if self.data.get("files"):
            notes.append(BY_CHECKSUM.format(plural(self.data["files"], "shard"), shards - self.data["files"]))
        if self.data.get("as_stored"):
            notes.append(AS_STORED.format(plural(self.data["as_stored"], "large shard")))
        values = self.data["values"]
        # Accepted losses make the comparison partial, so that no report claims that all data has moved.
        is_waived = bool(self.count(UNSENT)) and unsent.ACCEPT in accepted
        left_behind = (
            ["{0} that cannot be transferred".format(plural(self.count(UNSENT), "value"))] if is_waived else []
        )
        return {
            "level": "points",
            "method": "digest",
            "before": {"shards": shards, "values": values},
            "after": {"shards": shards, "values": values - self.count(MISSING) - self.count(UNSENT)},
            "differences": differences,
            "notes": notes,
            "skipped": skipped + left_behind,
            "partial_accepted": is_waived and not skipped,
            "sentence": self._sentence(shards, skipped),
        }

    def _sentence(self, shards, skipped):
        # type: (int, List[str]) -> str
        found = [
            "{0} {1}".format(self.count(kind), kind)
            for kind, _text, _waiver in KINDS
            if self.count(kind) and kind != NEWER
        ]
        outcome = "compared ({0})".format(", ".join(found)) if found else "verified"
        return "{0}{1} in {2} {3}".format(
            "" if skipped else "all ", plural(self.data["values"], "value"), plural(shards, "shard"), outcome
        )
