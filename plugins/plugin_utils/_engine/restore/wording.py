# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore tells the operator before and after."""

from __future__ import annotations

from ....module_utils._product_names import LABELS, product_of
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._report.formatting import names, seconds, timestamp
from .choice import Cluster

REPLACES = "restore-replaces"


def loss(member: str, cluster: Cluster, is_online: bool, is_drill: bool) -> Finding:
    """Return the blocker. Members that are alike get the same text, which the verdict prints once."""
    found = cluster[member]
    began = min(one["manifest"]["began"] for one in cluster.values())
    product = LABELS[product_of(found["manifest"]["server"]["role"])]
    subject = f"A copy from {found['name']} lacks" if is_drill else f"Restoring {found['name']} loses"
    sentences = [f"{subject} the writes and other changes of {product} since {timestamp(began)}"]
    if is_online:
        sentences.append("influxd-ctl replaces the metadata and _internal, and does not restore subscriptions")
    else:
        sentences.append(version_change(found))
        paths = found["current"]["paths"]
        data = [path for path in paths if path not in found["manifest"]["configuration"]]
        if data:
            where = "aside"
            if not found["manifest"]["server"].get("container"):
                where += ", with the suffix .dbfleet-newer-N"
            sentences.append(f"The current data in {names(data, len(data))} moves {where}")
        if data != paths:
            sentences.append("The current configuration is saved in the state directory")
        if found["current"].get("has_rollback"):
            sentences.append("The last upgrade can then no longer be rolled back")
        if len(cluster) > 1 and not any(one["current"]["running"] for one in cluster.values()):
            sentences.append("No member runs, so nodes that joined later cannot be found. Stop any such node first")
    remedy = f"add {REPLACES} to fleet_accept"
    return finding("restore-replaces", "blocker", ". ".join(sentences), remedy, subjects=[found["name"]])


def version_change(found: Facts) -> str:
    manifest = found["manifest"]
    current = found["current"]["served_version"] or found["current"]["version"]
    if not current:
        return f"Version {manifest['version']} is installed from the backup"
    if current in (manifest["version"], manifest["server"]["package"]["version"]):
        return f"The version stays {manifest['version']}"
    return f"The version changes from {current} to {manifest['version']}"


def success(found: Facts, result: Facts) -> str:
    """Describe a restored node, given the results of node_restore before and after."""
    text = f"{found['manifest']['version']} serves the backup {found['name']}."
    if result.get("downtime") is not None:
        text += f" Downtime: {seconds(result['downtime'])}."
    return text + moved_aside(result)


def already_restored(found: Facts, how_to_repeat: str) -> str:
    """Describe a node that an earlier run has restored. If that was interrupted, nobody has seen its paths."""
    return f"Already restored from {found['name']}.{moved_aside(found)} To restore it again, {how_to_repeat}"


def moved_aside(result: Facts) -> str:
    if aside := result.get("aside"):
        return f" Moved aside: {', '.join(aside)}."
    return ""
