# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import multiprocessing
import re
import time
from collections.abc import Iterable
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot.restore import Restore
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap.data_changes import Metastore, Shards
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.forward import SERVING_ORDER, STOPPED_ORDER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.rollback import SERVING_ORDER as BACK_ORDER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.steps import TAKE_SNAPSHOT
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import follower
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.follower import playbook_alive
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.heartbeat import Heartbeat
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.silence import SilentHostError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations import node_swap
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations.node_swap import STEPS
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action

LOST = AnsibleConnectionFailure("lost")
RUNNING: dict[str, Any] = {"finished": False, "step": "install", "run": "r"}
DONE: dict[str, Any] = {"finished": True, "step": "", "outcome": "swapped", "downtime": 0.24, "changed": True}
KILLED: dict[str, Any] = {"failed": True, "module_stdout": "", "msg": "MODULE FAILURE"}
REFUSED: dict[str, Any] = {"failed": True, "msg": "the service is not running"}


class Node:
    """Gives answers in turn, each after so many seconds; an exception is raised."""

    def __init__(self, answers: Iterable[Any], seconds: float = 20.0) -> None:
        self.answers = list(answers)
        self.seconds = seconds
        self.time = 0.0
        self.said: list[str] = []
        self.resets = 0
        self.at_once: list[bool] = []
        self.killed_at = float("inf")

    def ask(self, at_once: bool) -> dict[str, Any]:
        self.at_once.append(at_once)
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, Exception):
            raise answer
        self.time += 0.0 if at_once else self.seconds
        return dict(answer)

    def reset(self) -> None:
        self.resets += 1

    def sleep(self, seconds: float) -> None:
        self.time += seconds

    def driven(self) -> bool:
        return self.time < self.killed_at

    def follow(self, **args: Any) -> dict[str, Any]:
        def call(arguments: dict[str, Any]) -> dict[str, Any]:
            return self.ask(arguments.get("wait") == 0)

        return run_action(
            node_swap.SwapAction, args, call, self.said, lambda: self.time, self.sleep, self.reset, self.driven
        )


def test_every_step_has_a_label() -> None:
    data = {Shards.step, Metastore.step, Restore.step}
    forward = {"look", "verify", TAKE_SNAPSHOT, *SERVING_ORDER, *STOPPED_ORDER} - {"data"} | data
    back = {"ready", "stay", *BACK_ORDER} - {"data"} | data
    assert set(STEPS) == forward | {"undo_" + name for name in back}


def test_a_swap_that_changes_nothing_prints_nothing() -> None:
    node = Node([dict(DONE, outcome="unchanged")])
    node.follow()
    assert node.said == []


def test_a_line_only_when_the_step_changes() -> None:
    node = Node([RUNNING, RUNNING, dict(RUNNING, step="ready"), DONE])
    assert node.follow() == dict(DONE, disconnected=0.0)
    assert node.said == [
        "installing the package",
        "waiting until the service responds",
        "the new version serves",
    ]


@pytest.mark.parametrize("answer", [REFUSED, dict(DONE, outcome="failed", failed=True), dict(DONE, outcome="restored")])
def test_a_finished_swap_stops_polling(answer: dict[str, Any]) -> None:
    node = Node([answer])
    assert node.follow() == dict(answer, disconnected=0.0)
    assert len(node.at_once) == 1


def test_reconnects_after_a_lost_connection() -> None:
    node = Node([RUNNING, LOST, LOST, LOST, RUNNING, DONE])
    result = node.follow()
    assert result["outcome"] == "swapped" and result["disconnected"] == 7.0
    assert node.at_once == [False, False, True, True, True, False] and node.resets == 3
    assert node.said[1].startswith("the connection is lost") and node.said[2] == "the node can be reached again"


def test_a_node_that_stays_down_is_unreachable() -> None:
    node = Node([RUNNING, LOST])
    with pytest.raises(AnsibleConnectionFailure):
        node.follow(reconnect_timeout=60)
    assert 80 <= node.time <= 81


def test_a_node_that_was_silent_for_the_whole_timeout_is_not_retried() -> None:
    with pytest.raises(SilentHostError):
        Node([RUNNING, LOST, SilentHostError("silent"), DONE]).follow()


def test_a_failed_connection_reset_is_ignored() -> None:
    node = Node([LOST, DONE])

    def reset() -> None:
        raise LOST

    node.reset = reset  # type: ignore[method-assign]
    assert node.follow()["outcome"] == "swapped"


