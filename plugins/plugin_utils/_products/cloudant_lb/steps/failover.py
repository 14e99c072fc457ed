# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a balancer out of service, and returns it once it is verified.

The out-of-service record (the mark) is written on the node first, so that a later run can finish what this one began.
The tasks then stop keepalived, because a lower priority would need an edit of its configuration, and has no effect with
nopreempt. The change goes on only if exactly one peer holds the virtual address, and that address responds. keepalived
starts again only after the balancer responds, has the same servers up, and gives the same service. Where the servers or
the service cannot be compared, a "not checked" note says so.

There is no failover if preflight found no serving peer, or if an automatic rollback finds none. An automatic rollback
also continues after a failover that failed. A peer that does not report its addresses may hold the address unseen.
"""

from __future__ import annotations

import os
import shlex

from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from ...._node import outage, restart
from ...._node.gates import fail_on, poll
from ...._records import Facts, Result
from ...._records.balancer import HttpInfo, HttpWatch
from ...._steps.errors import ModuleError, reason
from ...._steps.modules import HTTP_INFO, HTTP_WATCH, NODE_JOURNAL, NODE_SERVICE
from .. import peers, records
from ..detection import start_error
from ..preflight import is_success, last_balancer
from ..scope import Balancer
from .inspection import LIST_ADDRESSES, query_balancers, read_statistics

CHECK_PEERS = "check keepalived on the others and run again"


def _await_response(lb: Balancer, url: str, timeout: int, retries: int) -> HttpInfo:
    """Request a URL until it returns 2xx, and return the last response. timeout is that of one request."""

    def error_of(response: HttpInfo) -> str:
        return "" if is_success(response) else reason(response)

    return poll(lb.host, lambda: lb.request(HTTP_INFO, url, timeout=timeout), error_of, retries)


def start_watch(lb: Balancer) -> None:
    """Begin to measure the downtime of the virtual address. A failed measurement is reported, but fails nothing."""
    if lb.virtual_url:
        _watch(lb, "started")


def stop_watch(lb: Balancer) -> None:
    """End the measurement, and add its result to the downtime and to the swap's notes."""
    if not lb.virtual_url:
        return
    result = _watch(lb, "stopped")
    outage.add_watch(lb.fleet, result)
    if lb.fleet.swap:
        lb.fleet.swap = records.watched(lb.fleet.swap, result)


def _watch(lb: Balancer, state: str) -> HttpWatch:
    run = lb.fleet.run
    path = f"{os.path.expanduser(run.settings['cache_dir'])}/watch/{run.id}-{lb.host.name}.json"
    return lb.request(HTTP_WATCH, lb.virtual_url, state=state, path=path)


def mark_out_of_service(lb: Balancer) -> None:
    """Require that a peer still serves, and write the out-of-service record."""
    fleet = lb.fleet
    query_balancers(lb)
    has_serving_peer = bool(peers.serving(lb.peer_states))
    is_automatic_rollback = bool(fleet.failure)
    if not has_serving_peer and not lb.alone and not is_automatic_rollback:
        (blocker,) = last_balancer(lb.states)
        raise FleetError(
            f"No other balancer serves any more: {blocker['message']}",
            remedy="bring another one up and run again. This one serves as before",
        )
    if not lb.mark:  # The failover restarts HAProxy, so a run that finds the record keeps the baseline.
        _record_baseline(lb)
    if is_automatic_rollback and not has_serving_peer:  # It then runs without a failover.
        lb.mark = {**lb.mark, "keepalived": False}
    fleet.record_open("cloudant_lb", lb.mark)
    _note_in_journal(lb)
    lb.is_out = lb.mark["keepalived"]


