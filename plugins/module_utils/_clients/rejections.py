# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the clients that a changed server keeps rejecting, seconds or days after its change. They fail the node.

comparison.py reports whatever deserves a look. This needs more evidence: the client was served before the change, did
not get this refusal then, was not named by a blocker, and has not been served since. So it ends once the client works.

Silence is no evidence, because a writer may pause. Where a server does not name its failed requests, failures.py
finds those of a steady writer.

Not seen: a client whose named refusals come between successes of its own, or of another with the same names.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t
from .._errors import FleetError
from . import failures
from .comparison import MAX_PAUSE, POLL, REPEATED, is_nameless_refusal, is_new, is_stream, matching, refused_name
from .usage import client_name, identity, is_counter, served

Use = t.Dict[str, t.Any]

LOGIN_REFUSALS = ("HTTP 401", "HTTP 403")


def expected_uses(before, reader):
    # type: (dict[str, t.Any], t.Any) -> list[Use]
    """Return the uses from before a change that must still be served."""
    announced = before.get("announced", [])
    return [use for use in served(before) if reader.expects(use) and not _is_announced(use, announced)]


def _is_announced(use, announced):
    # type: (Use, list[Use]) -> bool
    for named in announced:
        # The endpoint of a trait is a row of a table, so only the client can be compared.
        endpoint = use["endpoint"] if named.get("is_trait") else named["endpoint"]
        if matching(use, [dict(named, endpoint=endpoint)]):
            return True
    return False


class Rejections(object):
    """before, after: the usage before the change, and that of the running process.

    is_whole: after is meant to cover all the time since the change.
    earlier_failures: see failures.are_steady().
    """

    def __init__(self, before, after, reader, is_whole, clock=time, earlier_failures=None):
        # type: (dict[str, t.Any], dict[str, t.Any], t.Any, bool, t.Any, t.Optional[dict[str, t.Any]]) -> None
        self._before = before
        self._after = after
        self._reader = reader
        self._is_whole = is_whole
        self._clock = clock
        self._earlier_failures = earlier_failures
        self._later_volumes = None  # type: t.Any
        self._are_failures_steady = None  # type: t.Any

    def of(self, use, may_lose_login):
        # type: (Use, bool) -> list[str]
        """Describe how an earlier use is rejected. may_lose_login: the operator has accepted that."""
        current = matching(use, self._after["uses"])
        problems = []
        for refusal in current:
            if not refusal["refusal"] or not is_new(refusal, self._before["uses"]):
                continue
            if may_lose_login and refusal["refusal"] in LOGIN_REFUSALS:
                continue
            if self._lasts(use, refusal, current):
                name = refused_name(use, refusal)
                problems.append("{0} gets {1} on {2}".format(name, refusal["refusal"], use["endpoint"]))
        if not problems and not may_lose_login and self._has_hidden_failures(use, current):
            problem = "{0} wrote steadily to {1}, and requests now keep failing (the server does not name their client)"
            problems.append(problem.format(client_name(use), use["endpoint"]))
        return problems

    def _lasts(self, use, refusal, current):
        # type: (Use, Use, list[Use]) -> bool
        """Return whether a refusal is what the client now gets."""
        successes = [match for match in current if not match["refusal"]]
        is_nameless = is_nameless_refusal(refusal)
        if is_nameless and not is_stream(use, self._before["time"]):  # it may be anybody's
            return False
        # A nightly job has only one try. A server that is starting may fail for a moment.
        is_lost_write = use["writes"] and not refusal["refusal"].startswith("HTTP 5")
        is_telling = not successes and (is_lost_write or refusal["refusal"] in LOGIN_REFUSALS)
        if refusal["count"] < REPEATED and not is_telling:
            return False

        if is_counter(refusal):
            if self._is_whole and not successes and not is_nameless:
                return True
            return self._is_rising(refusal) and not any(self._is_rising(success) for success in successes)
        return all(self._has_ended(success, refusal) for success in successes)

    def _has_ended(self, success, refusal):
        # type: (Use, Use) -> bool
        """Return whether logged refusals have replaced a client's successes."""
        if is_counter(success):  # the log is filtered, or was not read to its beginning
            return not self._is_rising(success)
        usual_pause = max(MAX_PAUSE, success["pause"] or 0)
        return bool(refusal["last"] - success["last"] > usual_pause)

    def _has_hidden_failures(self, use, current):
        # type: (Use, list[Use]) -> bool
        """Return whether a steady writer's requests keep failing, although no refusal in the usage shows that."""
        if not is_stream(use, self._before["time"]) or not self._reader.hides_failures(use):
            return False
        usual = self._before.get("usual_failures")
        has_successes = any(not match["refusal"] for match in current)
        # The successes may be another writer's. Then only failures that have come with the change are evidence.
        if has_successes:
            if usual is None or not self._reader.counts_failures:
                return False
            uptime = self._clock.time() - self._reader.started
            if not failures.fit_a_steady_writer(self._reader.failure_totals(), uptime):
                return False
        if self._are_failures_steady is None:
            self._are_failures_steady = False  # a read that fails is not repeated for each client
            self._are_failures_steady = failures.are_steady(
                self._reader, usual or {}, self._clock, self._earlier_failures
            )
        return bool(self._are_failures_steady)

    def _is_rising(self, counter):
        # type: (Use) -> bool
        """Return whether a counter still rises. It has no times, so all are read once more after a writer's pause."""
        if self._later_volumes is None:
            self._later_volumes = {}  # a read that fails is not repeated for each client
            self._clock.sleep(MAX_PAUSE + POLL)
            self._later_volumes = {identity(use): use["volume"] for use in self._reader.counters()}
        rise = self._later_volumes.get(identity(counter), 0) - counter["volume"]
        if rise < 0:
            raise FleetError("the server's counters were reset while they were read")
        return bool(rise)
