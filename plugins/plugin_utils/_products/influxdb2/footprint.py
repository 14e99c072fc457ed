# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The side effects that a plan announces for a change to, within or from 2.x. See also ../influxdb/footprint.py."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._version_rules.influxdb import CAN_HASH_TOKENS, HASHES_TOKENS_BY_DEFAULT, V1_PREFIX, V2
from ..._node.product import Routine, crosses, if_rolled_back, package_footprint, recorded_change, swap_footprint
from ..._records import Facts
from ..influxdb.footprint import (
    RESTORES_SNAPSHOT,
    SNAPSHOT,
    backfill_of_queries,
    is_backfill_pending,
    is_enabled,
    restores_snapshot,
)
from ..influxdb.verification import paths_of

DOWNGRADES_METADATA = (
    "Rewrites the bolt file and restores the saved SQLite file, if the new version has migrated them; the backup keeps both",
    "Moves replication queues and index files that the old version cannot use to PATH.dbfleet-aside",
)
CARRIES_BACK = (
    "Copies the changed shards to 1.x and rewrites meta.db, and moves the replaced shard files to PATH.dbfleet-aside"
)
RETIRES_V2 = "Moves the files of 2.x to PATH.dbfleet-newer-N, and removes its configuration and the directory node.json"
HASHES_TOKENS = (
    "Hashes the API tokens. They keep working, but nothing can show them."
    " Save them first, or set use-hashed-tokens to false"
)


def of_upgrade(facts: Facts) -> Iterator[str]:
    yield from package_footprint(facts)
    yield from _verification(facts)
    servers = facts.get("influxdb2_servers") or {}
    if "meta_dir" not in servers.get("old", {}).get("settings", ()):
        if _begins_to_hash_tokens(facts):
            yield HASHES_TOKENS
        for path in facts.get("influxdb2_staged_files") or ():
            yield f"Writes a comment to {path}, so that no package update gives the server other directories"
        yield from _backfill_of_tasks(facts)
        yield from if_rolled_back(DOWNGRADES_METADATA)
        return
    yield f"Removes the package {servers['old']['package']}, and keeps its configuration and its directories"
    if "new" in servers:
        data_paths = paths_of(servers["new"]["settings"]).values()
        staged_files = facts.get("influxdb2_staged_files") or ()
        yield f"Writes {', '.join([*staged_files, *data_paths])}"
    yield "Creates a directory node.json beside meta.db, which keeps 1.x from starting"
    if (facts.get("influxdb2_translations") or {}).get("tasks"):
        yield "Creates a task for each continuous query that the trial verifies, and backfills the runs in between"
    yield from if_rolled_back([CARRIES_BACK, RETIRES_V2, *_backfill_on_1x(facts)])


def _begins_to_hash_tokens(facts: Facts) -> bool:
    node = facts.get("influxdb2_node") or {}
    configured = node.get("use_hashed_tokens")
    had_tokens = crosses(facts, V2.at).before
    if configured is False or not had_tokens:
        return False
    rule = CAN_HASH_TOKENS if configured else HASHES_TOKENS_BY_DEFAULT
    hashes = crosses(facts, rule.at)
    return hashes.after and not hashes.before


def of_rollback(facts: Facts) -> Iterator[str]:
    yield from swap_footprint(facts)
    yield from _verification(facts)
    if recorded_change(facts)["source"].startswith(V1_PREFIX):
        if not restores_snapshot(facts):
            yield CARRIES_BACK
        yield RETIRES_V2
        yield from _backfill_on_1x(facts)
        return
    if restores_snapshot(facts):
        yield RESTORES_SNAPSHOT
    else:
        yield from DOWNGRADES_METADATA
    yield from _backfill_of_tasks(facts)


def of_restart(facts: Facts) -> Iterator[str]:
    yield Routine("Starts test servers on loopback ports, on empty directories")
    yield from SNAPSHOT
    yield from _backfill_of_tasks(facts)


def of_idle_node(facts: Facts) -> Iterator[str]:
    node = facts.get("influxdb2_node") or {}
    if not is_backfill_pending(node):
        return
    if node.get("version", "").startswith(V1_PREFIX):
        yield from backfill_of_queries(facts)
    else:
        yield from _backfill_of_tasks(facts)


def _backfill_on_1x(facts: Facts) -> Iterator[str]:
    servers = facts.get("influxdb2_servers") or {}
    if servers.get("old", {}).get("has_continuous_queries", True):
        yield from backfill_of_queries(facts)


def _backfill_of_tasks(facts: Facts) -> Iterator[str]:
    if is_enabled(facts, "influxdb_catch_up"):
        yield "Backfills values that tasks miss, and restarts their canceled runs (influxdb_catch_up)"


def _verification(facts: Facts) -> Iterator[str]:
    yield from SNAPSHOT
    if facts.get("influxdb_tries"):
        yield Routine("Starts test servers on loopback ports, on clones of the data")
