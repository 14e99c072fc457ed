# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks for an upgrade of InfluxDB 0.7 or 0.8."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from ....module_utils._errors import FleetError, problem_of
from ....module_utils._influxdb.legacy.migration import go_duration
from ....module_utils._text import plural
from ..._node.checks import finding, rollback_package_findings, some
from ..._records import Change, Facts, Finding
from ..._versions import same
from .config import check_settings
from .inputs import check_inputs
from .node import MIGRATES, LegacyNode, backup_paths, is_08
from .obstacles import check_data, check_open_files
from .spaces import check_spaces
from .verification import has_verified_migration

NEW_DATA = 1.2
"""Required free space as a multiple of the old shards' size."""

DF_LINE = re.compile(r"\s[0-9]+\s+[0-9]+\s+(?P<free>[0-9]+)\s+(?:[0-9]+%|-)\s+/")
"""The end of a line of df -Pk. The device name before it may contain spaces."""


def preflight(node: LegacyNode, target: str, requested: Facts) -> list[Finding]:
    """Return the findings before an upgrade.

    requested: name (of the host), given (shard spaces), pause, forks, df (result of df -Pk), now (Unix time), records (paths of
    verification records), rollback_package (the rollback package), data and limits (see obstacles.py).
    """
    found = [*_check_service(node), *check_config(node)]
    resume = node["resume"]
    if resume and not same(resume["target"], target):
        found.append(_other_target(resume))
    if not resume and not node["server"] and node["settings"]:
        found.append(_api_failure(node))
    if resume or found or same(node["version"], target):
        return found
    found += [*_check_cluster(node, int(requested["forks"])), *rollback_package_findings(requested["rollback_package"])]
    found += check_inputs(node.get("inputs", ()), node["version"], target)
    config_findings = check_settings(node["settings"])
    if is_08(node["version"]):  # only the layout matters, for finding the shards
        return [
            *found,
            *(one for one in config_findings if one["id"] == "layout"),
            *_check_migration(node, requested["records"]),
        ]
    found += [
        *config_findings,
        *_check_storage(node),
        *_check_disk_space(node, requested["df"]),
        *_check_mounts(node, requested["df"]),
        *_check_pause(requested["pause"]),
        *_check_spaces(node, requested),
    ]
    if "data" in requested and node["settings"]["data_dir"]:
        found += check_data(requested["data"])
        with suppress(FleetError, TypeError):  # malformed spaces have their own findings
            found += check_open_files(node, requested["data"], requested["given"], requested["limits"])
    return found


API_FAILURES: Mapping[str, tuple[str, str]] = {
    "credentials": (
        "api-credentials",
        "set influxdb_legacy_admin_user and influxdb_legacy_admin_password to those of a cluster administrator",
    ),
    "tls": (
        "api-tls",
        "set influxdb_legacy_ca_path to the CA file, and influxdb_legacy_host to a name in the certificate",
    ),
    "unreachable": (
        "api-unreachable",
        "check that the server responds on the node at its configured address, or set influxdb_legacy_host;"
        " raise influxdb_legacy_timeout if it is slow",
    ),
}
"""Finding id and remedy by the failure reason of influxdb_legacy_info."""


def _check_service(node: LegacyNode) -> Iterator[Finding]:
    service = node["service"]
    if not service["exists"]:
        yield finding(
            "service-unknown",
            "error",
            f"There is no service {service['name']}",
            "set influxdb_legacy_service to its name, or install InfluxDB from its package",
        )
    elif not service["active"] and not node["resume"]:
        yield finding(
            "service-not-running",
            "error",
            f"The service {service['name']} is not running",
            "start it and check that it responds",
        )


def check_config(node: LegacyNode) -> Iterator[Finding]:
    if node["config_error"]:
        yield finding(
            "config-unusable",
            "error",
            str(node["config_error"]).rstrip("."),
            "set influxdb_legacy_config_path to the file that InfluxDB reads, or correct the file",
        )


def _other_target(resume: Change) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['source']} to {resume['target']} is unfinished",
        f"finish it (fleet_target_version={resume['target']}), or roll back with the playbook dbfleet.upgrade.recover",
    )


def _api_failure(node: LegacyNode) -> Finding:
    reason = node["api"]["reason"]
    id_, remedy = API_FAILURES.get(reason, API_FAILURES["unreachable"])
    message = problem_of(node["api"]["message"] or "the server was not queried")
    return finding(id_, "error", message, remedy)


