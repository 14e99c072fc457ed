# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects version, metadata, shards and storage facts of an InfluxDB 0.7 or 0.8 server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from operator import itemgetter

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import SHARD_SPACES
from .client import parse_version, require_legacy
from .log import MigrationLog, RotatingLog
from .shard_space import ordered
from .storage import Storage

TERMS = (("shortTerm", "short_term"), ("longTerm", "long_term"))
"""Maps 0.7's two fixed shard types to the names of their replacement spaces in the vendor's guide."""


def read_legacy(client, params):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the version and the parts in params["gather"]."""
    version = client.version()
    require_legacy(version)
    parts = {}  # type: dict[str, t.Any]
    for part in params["gather"]:
        if part == "metadata":
            parts[part] = _metadata(client, version)
        elif part == "shards":
            parts[part] = shards_of(client.shards())
        elif part == "storage":
            parts[part] = _storage(params["data_dir"], params["log_file"])
    return dict(parts, changed=False, version=version, version_tuple=list(parse_version(version)))


def _metadata(client, version):
    # type: (t.Any, str) -> dict[str, t.Any]
    databases = client.databases()
    has_spaces = SHARD_SPACES.applies_to(parse_version(version))
    return {
        "databases": databases,
        "users": {database: client.users(database) for database in databases},
        "cluster_admins": client.cluster_admins(),
        "servers": len(client.servers()),
        "shard_spaces": ordered(client.spaces()) if has_spaces else None,
    }


def shards_of(listing):
    # type: (t.Any) -> list[dict[str, t.Any]]
    """Convert the result of Client.shards() of either version, and sort it by id. start and end are in seconds."""
    shards = _shards_of_0_7(listing) if isinstance(listing, dict) else listing
    return [
        {
            "id": shard["id"],
            "database": shard["database"],
            "space": shard["spaceName"],
            "start": shard["startTime"],
            "end": shard["endTime"],
            "servers": shard["serverIds"],
        }
        for shard in sorted(shards, key=itemgetter("id"))
    ]


def _shards_of_0_7(listing):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return 0.7's shards as 0.8 would list them. They belong to no single database."""
    shards = []
    for term, space in TERMS:
        for shard in listing.get(term) or []:
            shards.append(dict(shard, database=None, spaceName=space))
    return shards


def _storage(data_dir, log_file):
    # type: (str, str) -> dict[str, t.Any]
    """Return what the data directory holds, and whether the log shows a running migration."""
    storage = Storage(data_dir)
    # Rotated logs are read only if a migration may be running.
    is_all_marked = all(storage.marks().values())
    log = MigrationLog(log_file) if is_all_marked else RotatingLog(log_file, data_dir)
    # Read the log before the markers, which are written after its lines.
    log.update()
    return {
        "raft": storage.has_raft(),
        "old_shards": storage.old_shards(),
        "new_shards": storage.new_shards(),
        "migrating": log.is_running(storage.marks()),
    }
