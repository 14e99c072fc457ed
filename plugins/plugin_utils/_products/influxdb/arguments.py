# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the arguments of the backup and swap modules for an InfluxDB node."""

from __future__ import annotations

from typing import Any

from ..._records import Facts
from ..._versions import release
from .records import InfluxNode, Server
from .unit import WRAPPER
from .verification import local_url

ADDITIONS = (
    ((1, 5), "data_dir", "*/_series"),
    ((1, 5), "wal_dir", "*/_series"),
)
"""Files that earlier versions silently misread: first version, directory, pattern.

Up to 1.4, partitions 00 to 07 of a series file are mistaken for shards 0 to 7 and hide them. It is rebuilt from the data.
For tsi1 and field indexes, see indexes.py.
"""


SERVICE_FOLDERS = ("/var/log/influxdb",)
"""Directories besides the data whose owner the package's scripts change."""


def metastore(node: InfluxNode, note: Facts, folder: str, program: str) -> dict[str, str]:
    """Return the metastore option of node_swap. note is the backup's verified.json."""
    settings, service = node["settings"], node["service"]
    return {
        **{name: settings[name] for name in ("meta_dir", "data_dir", "wal_dir")},
        "backup": f"{folder}/{note['attempt']}/{note['file']}",
        **{name: note[name] for name in ("sha256", "raft_sha256")},
        "program": program,
        "owner": str(service["user"]),
        "group": str(service["group"]),
    }


def conversion(node: InfluxNode, program: str) -> dict[str, str]:
    """Return the shards option of node_swap."""
    return {"data_dir": node["settings"]["data_dir"], "wal_dir": node["settings"]["wal_dir"], "program": program}


def expected_shards(node: InfluxNode) -> list[dict[str, Any]]:
    """Return the shards that a full backup must contain: those on disk, except _internal."""
    on_disk = {shard["id"] for shard in node["shards"]["shards"]}
    return [
        {"database": shard["database"], "policy": shard["policy"], "id": shard["id"]}
        for shard in node["server"]["shards"]
        if shard["database"] != "_internal" and shard["id"] in on_disk
    ]


def databases(node: InfluxNode) -> list[str]:
    """Return the names of the databases to back up."""
    return [one["name"] for one in node["server"]["metadata"]["databases"] if one["name"] != "_internal"]


def left_by_new(node: Server, old: str, new: str) -> list[dict[str, str]]:
    """Return the files that node_swap moves aside in a rollback from new to old."""
    passed = [(folder, pattern) for since, folder, pattern in ADDITIONS if release(old) < since <= release(new)]
    return [{"folder": node["settings"][folder], "pattern": pattern} for folder, pattern in dict.fromkeys(passed)]


def folders(node: Server) -> list[str]:
    """Return the directories whose owner and mode must survive a package installation."""
    return [*(node["settings"][name] for name in ("meta_dir", "data_dir", "wal_dir")), *SERVICE_FOLDERS]


def files_of_service(node: Server) -> list[str]:
    """Return the configuration, meta directory and service files to copy before an upgrade."""
    service = node["service"]
    paths = [
        node["config_path"],
        node["settings"]["meta_dir"],
        *service["environment_files"],
        *service["unit_files"],
        *service["scripts"],
        *(word for word in (service.get("exec") or "").split()[:1] if WRAPPER in word),
    ]
    return list(dict.fromkeys(paths))


def ready(node: Server, version: str, timeout: int) -> dict[str, Any]:
    """Return the readiness probe of node_swap for a version."""
    http = node["settings"]["http"]
    probe = {"url": f"{local_url(node)}/ping", "version": version, "timeout": timeout}
    return {**probe, "certificate": http["certificate"]} if http["https"] else probe
