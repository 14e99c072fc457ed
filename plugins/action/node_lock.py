# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identifies this run's process, and decides whether another run's lock is stale."""

from __future__ import annotations

import getpass
import multiprocessing
import os
import platform
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.lock import ARGUMENTS, holder

PROC = Path("/proc")
CONTROLLER_KEYS = ("host", "boot_id", "namespace")


class ActionModule(ActionBase):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validation, args = self.validate_argument_spec(argument_spec=ARGUMENTS)
        args.update(controller=identity(), user=user(), takeover_from=None)
        answer = self._call_module(dict(args, break_lock=False), task_vars)
        if answer.get("reason") == "lock-held":
            try:
                require_stale(answer["held_by"], answer["age"], args, start_of)
            except FleetError as error:
                answer["msg"] = str(error)
            else:
                answer = self._call_module(dict(args, takeover_from=answer["held_by"]["run_id"]), task_vars)
        result.update(answer)
        return result

    def _call_module(self, args: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        result: dict[str, Any] = self._execute_module(
            module_name="dbfleet.upgrade.node_lock", module_args=args, task_vars=task_vars
        )
        return result


def require_stale(lock: dict[str, Any], age: float, args: dict[str, Any], start: Callable[[int], str | None]) -> None:
    """Raise FleetError unless the lock is stale or may be broken.

    start(pid) returns the start time of a process on this controller, or None if it does not exist.
    """
    theirs, ours = lock.get("controller") or {}, args["controller"]
    expected = "no other run on this node"
    if theirs and all(theirs.get(key) == ours[key] for key in CONTROLLER_KEYS):
        if theirs["pid_started"] == start(theirs["pid"]):
            raise FleetError(
                f"The node is locked by {holder(lock)}, which is running on this controller",
                expected,
                f"wait until it ends, or kill process {theirs['pid']} and run again",
            )
        return
    if args["break_lock"]:
        return
    if lock.get("unreadable") or age < args["ttl"]:
        raise FleetError(
            f"The node is locked by {holder(lock)}, which was last active {age:.0f} s ago",
            f"{expected}, or none for {args['ttl']} s from a run of another controller",
            "wait for that run to end; if you know that it is dead, run the playbook dbfleet.upgrade.recover or set fleet_break_lock=true",
        )


def identity() -> dict[str, Any]:
    """Identify the ansible-playbook process, which forks a worker for every task."""
    parent = multiprocessing.parent_process()
    pid = int(parent.pid) if parent and parent.pid else os.getpid()
    return {
        "host": platform.node(),
        "boot_id": _boot(),
        "namespace": _namespace(),
        "pid": pid,
        "pid_started": start_of(pid),
    }


def start_of(pid: int, proc: Path = PROC) -> str | None:
    """Return a process's start time as an opaque value, or None if it is dead or a zombie."""
    if not (proc / "self").exists():
        shown = subprocess.run(["ps", "-o", "lstart=", "-p", str(pid)], capture_output=True, text=True, check=False)
        return shown.stdout.strip() or None
    found = procfs.stat(pid, str(proc))
    return str(found.ticks) if found and found.is_alive else None


def user() -> str:
    """Return the current user's name, or the uid if it has none, as in many containers."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return str(os.getuid())


def _boot() -> str:
    """Return the boot id, or "" if the system has none."""
    try:
        return (PROC / "sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
    except OSError:
        return ""


def _namespace() -> str:
    """Return the PID namespace, because a PID means different processes inside and outside a container."""
    try:
        return os.readlink(PROC / "self/ns/pid")
    except OSError:
        return ""
