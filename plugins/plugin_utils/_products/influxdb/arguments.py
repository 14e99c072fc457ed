# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the arguments of the backup and swap modules for an InfluxDB node."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, cast

from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._version_rules.influxdb import TABLE
from ..._records import Facts
from ..._versions import release
from .records import InfluxNode, Server
from .unit import WRAPPER
from .verification import current_http, local_url

MISREAD_FILES = {
    row.series: cast(Sequence[tuple[str, str]], row.fields["misread_files"])
    for row in TABLE.rows
    if row.fields["misread_files"]
}
"""By series, the files that it adds and earlier versions silently misread: a directory's setting and a pattern."""


SERVICE_FOLDERS = ("/var/log/influxdb",)
"""Directories besides the data whose owner the package's scripts change."""


def metastore(node: InfluxNode, note: Facts, folder: str, program: str) -> dict[str, str]:
    """Return the metastore option of node_swap. note is the verified.json of the backup in folder."""
    settings = node["settings"]
    service = node["service"]
    return {
        "meta_dir": settings["meta_dir"],
        "data_dir": settings["data_dir"],
        "wal_dir": settings["wal_dir"],
        "backup": f"{folder}/{note['attempt']}/{note['file']}",
        "sha256": note["sha256"],
        "raft_sha256": note["raft_sha256"],
        "program": program,
        "owner": str(service["user"]),
        "group": str(service["group"]),
    }


def conversion(node: InfluxNode, program: str) -> dict[str, str]:
    """Return the shards option of node_swap, which converts b1 and bz1 shards with program."""
    return {"data_dir": node["settings"]["data_dir"], "wal_dir": node["settings"]["wal_dir"], "program": program}


def expected_shards(node: InfluxNode) -> list[dict[str, Any]]:
    """Return the shards that a full backup must contain: those that are listed and on disk, except of _internal."""
    ids_on_disk = {shard["id"] for shard in node["shards"]["shards"]}
    expected = []
    for shard in node["server"]["shards"]:
        if shard["database"] != INTERNAL and shard["id"] in ids_on_disk:
            expected.append({"database": shard["database"], "policy": shard["policy"], "id": shard["id"]})
    return expected


def databases(node: InfluxNode) -> list[str]:
    """Return the names of the databases to back up."""
    return [database["name"] for database in node["server"]["metadata"]["databases"] if database["name"] != INTERNAL]


def left_by_new(node: Server, old: str, new: str) -> list[dict[str, str]]:
    """Return the files that node_swap moves aside in a rollback from new to old. For indexes, see indexes.py."""
    files = []
    for series, misread_files in MISREAD_FILES.items():
        if release(old) < series <= release(new):
            for directory_setting, pattern in misread_files:
                files.append({"folder": node["settings"][directory_setting], "pattern": pattern})
    return files


def folders(node: Server) -> list[str]:
    """Return the directories whose owner and mode must survive a package installation."""
    settings = node["settings"]
    return [settings["meta_dir"], settings["data_dir"], settings["wal_dir"], *SERVICE_FOLDERS]


def files_of_service(node: Server) -> list[str]:
    """Return the configuration, meta directory and service files to copy before an upgrade, each once."""
    service = node["service"]
    paths = [
        node["config_path"],
        node["settings"]["meta_dir"],
        *service["environment_files"],
        *service["unit_files"],
        *service["scripts"],
    ]
    command = (service.get("exec") or "").split()
    if command and WRAPPER in command[0]:
        paths.append(command[0])
    return list(dict.fromkeys(paths))


def ready(node: Server, version: str, timeout: int) -> dict[str, Any]:
    """Return the readiness probe of node_swap for a version."""
    http = current_http(node)
    probe = {"url": f"{local_url(node)}/ping", "version": version, "timeout": timeout}
    if http["https"]:
        probe["certificate"] = http["certificate"]
    return probe
