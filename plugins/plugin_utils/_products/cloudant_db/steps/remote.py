# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node without SSH access to service, through its API or a peer's.

The baselines are on the node, so its data and its service cannot be compared. The operator must accept that.
"""

from __future__ import annotations

from typing import cast

from .....module_utils._couchdb.node.node import is_being_rebuilt
from .....module_utils._errors import FleetError
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._steps.errors import reason
from ..detection import DbNode, addresses
from ..health import stranded
from ..scope import CloudantDb
from .rejoin import catch_up_unverified, require_same_security, sync_over_http


def find_stranded(db: CloudantDb) -> None:
    """Set the fact stranded if the node may be in maintenance mode. For Cloudant Local, only give advice."""
    if not db.is_couchdb:
        _report(db, "Check its maintenance mode on the node (cast node maintenance)")
        return
    response = db.query_node()
    if is_being_rebuilt(response):
        _report(db, "Its rebuild is unfinished, so it stays out of service. Finish that with dbfleet.upgrade.restore")
        return
    nodes = addresses(db.cluster_hosts, db.host.hostvars, db.port)
    db.node = cast(DbNode, {"name": response.get("name") or "", "nodes": nodes})  # the rest is known only on the node
    db.stranded = stranded(db.query_cluster(databases=False), response)


def await_sync(db: CloudantDb) -> None:
    """Require the operator's consent, and that a member has caught up and has its peers' _security objects."""
    if ACCEPT_PARTIAL not in db.fleet.accept:
        problem = "Without SSH, its data and its service cannot be compared with those before the change"
        remedy = f"restore SSH and run again, or add {ACCEPT_PARTIAL} to fleet_accept"
        raise FleetError(problem, remedy=remedy, acceptable=[ACCEPT_PARTIAL])
    if "sync-unproved" in db.fleet.accept or len(db.node["nodes"]) == 1:
        return
    try:
        sync_over_http(db, db.stranded)
    except FleetError as error:
        remedy = "If you know that it has caught up, add sync-unproved to fleet_accept"
        if error.remedy:
            remedy = f"{error.remedy}. {remedy}"
        raise FleetError(error.problem, error.expected, remedy, acceptable=["sync-unproved"]) from error
    require_same_security(db)
    catch_up_unverified(db, db.stranded)


def release_stranded(db: CloudantDb) -> None:
    """Disable the node's maintenance mode, through a peer if it has one."""
    nodes = db.node["nodes"]
    options = {**db.api_options, "host": nodes[-1]["host"], "port": nodes[-1]["port"], "wait": db.maintenance_wait}
    db.api_client.call("cloudant_maintenance", state="disabled", node=db.stranded, up=nodes[0], **options)


def report_recovery(db: CloudantDb) -> None:
    _report(db, f"It was returned to service through {db.node['nodes'][-1]['host']}")


def report_failed_recovery(db: CloudantDb) -> None:
    cause = reason(db.variables["ansible_failed_result"])
    _report(db, f"It is in maintenance mode and could not be returned to service: {cause.removesuffix('.')}")


def _report(db: CloudantDb, sentence: str) -> None:
    """Add a sentence to the message that says why the node is unreachable."""
    db.fleet.unreachable = f"{db.fleet.unreachable.removesuffix('.')}. {sentence}"
