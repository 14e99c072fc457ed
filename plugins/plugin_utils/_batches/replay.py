# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of a node's tasks since the start of its phase, with which it returns to the task where it was set aside.

Ansible cannot jump to a task. But with its earlier facts and the same results, a node takes the same way through
conditions, loops and rescue sections again. A replayed task runs nothing.

Each result is a file, which moves from the directory unread to read. It may hold secrets, and a killed run leaves it
behind. So it is encrypted with a key that only the run's processes have.
"""

from __future__ import annotations

import base64
import os
import pickle
import shutil
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...module_utils._host.files import replacing
from .._records import Result

_KEY = base64.urlsafe_b64encode(os.urandom(32))
"""ansible-playbook imports this file before it forks: see action/__init__.py."""
_NEW = ".new"
"""The suffix of a result that no task has returned yet."""


@dataclass
class TaskResult:
    result: Result = field(default_factory=dict)
    facts: Result = field(default_factory=dict)
    replaced_facts: Result = field(default_factory=dict)  # their values before the task
    is_at_risk: bool | None = None  # the node, afterwards; None if the task cannot tell
    connection_error: str = ""


class Replay:
    def __init__(self, directory: Path) -> None:
        self._read = directory / "read"
        self._unread = directory / "unread"  # roles/fleet/vars/main.yml tests whether it exists

    @property
    def has_unread(self) -> bool:
        return bool(_files(self._unread))

    def write(self, task: str, result: TaskResult) -> None:
        """Store the result of the current task, in place of any earlier one."""
        self._unread.mkdir(exist_ok=True)
        number = len(_files(self._read))
        content = cipher().encrypt(pickle.dumps((task, result)))
        with replacing(str(self._unread / f"{number:06}{_NEW}"), durable=False) as stream:
            stream.write(content)

    def read(self, task: str) -> TaskResult:
        """Return the next result. Its change, diff and warnings are returned only once."""
        file = _files(self._unread)[0]
        recorded_task, recorded = _load(file)
        if recorded_task != task:
            # Not a failure: a rescue section must not act on outdated facts.
            error = f"Internal error: the node was to resume at '{recorded_task}'. What to do: run again"
            return TaskResult(connection_error=error)
        self._read.mkdir(exist_ok=True)
        file.rename(self._read / file.stem)
        self._end_if_complete()
        if file.suffix != _NEW:
            recorded.result["changed"] = False
            for key in ("diff", "warnings", "deprecations"):
                recorded.result.pop(key, None)
        return recorded

    def clear(self) -> None:
        """Let later replays start at the current task."""
        with suppress(FileNotFoundError):
            shutil.rmtree(self._read)

    def rewind(self) -> None:
        """Make the node due for a replay."""
        self._unread.mkdir(exist_ok=True)
        for file in _files(self._read):
            file.rename(self._unread / file.name)

    def start(self) -> Result:
        """Return the facts that the node had before the first of the tasks."""
        facts: Result = {}
        for file in reversed(_files(self._unread)):
            _task, recorded = _load(file)
            facts.update(recorded.replaced_facts)
        self._end_if_complete()
        return facts

    def _end_if_complete(self) -> None:
        if not self.has_unread:
            shutil.rmtree(self._unread)


def _files(directory: Path) -> list[Path]:
    """Return the results in a directory in order, without one that is only partly written."""
    return sorted(file for file in directory.glob("*") if file.name.removesuffix(_NEW).isdigit())


def _load(file: Path) -> tuple[str, TaskResult]:
    return pickle.loads(cipher().decrypt(file.read_bytes()))  # decrypt() has verified that this run wrote it


def cipher() -> Any:
    # ansible-core requires this library, but ansible-test imports plugins without it.
    from cryptography.fernet import Fernet

    return Fernet(_KEY)
