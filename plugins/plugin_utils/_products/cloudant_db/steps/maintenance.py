# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps around a node's maintenance mode: its record, its baseline, and the settings for its restart."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial

from .....module_utils._errors import FleetError, problem_of
from ...._ansible import console
from ...._node import outage
from ...._node.gates import fail_on, poll, require_no_blockers
from ...._records import Result
from ...._steps.errors import ModuleError, reason
from ...._versions import same
from ...cloudant.local import balancer_error
from ..health import not_serving
from ..lockout import is_lockout
from ..scope import CloudantDb

# The node's state after a failure without rollback.
IN_MAINTENANCE = (
    "The node stays in maintenance mode: it serves no clients, and internal replication continues. Fix the cause and run again, or run"
    " dbfleet.upgrade.recover."
)
OUT_OF_ROTATION = (
    "The node stays out of the load balancers (maintenance_mode = nolb), and answers clients that connect to it directly. Fix the cause"
    " and run again, or run dbfleet.upgrade.recover."
)
IN_SERVICE = "The node is back in service. Fix the cause and run again."
DOWN = (
    "The node is out of service. Its server may be stopped, and starts in maintenance mode. Fix the cause and run again, or run"
    " dbfleet.upgrade.recover."
)
NO_ROLLBACK = (
    "The node stays out of service and keeps its data. Cloudant Local has no rollback. Fix the cause and run again to resume, or run"
    " dbfleet.upgrade.recover, which finishes the upgrade if the old version is already uninstalled."
)


@contextmanager
def _optional_in_rollback(db: CloudantDb) -> Iterator[None]:
    """The rollback of a failed or unfinished change must not depend on the server's API. It falls back on the earlier baselines."""
    try:
        yield
    except ModuleError as error:
        if db.upgrading or not db.is_couchdb or not (db.fleet.failure or db.node["resume"]):
            raise
        _warn(db, str(error))


def _warn(db: CloudantDb, error: str) -> None:
    console.show(f"{db.host.name}  the rollback continues after an error: {problem_of(error)}")


def write_record(db: CloudantDb) -> None:
    """The record precedes every change, so that an interrupted run never leaves an unexplained maintenance flag."""
    node, change = db.node, db.fleet.plan_node
    db.query_node()
    db.swap_admits = db.is_couchdb and len(node["nodes"]) == 1
    db.admitted = db.is_nolb = False
    if db.up_status != "ok" and not is_lockout(db.response.get("msg", "")):
        if since := node["resume"].get("out_since"):
            outage.resume(db.fleet, since)
        outage.begin(db.fleet, is_exact=False, ends_with_swap=db.swap_admits)
    if db.is_couchdb and len(node["nodes"]) > 1 and not node["resume"] and db.up_status == "ok":
        # If the replicas agree now, a difference after the restart is a change that this node missed.
        with _optional_in_rollback(db):
            security = db.api_client.dry_run.call(
                "cloudant_security_sync", nodes=node["nodes"], wait=0, **db.api_options
            )
            db.disputed = [one["database"] for one in security.get("differences", ())]
    if not node["resume"] and not db.unverified:
        db.maintenance = {
            "id": change["backup_id"],
            "from": change["from"],
            "to": change["to"],
            "node": node["name"],
            "left": time.time(),
            "disputed": db.disputed,
            "installer": db.fleet.installer,
        }
        db.fleet.record_open("cloudant_db", db.maintenance)


def prepare_restart(db: CloudantDb) -> None:
    with _optional_in_rollback(db):
        _record_baselines(db)
    if db.is_couchdb:
        prepare_config(db)


def _record_baselines(db: CloudantDb) -> None:
    """A node that is already out of service, or already changed, keeps the baseline from before."""
    fleet = db.fleet
    if not not_serving(db.response, db.replaced_version):
        # Predicted again: an automatic rollback has no preflight, and a package from a repository is known only once it is staged.
        predicted: Result = {}
        if db.is_couchdb:
            predicted = predict_service(db, db.next_version, fleet.backup_dir)
        require_no_blockers(fleet, [one for one in predicted.get("findings", ()) if one["id"] == "logins-lost"])
        db.observe_service(
            "recorded", fleet.backup_dir, announced=predicted.get("announced", []), clients=db.survey_options
        )
    if _needs_baseline(db):
        db.observe_data("recorded")


def _needs_baseline(db: CloudantDb) -> bool:
    if "up" not in db.response or db.unverified:
        return False
    # A node that an earlier run has changed and not returned to service would be compared with itself.
    is_changed = db.next_version != db.replaced_version and same(db.response["version"], db.next_version)
    return db.up_status == "ok" or not is_changed


def predict_service(db: CloudantDb, version: str, backup_dir: str, clients: Result | None = None) -> Result:
    target = {"version": version, "defaults": db.candidate.get("defaults"), "package": db.fleet.new_package.get("path")}
    known = {key: value for key, value in target.items() if value is not None}
    return db.observe_service("predicted", backup_dir, target=known, clients=clients)


def prepare_config(db: CloudantDb) -> None:
    """Make the next start one in maintenance mode, with formats that both versions read.

    This runs while the node serves: CouchDB reads its ini files only when it starts.
    """
    prepared = db.configure("prepared", db.next_version, source=db.replaced_version, members=db.versions)
    db.preserved = prepared.get("preserve", [])


def settle_config(db: CloudantDb, version: str) -> None:
    """Let the node restart in service, and remove the settings that it no longer needs."""
    if db.is_couchdb:
        db.configure("settled", version)


