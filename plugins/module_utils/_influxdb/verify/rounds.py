# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repeats a look at a live server, to tell a lasting problem from a change that is in progress.

The server keeps writing and compacting, so one look can find a problem that is gone a moment later. A problem counts
only if several rounds find it. In turn, only a look that has seen the data may clear a problem.

A problem that comes and goes, and is absent in one of the rounds, is not reported.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._evidence import Remark
from ..formats.errors import Damaged

ROUNDS = 3
MOST_ROUNDS = 10
"""For a check that meets other damage in each round."""
ATTEMPTS = 5
"""How often a round is begun while it fails."""
PAUSE = 0.5
"""Seconds between rounds: enough for the server to finish a write or a compaction's renames."""


def persistent(look, pause=PAUSE):
    # type: (t.Callable[[], t.Iterable[t.Any]], float) -> list[t.Any]
    """Return the problems that look() finds in each of several rounds.

    A problem that one round lacks is dropped, so look() must not report its own failure in place of what it missed.
    """
    problems = list(look())
    for _round in range(ROUNDS - 1):
        if not problems:
            break
        time.sleep(pause)
        found_again = set(look())
        problems = [problem for problem in problems if problem in found_again]
    return problems


def lasting_damage(check, pause):
    # type: (t.Callable[[], None], float) -> list[Remark]
    """Return an empty list as soon as a check passes, or else a list with a remark on a Damaged that it raises.

    A check ends at the first damage that it meets, so a change in progress can hide a lasting one for some rounds.
    """
    remarks = []  # type: list[Remark]
    for _round in range(MOST_ROUNDS):
        try:
            check()
            return []
        except Damaged as error:
            remarks.append(Remark(error.sentence, [error.subject]))
        if remarks.count(remarks[-1]) == ROUNDS:
            break
        time.sleep(pause)
    return [max(remarks, key=remarks.count)]


def despite_errors(look):
    # type: (t.Callable[[], t.Any]) -> t.Any
    """Call look() until it has a result, and raise the error of the last attempt."""
    for _attempt in range(ATTEMPTS - 1):
        try:
            return look()
        except FleetError as error:
            if has_no_access(error):
                raise
        time.sleep(PAUSE)
    return look()


def has_no_access(error):
    # type: (FleetError) -> bool
    """Return whether an error means that the server cannot be queried at all, so that no repetition helps."""
    return error.facts.get("reason") in ("credentials", "unreachable")
