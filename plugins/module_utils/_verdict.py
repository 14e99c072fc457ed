# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule that decides whether a data comparison permits "done" and destructive steps, on every upgrade path.

Verification in plugin_utils/_records.py describes the keys of a comparison record.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

try:
    from typing import Any, List, Mapping, Optional, Sequence  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ACCEPT_PARTIAL = "verification-partial"

RESTORED = "restored snapshot"
"""The method after a restore, which leaves out everything since the upgrade."""

_SHOWN = 3
_COMPLETE_LEVELS = ("points", "documents", "copies", "members")


def coverage(record):
    # type: (Optional[Mapping[str, Any]]) -> str
    """Classify a comparison record as same, partly, differs or not_compared."""
    if not record:
        return "not_compared"
    if record.get("differences"):
        return "differs"
    if gaps(record):
        return "partly"
    return "same" if record.get("before") and record.get("after") else "not_compared"


def depth(record):
    # type: (Mapping[str, Any]) -> str
    """Return how deep a comparison looked: "content", "counts", or a lower level such as "series" or "metadata"."""
    level = record.get("level") or ""
    if level == "points" and (record.get("method") or "counts") == "counts":
        return "counts"
    return "content" if level in _COMPLETE_LEVELS else level


def summary(record):
    # type: (Optional[Mapping[str, Any]]) -> str
    """Describe the result of a comparison in a few words."""
    result = coverage(record)
    if not record or result == "not_compared":
        return "not compared"
    if result == "same" and depth(record) == "counts":
        return "counts match (values not compared)"
    text = {"same": "verified", "partly": "partly compared", "differs": "differs"}[result]
    accepted = ", accepted" if result != "same" and not objection(record) else ""
    return text + (" (%s)" % record["level"] if record.get("level") else "") + accepted


def gaps(record):
    # type: (Mapping[str, Any]) -> List[str]
    """List what a comparison left out: the record's own list, or else what its counts show."""
    if record.get("skipped"):
        return list(record["skipped"])
    uncovered = [_uncovered(record.get(side) or {}) for side in ("before", "after")]
    return [gap for gap in uncovered if gap][:1]


def objection(record, accept=()):
    # type: (Optional[Mapping[str, Any]], Any) -> str
    """Return why a record permits neither "done" nor a destructive step, or "" if it permits both.

    accept is fleet_accept: a list of ids, or one comma-separated string. It can waive a partial comparison, but neither a
    difference nor a missing comparison.
    """
    record = record or {}
    result = coverage(record)
    if result == "not_compared":
        return "The data was not compared."
    if result == "differs" and not record.get("differences_accepted"):
        return "The data comparison found differences: %s." % _first(record["differences"])
    if not gaps(record) or record.get("partial_accepted") or ACCEPT_PARTIAL in accepted_ids(accept):
        return ""
    return (
        "The data was only partly compared. Not compared: %s. What to do: fix the cause and run again, or add %s to fleet_accept."
        % (_first(gaps(record)), ACCEPT_PARTIAL)
    )


def _uncovered(counts):
    # type: (Mapping[str, Any]) -> str
    covered, buckets = counts.get("covered", True), counts.get("buckets", "")
    if _is_number(covered) and _is_number(buckets):
        return "%d of %d parts of the data" % (buckets - covered, buckets) if covered < buckets else ""
    # Callers of fleet_report may also give a fraction, a boolean or a word.
    complete = covered >= 1 if _is_number(covered) else ("%s" % covered).lower() in ("true", "yes", "all")
    return "" if complete else "an unknown part of the data"


def _is_number(value):
    # type: (Any) -> bool
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def accepted_ids(accept):
    # type: (Any) -> List[str]
    """Return the ids in fleet_accept, which -e on the command line passes as one string."""
    return re.findall(r"[\w-]+", accept) if hasattr(accept, "split") else list(accept or ())


def _first(items):
    # type: (Sequence[str]) -> str
    shown = "; ".join(item.rstrip(".") for item in items[:_SHOWN])
    return shown + ("; and %d more" % (len(items) - _SHOWN) if len(items) > _SHOWN else "")
