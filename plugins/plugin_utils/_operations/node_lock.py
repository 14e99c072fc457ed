# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identifies this run's process, has its locks renewed, and decides whether another run's lock is stale.

A lock of this controller is stale exactly if its process has ended, and is never broken while that runs. The process of
another controller cannot be seen. Its lock is stale once it has been inactive for ttl seconds, and break_lock takes it
at any time. A lock that cannot be read needs break_lock. The takeover names the stale run, so that the operation does not
take the lock from a third run that came in between.
"""

from __future__ import annotations

import getpass
import math
import os
import platform
from collections.abc import Callable
from typing import Any

from ...module_utils._errors import FleetError
from ...module_utils._host.lock import ARGUMENTS, holder
from .._ansible import keeper
from .._ansible.action import Action
from .._ansible.processes import PROC, playbook_pid, start_of
from .._node import lock_commands
from .._records import Result

MODULE = "dbfleet.upgrade.node_lock"
CONTROLLER_KEYS = ("host", "boot_id", "namespace")


class LockAction(Action):
    def _run(self) -> Result:
        """Acquire or release the lock, and start or stop its renewal."""
        args = self._validate(ARGUMENTS)
        args.update(controller=identity(), user=user(), takeover_from=None)
        if self.task.check_mode or self.task.delegate_to:
            return self._call_with_takeover(args)

        host = self.task_vars["inventory_hostname"]
        renewal = lock_commands.renewal(args["state_dir"], args["run_id"])
        if args["state"] == "free":
            error = keeper.forget(host, renewal)  # first, so that the lock expires if it cannot be released
            if error and not self.task.no_log:
                self.display.warning(f"The lock of {host} could not be renewed: {error}")
            return self._call(MODULE, args)
        result = self._call_with_takeover(args)
        if result.get("lock"):
            playbook = args["controller"]
            keeper.keep(self, host, renewal, lambda: start_of(playbook["pid"]) == playbook["pid_started"])
        return result

    def _call_with_takeover(self, args: Result) -> Result:
        """Call the operation, and call it again to take over a lock that is stale."""
        result = self._call(MODULE, dict(args, break_lock=False))
        if result.get("reason") != "lock-held":
            return result
        try:
            require_stale(result["held_by"], result["age"], args, start_of)
        except FleetError as error:
            return dict(result, **error.fields())
        return self._call(MODULE, dict(args, takeover_from=result["held_by"]["run_id"]))


def require_stale(lock: dict[str, Any], age: float, args: dict[str, Any], start: Callable[[int], str | None]) -> None:
    """Raise FleetError unless the lock is stale or may be broken.

    start(pid) returns the start time of a process on this controller, or None if it does not exist.
    """
    theirs = lock.get("controller") or {}
    ours = args["controller"]
    expected = "no other run on this node"
    is_same_controller = theirs and all(theirs.get(key) == ours[key] for key in CONTROLLER_KEYS)
    if is_same_controller:
        # The start time tells the holder from a later process with the same id.
        is_running = theirs["pid_started"] == start(theirs["pid"])
        if is_running:
            raise FleetError(
                f"The node is locked by {holder(lock)}, which is running on this controller",
                expected,
                f"wait until it ends, or kill process {theirs['pid']} and run again",
            )
        return
    if args["break_lock"]:
        return
    break_it = "repeat this command with -e fleet_break_lock=true"
    if lock.get("unreadable"):
        raise FleetError(f"The node is locked by {holder(lock)}", expected, f"if no other run is active, {break_it}")
    remaining = math.ceil(args["ttl"] - age)
    if remaining > 0:
        raise FleetError(
            f"The node is locked by {holder(lock)}, which was last active {age:.0f} s ago."
            f" The lock expires in {remaining} s unless that run renews it",
            remedy=f"run again once the lock is released or has expired. If you know that its run is dead, {break_it}",
        )


def identity() -> dict[str, Any]:
    """Identify the ansible-playbook process."""
    pid = playbook_pid()
    return {
        "host": platform.node(),
        "boot_id": _boot(),
        "namespace": _namespace(),
        "pid": pid,
        "pid_started": start_of(pid),
    }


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
