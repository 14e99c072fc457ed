# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compact output for this collection's playbooks, and default output for all others."""

from __future__ import annotations

DOCUMENTATION = r"""
name: fleet
type: stdout
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Compact output for upgrades
description:
  - Shows the findings, plan, phases and verdict of this collection's playbooks instead of their tasks. Each error is printed once.
  - On a terminal, each active node has a status line with its phase, task and elapsed time. In a log, each event is one line.
  - Your own plays and tasks, and runs with C(-v), get the output of P(ansible.builtin.default#callback).
requirements:
  - Set as C(ANSIBLE_STDOUT_CALLBACK=dbfleet.upgrade.fleet), or as C(stdout_callback) in C(ansible.cfg).
extends_documentation_fragment:
  - default_callback
  - result_format_callback
"""

import os
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import constants as C

from ..plugin_utils._ansible.callback import Callback, Event, including_task, rescuing_task, unpack
from ..plugin_utils._ansible.results import SET_ASIDE
from ..plugin_utils._report.screen import Screen
from ..plugin_utils._steps.errors import reason

COLLECTION = Path(__file__).resolve().parents[2]
PROGRESS = re.compile(r"^(\S+)  (?:version change|sync|migrate): (.*)$")
"""The progress lines of long-running actions."""

DETAILS = ("stderr", "module_stderr")
"""The results that a failure shows after its message."""


def _failure_text(result: Mapping[str, Any], status: str) -> str:
    """Return the distinct messages of a task, or of those items of its loop that are failed or unreachable."""
    failures = [loop_item for loop_item in result.get("results", ()) if loop_item.get(status)]
    if not failures:
        failures = [result]
    message = ""
    for failure in failures:
        texts = [failure.get("censored") or reason(failure)]
        texts += [str(failure.get(key) or "").strip() for key in DETAILS]
        for text in texts:
            if text not in message:
                message += f"{text}\n"
    return message


EXIT_CODE_PLAY = "Set the exit code"
"""Follows the play that prints a run's summary."""


