# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings every shard to its replication factor and, on request, evens out the data nodes.

No state is stored. Each round inspects the cluster, plans (placement.py), and runs part of the plan, so a rerun
resumes. A round starts only if the members are healthy and on one version.

A shard is copied when it is cold. A missing replica is also copied early, once its shard is closed and quiet. Each new
replica is checked against its source (shard.py), and every removal of an existing one must pass removal.py. Steps that
are still not ready when the wait ends are returned as "left". The cluster's own statistics (_internal) get no steps.

Replicas that differ are found only with params["compare"], or where damage.py suspects an emptied node.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import threading
import time
from collections import Counter

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._host.progress import speed
from ..._host.threads import thread_pool
from ..api.metadata import INTERNAL
from .cluster import read_cluster
from .damage import damaged_replicas
from .data_nodes import DataNodes
from .hinted_handoff import await_delivery
from .leader import find_leader
from .placement import (  # noqa: F401 (read by type comments)
    COPY,
    MOVE,
    QUIET,
    REMOVE,
    Placement,
    Step,
    is_closed,
    is_cold,
    is_quiet,
)
from .removal import remove_replica, require_redundant
from .replicas import require_equal
from .shard import owner_at, reject_bad_copy
from .survival import Replica, lost_replicas, readable
from .truncation import truncate

Cluster = t.Dict[str, t.Any]
Params = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]
Clock = t.Callable[[], float]
Sleep = t.Callable[[float], t.Any]

ROUND = 30
"""Seconds of copying between inspections, so that a bad replica does not serve for long."""
PAUSE = 10
"""Seconds between polls while nothing can be copied."""
HEALTH_TIMEOUT = 10
"""Seconds for which an unhealthy cluster is inspected again."""
HEALTH_PAUSE = 1
"""Seconds between those inspections."""
GOSSIP_TIMEOUT = 60
"""Seconds to wait for a member's version. Gossip is slower during copies."""
PROGRESS_INTERVAL = 1
"""Seconds between progress reports."""
SLOWEST = 1000000
"""Bytes per second. A slower copy counts as stuck."""
ATTEMPTS = 2
"""Bad copies of a shard that end the run. The first may hit the remains of an interrupted copy, and removes them."""


class _Tally(object):
    """How many shards or bytes have been copied, and how many are left."""

    def __init__(self):
        # type: () -> None
        self.done = 0
        self.left = 0

    def advance(self, amount):
        # type: (int) -> None
        self.done += amount
        self.left -= amount


