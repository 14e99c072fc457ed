# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes can be rehearsed, and the verdict on their trials."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import name_list
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_trial.resources import size
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import gaps, objection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.node import has_raft
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb.records import InfluxNode
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import target_version
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import mask
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, release, same

FIGURES = (
    "startup_seconds",
    "peak_memory_bytes",
    "production_memory_bytes",
    "memory_limit_bytes",
    "disk_bytes",
    "snapshot_mode",
)
GOOD = ("passed", "partial", "ready")
LOST = {"status": "failed", "reason": "The node became unreachable."}


def trial_refusal(node: InfluxNode, target: str, package: Facts) -> str:
    """Return why a node cannot be rehearsed, or ""."""
    return _unsupported(node, target) or _unavailable(node, package)


def _unsupported(node: InfluxNode, target: str) -> str:
    version = node["version"]
    if "-c" in version or "-c" in target or len(node["peers"]) > 1:
        return "Cluster nodes cannot be rehearsed: the trial server would join the production cluster."
    if not parse(version):
        return "No standalone InfluxDB was found. Cluster nodes and other products cannot be rehearsed."
    if has_raft(version):
        return f"InfluxDB {version} keeps its metadata in a Raft store, which {target} cannot open. A rehearsal needs 0.12 or later."
    if node.get("shards", {}).get("b1"):
        return f"The node has b1 or bz1 shards, which {target} cannot read. Convert them to TSM first."
    if not parse(target) or not release(version) <= release(target) < (2,):
        return f"The node runs {version}. The target must be that version or a later 1.x, not {target}."
    return ""


def _unavailable(node: InfluxNode, package: Facts) -> str:
    if node["resume"]:
        return "An upgrade of this node is unfinished. Finish it, or run dbfleet.upgrade.recover."
    if node["config_error"] or node.get("folders_error"):
        return str(node["config_error"] or node["folders_error"])
    if not node["server"]:
        return f"A rehearsal needs a running server: {node['api']['message']}"
    return "" if "conffiles" in package else f"The package cannot be read: {package.get('msg')}"


def trial_outcome(result: Facts, target: str, accept: Any) -> dict[str, Any]:
    """Judge a result of influxdb_trial. In check mode it has no comparison, and the node is merely ready."""
    outcome = {name: result.get(name) for name in (*FIGURES, "comparison")}
    if "comparison" not in result:
        return {**outcome, "status": "ready", "reason": ""}
    reason = mask(result["problem"]) or objection(result["comparison"], accept)
    if not reason and not same(result["version"], target):
        reason = f"The trial server reports version {result['version']}, not {target}."
    status = "failed" if reason else "partial" if gaps(result["comparison"]) else "passed"
    return {**outcome, "status": status, "reason": reason}


def trial_report(hosts: Sequence[str], hostvars: Facts, run_id: str) -> dict[str, Any]:
    """Return the content of rehearsal.json."""
    nodes = [
        {
            "name": host,
            "from": hostvars[host]["fleet_node"].get("version") or None,
            "to": target_version(hostvars[host]),
            **dict.fromkeys((*FIGURES, "comparison")),
            **(hostvars[host]["fleet_outcome"] or LOST),
        }
        for host in hosts
    ]
    failed = [node["name"] for node in nodes if node["status"] not in GOOD]
    return {"format": 1, "run_id": run_id, "failed": failed, "nodes": nodes}


def trial_lines(report: Facts) -> list[str]:
    """Return one line for each node of a report."""
    return [
        f"{node['name']} ({node['from'] or 'unknown'} -> {node['to']}) {node['status']}: {'; '.join(_details(node))}"
        for node in report["nodes"]
    ]


def _details(node: Facts) -> list[str]:
    if node["status"] == "ready":
        disk = f"needs {size(node['disk_bytes'])} of disk space ({node['snapshot_mode']} snapshot)"
        return ["not started in check mode", disk, f"memory limit {size(node['memory_limit_bytes'])}"]
    details = [node["reason"].rstrip(".") or node["comparison"]["sentence"]]
    if node["status"] == "partial":
        details.append(f"not compared: {name_list(gaps(node['comparison']), 3)}")
    if node["startup_seconds"] is not None:
        details.append(f"start-up {node['startup_seconds']:.1f} s")
    if node["peak_memory_bytes"]:
        production = (
            f" (production: {size(node['production_memory_bytes'])})" if node["production_memory_bytes"] else ""
        )
        details.append(f"peak memory {size(node['peak_memory_bytes'])}{production}")
    return details
