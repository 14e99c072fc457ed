# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The effects of an upgrade or rollback on series files and indexes: the option for node_swap, and the plan's findings.

An upgrade rebuilds no index. Its rollback rebuilds those that the old version cannot read: every tsi1 index if the tsi1
format differs between the versions, and the indexes of databases whose series file a start script has compacted. The
findings announce that, and warn of databases that already have a mixed or compacted index.

A finding blocks only if the change itself does the harm: an upgrade to a version that refuses deletes in a mixed
database, and a rollback that must rebuild a shard which stores a field in two types. The latter needs the result of
influxdb_data_check. Without the fact shards, no index is known.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.storage.reindex import tsi_format_changes
from ....module_utils._version_rules.influxdb import BUILDS_TSI1, COMPACTS_SERIES_FILES, REFUSES_MIXED_DELETES
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Severity
from ..._records.node import Recovery
from ..._versions import release, same
from .check_runner import fact
from .records import Server


def storage(node: Server, old: str, new: str, guard: bool = True) -> dict[str, Any]:
    """Return the storage option of node_swap for an upgrade from old to new, or for its rollback."""
    settings = node["settings"]
    option = {
        "data_dir": settings["data_dir"],
        "wal_dir": settings["wal_dir"],
        "index_version": settings["index_version"],
        "from_version": old,
        "to_version": new,
    }
    if not guard:
        option["compaction_guard"] = False
    return option


def index_findings(node: Server, target: str) -> list[Finding]:
    """Return the findings for an upgrade to target, which the node may run already."""
    ends_deletes = REFUSES_MIXED_DELETES.is_crossed(release(node["version"]), release(target))
    findings = _mixed_index_findings(node, ends_deletes) + _compaction_findings(node)
    if not same(node["version"], target):
        findings += _rebuild_findings(node, node["version"], target, "info")
    return findings


def rollback_index_findings(
    node: Server, recovery: Recovery, direction: str, check: Facts | None = None
) -> list[Finding]:
    """Return the findings for a rollback or recovery. check is the result of influxdb_data_check, if that has run."""
    change = recovery["unfinished"]
    if not change and direction == "rollback":
        change = recovery["last"]
    if not change:
        return []
    old, new = change["source"], change["target"]
    findings = _mixed_index_findings(node)
    findings += _rebuild_findings(node, old, new, "warning")
    if check:
        findings += _failing_rebuild_findings(node, old, new, check.get("conflicts", {}))
    return findings


def may_use_tsi1(node: Server, database: str) -> bool:
    """Return False only if a database's shards, and those that it will get, are known to have no tsi1 index."""
    if fact(node, "settings.index_version") != "inmem" or fact(node, "shards.shards") is None:
        return True
    return "tsi1" in _index_types(node).get(database, ())


def uses_tsi1(node: Server) -> bool:
    """Return whether any shard has a tsi1 index, or the next one gets one."""
    if fact(node, "settings.index_version") == "tsi1":
        return True
    return any("tsi1" in types for types in _index_types(node).values())


def _index_types(node: Server) -> dict[str, set[str]]:
    """Return the index types in use, by database."""
    types: dict[str, set[str]] = {}
    for shard in fact(node, "shards.shards") or ():
        if shard.get("index"):
            types.setdefault(shard["database"], set()).add(shard["index"])
    return types


def _compacted_databases(node: Server) -> Sequence[str]:
    """Return the databases whose series file was compacted."""
    return fact(node, "shards.compacted") or ()


def _compacted_by(node: Server, version: str) -> Sequence[str]:
    """Return the databases with a compacted series file, if the start scripts of a version compact them."""
    if not COMPACTS_SERIES_FILES.applies_to(release(version)):
        return ()
    return _compacted_databases(node)


