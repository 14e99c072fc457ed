# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts a meta node or a data node. It is drained, rejoins and is verified as in an upgrade."""

from __future__ import annotations

from functools import partial

from ...._records import Facts
from ...influxdb.steps import plain_restart as server
from ..indexes import storage
from ..node import ready
from ..scope import ClusterNode
from .service import observe_service
from .upgrade import require_healthy_cluster


def record_restart_baseline(db: ClusterNode) -> None:
    require_healthy_cluster(db)
    server.record_baselines(db, partial(observe_service, db, "recorded"), has_data=db.is_data_node)


def _storage(db: ClusterNode) -> Facts | None:
    version = db.node["version"]
    return storage(db.node, version, version, db.compaction_guard) or None


def stop_for_hook(db: ClusterNode) -> None:
    if db.node["out"]:
        db.fleet.safe_state = "The node stays drained."
    server.stop(db, ready, _storage(db))


def restart_server(db: ClusterNode) -> None:
    server.start(db, ready, _storage(db))


def summarize_restart(db: ClusterNode) -> None:
    """End the phase of a node that is back in its load balancers."""
    db.fleet.safe_state = ""
    server.describe_downtime(db)