class CallbackModule(Callback):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "dbfleet.upgrade.fleet"

    def __init__(self) -> None:
        super().__init__()
        self._has_other_plays = False  # a play with the default output has run
        self._is_reported = False  # the current play has printed the run's summary
        self._is_report_pending = False  # the last report was quiet, so the summary is still to come
        self._rescued: list[Event] = []  # the failures since the last summary that a rescue section has handled
        self._screen: Screen | None = None  # the status lines, only on a terminal
        self._set_aside: set[str] = set()  # their status lines keep the task that continues
        self._print = self.display.display
        self._main_pid = os.getpid()

    def _is_ours(self, part: Any) -> bool:
        """Return whether a play or task belongs to this collection and gets compact output."""
        if self.display.verbosity:
            return False
        location = str(part.get_path() or "")  # FILE:LINE
        path = location.rpartition(":")[0]
        return COLLECTION in Path(os.path.realpath(path)).parents

    def _is_rescued(self, task: Any) -> bool:
        """Return whether a rescue section of this collection handles the task's failure, and therefore reports it."""
        rescue = rescuing_task(task)
        return rescue is not None and self._is_ours(rescue)

    # Status lines

    def v2_playbook_on_start(self, playbook: Any) -> None:
        super().v2_playbook_on_start(playbook)
        is_terminal = sys.stdout.isatty() and os.environ.get("TERM", "dumb") != "dumb"
        if is_terminal and not self.display.verbosity:
            self._screen = Screen(sys.stdout)
            self.display.display = self._display_above
            self._screen.start()

    def _display_above(self, msg: Any, *args: Any, **options: Any) -> None:
        """Print a message above the status lines, or show it in a node's line if it is progress.

        Workers inherit this method. They forward their messages to the main process, which calls it again.
        """
        progress = PROGRESS.match(str(msg))
        if self._screen is None or os.getpid() != self._main_pid:
            self._print(msg, *args, **options)
        elif progress:
            host, status = progress.groups()
            self._screen.update(host, status)
        else:
            with self._screen.above():
                self._print(msg, *args, **options)

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        if not self._is_ours(task):
            super().v2_runner_on_start(host, task)
        elif self._screen and host.name not in self._set_aside:
            self._screen.update(host.name, task.name)

    def _track_phase(self, event: Event) -> None:
        """Update a node's status line from the timeline that a step has set."""
        facts = event.result.get("ansible_facts") or {}
        timeline = facts.get("fleet_timeline")
        if not self._screen or not timeline:
            return
        latest = timeline[-1]
        if latest["ended"] is None:
            self._screen.enter(event.host, latest["phase"])
        else:
            self._screen.leave(event.host)

    # Task output

    def v2_playbook_on_play_start(self, play: Any) -> None:
        if self._is_ours(play):
            self.enter_play(play)
            if play.name != EXIT_CODE_PLAY:
                self._is_reported = False
        else:
            self._has_other_plays = True
            super().v2_playbook_on_play_start(play)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if self._is_ours(task):
            self.enter_task(task)
        else:
            super().v2_playbook_on_task_start(task, is_conditional)

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        if not self._is_ours(task):
            super().v2_playbook_on_handler_task_start(task)

    def v2_playbook_on_include(self, included_file: Any) -> None:
        if not self._is_ours(including_task(included_file)):
            super().v2_playbook_on_include(included_file)

    def v2_runner_on_ok(self, result: Any) -> None:
        event = unpack(result)
        if not self._is_ours(event.task):
            super().v2_runner_on_ok(result)
            return
        self.show_warnings(event)
        self._track_phase(event)
        results = [event.result, *event.result.get("results", ())]
        if any(isinstance(part, Mapping) and part.get(SET_ASIDE) for part in results):
            self._set_aside.add(event.host)
        elif not event.task.run_once:
            self._set_aside.discard(event.host)
        if "quiet" in event.result:  # the result of a step that writes the report
            self._is_report_pending = bool(event.result.get("quiet"))
            self._is_reported = not self._is_report_pending
            if self._is_reported:
                self._rescued.clear()
        if event.task.action == "ansible.builtin.debug":
            self._print_debug_message(event)

    def _print_debug_message(self, event: Event) -> None:
        """Print a message as it is, or a list line by line, after the host's name unless the task runs once."""
        message = event.result.get("msg", "")
        if isinstance(message, list):
            prefix = "" if event.task.run_once else f"{event.host:<16}  "
            message = "\n".join(f"{prefix}{line}" for line in message)
        self.display.display(str(message))

    def v2_runner_on_skipped(self, result: Any) -> None:
        if not self._is_ours(unpack(result).task):
            super().v2_runner_on_skipped(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        event = unpack(result)
        if not ignore_errors and self._is_rescued(event.task):
            self.show_warnings(event)
            self._rescued.append(event)
        elif not self._is_ours(event.task):
            super().v2_runner_on_failed(result, ignore_errors)
        else:
            self.show_warnings(event)
            if event.result.get("is_reported"):  # the step has printed its verdict
                self._is_reported = True
                return
            only_sets_exit_code = self._is_reported and event.task.action == "ansible.builtin.fail"
            if not ignore_errors and not only_sets_exit_code:
                self._print_failure(event, "failed")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        event = unpack(result)
        if not self._is_ours(event.task):
            super().v2_runner_on_unreachable(result)
        elif not event.task.ignore_unreachable:
            self._print_failure(event, "unreachable")

    def _print_failure(self, event: Event, status: str) -> None:
        """Print a failure in full, as text and not as JSON. status is "failed" or "unreachable"."""
        if self._screen:
            self._screen.leave(event.host)
        message = _failure_text(event.result, status)
        self.display.display(f"{event.host:<16}  {status}: {event.task.name}", color=C.COLOR_ERROR)
        for line in message.splitlines():
            self.display.display(f"  {line}", color=C.COLOR_ERROR)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        if not self._is_ours(unpack(result).task):
            super().v2_runner_item_on_ok(result)

    def v2_runner_item_on_failed(self, result: Any) -> None:
        event = unpack(result)
        if not self._is_ours(event.task) and not self._is_rescued(event.task):
            super().v2_runner_item_on_failed(result)

    def v2_runner_item_on_skipped(self, result: Any) -> None:
        if not self._is_ours(unpack(result).task):
            super().v2_runner_item_on_skipped(result)

    def v2_runner_retry(self, result: Any) -> None:
        if not self._is_ours(unpack(result).task):
            super().v2_runner_retry(result)

    def v2_playbook_on_no_hosts_matched(self) -> None:
        # Within a run, an empty play only means that no node needs that step.
        if not self._is_report_pending or not self._is_ours(self.play):
            super().v2_playbook_on_no_hosts_matched()

    def v2_playbook_on_no_hosts_remaining(self) -> None:
        if self._has_other_plays or not self._is_reported:
            super().v2_playbook_on_no_hosts_remaining()

    def v2_playbook_on_stats(self, stats: Any) -> None:
        """Print the recap only with -v, or if the user's own plays ran."""
        if self._screen:
            self._screen.end()
        if self._is_report_pending:  # the run ended before its summary
            for event in self._rescued:
                self._print_failure(event, "failed")
        if self._has_other_plays or self.display.verbosity:
            super().v2_playbook_on_stats(stats)
