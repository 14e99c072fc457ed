# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the results of a comparison by query, for every InfluxDB version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._text import plural
from .digests import SETTLED

try:
    from typing import Any, Dict, Iterable, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_LISTED = 100
"""Entries of skipped and of notes; the rest is summarized."""


def check_options(params):
    # type: (Dict[str, Any]) -> None
    """Reject negative limits before the first query."""
    for name in ("row_budget", "samples", "max_differences"):
        if params.get(name, 0) < 0:
            raise FleetError("{0} is {1}".format(name, params[name]), "0 or more", "correct it")


def alternating(items):
    # type: (List[Any]) -> List[Any]
    """Order items alternately from the end and the start, so that a limited budget covers both."""
    half = (len(items) + 1) // 2
    newest, oldest = items[::-1][:half], items[: len(items) - half]
    mixed = [item for pair in zip(newest, oldest) for item in pair]
    return mixed + newest[len(oldest) :]


def uncovered(covered, parts, noun):
    # type: (int, int, str) -> List[str]
    """Describe what a fingerprint omits, based on its totals."""
    return [u"{0} of {1}: not in the baseline".format(parts - covered, plural(parts, noun))] if covered < parts else []


def unread(where, read, counted):
    # type: (str, int, int) -> List[str]
    """Describe values that a server counts but does not return."""
    text = u"{0}: {1} compared by count only, because the server does not return them"
    return [text.format(where, plural(counted - read, "value"))] if read < counted else []


class Comparison(object):
    """Differences are losses, skipped is what could not be compared, and notes are neither."""

    def __init__(self, skipped=()):
        # type: (Iterable[str]) -> None
        self.differences = []  # type: List[str]
        self.additions = []  # type: List[str]
        self.notes = []  # type: List[str]
        self.skipped = list(skipped)
        self.expired_values = 0
        self.verified_values = 0
        self._differing = set()  # type: Set[str]

    def counts(self, where, before, after):
        # type: (str, int, int) -> None
        """Record the comparison of two counts."""
        if after < before:
            self._differing.add(where)
            self.differences.append(u"{0}: {1} before, {2} after".format(where, plural(before, "value"), after))

    def digest(self, where, outcome):
        # type: (str, Any) -> None
        """Record the comparison of two digests, unless the field is known to differ."""
        if where in self._differing:
            return
        if outcome.state == "same":
            self.verified_values += outcome.values
        elif outcome.state == "changed":
            self._differing.add(where)
            self.differences.append(u"{0}: values were changed or replaced".format(where))
        else:
            text = u"{0}: {1} compared by count only, because of writes to the same time range"
            (self.skipped if outcome.kind == SETTLED else self.notes).append(
                text.format(where, plural(outcome.values, "value"))
            )

    def result(self, most):
        # type: (int) -> Dict[str, Any]
        """Return the module's result, with at most this many differences."""
        return {
            "changed": False,
            "equal": not self.differences,
            "differences": [to_native(one) for one in self.differences[:most]],
            "difference_count": len(self.differences),
            "additions": [to_native(one) for one in self.additions],
            "not_compared": _listed(self.skipped),
            "notes": _listed(self.notes),
            "expired_values": self.expired_values,
            "verified_values": self.verified_values,
        }


def _listed(sentences):
    # type: (List[str]) -> List[str]
    more = len(sentences) - MAX_LISTED
    return [to_native(one) for one in sentences[:MAX_LISTED]] + (["and {0} more".format(more)] if more > 0 else [])
