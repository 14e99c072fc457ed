# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the preflight findings of an InfluxDB node."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._node.changes import is_current
from ..._node.checks import finding, of_restart
from ..._node.installation import of_repositories
from ..._records import Change, Facts, Finding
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


LOST = "metastore-lost"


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
    node: InfluxNode, target: str, candidate: Facts, merged: Facts, rollback_package: Facts, direction: str = "upgrade"
) -> list[Finding]:
    """Return all findings for a node.

    candidate describes the new package, rollback_package the old one, and merged is the result of influxdb_config. An interrupted
    change skips the checks, because its service may be down.
    """
    if direction != "upgrade":
        return [] if node["resume"] else _rollback_findings(node)
    if node["resume"]:
        return resumable(node["resume"], target)
    if node["installed_over_raft"]:
        facts: InfluxNode = {**node, "rollback": rollback_source(node, rollback_package), "config_findings": []}
        return _without_symptoms(check(facts, target))
    if parse(node["version"]) is None:  # the planner refuses an unknown version
        return _without_symptoms(check(node, target, VERSION_INDEPENDENT))
    if is_current(node, target, candidate):
        return (
            _without_symptoms(check(node, target, AT_TARGET)) + index_findings(node, target) + reverted_findings(node)
        )
    known: InfluxNode = {**node, "rollback": rollback_source(node, rollback_package)}
    if "findings" in merged:
        known["config_findings"] = merged["findings"]
    elif merged.get("skipped"):
        known["config_findings"] = []
    else:
        known["config_error"] = node["config_error"] or merged.get("msg")
    return [
        *of_repositories(candidate),
        *of_restart(node["service"]),
        *restart_findings(node),
        *_without_symptoms(check(known, target)),
        *index_findings(node, target),
        *reverted_findings(node),
    ]


def _rollback_findings(node: InfluxNode) -> list[Finding]:
    """A server that is down or hangs is a reason to roll back, and so may be one that rejects the credentials."""
    found = [
        one for one in check(node, node["version"], ("api", "process", "config")) if one["id"] != "api-unreachable"
    ]
    acceptable: list[Finding] = [
        {**one, "severity": "blocker"} if one["id"].startswith("api-") else one for one in found
    ]
    return [*of_restart(node["service"]), *acceptable]


def _without_symptoms(findings: list[Finding]) -> list[Finding]:
    """Drop the findings that are only symptoms of a newer version installed over raft.db."""
    if not {"metastore-trap", "metastore-raft"} & {one["id"] for one in findings}:
        return findings
    return [one for one in findings if one["id"] not in SYMPTOMS]


def with_copies(findings: Sequence[Finding], found: Facts) -> list[Finding]:
    """Add possible copies of the metastore, a result of find, to the finding metastore-lost."""
    paths = [one["path"] for one in found["files"]]
    copies = (
        f". Possible copies of the metadata: {', '.join(paths[:5])}" if paths else ". No copy was found on this node"
    )
    return [{**one, "message": one["message"] + copies} if one["id"] == LOST else one for one in findings]


def rehearsed(start: Facts) -> str:
    """Return the error or deprecation from influxdb_rehearsal with secrets masked, or ""."""
    return mask(start.get("problem") or start.get("deprecated") or "")


def restart_findings(node: InfluxNode) -> list[Finding]:
    """Return a finding if the test start of the running version failed."""
    problem = mask((node.get("rehearsal") or {}).get("problem") or "")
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


def rollback_source(node: InfluxNode, package: Facts) -> dict[str, Any]:
    """Return the fact rollback, given the rollback package or the error."""
    if "source" not in package:
        return {"available": False, "reason": str(package.get("msg") or "")}
    if not same(str(package.get("version") or ""), node["version"]):
        reason = f"fleet_rollback_package holds {package.get('version')}, the node runs {node['version']}"
        return {"available": False, "reason": reason}
    return {"available": True}
