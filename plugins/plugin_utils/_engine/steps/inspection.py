# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps before and after a product's detection and preflight. None changes the node.

connect probes the node through a shell, and decides its role and container. The role's detect and preflight then set
their findings, and finish_preflight adds those that are common to all products. Whatever keeps a check from running
must not count as a pass: a failed task or an unfinished hook is an error finding, and a node that does not answer the
probe is recorded as unreachable. The planner, not these steps, refuses the run.
"""

from __future__ import annotations

import shlex
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ....module_utils._errors import FleetError
from ....module_utils._host.outstanding import CHANGE
from ....module_utils._product_names import ALL, product_of
from ..._ansible import console
from ..._ansible.raw import NoResultError
from ..._inputs.products import hosts_of
from ..._inputs.values import as_list
from ..._node import downgrade, live_process, lock_commands
from ..._node.checks import blocker_messages, of_signatures, without_restart_advice
from ..._node.fleet import Fleet
from ..._node.installation import of_conffiles, of_repositories
from ..._node.sources import PLATFORM_PROBE, downgrade_package_of, packages_of
from ..._node.state import with_state
from ..._records import Facts, Result
from ..._records.node import LockResult
from ..._records.run import CheckedPeer, Peer
from ..._steps.errors import hook_reason, inspection_finding, reason, variable_error
from ..._steps.modules import NODE_INFO, NODE_LOCK
from ..absence import Found, is_left_out
from ..detection import detected, machine
from ..hook_findings import hook_failure, read_findings
from ..hooks import succeeded
from ..packages import moves
from ..peers import lagging_findings, peer_findings, peer_gate, peers_to_check, unreadable_findings
from ..restore import undo
from . import container, earlier_runs, handback, host_checks, pulse, review, selection
from .journal import announce
from .restart import check_start, check_unfinished_changes

NEVER_EXPIRES = 1_000_000_000
"""A ttl that reports a peer's expired lock too. judge_peers ignores that, unless its run was changing the peer."""
PROBE = (
    # Cloned virtual machines share their machine-id, so the boot id is used. Containers share that with their host, so
    # the root inode is added.
    'echo "machine=$(cat /proc/sys/kernel/random/boot_id):$(stat -c %d:%i /)"; '
    f"{PLATFORM_PROBE}; "
    "test ! -e {0}/lock || echo locked; test ! -e {0}/hooks-pending || echo hooks-pending"
    "; ! grep -qs undrained {0}/hooks-pending || echo undrained"
)
_HOOK_UNFINISHED = hook_failure("The preflight hook did not finish: it lost a connection, or ended the play")


def connect(fleet: Fleet) -> None:
    """Identify the machine and its product, and select its packages, hooks and peers."""
    found = Found(fleet.host)
    found.reset()
    selection.Servers(fleet.host).reset()
    review.bind_to_saved_plan(fleet)
    run_start = fleet.run.start
    probe_result = probe_node(fleet)
    probe = probe_result["stdout"]
    fleet.machine = machine(probe_result)
    fleet.journal_size = lock_commands.journal_size(probe)
    packages_read = fleet.run.packages_read["results"]
    if fleet.direction == "rollback":
        fleet.downgrade_package = downgrade_package_of(packages_read, fleet.request, probe)
    else:
        fleet.packages = packages_of(packages_read, fleet.request, probe)
    fleet.peers = run_start["peers"].get(fleet.host.name, [])
    hooks = dict(run_start["hooks"].get(fleet.host.name, {}))
    fleet.preflight_tasks = hooks.pop("preflight", "")
    fleet.hook_files = hooks
    found.hooks = "hooks-pending" in probe and "undrained" not in probe
    fleet.hooks_pending = "hooks-pending" in probe and bool(fleet.hook_files)

    if not probe:
        fleet.unreachable = reason(probe_result)
        selection.check_remote(fleet)
        return
    lock: LockResult = {}
    if "locked" in probe:
        lock = _test_takeover(fleet)
    if "reason" in lock:
        _stay_away(fleet, lock)
        return
    announce(fleet, "preflight", "started")
    try:
        selection.select_server(fleet)
        earlier_runs.read_latest_upgrade(fleet)
    except AnsibleConnectionFailure as error:  # as a finding, it reaches the plan
        raise FleetError(str(error)) from error
    selection.require_own_lock(fleet.product, lock, fleet.break_lock)


def probe_node(fleet: Fleet) -> Result:
    """Run PROBE on the node. Without a login, the result has msg and no output."""
    commands = [PROBE.format(shlex.quote(fleet.state_dir)), lock_commands.measure_journal(fleet.state_dir)]
    try:
        return fleet.host.shell("; ".join(commands))
    except (AnsibleConnectionFailure, NoResultError) as error:
        return {"msg": str(error), "stdout": ""}


