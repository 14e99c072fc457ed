# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies a restarted node, and returns it to service. Every upgrade, rollback and recovery over SSH ends here.

A member passes through three modes, in the order of the role's rejoin.yml:

1. In maintenance mode, its own data is compared and it catches up. It answers no client's read from its own shards.
2. In the mode nolb it answers, while /_up keeps it out of the load balancers. Its service is compared there.
   It also gets new writes directly again, so it can catch up with the last ones that it missed.
3. Only without an objection does it return to them. What needs traffic, or may take long, is checked in service.

A node whose data or service differs is marked as unverified, so that later runs compare with the same baseline. One
that fails in service stays there, except for Cloudant Local: CAST has no nolb, and its traffic is off, so it goes back
into maintenance mode if its service differs.

A single CouchDB node is compared while it serves. It is stopped if it gives wrong answers or admits strangers.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import NoReturn

from .....module_utils._couchdb.node.sync import needs_another_round
from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from .....module_utils._verdict import objection
from ...._ansible import console
from ...._node import outage
from ...._node.checks import some
from ...._node.gates import poll, require_no_blockers
from ...._records import Facts, Result
from ...._records.couchdb import SecuritySync
from ...._steps.modules import CLOUDANT_COPIES_INFO, CLOUDANT_SECURITY_SYNC
from ...cloudant.copies import compared
from ...cloudant.local import sync_error
from ..health import answers_clients, exposes_shards, is_isolated, of_cluster, rejoin_errors
from ..lockout import is_lockout
from ..scope import CloudantDb
from ..verification import difference_message, fingerprint, may_answer, unaccepted
from .maintenance import (
    IN_SERVICE,
    enter_nolb,
    forget_outage,
    mark_unverified,
    set_mode,
    set_safe_state,
    settle_config,
    withdraw,
)

REJOIN_RETRIES = 30
MIN_POLL_SECONDS = 2
POLL_BACKOFF_DIVISOR = 5
"""The pause before the next poll of the checkpoints is the time waited so far, divided by this."""


def await_cluster(db: CloudantDb) -> None:
    """Wait until the node runs the next version and is connected to the recorded members, and note its mode."""
    options = {"nodes": db.node["nodes"], "members": db.record["names"], "databases": False, **db.api_options}

    def query() -> Result:
        return db.api_client.attempt("cloudant_cluster_info", **options)

    def error_of(cluster: Facts) -> str:
        """Return why the node has not rejoined yet. Raises FleetError where waiting does not help."""
        error = "; ".join(rejoin_errors(cluster, db.next_version, may_serve=db.is_single))
        if is_lockout(error):  # it outlasts the wait
            raise FleetError(error)
        members = cluster.get("nodes")
        if not db.is_single and members and answers_clients(members[0], db.next_version):
            db.admitted = True  # it has started without maintenance mode
            _reject(db, error)
        return error

    # Erlang nodes take a few seconds to connect. One that stays isolated has a different cookie or name than before.
    cluster = poll(db.host, query, error_of, REJOIN_RETRIES)
    if error := error_of(cluster):
        if db.is_couchdb and db.has_peers and is_isolated(cluster):
            withdraw(db, is_isolated=True)
        raise FleetError(error)
    db.members = cluster["nodes"]
    if db.is_single and db.members[0]["up"]["status"] != "ok":  # as release 0.4.0 may have left it
        set_mode(db, "disabled")
    if db.is_single:
        outage.end(db.fleet)
    db.admitted = db.is_single
    db.is_nolb = False


def compare_node(db: CloudantDb) -> None:
    """Compare what can be seen in maintenance mode, and fail on a difference that is not accepted."""
    db.observe_data("compared")
    differences = unaccepted(db.baseline, db.node, db.fleet.accept)
    # After a rollback, changed views are reported only once the node serves again, by verify_cluster.
    only_views_differ = all(difference["id"] == "views-changed" for difference in differences)
    if db.upgrading or not only_views_differ:
        _fail_on_differences(db, differences)
    if not db.is_couchdb:
        _observe_service(db)
        _reject_changed_service(db)


def compare_service(db: CloudantDb) -> None:
    """Require the same service, and the last missed writes, before the load balancers send the node any clients."""
    if not db.is_couchdb:
        return
    if not db.is_open:
        enter_nolb(db)
    try:
        _observe_service(db)
    except FleetError:
        if db.is_nolb:
            mark_unverified(db)
            withdraw(db)
        raise
    _reject_changed_service(db)
    if db.is_nolb:
        with _withdrawn_on_failure(db):
            catch_up(db)


