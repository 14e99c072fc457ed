# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB OSS from 0.10 on."""

from __future__ import annotations

from collections.abc import Iterator

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._version_rules.influxdb import COMPACTS_SERIES_FILES
from ..._node.product import Installation, Product, StartNeeds, crosses, package_footprint
from ..._records import Facts
from .scope import InfluxDB
from .start import start_needs
from .steps import catch_up, detection, preflight, rollback, service, stage, trial, upgrade


def storage_footprint(facts: Facts, node: Facts, shards: Facts, guard: str) -> Iterator[str]:
    """Yield what a change leaves or starts around the data. guard names the variable of the compaction guard."""
    if facts.get("influxdb_uses_snapshot"):
        yield "Keeps a snapshot of the data as hard links, in the state directory or in DATA_DIR.dbfleet-snapshots"
        yield "Starts a detached process that lists the data files when the server accepts connections again, and then ends"
    if _needs_compaction_guard(facts, node, shards) and boolean(facts.get(guard, True), strict=False):
        name = node["service"]["name"]
        yield f"Installs /etc/default/{name}.dbfleet, loaded by the drop-in dbfleet-series.conf or by a line in /etc/default/{name}"
    yield "Can move files to DATA_DIR.dbfleet-aside"


def _needs_compaction_guard(facts: Facts, node: Facts, shards: Facts) -> bool:
    """Return whether the target's start script would compact the series file of a tsi1 index."""
    if node.get("package", {}).get("manager") == "image":  # which has no such script
        return False
    settings = node.get("settings") or {}
    has_tsi1_shards = any(shard.get("index") == "tsi1" for shard in shards.get("shards", ()))
    if settings.get("index_version") != "tsi1" and not has_tsi1_shards:
        return False
    _source_compacts, target_compacts = crosses(facts, COMPACTS_SERIES_FILES.at)
    return target_compacts


def footprint(facts: Facts) -> Iterator[str]:
    """Yield what a change installs, edits, starts or leaves, given the host's variables after preflight."""
    node = facts.get("influxdb_node") or {}
    shards = node.get("shards") or {}
    config = facts.get("fleet_config") or {}
    yield from package_footprint(facts)
    if config.get("diff"):
        yield f"Edits {node['config_path']}"
    test_data = "one of them on a clone of the data" if facts.get("influxdb_tries") else "on empty directories"
    yield f"Starts test servers on loopback ports, {test_data}"
    if node.get("raft_db"):
        yield "Converts the metadata from raft.db to meta.db"
    if node.get("convert_shards") and shards.get("b1"):
        yield "Converts b1 and bz1 shards, and keeps the originals in DATA_DIR.dbfleet-b1"
    yield from storage_footprint(facts, node, shards, "influxdb_compaction_guard")


def next_start_needs(db: InfluxDB) -> StartNeeds:
    """Return what the next start opens. An upgrade has a test start instead."""
    if db.fleet.direction == "upgrade":
        return {}
    return start_needs(db.node)


PRODUCT = Product(
    name="influxdb",
    scope=InfluxDB,
    steps=(
        detection.detect,
        preflight.preflight,
        stage.stage_packages,
        stage.start_old_version,
        stage.stage_config,
        service.test_start,
        stage.stage_converter,
        trial.try_restart,
        upgrade.back_up_files,
        upgrade.record_baseline,
        upgrade.swap,
        upgrade.verify_service,
        upgrade.verify_data,
        upgrade.require_verified,
        catch_up.make_up_queries,
        rollback.stage_old_version,
        rollback.save_known_problems,
        rollback.prepare_rollback,
        rollback.restore,
    ),
    footprint=footprint,
    start_needs=next_start_needs,
    kept_paths=lambda db: start_needs(db.node),
    installations=[Installation(label="influxdb", package="influxdb", program="influxd", service="influxdb")],
)
