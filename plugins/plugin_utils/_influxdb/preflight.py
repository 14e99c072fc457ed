# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects the preflight findings of an InfluxDB node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.checks import check
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.indexes import index_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, of_restart
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import of_repositories
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import mask
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, same

Facts = Mapping[str, Any]

AT_TARGET = ("api", "service", "process", "metastore", "config")
"""The beginnings of the checks that matter on a node that has the target already: is it well?"""


OF_ANY = ("api", "service", "process", "package", "config")
"""The beginnings of the checks that do not ask which release runs."""


LOST = "metastore-lost"


WHILE_IT_IS_DOWN = (
    "service-not-running",
    "package-mismatch",
    "api-credentials",
    "api-tls",
    "api-unreachable",
    "api-off",
)
"""What is found of every node whose server cannot start. It is looked for again when the old release serves."""


def preflight(node: Facts, target: str, offer: Facts, merged: Facts, way_back: Facts) -> list[dict[str, str]]:
    """Return every finding about a node.

    offer is the result of fleet_package or node_package_info for the new release, merged that of influxdb_config,
    way_back that of node_package or fleet_package for the old release.

    A node that runs the target is only asked whether it is well; one whose change was interrupted is asked nothing,
    because its service may be down: what is left of the change decides.
    """
    if node["resume"]:
        return _resumable(node["resume"], target)
    if node["trap"]:
        facts = {**node, "rollback": _way_back(node, way_back), "config_findings": []}
        return _without_effects(check(facts, target))
    if parse(node["version"]) is None:  # the planner refuses it; what could be said of a release would be a guess
        return _without_effects(check(node, target, OF_ANY))
    if same(node["version"], target):
        return _without_effects(check(node, target, AT_TARGET)) + index_findings(node, target)
    known: dict[str, Any] = {"rollback": _way_back(node, way_back)}
    if "findings" in merged:
        known["config_findings"] = merged["findings"]
    elif merged.get("skipped"):
        known["config_findings"] = []
    else:
        known["config_error"] = node["config_error"] or merged.get("msg")
    return [
        *of_repositories(offer),
        *of_restart(node["service"]),
        *_would_fail(node),
        *_without_effects(check({**node, **known}, target)),
        *index_findings(node, target),
    ]


def _without_effects(findings: list[dict[str, str]]) -> list[dict[str, str]]:
    """Return the findings without those that a sprung trap explains: they would lead away from it."""
    if not {"metastore-trap", "metastore-raft"} & {one["id"] for one in findings}:
        return findings
    return [one for one in findings if one["id"] not in WHILE_IT_IS_DOWN]


def with_copies(findings: Sequence[Mapping[str, str]], found: Facts) -> list[dict[str, str]]:
    """Return the findings, lost metadata with what was found (the result of find) that may be a copy of it."""
    paths = [one["path"] for one in found["files"]]
    copies = (
        f". Copies of metadata may be: {', '.join(paths[:5])}" if paths else ". No copy of it was found on this machine"
    )
    return [{**one, "message": one["message"] + copies} if one["id"] == LOST else dict(one) for one in findings]


def rehearsed(start: Facts) -> str:
    """Return what the result of influxdb_rehearsal has against a configuration, without secrets; empty if nothing."""
    return mask(start.get("problem") or start.get("deprecated") or "")


def _would_fail(node: Facts) -> list[dict[str, str]]:
    """Return the finding where the running release would not come up again. A rehearsal was not made of every node."""
    problem = mask((node.get("rehearsal") or {}).get("problem") or "")
    if not problem:
        return []
    return [
        finding(
            "restart-fails",
            "error",
            f"influxd {node['version']} runs, and would not start again with {node['config_path']}, tried on empty folders: {problem}",
            "mend what the message names, for a way back would end there; then run again",
        )
    ]


def _resumable(resume: Facts, target: str) -> list[dict[str, str]]:
    if same(resume["target"], target):
        return []
    return [
        finding(
            "swap-unfinished",
            "error",
            f"An upgrade of this node from {resume['source']} to {resume['target']} began and did not end",
            f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
        )
    ]


def _way_back(node: Facts, package: Facts) -> dict[str, Any]:
    if "source" not in package:
        return {"available": False, "source": "", "reason": str(package.get("msg") or "")}
    if not same(str(package.get("version") or ""), node["version"]):
        return {
            "available": False,
            "source": "",
            "reason": f"fleet_rollback_package holds {package.get('version')}, the node runs {node['version']}",
        }
    return {"available": True, "source": package.get("source"), "reason": ""}
