# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps around a node's maintenance mode: its record, its baselines, and the settings for its restart.

The maintenance record is written on the node before anything changes, so an interrupted run never leaves a maintenance
flag without an explanation. The record and the baseline of the data are removed only when the node serves again and is
not marked as unverified. A node that an earlier run has changed and left out of service keeps its baselines.

The rollback of a failed or unfinished CouchDB upgrade continues if the server's API fails here. It is then compared
with the earlier baselines, which do not show what changed since. The role's leave_service.yml has the order of steps.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import NamedTuple

from .....module_utils._errors import FleetError, problem_of
from ...._ansible import console
from ...._node import live_process, outage, restart
from ...._node.gates import fail_on, poll, require_no_blockers
from ...._records import Facts, Result
from ...._records.change import Service
from ...._steps.errors import ModuleError, error_of, reason
from ...._steps.modules import NODE_HOLD, NODE_RECORD, NODE_SERVICE
from ...._versions import same
from ...cloudant.local import balancer_error
from ..health import not_serving
from ..lockout import is_lockout
from ..scope import CloudantDb

DEBCONF_QUESTION = "couchdb/mode"
BASELINE_FILES = ("maintenance_views.jsonl", "maintenance_copies.json")
"""What cloudant_baseline writes into the state directory."""


class SafeState(NamedTuple):
    """The node's state after a failure without rollback."""

    description: str
    advice: str  # for an upgrade or a rollback; the report has that for a restart

    @property
    def with_advice(self) -> str:
        return f"{self.description} {self.advice}"


_RUN_AGAIN = "Fix the cause and run again, or run dbfleet.upgrade.recover."
IN_MAINTENANCE = SafeState(
    "The node stays in maintenance mode: it serves no clients, and internal replication continues.", _RUN_AGAIN
)
OUT_OF_ROTATION = SafeState(
    "The node stays out of the load balancers (maintenance_mode = nolb), and answers clients that connect to it directly.",
    _RUN_AGAIN,
)
IN_SERVICE = SafeState("The node is back in service.", "Fix the cause and run again.")
DOWN = SafeState("The node is out of service. Its server may be stopped.", _RUN_AGAIN)
STOPPED = SafeState("The server was stopped, so that clients get no wrong answers.", f"{_RUN_AGAIN} Both start it.")
NO_ROLLBACK = SafeState(
    "The node stays out of service and keeps its data.",
    "Cloudant Local has no rollback. Fix the cause and run again to resume, or run dbfleet.upgrade.recover,"
    " which finishes the upgrade if the old version is already uninstalled.",
)


def set_safe_state(db: CloudantDb, state: SafeState) -> None:
    db.fleet.safe_state = state.description if db.fleet.direction == "restart" else state.with_advice


@contextmanager
def _optional_in_rollback(db: CloudantDb) -> Iterator[None]:
    """Turn a module's failure into a warning, during the rollback of a failed or unfinished CouchDB upgrade."""
    try:
        yield
    except ModuleError as error:
        if db.upgrading or not db.is_couchdb:
            raise
        if not db.fleet.failure and not db.node["resume"]:  # the rollback of a finished upgrade
            raise
        _warn(db, error)


def _warn(db: CloudantDb, error: FleetError) -> None:
    console.show(f"{db.host.name}  the rollback continues after an error: {problem_of(error)}")


