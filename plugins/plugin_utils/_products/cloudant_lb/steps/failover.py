# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a balancer out of service, and returns it once it is verified.

keepalived is stopped, because a lower priority would need an edit of its configuration, and has no effect with nopreempt.
"""

from __future__ import annotations

import os
import shlex

from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from ...._node import outage
from ...._node.gates import fail_on, poll
from ...._records import Facts, Result
from ...._steps.errors import ModuleError, reason
from .. import peers, records
from ..detection import start_error
from ..preflight import is_success, last_balancer
from ..scope import Balancer
from .inspection import LIST_ADDRESSES, query_balancers, read_statistics

CHECK_PEERS = "check keepalived on the others and run again"


def _await_response(lb: Balancer, url: str, timeout: int, retries: int) -> Result:
    def error_of(response: Result) -> str:
        return "" if is_success(response) else reason(response)

    return poll(lb.host, lambda: lb.request("http_info", url, timeout=timeout), error_of, retries)


def start_watch(lb: Balancer) -> None:
    """A failed measurement is reported, but does not fail the change."""
    _watch(lb, "started")


def stop_watch(lb: Balancer) -> None:
    result = _watch(lb, "stopped")
    outage.add_watch(lb.fleet, result)
    if lb.fleet.swap:
        lb.fleet.swap = records.watched(lb.fleet.swap, result)


def _watch(lb: Balancer, state: str) -> Result:
    run = lb.fleet.run
    path = f"{os.path.expanduser(run.settings['cache_dir'])}/watch/{run.id}-{lb.host.name}.json"
    return lb.request("http_watch", lb.virtual_url, state=state, path=path) if lb.virtual_url else {"skipped": True}


def mark_out_of_service(lb: Balancer) -> None:
    fleet, entry = lb.fleet, lb.fleet.plan_node
    query_balancers(lb)
    peer_serves = peers.serving(lb.states[1:])
    if not lb.alone and not fleet.failure and not peer_serves:
        raise FleetError(
            f"No other balancer serves any more: {last_balancer(lb.states)[0]['message']}",
            remedy="bring another one up and run again. This one serves as before",
        )
    if not lb.mark:  # The failover restarts HAProxy, so a run that finds the record keeps the baseline.
        # A rollback may be the cure for statistics that fail.
        if lb.states[0]["error"] and fleet.direction == "upgrade" and not fleet.failure:
            problem = f"The servers behind this balancer cannot be recorded: {lb.states[0]['error']}"
            raise FleetError(problem, remedy="fix that and run again. The balancer serves as before")
        _observe_service(lb, "recorded", fleet.backup_dir)
        change = {
            "id": entry["backup_id"],
            "source": entry["from"],
            "target": entry["to"],
            "installer": fleet.installer,
        }
        lb.mark = {**records.mark(lb.states[0], lb.alone, change), "backup_id": entry["backup_id"]}
        if lb.states[0]["error"]:
            lb.mark = {**lb.mark, "lacks_servers": True}
    if fleet.failure and not peer_serves:  # An automatic rollback then runs without a failover.
        lb.mark = {**lb.mark, "keepalived": False}
    fleet.record_open("cloudant_lb", lb.mark)
    hint = ", keepalived is stopped: the same command or recover starts it again" if lb.mark["keepalived"] else ""
    event = {"phase": fleet.phase_entered, "state": "note", "detail": f"out of service{hint}", "data": lb.mark}
    lb.host.call("node_journal", state_dir=fleet.state_dir, run_id=fleet.run.id, **event)
    lb.is_out = lb.mark["keepalived"]


def wait_for_failover(lb: Balancer) -> None:
    url = lb.virtual_url
    response = _await_response(lb, url, 2, lb.failover_timeout)
    if not is_success(response):
        problem = f"With keepalived and HAProxy stopped here, {url} does not respond: {response['msg']}"
        raise FleetError(problem, "another balancer that takes over", CHECK_PEERS)


def require_failover(lb: Balancer) -> None:
    query_balancers(lb)
    if lb.states[0]["holds"] is None:
        raise FleetError("With keepalived stopped here, this node did not report its addresses", remedy="run again")
    holders = peers.holders(lb.states)
    if len(holders) != 1 or holders == [lb.host.name]:
        problem = f"With keepalived stopped here, the virtual address is held by {peers.holder_names(lb.states)}"
        raise FleetError(problem, "exactly one other balancer", CHECK_PEERS)


def start_service(lb: Balancer) -> None:
    result = lb.host.attempt("ansible.builtin.service", name=lb.service, state="started")
    if result.get("failed"):
        # Only the alerts leave the node: logged URLs may contain credentials, and -vvv shows a command's output.
        journal = f"journalctl --no-pager --output=cat --since=-2min --unit {shlex.quote(lb.service)}"
        alerts = lb.host.shell(f"{journal} | grep -aF '[ALERT]'")
        raise FleetError(f"HAProxy did not start: {start_error(alerts, result)}")


def start_haproxy(lb: Balancer) -> None:
    start_service(lb)
    verify_backends(lb, lb.mark)


def verify_backends(lb: Balancer, before: Facts) -> None:
    """Require that the balancer responds, and that the same backend servers are up as before."""

    def own_state() -> Result:
        statistics = read_statistics(lb, lb.stats_url, lb.stats_user, lb.stats_password, lb.stats_backend)
        return peers.backend_servers(statistics)

    response = _await_response(lb, lb.url, 5, lb.ready_timeout)
    if not is_success(response):
        raise ModuleError(response)
    if before.get("lacks_servers"):
        before = poll(lb.host, own_state, _why_unusable, lb.ready_timeout)
        if problem := _why_unusable(before):
            raise _backends_error(problem)
        cause = "its statistics did not respond before the rollback"
        lb.fleet.findings += [not_checked("whether the balancer has the same servers", cause)]
    now = poll(lb.host, own_state, lambda now: "; ".join(peers.server_differences(before, now)), lb.ready_timeout)
    lb.fleet.fingerprint = found = records.compared(before, now)
    if found["differences"]:
        raise _backends_error(found["sentence"])


def _backends_error(problem: str) -> FleetError:
    return FleetError(f"Through this balancer: {problem}. It gets no traffic until that is fixed")


def _why_unusable(state: Facts) -> str:
    if state["error"]:
        return str(state["error"])
    if not state["up"]:
        return "no server is up"
    return ""


def compare_service(lb: Balancer) -> None:
    """Require the same service as before the failover. That restarts HAProxy, so it can differ without a new version."""
    fleet = lb.fleet
    if fleet.swap:
        _observe_service(lb, "compared", fleet.backup_dir)
        return
    question = "whether the restarted balancer gives the same service"
    backup_id = lb.mark.get("backup_id") or fleet.plan_node["backup_id"]  # version 0.3.0 did not record it
    if not backup_id:
        fleet.findings += [not_checked(question, "the interrupted run did not record where its baseline is")]
    elif lb.mark["keepalived"] and not is_success(lb.request("http_info", lb.virtual_url, timeout=1)):
        fleet.findings += [not_checked(question, "no peer was serving, so it took the virtual address back at once")]
    else:
        _observe_service(lb, "compared", fleet.backup_dir_of(backup_id))


def _observe_service(lb: Balancer, state: str, backup_dir: str) -> None:
    lb.fleet.service = lb.host.call(
        "node_service",
        state=state,
        product="haproxy",
        service=lb.service,
        program=lb.program,
        config=lb.config,
        url=lb.endpoint["stats_url"] or None,
        ca_path=lb.ca_path or None,
        timeout=5,
        backup_dir=backup_dir,
        restarted=state == "compared",  # by the failover, at least
        accept=lb.fleet.accept,
    )
    fail_on(lb.fleet.service.get("objection"))


def wait_for_failback(lb: Balancer) -> None:
    """With nopreempt the address stays at the peer, which is no failure."""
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

    poll(lb.host, list_addresses, error_of, lb.failover_timeout)


def mark_in_service(lb: Balancer) -> None:
    query_balancers(lb)
    if lb.virtual_url and len(peers.holders(lb.states)) != 1:
        problem = f"The virtual address is held by {peers.holder_names(lb.states)}"
        raise FleetError(problem, "exactly one balancer", "check keepalived")
    if lb.virtual_url and (silent := [state["name"] for state in lb.states if state["holds"] is None]):
        question = "whether a second balancer holds the virtual address"
        lb.fleet.findings += [not_checked(question, f"{', '.join(silent)} did not report its addresses")]
    lb.fleet.record_open("cloudant_lb", {})
    lb.fleet.safe_state = ""
