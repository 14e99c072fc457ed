# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Series files and indexes of a cluster's data nodes, which use the storage engine of InfluxDB OSS."""

from __future__ import annotations

from ....module_utils._evidence import not_checked, unknown
from ..._records import Facts, Finding
from ..influxdb import indexes
from ..influxdb.records import EnterpriseNode
from .node import engine_follows_version, rollback_state


def storage(node: EnterpriseNode, old: str, new: str, guard: bool = True) -> Facts:
    """Return the storage option of node_swap, or {} if the node needs none."""
    if not engine_follows_version(node):
        return {}
    return indexes.storage(node, old, new, guard)


def index_findings(node: EnterpriseNode, shards: Facts, target: str, direction: str) -> list[Finding]:
    """Return the findings about a data node's indexes. shards is the result of influxdb_shard_info, failed or not."""
    if "shards" not in shards:
        question = "the node's indexes"
        cause = str(shards.get("msg"))
        if engine_follows_version(node):
            return [unknown("index-unchecked", question, cause, "check the data directory", subjects=["indexes"])]
        return [not_checked(question, cause)]

    if direction == "restart":  # the version that has written them reads them again
        return []
    node_with_shards: EnterpriseNode = {**node, "shards": shards}
    if direction != "upgrade":
        return indexes.rollback_index_findings(node_with_shards, rollback_state(node), direction)
    engine_target = target if engine_follows_version(node) else node["version"]
    return indexes.index_findings(node_with_shards, engine_target)
