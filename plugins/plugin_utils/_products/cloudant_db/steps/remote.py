# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node without SSH access to service, through its API or a peer's."""

from __future__ import annotations

from typing import cast

from ...._steps.errors import reason
from ..detection import DbNode, addresses
from ..health import stranded
from ..scope import CloudantDb
from .rejoin import sync_over_http


def find_stranded(db: CloudantDb) -> None:
    if not db.is_couchdb:
        _report(db, "Check its maintenance mode on the node (cast node maintenance)")
        return
    response = db.query_node()
    nodes = addresses(db.cluster_hosts, db.host.hostvars, db.port)
    db.node = cast(DbNode, {"name": response.get("name") or "", "nodes": nodes})  # the rest is known only on the node
    db.stranded = stranded(db.query_cluster(databases=False), response)


def await_sync(db: CloudantDb) -> None:
    if "sync-unproved" not in db.fleet.accept and len(db.node["nodes"]) > 1:
        sync_over_http(db, db.stranded)


def report_recovery(db: CloudantDb) -> None:
    _report(db, f"It was returned to service through {db.node['nodes'][-1]['host']}")


def report_failed_recovery(db: CloudantDb) -> None:
    _report(
        db,
        f"It is in maintenance mode and could not be returned to service: {reason(db.variables['ansible_failed_result'])}"
        " If you know that it has caught up, add sync-unproved to fleet_accept",
    )


def _report(db: CloudantDb, result: str) -> None:
    db.fleet.unreachable = f"{db.fleet.unreachable.removesuffix('.')}. {result}"