def write_record(db: CloudantDb) -> None:
    """Note the node's state before the change, and write the maintenance record unless it has one."""
    node = db.node
    change = db.fleet.plan_node
    db.query_node()
    db.admitted = False
    db.is_nolb = False
    is_in_service = db.up_status == "ok"
    # A lockout refuses the run, which does not show that the node is out of service.
    if not is_in_service and not is_lockout(db.response.get("msg", "")):
        outage.resume(db.fleet, node["resume"].get("out_since"))
        outage.begin(db.fleet, is_exact=False, ends_with_swap=db.is_single)
    if node["resume"]:
        return
    if db.is_couchdb and db.has_peers and is_in_service:
        # If the replicas agree now, a difference after the restart is a change that this node missed.
        with _optional_in_rollback(db):
            differences = db.compare_security().get("differences", ())
            db.disputed = [difference["database"] for difference in differences]
    if not db.unverified:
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
    """Record the baselines, and configure CouchDB's next start."""
    with _optional_in_rollback(db):
        _record_baselines(db)
    if db.is_couchdb:
        prepare_config(db)
    db.host.flush()
    if db.is_single and db.swap_begun and db.up_status == "maintenance_mode":
        # Release 0.4.0 left it so. The swap starts it again, and with it the replications whose logins it has refused.
        stop_server(db)


def _record_baselines(db: CloudantDb) -> None:
    """Record the service and the data."""
    # A node that is already out of service, or already changed, keeps the service's baseline from before.
    serving_error = not_serving(db.response, db.replaced_version)
    if not serving_error:
        _record_service(db)
    if not _needs_data_baseline(db):
        return
    if db.upgrading:
        db.record_data_later()
    else:  # a rollback may continue after a failure, which that of a queued call would prevent
        db.observe_data("recorded")


def _record_service(db: CloudantDb) -> None:
    """Record the service with the changes to expect. Fails if the next version would refuse logins that work now."""
    fleet = db.fleet
    prediction: Service = {}
    if db.is_couchdb:
        # Predicted again, because an automatic rollback has no preflight.
        prediction = predict_service(db, db.next_version, fleet.backup_dir)
    lost_logins = [finding for finding in prediction.get("findings", ()) if finding["id"] == "logins-lost"]
    require_no_blockers(fleet, lost_logins)
    announced = prediction.get("announced", [])
    options = {**db.service_options(fleet.backup_dir), "announced": announced, "clients": db.survey_options}
    options.update(restart.baseline_options(fleet))
    if db.upgrading:
        db.host.call_later(NODE_SERVICE, state="recorded", **options)
    else:
        db.host.call(NODE_SERVICE, state="recorded", **options)


def _needs_data_baseline(db: CloudantDb) -> bool:
    """Return whether to record the data now. A node that does not respond, or is unverified, keeps what it has."""
    if "up" not in db.response or db.unverified:
        return False
    # A node that an earlier run has changed and not returned to service would be compared with itself.
    is_changed = db.next_version != db.replaced_version and same(db.response["version"], db.next_version)
    if db.fleet.direction == "restart":
        is_changed = db.swap_begun
    if db.is_single and db.node["resume"]:  # it serves before it is compared
        return not is_changed
    return db.up_status == "ok" or not is_changed


def predict_service(db: CloudantDb, version: str, backup_dir: str, clients: Result | None = None) -> Service:
    """Return node_service's prediction of what a start of this version changes."""
    target = {"version": version, "defaults": db.candidate.get("defaults"), "package": db.fleet.new_package.get("path")}
    known = {key: value for key, value in target.items() if value is not None}
    return db.observe_service("predicted", backup_dir, target=known, clients=clients)


def prepare_config(db: CloudantDb) -> None:
    """Select formats that both versions read for the next start, and maintenance mode for that of a member.

    This runs while the node serves: CouchDB reads its ini files only when it starts.
    """
    prepared = db.configure(
        "prepared", db.next_version, source=db.replaced_version, members=db.versions, maintenance=db.has_peers
    )
    db.preserved = prepared.get("preserve", [])


def settle_config(db: CloudantDb, version: str) -> None:
    """Let the node restart in service, and remove the settings that it no longer needs."""
    if db.is_couchdb:
        db.configure("settled", version)


