# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects the node, and collects the findings for an upgrade, a rollback or a recovery. Nothing is changed."""

from __future__ import annotations

import base64
import posixpath
import shlex
import time
from pathlib import PurePosixPath

from .....module_utils._version_rules.influxdb import MIGRATED_VERSION_PREFIX
from ...._node import live_process, packages
from ...._node.changes import read_note
from ...._node.readiness import PROBE_SECONDS
from ...._node.state import api_answer, node_state, record_state
from ...._records import Result
from ...._records.node import Change
from ...._steps.modules import INFLUXDB_LEGACY_FINGERPRINT
from .. import preflight as checks
from ..node import MIGRATES, PATHS, backup_paths, cluster_of, configured, ready, rollback_state, summary
from ..rollback import resume_findings, rollback_findings
from ..scope import InfluxLegacy
from .server import node_info, query_server
from .verify import read_records

SEPARATOR = "dbfleet-next-output"


def detect(db: InfluxLegacy) -> None:
    """Record the node's package, settings and server, and describe it for the planner."""
    fleet = db.fleet
    path = db.config_path
    db.reset()
    result = node_info(db, files=[path], wait=fleet.swap_timeout)
    live_process.watch(fleet, result["node"])
    # Only hosts of this run count, so that preflight refuses a cluster that --limit splits.
    hosts = cluster_of(db.host.name, db.host.hostvars, db.variables["ansible_play_hosts_all"])
    db.node = configured(result["node"], result["files"][path], path, hosts)
    if db.node["settings"] is not None:
        query_server(db)
        db.ready_probe = ready(db.address, "", PROBE_SECONDS, db.ca_path)
    if not db.node["resume"]:
        packages.describe_target(fleet, db.node["version"])
    fleet.unprotected_conffiles = result["node"]["unprotected_conffiles"]
    fleet.recovery = rollback_state(db.node)
    fleet.node = summary(db.node, fleet.packages["new"], fleet.cluster, fleet.rank, db.backup)
    record_state(fleet, node_state(db.node, PATHS, api_answer(db.node)))


def preflight(db: InfluxLegacy) -> None:
    """Run the checks that apply to the run's direction, and those for an earlier change that it resumes or undoes."""
    fleet = db.fleet
    change = fleet.recovery["unfinished"]
    if not change and fleet.direction == "rollback":
        change = fleet.recovery["last"]

    if fleet.direction == "upgrade":
        _check_upgrade(db)
    elif change:
        _check_rollback(db, change)
    if change:
        _check_earlier_change(db, change)


def _check_earlier_change(db: InfluxLegacy, change: Change) -> None:
    """Check that the run has all members of the change, and that a temporary configuration was not edited."""
    fleet = db.fleet
    cluster_record = read_note(db.host.slurp(f"{fleet.backup_dir_of(change['id'])}/cluster.json"))
    config_stats = []
    if db.is_closed:
        config_stats = [db.host.call("ansible.builtin.stat", path=path) for path in (db.config_path, db.staged_config)]
    fleet.findings += resume_findings(db.node, cluster_record, config_stats)


def _check_upgrade(db: InfluxLegacy) -> None:
    fleet = db.fleet
    node = db.node
    begins_upgrade = not node["resume"] and node["version"] != fleet.target_version
    requested: Result = {
        "name": db.host.name,
        "given": db.shard_spaces,
        "pause": db.pause,
        "forks": db.variables["ansible_forks"],
        "backup": db.backup,
        "state_bytes": fleet.node.get("disk_needed", 0),
        "df": {},
        "rollback_package": {},
    }
    if node["settings"]:
        requested.update(_inspect_disks(db))
    requested["records"] = read_records(db)
    if begins_upgrade:
        requested["rollback_package"] = packages.find_rollback_package(fleet, db.package, node["version"])
    requested.update(_inspect_migration(db))
    requested["now"] = time.time()
    fleet.findings = checks.preflight(node, fleet.target_version, requested)
    if begins_upgrade:
        packages.check_installation(fleet, fleet.packages["new"], directories=_server_directories(db))