def _record_baseline(lb: Balancer) -> None:
    """Record the service on the node, and the servers and the virtual address in the fact mark."""
    fleet = lb.fleet
    planned = fleet.plan_node
    error = lb.own_state["error"]
    # Only an upgrade is refused: a rollback may be the cure for statistics that fail.
    if error and fleet.is_forward and not fleet.failure:
        problem = f"The servers behind this balancer cannot be recorded: {error}"
        raise FleetError(problem, remedy="fix that and run again. The balancer serves as before")
    _observe_service(lb, "recorded", fleet.backup_dir)
    change = {
        "id": planned["backup_id"],
        "source": planned["from"],
        "target": planned["to"],
        "installer": fleet.installer,
    }
    mark = records.mark(lb.own_state, lb.alone, change)
    mark["backup_id"] = planned["backup_id"]
    if fleet.direction == "restart":
        mark.update(records.servers_after_restart(lb.own_state, lb.node["edited"].get("servers", [])))
    if error:
        mark["lacks_servers"] = True
    lb.mark = mark


def _note_in_journal(lb: Balancer) -> None:
    fleet = lb.fleet
    detail = "out of service"
    if lb.mark["keepalived"]:
        remedy = "the same command" if fleet.direction == "restart" else "the same command or recover"
        detail += f", keepalived is stopped: {remedy} starts it again"
    event = {"phase": fleet.phase_entered, "state": "note", "detail": detail, "data": lb.mark}
    lb.host.call(NODE_JOURNAL, state_dir=fleet.state_dir, run_id=fleet.run.id, **event)


def stop_haproxy(lb: Balancer) -> None:
    lb.host.call("ansible.builtin.service", name=lb.service, state="stopped")


def wait_for_failover(lb: Balancer) -> None:
    """Require that the virtual address responds while this balancer is stopped."""
    url = lb.virtual_url
    response = _await_response(lb, url, timeout=2, retries=lb.failover_timeout)
    if not is_success(response):
        problem = f"With keepalived and HAProxy stopped here, {url} does not respond: {response['msg']}"
        raise FleetError(problem, "another balancer that takes over", CHECK_PEERS)


def require_failover(lb: Balancer) -> None:
    """Require that exactly one balancer holds the virtual address, and that it is not this one."""
    query_balancers(lb)
    if lb.own_state["holds"] is None:
        raise FleetError("With keepalived stopped here, this node did not report its addresses", remedy="run again")
    holders = peers.holders(lb.states)
    if len(holders) != 1 or holders == [lb.host.name]:
        problem = f"With keepalived stopped here, the virtual address is held by {peers.holder_names(lb.states)}"
        raise FleetError(problem, "exactly one other balancer", CHECK_PEERS)


def start_service(lb: Balancer) -> None:
    """Start HAProxy, or fail with its latest alerts."""
    result = lb.host.attempt("ansible.builtin.service", name=lb.service, state="started")
    if result.get("failed"):
        # Only the alerts leave the node: logged URLs may contain credentials, and -vvv shows a command's output.
        journal = f"journalctl --no-pager --output=cat --since=-2min --unit {shlex.quote(lb.service)}"
        alerts = lb.host.shell(f"{journal} | grep -aF '[ALERT]'")
        raise FleetError(f"HAProxy did not start: {start_error(alerts, result)}")


def start_haproxy(lb: Balancer) -> None:
    """Start HAProxy, and require the servers of the out-of-service record."""
    start_service(lb)
    verify_backends(lb, lb.mark)


