# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies a restarted node, and returns it to service. Every upgrade, rollback and recovery over SSH ends here.

The node passes through three modes. In maintenance mode, its own data is compared and it catches up. It answers no client's read from its
own shards there, so the service is compared in the mode nolb, in which it answers while /_up keeps it out of the load balancers. Only
without an objection does it return to them. What needs traffic, or may take long, is checked in service.

CAST has no nolb. Cloudant Local, whose traffic is off, goes back into maintenance mode if the comparison in service objects.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import NoReturn

from .....module_utils._couchdb.node.admission import may_answer
from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from .....module_utils._verdict import objection
from ...._ansible import console
from ...._node import outage
from ...._node.checks import some
from ...._node.gates import fail_on, poll, require_no_blockers
from ...._records import Facts, Result
from ...cloudant.copies import compared
from ...cloudant.local import sync_error
from ..health import answers_clients, exposes_shards, of_cluster, rejoin_errors
from ..lockout import is_lockout
from ..scope import CloudantDb
from ..verification import difference_message, fingerprint, unaccepted
from .maintenance import IN_SERVICE, enter_nolb, mark_unverified, settle_config, withdraw

REJOIN_RETRIES = 30


def await_cluster(db: CloudantDb) -> None:
    """Erlang nodes take a few seconds to connect. One that stays isolated has a different cookie or name than before."""
    options = {"nodes": db.node["nodes"], "members": db.record["names"], "databases": False, **db.api_options}

    def error_of(cluster: Facts) -> str:
        error = "; ".join(rejoin_errors(cluster, db.next_version, may_serve=db.swap_admits))
        if is_lockout(error):  # it outlasts the wait
            raise FleetError(error)
        if not db.swap_admits and answers_clients((cluster.get("nodes") or [{}])[0], db.next_version):
            db.admitted = True  # it has started without maintenance mode
            _reject(db, error)
        return error

    cluster = poll(db.host, lambda: db.api_client.attempt("cloudant_cluster_info", **options), error_of, REJOIN_RETRIES)
    fail_on(error_of(cluster))
    db.members = cluster["nodes"]
    status = db.members[0]["up"]["status"]
    db.admitted, db.is_nolb = status == "ok", status == "nolb"


def compare_node(db: CloudantDb) -> None:
    """Compare what can be seen in maintenance mode. After a rollback, changed views are reported only once the node serves again."""
    db.observe_data("compared")
    differences = unaccepted(db.baseline, db.node, db.fleet.accept)
    if db.upgrading or any(difference["id"] != "views-changed" for difference in differences):
        _fail_on_differences(db, differences)
    # A member coordinates requests even in maintenance mode. A single node must not admit strangers before that is checked.
    is_closed = db.swap_admits and not (db.admitted or db.is_nolb)
    if is_closed or not db.is_couchdb:
        _observe_service(db)
        _reject_changed_service(db, may_open=not db.upgrading)


def compare_service(db: CloudantDb) -> None:
    """Require that the node gives clients the same service, before the load balancers send it any."""
    if not db.is_couchdb:
        return
    if not (db.admitted or db.is_nolb):
        enter_nolb(db)
    try:
        _observe_service(db)
    except FleetError:
        if db.is_nolb:
            mark_unverified(db)
            withdraw(db)
        raise
    _reject_changed_service(db, may_open=True)


def _fail_on_differences(db: CloudantDb, differences: Sequence[Facts]) -> None:
    if differences:
        db.fleet.fingerprint = {"level": "copies", "differences": [one["message"] for one in differences]}
        _reject(db, difference_message(differences))


def _reject(db: CloudantDb, problem: str, keeps_answering: bool = False) -> NoReturn:
    mark_unverified(db)
    withdraw(db, keeps_answering)
    raise FleetError(problem)


def _observe_service(db: CloudantDb, clients: Result | None = None) -> None:
    fleet = db.fleet
    fleet.service = {}  # an earlier comparison must not stand for one that fails to run
    fleet.service = db.observe_service(
        "compared",
        fleet.backup_dir,
        accept=fleet.accept,
        clients=clients,
        restarted=fleet.swap.get("outcome") == "swapped",
    )


def _reject_changed_service(db: CloudantDb, may_open: bool) -> None:
    """Fail on an objection. With may_open, a node without peers still answers direct clients, if that is safe."""
    service = db.fleet.service
    if service["objection"]:
        is_safe = may_answer(finding["id"] for finding in service["findings"])
        _reject(db, service["objection"], keeps_answering=may_open and db.swap_admits and is_safe)


