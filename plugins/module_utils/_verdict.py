# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule that decides whether a data comparison permits "done" and destructive steps, on every upgrade path.

Its input is the record of a comparison; Verification in plugin_utils/_records/change.py describes the keys. objection()
permits a record that has counts from before and after, no differences and no gaps. There are two waivers:

    gaps          verification-partial in fleet_accept, or partial_accepted in the record
    differences   only differences_accepted in the record. Any gaps still need their own waiver

Nothing waives a comparison that was not made. The rule trusts the record, and does not ask how deep the comparison
went: matching counts permit as much as matching values. Only depth() and summary() tell these apart.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from . import _annotations as t  # noqa: F401

ACCEPT_FUTURE = "future-points"
ACCEPT_PARTIAL = "verification-partial"

RESTORED = "restored snapshot"
"""The method after a restore, which leaves out everything since the upgrade."""

_MAX_SHOWN = 3
"""The number of differences or gaps that a message names."""
_CONTENT_LEVELS = ("points", "documents", "copies", "members")
_LABELS = {"same": "verified", "partly": "partly compared", "differs": "differs"}


def coverage(record):
    # type: (t.Optional[t.Mapping[str, t.Any]]) -> str
    """Classify a comparison record as same, partly, differs or not_compared."""
    if not record:
        return "not_compared"
    if record.get("differences"):
        return "differs"
    if gaps(record):
        return "partly"
    if record.get("before") and record.get("after"):
        return "same"
    return "not_compared"


def depth(record):
    # type: (t.Mapping[str, t.Any]) -> str
    """Return how deep a comparison looked: "content", "counts", or a lower level such as "series" or "metadata"."""
    level = record.get("level") or ""
    method = record.get("method") or "counts"
    if level == "points" and method == "counts":
        return "counts"
    if level in _CONTENT_LEVELS:
        return "content"
    return level


def summary(record):
    # type: (t.Optional[t.Mapping[str, t.Any]]) -> str
    """Describe the result of a comparison in a few words, such as "partly compared (points), accepted"."""
    result = coverage(record)
    if not record or result == "not_compared":
        return "not compared"
    if result == "same" and depth(record) == "counts":
        return "counts match (values not compared)"
    text = _LABELS[result]
    if record.get("level"):
        text += " (%s)" % record["level"]
    if result != "same" and not objection(record):
        text += ", accepted"
    return text


def gaps(record):
    # type: (t.Mapping[str, t.Any]) -> list[str]
    """List what a comparison left out: the record's own list, or else the first gap that its counts show."""
    if record.get("skipped"):
        return list(record["skipped"])
    gap_before = _gap_in_counts(record.get("before") or {})
    gap_after = _gap_in_counts(record.get("after") or {})
    if gap_before:
        return [gap_before]
    if gap_after:
        return [gap_after]
    return []


def objection(record, accept=()):
    # type: (t.Optional[t.Mapping[str, t.Any]], t.Any) -> str
    """Return why a record permits neither "done" nor a destructive step, or "" if it permits both.

    accept is fleet_accept: a list of ids, or one comma-separated string. It can waive a partial comparison, but
    neither a difference nor a missing comparison.
    """
    record = record or {}
    result = coverage(record)
    if result == "not_compared":
        return "The data was not compared."
    if result == "differs" and not record.get("differences_accepted"):
        return "The data comparison found differences: %s." % _short_list(record["differences"])
    left_out = gaps(record)
    if not left_out:
        return ""
    if record.get("partial_accepted") or ACCEPT_PARTIAL in accepted_ids(accept):
        return ""
    return (
        "The data was only partly compared. Not compared: %s. What to do: fix the cause and run again, or add %s to fleet_accept."
        % (_short_list(left_out), ACCEPT_PARTIAL)
    )


def _gap_in_counts(counts):
    # type: (t.Mapping[str, t.Any]) -> str
    """Describe the part of the data that one side's counts do not cover, or return "" if they cover all of it."""
    covered = counts.get("covered", True)
    buckets = counts.get("buckets", "")
    if _is_number(covered) and _is_number(buckets):
        if covered < buckets:
            return "%d of %d parts of the data" % (buckets - covered, buckets)
        return ""
    # An earlier report may also have a fraction, a boolean or a word.
    if _is_number(covered):
        is_complete = covered >= 1
    else:
        word = ("%s" % covered).lower()
        is_complete = word in ("true", "yes", "all")
    return "" if is_complete else "an unknown part of the data"


def _is_number(value):
    # type: (t.Any) -> bool
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def accepted_ids(accept):
    # type: (t.Any) -> list[str]
    """Return the entries of fleet_accept, which -e on the command line passes as one string.

    ID@HOST stays whole, so it accepts nothing until the controller has resolved it for a host.
    """
    is_text = hasattr(accept, "split")
    if is_text:
        return re.findall(r"[^\s,;\[\]'\"]+", accept)
    return list(accept or ())


def _short_list(sentences):
    # type: (t.Sequence[str]) -> str
    """Join the first sentences for a message, and count the rest."""
    text = "; ".join(sentence.rstrip(".") for sentence in sentences[:_MAX_SHOWN])
    if len(sentences) > _MAX_SHOWN:
        text += "; and %d more" % (len(sentences) - _MAX_SHOWN)
    return text
