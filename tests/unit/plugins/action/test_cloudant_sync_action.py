# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from collections.abc import Iterable
from typing import Any
from unittest.mock import patch

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.dbfleet.upgrade.plugins.action import cloudant_sync
from ansible_collections.dbfleet.upgrade.plugins.action.cloudant_sync import fail_if_behind, progress
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.progress import duration
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action

LAGGING = {"database": "db", "range": "00000000-7fffffff", "source": "a", "target": "b", "at": 100, "wanted": 250}
WAITING = "waiting for db 00000000-7fffffff from a to b: at 100 of 250"
REFUSED: dict[str, Any] = {"failed": True, "msg": "a member is down", "reason": "members"}


def answer(done: int, pending: int = 0, **more: Any) -> dict[str, Any]:
    found = {
        "in_sync": done == 8 and not pending,
        "pairs": {"done": done, "total": 8},
        "pending": pending,
        "behind": [LAGGING] * min(5, 8 - done),
        "differing_maps": [],
        "jobs": {"a": 0, "b": 0},
        "seconds": 15.0,
        "requests": 20,
        "changed": False,
    }
    return {**found, **more}


class Node:
    """Returns responses in order, each after a delay in seconds."""

    def __init__(self, answers: Iterable[dict[str, Any]], seconds: float = 15.0) -> None:
        self.answers = list(answers)
        self.seconds = seconds
        self.time = 0.0
        self.said: list[str] = []
        self.left: list[int] = []
        self.killed_at = float("inf")

    def ask(self, left: int) -> dict[str, Any]:
        self.left.append(left)
        self.time += min(self.seconds, left)
        return dict(self.answers.pop(0) if len(self.answers) > 1 else self.answers[0])

    def sleep(self, seconds: float) -> None:
        self.time += seconds

    def follow(self, limit: int | None = 3600) -> dict[str, Any]:
        def driven() -> bool:
            return self.time < self.killed_at

        def call(arguments: dict[str, Any]) -> dict[str, Any]:
            result = self.ask(arguments["limit"])
            if "in_sync" in result:
                result["round"] = {"goals": {}, "misses_writes": False}
            return result

        args = {"nodes": [{"host": "a"}], "stall_timeout": 60, "limit": limit}
        with patch.object(cloudant_sync, "fail_if_behind", lambda result, _waited: result):  # tested separately
            return run_action(
                cloudant_sync.ActionModule, args, call, self.said, lambda: self.time, self.sleep, alive=driven
            )


def test_polls_until_in_sync_and_shows_progress() -> None:
    node = Node([answer(2, 3000), answer(4, 1500), answer(7, 1500), answer(7, 1500), answer(8)])
    assert node.follow() == answer(8, lag=75.0, seconds=75.0, requests=100)
    assert node.said == [
        "2/8 replica pairs, 3,000 changes pending",
        "4/8 replica pairs, 1,500 changes pending, 100/s, about 15 s left",
        f"7/8 replica pairs, 1,500 changes pending; {WAITING}",
        "8/8 replica pairs, all have caught up",
    ]
    assert node.left == [3600, 3585, 3570, 3555, 3540]


def test_growing_backlog_names_a_pair_instead_of_a_rate() -> None:
    node = Node([answer(2, 100), answer(2, 400), answer(8)])
    node.follow()
    assert node.said[1] == f"2/8 replica pairs, 400 changes pending; {WAITING}"


def test_timeout_returns_the_last_response() -> None:
    node = Node([answer(2, 3000), answer(6, 10)])
    assert node.follow(40) == answer(6, 10, lag=15.0, seconds=40.0, requests=60)
    assert node.left == [40, 25, 10]


def test_the_default_timeout_counts_from_the_smallest_backlog() -> None:
    node = Node([answer(2, pending) for pending in [*range(100, 0, -10), 30, 20, 30, 20]])
    assert not node.follow(None)["in_sync"] and node.time == 10 * 15 + 60


def test_a_node_that_does_not_wait_is_not_queried_without_pause() -> None:
    node = Node([answer(2, 3000)], seconds=0.0)
    node.follow(5)
    assert len(node.left) == 6


def test_refusal_stops_polling() -> None:
    node = Node([answer(2, 3000), REFUSED])
    assert node.follow() == REFUSED
    assert fail_if_behind(REFUSED, "3600 seconds") == REFUSED


def test_polling_stops_when_the_playbook_is_terminated() -> None:
    node = Node([answer(2, 3000)])
    node.killed_at = 20.0
    with pytest.raises(AnsibleActionFail, match="ended"):
        node.follow()
    assert len(node.left) == 2


def test_in_sync_result_succeeds() -> None:
    assert fail_if_behind(answer(8), "3600 seconds") == answer(8)


def test_the_failure_reports_what_was_seen_last() -> None:
    gone = {**LAGGING, "at": None}
    found = fail_if_behind(answer(6, 160, behind=[LAGGING, gone], jobs={"a": None, "b": 12}), "300 seconds")
    assert found["failed"] and found["reason"] == "behind" and found["pairs"] == {"done": 6, "total": 8}
    for words in (
        "after 300 seconds",
        "6/8 replica pairs, 160 changes pending, 12 changes in internal",
        "db 00000000-7fffffff from a to b: at 100 of 250",
        "db 00000000-7fffffff from a to b: a replica is missing",
        "leave the node in maintenance",
    ):
        assert words in found["msg"]


def test_other_wait_conditions_are_shown() -> None:
    found = answer(8, in_sync=False, differing_maps=["new", "other"], jobs={"a": 0, "b": 7})
    assert progress(found, 5.0) == (
        "8/8 replica pairs, 7 changes in internal replication jobs, 2 databases with differing shard maps"
    )


@pytest.mark.parametrize(
    ("seconds", "words"), [(0.2, "1 s"), (89, "89 s"), (90, "2 min"), (1800, "30 min"), (5400, "1.5 h")]
)
def test_durations_are_human_readable(seconds: float, words: str) -> None:
    assert duration(seconds) == words
