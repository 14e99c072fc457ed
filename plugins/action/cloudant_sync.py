# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Call cloudant_sync repeatedly and show its progress."""

from __future__ import annotations

from typing import NamedTuple

from ..module_utils._couchdb.node.sync import ARGUMENTS, needs_another_round
from ..module_utils._errors import FleetError
from ..module_utils._host.progress import Deadline
from ..module_utils._text import plural
from ..modules import cloudant_sync
from ..plugin_utils._ansible.follower import FollowingAction
from ..plugin_utils._ansible.in_process import can_run_in_process, execute, routed
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import duration


class Backlog(NamedTuple):
    """The number of changes that were pending at a time."""

    time: float
    pending: int


class ActionModule(FollowingAction):
    """Polls until the replicas are in sync. The module only queries an API, so a failed call is not repeated."""

    module = "dbfleet.upgrade.cloudant_sync"
    label = "sync"
    crash_limit = 1
    has_heartbeat = False

    def _run(self) -> Result:
        """Return the last result with the total seconds and requests. The last round's duration is the lag."""
        self._arguments = self._validate(ARGUMENTS)
        limit = 0 if self.task.check_mode else self._arguments["limit"]
        self._deadline = Deadline(self._arguments["stall_timeout"], self.clock, limit)
        self._in_process = can_run_in_process(self, self.task_vars)
        self._previous: Backlog | None = None
        self._requests = 0
        self._round: Result | None = None
        self._lag: float | None = None
        with routed(self, self.task_vars, self._in_process):
            begun = self.clock()
            self._round_start = begun
            result = self._follow(reconnect_timeout=0, deadline=self._deadline)
            if "in_sync" in result:
                lag = self._lag if result["in_sync"] else result["seconds"]
                result.pop("invocation", None)  # it holds the sequence of every replica
                result.update(lag=lag, seconds=round(self.clock() - begun, 1), requests=self._requests)
        if self.task.check_mode:
            return result
        return fail_if_behind(result, self._deadline.describe())

    def _poll(self, reconnecting: bool) -> Result:
        arguments = dict(self._arguments, limit=int(self._deadline.left()), round=self._round)
        if self._in_process:
            return execute(cloudant_sync, arguments, self.task.check_mode)
        return self._call(self.module, arguments)

    def _observe(self, result: Result) -> bool:
        if "in_sync" not in result:
            return False
        backlog = Backlog(self.clock(), result["pending"])
        per_second = rate(self._previous, backlog)
        status = progress(result, per_second)
        is_stalled = self._previous is not None and not per_second
        if is_stalled and result["behind"]:
            status += f"; waiting for {describe_pair(result['behind'][0])}"
        self._show(status)
        self._previous = backlog
        self._requests += result["requests"]
        self._deadline.observe(result["pairs"]["done"], -result["pending"])
        current_round = result.pop("round")
        if result["in_sync"]:
            return self._end_round(current_round["misses_writes"])
        self._round = current_round
        return True

    def _end_round(self, misses_writes: bool) -> bool:
        """Record the round's duration as the lag, and return whether another round follows."""
        took_several_calls = self._round is not None
        previous_lag = self._lag
        self._lag = round(self.clock() - self._round_start, 1)
        self._round = None
        self._round_start = self.clock()
        self._previous = None
        self._deadline.reset_counters()
        if not misses_writes or not took_several_calls:
            return False
        if not needs_another_round(self._lag, previous_lag, self._arguments["wait"]):
            return False
        self._show(f"waiting for the writes of the last {duration(self._lag)}")
        return True

    def _exit_message(self) -> str:
        return "ansible-playbook was ended. Nothing was changed"


def rate(previous: Backlog | None, current: Backlog) -> float:
    """Return the net number of changes replicated per second."""
    if previous is None or current.time <= previous.time:
        return 0.0
    replicated = previous.pending - current.pending
    return max(0.0, replicated / (current.time - previous.time))


def progress(result: Result, per_second: float) -> str:
    """Format a progress line."""
    pairs = f"{result['pairs']['done']}/{result['pairs']['total']} replica pairs"
    if result["in_sync"]:
        return pairs + ", all have caught up"
    parts = [pairs]
    pending = result["pending"]
    if pending:
        parts.append(f"{plural(pending, 'change')} pending")
    if pending and per_second:
        parts.append(f"{per_second:.0f}/s")
        parts.append(f"about {duration(pending / per_second)} left")
    changes_in_jobs = sum(count or 0 for count in result["jobs"].values())
    if changes_in_jobs:
        parts.append(f"{plural(changes_in_jobs, 'change')} in internal replication jobs")
    if result["differing_maps"]:
        parts.append(f"{plural(len(result['differing_maps']), 'database')} with differing shard maps")
    return ", ".join(parts)


def fail_if_behind(result: Result, waited: str) -> Result:
    """Turn a result that is not in sync into a failure."""
    if result.get("in_sync", True):
        return result
    lagging_pairs = [describe_pair(pair) for pair in result["behind"]]
    details = "; ".join([progress(result, per_second=0.0), *lagging_pairs])
    error = FleetError(
        f"The shard replicas have not caught up after {waited}: {details}",
        "all replicas in sync",
        "leave the node in maintenance mode; look for mem3_sync in the logs of the nodes; then wait again",
    )
    return dict(result, failed=True, reason="behind", **error.fields())


def describe_pair(pair: Result) -> str:
    """Describe a lagging pair."""
    name = f"{pair['database']} {pair['range']} from {pair['source']} to {pair['target']}"
    if pair["at"] is None:
        return f"{name}: a replica is missing"
    return f"{name}: at {pair['at']} of {pair['wanted']}"
