# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base class of the callback.

Ansible only warns about an error in a callback, so a private name that is missing here stops no run.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from ansible.plugins.callback.default import CallbackModule as Default

from .compatibility import ANSIBLE_CORE, warn_if_callback_lacks_names


class Event(NamedTuple):
    host: str
    task: Any
    result: Any


def unpack(result: Any) -> Event:
    """Return the parts of a task's result, which have public names only from ansible-core 2.19 on."""
    if ANSIBLE_CORE >= (2, 19):
        return Event(result.host.name, result.task, result.result)
    return Event(result._host.name, result._task, result._result)


def including_task(included_file: Any) -> Any:
    return included_file._task


def rescuing_task(task: Any) -> Any:
    """Return the first task of the rescue section that handles a task's failure, or None."""
    ancestors = set()
    while task is not None:
        if getattr(task, "rescue", None) and any(child._uuid in ancestors for child in task.block):
            return task.rescue[0]
        ancestors.add(task._uuid)
        task = task._parent
    return None


class Callback(Default):
    """Lets a subclass keep the default callback informed of what it does not print."""

    def __init__(self) -> None:
        super().__init__()
        warn_if_callback_lacks_names(self)

    @property
    def display(self) -> Any:
        return self._display

    @property
    def play(self) -> Any:
        return self._play

    def enter_play(self, play: Any) -> None:
        self._play = play

    def enter_task(self, task: Any) -> None:
        self._last_task_name = task.get_name().strip()  # the heading of --diff output

    def show_warnings(self, event: Event) -> None:
        self._handle_warnings(event.result)
