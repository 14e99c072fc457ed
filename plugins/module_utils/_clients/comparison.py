# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the usage after a change with that before it. Each earlier client gets one of three results:

    served again   a request that can only be its own has succeeded
    a problem      it gets a new refusal, or it wrote steadily and has stopped
    not checked    it has not been seen, only a counter that it shares has risen, or it gets refusals between its
                   successes

A one-off client that had finished before the change is only noted as not seen: no later request of it is expected.
The same goes for a use that the product does not expect again, such as an operator's session in its shell.
Clients that a gap hides on either side are not checked either. None of this rolls a node back.
usage.py describes the records. A *stream* is a use that wrote at least every MAX_PAUSE seconds until the change.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from .. import _annotations as t  # noqa: F401
from .._evidence import not_checked
from .usage import (
    UNKNOWN_LOGIN,
    client_listing,
    client_name,
    counted_listing,
    endpoints_of,
    is_counter,
    is_same_program,
    is_served,
    listing,
    served,
    span,
)

MAX_PAUSE = 11
"""The longest pause of a writer that is waited for. Most agents write every ten seconds."""
RECONNECT = 10
"""Seconds that a client may back off after the downtime."""
OVERDUE = 2
"""Seconds beyond its usual pause after which a writer had already stopped before the change."""
ONE_OFF_SECONDS = 600
"""Logged requests within fewer seconds are one visit."""
ONE_OFF_REQUESTS = 2
"""A counter has no times, so at most this many reads are one visit."""
REPEATED = 3
"""Fewer refusals can be a mistyped query, or a moment of overload."""
POLL = 1.0
SILENT = "no such request had come yet when the service was compared, so check those that are still in use"
SHARED = "a counter shows only that one of them is"
MIXED = "some succeed, and others now get {0}"


def look_again(before, read, since, has_traffic=True, clock=time, expects=lambda use: True):
    # type: (dict[str, t.Any], t.Callable[[], dict[str, t.Any]], float, bool, t.Any, t.Any) -> dict[str, list[t.Any]]
    """Return problems, notes, and findings for what is not checked. Waits only for the streams.

    read returns the usage since the start. since: a time at which the server already responded.
    has_traffic is false for a node that a load balancer may have drained, where silence means nothing.
    expects: see Reader.expects().
    """
    earlier = served(before)
    streams = []
    if has_traffic:
        streams = [use for use in earlier if is_stream(use, before["time"])]
    # Wait until each stream is back, or has missed two writes after its time to reconnect.
    while True:
        after = read()
        silence = clock.time() - since
        silent = _silent(streams, after)
        awaited = silent + [stream for stream in streams if _has_few_server_errors(stream, after)]
        if all(silence > 2 * stream["pause"] + RECONNECT for stream in awaited):
            break
        clock.sleep(POLL)

    outcome = _Outcome()
    # A nameless refusal is reported with the streams that it may have silenced, and not held against other clients.
    nameless = [use for use in after["uses"] if is_nameless_refusal(use) and is_new(use, before["uses"])]
    unexplained = [use for use in after["uses"] if use not in nameless or not matching(use, silent)]
    for use in earlier:
        if use in silent:
            outcome.add_problem(_silence_problem(use, silence, matching(use, nameless)), client_name(use))
            continue
        current = matching(use, unexplained)
        new_refusals = [match for match in current if match["refusal"] and is_new(match, before["uses"])]
        lasting_refusals = [refusal for refusal in new_refusals if not _has_successes(refusal, current)]
        for refusal in lasting_refusals:
            outcome.add_refusal(use, refusal, _is_attributable(refusal, earlier))
        if lasting_refusals:
            continue
        successes = [match for match in current if is_served(match)]
        outcome.add_state(use, successes)
        is_awaited = expects(use) and not _is_one_off(use, before["time"])
        if successes or is_awaited:
            outcome.add_unchecked(use, _why_unchecked(successes, new_refusals, earlier))
    invisible = ["Not visible: " + gap for gap in after["gaps"]]
    return {
        "problems": outcome.problems(),
        "notes": outcome.notes() + invisible,
        "findings": _gap_findings(before, after) + outcome.findings(),
    }