def disable_debconf(db: CloudantDb) -> None:
    """Turn off the setup of the Debian package, and begin to count the outage."""
    installs_package = db.is_couchdb and db.fleet.direction != "restart"
    if installs_package and db.fleet.node["package_manager"] == "dpkg":
        # Otherwise the package's scripts reconfigure the node, or prompt forever for a cookie.
        result = _set_debconf(db, "none")
        previous_answers = result.get("previous") or {}
        db.debconf_mode = previous_answers.get(DEBCONF_QUESTION, "")
    if not db.is_single:
        outage.begin(db.fleet)  # the next task takes the node out of service
        record_outage(db)


def restore_debconf(db: CloudantDb) -> None:
    if db.debconf_mode:
        _set_debconf(db, db.debconf_mode)


def _set_debconf(db: CloudantDb, mode: str) -> Result:
    # The step's task needs diff: false, because the module's diff shows the Erlang cookie.
    return db.host.call(
        "ansible.builtin.debconf", name=db.package, question=DEBCONF_QUESTION, value=mode, vtype="select"
    )


def rotation_options(db: CloudantDb) -> Facts:
    """Return the options with which cloudant_maintenance waits for the peers and the load balancers."""
    return {
        "host": db.endpoint["host"],
        "node": db.node["name"] or None,
        "observers": db.node["nodes"][1:],
        "balancers": db.balancers,
        "server": [name for name in (db.server, db.host.name) if name],
        "interval": 0.2,
        "wait": db.maintenance_wait,
        "force": True,  # the run checks the peers itself, and shard-copy-single can be accepted
        **db.api_options,
    }


def enable_maintenance(db: CloudantDb) -> None:
    db.api_client.call("cloudant_maintenance", state="enabled", **rotation_options(db))


def disable_maintenance(db: CloudantDb) -> None:
    db.api_client.call("cloudant_maintenance", state="disabled", **rotation_options(db))


def continue_undrained(db: CloudantDb) -> None:
    """Fail because the node could not be drained, except in the automatic rollback of a swap that has begun."""
    error = error_of(db.variables["ansible_failed_result"])
    if not db.fleet.failure or not db.swap_begun:
        raise error
    # The swap stops the server, and the old version starts in maintenance mode.
    _warn(db, error)


def _await_balancers(db: CloudantDb, state: str) -> str:
    """Wait for every load balancer to show maintenance mode as enabled or disabled. Return the first error, or ""."""
    error_of = partial(balancer_error, names=db.server_names, state=state)
    errors = []
    for balancer in db.balancers:
        page = poll(db.host, partial(db.query_balancer, balancer), error_of, db.maintenance_wait)
        if error := error_of(page):
            errors.append(error)
    return errors[0] if errors else ""


def await_drain(db: CloudantDb) -> None:
    """Require that the load balancers stop sending requests to a node of Cloudant Local."""
    if error := _await_balancers(db, "enabled"):
        # CAST has no nolb mode that would drain the node first, so it returns to service if it still gets requests.
        set_mode(db, "disabled")
        raise FleetError(error)


def await_rotation(db: CloudantDb) -> None:
    """Require that the load balancers show a node of Cloudant Local as UP again."""
    fail_on(_await_balancers(db, "disabled"))


def complete_baseline(db: CloudantDb) -> None:
    """Add the unreplicated shards to the baseline, now that the node is in maintenance mode."""
    if db.is_single:  # a single node is still in service
        return
    if _needs_data_baseline(db) and not db.baseline.get("complete"):
        with _optional_in_rollback(db):
            db.observe_data("recorded")
    if not db.upgrading:
        return
    # Without an automatic rollback, a failure from here on leaves the node in maintenance mode.
    if not db.is_couchdb:
        set_safe_state(db, NO_ROLLBACK)
    elif db.fleet.rollback != "auto":
        set_safe_state(db, IN_MAINTENANCE)