class Rebalance(object):
    """One run. connect makes an AdminMetaNode from the parameters and one address. on_progress receives progress."""

    def __init__(self, params, connect, on_progress, clock=time.time, sleep=time.sleep, data_nodes=DataNodes):
        # type: (Params, t.Callable[[Params], t.Any], t.Callable[[dict[str, t.Any]], t.Any], Clock, Sleep, t.Any) -> None
        self._params = params
        self._data_nodes = data_nodes
        self._connect = connect
        self._on_progress = on_progress
        self._clock = clock
        self._sleep = sleep
        self._started = clock()
        self._changed = False
        self._shard_tally = _Tally()
        self._byte_tally = _Tally()
        self._failed_copies = Counter()  # type: Counter[int]
        # The replicas that are still to be restored.
        self._damaged = set()  # type: set[Replica]
        self._is_damage_known = False
        self._warnings = set()  # type: set[str]
        self._free_space = dict(params["room"] or {})

    def run(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        """Return the result of influxdb_cluster_rebalance. A failure says whether this run has changed anything."""
        try:
            return self._run(check_mode)
        except FleetError as error:
            error.facts["changed"] = self._changed or error.facts.get("changed", False)
            raise

    def _run(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        cluster = self._assess_damage()
        truncated = self._truncate(cluster, check_mode)
        self._changed = bool(truncated)
        deadline = self._started + self._params["wait"]
        if truncated:
            # The truncated shards get the time to close and become quiet, however short the wait is.
            deadline = max(deadline, self._clock() + self._params["delay"] + 2 * QUIET)

        placement = self._place(cluster)
        first_plan = placement.steps
        if first_plan:
            find_leader(self._params, self._connect).client.require_changeable()
        while placement.steps and not check_mode:
            ready = self._ready_steps(placement)
            if ready:
                self._run_round(ready)
            elif self._clock() < deadline:
                self._report(waits=True)
                self._sleep(PAUSE)
            else:
                break
            cluster = self._inspect()
            placement = self._place(cluster)

        if check_mode and self._ready_steps(placement):
            self._changed = True
        result = {
            "changed": self._changed,
            "truncated": truncated,
            "plan": [_step_result(step) for step in first_plan],
            "left": [_step_result(step) for step in placement.steps],
            "without_room": [shard["id"] for shard in placement.without_room],
            "unread": _unread_shard_ids(cluster["shards"]),
            "data_nodes": placement.held,
            "warnings": sorted(self._warnings),
            "comparison": None,
        }  # type: dict[str, t.Any]
        # Also if this run changed nothing: an earlier one may have failed or been killed.
        if self._params["compare"] and not check_mode:
            result["comparison"] = self._compare_replicas(cluster)
        return result

    def _now(self):
        # type: () -> str
        """Return the time as the meta nodes write it."""
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self._clock()))

    def _assess_damage(self):
        # type: () -> Cluster
        """Find the replicas to restore, and return the cluster."""
        cluster = self._inspect()
        nodes = self._data_nodes(self._params, cluster["members"])
        if lost_replicas(cluster["shards"]):
            # A node also lacks a new shard until hinted handoff delivers it.
            await_delivery(nodes, cluster["shards"], self._sleep)
            cluster = self._inspect()
        self._damaged = damaged_replicas(nodes, _user_shards(cluster), self._sleep, self._now())
        self._is_damage_known = True
        if lost_replicas(cluster["shards"]):
            # From now on, a loss that its owner has not confirmed fails the inspection.
            cluster = self._inspect()
        return cluster

    def _inspect(self):
        # type: () -> Cluster
        """Return the cluster with the sizes of its replicas. Fail if it stays unfit for a rebalance."""
        params = dict(self._params, shards=True, patience=GOSSIP_TIMEOUT)
        deadline = self._clock() + HEALTH_TIMEOUT
        while True:
            cluster = read_cluster(params, self._connect, self._clock, self._sleep, self._data_nodes)
            self._data_nodes(params, cluster["members"]).with_sizes(cluster["shards"])
            blocker = self._blocker(cluster)
            if blocker is None:
                return cluster
            if self._clock() >= deadline:
                raise blocker
            # A replica is also "not found" while its owner is slow to respond, or before the first write reaches it.
            self._sleep(HEALTH_PAUSE)

    def _blocker(self, cluster):
        # type: (Cluster) -> t.Optional[FleetError]
        """Return why the cluster cannot be rebalanced, or None."""
        for problem in cluster["problems"]:
            if not problem["id"].startswith("shard-"):
                return FleetError(problem["message"], reason="cluster")

        # A restart during an upgrade would interrupt a copy.
        if len(cluster["versions"]) > 1:
            versions = name_list(sorted(cluster["versions"]))
            message = "The members of the cluster have several versions: {0}".format(versions)
            return FleetError(message, "one", "finish the upgrade of the cluster first", reason="cluster")

        if not self._is_damage_known:
            return None
        unexpected_losses = sorted(lost_replicas(cluster["shards"]) - self._damaged)
        if not unexpected_losses:
            return None
        names = ["{0} of {1}".format(replica.shard_id, replica.address) for replica in unexpected_losses]
        return FleetError(
            "The meta nodes cannot read these shards: {0}".format(name_list(names)),
            "a replica on every owner",
            "see the logs of these data nodes, and run again",
            reason="copy-lost",
        )

    def _truncate(self, cluster, check_mode):
        # type: (Cluster, bool) -> list[int]
        """Truncate the current shards if that helps and is allowed, and return their ids."""
        if not self._would_truncation_help(cluster) or not self._params["truncate"]:
            return []
        truncation = truncate(self._params, self._connect, check_mode, self._now(), self._data_nodes)
        return list(truncation["shards"])

    def _would_truncation_help(self, cluster):
        # type: (Cluster) -> bool
        """Return whether new shards would have more intact replicas than the open ones, or include an empty node."""
        data_nodes = _data_node_addresses(cluster)
        shards = _user_shards(cluster)
        owners = {owner["address"] for shard in shards for owner in shard["owners"]}
        has_empty_node = not owners.issuperset(data_nodes)
        damaged_ids = {replica.shard_id for replica in self._damaged}
        for shard in shards:
            if is_closed(shard, self._now()):
                continue
            is_under_replicated = len(shard["owners"]) < min(shard["replicas"], len(data_nodes))
            if has_empty_node or shard["id"] in damaged_ids or is_under_replicated:
                return True
        return False

    def _place(self, cluster):
        # type: (Cluster) -> Placement
        """Plan the remaining steps, and count what is left to copy."""
        data_nodes = _data_node_addresses(cluster)
        without_figure = [address for address in data_nodes if address not in self._free_space]
        if self._free_space and without_figure:
            message = "The option room lacks {0}".format(name_list(without_figure))
            raise FleetError(message, "all data nodes, or none", "add them", reason="room")

        readable_shards = [shard for shard in _user_shards(cluster) if readable(shard)]
        placement = Placement(readable_shards, data_nodes, self._free_space, self._now())
        placement.restore(self._damaged)
        placement.complete()
        if self._params["remove"]:
            placement.even_out()

        sizes = [step.source["size"] for step in placement.steps if step.action != REMOVE]
        self._shard_tally.left = len(sizes)
        self._byte_tally.left = sum(sizes)
        return placement

    def _ready_steps(self, placement):
        # type: (Placement) -> list[Step]
        """Return the steps that can be done now."""
        removals = [step for step in placement.steps if step.action == REMOVE]
        # Incomplete replicas go before anything else, because they serve queries.
        urgent = [step for step in removals if (step.shard["id"], step.source["address"]) in self._damaged]
        if urgent:
            return urgent
        return [step for step in placement.steps if is_cold(step.shard, self._now()) or self._may_copy_early(step)]

    def _may_copy_early(self, step):
        # type: (Step) -> bool
        """Return whether a missing replica can be copied without waiting hours for its shard to become cold."""
        has_failed_before = self._failed_copies[step.shard["id"]] > 0
        return step.action == COPY and not has_failed_before and is_quiet(step.shard, self._now())

    def _run_round(self, steps):
        # type: (list[Step]) -> None
        """Copy for one round, check the new replicas, and only then remove surplus ones. Raise the first error last."""
        copied, errors = self._copy([step for step in steps if step.action != REMOVE])
        leader = find_leader(self._params, self._connect).client
        nodes = self._data_nodes(self._params, leader.members())
        shards = nodes.with_sizes(leader.shards())

        removals = [step for step in steps if step.action == REMOVE]
        for step in copied:
            shard_id = step.shard["id"]
            self._damaged.discard(Replica(shard_id, step.destination))
            defect = reject_bad_copy(leader, nodes, shards, step)
            if defect:
                self._failed_copies[shard_id] += 1
                if self._failed_copies[shard_id] >= ATTEMPTS:
                    remedy = "stop writing and deleting points of that time, and run again"
                    errors.append(FleetError(defect, "a replica equal to its source", remedy, reason="copy-differs"))
            elif step.action == MOVE:
                removals.append(step)

        for address in sorted({step.source["address"] for step in removals}):
            shard_ids = [step.shard["id"] for step in removals if step.source["address"] == address]
            self._remove(leader, nodes, address, shard_ids)
        if errors:
            raise errors[0]

    def _remove(self, leader, nodes, address, planned_ids):
        # type: (t.Any, DataNodes, str, list[int]) -> None
        """Remove a node's replicas of the planned shards."""
        shard_ids = []
        for shard in leader.shards():
            # Somebody else may have removed this replica, or all others, since the plan was made.
            if shard["id"] in planned_ids and owner_at(shard, address) and len(shard["owners"]) > 1:
                shard_ids.append(shard["id"])

        warnings = require_redundant(leader, nodes, address, shard_ids)
        self._warnings.update(warnings)
        for shard_id in shard_ids:
            remove_replica(leader, shard_id, address)
            self._damaged.discard(Replica(shard_id, address))
            self._changed = True

    def _compare_replicas(self, cluster):
        # type: (Cluster) -> dict[str, t.Any]
        """Compare all replicas, and return the record."""
        nodes = self._data_nodes(self._params, cluster["members"])
        return require_equal(nodes, _user_shards(cluster), self._params["accept"], self._sleep)

    def _copy(self, steps):
        # type: (list[Step]) -> tuple[list[Step], list[FleetError]]
        """Copy several shards at a time. Return the steps that were done, and the errors.

        No further copy starts after an error, or after ROUND seconds.
        """
        leader_status = find_leader(self._params, self._connect).status
        copied = []  # type: list[Step]
        errors = []  # type: list[FleetError]
        deadline = self._clock() + ROUND
        counting = threading.Lock()

        def copy(step):
            # type: (Step) -> None
            if errors or self._clock() > deadline:
                return
            size = step.source["size"]
            timeout = self._params["timeout"] + size // SLOWEST
            target = dict(self._params, host=leader_status["host"], port=leader_status["port"], timeout=timeout)
            try:
                self._connect(target).copy_shard(step.shard["id"], step.source["address"], step.destination)
            except FleetError as error:
                errors.append(error)
                return
            copied.append(step)
            self._changed = True
            with counting:
                self._shard_tally.advance(1)
                self._byte_tally.advance(size)
                if self._free_space:
                    self._free_space[step.destination] -= size

        pool = thread_pool(self._params["copies"])
        try:
            copying = pool.map_async(copy, steps, chunksize=1)
            is_done = False
            while not is_done:
                copying.wait(PROGRESS_INTERVAL)
                is_done = copying.ready()
                with counting:
                    self._report()
            copying.get()  # raises what a thread has raised
        finally:
            pool.terminate()
        return copied, errors

    def _report(self, waits=False):
        # type: (bool) -> None
        """Pass the progress to on_progress. waits: no step is ready."""
        progress = {
            "waits": waits,
            "shards_done": self._shard_tally.done,
            "shards_total": self._shard_tally.done + self._shard_tally.left,
            "bytes_done": self._byte_tally.done,
            "bytes_total": self._byte_tally.done + self._byte_tally.left,
        }  # type: dict[str, t.Any]
        seconds = self._clock() - self._started
        progress.update(speed(0, progress["bytes_done"], progress["bytes_total"], seconds))
        self._on_progress(progress)


def _data_node_addresses(cluster):
    # type: (Cluster) -> list[str]
    return [member["address"] for member in cluster["members"] if member["kind"] == "data"]


def _user_shards(cluster):
    # type: (Cluster) -> list[Shard]
    """Return the shards of all databases except _internal."""
    return [shard for shard in cluster["shards"] if shard["database"] != INTERNAL]


def _unread_shard_ids(shards):
    # type: (list[Shard]) -> list[int]
    """Return the shards whose owners report no shard at all. Other unreadable shards were never written."""
    reporting = {owner["address"] for shard in shards for owner in readable(shard)}
    unread = []
    for shard in shards:
        owners = {owner["address"] for owner in shard["owners"]}
        if owners and owners.isdisjoint(reporting):
            unread.append(shard["id"])
    return unread


def _step_result(step):
    # type: (Step) -> dict[str, t.Any]
    """Return a step as the module reports it."""
    return {
        "action": step.action,
        "shard": step.shard["id"],
        "database": step.shard["database"],
        "retention_policy": step.shard["retention_policy"],
        "start": step.shard["start"],
        "bytes": step.source["size"],
        "source": step.source["address"],
        "destination": step.destination,
    }