def _mixed_index_findings(node: Server, ends_deletes: bool = False) -> list[Finding]:
    """Return the finding for mixed databases. ends_deletes: only the running version deletes in them."""
    configured = fact(node, "settings.index_version")
    types = {database: used for database, used in _index_types(node).items() if database != INTERNAL}
    mixed = [database for database, used in types.items() if len(used) > 1]
    mixed_soon = [database for database, used in types.items() if configured not in used]

    sentences = []
    if mixed:
        sentences.append(f"Databases with both inmem and tsi1 shards: {some(mixed)}")
    if mixed_soon:
        sentences.append(
            f"Databases that become mixed with their next shard (index-version is {configured}): {some(mixed_soon)}"
        )
    if not sentences:
        return []
    severity: Severity = "blocker" if mixed and ends_deletes else "warning"
    return [
        finding(
            "index-mixed",
            severity,
            f"{'. '.join(sentences)}. From 1.7.2, InfluxDB refuses DELETE and DROP SERIES in a database with mixed index types",
            "choose one type in [data] index-version and stop the service; for tsi1, run influx_inspect buildtsi as the"
            " service user; for inmem, remove the index directory of every shard",
            subjects=mixed,
        )
    ]


def _compaction_findings(node: Server) -> list[Finding]:
    types = _index_types(node)
    databases = [database for database in _compacted_databases(node) if "tsi1" in types.get(database, ())]
    if not databases:
        return []
    return [
        finding(
            "series-compacted",
            "warning",
            f"Databases with a tsi1 index and a compacted series file: {some(databases)}. If series were dropped before the"
            " compaction, tag filters can select the wrong series, in DROP SERIES too",
            "rebuild the index and disable the compaction at startup: see 'Repairing a node' in docs/influxdb_indexes.md",
        )
    ]


def _rebuild_findings(node: Server, old: str, new: str, severity: Severity) -> list[Finding]:
    """Return the finding that says which indexes a rollback from new to old rebuilds, if any."""
    types = _index_types(node)
    unreadable_tsi1 = []
    if tsi_format_changes(release(old), release(new)):
        unreadable_tsi1 = [database for database, used in types.items() if "tsi1" in used]

    if unreadable_tsi1 and not BUILDS_TSI1.applies_to(release(old)):
        message = (
            f"A rollback to {old} changes the index of {some(unreadable_tsi1)} from tsi1 to inmem:"
            f" {old} cannot build tsi1 from existing data"
        )
        remedy = 'check that the node has enough memory, and set index-version = "inmem" after the rollback'
        return [finding("index-rollback-inmem", "warning", message, remedy)]

    rebuilt = []
    if compacted := _compacted_by(node, new):
        rebuilt.append(f"the compacted series files and the indexes of {some(compacted)}")
    if unreadable_tsi1:
        rebuilt.append(f"the tsi1 indexes of {some(unreadable_tsi1)}")
    if not rebuilt:
        return []
    message = f"A rollback to {old} rebuilds {', and '.join(rebuilt)}. Each database keeps its index type"
    if any(len(used) > 1 for used in types.values()):
        message += f"; a mixed one whose index is rebuilt becomes {node['settings']['index_version']}"
    remedy = "the rebuild adds to the rollback's downtime; with millions of series, plan for a longer rollback"
    return [finding("index-rebuild", severity, message, remedy)]


def _failing_rebuild_findings(node: Server, old: str, new: str, conflicts: Mapping[str, str]) -> list[Finding]:
    """Return a blocker for the shards that a rebuild would not open. conflicts: the field conflict of each shard."""
    compacted = _compacted_by(node, new)
    rebuilds_all = tsi_format_changes(release(old), release(new))
    lost = {}
    for shard, conflict in sorted(conflicts.items()):
        database = shard.split("/")[0]
        if rebuilds_all or database in compacted:
            lost[shard] = f"{shard} ({conflict})"
    if not lost:
        return []
    message = f"{old} must rebuild the index, and would then not open shards that store a field in two types: {some(lost.values())}"
    remedy = "drop the series that have the wrong type, or copy the shard's data out by query and drop it"
    return [finding("index-rebuild-fails", "blocker", message, remedy, subjects=lost)]