def set_mode(db: CloudantDb, state: str) -> None:
    """Set a state of cloudant_maintenance, without waiting for peers or load balancers to see it."""
    # A node that is unverified or rejected must leave service even if it is the last one.
    options = {"state": state, "node": db.node["name"] or None, "wait": db.maintenance_wait, "force": True}
    if db.is_couchdb:
        db.api_client.call("cloudant_maintenance", host=db.endpoint["host"], **options, **db.api_options)
    else:
        db.host.call("cloudant_maintenance", via="cast", port=db.port, ssl=db.ssl, **options, **db.client_options)


def enter_nolb(db: CloudantDb) -> None:
    """Let the node answer clients, while /_up keeps it out of the load balancers."""
    set_mode(db, "nolb")
    db.admitted = False
    db.is_nolb = True
    if db.fleet.safe_state:
        set_safe_state(db, OUT_OF_ROTATION)


def _return_to_maintenance(db: CloudantDb) -> None:
    try:
        set_mode(db, "enabled")
    except ModuleError as error:
        if error.facts.get("reason") != "node-down":
            raise
        stop_server(db)  # a frozen peer rules out maintenance mode, and a rejected node must not answer clients
        return
    db.admitted = False
    db.is_nolb = False
    if db.fleet.safe_state:
        set_safe_state(db, IN_MAINTENANCE if db.is_couchdb else NO_ROLLBACK)


def stop_server(db: CloudantDb) -> None:
    """Close the port, which clients retry. The next swap starts the server again."""
    live_process.expect_restart(db.fleet)
    db.host.call(NODE_HOLD, state="down", service=db.service, state_dir=db.fleet.state_dir)
    db.admitted = False
    if db.fleet.safe_state:
        set_safe_state(db, STOPPED)


def withdraw(db: CloudantDb, is_isolated: bool = False) -> None:
    """Take a node that failed verification into maintenance mode, or stop it if no peer can read its users for it.

    A node that is neither open nor isolated is left as it is: still in maintenance mode, or back in service.
    """
    if not is_isolated and not db.is_open:
        return
    began = time.time()  # a server closes its port long before a slow stop ends
    try:
        if db.is_single or is_isolated:
            stop_server(db)
        else:
            _return_to_maintenance(db)
    except ModuleError as error:  # it must not hide the reason for the withdrawal
        console.show(f"{db.host.name}  the node could not be taken out of service: {error.problem}")
        return
    outage.begin(db.fleet, ends_with_swap=db.is_single, since=began)


def cancel_maintenance(db: CloudantDb) -> None:
    """Clean up after a failure to take the node out of service, and fail with its reason."""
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
    """Remove the baseline of the data and the maintenance record, unless the node is unverified."""
    if db.unverified:
        return
    db.host.remove_files([f"{db.fleet.state_dir}/{name}" for name in BASELINE_FILES])
    db.fleet.record_open("cloudant_db", {})


def mark_unverified(db: CloudantDb) -> None:
    """Mark the maintenance record, so that later runs compare with the same baseline even if the node serves again."""
    db.fleet.record_open("cloudant_db", {**_current_record(db), "unverified": True})
    db.unverified = True


def record_outage(db: CloudantDb) -> None:
    """Record since when the node has been out of service, for the downtime of the next run if this one leaves it so."""
    record = _current_record(db)
    since = db.fleet.outage.get("since")
    if record and since:
        with suppress(ModuleError):  # it must not hide the failure
            db.fleet.record_open("cloudant_db", {**record, "unverified": db.unverified, "out_since": since})


def forget_outage(db: CloudantDb) -> None:
    """Remove the start of the outage from the record of a member that serves again, with the step's next call."""
    record = _current_record(db)
    if record and not db.is_single:
        in_service = {**record, "unverified": db.unverified}
        db.host.call_later(NODE_RECORD, state_dir=db.fleet.state_dir, open={"cloudant_db": in_service})


def _current_record(db: CloudantDb) -> Result:
    """Return the maintenance record without the outage of an earlier run, which may have ended."""
    record = dict(db.maintenance or db.node["resume"])
    record.pop("out_since", None)
    return record
