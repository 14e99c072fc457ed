# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query one member for its shard maps, its shard replicas and their checkpoints."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._version_rules.couchdb import NODE_API
from .node import read_node

Json = t.Dict[str, t.Any]

GATHER = ["up", "membership", "name"]

CLOUDANT_PREFIX = "default/"
"""Cloudant Local's prefix for database names in shard maps."""

PAIR_KEYS = ("source_node", "source_uuid", "target_node", "target_uuid")
"""The keys by which a checkpoint names its two replicas."""

Replica = collections.namedtuple("Replica", ["node", "uuid", "seq", "documents", "disk_format"])
"""A shard replica. seq is its update sequence, and documents includes deleted ones."""


def sequence(value):
    # type: (t.Any) -> int
    """Return the counter of an update sequence: a number, "12-g1AAAA...", or a list that begins with either."""
    if isinstance(value, list) and value:
        return sequence(value[0])
    try:
        counter = to_native(value, nonstring="simplerepr").partition("-")[0]
        return int(counter)
    except ValueError:
        raise FleetError(
            "{0!r} is not an update sequence".format(value), "a number, or a text that begins with one", reason="server"
        )


def document_count(info):
    # type: (Json) -> int
    """Return the number of documents in a shard's info, including deleted ones."""
    live = info.get("doc_count") or 0
    deleted = info.get("doc_del_count") or 0
    return live + deleted


class Node(object):
    """One member, not thread-safe. name is the fallback Erlang name, until observe() has found the real one."""

    def __init__(self, client, host, port, name=None):
        # type: (t.Any, str, int, t.Optional[str]) -> None
        self.client = client
        self._host = host
        self._port = port
        self.name = name  # type: t.Any
        self.is_cloudant = False

    def observe(self):
        # type: () -> Json
        """Return the node's state for member_problems, and remember its name and product."""
        state = read_node(self.client, self._host, GATHER)
        self.name = state["name"] or self.name
        self.is_cloudant = state["product"] == "cloudant"
        membership = state.pop("membership")
        state.update(reached=True, host=self._host, port=self._port, name=self.name, **membership)
        state["internal_replication_jobs"] = self._replication_jobs(membership["all_nodes"])
        return state

    def _replication_jobs(self, connected):
        # type: (list[str]) -> t.Optional[int]
        """Return the number of internal replication jobs, or None if the node cannot be queried for it."""
        if not NODE_API.applies_to(self.client.api()):
            return None
        if self.name not in connected:  # member_problems reports the wrong name
            return None
        return self.client.system(self.name)["internal_replication_jobs"]

    def maps(self):
        # type: () -> dict[str, Json]
        """Return the shard name and replica nodes, by database and range."""
        return {self._without_prefix(database): ranges for database, ranges in self.client.shard_maps().items()}

    def _without_prefix(self, database):
        # type: (str) -> str
        if self.is_cloudant and database.startswith(CLOUDANT_PREFIX):
            return database[len(CLOUDANT_PREFIX) :]
        return database

    def replica(self, shard):
        # type: (str) -> t.Optional[Replica]
        """Return the node's replica of a shard, or None if it is missing."""
        info = self._query_replica(self.client.shard_info, shard)
        if info is None:
            return None
        if not info.get("uuid") or "update_seq" not in info:
            raise FleetError(
                "{0} does not report uuid and update_seq of its replica {1}".format(self.name, shard),
                "the node-local response of CouchDB 2.0 or later",
                "check port and node_local_port",
                reason="server",
            )
        return Replica(
            node=self.name,
            uuid=info["uuid"],
            documents=document_count(info),
            seq=sequence(info["update_seq"]),
            disk_format=info.get("disk_format_version"),
        )

    def checkpoints(self, shard):
        # type: (str) -> list[Json]
        """Return the checkpoint history of the node's replica, or [] if the replica is missing."""
        documents = self._query_replica(self.client.shard_checkpoints, shard) or []
        checkpoints = []  # type: list[Json]
        for document in documents:
            history = document.get("history") or {}
            if isinstance(history, dict):
                for entries in history.values():
                    checkpoints += entries
            else:
                checkpoints += history
        return checkpoints

    def last_seq(self, shard):
        # type: (str) -> t.Optional[int]
        """Return the sequence of the replica's last document change, or None if that is unknown."""
        reported = self._query_replica(self.client.shard_last_seq, shard)
        if reported is None:
            return None
        last_change = sequence(reported)
        # An empty feed would leave nothing to wait for, so the document count must confirm it.
        if last_change == 0:
            replica = self.replica(shard)
            if replica is None or replica.documents:
                return None
        return last_change

    def _query_replica(self, query, shard):
        # type: (t.Callable[[t.Any, str], t.Any], str) -> t.Any
        """Return the response to a query, or None if the replica is missing, as after its database was deleted."""
        try:
            return query(self.name, shard)
        except FleetError as error:
            if error.facts.get("reason") != "not-found":
                raise
            return None


def pair_of(checkpoint):
    # type: (Json) -> tuple[t.Any, ...]
    """Return the values of PAIR_KEYS in a checkpoint."""
    return tuple(checkpoint.get(key) for key in PAIR_KEYS)
