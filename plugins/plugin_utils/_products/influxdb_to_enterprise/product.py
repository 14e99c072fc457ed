# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the migration of an InfluxDB OSS server into a cluster."""

from __future__ import annotations

from collections.abc import Iterator

from ..._node.product import Product, Routine, if_rolled_back, summary_of
from ..._records import Facts
from .join_facts import JOIN_PATH
from .scope import ToEnterprise
from .steps import copy, detection, join, preflight, rollback


def footprint(facts: Facts) -> Iterator[str]:
    """Yield what a migration does on the server's host and in the cluster, for the plan."""
    yield Routine("Starts a detached process that transfers and compares the data")
    yield "Creates the databases, policies, users, grants and continuous queries in the cluster, and writes the points there"
    if facts.get("influxdb_to_enterprise_conflicts") == "overwrite":
        yield "Overwrites the cluster's values where they differ from the server's, and keeps no copy of them"
    if summary_of(facts).get("path") == JOIN_PATH:
        yield "Removes the OSS package, replaces the configuration, and moves the directories to DIRECTORY.dbfleet-oss"
        yield "Adds the node to the cluster, and replicates the shards"
        yield from if_rolled_back(rollback_footprint(facts))
    else:
        yield "Stops and disables the service, if influxdb_to_enterprise_finish is set"


def rollback_footprint(_facts: Facts) -> Iterator[str]:
    """Yield what the rollback of a join does. No other migration has one."""
    yield "Removes the node from the cluster, which keeps the transferred data"
    yield "Moves the data node's directories to DIRECTORY.dbfleet-newer-N, and puts back those of OSS with its configuration"


def can_stay_out(facts: Facts, direction: str) -> bool:
    """Return whether this is a join. No other migration can be undone."""
    return direction != "upgrade" or summary_of(facts).get("path") == JOIN_PATH


PRODUCT = Product(
    name="influxdb_to_enterprise",
    scope=ToEnterprise,
    steps=(
        detection.detect,
        detection.verify,
        preflight.preflight,
        preflight.read_member_config,
        preflight.derive_data_node,
        preflight.check_join,
        copy.save_state,
        copy.restore_database,
        copy.prepare_cluster,
        copy.transfer,
        copy.await_dual_writes,
        copy.create_queries,
        copy.compare,
        copy.await_switch,
        copy.require_idle,
        copy.record_stop,
        copy.stop_server,
        copy.require_same_metadata,
        copy.apply_write_limits,
        copy.restart_server,
        copy.retire_server,
        join.stage_packages,
        join.stage_config,
        join.begin_join,
        join.become_data_node,
        join.locate_directories,
        join.require_idle_peer,
        join.add_data_node,
        join.select_data_nodes,
        join.import_metadata,
        join.rebalance,
        join.finish_join,
        rollback.test_server_start,
        rollback.prepare_rollback,
        rollback.require_quorum,
        rollback.compare_replicas,
        rollback.remove_data_node,
        rollback.keep_data_node,
        rollback.restore_server,
        rollback.verify_restored_data,
        rollback.verify_restored_service,
    ),
    footprint=footprint,
    rollback_footprint=rollback_footprint,
    can_stay_out=can_stay_out,
)
