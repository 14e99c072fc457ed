# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks of a node that runs InfluxDB 2.

A running server of 2.x can hide what its next start will meet: other files than its configuration names, metadata that
prevents a start, or a package script that writes another configuration. These checks report that before anything is
stopped, and name what a rollback would lose.

Where the server's open files or its metadata could not be read, the result is a finding and not a pass. The checks read
only the node's record and module results. The checks of the service and the package are those of ../influxdb/checks.py.
"""

from __future__ import annotations

from typing import NamedTuple

from ....module_utils._errors import error_in, name_list
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._version_rules.influxdb import TASKS_NEED_ORG, V2
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity
from ..._records.influxdb import ChangeInfo
from ..._versions import release
from ..influxdb.checks import ApiFailure
from .node import Node2

CONFIG_PATH = "/etc/influxdb/config.toml"
"""The package's script writes this file if it is missing or empty."""
PLACEHOLDER = "# Keep this file. If it is missing or empty, the package's script writes one with other directories.\n"
"""A configuration without settings."""

NAMES_SHOWN = 20
TASKS_SHOWN = 5

API_FAILURES = {
    "empty": ApiFailure(
        "server-empty",
        "do not set it up. If it had data, find its influxd.bolt (often in /var/lib/influxdb/.influxdbv2), correct bolt-path and"
        " engine-path, and restart it. If the data is still that of 1.x, remove influxdb2, install and start 1.x, and run again",
    ),
    "credentials": ApiFailure(
        "api-credentials",
        "set influxdb_token to an operator token. If none works, stop the server and run influxd recovery auth create-operator",
    ),
    "api-tls": ApiFailure(
        "api-tls", "if the certificate was renewed, restart the service so that it serves the new one"
    ),
}
"""By the reason of the failure."""
UNREACHABLE = ApiFailure("api-unreachable", "check the server's log; raise influxdb_timeout if the server is slow")


class StartObstacle(NamedTuple):
    """Something that a running server tolerates, and that its next start treats as fatal."""

    kind: str  # its key in the server's start_obstacles
    description: str
    remedy: str


_DELETE_EACH = "for each, with an operator token, send DELETE /api/v2"
START_OBSTACLES = (
    StartObstacle("tasks", "tasks whose organization was deleted", f"{_DELETE_EACH}/tasks/ID"),
    StartObstacle("buckets", "buckets that the storage engine lacks", f"{_DELETE_EACH}/buckets/ID"),
    StartObstacle(
        "directories", "directories that it takes for those of a beta version", "move them out of engine-path"
    ),
)


def health_findings(common_findings: list[Finding]) -> list[Finding]:
    """Return the findings of the common checks, with the usual cause of a stopped 2.x added to that remedy."""
    cause = (
        ". If its log reports an unknown migration, a later version has run on this data: install that version again"
    )
    findings = []
    for entry in common_findings:
        if entry["id"] == "service-not-running":
            entry = {**entry, "remedy": entry["remedy"] + cause}
        findings.append(entry)
    return findings


def api_findings(node: Node2, severity: Severity = "error") -> list[Finding]:
    """Return why the API cannot be used, unless another finding explains that."""
    if node["server"]:
        return []
    has_other_finding = not node["settings"] or not node["service"]["active"] or node["other_bolt"]
    if has_other_finding:
        return []
    failure = API_FAILURES.get(node["api"]["reason"], UNREACHABLE)
    return [finding(failure.id, severity, error_in(node["api"], key="message").problem, failure.remedy, subjects=[])]


