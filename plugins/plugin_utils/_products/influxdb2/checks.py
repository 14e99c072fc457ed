# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks of a node that runs InfluxDB 2."""

from __future__ import annotations

from ....module_utils._errors import name_list, problem_of
from ....module_utils._evidence import not_checked, unknown
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity
from ..._versions import release
from .node import Node2

CONFIG_PATH = "/etc/influxdb/config.toml"
"""The package's script writes this file if it is missing or empty."""
_API = {
    "empty": (
        "server-empty",
        "do not set it up. If it had data, find its influxd.bolt (often in /var/lib/influxdb/.influxdbv2), correct bolt-path and"
        " engine-path, and restart it. If the data is still that of 1.x, remove influxdb2, install and start 1.x, and run again",
    ),
    "credentials": (
        "api-credentials",
        "set influxdb_token to an operator token. If none works, stop the server and run influxd recovery auth create-operator",
    ),
    "api-tls": ("api-tls", "if the certificate was renewed, restart the service so that it serves the new one"),
}
_UNREACHABLE = ("api-unreachable", "check the server's log; raise influxdb_timeout if the server is slow")


def health_findings(found: list[Finding]) -> list[Finding]:
    """Add the usual cause in 2.x to a result of the common checks."""
    cause = (
        ". If its log reports an unknown migration, a later version has run on this data: install that version again"
    )
    return [{**one, "remedy": one["remedy"] + cause} if one["id"] == "service-not-running" else one for one in found]


def api_findings(node: Node2, severity: Severity = "error") -> list[Finding]:
    """Return why the API cannot be used, unless another finding explains that."""
    if node["server"] or not node["settings"] or not node["service"]["active"] or node["other_bolt"]:
        return []
    id_, remedy = _API.get(node["api"]["reason"], _UNREACHABLE)
    return [finding(id_, severity, problem_of(node["api"]["message"]), remedy)]


def storage_findings(node: Node2) -> list[Finding]:
    """Return an error if the next start would not find what the server serves."""
    if release(node["version"]) < (2,):
        message = f"influxdb2 was installed while {node['version']} runs, and its next start would be empty"
        return [
            finding(
                "package-mismatch", "error", message, "install the package of the running version again, and run again"
            )
        ]
    elsewhere = node.get("shards", {}).get("elsewhere")
    if not (node["other_bolt"] or elsewhere):
        return storage_gaps(node)
    found = some(elsewhere) if elsewhere else "another bolt file"
    paths = " and ".join(node["settings"][name] for name in ("bolt_path", "data_dir"))
    message = f"The server has {found} open, but its next start would take {paths}"
    remedy = (
        f"before any restart, set bolt-path and engine-path in {node['config_path']} to what it has open"
        f" (ls -l /proc/{node['service']['pid']}/fd)"
    )
    return [finding("shards-elsewhere", "error", message, remedy)]


def storage_gaps(node: Node2) -> list[Finding]:
    """Return a blocker if it is unknown which files the running server has open."""
    if not (node["server"] and node.get("storage_error")):
        return []
    question = "whether the next start finds the files that the server has open"
    remedy = (
        f"compare bolt-path and engine-path in {node['config_path']} with ls -l /proc/{node['service']['pid']}/fd,"
        " then add storage-unchecked to fleet_accept"
    )
    return [unknown("storage-unchecked", question, problem_of(node["storage_error"]), remedy)]


def metadata_findings(node: Node2, version: str, severity: Severity = "error") -> list[Finding]:
    """Return what keeps a version from starting on the data of the running server, and the replaced passwords that still work."""
    server = node["server"] or {}
    findings = _start_findings(server.get("start_obstacles", {}), version, severity)
    if error := server.get("metadata_error"):
        remedy = "do not restart the server before the file can be read; or add metadata-unchecked to fleet_accept"
        gap = unknown("metadata-unchecked", f"whether {version} would start with the metadata", error, remedy)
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


