# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks for an upgrade of InfluxDB 0.7 or 0.8.

The basic checks come first: the service runs, the configuration is usable, the API responds, and no change to another
target is unfinished. Nothing else is checked if one of them fails, if the upgrade is resumed, or if the node has the
target version. Otherwise the run must include every member of the cluster.

From 0.7, the upgrade migrates the data. That needs a known layout, no remains of an earlier attempt, disk space for the
new shards, and valid shard spaces. From 0.8, only the version changes, and the migration must be complete and verified.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from ....module_utils._errors import FleetError, error_in, problem_of
from ....module_utils._influxdb.legacy.migration import FREE_SPACE_FACTOR, go_duration
from ....module_utils._text import plural
from ..._node.checks import finding, rollback_package_findings, some
from ..._records import Facts, Finding
from ..._records.node import Change
from ..._versions import same
from .config import check_settings
from .inputs import check_inputs
from .node import MIGRATES, LegacyNode, backup_paths, is_08
from .obstacles import check_data, check_open_files
from .space_checks import check_spaces
from .verification import has_verified_migration, unmigrated_shards

DF_LINE = re.compile(r"(?P<device>.*?)\s+(?P<total>[0-9]+)\s+[0-9]+\s+(?P<free>[0-9]+)\s+(?:[0-9]+%|-)\s+/")
"""A line of df -Pk, up to its mount point. The device name may contain spaces."""

DF_BLOCK_BYTES = 1024

RESTORED_BESIDE = "In a rollback, the saved shards are copied beside the current ones"


class _Disk(NamedTuple):
    device: str
    total: int  # bytes
    free: int


class ApiFailure(NamedTuple):
    id: str
    remedy: str


API_FAILURES: Mapping[str, ApiFailure] = {
    "credentials": ApiFailure(
        "api-credentials",
        "set influxdb_legacy_admin_user and influxdb_legacy_admin_password to those of a cluster administrator",
    ),
    "tls": ApiFailure(
        "api-tls",
        "set influxdb_legacy_ca_path to the CA file, and influxdb_legacy_host to a name in the certificate",
    ),
    "unreachable": ApiFailure(
        "api-unreachable",
        "check that the server responds on the node at its configured address, or set influxdb_legacy_host;"
        " raise influxdb_legacy_timeout if it is slow",
    ),
}
"""By the failure reason of influxdb_legacy_info. Any other reason counts as unreachable."""


def preflight(node: LegacyNode, target: str, requested: Facts) -> list[Finding]:
    """Return the findings before an upgrade. requested has the run's settings and what was collected on the node:

    name              the inventory name of the host
    given             the requested shard spaces, by database
    pause             influxdb_legacy_pause
    forks             Ansible's setting
    now               the Unix time
    df                stdout_lines of df -Pk, for the storage directory and then the directories of the backup
    state_df          the same for the state directory, or its nearest parent
    state_bytes       what the packages and the backup take in the state directory
    backup            influxdb_legacy_backup
    records           the paths of the valid verification records
    rollback_package  the result of the search for it
    data, limits      see obstacles.py; without data, its checks are left out
    """
    findings = _check_basics(node, target)
    if findings or node["resume"] or same(node["version"], target):
        return findings

    findings += _check_cluster(node, int(requested["forks"]))
    findings += rollback_package_findings(requested["rollback_package"])
    findings += check_inputs(node.get("inputs", ()), node["version"], target)
    findings += _check_disk_space(node, requested)
    if is_08(node["version"]):
        findings += _check_layout(node)
        findings += _check_finished_migration(node, requested["records"])
    else:
        findings += _check_coming_migration(node, requested)
    return findings


# Every upgrade


def _check_basics(node: LegacyNode, target: str) -> list[Finding]:
    findings = [*_check_service(node), *check_config(node)]
    resume = node["resume"]
    if resume and not same(resume["target"], target):
        findings.append(_unfinished_upgrade_finding(resume))
    if not resume and node["settings"] and not node["server"]:
        findings.append(_api_failure_finding(node))
    return findings


