# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings every shard to its replication factor and evens out the data nodes.

No state is stored. Each round inspects the cluster, plans, and runs part of the plan, so a rerun resumes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time
from collections import Counter
from multiprocessing.pool import ThreadPool

from ..._errors import FleetError, name_list
from ..._host.progress import speed
from ..api.metadata import INTERNAL
from .cluster import find_leader, read_cluster
from .damage import damaged_replicas
from .data_nodes import DataNodes
from .hinted_handoff import await_delivery
from .placement import COPY, MOVE, QUIET, Placement, is_closed, is_cold, is_quiet
from .removal import remove_replica, require_redundant
from .replicas import require_equal
from .shard import copy_of, reject_bad_copy
from .survival import lost_replicas, readable
from .truncation import truncate

try:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

ROUND = 30
"""Seconds of copying between inspections, so that a bad replica does not serve for long."""
PAUSE = 10
"""Seconds between polls while nothing can be copied."""
GOSSIP_TIMEOUT = 60
"""Seconds to wait for a member's version. Gossip is slower during copies."""
PROGRESS_INTERVAL = 1
"""Seconds between progress reports."""
SLOWEST = 1000000
"""Bytes per second. A slower copy counts as stuck."""
ATTEMPTS = 2
"""The first attempt may hit the remains of an interrupted copy, and removes them."""


