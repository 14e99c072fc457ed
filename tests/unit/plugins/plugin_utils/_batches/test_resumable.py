# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import fcntl
import os
import signal
import time

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import processes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches import resumable
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches.batch import Batch, Wait
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._batches.replay import TaskResult


@pytest.fixture
def node(tmp_path, monkeypatch):
    pid = os.getpid()
    monkeypatch.setattr(processes, "playbook_pid", lambda: pid)
    return Batch(tmp_path / "batch").add("a", "a1")


def run(node, task, work=None, **variables):
    variables = {"__fleet_is_resumable": True, "fleet_replay_dir": str(node.directory), **variables}
    return resumable.run(task, variables, work)


def resume(node):
    node.cluster.set_aside()
    with node.open_lock() as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
    node.cluster.resume()
    return node.replay.start()


def test_slow_work_continues_and_each_change_is_reported_once(node, tmp_path):
    def slow():
        while not (tmp_path / "go").exists():
            time.sleep(0.01)
        return TaskResult({"changed": True}, {"step": 2}, {"step": 1, "other": ""})

    first = TaskResult({"changed": True, "warnings": ["once"]}, {"step": 1}, {"step": 0})
    assert run(node, "first", lambda: first) == first
    other = Batch(tmp_path / "batch").add("b", "b1")
    other.write_wait(Wait(0, True, 60))
    other.cluster.set_aside()
    assert run(node, "second", slow).result["set_aside"]
    assert node.cluster.is_set_aside and node.is_working

    (tmp_path / "go").touch()
    assert resume(node) == {"step": 0, "other": ""}
    assert run(node, "first") == TaskResult({"changed": False}, {"step": 1}, {"step": 0})
    assert run(node, "second").result == {"changed": True}
    assert not node.replay.has_unread


def test_a_replay_starts_at_the_current_phase(node):
    run(node, "backup", lambda: TaskResult(replaced_facts={"phase": ""}))
    run(node, "upgrade", lambda: TaskResult(replaced_facts={"phase": "backup"}), __fleet_replay_starts_here=True)
    assert resume(node) == {"phase": "backup"}
    with pytest.raises(AnsibleConnectionFailure, match="resume at 'upgrade'"):
        run(node, "backup")


def test_no_secret_is_readable_on_disk(node):
    assert run(node, "task", lambda: TaskResult(facts={"password": "hunter2"})).facts == {"password": "hunter2"}
    [file] = node.directory.glob("read/*")
    assert b"hunter2" not in file.read_bytes()


def raising(error):
    def work():
        raise error

    return work


@pytest.mark.parametrize("error", [AnsibleActionFail("bad"), ValueError("bad")])
def test_an_error_fails_the_task_and_its_replay(node, error):
    assert run(node, "task", raising(error)).result["failed"]
    resume(node)
    assert run(node, "task").result["msg"] == "bad"


@pytest.mark.parametrize(
    ("work", "message"),
    [
        (raising(AnsibleConnectionFailure("gone")), "gone"),
        (lambda: os.kill(os.getpid(), signal.SIGKILL), "without a result"),
    ],
)
def test_a_lost_node_or_process_runs_no_rescue(node, work, message):
    with pytest.raises(AnsibleConnectionFailure, match=message):
        run(node, "task", work)
    assert not node.is_working


def test_a_hook_and_a_module_within_a_step_are_not_recorded(node):
    run(node, "hook", TaskResult, __fleet_is_resumable=False)
    run(node, "step", lambda: run(node, "module", TaskResult))
    assert len(list(node.directory.glob("read/*"))) == 1


def test_background_work_ends_with_the_playbook(node, tmp_path, monkeypatch):
    monkeypatch.setattr(processes, "start_of", lambda pid: None if (tmp_path / "killed").exists() else "1")
    pid = processes.fork_background(lambda: time.sleep(60))
    (tmp_path / "killed").touch()
    assert os.WIFSIGNALED(os.waitpid(pid, 0)[1])


def test_a_cluster_is_not_set_aside_before_all_members_have_started_the_task(node, tmp_path):
    peer = Batch(tmp_path / "batch").add("a", "a2")
    other = Batch(tmp_path / "batch").add("b", "b1")
    other.write_wait(Wait(0, True, 60))
    other.cluster.set_aside()

    def swap():
        time.sleep(1)
        was_set_aside = node.cluster.is_set_aside
        peer.record_start("swap")
        while not node.cluster.is_set_aside:
            time.sleep(0.01)
        return TaskResult({"skipped_by_peer": was_set_aside})

    assert run(node, "swap", swap).result["set_aside"]
    resume(node)
    assert run(node, "swap").result == {"skipped_by_peer": False}


def test_a_task_timeout_ends_the_work_and_lets_the_rescue_run(node, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(resumable, "_must_give_way", lambda *_arguments: raising(TimeoutError())())
        with pytest.raises(TimeoutError):
            run(node, "task", lambda: time.sleep(60))
    assert not node.is_working
    assert run(node, "rescue", TaskResult) == TaskResult()