class _Outcome(object):
    """Groups the earlier clients by the text that says what became of them."""

    def __init__(self):
        # type: () -> None
        self._names_by_problem = collections.defaultdict(list)  # type: dict[str, list[str]]
        self._uses_by_state = collections.defaultdict(list)  # type: dict[str, list[dict[str, t.Any]]]
        self._unchecked_by_cause = collections.defaultdict(list)  # type: dict[str, list[dict[str, t.Any]]]

    def add_problem(self, problem, client):
        # type: (str, str) -> None
        self._names_by_problem[problem].append(client)

    def add_refusal(self, use, refusal, is_attributable):
        # type: (dict[str, t.Any], dict[str, t.Any], bool) -> None
        """Add the problem for an earlier use that gets a new refusal, or may be the one that does."""
        problem = "Requests to {0} succeeded before, and now get {1}".format(use["endpoint"], refusal["refusal"])
        if refusal.get("is_partial"):
            problem += " (their valid part may be stored)"
        if is_attributable:
            self.add_problem(problem, refused_name(use, refusal))
        else:
            self.add_problem(problem + ". The server does not show whose; not served since", client_name(use))

    def add_state(self, use, successes):
        # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> None
        """Note whether an earlier use without a problem is served again."""
        if not successes:
            self._uses_by_state["Not seen yet"].append(_with_resource(use))
        # The name is that of the success, because a counter does not show which client of a program it was.
        for success in successes:
            self._uses_by_state["Served again"].append(dict(success, endpoint=use["endpoint"]))

    def add_unchecked(self, use, cause):
        # type: (dict[str, t.Any], str) -> None
        """List a use as not checked, if there is a cause."""
        if cause:
            self._unchecked_by_cause[cause].append(_with_resource(use))

    def problems(self):
        # type: () -> list[str]
        groups = sorted(self._names_by_problem.items())
        return ["{0}: {1}".format(problem, listing(names)) for problem, names in groups]

    def notes(self):
        # type: () -> list[str]
        groups = sorted(self._uses_by_state.items())
        return ["{0}: {1}".format(state, client_listing(uses)) for state, uses in groups]

    def findings(self):
        # type: () -> list[dict[str, str]]
        findings = []
        for cause, uses in sorted(self._unchecked_by_cause.items()):
            question = "whether the requests of {0} are served after the change".format(counted_listing(uses))
            findings.append(not_checked(question, cause))
        return findings


def _with_resource(use):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a use whose endpoint names its database, because the same client may be served in another."""
    if not use["resource"]:
        return use
    preposition = "to" if use["writes"] else "on"
    return dict(use, endpoint="{0} {1} {2}".format(use["endpoint"], preposition, use["resource"]))


def _gap_findings(before, after):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[dict[str, str]]
    """Return a finding if either usage may lack clients."""
    gaps = sorted(set(before["gaps"] + after["gaps"]))
    if gaps:
        cause = "; ".join(gaps)
    elif not before["sources"] or not after["sources"]:
        cause = "neither a log nor counters were read"
    else:
        return []
    return [not_checked("whether every client is served after the change", cause)]


def _why_unchecked(successes, refusals, earlier):
    # type: (list[dict[str, t.Any]], list[dict[str, t.Any]], list[dict[str, t.Any]]) -> str
    """Return why a client's successes after the change do not show that it is served as before, or ""."""
    if not successes:
        return SILENT
    last_success = max(success["last"] or 0 for success in successes)
    for refusal in refusals:
        # A server that is starting may fail for a moment.
        is_server_error = refusal["refusal"].startswith("HTTP 5")
        has_ended = refusal["last"] is not None and refusal["last"] <= last_success
        if not (is_server_error and has_ended):
            return MIXED.format(refusal["refusal"])
    for success in successes:
        possible_clients = {client_name(use) for use in matching(success, earlier)}
        if not is_counter(success) or len(possible_clients) == 1:
            return ""
    return SHARED