@contextmanager
def _withdrawn_on_failure(db: CloudantDb) -> Iterator[None]:
    """Keep a node that does not catch up from answering its peers' reads."""
    try:
        yield
    except FleetError:
        withdraw(db)
        raise


def _fail_on_differences(db: CloudantDb, differences: Sequence[Facts]) -> None:
    if differences:
        messages = [difference["message"] for difference in differences]
        db.fleet.fingerprint = {"level": "copies", "differences": messages}
        db.fleet.acceptable += [difference["id"] for difference in differences]
        _reject(db, difference_message(differences))


def _reject(db: CloudantDb, problem: str) -> NoReturn:
    """Mark the node as unverified, withdraw it, and fail."""
    mark_unverified(db)
    withdraw(db)
    raise FleetError(problem)


def _observe_service(db: CloudantDb, clients: Result | None = None) -> None:
    """Compare the service with its baseline. The result becomes fleet_service."""
    fleet = db.fleet
    fleet.service = {}  # an earlier comparison must not stand for one that fails to run
    fleet.service = db.observe_service(
        "compared",
        fleet.backup_dir,
        accept=fleet.accept,
        clients=clients,
        restarted=fleet.swap.get("outcome") in ("swapped", "restarted"),
    )


def _reject_changed_service(db: CloudantDb) -> None:
    """Fail on an objection. A node without peers keeps serving, if that is safe."""
    service = db.fleet.service
    if not service["objection"]:
        return
    if db.is_single and may_answer(service["findings"]):
        mark_unverified(db)
        raise FleetError(service["objection"])
    _reject(db, service["objection"])


def catch_up(db: CloudantDb) -> None:
    """Wait until the node's replicas have caught up, or set the fact polls, which leaves that to poll_shards.yml."""
    db.sync = {}
    db.polling_since = time.time()
    db.round_seconds = None
    db.polls = False
    if not db.baseline["replicated"]:
        return
    if exposes_shards({"nodes": db.members}):
        sync_over_http(db, db.members[0]["name"])
    else:
        # Before 3.0, shards are exposed only on each node's loopback interface, so the tasks read them there.
        db.polls = True


def sync_over_http(db: CloudantDb, name: str) -> None:
    """Wait until the replicas of the node with this Erlang name have caught up."""
    options = {"nodes": db.node["nodes"], "node": name, "interval": 0.2, "stall_timeout": db.sync_limit}
    db.sync = db.api_client.call("cloudant_sync", **options, **db.api_options)


def catch_up_unverified(db: CloudantDb, name: str) -> None:
    """Wait in the mode nolb for the last missed writes of a node that returns without a comparison."""
    enter_nolb(db)
    with _withdrawn_on_failure(db):
        sync_over_http(db, name)


def read_checkpoints(db: CloudantDb) -> Facts:
    """Return the shard checkpoints of the member to which the task is delegated."""
    _name, member = db.variables["item"]
    # The certificate is issued for the node's name, and the server may not listen on loopback.
    host = None
    if db.ssl or db.local_address["host"] != "127.0.0.1":
        host = member["host"]
    return db.host.attempt(
        CLOUDANT_COPIES_INFO,
        host=host,
        port=member["port"],
        node_local_port=db.local_address.get("node_local_port"),
        ssl=db.ssl,
        name=member.get("name"),
        **db.login_options,
    )


def compare_checkpoints(db: CloudantDb) -> None:
    """Check that the writes before this round have arrived, and otherwise wait for the next poll.

    Fails if the replicas cannot be compared, or have made no progress for cloudant_db_sync_limit seconds.
    """
    current = db.variables["__cloudant_db_checkpoints"]["results"]
    waited = time.time() - db.polling_since
    with _withdrawn_on_failure(db):
        _compare_poll(db, current, waited)
        duration = waited - db.round_start
        if db.sync["in_sync"] and not db.is_nolb and needs_another_round(duration, db.round_seconds):
            db.round_seconds = duration
            db.sync = {}
            _compare_poll(db, current, waited)
    db.polls = not db.sync["in_sync"]
    if db.polls:
        seconds = max(MIN_POLL_SECONDS, int(waited / POLL_BACKOFF_DIVISOR))
        pairs = db.sync["pairs"]
        console.show(f"{db.host.name}  sync: {pairs['done']}/{pairs['total']} replica pairs, next poll in {seconds} s")
        time.sleep(seconds)


