# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a task of a change so that it cannot hold up another cluster, whatever it waits for.

Ansible starts a task only when the previous one has ended on all hosts. So the work runs in a background process, and
its task ends early if a node at risk has waited too long. The work is not disturbed. Its node is *set aside*: it skips
its remaining tasks, and roles/fleet/tasks/rounds.yml resumes it with a replay once the work has ended.

Only this collection's actions can do that. The tasks of a hook run as they always do, and are not replayed.
"""

from __future__ import annotations

import fcntl
import os
import signal
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.loader import test_loader

from .._ansible import processes
from .._ansible.results import SET_ASIDE
from .._records import Facts, Result
from .batch import Node, Wait
from .replay import TaskResult, cipher

POLL_SECONDS = 0.01
POLLS_PER_CHECK = 20
_KILLED = "The controller's process for this task has ended without a result. What to do: run again"


def preload() -> None:
    """Load what the worker of every replayed or skipped task would otherwise load for itself."""
    with suppress(ImportError):  # ansible-test imports plugins without this library
        cipher().encrypt(b"")
        test_loader.get("exists")  # see roles/fleet/vars/main.yml


def run_module(task: str, variables: Facts, work: Callable[[], Result]) -> Result:
    """Run an action that sets no facts."""
    return run(task, variables, lambda: TaskResult(work())).result


def run(task: str, variables: Facts, work: Callable[[], TaskResult]) -> TaskResult:
    """Return the result of the work, a replayed one, or one that says that the node is set aside."""
    if not applies(variables) or processes.is_background():
        return work()
    node = Node(Path(variables["fleet_replay_dir"]))
    if not node.replay.has_unread:
        if variables.get("__fleet_replay_starts_here"):
            node.replay.clear()
        pid = _start(node, task, work)
        try:
            has_ended = _await_end(node, task, pid)
        except BaseException as error:  # such as Ansible's task timeout
            _abort(node, task, pid, str(error))
            raise
        if not has_ended:
            node.cluster.set_aside()
            return TaskResult({"changed": False, SET_ASIDE: True, "msg": "This task continues in the background."})
    recorded = node.replay.read(task)
    if recorded.connection_error:
        raise AnsibleConnectionFailure(recorded.connection_error)
    return recorded


def applies(variables: Facts) -> bool:
    """Return whether a task is part of a change beside other clusters."""
    return bool(variables.get("__fleet_is_resumable") and variables.get("fleet_replay_dir"))


def _start(node: Node, task: str, work: Callable[[], TaskResult]) -> int:
    """Start the work in the background, and return its PID."""
    node.record_start(task)
    wait = node.read_wait()
    seconds_waited = wait.total(time.monotonic())
    # The node's state would be as unknown as after a lost connection.
    node.replay.write(task, TaskResult(connection_error=_KILLED))

    def work_and_record() -> None:
        result = _result_of(work)
        node.replay.write(task, result)
        is_at_risk = wait.is_at_risk if result.is_at_risk is None else result.is_at_risk
        node.write_wait(Wait(time.monotonic(), is_at_risk, seconds_waited))
        fcntl.flock(lock, fcntl.LOCK_UN)  # a process that the work has forked may still have the file open

    with node.open_lock() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return processes.fork_background(work_and_record)


def _abort(node: Node, task: str, pid: int, error: str) -> None:
    """End the work with its task, and record the failure for a replay."""
    os.kill(pid, signal.SIGKILL)
    os.waitpid(pid, 0)
    node.replay.write(task, TaskResult({"msg": error, "failed": True}))
    node.replay.read(task)


def _result_of(work: Callable[[], TaskResult]) -> TaskResult:
    try:
        return work()
    except AnsibleConnectionFailure as error:
        return TaskResult(connection_error=str(error) or "The connection was lost")
    except AnsibleActionFail as error:
        return TaskResult({"msg": str(error), **error.result, "failed": True})
    except Exception as error:  # Ansible would fail the task too
        return TaskResult({"msg": str(error), "exception": traceback.format_exc(), "failed": True})


def _await_end(node: Node, task: str, pid: int) -> bool:
    """Wait for the work. Return False if it has to continue without its task."""
    started = time.monotonic()
    while not _must_give_way(node, task, started):
        for _poll in range(POLLS_PER_CHECK):
            has_ended, _status = os.waitpid(pid, os.WNOHANG)
            if has_ended:
                return True
            time.sleep(POLL_SECONDS)
    return False


def _must_give_way(node: Node, task: str, started: float) -> bool:
    cluster = node.cluster
    if cluster.is_set_aside:  # by another member
        return True
    now = time.monotonic()
    return not cluster.is_starting(task, now - started) and cluster.holds_up_another(started, now)