def _check_cluster(node: LegacyNode, forks: int) -> Iterator[Finding]:
    servers, hosts = node["server"]["metadata"]["servers"], node["hosts"]
    if servers != len(hosts):
        yield finding(
            "cluster-members",
            "error",
            f"The cluster has {plural(servers, 'server')}, but this run includes {len(hosts)}"
            f" ({some(hosts)}). All members must be upgraded at once",
            "include every member in --limit and fleet_hosts, and give exactly these hosts the same fleet_cluster",
        )
    elif len(hosts) > forks:
        yield finding(
            "forks-few",
            "error",
            f"The cluster has {len(hosts)} nodes, which must start at once, but forks is {forks}",
            f"run with --forks {len(hosts)} or more",
        )


def _check_storage(node: LegacyNode) -> Iterator[Finding]:
    storage = node["server"]["storage"]
    if not storage["raft"]:
        yield finding(
            "raft-missing",
            "error",
            f"{node['settings']['raft_dir']} is empty: 0.8 would have no databases, and mark every shard without migrating it",
            "check that [raft] dir is the directory that the server uses",
        )
    marked = [shard["id"] for shard in storage["old_shards"] if shard["marked"]]
    if marked:
        yield finding(
            "markers-left",
            "error",
            f"Shards of {node['version']} are marked as migrated ({some(marked)}), and 0.8 would skip them",
            f"remove the files MIGRATED in {node['settings']['storage_dir']}/shard_db; an earlier attempt of 0.8 left them",
        )
    if storage["new_shards"]:
        yield finding(
            "new-shards-left",
            "error",
            f"The {node['version']} data directory holds {plural(len(storage['new_shards']), 'shard')} of 0.8, from an earlier attempt",
            f"move {node['settings']['storage_dir']}/shard_db_v2 away, or its data would reappear",
        )


def _check_mounts(node: LegacyNode, df: Facts) -> Iterator[Finding]:
    """A rollback renames these directories, which is impossible for a mount point."""
    lines = df.get("stdout_lines") or []
    found = [path for path in backup_paths(node, MIGRATES, "copy") if any(line.endswith(f" {path}") for line in lines)]
    if found:
        yield finding(
            "mount-point",
            "error",
            f"{some(found)}: {plural(len(found), 'file system')} that cannot be renamed in a rollback",
            "mount it one directory higher",
        )


def _check_disk_space(node: LegacyNode, df: Facts) -> Iterator[Finding]:
    directory, free = node["settings"]["storage_dir"], _free(df)
    needed = int(NEW_DATA * sum(shard["bytes"] for shard in node["server"]["storage"]["old_shards"]))
    if needed <= (free or 0):
        return
    if free is None:
        available, remedy = f"the free space in {directory} is unknown", f"check the output of df -Pk {directory}"
    else:
        available, remedy = f"{free:,} are free in {directory}", "free disk space"
    yield finding(
        "disk-data",
        "error",
        f"The migrated shards are written beside the old ones and need about {needed:,} bytes, and {available}",
        remedy,
    )


def _check_pause(pause: str) -> Iterator[Finding]:
    try:
        go_duration(str(pause))
    except FleetError as error:
        found = problem_of(error)
        yield finding("pause", "error", f"influxdb_legacy_{found}", "use a Go duration, such as 0s, 100ms or 1m30s")


def _free(df: Facts) -> int | None:
    """Return the free bytes of the first path in the output of df -Pk, or None."""
    found = DF_LINE.search(next(iter((df.get("stdout_lines") or [])[1:]), ""))
    return 1024 * int(found["free"]) if found else None


def _check_spaces(node: LegacyNode, requested: Facts) -> list[Finding]:
    """Shard spaces belong to the cluster, so only its first node reports them."""
    if requested["name"] != node["hosts"][0]:
        return []
    server = node["server"]
    starts = [shard["start"] for shard in server["shards"]]
    return check_spaces(
        server["metadata"]["databases"],
        requested["given"],
        node["settings"],
        server["metadata"]["servers"],
        min(starts, default=None),
        int(requested["now"]),
    )


def _check_migration(node: LegacyNode, records: Sequence[str]) -> Iterator[Finding]:
    """0.8.4 and later cannot migrate, so nothing of 0.7 may be left."""
    old = node["server"]["storage"]["old_shards"]
    unmarked = [shard["id"] for shard in old if not shard["marked"]]
    if unmarked:
        yield finding(
            "not-migrated",
            "error",
            f"The server has {plural(len(unmarked), 'unmigrated shard')} of 0.7 ({some(unmarked)}), and 0.8.4 and later cannot migrate",
            "migrate them with 0.8.3 first (module influxdb_migrate_data)",
        )
    elif old and not has_verified_migration(records):
        yield finding(
            "migration-unproved",
            "blocker",
            "The shards of 0.7 are marked as migrated, but the migration was not verified",
            "compare the data with that of 0.7; then add migration-unproved to fleet_accept",
        )
