# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the state of a node's unreplicated shards, while clients may be writing.

CouchDB only appends to a file, so a shard need not be queried again while its file has the same signature: modification
time, inode and size. Damage that leaves the signature alone is seen only by a reading without an earlier result.

A result has no shard that its own shard map lacks, and no _security that belongs to another update sequence than the
recorded one. A shard that the server does not find is left out, so that a comparison sees it as missing.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._runtime.current import runtime
from .copies import named_node, shards_of_node
from .replicas import document_count, sequence

Json = t.Dict[str, t.Any]

CHANGES_PER_PAGE = 2000
SHARD_MAP = "_dbs"
"""The node-local database that holds the shard map."""
REQUIRED_KEYS = ("uuid", "update_seq", "doc_count")


class SoleShards(object):
    """The unreplicated shards of one node.

    params["home"] is where a relative database_dir begins. Without it, every shard is queried.
    """

    def __init__(self, client, params):
        # type: (t.Any, Json) -> None
        self._client = client
        self._name = _erlang_name(client, params)
        self._directory = None  # type: t.Optional[bytes]
        if params.get("home"):
            database_dir = client.config(self._name, "couchdb", "database_dir") or "data"
            path = os.path.join(to_native(params["home"]), to_native(database_dir))
            self._directory = to_bytes(runtime().layout.host_path(path))

    def read(self, known):
        # type: (Json) -> Json
        """Return name, maps, maps_uuid, maps_seq and shards. What has not changed is taken from a known result."""
        maps_before = self._maps(known)
        known_shards = known.get("shards", {})
        shards = {}
        for shard in shards_of_node(maps_before["maps"], self._name, only_unreplicated=True):
            state = self._read_shard(shard, known_shards.get(shard))
            if state:
                shards[shard] = state
        # A client may have deleted a database meanwhile. Its shards would later seem lost, because the map no longer
        # names them.
        maps_after = self._maps(maps_before)
        still_mapped = set(shards_of_node(maps_after["maps"], self._name, only_unreplicated=True))
        shards = {shard: state for shard, state in shards.items() if shard in still_mapped}
        return dict(maps_after, name=self._name, shards=shards)

    def remapped_since(self, earlier):
        # type: (Json) -> set[str]
        """Return the databases whose entry in the shard map was written after an earlier result, as by a deletion."""
        if earlier.get("maps_seq") is None:
            return set()
        databases = set()  # type: set[str]
        since = earlier["maps_seq"]
        while True:
            query = "?since={0}&limit={1}".format(sequence(since), CHANGES_PER_PAGE)
            changes = self._client.node_local("GET", self._name, [SHARD_MAP, "_changes"], query)["results"]
            databases.update(to_native(change["id"]) for change in changes)
            if len(changes) < CHANGES_PER_PAGE:
                return databases
            since = changes[-1]["seq"]

    def _maps(self, known):
        # type: (Json) -> Json
        """Return maps, maps_uuid and maps_seq. The known maps are reused if uuid and sequence are the same."""
        info = self._info(SHARD_MAP) or {}
        uuid = info.get("uuid")
        seq = info.get("update_seq")
        is_identified = bool(uuid and seq)
        if is_identified and known.get("maps_uuid") == uuid and known.get("maps_seq") == seq:
            maps = known["maps"]
        else:
            maps = self._client.shard_maps()
        return {"maps_uuid": uuid, "maps_seq": seq, "maps": maps}

    def _read_shard(self, shard, known_state):
        # type: (str, t.Optional[Json]) -> t.Optional[Json]
        """Return the known state if the file is unchanged, or else the current one, or None for a missing shard."""
        signature = self._signature(shard)
        if known_state and signature and known_state.get("file") == signature:
            return known_state
        return self._query_shard(shard, signature)

    def _signature(self, shard):
        # type: (str) -> t.Optional[list[float]]
        """Return the modification time, inode and size of a shard's file, or None if it cannot be found."""
        if not self._directory:
            return None
        try:
            status = os.stat(self._directory + b"/" + to_bytes(shard) + b".couch")
        except OSError:
            return None
        return [status.st_mtime, status.st_ino, status.st_size]

    def _query_shard(self, shard, signature):
        # type: (str, t.Optional[list[float]]) -> t.Optional[Json]
        """Return a shard's state, or None if it is missing. security is None if a client wrote during the reading."""
        info = self._info(shard)
        if info is None:
            return None
        self._require_keys(shard, info)
        try:
            security = self._client.node_local("GET", self._name, [shard, "_security"])
        except FleetError as error:
            if error.facts.get("reason") == "not-found" and self._info(shard) is None:
                return None  # a client has just deleted the database
            raise
        if self._was_written_since(shard, signature, info["update_seq"]):
            security = None
        return {
            "file": signature,
            "uuid": info["uuid"],
            "update_seq": sequence(info["update_seq"]),
            "purge_seq": sequence(info.get("purge_seq", 0)),
            "documents": document_count(info),
            "security": None if security is None else json.dumps(security, sort_keys=True),
        }

    def _require_keys(self, shard, info):
        # type: (str, Json) -> None
        missing = [key for key in REQUIRED_KEYS if key not in info]
        if missing:
            raise FleetError(
                "{0} does not report {1} of its shard {2}".format(self._name, ", ".join(missing), to_native(shard)),
                remedy="check that port and node_local_port are those of the node",
                reason="server",
            )

    def _was_written_since(self, shard, signature, update_seq):
        # type: (str, t.Optional[list[float]], t.Any) -> bool
        """Return whether a shard's update sequence has changed. An unchanged file saves the request."""
        if signature and signature == self._signature(shard):
            return False
        info = self._info(shard) or {}
        return info.get("update_seq") != update_seq

    def _info(self, database):
        # type: (str) -> t.Optional[Json]
        """Return the info of a shard or another node-local database, or None if it does not exist."""
        try:
            return self._client.node_local("GET", self._name, [database])
        except FleetError as error:
            if error.facts.get("reason") != "not-found":
                raise
            return None


def _erlang_name(client, params):
    # type: (t.Any, Json) -> str
    """Return the name in the parameters, or else query the node for it."""
    if params.get("name"):
        return params["name"]
    node, _state = named_node(client, params)
    return node.name
