# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the results of a comparison by query, for every InfluxDB version.

A lower count or a changed digest is a difference, and each field has at most one from its digests. A higher count is
not. Where writes keep a digest from deciding, settled values are listed as not compared, and others only get a note.
The result is equal if there is no difference, even if something was not compared: the caller must judge that list too.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._evidence import Remark, sentences_of
from ..._text import plural
from .digests import CHANGED, SAME, SETTLED, Outcome  # noqa: F401 (read by type comments)

MAX_LISTED = 100
"""Entries of skipped and of notes; the rest is summarized."""


def check_options(params):
    # type: (dict[str, t.Any]) -> None
    """Reject negative limits before the first query."""
    for name in ("row_budget", "samples", "max_differences"):
        if params.get(name, 0) < 0:
            raise FleetError("{0} is {1}".format(name, params[name]), "0 or more", "correct it")


def alternating(items):
    # type: (list[t.Any]) -> list[t.Any]
    """Order items alternately from the end and the start, so that a limited budget covers both."""
    waiting = collections.deque(items)
    ordered = []
    while waiting:
        ordered.append(waiting.pop())
        if waiting:
            ordered.append(waiting.popleft())
    return ordered


def uncovered(covered, parts, noun):
    # type: (int, int, str) -> list[str]
    """Return a sentence on the parts that a fingerprint omits, if it covers fewer than there are."""
    if covered >= parts:
        return []
    return [u"{0} of {1}: not in the baseline".format(parts - covered, plural(parts, noun))]


def unread(where, read, counted):
    # type: (str, int, int) -> list[str]
    """Return a sentence on the values that a server counts but does not return, if there are any."""
    if read >= counted:
        return []
    template = u"{0}: {1} compared by count only, because the server does not return them"
    return [template.format(where, plural(counted - read, "value"))]


class Comparison(object):
    """Differences are losses, skipped is what could not be compared, and additions and notes are neither."""

    def __init__(self, skipped=()):
        # type: (t.Iterable[str]) -> None
        self.differences = []  # type: list[Remark]
        self.additions = []  # type: list[str]
        self.notes = []  # type: list[str]
        # The sentences of a stored baseline never change.
        self.skipped = [Remark(sentence, [sentence]) for sentence in skipped]
        self.expired_values = 0
        self.verified_values = 0
        self._differing = set()  # type: set[str]

    def counts(self, where, before, after):
        # type: (str, int, int) -> None
        """Record the comparison of two counts."""
        if after < before:
            self._differing.add(where)
            sentence = u"{0}: {1} before, {2} after".format(where, plural(before, "value"), after)
            self.differences.append(Remark(sentence, [u"missing|" + where]))

    def digest(self, where, outcome):
        # type: (str, Outcome) -> None
        """Record the comparison of two digests, unless the field is known to differ."""
        if where in self._differing:
            return
        if outcome.state == SAME:
            self.verified_values += outcome.values
            return
        if outcome.state == CHANGED:
            self._differing.add(where)
            self.differences.append(
                Remark(u"{0}: values were changed or replaced".format(where), [u"changed|" + where])
            )
            return
        template = u"{0}: {1} compared by count only, because of writes to the same time range"
        sentence = template.format(where, plural(outcome.values, "value"))
        if outcome.kind == SETTLED:
            self.skipped.append(Remark(sentence, [u"counted|" + where]))
        else:
            self.notes.append(sentence)

    def result(self, most):
        # type: (int) -> dict[str, t.Any]
        """Return the module's result, with at most this many differences."""
        return {
            "changed": False,
            "equal": not self.differences,
            "differences": _native(sentences_of(self.differences[:most])),
            "difference_count": len(self.differences),
            "additions": _native(self.additions),
            "not_compared": _shortened(sentences_of(self.skipped)),
            "difference_subjects": _subjects(self.differences),
            "gap_subjects": _subjects(self.skipped),
            "notes": _shortened(self.notes),
            "expired_values": self.expired_values,
            "verified_values": self.verified_values,
        }


def _native(sentences):
    # type: (list[str]) -> list[str]
    return [to_native(sentence) for sentence in sentences]


def _subjects(remarks):
    # type: (list[Remark]) -> list[str]
    """Return the first subjects, and one digest for the rest: every field of a server can differ."""
    subjects = sorted(to_text(subject) for remark in remarks for subject in remark.subjects)
    listed = _native(subjects[:MAX_LISTED])
    rest = u"\n".join(subjects[MAX_LISTED:])
    if rest:
        listed.append(hashlib.sha256(to_bytes(rest)).hexdigest())
    return listed


def _shortened(sentences):
    # type: (list[str]) -> list[str]
    listed = _native(sentences[:MAX_LISTED])
    if len(sentences) > MAX_LISTED:
        listed.append("and {0} more".format(len(sentences) - MAX_LISTED))
    return listed
