# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Notices that the server's process ends while the run only inspects it.

Detection names the process before its first request. The engine then checks it wherever a part of the run ends or
fails, until the run itself may stop the server. A check reads /proc through the shell, because a failed or dry run has
no later module call. Only a process that has ended costs a module, which finds its successor.

The cause is unknown: a request of ours, another client, or an operator. A restart during a user's hook counts as
intended. A rollback and a repair are never blocked, because they must get past a server that crashes.
Servers outside the run are not watched.
"""

from __future__ import annotations

import posixpath
import time

from ansible.errors import AnsibleConnectionFailure

from ...module_utils._errors import FleetError
from ...module_utils._evidence import INTERRUPTED, not_checked
from ...module_utils._host.procfs import parse_stat
from .._ansible.raw import NoResultError
from .._records import Facts
from .._records.node import LiveProcess
from .._steps.modules import NODE_INFO
from .checks import finding
from .fleet import Fleet

REMEDY = (
    "check that the server serves, and find the cause in its log and the kernel's before you repeat the run."
    " If a request of this run was the cause, the next run repeats it"
)
_GONE = "process=gone"


def watch(fleet: Fleet, node: Facts) -> None:
    """Watch the server in a result of node_info, unless one is watched already or another run may restart it."""
    state = node.get("state", {})
    is_swapping = (state.get("swap") or {}).get("running")
    is_in_other_run = fleet.direction == "status" and state.get("lock")
    if not (fleet.live_process or is_swapping or is_in_other_run):
        fleet.live_process = _server_of(node)


def check(fleet: Fleet, when: str, blocks: bool = True) -> str:
    """Add a finding if the process has ended. Return the error if that stops the node, and otherwise "".

    when: such as "during preflight".
    """
    if not _has_ended(fleet):
        return ""
    return _report(fleet, _follow(fleet, when), blocks)


def check_after_wait(fleet: Fleet) -> str:
    """Like check(), for a node that got no requests since the last one. Only a server that stays down stops it."""
    if not _has_ended(fleet):
        return ""
    message = _follow(fleet, "after its checks")
    if fleet.live_process and _other_node_may_restart(fleet):
        return ""
    return _report(fleet, message, blocks=not fleet.live_process)


def expect_restart(fleet: Fleet) -> None:
    """Check for the last time, directly before the run stops the server. It is too late to refuse the node."""
    check(fleet, "before its planned stop", blocks=False)
    fleet.expects_restart = True


def accept_restart(fleet: Fleet) -> None:
    """Watch whichever process a user's hook has left."""
    if _has_ended(fleet):
        _follow(fleet, "during a hook")


def _server_of(node: Facts) -> LiveProcess:
    """Return the service's oldest process of the program, or {}. Its main process can be a wrapper."""
    for process in node.get("processes", ()):
        if process.get("service") and process.get("ticks") is not None:
            return {
                "pid": process["pid"],
                "ticks": process["ticks"],
                "package": node["package"]["name"],
                "program": posixpath.basename(process["exe"]),
                "service": node["service"]["name"],
            }
    return {}


def _has_ended(fleet: Fleet) -> bool:
    """Return whether the watched process is known to have ended. No answer is reported as a gap."""
    if not fleet.live_process or fleet.expects_restart or fleet.lock_lost:
        return False
    pid = int(fleet.live_process["pid"])
    try:
        output = fleet.host.shell(f"cat /proc/{pid}/stat || test -e /proc/{pid} || echo {_GONE}")["stdout"]
    except (AnsibleConnectionFailure, NoResultError):
        output = ""
    if _GONE in output:
        return True
    status = parse_stat(output)
    if status:
        return not status.is_alive or status.ticks != fleet.live_process["ticks"]
    gap = not_checked("whether the server kept running during the checks", f"/proc/{pid}/stat could not be read")
    if gap not in fleet.findings:
        fleet.findings += [gap]
    return False


def _follow(fleet: Fleet, when: str) -> str:
    """Watch the successor of the process that has ended, if there is one. Return what happened."""
    ended = fleet.live_process
    message = f"Process {ended['pid']} of {ended['service']} ended {when}"
    fleet.live_process = {}
    try:
        info = fleet.host.call(
            NODE_INFO,
            package=ended["package"],
            program=ended["program"],
            service=ended["service"],
            state_dir=fleet.state_dir,
            survey=False,
        )
    except (FleetError, AnsibleConnectionFailure):
        return message
    fleet.live_process = _server_of(info["node"])
    if not fleet.live_process:
        return f"{message}, and the server was still down afterwards"
    pid = fleet.live_process["pid"]
    message += f", and the server started again as process {pid}"
    successor = next(process for process in info["node"]["processes"] if process["pid"] == pid)
    if successor.get("started"):
        message += time.strftime(" at %H:%M:%S UTC", time.gmtime(successor["started"]))
    return message


def _report(fleet: Fleet, message: str, blocks: bool) -> str:
    is_repair = fleet.recovery.get("unfinished") or not fleet.state.get("is_sound", True)
    is_blocker = blocks and fleet.is_forward and not is_repair
    fleet.findings = [finding(INTERRUPTED, "blocker" if is_blocker else "warning", message, REMEDY), *fleet.findings]
    fleet.findings_in_plan += 1
    if not is_blocker or INTERRUPTED in fleet.accept:
        return ""
    return str(FleetError(message, remedy=REMEDY))


def _other_node_may_restart(fleet: Fleet) -> bool:
    """Return whether the run has changed another node of this machine, or run another node's hooks."""
    for name in fleet.run.planned:
        facts = fleet.host.hostvars[name]
        has_begun = facts.get("fleet_phase_entered") or facts.get("fleet_hooks_pending")
        can_reach_server = facts.get("fleet_hook_files") or facts.get("fleet_machine") == fleet.machine
        if name != fleet.host.name and has_begun and can_reach_server:
            return True
    return False