def disable_debconf(db: CloudantDb) -> None:
    """Otherwise the package's scripts reconfigure the node, or prompt forever for a cookie."""
    if db.is_couchdb and db.fleet.node["package_manager"] == "dpkg":
        db.debconf_mode = (_set_debconf(db, "none").get("previous") or {}).get("couchdb/mode", "")
    if not db.swap_admits:
        outage.begin(db.fleet)  # the next task takes the node out of service


def restore_debconf(db: CloudantDb) -> None:
    if db.debconf_mode:
        _set_debconf(db, db.debconf_mode)


def _set_debconf(db: CloudantDb, mode: str) -> Result:
    """The step's task needs diff: false, because the module's diff shows the Erlang cookie."""
    return db.host.call("ansible.builtin.debconf", name=db.package, question="couchdb/mode", value=mode, vtype="select")


def continue_undrained(db: CloudantDb) -> None:
    """The swap stops the server, and the old version starts in maintenance mode."""
    error = reason(db.variables["ansible_failed_result"])
    if not (db.fleet.failure and db.swap_begun):
        raise FleetError(error)
    _warn(db, error)


def _await_balancers(db: CloudantDb, state: str) -> str:
    """Return the error of the first load balancer that does not show a state of maintenance mode in time, or ""."""
    error_of = partial(balancer_error, names=db.server_names, state=state)
    pages = [poll(db.host, partial(db.query_balancer, one), error_of, db.maintenance_wait) for one in db.balancers]
    return next(filter(None, map(error_of, pages)), "")


def await_drain(db: CloudantDb) -> None:
    """CAST has no nolb mode that would drain the node first, so the node returns to service if it still gets requests."""
    if error := _await_balancers(db, "enabled"):
        set_mode(db, "disabled")
        raise FleetError(error)


def await_rotation(db: CloudantDb) -> None:
    fail_on(_await_balancers(db, "disabled"))


def complete_baseline(db: CloudantDb) -> None:
    if db.swap_admits:
        return
    if _needs_baseline(db) and not db.baseline.get("complete"):
        with _optional_in_rollback(db):
            db.observe_data("recorded")
    if db.upgrading and not (db.is_couchdb and db.fleet.rollback == "auto"):
        db.fleet.safe_state = IN_MAINTENANCE if db.is_couchdb else NO_ROLLBACK


def set_mode(db: CloudantDb, state: str) -> None:
    """Set a state of cloudant_maintenance, without waiting for peers or load balancers to see it."""
    options = {"state": state, "node": db.node["name"] or None, "wait": db.maintenance_wait}
    if db.is_couchdb:
        db.api_client.call("cloudant_maintenance", host=db.endpoint["host"], **options, **db.api_options)
    else:
        db.host.call("cloudant_maintenance", via="cast", port=db.port, ssl=db.ssl, **options, **db.client_options)


def enter_nolb(db: CloudantDb) -> None:
    """Let the node answer clients, while /_up keeps it out of the load balancers."""
    set_mode(db, "nolb")
    db.admitted, db.is_nolb = False, True
    if db.fleet.safe_state:
        db.fleet.safe_state = OUT_OF_ROTATION


def withdraw(db: CloudantDb, may_answer: bool = False) -> None:
    """Take a node that failed verification out of the load balancers, and unless it may answer, into maintenance mode."""
    try:
        if may_answer:
            enter_nolb(db)
        elif db.admitted or db.is_nolb:
            set_mode(db, "enabled")
            db.admitted = db.is_nolb = False
            if db.fleet.safe_state:
                db.fleet.safe_state = IN_MAINTENANCE if db.is_couchdb else NO_ROLLBACK
        else:
            return
    except ModuleError as error:  # it must not hide the reason for the withdrawal
        console.show(f"{db.host.name}  the node could not be taken out of service: {problem_of(str(error))}")
        return
    outage.begin(db.fleet, ends_with_swap=db.swap_admits)


def cancel_maintenance(db: CloudantDb) -> None:
    clear_state(db)
    raise FleetError(reason(db.variables["ansible_failed_result"]))


def clear_state(db: CloudantDb) -> None:
    """Remove the traces of a change, if the node serves."""
    response = db.query_health()
    if db.up_status == "ok":
        outage.end(db.fleet)
        settle_config(db, response["version"])
        clear_records(db)


def clear_records(db: CloudantDb) -> None:
    if not db.unverified:
        for name in ("maintenance_views.jsonl", "maintenance_copies.json"):
            db.host.remove(f"{db.fleet.state_dir}/{name}")
        db.fleet.record_open("cloudant_db", {})


def mark_unverified(db: CloudantDb) -> None:
    """While the maintenance record has this mark, later runs compare with the same baseline, even if the node is back in service."""
    db.fleet.record_open("cloudant_db", {**_current_record(db), "unverified": True})
    db.unverified = True


def record_outage(db: CloudantDb) -> None:
    """Record since when a node that this run leaves out of service has been out, for the downtime of the next run."""
    record, since = _current_record(db), db.fleet.outage.get("since")
    if record and since:
        with suppress(ModuleError):  # it must not hide the failure
            db.fleet.record_open("cloudant_db", {**record, "unverified": db.unverified, "out_since": since})


def _current_record(db: CloudantDb) -> Result:
    """Return the maintenance record without the outage of an earlier run, which may have ended."""
    record = dict(db.maintenance or db.node["resume"])
    record.pop("out_since", None)
    return record