class Rebalance(object):
    """One run. connect makes a MetaNode out of the module's parameters and one address; on_progress receives progress."""

    def __init__(self, params, connect, on_progress, clock=time.time, sleep=time.sleep, data_nodes=DataNodes):
        # type: (Found, Callable[[Found], Any], Callable[[Found], Any], Callable[[], float], Callable[[float], Any], Any) -> None
        self._params = params
        self._data_nodes = data_nodes
        self._connect = connect
        self._on_progress = on_progress
        self._clock = clock
        self._sleep = sleep
        self._started = clock()
        self._changed = False
        # Progress counters.
        self._shards = {"done": 0, "left": 0}
        self._bytes = {"done": 0, "left": 0}
        self._failed_copies = Counter()  # type: Counter[int]
        self._damaged = None  # type: Any
        self._warnings = set()  # type: Set[str]
        self._free_space = dict(params["room"] or {})

    def run(self, check_mode):
        # type: (bool) -> Found
        """Return the result of influxdb_cluster_rebalance."""
        cluster = self._assess()
        truncated = self._truncate(cluster, check_mode)
        end = max(
            self._started + self._params["wait"], self._clock() + self._params["delay"] + 2 * QUIET if truncated else 0
        )
        placement = self._place(cluster)
        plan = placement.steps
        self._changed = bool(truncated)
        if plan:
            find_leader(self._params, self._connect)[0].require_changeable()
        while placement.steps and not check_mode:
            ready = self._ready(placement)
            if ready:
                self._run_round(ready)
            elif self._clock() < end:
                self._report(waits=True)
                self._sleep(PAUSE)
            else:
                break
            cluster = self._inspect()
            placement = self._place(cluster)
        return {
            "changed": bool(self._changed or (check_mode and self._ready(placement))),
            "truncated": truncated,
            "plan": [_step_result(step) for step in plan],
            "left": [_step_result(step) for step in placement.steps],
            "without_room": [shard["id"] for shard in placement.without_room],
            "unread": _unread(cluster["shards"]),
            "data_nodes": placement.held,
            "warnings": sorted(self._warnings),
            "comparison": self._verify(cluster) if self._params["compare"] and not check_mode else None,
        }

    def _now(self):
        # type: () -> str
        """Return the time as the meta nodes write it."""
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self._clock()))

    def _assess(self):
        # type: () -> Found
        """Find the replicas to restore, and return the cluster. A node also lacks a new shard until hinted handoff delivers it."""
        cluster = self._inspect()
        nodes = self._data_nodes(self._params, cluster["members"])
        if lost_replicas(cluster["shards"]):
            await_delivery(nodes, cluster["shards"], self._sleep)
            cluster = self._inspect()
        self._damaged = damaged_replicas(nodes, _user_shards(cluster), self._sleep, self._now())
        return self._inspect() if lost_replicas(cluster["shards"]) else cluster

    def _inspect(self):
        # type: () -> Found
        """Return the cluster if it is healthy and on one version. A restart during an upgrade would interrupt a copy."""
        params = dict(self._params, shards=True, patience=GOSSIP_TIMEOUT)
        end = self._clock() + PAUSE
        while True:
            cluster = read_cluster(params, self._connect, self._clock, self._sleep, self._data_nodes)
            self._data_nodes(params, cluster["members"]).with_sizes(cluster["shards"])
            why = _health_problem(cluster, self._damaged)
            if not why:
                return cluster
            if self._clock() >= end:
                raise why
            # A replica is also "not found" while its owner is slow to respond, or before the first write has reached it.
            self._sleep(PROGRESS_INTERVAL)

    def _truncate(self, cluster, check_mode):
        # type: (Found, bool) -> List[int]
        """Truncate the current shards if new ones would have more intact replicas, or would include an empty data node."""
        data_nodes = _data_nodes(cluster)
        idle = set(data_nodes).difference(
            owner["address"] for shard in _user_shards(cluster) for owner in shard["owners"]
        )
        damaged = {number for number, _address in self._damaged}
        outgrown = [
            shard
            for shard in _user_shards(cluster)
            if not is_closed(shard, self._now())
            and (idle or shard["id"] in damaged or len(shard["owners"]) < min(shard["replicas"], len(data_nodes)))
        ]
        if not outgrown or not self._params["truncate"]:
            return []
        return list(truncate(self._params, self._connect, check_mode, self._now(), self._data_nodes)["shards"])

    def _place(self, cluster):
        # type: (Found) -> Placement
        """Plan the remaining steps."""
        data_nodes = _data_nodes(cluster)
        unknown = [node for node in data_nodes if self._free_space and node not in self._free_space]
        if unknown:
            raise FleetError(
                "The option room lacks {0}".format(name_list(unknown)),
                "all data nodes, or none",
                "add them",
                reason="room",
            )
        placement = Placement(
            [shard for shard in _user_shards(cluster) if readable(shard)], data_nodes, self._free_space, self._now()
        )
        placement.restore(self._damaged)
        placement.complete()
        if self._params["remove"]:
            placement.even_out()
        sizes = [step["source"]["size"] for step in placement.steps if step["destination"]]
        self._shards["left"], self._bytes["left"] = len(sizes), sum(sizes)
        return placement

    def _ready(self, placement):
        # type: (Placement) -> List[Found]
        """Return the steps that can be done now. Incomplete replicas go first, because they serve queries."""
        removals = [step for step in placement.steps if not step["destination"]]
        urgent = [step for step in removals if (step["shard"]["id"], step["source"]["address"]) in self._damaged]
        return urgent or [
            step for step in placement.steps if is_cold(step["shard"], self._now()) or self._copies_early(step)
        ]

    def _copies_early(self, step):
        # type: (Found) -> bool
        """A missing replica does not wait hours for its shard to become cold, unless an early copy has failed."""
        return (
            step["action"] == COPY
            and not self._failed_copies[step["shard"]["id"]]
            and is_quiet(step["shard"], self._now())
        )

    def _run_round(self, steps):
        # type: (List[Found]) -> None
        """Copy for one round, check the new replicas, and only then remove surplus ones."""
        copied, errors = self._copy([step for step in steps if step["destination"]])
        leader = find_leader(self._params, self._connect)[0]
        nodes = self._data_nodes(self._params, leader.members())
        shards = nodes.with_sizes(leader.shards())
        removals = [step for step in steps if not step["destination"]]
        for step in copied:
            self._damaged.discard((step["shard"]["id"], step["destination"]))
            why = reject_bad_copy(leader, nodes, shards, (step["shard"]["id"], step["source"], step["destination"]))
            if why:
                self._failed_copies[step["shard"]["id"]] += 1
                if self._failed_copies[step["shard"]["id"]] >= ATTEMPTS:
                    remedy = "stop writing and deleting points of that time, and run again"
                    errors.append(FleetError(why, "a replica equal to its source", remedy, reason="copy-differs"))
            elif step["action"] == MOVE:
                removals.append(step)
        for address in sorted({step["source"]["address"] for step in removals}):
            self._remove(
                leader,
                nodes,
                address,
                [step["shard"]["id"] for step in removals if step["source"]["address"] == address],
            )
        if errors:
            raise errors[0]

    def _remove(self, leader, nodes, address, planned):
        # type: (Any, Any, str, List[int]) -> None
        """Remove a node's replicas of the planned shards, unless somebody else has removed them or all others meanwhile."""
        numbers = [
            one["id"]
            for one in leader.shards()
            if one["id"] in planned and copy_of(one, address) and len(one["owners"]) > 1
        ]
        self._warnings.update(require_redundant(leader, nodes, address, numbers))
        for number in numbers:
            remove_replica(leader, number, address)
            self._damaged.discard((number, address))
            self._changed = True

    def _verify(self, cluster):
        # type: (Found) -> Found
        """Compare all replicas, whether or not this run changed any: an earlier run may have failed or been killed."""
        nodes = self._data_nodes(self._params, cluster["members"])
        try:
            return require_equal(nodes, _user_shards(cluster), self._params["accept"], self._sleep)
        except FleetError as error:
            error.facts["changed"] = self._changed
            raise

    def _copy(self, steps):
        # type: (List[Found]) -> Tuple[List[Found], List[FleetError]]
        """Copy several shards at a time. Returns the steps that were done, and why others were not."""
        leader = find_leader(self._params, self._connect)[1]
        copied = []  # type: List[Found]
        errors = []  # type: List[FleetError]
        end = self._clock() + ROUND

        def copy(step):
            # type: (Found) -> None
            if errors or self._clock() > end:
                return
            size = step["source"]["size"]
            params = dict(
                self._params,
                host=leader["host"],
                port=leader["port"],
                timeout=self._params["timeout"] + size // SLOWEST,
            )
            try:
                self._connect(params).copy_shard(step["shard"]["id"], step["source"]["address"], step["destination"])
            except FleetError as error:
                errors.append(error)
                return
            copied.append(step)
            self._changed = True
            for counted, amount in ((self._shards, 1), (self._bytes, size)):
                counted["done"] += amount
                counted["left"] -= amount
            if self._free_space:
                self._free_space[step["destination"]] -= size

        pool = ThreadPool(self._params["copies"])
        try:
            copying = pool.map_async(copy, steps, chunksize=1)
            is_done = False
            while not is_done:
                copying.wait(PROGRESS_INTERVAL)
                is_done = copying.ready()
                self._report()
            copying.get()
        finally:
            pool.terminate()
        return copied, errors

    def _report(self, waits=False):
        # type: (bool) -> None
        progress = {"waits": waits}  # type: Found
        for name, counted in (("shards", self._shards), ("bytes", self._bytes)):
            progress[name + "_done"], progress[name + "_total"] = counted["done"], sum(counted.values())
        seconds = self._clock() - self._started
        self._on_progress(dict(progress, **speed(0, progress["bytes_done"], progress["bytes_total"], seconds)))


