# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects version, metadata, shards and storage facts of an InfluxDB 0.7 or 0.8 server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from operator import itemgetter

from .client import HAS_SPACES, parse_version, require_legacy
from .log import MigrationLog, RotatingLog
from .shard_space import ordered
from .storage import Storage

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TERMS = (("shortTerm", "short_term"), ("longTerm", "long_term"))
"""Maps 0.7's two fixed shard types to the names of their replacement spaces in the vendor's guide."""


def read_legacy(client, params):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
    """Return the version and the parts in params["gather"]."""
    version = client.version()
    require_legacy(version)
    parts = {
        "metadata": lambda: _metadata(client, version),
        "shards": lambda: shards_of(client.shards()),
        "storage": lambda: _storage(params["data_dir"], params["log_file"]),
    }  # type: Dict[str, Callable[[], Any]]
    found = {part: parts[part]() for part in params["gather"] if part in parts}
    return dict(found, changed=False, version=version, version_tuple=list(parse_version(version)))


def _metadata(client, version):
    # type: (Any, str) -> Dict[str, Any]
    databases = client.databases()
    return {
        "databases": databases,
        "users": {database: client.users(database) for database in databases},
        "cluster_admins": client.cluster_admins(),
        "servers": len(client.servers()),
        "shard_spaces": ordered(client.spaces()) if parse_version(version) >= HAS_SPACES else None,
    }


def shards_of(found):
    # type: (Any) -> List[Dict[str, Any]]
    """Return the shards of either version, sorted by id."""
    if isinstance(found, dict):
        flat = [dict(shard, database=None, spaceName=name) for term, name in TERMS for shard in found.get(term) or []]
    else:
        flat = found
    return [
        {
            "id": shard["id"],
            "database": shard["database"],
            "space": shard["spaceName"],
            "start": shard["startTime"],
            "end": shard["endTime"],
            "servers": shard["serverIds"],
        }
        for shard in sorted(flat, key=itemgetter("id"))
    ]


def _storage(data_dir, log_file):
    # type: (str, str) -> Dict[str, Any]
    """Read the log before the markers, which are written after its lines. Read rotated logs only if a migration may be running."""
    storage = Storage(data_dir)
    log = MigrationLog(log_file) if all(storage.marks().values()) else RotatingLog(log_file, data_dir)
    log.update()
    return {
        "raft": storage.has_raft(),
        "old_shards": storage.old_shards(),
        "new_shards": storage.new_shards(),
        "migrating": log.is_running(storage.marks()),
    }