def _server_directories(db: InfluxLegacy) -> list[str]:
    """Return the directories of the configuration and of the shards, as far as they are known."""
    directories = []
    if config_directory := posixpath.dirname(db.config_path):
        directories.append(config_directory)
    settings = db.node["settings"] or {}
    if settings.get("storage_dir"):
        directories.append(settings["storage_dir"])
    return directories


def _inspect_disks(db: InfluxLegacy) -> Result:
    """Return the free space and the mount points, also in check mode. Some of the directories do not exist yet."""
    data_paths = [db.node["settings"]["storage_dir"], *backup_paths(db.node, MIGRATES, "copy")]
    state_dir = PurePosixPath(db.fleet.state_dir)
    state_paths = [str(path) for path in (state_dir, *state_dir.parents)]
    data_lines, state_lines = _outputs(db, ["df", "-Pk", *data_paths], ["df", "-Pk", *state_paths])
    return {"df": {"stdout_lines": data_lines}, "state_df": {"stdout_lines": state_lines}}


def _outputs(db: InfluxLegacy, first: list[str], second: list[str]) -> tuple[list[str], list[str]]:
    """Run two commands in one call, and return the lines that each has printed. Errors are left out."""
    command = f"{shlex.join(first)} 2>/dev/null; echo {SEPARATOR}; {shlex.join(second)} 2>/dev/null"
    first_output, _separator, second_output = db.host.shell(command)["stdout"].partition(SEPARATOR)
    return first_output.strip().splitlines(), second_output.strip().splitlines()


def _inspect_migration(db: InfluxLegacy) -> Result:
    """Return the series of 0.7 and the server's limit of open files, either of which could fail the migration."""
    node = db.node
    if not node["server"] or node["resume"] or not node["version"].startswith(MIGRATED_VERSION_PREFIX):
        return {"data": {}, "limits": ""}
    data_dir = node["settings"]["data_dir"] or None
    data = db.host.attempt("influxdb_legacy_info", **db.connection, gather=["migration"], data_dir=data_dir)
    pid = node["processes"][0]["pid"] if node["processes"] else 0  # there is no /proc/0, so the limits stay unknown
    limits = db.host.slurp(f"/proc/{pid}/limits")
    return {"data": data, "limits": base64.b64decode(limits.get("content", "")).decode()}


def _check_rollback(db: InfluxLegacy, change: Change) -> None:
    """Check what a rollback would lose. If clients were never admitted, that is nothing and the server may be down."""
    host = db.host
    node = db.node
    backup_dir = db.fleet.backup_dir_of(change["id"])
    evidence: Result = {
        "first": host.name == node["hosts"][0],
        "closed": db.is_closed,
        "copied": read_note(host.slurp(f"{backup_dir}/swap/before.json")),
        "config": host.slurp(f"{backup_dir}/files{db.config_path}"),
        "before": read_note(host.slurp(f"{backup_dir}/fingerprint.json")),
        "since": {},
    }
    if node["settings"]:
        shard_db = f"{node['settings']['storage_dir']}/shard_db"
        evidence["old_shards"] = host.call("ansible.builtin.find", paths=shard_db, file_type="directory")["matched"]
    if node["server"]:
        storage_dir = node["settings"]["storage_dir"]
        df_lines, du_lines = _outputs(db, ["df", "-Pk", storage_dir], ["du", "-sk", f"{backup_dir}/swap/keep"])
        evidence["df"] = {"stdout_lines": df_lines}
        if du_lines:  # otherwise the swap has copied nothing
            kibibytes, _path = du_lines[0].split(maxsplit=1)
            evidence["copy_bytes"] = int(kibibytes) * checks.DF_BLOCK_BYTES
    if node["server"] and evidence["first"]:
        evidence["since"] = host.attempt(
            INFLUXDB_LEGACY_FINGERPRINT,
            **db.connection,
            since=evidence["before"].get("until"),
            row_budget=db.fingerprint_row_budget,
        )
    db.fleet.findings = rollback_findings(node, change, evidence)