def _data_nodes(cluster):
    # type: (Found) -> List[str]
    return [member["address"] for member in cluster["members"] if member["kind"] == "data"]


def _user_shards(cluster):
    # type: (Found) -> List[Found]
    """Return the shards of user databases."""
    return [shard for shard in cluster["shards"] if shard["database"] != INTERNAL]


def _health_problem(cluster, damaged):
    # type: (Found, Optional[Set[Tuple[int, str]]]) -> Optional[FleetError]
    """Return why the cluster cannot be rebalanced, or None. damaged: the replicas to restore, None before they are known."""
    wrong = [problem["message"] for problem in cluster["problems"] if not problem["id"].startswith("shard-")]
    if wrong:
        return FleetError(wrong[0], reason="cluster")
    if len(cluster["versions"]) > 1:
        message = "The members of the cluster have several versions: {0}".format(name_list(sorted(cluster["versions"])))
        return FleetError(message, "one", "finish the upgrade of the cluster first", reason="cluster")
    lost = (
        []
        if damaged is None
        else ["{0} of {1}".format(*one) for one in sorted(lost_replicas(cluster["shards"]) - damaged)]
    )
    if lost:
        return FleetError(
            "The meta nodes cannot read these shards: {0}".format(name_list(lost)),
            "a replica on every owner",
            "see the logs of these data nodes, and run again",
            reason="copy-lost",
        )
    return None


def _unread(shards):
    # type: (List[Found]) -> List[int]
    """Return the shards whose owners report no shard at all. Other unreadable shards were never written."""
    awake = {owner["address"] for shard in shards for owner in readable(shard)}
    return [
        shard["id"]
        for shard in shards
        if shard["owners"] and not awake.intersection(owner["address"] for owner in shard["owners"])
    ]


def _step_result(step):
    # type: (Found) -> Found
    shard = step["shard"]
    return {
        "action": step["action"],
        "shard": shard["id"],
        "database": shard["database"],
        "retention_policy": shard["retention_policy"],
        "start": shard["start"],
        "bytes": step["source"]["size"],
        "source": step["source"]["address"],
        "destination": step["destination"],
    }