def _test_takeover(fleet: Fleet) -> LockResult:
    """Return the result of node_lock for another run's lock. It has a reason unless that lock is stale."""
    lock = _test_lock(fleet)
    if fleet.direction == "recover" and pulse.of(lock) and lock["at_risk"]:
        console.show(f"{fleet.host.name}  checking for up to a minute whether run {lock['held_by']['run_id']} is alive")
        Found(fleet.host).lock_age = pulse.silence(lock, lambda: _test_lock(fleet))
        lock = _test_lock(fleet)
    return lock


def _stay_away(fleet: Fleet, lock: LockResult) -> None:
    """Add the finding that keeps this run away from a node that another run has locked."""
    found = Found(fleet.host)
    is_recovery = fleet.direction == "recover"
    if CHANGE in lock.get("left_out", ()):
        found.out = True
    if is_recovery and pulse.of(lock) and not lock["at_risk"] and not lock["unfinished"]:
        message = f"Left alone: run {lock['held_by']['run_id']} has locked it, but is not changing it"
        fleet.findings = [{**inspection_finding(lock), "severity": "info", "message": message}]
        fleet.outcome = {"status": "later", "phase": "gate", "reason": message}
        found.out = False
    else:
        fleet.findings = [inspection_finding(lock)]
        announce(fleet, "preflight", "failed", detected(fleet.node, fleet.findings))


def _test_lock(fleet: Fleet) -> LockResult:
    """Return the result of node_lock, without taking the lock."""
    # A migration takes its target from the new cluster.
    has_target = fleet.direction == "upgrade" and not moves(fleet.path)
    target = fleet.target_version if has_target else ""
    return fleet.host.dry_run.attempt(
        NODE_LOCK,
        state_dir=fleet.state_dir,
        run_id=fleet.run.id,
        target=target or None,
        break_lock=fleet.break_lock,
        ttl=Found(fleet.host).lock_age or None,
    )


def select_peers(fleet: Fleet) -> None:
    """Select the other nodes that must be idle and healthy: in preflight, and again before the node's change."""
    if fleet.entered:
        soaked = []
        if fleet.run.wave_timing["soak"]:
            hostvars = fleet.host.hostvars
            soaked = [name for name in fleet.plan_node["after"] if _is_unwatched(hostvars[name])]
        peers = peers_to_check(fleet.peers, soaked)
    else:
        peers = fleet.peers
    checked_peers = []
    fleet.unreadable_peers = []
    for peer in peers:
        if "unreadable" in peer:
            fleet.unreadable_peers += [peer]
            continue
        try:
            checked_peers.append(_with_options(fleet, peer))
        except AnsibleError as error:
            fleet.unreadable_peers += [{**peer, "unreadable": variable_error(error)}]
    fleet.checked_peers = [peer for peer in checked_peers if peer["is_listed"] or not _has_other_product(fleet, peer)]


def _with_options(fleet: Fleet, peer: Peer) -> CheckedPeer:
    name = peer["name"]
    product = fleet.product
    is_in_run = peer not in fleet.peers
    if is_in_run:  # an earlier node, which may have another product
        product = product_of(fleet.host.hostvars[name].get("fleet_role"))
    is_declared = name in as_list(fleet.request.get("cluster_members"))
    is_listed = is_in_run or is_declared or name in hosts_of(product, fleet.variables)
    return {**peer, **selection.node_info_options(fleet, name), "server": product, "is_listed": is_listed}


def _has_other_product(fleet: Fleet, peer: CheckedPeer) -> bool:
    """Return whether a host that shares the node's fleet_cluster is known as one of other products."""
    own_group = hosts_of(fleet.product, fleet.variables)
    if fleet.host.name not in own_group:  # the inventory has its own names for this product's groups
        return False
    return any(peer["name"] in hosts_of(product, fleet.variables) for product in ALL)


def _is_unwatched(facts: Facts) -> bool:
    """Return whether a node has the new version but gets no health checks, as when an earlier run upgraded it."""
    is_skipped = facts.get("fleet_plan_node") and not succeeded(facts["fleet_outcome"])
    return not is_skipped and not facts.get("fleet_is_watched")


def read_peer_lock(fleet: Fleet) -> Facts:
    """Return a test of the lock of the peer to which the task is delegated."""
    peer: CheckedPeer = fleet.variables["item"]
    return fleet.host.dry_run.attempt(
        NODE_LOCK, state_dir=peer["state_dir"], run_id=fleet.run.id, ttl=NEVER_EXPIRES, break_lock=fleet.break_lock
    )


def read_peer_state(fleet: Fleet) -> Facts:
    """Return the packages, the service and the records of the peer to which the task is delegated."""
    peer: CheckedPeer = fleet.variables["item"]
    return fleet.host.attempt(
        NODE_INFO,
        package=peer["package"],
        program=peer["program"],
        service=peer["service"],
        product=peer["product"],
        others=peer["others"],
        survey=False,
        state_dir=peer["state_dir"],
    )


