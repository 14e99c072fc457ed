# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring a node's _security objects up to date with those of the other replicas.

A node that is down misses changes of _security. CouchDB repairs that in the background, unseen by the sync checkpoints, and only by
majority, so never with two replicas. Until then the node grants access that was revoked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.client import NODE_PROXY

try:
    from typing import Any, Callable, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass
INTERVAL = 0.2


class SecuritySync(object):
    """Compares one node with its peers. clients maps the Erlang name of every member to its client."""

    def __init__(self, clients, node, check_mode):
        # type: (Dict[str, Any], str, bool) -> None
        self._clients = clients
        self._node = node
        self._own = clients[node]
        self._check_mode = check_mode
        self._maps = None  # type: Optional[Dict[str, Any]]
        self._updated = set()  # type: Set[str]

    def run(self, wait, clock, sleep):
        # type: (float, Callable[[], float], Callable[[float], Any]) -> Dict[str, Any]
        """Recheck differing databases for up to wait seconds, because clients may be changing them."""
        if self._own.api() >= NODE_PROXY:
            self._maps = self._own.shard_maps()
        pending = self._differing(self._own.all_dbs() if self._maps is None else sorted(self._maps))
        deadline = clock() + wait
        while pending:
            sleep(INTERVAL)
            pending = self._differing(pending)
            if clock() >= deadline:
                break
        return {
            "changed": bool(self._updated) and (bool(pending) or not self._check_mode),
            "updated": sorted(self._updated.intersection(pending) if self._check_mode else self._updated),
            "differences": [{"id": "security-changed", "message": u"the replicas of {0} disagree".format(name)} for name in pending],
        }

    def _differing(self, databases):
        # type: (List[str]) -> List[str]
        return [name for name in databases if self._own.unless_deleted(name, self._reconcile)]

    def _reconcile(self, database):
        # type: (str) -> bool
        """Return whether the replicas differed. A node reads _security from its own shards if it has any."""
        if self._maps is None:
            return self._request_repair(database)
        ranges = [(shard, nodes) for shard, nodes in self._maps[database].values() if self._node in nodes and len(nodes) > 1]
        peers = {name for _shard, nodes in ranges for name in nodes if name != self._node}
        own = {shard: self._own.node_local("GET", self._node, [shard, "_security"]) for shard, _nodes in ranges}
        objects = [self._clients[name].security(database) for name in sorted(peers)]
        if any(one != objects[0] for one in objects):
            # A peer can be the outlier: in a mixed cluster, each node gives a new database its own default_security.
            return any(2 * (objects.count(one) + 1) <= len(objects) + 1 for one in own.values())
        stale = [shard for shard in own if own[shard] != objects[0]]
        for shard in stale:
            self._updated.add(database)
            if not self._check_mode:
                self._own.node_local("PUT", self._node, [shard, "_security"], body=objects[0])
        return bool(stale)

    def _request_repair(self, database):
        # type: (str) -> bool
        """Before 3.0 the clustered port does not expose shards, so the repair is left to CouchDB."""
        objects = [client.security(database) for client in self._clients.values()]
        differs = any(one != objects[0] for one in objects)
        if differs and not self._check_mode:
            self._own.sync_shards(database)
        return differs
