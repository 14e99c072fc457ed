# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarizes an InfluxDB node for the plan and the report."""

from __future__ import annotations

import difflib

from ..._node.changes import package_facts, revision_facts
from ..._records import Facts
from ..._records.change import ConfigChanges
from ..._records.node import NodeSummary
from ..._records.packages import PackageInfo
from .checks import backup_bytes
from .records import InfluxNode


def summary(node: InfluxNode, package: PackageInfo, cluster: str, rank: int) -> NodeSummary:
    """Return the planner's input for a node. package is the result of fleet_package."""
    installed = node["package"]
    arch = installed.get("arch") or node["machine"].get("arch")
    return {
        "product": "influxdb",
        "version": node["version"],
        "verified": bool(node["server"]) and not node["state"]["unproved"],
        "arch": arch or "",
        "package_manager": installed.get("manager") or "",
        "binary": installed.get("binary", ""),
        "package": package_facts(package),
        **revision_facts(node, package),
        "cluster": cluster,
        "rank": rank,
        "stages_rollback": bool(node["settings"]),
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": disk_needed(node, package),
    }


def disk_needed(node: InfluxNode, package: PackageInfo) -> int:
    """Return the peak size of the state directory: the backup, and both packages with their unpacked files."""
    if node["resume"]:
        return 0
    package_bytes = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    needed = 2 * package_bytes  # the rollback package counts like the new one
    if node.get("shards"):
        needed += backup_bytes(node["backup_kind"], node["shards"])
    return needed


def config_summary(merged: Facts) -> ConfigChanges:
    """Return the report's configuration section, or {} without a merge."""
    if "diff" not in merged:
        return {}
    diff = merged["diff"]
    lines = difflib.unified_diff(
        diff["before"].splitlines(),
        diff["after"].splitlines(),
        diff["before_header"],
        diff["after_header"],
        lineterm="",
    )
    return {
        "carried": merged["carried"],
        "renamed": merged["renamed"],
        "dropped": merged["dropped"],
        "defaults": merged["unchanged_defaults_that_change"],
        "diff": "\n".join(lines),
    }
