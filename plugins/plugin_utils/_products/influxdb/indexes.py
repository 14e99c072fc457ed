# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Effects of an upgrade or rollback on series files and indexes: the option for node_swap, and the findings for the plan."""

from __future__ import annotations

from typing import Any

from ....module_utils._influxdb.formats.series_file import COMPACTS_SINCE
from ....module_utils._influxdb.storage.reindex import INMEM2TSI_SINCE, tsi_format_changes
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Recovery, Severity
from ..._versions import release, same
from .check_runner import (
    fact,
)
from .records import Server


def storage(node: Server, old: str, new: str, guard: bool = True) -> dict[str, Any]:
    """Return the storage option of node_swap for an upgrade from old to new, or for its rollback."""
    settings = {name: node["settings"][name] for name in ("data_dir", "wal_dir", "index_version")}
    return {**settings, "from_version": old, "to_version": new, **({} if guard else {"compaction_guard": False})}


def index_findings(node: Server, target: str) -> list[Finding]:
    """Return the findings for an upgrade to target, which the node may run already."""
    found = _mixed(node) + _compacted(node)
    if same(node["version"], target):
        return found
    return found + _rebuild(node, node["version"], target, "info")


def rollback_index_findings(
    node: Server, recovery: Recovery, direction: str, check: Facts | None = None
) -> list[Finding]:
    """Return the findings for a rollback or recovery. check is the result of influxdb_data_check, without which none blocks it."""
    change = recovery["unfinished"] or (recovery["last"] if direction == "rollback" else None)
    if not change:
        return []
    old, new = change["source"], change["target"]
    return (
        _mixed(node)
        + _rebuild(node, old, new, "warning")
        + _failing_rebuild(node, old, new, (check or {}).get("conflicts", {}))
    )


def _failing_rebuild(node: Server, old: str, new: str, conflicts: Facts) -> list[Finding]:
    compacted = (fact(node, "shards.compacted") or ()) if release(new) >= COMPACTS_SINCE else ()
    is_all = tsi_format_changes(release(old), release(new))
    lost = [
        f"{shard} ({why})" for shard, why in sorted(conflicts.items()) if is_all or shard.split("/")[0] in compacted
    ]
    if not lost:
        return []
    message = (
        f"{old} must rebuild the index, and would then not open shards that store a field in two types: {some(lost)}"
    )
    remedy = "drop the series that have the wrong type, or copy the shard's data out by query and drop it"
    return [finding("index-rebuild-fails", "blocker", message, remedy)]


def _types(node: Server) -> dict[str, set[str]]:
    """Return the index types in use, by database."""
    found: dict[str, set[str]] = {}
    for shard in fact(node, "shards.shards") or ():
        if shard.get("index"):
            found.setdefault(shard["database"], set()).add(shard["index"])
    return found


def _mixed(node: Server) -> list[Finding]:
    configured = fact(node, "settings.index_version")
    types = {name: used for name, used in _types(node).items() if name != "_internal"}
    mixed = [name for name, used in types.items() if len(used) > 1]
    soon = [name for name, used in types.items() if configured not in used]
    parts = [f"Databases with both inmem and tsi1 shards: {some(mixed)}"] if mixed else []
    if soon:
        parts.append(f"Databases that become mixed with their next shard (index-version is {configured}): {some(soon)}")
    if not parts:
        return []
    return [
        finding(
            "index-mixed",
            "warning",
            f"{'. '.join(parts)}. InfluxDB refuses DELETE and DROP SERIES in a database with mixed index types",
            "choose one type in [data] index-version and stop the service; for tsi1, run influx_inspect buildtsi as the"
            " service user; for inmem, remove the index directory of every shard",
        )
    ]


def _compacted(node: Server) -> list[Finding]:
    types = _types(node)
    names = [name for name in fact(node, "shards.compacted") or () if "tsi1" in types.get(name, ())]
    if not names:
        return []
    return [
        finding(
            "series-compacted",
            "warning",
            f"Databases with a tsi1 index and a compacted series file: {some(names)}. If series were dropped before the"
            " compaction, tag filters can select the wrong series, in DROP SERIES too",
            "rebuild the index and disable the compaction at startup: see 'Repairing a node' in docs/influxdb_indexes.md",
        )
    ]


def _rebuild(node: Server, old: str, new: str, severity: Severity) -> list[Finding]:
    before, after = release(old), release(new)
    tsi1 = [name for name, used in _types(node).items() if "tsi1" in used]
    compacted = fact(node, "shards.compacted") if after >= COMPACTS_SINCE else []
    if tsi1 and tsi_format_changes(before, after) and before < INMEM2TSI_SINCE:
        return [
            finding(
                "index-rollback-inmem",
                "warning",
                f"A rollback to {old} changes the index of {some(tsi1)} from tsi1 to inmem: {old} cannot build tsi1 from existing data",
                'check that the node has enough memory, and set index-version = "inmem" after the rollback',
            )
        ]
    parts = [f"the compacted series files and the indexes of {some(compacted)}"] if compacted else []
    if tsi1 and tsi_format_changes(before, after):
        parts.append(f"the tsi1 indexes of {some(tsi1)}")
    if not parts:
        return []
    mixed = any(len(used) > 1 for used in _types(node).values())
    exception = f"; a mixed one whose index is rebuilt becomes {node['settings']['index_version']}" if mixed else ""
    return [
        finding(
            "index-rebuild",
            severity,
            f"A rollback to {old} rebuilds {', and '.join(parts)}. Each database keeps its index type{exception}",
            "the rebuild adds to the rollback's downtime; with millions of series, plan for a longer rollback",
        )
    ]