def _check_service(node: LegacyNode) -> Iterator[Finding]:
    service = node["service"]
    if not service["exists"]:
        remedy = "set influxdb_legacy_service to its name, or install InfluxDB from its package"
        yield finding("service-unknown", "error", f"There is no service {service['name']}", remedy)
    elif not service["active"] and not node["resume"]:
        message = f"The service {service['name']} is not running"
        yield finding("service-not-running", "error", message, "start it and check that it responds")


def check_config(node: LegacyNode) -> Iterator[Finding]:
    if node["config_error"]:
        message = str(node["config_error"]).rstrip(".")
        remedy = "set influxdb_legacy_config_path to the file that InfluxDB reads, or correct the file"
        yield finding("config-unusable", "error", message, remedy)


def _unfinished_upgrade_finding(resume: Change) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['source']} to {resume['target']} is unfinished",
        f"finish it (fleet_target_version={resume['target']}), or roll back with the playbook dbfleet.upgrade.recover",
    )


def _api_failure_finding(node: LegacyNode) -> Finding:
    failure = API_FAILURES.get(node["api"]["reason"], API_FAILURES["unreachable"])
    message = error_in(node["api"], "the server was not queried", key="message").problem
    return finding(failure.id, "error", message, failure.remedy)


def _check_cluster(node: LegacyNode, forks: int) -> Iterator[Finding]:
    """Yield an error unless the run has as many hosts as the cluster has servers, and can start them all at once."""
    server_count = node["server"]["metadata"]["servers"]
    hosts = node["hosts"]
    if server_count != len(hosts):
        yield finding(
            "cluster-members",
            "error",
            f"The cluster has {plural(server_count, 'server')}, but this run includes {len(hosts)}"
            f" ({some(hosts)}). All members must be upgraded at once",
            "include every member in --limit and fleet_hosts, and give exactly these hosts the same fleet_cluster",
        )
    elif len(hosts) > forks:
        message = f"The cluster has {len(hosts)} nodes, which must start at once, but forks is {forks}"
        yield finding("forks-few", "error", message, f"run with --forks {len(hosts)} or more")


def _check_disk_space(node: LegacyNode, requested: Facts) -> Iterator[Finding]:
    """Yield an error unless a second set of shards fits into the data directory, after the backup has taken its part."""
    storage = node["server"]["storage"]
    if not is_08(node["version"]):
        # An automatic rollback precedes the migration, so its copy fits into the same space.
        needed = int(FREE_SPACE_FACTOR * sum(shard["bytes"] for shard in storage["old_shards"]))
        purpose = "The migrated shards are written beside the old ones"
    elif requested.get("backup") == "copy":
        needed = sum(shard["bytes"] for shard in storage["new_shards"])
        purpose = RESTORED_BESIDE
    else:
        return
    if needed and _is_same_disk(requested["df"], requested.get("state_df", {})):
        needed += requested["state_bytes"]
        purpose += ", on the same disk as the backup,"
    yield from check_free_space(node, requested["df"], needed, purpose)


def check_free_space(node: LegacyNode, df: Facts, needed: int, purpose: str) -> Iterator[Finding]:
    """Yield an error unless the storage directory is known to have so many free bytes. purpose begins the message."""
    if not needed:
        return
    directory = node["settings"]["storage_dir"]
    disk = _first_disk(df)
    if disk is None:
        available = f"the free space in {directory} is unknown"
        remedy = f"check the output of df -Pk {directory}"
    elif disk.free < needed:
        available = f"{disk.free:,} are free in {directory}"
        remedy = "free disk space"
    else:
        return
    yield finding("disk-data", "error", f"{purpose} and need about {needed:,} bytes, and {available}", remedy)


def _first_disk(df: Facts) -> _Disk | None:
    """Return the file system of the first path in the output of df -Pk, or None if the output does not show it."""
    lines = df.get("stdout_lines") or []
    if len(lines) < 2:
        return None
    match = DF_LINE.match(lines[1])  # the first line is the header
    if not match:
        return None
    return _Disk(match["device"], DF_BLOCK_BYTES * int(match["total"]), DF_BLOCK_BYTES * int(match["free"]))


