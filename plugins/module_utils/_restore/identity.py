# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from a server's files what tells its data from that of a server which has started on empty directories.

    server   the id that InfluxDB's metadata, or CouchDB's shard map, got when it was created; "" if there is no such file
    shards   a mark for each shard with users' data, and "" for one that the server lists but that has none
    expiry   when retention deletes each of InfluxDB's shards, for those that it ever does

Writes, restarts, compactions and upgrades change no id and no mark. A shard that was dropped or has expired is not listed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import os

from ansible.module_utils.common.text.converters import to_native

from .._couchdb.backup import header
from .._couchdb.backup.losses import SHARD, SHARD_MAP
from .._errors import FleetError
from .._host.paths import os_path
from .._influxdb.api.metadata import INTERNAL
from .._influxdb.formats import meta_file
from .._influxdb.v2 import store
from .._influxdb.verify.rounds import despite_errors

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PRESENT = "present"
NANOSECONDS = 10**9


def read(manifest):
    # type: (Dict[str, Any]) -> Optional[Dict[str, Any]]
    """Return the identity of the data in a backup's live directories, or None if it cannot be read."""
    data = {part: os_path(path) for part, path in manifest["data"].items()}
    try:
        if "database" in data:
            return _of_couchdb(data["database"])
        if "bolt" in data or "meta" in data:
            return dict(despite_errors(lambda: _of_influxdb(data)))  # the server may be writing its metadata
    except (FleetError, EnvironmentError):
        pass
    return None


def _of_influxdb(data):
    # type: (Dict[str, str]) -> Dict[str, Any]
    path = data.get("bolt") or os.path.join(data["meta"], "meta.db")
    if not os.path.exists(path):
        return {"server": "", "shards": {}}
    if "bolt" in data:
        metastore = store.Store(path, only=[store.METASTORE]).metastore()
    else:
        metastore = meta_file.parse_metastore(meta_file.content_of(path))
    shards = {}
    for database, policy, number in meta_file.shards_of(metastore):
        if database != INTERNAL:
            directory = os.path.join(data["data"], os_path(database), os_path(policy), str(number))
            shards[str(number)] = PRESENT if os.path.isdir(directory) else ""
    return {"server": str(metastore["cluster_id"]), "shards": shards, "expiry": _expiry(metastore)}


def _expiry(metastore):
    # type: (Dict[str, Any]) -> Dict[str, int]
    expiry = {}
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            if not policy["duration_ns"]:
                continue
            for group in policy["shard_groups"]:
                for number in group["shards"]:
                    expiry[str(number)] = (group["end_ns"] + policy["duration_ns"]) // NANOSECONDS
    return expiry


def _of_couchdb(directory):
    # type: (str) -> Dict[str, Any]
    shards = {}
    for parent, _directories, names in os.walk(os.path.join(directory, "shards")):
        for name in names:
            path = os.path.join(parent, name)
            shard = os.path.relpath(path, directory)
            match = SHARD.match(shard)
            if match and not match.group("database").startswith("_"):  # an empty server creates _users by itself
                shards[shard] = _uuid(path, needs_updates=True)
    return {"server": _uuid(os.path.join(directory, SHARD_MAP), needs_updates=False), "shards": shards}


def _uuid(path, needs_updates):
    # type: (str, bool) -> str
    found = header.read(path) if os.path.exists(path) else None
    if not found or (needs_updates and not found.updates):
        return ""
    return str(to_native(binascii.hexlify(found.uuid))) or PRESENT
