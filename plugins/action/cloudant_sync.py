# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Call cloudant_sync repeatedly and show its progress."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.sync import ARGUMENTS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import Deadline
from ansible_collections.dbfleet.upgrade.plugins.module_utils._text import plural
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_sync
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import playbook_alive
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._in_process import can_run_in_process, execute, routed

MODULE = "dbfleet.upgrade.cloudant_sync"

Answer = dict[str, Any]


class ActionModule(ActionBase):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        _validation, arguments = self.validate_argument_spec(argument_spec=ARGUMENTS)

        def ask(left: int) -> Answer:
            asked = dict(arguments, limit=left)
            if can_run_in_process(self, task_vars or {}):
                return execute(cloudant_sync, asked, self._task.check_mode)
            answer: Answer = self._execute_module(module_name=MODULE, module_args=asked, task_vars=task_vars)
            return answer

        name = (task_vars or {}).get("inventory_hostname", "")
        deadline = Deadline(
            arguments["stall_timeout"], time.monotonic, 0 if self._task.check_mode else arguments["limit"]
        )
        follower = Follower(
            ask=ask,
            say=lambda text: Display().display(f"{name}  sync: {text}"),
            driven=playbook_alive,
            deadline=deadline,
        )
        with routed(self, task_vars or {}, can_run_in_process(self, task_vars or {})):
            answer = follower.follow()
        result.update(answer if self._task.check_mode else judged(answer, deadline.describe()))
        return result


class Follower:
    """Polls until the replicas are in sync, the deadline expires or ansible-playbook exits."""

    def __init__(
        self,
        ask: Callable[[int], Answer],
        say: Callable[[str], None],
        driven: Callable[[], bool],
        deadline: Deadline,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self.ask = ask
        self.say = say
        self.driven = driven
        self.deadline = deadline
        self.clock = clock
        self.sleep = sleep
        self.shown = ""

    def follow(self) -> Answer:
        """Return the last result with the total seconds and requests. The last call's duration is the lag."""
        begun = self.clock()
        before: tuple[float, Answer] | None = None
        requests = 0
        while True:
            if not self.driven():
                raise AnsibleActionFail("ansible-playbook was ended. Nothing was changed")
            asked = self.clock()
            answer = self.ask(int(self.deadline.left()))
            if "in_sync" not in answer:
                return answer
            now = self.clock()
            requests += answer["requests"]
            self._show(progress(answer, rate(before, now, answer)))
            self.deadline.observe(answer["pairs"]["done"], -answer["pending"])
            if answer["in_sync"] or not self.deadline.left():
                return dict(answer, lag=answer["seconds"], seconds=round(now - begun, 1), requests=requests)
            before = now, answer
            # Poll at most once a second.
            self.sleep(max(0.0, 1.0 - (now - asked)))

    def _show(self, text: str) -> None:
        if text != self.shown:
            self.shown = text
            self.say(text)


def rate(before: tuple[float, Answer] | None, now: float, answer: Answer) -> float:
    """Return the net number of changes replicated per second."""
    if before is None or now <= before[0]:
        return 0.0
    arrived: int = before[1]["pending"] - answer["pending"]
    return max(0.0, arrived / (now - before[0]))


def progress(answer: Answer, per_second: float) -> str:
    """Format a progress line."""
    parts = [f"{answer['pairs']['done']}/{answer['pairs']['total']} replica pairs"]
    if answer["in_sync"]:
        return parts[0] + ", all have caught up"
    if answer["pending"]:
        parts.append(f"{plural(answer['pending'], 'change')} pending")
    if answer["pending"] and per_second:
        parts += [f"{per_second:.0f}/s", f"about {duration(answer['pending'] / per_second)} left"]
    return ", ".join(parts + waiting(answer))


def waiting(answer: Answer) -> list[str]:
    """Describe pending jobs and differing shard maps."""
    jobs = sum(count or 0 for count in answer["jobs"].values())
    unknown = len(answer["differing_maps"])
    return ([f"{plural(jobs, 'change')} in internal replication jobs"] if jobs else []) + (
        [f"{plural(unknown, 'database')} with differing shard maps"] if unknown else []
    )


def duration(seconds: float) -> str:
    """Format a duration."""
    if seconds < 90:
        return f"{max(1, round(seconds))} s"
    return f"{round(seconds / 60)} min" if seconds < 5400 else f"{seconds / 3600:.1f} h"


def judged(answer: Answer, waited: str) -> Answer:
    """Turn a result that is not in sync into a failure."""
    if answer.get("in_sync", True):
        return answer
    seen = "; ".join([progress(answer, 0.0), *(described(pair) for pair in answer["behind"])])
    error = FleetError(
        f"The shard replicas have not caught up after {waited}: {seen}",
        "all replicas in sync, and no internal replication jobs",
        "leave the node in maintenance mode; look for mem3_sync in the logs of the nodes; then wait again",
    )
    return dict(answer, failed=True, msg=str(error), reason="behind")


def described(pair: Answer) -> str:
    """Describe a lagging pair."""
    place = f"{pair['database']} {pair['range']} from {pair['source']} to {pair['target']}"
    if pair["at"] is None:
        return f"{place}: a replica is missing"
    return f"{place}: at {pair['at']} of {pair['wanted']}"