def _is_one_off(use, now):
    # type: (dict[str, t.Any], float) -> bool
    """Return whether a use was a single visit that had ended."""
    if use.get("counts_connections"):
        return False
    if is_counter(use):
        # Two writes may be those of two nights.
        most_requests = 1 if use["writes"] else ONE_OFF_REQUESTS
        return bool(use["count"] <= most_requests)
    length = use["last"] - use["first"]
    # A recent burst of reads may be the first of a dashboard's refreshes.
    may_be_dashboard = not use["writes"] and use["count"] > ONE_OFF_REQUESTS
    least_silence = ONE_OFF_SECONDS if may_be_dashboard else length
    return bool(length < ONE_OFF_SECONDS and now - use["last"] >= least_silence)


def _silence_problem(stream, silence, refusals):
    # type: (dict[str, t.Any], float, list[dict[str, t.Any]]) -> str
    """Describe a stream without successes. refusals: the new, nameless ones on its endpoint."""
    if not refusals:
        return "Steady writes to {0} have stopped (none in {1})".format(stream["endpoint"], span(silence))
    statuses = listing(refusal["refusal"] for refusal in refusals)
    return "Writes to {0} get {1}, and these steady writers have had no success in {2}".format(
        stream["endpoint"], statuses, span(silence)
    )


def is_nameless_refusal(use):
    # type: (dict[str, t.Any]) -> bool
    return not (is_served(use) or use["address"] or use["program"])


def _is_attributable(refusal, earlier):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> bool
    """Return whether a refusal fits only one earlier client. One without a user fits all users at its address."""
    return len({client_name(use) for use in matching(refusal, earlier)}) == 1 or bool(refusal["user"])


def refused_name(earlier, refusal):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> str
    """Return the fullest name of a client that was served earlier, and is refused now."""
    if earlier["program"] and not refusal["address"]:
        return client_name(earlier)
    # A refused request may have lost its user.
    return client_name(dict(refusal, user=refusal["user"] or earlier["user"]))


def is_stream(use, now):
    # type: (dict[str, t.Any], float) -> bool
    """Return whether a use wrote frequently, and was still doing so."""
    if not use["writes"] or not use["pause"]:
        return False
    if use["pause"] > MAX_PAUSE:
        return False
    return bool(now - use["last"] <= use["pause"] + OVERDUE)


def _silent(streams, usage):
    # type: (list[dict[str, t.Any]], dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the streams of which a usage shows no request."""
    # Silence means nothing in a usage with gaps, unless its counters cover every write.
    if usage["gaps"] and not usage.get("counts_writes"):
        return []
    # A refusal without a name may be anybody's.
    signs_of_life = [use for use in usage["uses"] if not is_nameless_refusal(use)]
    return [stream for stream in streams if not matching(stream, signs_of_life)]


def _has_few_server_errors(stream, usage):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a stream has only had errors that a starting server may also give."""
    current = matching(stream, usage["uses"])
    if not current or not all(use["refusal"].startswith("HTTP 5") for use in current):
        return False
    return bool(sum(use["count"] for use in current) < REPEATED)


def matching(use, others):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> list[dict[str, t.Any]]
    """Return the other uses that can be of the same client."""
    return [other for other in others if _matches(use, other)]


def _matches(use, other):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether two uses can be of one client. A counter knows fewer names, and may join endpoints."""
    for name in ("address", "user", "login", "resource"):
        known_values = {use[name], other[name]} - {"", UNKNOWN_LOGIN}
        if len(known_values) > 1:
            return False
    if endpoints_of(use).isdisjoint(endpoints_of(other)):
        return False
    return is_same_program(use, other)


def is_new(refused, earlier):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> bool
    """Return whether a refusal is new: the client got it neither until the change, nor regularly among successes."""
    history = matching(refused, earlier)
    success_times = [use["last"] or 0 for use in history if not use["refusal"]]
    last_success = max(success_times) if success_times else 0
    for use in history:
        if use["refusal"] != refused["refusal"]:
            continue
        if use["last"] is None:  # a counter does not show whether the refusals had ended
            return False
        interval = use["pause"] or (use["last"] - use["first"])
        had_ended = last_success - use["last"] > 2 * interval
        if not had_ended:
            return False
    return True


def _has_successes(refused, uses):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> bool
    """Return whether requests that may be the refused client's have also succeeded since."""
    successes = [use for use in matching(refused, uses) if not use["refusal"]]
    if refused["first"] is None:  # a counter has no times
        return bool(successes)
    return any((use["last"] or 0) >= refused["first"] - MAX_PAUSE for use in successes)