def _peer_results(fleet: Fleet, name: str) -> list[Any]:
    """Return a task's result for each peer. A login that cannot be rendered may fail the task as a whole."""
    result = fleet.variables[name]
    if "results" in result:
        return list(result["results"])
    return [{**result, "item": peer} for peer in fleet.checked_peers]


def judge_peers(fleet: Fleet) -> None:
    """Judge what the tasks have read from the peers: as findings in preflight, and as a gate before the change."""
    locks = _peer_results(fleet, "__fleet_peer_locks")
    infos = _peer_results(fleet, "__fleet_peer_states")
    findings = peer_findings(locks, infos, fleet.direction)
    findings += unreadable_findings(fleet.unreadable_peers, fleet.direction)
    if fleet.entered:
        findings = review.bind_late_findings(fleet, findings)
        fleet.outcome = peer_gate(findings, fleet.accept)
    elif not _keeps_version(fleet):  # otherwise it stays in service, whatever its peers do
        fleet.findings += findings


def _keeps_version(fleet: Fleet) -> bool:
    version = fleet.node.get("version")
    if not version or not fleet.is_forward or moves(fleet.role):
        return False
    return fleet.is_at_target(version)


def find_lagging_peers(fleet: Fleet) -> None:
    """Name the members outside the run that keep an older version than its target."""
    if moves(fleet.role):
        return
    infos = _peer_results(fleet, "__fleet_peer_states")
    fleet.findings += lagging_findings(infos, [*fleet.checked_peers, *fleet.unreadable_peers], fleet.target_version)


def enter_preflight_hook(fleet: Fleet) -> None:
    """Add an error that stays unless the hook ends, because Ansible runs no rescue for a lost connection."""
    live_process.check(fleet, "during preflight")
    fleet.findings += [_HOOK_UNFINISHED]


def record_preflight_hook(fleet: Fleet) -> None:
    """Replace the error of an unfinished hook with the findings that the hook has set."""
    live_process.accept_restart(fleet)
    findings = [finding for finding in fleet.findings if finding != _HOOK_UNFINISHED]
    fleet.findings = findings + read_findings(fleet.hook_findings)


def record_preflight_hook_failure(fleet: Fleet) -> None:
    record_preflight_hook(fleet)
    result = fleet.variables["ansible_failed_result"]
    task = fleet.host.failed_task
    error = hook_reason(result, "preflight", task["name"] or task["action"], task["no_log"])
    fleet.findings += [hook_failure(error)]


def record_inspection_failure(fleet: Fleet) -> None:
    result = fleet.variables["ansible_failed_result"]
    if fleet.direction == "status":
        fleet.failure = {"reason": reason(result)}
        try:
            fleet.host.shell("true")  # in this playbook, a lost connection fails a step like any other error
        except (AnsibleError, NoResultError) as error:  # also a wrong password
            fleet.state_info = {**fleet.state_info, "unreachable": True, "msg": str(error)}
    else:
        fleet.findings += [inspection_finding(result, fleet.host.failed_task["name"])]


def finish_preflight(fleet: Fleet) -> None:
    """Add the findings that are common to all products, and announce the node's result."""
    if fleet.node:
        Found(fleet.host).out = is_left_out(fleet, handback.node_record(fleet))
    if fleet.direction == "rollback" and fleet.node:
        fleet.cleanup_record = fleet.host.slurp(f"{fleet.state_dir}/cleanup.json")
        fleet.findings += undo.rollback_findings(fleet)
    try:
        check_start(fleet)
    except (FleetError, AnsibleConnectionFailure) as error:  # as a finding, it reaches the plan
        fleet.findings += [inspection_finding({"msg": str(error)}, "Check what the next start needs")]
    findings = without_restart_advice(fleet.findings)
    fleet.findings = with_state(findings, fleet.state, fleet.direction)
    check_unfinished_changes(fleet)
    container.check(fleet)
    fleet.findings += of_conffiles(fleet.unprotected_conffiles)
    for finding in of_repositories(fleet.packages["new"]):
        if finding not in fleet.findings:  # a product may have added it earlier, to save its costly checks
            fleet.findings += [finding]
    fleet.findings += of_signatures([fleet.packages["new"], fleet.packages["old"]])
    fleet.findings += selection.notes_as_findings(fleet)
    host_checks.check(fleet)
    handback.check(fleet)
    try:
        if fleet.direction == "rollback" and fleet.node:
            downgrade.check(fleet, handback.node_record(fleet))
    except (FleetError, AnsibleConnectionFailure) as error:
        fleet.findings += [inspection_finding({"msg": str(error)}, "Check the packages of the downgrade")]
    try:
        earlier_runs.check(fleet)
    except (FleetError, AnsibleConnectionFailure) as error:
        fleet.findings += [inspection_finding({"msg": str(error)}, "Read what earlier runs did")]
    live_process.check(fleet, "during preflight")
    state = "failed" if blocker_messages(fleet.findings, fleet.accept) else "ok"
    announce(fleet, "preflight", state, detected(fleet.node, fleet.findings))
