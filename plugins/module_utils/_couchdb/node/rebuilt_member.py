# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give a member that has started empty what the sync checkpoints do not cover, apart from _security and its views.

- _revs_limit and _purged_infos_limit are not replicated. The latter has no request for one shard, so it is set for the
  whole database again, which CouchDB allows only outside maintenance mode.
- A purge is replicated with checkpoints of its own. Until it arrives, the member has the document.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..api.api import url_path
from .replicas import sequence

INTERVAL = 0.2


class RebuiltMember(object):
    """clients maps the Erlang name of every member to its client. patience: seconds to wait without any progress."""

    def __init__(self, clients, node, patience, clock, sleep):
        # type: (dict[str, t.Any], str, float, t.Callable[[], float], t.Callable[[float], t.Any]) -> None
        self._clients = clients
        self._node = node
        self._own = clients[node]
        self._peer = clients[min(set(clients) - {node})]
        self._patience = patience
        self._clock = clock
        self._sleep = sleep

    def _each_database(self, action):
        # type: (t.Callable[..., t.Any]) -> dict[str, t.Any]
        """Return action(shards, database) for the member's databases. shards: the peers of each of its shards."""
        results = {}
        for database, ranges in sorted(self._own.shard_maps().items()):
            shards = {}
            for shard, nodes in ranges.values():
                if self._node in nodes and len(nodes) > 1:
                    shards[shard] = [node for node in nodes if node != self._node]
            if shards:
                results[database] = self._own.unless_deleted(database, functools.partial(action, shards))
        return results

    def _read(self, node, *segments):
        # type: (str, str) -> t.Any
        return self._clients[node].node_local("GET", node, segments)

    # Limits

    def copy_limits(self, check_mode):
        # type: (bool) -> list[str]
        """Give the member its peers' limits, and return the databases in which it had others."""
        is_in_maintenance = self._own.up()["status"] == "maintenance_mode"

        def copy(shards, database):
            # type: (dict[str, list[str]], str) -> bool
            changed = [self._copy_revs_limit(shard, peers, check_mode) for shard, peers in shards.items()]
            if not is_in_maintenance:
                changed.append(self._copy_purge_limit(database, shards, check_mode))
            return any(changed)

        return sorted(database for database, is_changed in self._each_database(copy).items() if is_changed)

    def _copy_revs_limit(self, shard, peers, check_mode):
        # type: (str, list[str], bool) -> bool
        wanted = max(self._read(peer, shard, "_revs_limit") for peer in peers)  # a lower one would drop history
        if self._read(self._node, shard, "_revs_limit") == wanted:
            return False
        if not check_mode:
            self._own.node_local("PUT", self._node, [shard, "_revs_limit"], body=wanted)
        return True

    def _copy_purge_limit(self, database, shards, check_mode):
        # type: (str, dict[str, list[str]], bool) -> bool
        path = url_path(database, "_purged_infos_limit")
        peers = {peer for holders in shards.values() for peer in holders}
        wanted = max(self._clients[peer].request("GET", path) for peer in peers)  # each reads a shard of its own
        if self._own.request("GET", path) == wanted:
            return False
        if not check_mode:
            self._own.request("PUT", path, wanted)
        return True

    # Purges

    def await_purges(self):
        # type: () -> None
        """Wait until the peers have sent every purge from before this call."""
        pending = self._each_database(self._purge_goals)
        deadline = self._clock() + self._patience
        least = None  # type: t.Optional[int]
        triggered = set()  # type: set[str]
        while True:
            lags = {database: self._purge_lag(database, goals) for database, goals in pending.items() if goals}
            pending = {database: pending[database] for database, lag in lags.items() if lag}
            if not pending:
                return
            if least is None or sum(lags.values()) < least:
                least = sum(lags.values())
                deadline = self._clock() + self._patience
            if self._clock() > deadline:
                problem = "The member has not received the purges of " + name_list(sorted(pending))
                raise FleetError(
                    problem, remedy="look for mem3_sync in the peers' logs, and run again", reason="behind"
                )
            for database in set(pending) - triggered:
                triggered.add(database)
                self._peer.unless_deleted(database, self._peer.sync_shards)
            self._sleep(INTERVAL)

    def _purge_goals(self, shards, _database):
        # type: (dict[str, list[str]], str) -> list[tuple[str, str, str, int]]
        """Return the peer, the shard, the checkpoint's path and the purge sequence of each replica with purges."""
        goals = []
        for shard, peers in shards.items():
            for peer in peers:
                info = self._clients[peer].shard_info(peer, shard)
                purges = sequence(info["purge_seq"])
                if purges and self._clients[peer].config(peer, "mem3", "replicate_purges") != "false":
                    own_uuid = self._own.shard_info(self._node, shard)["uuid"]
                    goals.append((peer, shard, "purge-mem3-{0}-{1}".format(info["uuid"], own_uuid), purges))
        return goals

    def _purge_lag(self, database, goals):
        # type: (str, list[tuple[str, str, str, int]]) -> int
        def read(_database):
            # type: (str) -> int
            lag = 0
            for peer, shard, name, purges in goals:
                checkpoint = self._clients[peer].find(url_path("_node", peer, shard, "_local", name))
                if checkpoint is None:
                    self._clients[peer].shard_info(peer, shard)  # raises if the database was deleted
                    checkpoint = {"purge_seq": 0}
                lag += max(0, purges - checkpoint["purge_seq"])
            return lag

        return self._peer.unless_deleted(database, read) or 0