def verify_backends(lb: Balancer, before: Facts) -> None:
    """Require that the balancer responds, and that the same backend servers are up as before."""

    def query_servers() -> Result:
        statistics = read_statistics(lb, lb.stats_url, lb.stats_user, lb.stats_password, lb.stats_backend)
        return dict(peers.backend_servers(statistics))

    def describe_differences(servers: Facts) -> str:
        return "; ".join(peers.server_differences(before, servers))

    response = _await_response(lb, lb.url, timeout=5, retries=lb.ready_timeout)
    if not is_success(response):
        raise ModuleError(response)
    if before.get("lacks_servers"):
        # Without recorded servers, one that is up is enough, and the balancer is compared with itself.
        before = poll(lb.host, query_servers, _why_unusable, lb.ready_timeout)
        if problem := _why_unusable(before):
            raise _backends_error(problem)
        cause = "its statistics did not respond before the rollback"
        lb.fleet.findings += [not_checked("whether the balancer has the same servers", cause)]
    now = poll(lb.host, query_servers, describe_differences, lb.ready_timeout)
    comparison = records.compared(before, now)
    lb.fleet.fingerprint = comparison
    if comparison["differences"]:
        raise _backends_error(comparison["sentence"])


def _backends_error(problem: str) -> FleetError:
    return FleetError(f"Through this balancer: {problem}. It gets no traffic until that is fixed")


def _why_unusable(state: Facts) -> str:
    if state["error"]:
        return str(state["error"])
    if not state["up"]:
        return "no server is up"
    return ""


def compare_service(lb: Balancer) -> None:
    """Require the same service as before the failover, or note why that cannot be checked."""
    fleet = lb.fleet
    if fleet.swap:
        _observe_service(lb, "compared", fleet.backup_dir)
        return
    # The failover restarts HAProxy, so the service can differ without a new version.
    question = "whether the restarted balancer gives the same service"
    backup_id = lb.mark.get("backup_id") or fleet.plan_node["backup_id"]  # version 0.3.0 did not record it
    if not backup_id:
        fleet.findings += [not_checked(question, "the interrupted run did not record where its baseline is")]
    elif lb.mark["keepalived"] and not is_success(lb.request(HTTP_INFO, lb.virtual_url, timeout=1)):
        fleet.findings += [not_checked(question, "no peer was serving, so it took the virtual address back at once")]
    else:
        _observe_service(lb, "compared", fleet.backup_dir_of(backup_id))


def _observe_service(lb: Balancer, state: str, backup_dir: str) -> None:
    """Record or compare the service, and fail on an objection."""
    lb.fleet.service = lb.host.call(
        NODE_SERVICE,
        state=state,
        **lb.service_options,
        **restart.baseline_options(lb.fleet),
        backup_dir=backup_dir,
        restarted=state == "compared",  # by the failover, at least
        accept=lb.fleet.accept,
    )
    fail_on(lb.fleet.service.get("objection"))


def wait_for_failback(lb: Balancer) -> None:
    """Wait until this balancer holds the virtual address exactly if it did before. A timeout is no failure."""
    lb.is_out = False
    if not lb.virtual_url:
        return
    virtual = peers.addresses_of(lb.virtual_url)

    def list_addresses() -> Result:
        return lb.host.attempt("ansible.builtin.command", argv=LIST_ADDRESSES)

    def error_of(listing: Result) -> str:
        if peers.holds(listing, virtual) == lb.mark["held"]:
            return ""
        return "The virtual address has not failed back"

    # The result does not count: with nopreempt, the address stays at the peer.
    poll(lb.host, list_addresses, error_of, lb.failover_timeout)


def mark_in_service(lb: Balancer) -> None:
    """Remove the out-of-service record, once exactly one balancer holds the virtual address, if there is one."""
    query_balancers(lb)
    if lb.virtual_url:
        _require_one_holder(lb)
    lb.fleet.record_open("cloudant_lb", {})
    lb.fleet.safe_state = ""


def _require_one_holder(lb: Balancer) -> None:
    if len(peers.holders(lb.states)) != 1:
        problem = f"The virtual address is held by {peers.holder_names(lb.states)}"
        raise FleetError(problem, "exactly one balancer", "check keepalived")
    silent = [state["name"] for state in lb.states if state["holds"] is None]
    if silent:
        question = "whether a second balancer holds the virtual address"
        lb.fleet.findings += [not_checked(question, f"{', '.join(silent)} did not report its addresses")]