def storage_findings(node: Node2) -> list[Finding]:
    """Return an error if the next start would not find what the server serves."""
    if not V2.applies_to(release(node["version"])):
        message = f"influxdb2 was installed while {node['version']} runs, and its next start would be empty"
        remedy = "install the package of the running version again, and run again"
        return [finding("package-mismatch", "error", message, remedy)]
    elsewhere = node.get("shards", {}).get("elsewhere")
    if not node["other_bolt"] and not elsewhere:
        return storage_gaps(node)
    open_files = some(elsewhere) if elsewhere else "another bolt file"
    configured_paths = f"{node['settings']['bolt_path']} and {node['settings']['data_dir']}"
    message = f"The server has {open_files} open, but its next start would take {configured_paths}"
    remedy = (
        f"before any restart, set bolt-path and engine-path in {node['config_path']} to what it has open"
        f" (ls -l /proc/{node['service']['pid']}/fd)"
    )
    return [finding("shards-elsewhere", "error", message, remedy)]


def storage_gaps(node: Node2) -> list[Finding]:
    """Return a blocker if it is unknown which files the running server has open."""
    if not node["server"] or not node.get("storage_error"):
        return []
    question = "whether the next start finds the files that the server has open"
    remedy = (
        f"compare bolt-path and engine-path in {node['config_path']} with ls -l /proc/{node['service']['pid']}/fd,"
        " then add storage-unchecked to fleet_accept"
    )
    return [unknown("storage-unchecked", question, node["storage_error"], remedy, subjects=[node["config_path"]])]


def metadata_findings(node: Node2, version: str, severity: Severity = "error") -> list[Finding]:
    """Return what keeps a version from starting on the server's metadata, and the replaced passwords that still work.

    severity is that of an obstacle: error, or a lower one if no restart is planned.
    """
    server = node["server"] or {}
    findings = _start_findings(server.get("start_obstacles", {}), version, severity)
    if error := server.get("metadata_error"):
        remedy = "do not restart the server before the file can be read; or add metadata-unchecked to fleet_accept"
        gap = unknown(
            "metadata-unchecked", f"whether {version} would start with the metadata", error, remedy, subjects=["start"]
        )
        if severity != "error":  # no restart is planned
            gap["severity"] = severity
        findings.append(gap)
    for name in server.get("stale_passwords", ()):
        message = f'The password of "{name}" was replaced, but the old one still works at /query and /write'
        remedy = "replace that of the v1 authorization too (influx v1 auth set-password), or deactivate it"
        findings.append(finding("password-stale", "warning", message, remedy))
    if error := server.get("passwords_error"):
        findings.append(not_checked("whether a replaced password still works at /query and /write", error))
    return findings


def _start_findings(names_by_kind: Facts, version: str, severity: Severity) -> list[Finding]:
    findings = []
    for obstacle in START_OBSTACLES:
        names = names_by_kind.get(obstacle.kind)
        if not names:
            continue
        if obstacle.kind == "tasks" and not TASKS_NEED_ORG.applies_to(release(version)):
            continue
        message = f"The server runs, but {version} would not start with {obstacle.description}: {', '.join(names)}"
        findings.append(finding("start-prevented", severity, message, f"do not restart the server; {obstacle.remedy}"))
    return findings


def failing_tasks_message(failing: list[str]) -> str:
    return f"Tasks that have succeeded before now fail: {name_list(failing, TASKS_SHOWN)}"


def task_findings(node: Node2) -> list[Finding]:
    """Return a warning for the tasks that have stopped working."""
    server = node["server"] or {}
    failing = server.get("failing_tasks")
    if not failing:
        return []
    remedy = "read the log of each task's runs, and correct or deactivate it. If an upgrade broke it, you can roll back"
    return [finding("tasks-failing", "warning", failing_tasks_message(failing), remedy)]


def needs_placeholder(node: Node2) -> bool:
    """Return whether PLACEHOLDER can keep the package's script from giving the server another configuration."""
    is_read = node["config_path"] == CONFIG_PATH and CONFIG_PATH in node["settings"]["config_files"]
    return is_read and not node["has_config"]


