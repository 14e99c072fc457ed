# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The side effects that a plan announces for InfluxDB, given a host's variables after preflight.

Every write to the server's files or data needs a line here, and a row in docs/security.md.
"""

from __future__ import annotations

from collections.abc import Iterator

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._version_rules.influxdb import COMPACTS_SERIES_FILES
from ..._inputs.values import target_version
from ..._node.product import Routine, if_rolled_back, package_footprint, recorded_change, swap_footprint
from ..._records import Facts
from ..._records.change import ConfigChanges
from ..._versions import parse
from .node import has_raft

SNAPSHOT = (
    Routine("Keeps a snapshot of the data as hard links, in the state directory or in DATA_DIR.dbfleet-snapshots"),
    Routine(
        "Starts a detached process that lists the data files when the server accepts connections again, and then ends"
    ),
    Routine(
        "Starts another on a single server with scheduled work, which notes deletes until the backfill or for an hour"
    ),
)
RESTORES_SNAPSHOT = (
    "Replaces the data and the metadata with the snapshot, and moves the current files to PATH.dbfleet-newer-N"
)
MOVES_INDEXES = "Moves index files that the old version cannot use to DATA_DIR.dbfleet-aside, and has them rebuilt"
MAY_RESTORE_METADATA = (
    "Restores the saved metadata if the new version never served or has converted it. Otherwise the current one stays"
)
RESTORES_RAFT = (
    "Restores the saved metadata, and moves the shards that it lacks to DATA_DIR.dbfleet-aside",
    "Puts back the originals of converted b1 and bz1 shards that have not changed since",
)


def of_upgrade(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_node") or {}
    shards = node.get("shards") or {}
    config: ConfigChanges = facts.get("fleet_config") or {}
    yield from package_footprint(facts)
    if config.get("diff"):
        yield f"Edits {node['config_path']}"
    elif not config and node.get("config_path"):  # as for a package from a repository, which only staging can read
        yield f"Edits {node['config_path']}, if the new version needs that"
    yield _test_servers(facts)
    if node.get("raft_db"):
        yield "Converts the metadata from raft.db to meta.db"
    if node.get("convert_shards") and shards.get("b1"):
        yield "Converts b1 and bz1 shards, and keeps the originals in DATA_DIR.dbfleet-b1"
    if facts.get("influxdb_uses_snapshot"):
        yield from SNAPSHOT
    if is_enabled(facts, "influxdb_compaction_guard"):
        yield from compaction_guard(node, shards, target_version(facts))
    if may_have_continuous_queries(node):
        yield from backfill_of_queries(facts)
    yield from if_rolled_back(_rollback_writes(is_raft=bool(node.get("raft_db"))))


def of_rollback(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_node") or {}
    old_version = recorded_change(facts)["source"]
    yield from swap_footprint(facts)
    is_downgrade = facts.get("fleet_is_downgrade")
    if not is_downgrade:
        yield "Undoes any edits that the upgrade made to the configuration, and keeps yours"
    yield _test_servers(facts)
    if facts.get("influxdb_uses_snapshot"):
        yield from SNAPSHOT
    if is_enabled(facts, "influxdb_compaction_guard"):
        yield from compaction_guard(node, node.get("shards") or {}, old_version)
    if restores_snapshot(facts):
        yield RESTORES_SNAPSHOT
    elif is_downgrade:
        yield MOVES_INDEXES
    else:
        yield from _rollback_writes(has_raft(old_version))
    if may_have_continuous_queries(node):
        yield from backfill_of_queries(facts)


def of_restart(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_node") or {}
    yield _test_servers(facts)
    if facts.get("influxdb_uses_snapshot"):
        yield from SNAPSHOT
    if is_enabled(facts, "influxdb_compaction_guard"):
        yield from compaction_guard(node, node.get("shards") or {}, node.get("version") or "")
    if may_have_continuous_queries(node):
        yield from backfill_of_queries(facts)


def of_idle_node(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb_node") or {}
    if is_backfill_pending(node) and may_have_continuous_queries(node):
        yield from backfill_of_queries(facts)


def _rollback_writes(is_raft: bool) -> Iterator[str]:
    yield MOVES_INDEXES
    if is_raft:
        yield from RESTORES_RAFT
    else:
        yield MAY_RESTORE_METADATA


def _test_servers(facts: Facts) -> str:
    test_data = "some of them on clones of the data" if facts.get("influxdb_tries") else "on empty directories"
    return Routine(f"Starts test servers on loopback ports, {test_data}")


def is_enabled(facts: Facts, variable: str) -> bool:
    """Return the value of a variable that is true by default. A host's variables lack the roles' defaults."""
    return bool(boolean(facts.get(variable, True), strict=False))


def restores_snapshot(facts: Facts) -> bool:
    return facts.get("influxdb_rollback_data") == "snapshot"


def may_have_continuous_queries(node: Facts) -> bool:
    """Return False only if the server has said that it has none."""
    server = node.get("server") or {}
    databases = server.get("metadata", {}).get("databases")
    return databases is None or any(database.get("continuous_queries", True) for database in databases)


def is_backfill_pending(node: Facts) -> bool:
    return bool(node.get("state", {}).get("backfill_pending"))


def backfill_of_queries(facts: Facts) -> Iterator[str]:
    if is_enabled(facts, "influxdb_catch_up"):
        yield "Backfills values that continuous queries miss because of the change (influxdb_catch_up)"


def compaction_guard(node: Facts, shards: Facts, starting_version: str) -> Iterator[str]:
    """Yield the guard's files, if a version's start script would compact the series file of a tsi1 index."""
    if node.get("package", {}).get("manager") == "image":  # which has no such script
        return
    settings = node.get("settings") or {}
    has_tsi1_shards = any(shard.get("index") == "tsi1" for shard in shards.get("shards", ()))
    if settings.get("index_version") != "tsi1" and not has_tsi1_shards:
        return
    version = parse(starting_version)
    if version and COMPACTS_SERIES_FILES.applies_to(version.release):
        name = node["service"]["name"]
        yield (
            f"Installs /etc/default/{name}.dbfleet, which keeps the start script from a compaction that can damage tsi1"
            f" indexes. The drop-in dbfleet-series.conf or a line in /etc/default/{name} loads it"
        )