def _is_same_disk(df: Facts, other_df: Facts) -> bool:
    """Return whether two paths share a file system. With a bind mount, their mount points differ."""
    disk = _first_disk(df)
    other = _first_disk(other_df)
    if disk is None or other is None:
        return False
    return (disk.device, disk.total) == (other.device, other.total)


# From 0.7


def _check_coming_migration(node: LegacyNode, requested: Facts) -> list[Finding]:
    findings = [
        *check_settings(node["settings"]),
        *_check_storage(node),
        *_check_mounts(node, requested["df"]),
        *_check_pause(requested["pause"]),
        *_check_spaces(node, requested),
    ]
    if "data" in requested and node["settings"]["data_dir"]:
        findings += check_data(requested["data"])
        with suppress(FleetError, TypeError):  # malformed spaces have their own findings
            findings += check_open_files(node, requested["data"], requested["given"], requested["limits"])
    return findings


def _check_storage(node: LegacyNode) -> Iterator[Finding]:
    """Yield errors for an empty raft directory, and for what an earlier attempt of 0.8 has left."""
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
        count = plural(len(storage["new_shards"]), "shard")
        yield finding(
            "new-shards-left",
            "error",
            f"The {node['version']} data directory holds {count} of 0.8, from an earlier attempt",
            f"move {node['settings']['storage_dir']}/shard_db_v2 away, or its data would reappear",
        )


def _check_mounts(node: LegacyNode, df: Facts) -> Iterator[Finding]:
    """Yield an error for the directories that a rollback must rename, but that are mount points."""
    lines = df.get("stdout_lines") or []
    mount_points = []
    for path in backup_paths(node, MIGRATES, "copy"):
        if any(line.endswith(f" {path}") for line in lines):  # the last column is the mount point
            mount_points.append(path)
    if mount_points:
        count = plural(len(mount_points), "file system")
        message = f"{some(mount_points)}: {count} that cannot be renamed in a rollback"
        yield finding("mount-point", "error", message, "mount it one directory higher")


def _check_pause(pause: str) -> Iterator[Finding]:
    try:
        go_duration(str(pause))
    except FleetError as error:
        # The error begins with the option's name, which the prefix turns into the variable's.
        message = f"influxdb_legacy_{problem_of(error)}"
        yield finding("pause", "error", message, "use a Go duration, such as 0s, 100ms or 1m30s")


def _check_spaces(node: LegacyNode, requested: Facts) -> list[Finding]:
    """Return the findings about the shard spaces. They belong to the cluster, so only its first node reports them."""
    if requested["name"] != node["hosts"][0]:
        return []
    metadata = node["server"]["metadata"]
    oldest_start = min((shard["start"] for shard in node["server"]["shards"]), default=None)
    return check_spaces(
        metadata["databases"],
        requested["given"],
        node["settings"],
        metadata["servers"],
        oldest_start,
        int(requested["now"]),
    )


# From 0.8


def _check_layout(node: LegacyNode) -> list[Finding]:
    """Return the findings about the directories. Without a migration only these matter, for finding the shards."""
    return [problem for problem in check_settings(node["settings"]) if problem["id"] == "layout"]


def _check_finished_migration(node: LegacyNode, records: Sequence[str]) -> Iterator[Finding]:
    """Yield a finding unless every shard of 0.7 was migrated and verified. 0.8.4 and later cannot migrate."""
    unmarked = unmigrated_shards(node)
    if unmarked:
        count = plural(len(unmarked), "unmigrated shard")
        message = f"The server has {count} of 0.7 ({some(unmarked)}), and 0.8.4 and later cannot migrate"
        yield finding("not-migrated", "error", message, "migrate them with 0.8.3 first (module influxdb_migrate_data)")
    elif node["server"]["storage"]["old_shards"] and not has_verified_migration(records):
        message = "The shards of 0.7 are marked as migrated, but the migration was not verified"
        remedy = "compare the data with that of 0.7; then add migration-unproved to fleet_accept"
        yield finding("migration-unproved", "blocker", message, remedy, subjects=[])
