# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's unreplicated shards. CouchDB only appends to a file, so a shard whose file is unchanged need not be queried again."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError
from ..._runtime.current import runtime
from .copies import held, named_node
from .sync import sequence

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class SoleShards(object):
    """params["home"] is where a relative database_dir begins. Without it, every shard is queried."""

    def __init__(self, client, params):
        # type: (Any, Dict[str, Any]) -> None
        self._client = client
        self._name = params.get("name") or named_node(client, params)[0].name
        directory = params.get("home") and (client.config(self._name, "couchdb", "database_dir") or "data")
        path = directory and os.path.join(to_native(params["home"]), to_native(directory))
        self._directory = to_bytes(runtime().layout.host_path(path)) if path else None

    def read(self, known):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Return name, maps, maps_uuid, maps_seq and shards. What has not changed is taken from an earlier result."""
        found, shards = self._maps(known), {}
        for shard in held(found["maps"], self._name, sole=True):
            copy, signature = known.get("shards", {}).get(shard), self._signature(shard)
            if not (copy and signature and copy.get("file") == signature):
                copy = self._query(shard, signature)
            if copy:
                shards[shard] = copy
        # A client may have deleted a database meanwhile. Its shards would later seem lost, because the map no longer names them.
        latest = self._maps(found)
        still_held = set(held(latest["maps"], self._name, sole=True))
        return dict(
            latest, name=self._name, shards={shard: copy for shard, copy in shards.items() if shard in still_held}
        )

    def remapped_since(self, earlier):
        # type: (Dict[str, Any]) -> Set[str]
        """Return the databases whose entry in the shard map was written after an earlier result, as when a client deletes one."""
        if earlier.get("maps_seq") is None:
            return set()
        query = "?since={0}".format(sequence(earlier["maps_seq"]))
        feed = self._client.node_local("GET", self._name, ["_dbs", "_changes"], query)
        return {to_native(change["id"]) for change in feed["results"]}

    def _maps(self, known):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        info = self._optional("_dbs") or {}
        found = {"maps_uuid": info.get("uuid"), "maps_seq": info.get("update_seq")}
        is_same = all(value and known.get(key) == value for key, value in found.items())
        return dict(found, maps=known["maps"] if is_same else self._client.shard_maps())

    def _signature(self, shard):
        # type: (str) -> Optional[List[float]]
        """Return the file's modification time, inode and size, or None."""
        try:
            found = os.stat(self._directory + b"/" + to_bytes(shard) + b".couch") if self._directory else None
        except OSError:
            return None
        return [found.st_mtime, found.st_ino, found.st_size] if found else None

    def _query(self, shard, signature):
        # type: (str, Optional[List[float]]) -> Optional[Dict[str, Any]]
        info = self._optional(shard)
        if info is None:
            return None
        missing = [key for key in ("uuid", "update_seq", "doc_count") if key not in info]
        if missing:
            problem = "{0} does not report {1} of its shard {2}".format(
                self._name, ", ".join(missing), to_native(shard)
            )
            raise FleetError(
                problem, remedy="check that port and node_local_port are those of the node", reason="server"
            )
        try:
            security = self._client.node_local("GET", self._name, [shard, "_security"])
        except FleetError as error:
            if error.facts.get("reason") == "not-found" and self._optional(shard) is None:
                return None  # a client has just deleted the database
            raise
        is_idle = signature and signature == self._signature(shard)
        if not is_idle and (self._optional(shard) or {}).get("update_seq") != info["update_seq"]:
            security = None  # a client is changing it
        return {
            "file": signature,
            "uuid": info["uuid"],
            "update_seq": sequence(info["update_seq"]),
            "purge_seq": sequence(info.get("purge_seq", 0)),
            "documents": sum(info.get(key) or 0 for key in ("doc_count", "doc_del_count")),
            "security": None if security is None else json.dumps(security, sort_keys=True),
        }

    def _optional(self, *path):
        # type: (str) -> Any
        try:
            return self._client.node_local("GET", self._name, path)
        except FleetError as error:
            if error.facts.get("reason") != "not-found":
                raise
            return None