def catch_up(db: CloudantDb) -> None:
    """Before 3.0, shards are exposed only on each node's loopback interface, so poll_shards.yml reads them there."""
    db.sync, db.checkpoints, db.polling_since = {}, [], time.time()
    db.polls = db.baseline["replicated"] and not exposes_shards({"nodes": db.members})
    if db.baseline["replicated"] and not db.polls:
        sync_over_http(db, db.members[0]["name"])


def sync_over_http(db: CloudantDb, name: str) -> None:
    options = {"nodes": db.node["nodes"], "node": name, "interval": 0.5, "stall_timeout": db.sync_limit}
    db.sync = db.api_client.call("cloudant_sync", **options, **db.api_options)


def compare_checkpoints(db: CloudantDb) -> None:
    """Check that the writes before the previous poll have arrived, and otherwise wait for the next poll. The interval grows."""
    current, waited = db.variables["__cloudant_db_checkpoints"]["results"], time.time() - db.polling_since
    db.sync = sync = compared(current, db.checkpoints or current, db.members[0]["name"], db.sync, waited)
    if "msg" in sync or (not sync["in_sync"] and sync["stalled"] >= db.sync_limit):
        raise FleetError(sync_error(sync, db.sync_limit))
    db.checkpoints, db.polls = current, not sync["in_sync"]
    if db.polls:
        seconds, pairs = max(2, int(waited / 5)), sync["pairs"]
        console.show(f"{db.host.name}  sync: {pairs['done']}/{pairs['total']} replica pairs, next poll in {seconds} s")
        time.sleep(seconds)


def apply_missed_security(db: CloudantDb) -> None:
    db.missed_security = {}
    if db.baseline["replicated"] and exposes_shards({"nodes": db.members[:1]}):
        db.missed_security = sync_missed_security(db)


def require_same_security(db: CloudantDb) -> None:
    """Require that the node's _security objects agree with its peers', without knowing which were disputed before it left."""
    options = {"nodes": db.node["nodes"], "wait": 0, **db.api_options}
    compared_once = db.api_client.dry_run.call("cloudant_security_sync", **options)
    if differing := [difference["database"] for difference in compared_once["differences"]]:
        # The node's object may be the newer one, so only CouchDB's own repair by majority may replace it.
        remaining = _sync_security(db, db.maintenance_wait, differing)["differences"]
        if remaining and "security-changed" not in db.fleet.accept:
            raise FleetError(difference_message(remaining))


def sync_missed_security(db: CloudantDb) -> Result:
    return _sync_security(db, 0, [*db.disputed, *db.node["resume"].get("disputed", ())])


def _sync_security(db: CloudantDb, wait: int, disputed: list[str] | None = None) -> Result:
    options = {"nodes": db.node["nodes"], "wait": wait, "disputed": disputed}
    return db.api_client.call("cloudant_security_sync", **options, **db.api_options)


def verify_cluster(db: CloudantDb) -> None:
    fleet, is_replicated = db.fleet, db.baseline["replicated"]
    db.returned_at = time.time()
    db.admitted = db.is_nolb = False
    outage.end(fleet)
    if fleet.safe_state:
        fleet.safe_state = IN_SERVICE
    settle_config(db, db.next_version)
    cluster = db.query_cluster(db.record["names"])
    require_no_blockers(fleet, of_cluster(cluster))
    # Repeated in service, where waiting for clients that are changing _security costs no downtime.
    security: Result = {}
    if is_replicated:
        security = _sync_security(db, db.maintenance_wait)
    differences = unaccepted(db.baseline, db.node, fleet.accept) + unaccepted(security, db.node, fleet.accept)
    _fail_on_differences(db, differences)
    _observe_service(db, clients=db.survey_options)  # again, now with its clients
    db.admitted = not db.is_couchdb  # this is the first comparison of Cloudant Local that includes reads
    _reject_changed_service(db, may_open=False)
    db.admitted = False
    pairs = db.sync["pairs"]["total"] if is_replicated else 0
    fleet.fingerprint = fingerprint(db.baseline, [db.missed_security, security], cluster, pairs)
    if db.baseline["notes"]:
        fleet.findings += [not_checked("the results of every view", some(db.baseline["notes"]))]
    db.unverified = False
    if objection(fleet.fingerprint, fleet.accept):  # a partial comparison stays open for the next run
        mark_unverified(db)