def _start_findings(obstacles: Facts, version: str, severity: Severity) -> list[Finding]:
    delete = "for each, with an operator token, send DELETE /api/v2"
    kinds = {
        "tasks": ("tasks whose organization was deleted", f"{delete}/tasks/ID"),
        "buckets": ("buckets that the storage engine lacks", f"{delete}/buckets/ID"),
        "directories": ("directories that it takes for those of a beta version", "move them out of engine-path"),
    }
    findings = []
    for kind, (what, cure) in kinds.items():
        names = obstacles.get(kind)
        if not names or (kind == "tasks" and release(version) < (2, 5)):
            continue
        message = f"The server runs, but {version} would not start with {what}: {', '.join(names)}"
        findings.append(finding("start-prevented", severity, message, f"do not restart the server; {cure}"))
    return findings


def failing_tasks_message(failing: list[str]) -> str:
    return f"Tasks that have succeeded before now fail: {name_list(failing, 5)}"


def task_findings(node: Node2) -> list[Finding]:
    """Return a warning for the tasks that have stopped working."""
    if not (failing := (node["server"] or {}).get("failing_tasks")):
        return []
    remedy = "read the log of each task's runs, and correct or deactivate it. If an upgrade broke it, you can roll back"
    return [finding("tasks-failing", "warning", failing_tasks_message(failing), remedy)]


def config_findings(node: Node2) -> list[Finding]:
    """Warn if a package update outside the collection would give the server another configuration."""
    files = node["settings"]["config_files"]
    is_hidden = CONFIG_PATH in files[: files.index(node["config_path"])]
    if not (is_hidden or (CONFIG_PATH in files and not node["has_config"])):
        return []
    message = (
        f"{CONFIG_PATH} is missing or empty. The script of some packages then writes one with other settings, and the server starts"
        " empty. This upgrade undoes that, but apt or dnf would not"
    )
    remedy = f'write the effective settings to that file, including bolt-path = "{node["settings"]["bolt_path"]}" and engine-path'
    remedy += f"; it then replaces {node['config_path']}, also for TLS" if is_hidden else ""
    return [finding("config-missing", "warning", message, remedy)]


def option_findings(backup: str, verify_method: str) -> list[Finding]:
    """Return an error for each variable whose value works only with 1.x."""
    found = []
    if backup not in ("metadata", "none-acknowledged"):
        message = f"influxdb_backup is {backup}, but a change to 2.x backs up only the metadata, and keeps a snapshot of the data"
        found.append(
            finding(
                "backup-kind", "error", message, "set it to metadata, and take a full backup in the hook before_node"
            )
        )
    if verify_method != "auto":
        found.append(snapshot_required(f"influxdb_verify_method is {verify_method}", "set it to auto"))
    return found


def snapshot_required(why: str, remedy: str) -> Finding:
    return finding("snapshot-required", "error", f"InfluxDB 2 is verified against a snapshot, but {why}", remedy)


def loss_findings(losses: Facts, source: str) -> list[Finding]:
    """Return the findings for the metadata that a rollback loses. losses is a result of influxdb2_change_info."""
    kinds = (
        (
            "metadata-since",
            f"Created, changed or removed since the upgrade, and not carried back to {source}",
            losses["lost"],
            "export what you need, and replace the tokens that clients use afterwards; then add metadata-since to fleet_accept",
        ),
        (
            "access-privileges",
            "These become valid again as they were before the upgrade",
            losses["regain_access"],
            "add access-privileges to fleet_accept, and revoke them or set their passwords again right after the rollback"
            + (". influxdb_admin_password must be the one of 1.x" if release(source) < (2,) else ""),
        ),
    )
    found = [
        finding(id_, "blocker", f"{lead}: {name_list(names, 20)}", remedy)
        for id_, lead, names, remedy in kinds
        if names
    ]
    if subscriptions := losses.get("subscriptions"):
        message = (
            f"{source} keeps the points that were written under 2.x, but does not send them to these subscriptions:"
            f" {name_list(subscriptions, 20)}"
        )
        remedy = "if a subscriber needs them, export that period with influx_inspect export, and import it there"
        found.append(finding("subscriptions-missed", "warning", message, remedy))
    if losses.get("loses_token"):
        remedy = "set it to an operator token from before the upgrade; if that is revoked now, add api-credentials to fleet_accept"
        found.append(finding("snapshot-unusable", "error", "The snapshot does not have influxdb_token", remedy))
    return found
