# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of InfluxDB 0.7 and 0.8."""

from __future__ import annotations

from collections.abc import Iterator

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._version_rules.influxdb import LEGACY_SERVER, SHARD_SPACES
from ..._node.product import (
    Installation,
    Product,
    StartNeeds,
    crosses,
    if_rolled_back,
    package_footprint,
    swap_footprint,
)
from ..._records import Facts
from ..._versions import dotted
from .scope import InfluxLegacy
from .steps import backup, inspection, rollback, server, upgrade, verify

FIRST_UNSUPPORTED_VERSION = dotted(LEGACY_SERVER.at)
"""From this version on, a package of the same name is not an installation for this role."""
RESTORES_DATA = (
    "Restores the data as it was at the stop, and moves the new version's directories to DIRECTORY.dbfleet-aside-N"
)


def footprint(facts: Facts) -> Iterator[str]:
    """Yield what a change does on a host, for the plan."""
    yield from package_footprint(facts)
    source_is_08, _target_is_08 = crosses(facts, SHARD_SPACES.at)
    if not source_is_08:
        yield "Replaces the configuration while clients are turned away, and puts it back"
        yield "Creates shard spaces, migrates the data into them, and leaves the shards of 0.7 with a marker in each"
    yield from cleanup_footprint(facts)
    yield from if_rolled_back([RESTORES_DATA], loses_writes=True)


def rollback_footprint(facts: Facts) -> Iterator[str]:
    yield from swap_footprint(facts)
    yield RESTORES_DATA


def cleanup_footprint(facts: Facts) -> Iterator[str]:
    if boolean(facts.get("influxdb_legacy_cleanup", False), strict=False):
        yield "Deletes the migrated shards of 0.7 once they are verified (influxdb_legacy_cleanup)"


def start_needs(db: InfluxLegacy) -> StartNeeds:
    """Return what the service must be able to open."""
    settings = db.node["settings"] or {}
    paths = [settings.get(name, "") for name in ("storage_dir", "raft_dir", "wal_dir")]
    return {"read": [db.node["config_path"]], "write": [path for path in paths if path.startswith("/")]}


PRODUCT = Product(
    name="influxdb_legacy",
    scope=InfluxLegacy,
    steps=(
        inspection.detect,
        inspection.preflight,
        backup.stage_packages,
        backup.stage_config,
        backup.back_up_files,
        backup.take_baseline,
        backup.store_baseline,
        upgrade.begin,
        upgrade.precopy,
        upgrade.turn_clients_away,
        server.restart,
        server.restore_config,
        upgrade.record_wal_applied,
        server.hold_stopped,
        server.require_stopped,
        upgrade.swap,
        upgrade.require_new_version,
        upgrade.disable_rollback_if_served,
        upgrade.plan_spaces,
        upgrade.verify_spaces,
        upgrade.disable_rollback,
        upgrade.admit_clients,
        upgrade.record_downtime,
        upgrade.record_upgraded,
        verify.verify_version,
        verify.compare_data,
        verify.require_same_data,
        verify.compare_service,
        verify.record_verified,
        verify.clean_up,
        rollback.prepare_rollback,
        rollback.restore,
        rollback.record_restored,
        rollback.verify_old_version,
        rollback.finish_rollback,
    ),
    footprint=footprint,
    rollback_footprint=rollback_footprint,
    can_stay_out=lambda _facts, _direction: True,
    idle_footprint=cleanup_footprint,
    start_needs=start_needs,
    ready_probe=lambda db: db.ready_probe,
    installations=[
        Installation("influxdb (0.7 and 0.8)", "influxdb", "influxdb", "influxdb", before=FIRST_UNSUPPORTED_VERSION)
    ],
)