def test_timeout_includes_a_remedy() -> None:
    node = Node([RUNNING])
    result = node.follow(timeout=100)
    assert result["failed"] and "installing the package" in result["msg"] and "call again" in result["msg"]
    assert node.time == 100


def test_the_default_timeout_counts_from_the_last_progress() -> None:
    node = Node([dict(RUNNING, progress=count) for count in range(500)])
    assert "3600 seconds without progress" in node.follow()["msg"]
    assert node.time == 500 * 20 + 3600


def test_progress_during_the_first_call_counts() -> None:
    assert Node([dict(RUNNING, progress=9), DONE], seconds=4000).follow()["outcome"] == "swapped"


def test_an_explicit_timeout_ignores_progress() -> None:
    node = Node([dict(RUNNING, progress=count) for count in range(500)])
    assert node.follow(timeout=100)["failed"] and node.time == 100


def lines_with_slow_calls(monkeypatch, answers, status_repeat):
    """Return the output when each call takes three times as long as the heartbeat waits."""
    monkeypatch.setattr(follower, "HEARTBEAT", 0.2)
    monkeypatch.setattr(follower, "STATUS_REPEAT", status_repeat)
    monkeypatch.setattr(follower, "WORKER", Heartbeat())
    node = Node(answers)

    def ask(at_once):
        time.sleep(0.7)
        return Node.ask(node, at_once)

    node.ask = ask
    node.follow()
    return [re.sub(r"\d:\d\d:\d\d", "TIME", line) for line in node.said]


def test_slow_calls_print_one_line_for_each_step(monkeypatch):
    lines = lines_with_slow_calls(monkeypatch, [RUNNING, dict(RUNNING, step="ready"), DONE], status_repeat=60)
    first_step = lines.index("installing the package")
    assert set(lines[:first_step]) == {"TIME elapsed"}
    assert lines[first_step + 1 :] == ["waiting until the service responds", "the new version serves"]


def test_a_step_that_lasts_is_repeated_with_the_elapsed_time(monkeypatch):
    lines = lines_with_slow_calls(monkeypatch, [RUNNING, DONE], status_repeat=0.3)
    first_step = lines.index("installing the package")
    assert set(lines[first_step + 1 : -1]) == {"installing the package (TIME elapsed)"}


def test_early_responses_cause_no_busy_loop() -> None:
    node = Node([RUNNING] * 10 + [DONE], seconds=0.0)
    node.follow()
    assert node.time == 10.0


def test_a_module_that_was_killed_is_called_again() -> None:
    assert Node([KILLED, KILLED, DONE]).follow()["outcome"] == "swapped"


def test_module_retries_are_limited() -> None:
    node = Node([KILLED])
    assert node.follow()["msg"] == "MODULE FAILURE" and len(node.at_once) == 3


@pytest.mark.parametrize(
    ("answers", "killed_at", "asked"),
    [
        pytest.param([RUNNING], 0.0, 0, id="before the first call"),
        pytest.param([RUNNING], 50.0, 3, id="while the swap is followed"),
        pytest.param([RUNNING, LOST], 30.0, 5, id="while the node is away"),
        pytest.param([KILLED], 10.0, 1, id="after a module that was killed"),
    ],
)
def test_polling_stops_when_the_playbook_exits(answers: list[Any], killed_at: float, asked: int) -> None:
    node = Node(answers)
    node.killed_at = killed_at
    with pytest.raises(AnsibleActionFail):
        node.follow()
    assert len(node.at_once) == asked


def test_a_worker_knows_whether_its_parent_lives() -> None:
    """The parent is killed; a younger worker holds open all that it held."""
    fork = multiprocessing.get_context("fork")
    seen, tell = fork.Pipe(duplex=False)

    def worker() -> None:
        while playbook_alive():
            time.sleep(0.01)
        tell.send("orphan")

    def ansible_playbook() -> None:
        for work in (worker, lambda: time.sleep(5)):
            fork.Process(target=work).start()
        tell.send("parent")
        time.sleep(5)

    assert playbook_alive()
    parent = fork.Process(target=ansible_playbook)
    parent.start()
    assert seen.poll(3) and seen.recv() == "parent"
    assert not seen.poll(0.1)
    parent.kill()
    assert seen.poll(3) and seen.recv() == "orphan"
