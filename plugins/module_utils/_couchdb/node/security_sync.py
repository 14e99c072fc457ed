# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring a node's _security objects up to date with those of the other replicas.

A node that is down misses changes of _security. CouchDB repairs that in the background, unseen by the sync checkpoints, and only by
majority, so never with two replicas. Until then the node grants access that was revoked.

_security has neither revisions nor a conditional write, so a write from here could overwrite a client's. It therefore goes only to a
node in maintenance mode, only after two identical readings, and is always followed by another reading. Peers are never written to.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from ..._errors import FleetError
from ..api.client import NODE_PROXY

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass
INTERVAL = 0.2
MIN_ROUNDS = 6
"""Enough to repair a database, and to repair it again if that overwrote a client's change."""


class SecuritySync(object):
    """Compares one node with its peers.

    clients maps the Erlang name of every member to its client. In the disputed databases, the node's object may be the newer one.
    """

    def __init__(self, clients, node, check_mode, disputed=()):
        # type: (Dict[str, Any], str, bool, Iterable[str]) -> None
        self._clients = clients
        self._node = node
        self._own = clients[node]
        self._check_mode = check_mode
        self._disputed = set(disputed)
        self._maps = None  # type: Optional[Dict[str, Any]]
        self._readings = {}  # type: Dict[str, Any]
        self._updated = set()  # type: Set[str]

    def run(self, wait, clock, sleep):
        # type: (float, Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
        """Recheck differing databases for up to wait seconds, because clients may be changing them."""
        if self._own.api() >= NODE_PROXY:
            self._maps = self._own.shard_maps()
        pending = self._differing(self._own.all_dbs() if self._maps is None else sorted(self._maps), True)
        deadline, rounds, last = clock() + wait, 1, False
        while pending and not last:
            sleep(INTERVAL)
            rounds += 1
            last = rounds >= MIN_ROUNDS and clock() >= deadline
            pending = self._differing(pending, not last)
        return {
            "changed": bool(self._updated),
            "updated": sorted(self._updated),
            "differences": [
                {"id": "security-changed", "database": name, "message": u"the replicas of {0} disagree".format(name)}
                for name in pending
            ],
        }

    def _differing(self, databases, repair):
        # type: (List[str], bool) -> List[str]
        reconcile = functools.partial(self._reconcile, repair=repair)
        return [name for name in databases if self._own.unless_deleted(name, reconcile)]

    def _reconcile(self, database, repair):
        # type: (str, bool) -> bool
        """Return whether the node lacked a majority for its object.

        A peer can be the outlier: in a mixed cluster, each node gives a new database its own default_security.
        """
        try:
            own, peers = self._read(database)
        except FleetError as error:
            if self._maps is not None and error.facts.get("reason") == "not-found":
                # A client may have recreated the database, with other shards.
                self._maps.update(self._own.shard_maps())
            raise
        stale = [shard for shard in own if 2 * (peers.count(own[shard]) + 1) <= len(peers) + 1]
        if stale and self._readings.pop(database, None) != (own, peers):
            self._readings[database] = own, peers
        elif stale and repair:
            self._repair(database, stale, peers)
        return bool(stale)

    def _read(self, database):
        # type: (str) -> Tuple[Dict[str, Any], List[Any]]
        """Return the node's objects by shard, and those of its peers. A node reads _security from its own shards if it has any."""
        if self._maps is None:  # before 3.0 the clustered port does not expose shards
            holders = {name for nodes in self._own.shards(database).values() for name in nodes}
            own = {}
            if self._node in holders:
                own[database] = self._own.security(database)
        else:
            ranges = [
                (shard, nodes)
                for shard, nodes in self._maps[database].values()
                if self._node in nodes and len(nodes) > 1
            ]
            own = {shard: self._own.node_local("GET", self._node, [shard, "_security"]) for shard, _nodes in ranges}
            holders = {name for _shard, nodes in ranges for name in nodes}
        return own, [self._clients[name].security(database) for name in sorted(holders - {self._node})]

    def _repair(self, database, shards, peers):
        # type: (str, List[str], List[Any]) -> None
        """Copy the peers' object where that is safe, and otherwise start CouchDB's repair by majority."""
        certain = database not in self._disputed and peers.count(peers[0]) == len(peers)
        if certain and self._maps is not None and self._own.up()["status"] == "maintenance_mode":
            self._updated.add(database)
            if not self._check_mode:
                for shard in shards:
                    self._own.node_local("PUT", self._node, [shard, "_security"], body=peers[0])
        elif not self._check_mode:
            self._own.sync_shards(database)