def config_findings(node: Node2) -> list[Finding]:
    """Warn if a package update outside the collection would give the server another configuration."""
    if needs_placeholder(node):
        return []
    # The server reads the first of these files that exists.
    candidates = node["settings"]["config_files"]
    preferred_files = candidates[: candidates.index(node["config_path"])]
    would_hide_config = CONFIG_PATH in preferred_files
    would_be_first_config = CONFIG_PATH in candidates and not node["has_config"]
    if not would_hide_config and not would_be_first_config:
        return []
    message = (
        f"{CONFIG_PATH} is missing or empty. The script of some packages then writes one with other settings, and the server starts"
        " empty. This upgrade undoes that, but apt or dnf would not"
    )
    remedy = f'write the effective settings to that file, including bolt-path = "{node["settings"]["bolt_path"]}" and engine-path'
    if would_hide_config:
        remedy += f"; it then replaces {node['config_path']}, also for TLS"
    return [finding("config-missing", "warning", message, remedy)]


def option_findings(backup: str, verify_method: str) -> list[Finding]:
    """Return an error for each variable whose value works only with 1.x."""
    findings = []
    if backup not in ("metadata", "none-acknowledged"):
        message = f"influxdb_backup is {backup}, but a change to 2.x backs up only the metadata, and keeps a snapshot of the data"
        remedy = "set it to metadata, and set fleet_backup_dir for a full backup"
        findings.append(finding("backup-kind", "error", message, remedy))
    if verify_method != "auto":
        findings.append(snapshot_required(f"influxdb_verify_method is {verify_method}", "set it to auto"))
    return findings


def snapshot_required(why: str, remedy: str) -> Finding:
    """Return the error for a node that would get no snapshot."""
    return finding("snapshot-required", "error", f"InfluxDB 2 is verified against a snapshot, but {why}", remedy)


def loss_findings(losses: ChangeInfo, source: str) -> list[Finding]:
    """Return the findings for what a rollback to the version source loses. losses is from influxdb2_change_info."""
    returns_to_1x = not V2.applies_to(release(source))
    findings = []
    if lost := losses["lost"]:
        message = (
            f"Created, changed or removed since the upgrade, and not carried back to {source}:"
            f" {name_list(lost, NAMES_SHOWN)}"
        )
        remedy = "export what you need, and replace the tokens that clients use afterwards; then add metadata-since to fleet_accept"
        findings.append(finding("metadata-since", "blocker", message, remedy, subjects=lost))

    if logins := losses["regain_access"]:
        message = f"These become valid again as they were before the upgrade: {name_list(logins, NAMES_SHOWN)}"
        remedy = "add access-privileges to fleet_accept, and revoke them or set their passwords again right after the rollback"
        if returns_to_1x:
            remedy += ". influxdb_admin_password must be the one of 1.x"
        findings.append(finding("access-privileges", "blocker", message, remedy, subjects=logins))

    if subscriptions := losses.get("subscriptions"):
        message = (
            f"{source} keeps the points that were written under 2.x, but does not send them to these subscriptions:"
            f" {name_list(subscriptions, NAMES_SHOWN)}"
        )
        remedy = "if a subscriber needs them, export that period with influx_inspect export, and import it there"
        findings.append(finding("subscriptions-missed", "warning", message, remedy))

    if losses.get("loses_token"):
        remedy = "set it to an operator token from before the upgrade; if that is revoked now, add api-credentials to fleet_accept"
        findings.append(finding("snapshot-unusable", "error", "The snapshot does not have influxdb_token", remedy))
    return findings


def lost_token_findings(losses: ChangeInfo, version: str, config_path: str) -> list[Finding]:
    """Return a blocker for the tokens that a downgrade deletes. losses is from influxdb2_change_info."""
    lost = losses["lost"]
    if not lost:
        return []
    message = f"Only the hashes of these tokens are known, so {version} loses them: {name_list(lost, NAMES_SHOWN)}"
    remedy = (
        f"set use-hashed-tokens to false in {config_path}, restart the server, and give their clients new tokens."
        " Then delete the old tokens, or add tokens-lost to fleet_accept"
    )
    return [finding("tokens-lost", "blocker", message, remedy, subjects=lost)]
