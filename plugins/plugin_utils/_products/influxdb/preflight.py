# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the preflight checks for the situation of an InfluxDB node, and collects their findings.

A normal upgrade gets all checks. Fewer apply to a node that already runs the target, to one whose version is unknown,
and to a rollback, for which a server that is down is no obstacle. An interrupted change gets none, because its service
may be down: an upgrade then only has to have the same target.

Nothing here contacts the node. steps/preflight.py runs the modules, and adds the checks of the data and the clients.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import error_in
from ..._node.changes import is_current
from ..._node.checks import finding, of_restart
from ..._node.installation import of_repositories
from ..._records import Facts, Finding
from ..._records.node import Change
from ..._records.packages import PackageInfo, StagedPackage
from ..._toml import mask
from ..._versions import parse, same
from .checks import check
from .indexes import index_findings
from .records import InfluxNode
from .rollback import reverted_findings

AT_TARGET = ("api", "service", "process", "metastore", "config")
"""Id prefixes of the health checks, for a node that already runs the target."""


VERSION_INDEPENDENT = ("api", "service", "process", "package", "config")
"""Id prefixes of the checks that do not depend on the version."""


METASTORE_LOST = "metastore-lost"
COPIES_SHOWN = 5

INSTALLED_OVER_RAFT = ("metastore-trap", "metastore-raft")
"""Findings of a newer version that was installed over raft.db."""

SYMPTOMS = (
    "service-not-running",
    "package-mismatch",
    "api-credentials",
    "api-tls",
    "api-unreachable",
    "api-off",
)
"""Findings of any server that cannot start. These checks are repeated once the old version runs."""


def node_findings(
    node: InfluxNode,
    target: str,
    candidate: PackageInfo,
    merged: Facts,
    rollback_package: PackageInfo | StagedPackage,
    direction: str = "upgrade",
) -> list[Finding]:
    """Return all findings for a node.

    candidate describes the new package, rollback_package the old one, and merged is the result of influxdb_config.
    """
    if direction != "upgrade":
        return _rollback_findings(node)
    if node["resume"]:
        return resumable(node["resume"], target)
    if node["installed_over_raft"]:
        # The configuration is merged once the old version runs again.
        unmerged: InfluxNode = {**node, "rollback": rollback_source(node, rollback_package), "config_findings": []}
        return _without_symptoms(check(unmerged, target))
    if parse(node["version"]) is None:  # the planner refuses an unknown version
        return _without_symptoms(check(node, target, VERSION_INDEPENDENT))
    if is_current(node, target, candidate):
        health_findings = _without_symptoms(check(node, target, AT_TARGET))
        return health_findings + index_findings(node, target) + reverted_findings(node)

    complete = _with_preflight_facts(node, merged, rollback_package)
    checked = _without_symptoms(check(complete, target))
    if in_cluster := [entry for entry in checked if entry["id"] == "metastore-cluster"]:
        return in_cluster  # such a node is never upgraded here, so nothing else is worth fixing
    return [
        *of_repositories(candidate),
        *of_restart(node["service"]),
        *restart_findings(node),
        *checked,
        *index_findings(node, target),
        *reverted_findings(node),
    ]


def _with_preflight_facts(node: InfluxNode, merged: Facts, rollback_package: PackageInfo | StagedPackage) -> InfluxNode:
    """Return the node with the facts about its rollback package and its configuration merge."""
    complete: InfluxNode = {**node, "rollback": rollback_source(node, rollback_package)}
    if "findings" in merged:
        complete["config_findings"] = merged["findings"]
    elif merged.get("skipped"):
        complete["config_findings"] = []
    else:
        complete["config_error"] = node["config_error"] or merged.get("msg")
        complete["config_error_parts"] = node.get("config_error_parts") or merged.get("msg_parts")
    return complete


def _rollback_findings(node: InfluxNode) -> list[Finding]:
    """Return the findings of the few checks that a rollback needs."""
    if node["resume"]:
        return []
    check_findings = check(node, node["version"], ("api", "process", "config"))
    findings = of_restart(node["service"])
    for entry in check_findings:
        # A server that is down or hangs is a reason to roll back, and so may be one that rejects the credentials.
        if entry["id"] == "api-unreachable":
            continue
        if entry["id"].startswith("api-"):
            findings.append({**entry, "severity": "blocker"})
        else:
            findings.append(entry)
    return findings


def _without_symptoms(findings: list[Finding]) -> list[Finding]:
    """Drop the findings that are only symptoms of a newer version installed over raft.db."""
    if any(entry["id"] in INSTALLED_OVER_RAFT for entry in findings):
        return [entry for entry in findings if entry["id"] not in SYMPTOMS]
    return findings


def with_copies(findings: Sequence[Finding], found: Facts) -> list[Finding]:
    """Add possible copies of the metastore to the finding metastore-lost. found is a result of the module find."""
    paths = [file["path"] for file in found["files"]]
    if paths:
        copies = f". Possible copies of the metadata: {', '.join(paths[:COPIES_SHOWN])}"
    else:
        copies = ". No copy was found on this node"

    extended: list[Finding] = []
    for entry in findings:
        if entry["id"] == METASTORE_LOST:
            entry = {**entry, "message": entry["message"] + copies}
        extended.append(entry)
    return extended


def rehearsed(start: Facts) -> str:
    """Return the error or deprecation from influxdb_rehearsal with secrets masked, or ""."""
    if start.get("problem"):
        return mask(start["problem"])
    return mask(start.get("deprecated") or "")


def restart_findings(node: InfluxNode) -> list[Finding]:
    """Return a finding if the test start of the running version failed."""
    test_start = node.get("rehearsal") or {}
    problem = mask(test_start.get("problem") or "")
    if not problem:
        return []
    return [
        finding(
            "restart-fails",
            "error",
            f"influxd {node['version']} runs, but would not start again with {node['config_path']} (tested without data): {problem}",
            "fix this error before any restart; it would also break a rollback",
        )
    ]


def resumable(resume: Change, target: str) -> list[Finding]:
    """Return a finding unless an interrupted upgrade has this target."""
    if same(resume["target"], target):
        return []
    return [
        finding(
            "swap-unfinished",
            "error",
            f"An upgrade of this node from {resume['source']} to {resume['target']} was interrupted",
            f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
        )
    ]


def rollback_source(node: InfluxNode, package: PackageInfo | StagedPackage) -> dict[str, Any]:
    """Return the fact rollback, given the rollback package or the error."""
    if "source" not in package:
        return {"available": False, "reason": error_in(package, "").problem}
    package_version = str(package.get("version") or "")
    if not same(package_version, node["version"]):
        reason = f"fleet_rollback_package holds {package.get('version')}, the node runs {node['version']}"
        return {"available": False, "reason": reason}
    return {"available": True}
