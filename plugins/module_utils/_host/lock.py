# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lock that allows one run per node: a file in the state directory that describes the run that holds it.

acquire() and release() read and change that file under an flock of the state directory, so two runs cannot both get
the lock. It never expires by itself. Another run gets it only by naming the run that it takes over from. If that run has
left its work on the node unfinished, it also needs the same target, or none, or break_lock.
A damaged file counts as the lock of a run whose id is "".

The node cannot see whether the holder still runs. A refusal has the age of its last heartbeat, and the controller
decides whether the lock is stale.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import json
import os
import shutil
import stat
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import links
from .job import try_flock, wait_until
from .journal import NAME as JOURNAL
from .journal import last_of_change
from .store import write_json

NAME = "lock"
FORMER_CACHE = "bytecode"
"""Version 0.3.0 keeps compiled modules here while it holds the lock, so a killed run leaves them."""
GUARD_SECONDS = 10
"""How long to wait for the flock of the state directory."""
TTL = 900
"""Seconds without a heartbeat after which the lock of another controller is stale."""
LAST_PHASES = ("verify", "rollback", "after_node", "on_failure", "always")
"""The phases and hooks with which a run's work on a node can end."""
ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "state": {"type": "str", "choices": ["held", "free"], "default": "held"},
    "run_id": {"type": "str", "required": True},
    "target": {"type": "str"},
    "path": {"type": "str"},
    "ttl": {"type": "int", "default": TTL},
    "break_lock": {"type": "bool", "default": False},
    "pulse": {"type": "int"},
    "takeover_from": {"type": "str"},
    "controller": {"type": "dict"},
    "user": {"type": "str"},
}  # type: dict[str, dict[str, t.Any]]


def private_dir(path):
    # type: (str) -> None
    """Create a directory and its parents with mode 0700, or restrict an existing one to its owner."""
    links.make_dirs(path, 0o700)
    info = os.stat(path)
    if info.st_uid != os.geteuid():
        raise FleetError(
            "{0} belongs to uid {1}".format(path, info.st_uid),
            "the user who runs the upgrade, {0}".format(os.geteuid()),
            "run with become, or review the directory and make root its owner",
        )
    if stat.S_IMODE(info.st_mode) != 0o700:
        os.chmod(path, 0o700)


def read(state_dir):
    # type: (str) -> t.Optional[dict[str, t.Any]]
    """Return the lock, or None. An unreadable file counts as the lock of an unknown run."""
    path = os.path.join(state_dir, NAME)
    if not os.path.exists(path):
        return None
    try:
        with io.open(path, encoding="utf-8") as stream:
            lock = json.load(stream)
    except EnvironmentError as error:
        if error.errno == errno.ENOENT:  # it has just been released
            return None
        raise
    except ValueError:
        lock = None
    if isinstance(lock, dict) and "run_id" in lock:
        return lock
    return {"run_id": "", "unreadable": True}


def holding_run(state_dir):
    # type: (str) -> str
    """Return the id of the run that holds the lock, or ""."""
    lock = read(state_dir)
    return lock["run_id"] if lock else ""


def is_lost(state_dir, run_id):
    # type: (str, str) -> bool
    """Return whether a run no longer holds the lock. Detached work that only reads, copies or prepares must then end.

    run_id is what holding_run() returned when the work began. Work that began without a lock cannot lose it.
    """
    return bool(run_id) and holding_run(state_dir) != run_id


def last_heartbeat(state_dir, lock):
    # type: (str, dict[str, t.Any]) -> float
    """Return the time of the holder's last renewal or journal entry, by the node's clock."""
    journal = os.path.join(state_dir, JOURNAL)
    journal_written = os.path.getmtime(journal) if os.path.exists(journal) else 0.0
    renewed = float(lock.get("renewed") or 0.0)
    return max(renewed, journal_written)


def is_unfinished(state_dir, lock):
    # type: (str, dict[str, t.Any]) -> bool
    """Return whether the holder has begun to change the node and not finished, or took over from such a run."""
    entry = last_of_change(state_dir, lock["run_id"])
    if entry:
        return entry.get("status") != "ok" or entry.get("phase") not in LAST_PHASES
    return bool(lock.get("resumes") or lock.get("unreadable"))


def is_ours(lock, claim):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether the lock has the claim's run id and process. Run ids alone need not be unique."""
    return lock.get("run_id") == claim["run_id"] and lock.get("controller") == claim["controller"]


def acquire(state_dir, claim, now, takeover_from=None, break_lock=False, check_mode=False):
    # type: (str, dict[str, t.Any], float, t.Optional[str], bool, bool) -> dict[str, t.Any]
    """Acquire or renew the lock for claim (run_id, target, path, controller, user).

    A takeover succeeds only if the run takeover_from still holds the lock. A refusal is a FleetError with held_by, and
    with the reason lock-held and an age, or the reason lock-target.
    """
    if check_mode:
        return _acquisition(read(state_dir), state_dir, claim, now, takeover_from, break_lock)
    private_dir(state_dir)
    guard = _guard(state_dir)
    try:
        result = _acquisition(read(state_dir), state_dir, claim, now, takeover_from, break_lock)
        write_json(os.path.join(state_dir, NAME), result["lock"], durable=True)
    finally:
        os.close(guard)
    return result


