# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What -vvv shows of a step: its module calls, and where it failed."""

from __future__ import annotations

import json
import re
import time
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ...module_utils._errors import MASK
from .._ansible.action import Action, Base
from .._ansible.bundles import Call
from .._ansible.executor import Executor
from .._records import Facts, Result

COLLECTION = f"{Path(__file__).parents[3]}/"
WIDTH = 2000
"""How many characters of a call's arguments are shown. A plan has those of the whole fleet."""
_HIDDEN = re.compile(r"password|secret|token|content|config$|settings|overrides|environment$|values?$")
_SHOWN = re.compile(
    r"(^|_)(binary|database|dest|dir|direction|directories|file|gather|group|host|id|level|limit|method|mode|name|node|owner"
    r"|path|phase|pid|port|process|product|program|rollback|service|sha256|source|src|state|target|timeout|url|user|username|version)s?$"
)
"""Any other argument may quote a configuration, in which a secret can have any name."""
_URL = re.compile(r"(\w+://)(?:.*@)?([^/?#;]*)([^?#;]*).*", re.DOTALL)
"""Captures the scheme, the host and the path, but not the credentials or the query."""


def masked(value: Any, key: str = "") -> Any:
    """Return a module's arguments with only the values that are known to be harmless."""
    if value is None or isinstance(value, bool) or value in ("", [], {}):
        return value
    if _HIDDEN.search(key):
        return MASK
    if isinstance(value, Mapping):
        return {str(name): masked(item, str(name)) for name, item in value.items()}
    if isinstance(value, list):
        return [masked(item, key) for item in value]
    if not _SHOWN.search(key):
        return MASK
    if isinstance(value, (int, float)):
        return value
    return _URL.sub(r"\1\2\3", str(value))


def origin(error: BaseException) -> str:
    """Return the last line of the collection's code on the way to an error."""
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        if frame.filename.startswith(COLLECTION):
            return f"{frame.filename.removeprefix(COLLECTION)}:{frame.lineno}"
    return "an unknown place"


def _outcome(result: Result) -> str:
    if result["failed"]:
        return "failed"
    return "changed" if result["changed"] else "ok"


class TracingExecutor(Executor):
    """Displays each call when it starts, in case it hangs, and when it ends."""

    def __init__(
        self, action: Base, variables: dict[str, Any], actions: Mapping[str, type[Action]], step: Callable[..., object]
    ) -> None:
        super().__init__(action, variables, actions)
        self._code = step.__code__

    def run(self, module: str, arguments: Facts, dry_run: bool, delegate: str | None) -> Result:
        if self._action.display.verbosity < 3:
            return super().run(module, arguments, dry_run, delegate)
        call = module
        if delegate:
            call += f" on {delegate}"
        if dry_run:
            call += " in check mode"
        shown_arguments = self._format_arguments(arguments)

        self._show(f"{call} starts")
        started = time.monotonic()
        outcome = "failed"  # if the call raises an exception
        try:
            result = super().run(module, arguments, dry_run, delegate)
            outcome = _outcome(result)
            return result
        finally:
            self._show(f"{call} {outcome} in {time.monotonic() - started:.2f} s: {shown_arguments}")

    def _arguments_of(self, call: Call) -> Result:
        self._show(f"{call.module} starts from the queue")
        return super()._arguments_of(call)

    def _deliver(self, call: Call, result: Result) -> None:
        super()._deliver(call, result)
        if call.result and self._action.display.verbosity >= 3:
            self._show(f"{call.module} {_outcome(call.result)}: {self._format_arguments(call.arguments)}")

    def _format_arguments(self, arguments: Facts) -> str:
        if self._action.task.no_log:
            return "(no_log)"
        text = json.dumps(masked(arguments))
        if len(text) > WIDTH:
            return text[:WIDTH] + "..."
        return text

    def show_traceback(self, error: Exception) -> None:
        """Display where an error was raised. Its message is left to the task's result, where no_log applies."""
        frames = "".join(traceback.format_tb(error.__traceback__))
        self._show(f"raised {type(error).__name__}. Traceback (most recent call last):\n{frames}")

    def _show(self, text: str) -> None:
        place = f"{self._code.co_filename.removeprefix(COLLECTION)}:{self._current_line()}"
        host = self._variables["inventory_hostname"]
        self._action.display.vvv(f"STEP {place} {self._code.co_name}: {text}", host=host)

    def _current_line(self) -> int:
        """Return the line that the step is executing, or its first one if it has ended."""
        for frame, line in traceback.walk_stack(None):
            if frame.f_code is self._code:
                return line
        return self._code.co_firstlineno
