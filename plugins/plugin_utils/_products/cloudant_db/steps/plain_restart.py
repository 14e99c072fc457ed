# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts a node of Apache CouchDB or Cloudant Local. It leaves service, is verified and returns as in an upgrade."""

from __future__ import annotations

from functools import partial

from .....module_utils._errors import FleetError
from ...._node import restart
from ...._records import Facts
from ...._steps.errors import reason
from ..configuration import ready_probe
from ..scope import PROGRAM, CloudantDb
from . import upgrade
from .flavours import FLAVOURS
from .maintenance import IN_MAINTENANCE, record_outage, set_safe_state


def check_restart(db: CloudantDb) -> None:
    """Decide whether the node is restarted, and check that it can leave service and start again if so."""
    fleet = db.fleet
    if db.node["resume"] and not restart.is_unfinished(fleet):  # the engine refuses it
        return
    inspect = partial(_ask, db, "pending", target={"version": db.node["running"]}, has_peers=db.has_peers)
    read_version = None if db.is_couchdb else partial(_installed_version, db)
    if not restart.decide(fleet, inspect if _is_running(db) else None, read_version):
        return
    if not db.is_couchdb:
        fleet.findings += [restart.untested_start("Cloudant Local cannot be started beside its service")]
    restart.add_start_problem(fleet, _start_problem(db), db.etc_dir)
    if _is_running(db) and not db.node["resume"]:
        FLAVOURS[db.flavour].check_maintenance(db)


def _installed_version(db: CloudantDb) -> str:
    if db.is_couchdb:
        return restart.installed_version(db.fleet, PROGRAM)
    # The packages of Cloudant Local have versions of their own. After a start, the verification asks the server.
    return db.node["running"] if db.node["server"] else db.node["version"]


def _is_running(db: CloudantDb) -> bool:
    return bool(db.node["server"] and db.node["service"]["active"])


def _ask(db: CloudantDb, state: str, **options: object) -> Facts:
    return db.observe_service(state, db.fleet.backup_dir_of(restart.change_id(db.fleet)), **options)


def _start_problem(db: CloudantDb) -> str:
    if not db.is_couchdb or not _is_running(db):  # the test takes the runtime's arguments from the running server
        return ""
    return str(_ask(db, "tested")["problem"])


def record_restart_baseline(db: CloudantDb) -> None:
    """Require a healthy cluster, and record its state. The node's own baselines follow, directly before its drain."""
    restart.require_start(db.fleet, _start_problem(db), db.etc_dir)
    restart.begin(db.fleet)
    upgrade.record_cluster(db, upgrade.require_healthy_cluster(db))
    db.fleet.phase_detail = "members and _security recorded"


def prepare_plain_restart(db: CloudantDb) -> None:
    db.upgrading = True
    db.next_version = db.fleet.plan_node["to"]
    upgrade.load_state(db)


def _swap_options(db: CloudantDb) -> Facts:
    return {
        "service": db.service,
        "log_file": db.log_file or None,
        "ready": ready_probe(db.local_address, "", db.ready_timeout),
        "couchdb": db.single_node_options,
    }


def stop_for_hook(db: CloudantDb) -> None:
    if db.has_peers:
        set_safe_state(db, IN_MAINTENANCE)
    restart.stop_for_hook(db.fleet, **_swap_options(db))


def restart_server(db: CloudantDb) -> None:
    restart.start(db.fleet, partial(_installed_version, db), **_swap_options(db))
    db.next_version = db.fleet.plan_node["to"]


def fail_restart(db: CloudantDb) -> None:
    """Fail with the failed task's reason, and say in which state the node stays."""
    if db.fleet.safe_state:
        record_outage(db)
    raise FleetError(reason(db.variables["ansible_failed_result"]))