def require_held(state_dir, run_id, must_exist=False):
    # type: (str, str, bool) -> None
    """Raise FleetError if another run has taken the lock. must_exist: this run took one, so its absence is a loss."""
    lock = read(state_dir)
    if lock is None:
        if must_exist:
            raise loss("removed, perhaps by a run that took it over")
    elif lock["run_id"] != run_id:
        raise loss("taken by {0}".format(holder(lock)))


def loss(cause):
    # type: (str) -> FleetError
    """Return the error of a run that no longer holds its lock."""
    return FleetError(
        "The lock of the node was {0}. This run does nothing more there".format(cause),
        remedy="wait for any other run to end, and run again",
        reason="lock-lost",
    )


def release(state_dir, claim, check_mode=False):
    # type: (str, dict[str, t.Any], bool) -> dict[str, t.Any]
    """Release the lock if the claim's run holds it."""
    if not os.path.isdir(state_dir):
        return _result(changed=False, lock=None)
    guard = _guard(state_dir)
    try:
        lock = read(state_dir)
        if lock is None or not is_ours(lock, claim):
            return _result(changed=False, lock=lock)
        if not check_mode:
            shutil.rmtree(os.path.join(state_dir, FORMER_CACHE), ignore_errors=True)
            os.unlink(os.path.join(state_dir, NAME))
        return _result(changed=True, lock=None, former=lock)
    finally:
        os.close(guard)


def _result(changed, lock, resumed=False, former=None):
    # type: (bool, t.Optional[dict[str, t.Any]], bool, t.Optional[dict[str, t.Any]]) -> dict[str, t.Any]
    """Return the module's result. lock: the one that exists afterwards. former: the one that was taken or released."""
    return {"changed": changed, "lock": lock, "resumed": resumed, "former": former}


def _acquisition(lock, state_dir, claim, now, takeover_from, break_lock):
    # type: (t.Optional[dict[str, t.Any]], str, dict[str, t.Any], float, t.Optional[str], bool) -> dict[str, t.Any]
    """Return the result of acquiring the lock, given the present one. Raises FleetError if another run holds it."""
    new_lock = dict(claim, acquired=round(now, 3), renewed=round(now, 3))
    if lock is None:
        return _result(changed=True, lock=new_lock)
    if is_ours(lock, claim):
        new_lock["acquired"] = lock["acquired"]
        return _result(changed=False, lock=dict(lock, **new_lock))
    unfinished = is_unfinished(state_dir, lock)
    if takeover_from is None or lock["run_id"] != takeover_from:
        age = max(0.0, now - last_heartbeat(state_dir, lock))
        raise _refusal(lock, age, unfinished)

    if claim.get("target") is None:
        # A run without a target continues that of the run before it.
        new_lock["target"] = lock.get("target")
        new_lock["path"] = claim.get("path") or lock.get("path")
    has_same_target = new_lock["target"] == lock.get("target")
    if unfinished:
        if not has_same_target and not break_lock:
            raise _other_target(lock, claim)
        new_lock["resumes"] = True
    return _result(changed=True, lock=new_lock, resumed=has_same_target, former=lock)


def _refusal(lock, age, unfinished):
    # type: (dict[str, t.Any], float, bool) -> FleetError
    return FleetError(
        "The node is locked by {0}".format(holder(lock)),
        "no other run on this node",
        "wait for that run to end",
        reason="lock-held",
        held_by=lock,
        age=round(age, 1),
        unfinished=unfinished,
    )


def _other_target(lock, claim):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> FleetError
    return FleetError(
        "The node was left unfinished by {0}, which no longer runs, and this run targets {1}".format(
            holder(lock), claim["target"]
        ),
        "the same target, {0}: only that run can be resumed".format(lock.get("target")),
        "repeat that run, or run the playbook dbfleet.upgrade.recover, "
        "or set fleet_break_lock=true once you have checked the node yourself",
        reason="lock-target",
        held_by=lock,
    )


def holder(lock):
    # type: (dict[str, t.Any]) -> str
    """Describe a lock's run, user, controller, target and start time."""
    if lock.get("unreadable"):
        return "an unreadable lock file"
    controller = lock.get("controller") or {}
    purpose = lock.get("path") or "no target"
    if lock.get("target"):
        purpose = "target {0}".format(lock["target"])
    return "run {0} (user {1}, process {2} on {3}, {4}, since {5})".format(
        lock["run_id"],
        lock.get("user"),
        controller.get("pid"),
        controller.get("host"),
        purpose,
        time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(lock.get("acquired") or 0)),
    )


def _guard(state_dir):
    # type: (str) -> int
    """Return a descriptor that gives exclusive access to the lock file until it is closed."""
    descriptor = os.open(state_dir, os.O_RDONLY)
    if not wait_until(lambda: try_flock(descriptor), GUARD_SECONDS):
        os.close(descriptor)
        raise FleetError(
            "{0} is busy for more than {1} s".format(state_dir, GUARD_SECONDS),
            "no concurrent access to the lock",
            "look for a stuck process with: fuser {0}".format(state_dir),
        )
    return descriptor
