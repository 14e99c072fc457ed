# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring a node's _security objects up to date with those of the other replicas.

A node that is down misses changes of _security. CouchDB repairs that in the background, unseen by the sync checkpoints,
and only by majority, so never with two replicas. Until then the node grants access that was revoked.

_security has neither revisions nor a conditional write, so a write from here could overwrite a client's. It therefore
goes only to a node in maintenance mode, only if all peers agree, only after two identical readings, and is always
followed by another reading. Otherwise CouchDB's own repair is triggered. Peers are never written to, and a peer that
differs from a majority that includes the node is not reported. Before 3.0, no shard can be written from here.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import NODE_PROXY

INTERVAL = 0.2
"""Seconds between two rounds of readings."""
MIN_ROUNDS = 6
"""Enough to repair a database, and to repair it again if that overwrote a client's change."""

Reading = collections.namedtuple("Reading", ["own", "peers"])
"""A database's _security objects: the node's by shard (before 3.0, by database), and a list with one for each peer."""


class SecuritySync(object):
    """Compares one node with its peers.

    clients maps the Erlang name of every member to its client. In the disputed databases, the node's object may be the
    newer one, so it is never overwritten from here.
    """

    def __init__(self, clients, node, check_mode, disputed=()):
        # type: (dict[str, t.Any], str, bool, t.Iterable[str]) -> None
        self._clients = clients
        self._node = node
        self._own_client = clients[node]
        self._check_mode = check_mode
        self._disputed = set(disputed)
        self._exposes_shards = False
        self._maps = {}  # type: dict[str, t.Any]
        self._unconfirmed = {}  # type: dict[str, Reading]
        self._updated = set()  # type: set[str]

    def run(self, wait, clock, sleep):
        # type: (float, t.Callable[[], float], t.Callable[[float], t.Any]) -> dict[str, t.Any]
        """Repair what can be repaired, and return the result of cloudant_security_sync.

        Clients may be changing the databases that differ, so those are read again for wait seconds, and in at least
        MIN_ROUNDS rounds. The last round only reads.
        """
        # Before 3.0, the clustered port exposes neither the shard map nor the shards.
        self._exposes_shards = NODE_PROXY.applies_to(self._own_client.api())
        if self._exposes_shards:
            self._maps = self._own_client.shard_maps()
            databases = sorted(self._maps)
        else:
            databases = self._own_client.all_dbs()

        differing = self._run_round(databases, may_repair=True)
        deadline = clock() + wait
        rounds = 1
        is_last_round = False
        while differing and not is_last_round:
            sleep(INTERVAL)
            rounds += 1
            is_last_round = rounds >= MIN_ROUNDS and clock() >= deadline
            differing = self._run_round(differing, may_repair=not is_last_round)
        return {
            "changed": bool(self._updated),
            "updated": sorted(self._updated),
            "differences": [_difference(database) for database in differing],
        }

    def _run_round(self, databases, may_repair):
        # type: (list[str], bool) -> list[str]
        """Reconcile each database, and return those that differed and still exist."""
        reconcile = functools.partial(self._reconcile, may_repair=may_repair)
        differing = []
        for database in databases:
            if self._own_client.unless_deleted(database, reconcile):
                differing.append(database)
        return differing

    def _reconcile(self, database, may_repair):
        # type: (str, bool) -> bool
        """Return whether the node lacked a majority for its object. Repair that if the previous reading agrees."""
        reading = self._read(database)
        # A peer can be the outlier: in a mixed cluster, each node gives a new database its own default_security.
        stale_shards = [shard for shard, security in reading.own.items() if not _has_majority(security, reading.peers)]
        if not stale_shards:
            return False
        previous = self._unconfirmed.pop(database, None)
        if reading != previous:
            self._unconfirmed[database] = reading
        elif may_repair:
            self._repair(database, stale_shards, reading.peers)
        return True

    def _read(self, database):
        # type: (str) -> Reading
        if not self._exposes_shards:
            return self._read_clustered(database)
        try:
            return self._read_shards(database)
        except FleetError as error:
            if error.facts.get("reason") == "not-found":
                # A client may have recreated the database, with other shards.
                self._maps.update(self._own_client.shard_maps())
            raise

    def _read_shards(self, database):
        # type: (str) -> Reading
        """Read each of the node's shards that has another replica, and the peers that hold those."""
        own = {}
        holders = set()  # type: set[str]
        for shard, nodes in self._maps[database].values():
            if self._node in nodes and len(nodes) > 1:
                own[shard] = self._own_client.node_local("GET", self._node, [shard, "_security"])
                holders.update(nodes)
        return Reading(own, self._read_peers(database, holders))

    def _read_clustered(self, database):
        # type: (str) -> Reading
        """Read the database through each node that holds a part of it."""
        holders = set()  # type: set[str]
        for nodes in self._own_client.shards(database).values():
            holders.update(nodes)
        own = {}
        if self._node in holders:
            own[database] = self._own_client.security(database)
        return Reading(own, self._read_peers(database, holders))

    def _read_peers(self, database, holders):
        # type: (str, set[str]) -> list[t.Any]
        # A node reads _security from its own shards if it has any.
        return [self._clients[peer].security(database) for peer in sorted(holders - {self._node})]

    def _repair(self, database, shards, peer_objects):
        # type: (str, list[str], list[t.Any]) -> None
        """Copy the peers' object where that is safe, and otherwise start CouchDB's repair by majority."""
        if not self._is_safe_to_overwrite(database, peer_objects):
            if not self._check_mode:
                self._own_client.sync_shards(database)
            return
        self._updated.add(database)
        if not self._check_mode:
            for shard in shards:
                self._own_client.node_local("PUT", self._node, [shard, "_security"], body=peer_objects[0])

    def _is_safe_to_overwrite(self, database, peer_objects):
        # type: (str, list[t.Any]) -> bool
        if database in self._disputed or not self._exposes_shards:
            return False
        if any(security != peer_objects[0] for security in peer_objects):
            return False
        return self._own_client.up()["status"] == "maintenance_mode"


def _has_majority(security, peer_objects):
    # type: (t.Any, list[t.Any]) -> bool
    """Return whether more than half of the nodes, counting the node itself, have the node's object."""
    agreeing = 1 + peer_objects.count(security)
    total = 1 + len(peer_objects)
    return 2 * agreeing > total


def _difference(database):
    # type: (str) -> dict[str, str]
    return {
        "id": "security-changed",
        "database": database,
        "message": u"the replicas of {0} disagree".format(database),
    }