def _compare_poll(db: CloudantDb, current: list[Facts], waited: float) -> None:
    """Set the fact sync. If that is empty, this poll begins a round and sets its goals."""
    if not db.sync:
        db.round_start = waited
        db.sync_goals = {}
    goals = {database: dict(sequences) for database, sequences in db.sync_goals.items()}
    sync = compared(current, current, subject=db.members[0]["name"], previous=db.sync, waited=waited, goals=goals)
    db.sync_goals = goals
    db.sync = sync
    if "msg" in sync:
        raise FleetError(sync_error(sync, db.sync_limit))
    if not sync["in_sync"] and sync["stalled"] >= db.sync_limit:
        raise FleetError(sync_error(sync, db.sync_limit))


def apply_missed_security(db: CloudantDb) -> None:
    """Give the node the _security changes that it missed, if it has replicated shards and its API exposes them."""
    db.missed_security = {}
    if db.baseline["replicated"] and exposes_shards({"nodes": db.members[:1]}):
        db.missed_security = sync_missed_security(db)


def require_same_security(db: CloudantDb) -> None:
    """Require that the node's _security objects agree with its peers', where its maintenance record cannot be read."""
    differing = [difference["database"] for difference in db.compare_security()["differences"]]
    if not differing:
        return
    # It is unknown which were disputed before the node left. Its object may be the newer one, so only CouchDB's own
    # repair by majority may replace it.
    remaining = _sync_security(db, wait=db.maintenance_wait, disputed=differing)["differences"]
    if remaining and "security-changed" not in db.fleet.accept:
        db.fleet.acceptable += ["security-changed"]
        raise FleetError(difference_message(remaining))


def sync_missed_security(db: CloudantDb) -> SecuritySync:
    """Copy _security from the peers, except for databases whose replicas disagreed before the node left."""
    disputed_in_earlier_run = db.node["resume"].get("disputed", ())
    return _sync_security(db, wait=0, disputed=[*db.disputed, *disputed_in_earlier_run])


def _sync_security(db: CloudantDb, wait: int, disputed: list[str] | None = None) -> SecuritySync:
    options = {"nodes": db.node["nodes"], "wait": wait, "disputed": disputed}
    return db.api_client.call(CLOUDANT_SECURITY_SYNC, **options, **db.api_options)


def verify_cluster(db: CloudantDb) -> None:
    """Check the cluster, _security and the service with the node back in service, and set fleet_fingerprint."""
    fleet = db.fleet
    is_replicated = db.baseline["replicated"]
    _record_return(db)
    if db.is_couchdb:
        forget_outage(db)
    settle_config(db, db.next_version)
    cluster = db.query_cluster(db.record["names"])
    require_no_blockers(fleet, of_cluster(cluster))

    security: SecuritySync = {}
    if is_replicated:
        # Repeated in service, where waiting for clients that are changing _security costs no downtime.
        security = _sync_security(db, wait=db.maintenance_wait)
    differences = unaccepted(db.baseline, db.node, fleet.accept) + unaccepted(security, db.node, fleet.accept)
    _fail_on_differences(db, differences)
    if not db.is_couchdb:  # Cloudant Local has no earlier call on the node that could carry this one
        forget_outage(db)
    _compare_service_with_clients(db)
    record_accepted_loss(db)

    pairs = db.sync["pairs"]["total"] if is_replicated else 0
    fleet.fingerprint = fingerprint(db.baseline, [db.missed_security, security], cluster, pairs)
    if db.baseline["notes"]:
        fleet.findings += [not_checked("the results of every view", some(db.baseline["notes"]))]
    db.unverified = False
    if objection(fleet.fingerprint, fleet.accept):  # a partial comparison stays open for the next run
        mark_unverified(db)


def record_accepted_loss(db: CloudantDb) -> None:
    """Tell a cleanup that the full backup from before the change may be the last copy of some documents."""
    differences = db.baseline.get("differences", ())
    losses = [difference["message"] for difference in differences if difference["id"] == "data-missing"]
    if losses:
        db.host.write_json(f"{db.fleet.backup_dir}/accepted.json", {"differences": losses})


def _record_return(db: CloudantDb) -> None:
    """Note that the node is back in the load balancers."""
    db.returned_at = time.time()
    # Without these two, a failed check no longer withdraws the node.
    db.admitted = False
    db.is_nolb = False
    outage.end(db.fleet)
    if db.fleet.safe_state:
        set_safe_state(db, IN_SERVICE)


def _compare_service_with_clients(db: CloudantDb) -> None:
    """Compare the service again, now that it has clients, and fail on an objection."""
    _observe_service(db, clients=db.survey_options)
    # For Cloudant Local, this is the first comparison that includes reads, so an objection withdraws the node.
    db.admitted = not db.is_couchdb
    _reject_changed_service(db)
    db.admitted = False
