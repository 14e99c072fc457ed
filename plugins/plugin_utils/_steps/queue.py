# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds back a step's module calls, so that they reach the node together with its next one.

The calls run in their order, and only their results come late. One call may overtake them: a read that cannot carry
them, such as a request to an API. Once a required call has failed, the step can call nothing else, even if it catches
the error. The calls may run twice, if an action repeats its own call after a lost connection.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from .._ansible.bundles import Call
from .._ansible.executor import Executor
from .._records import Result


@dataclass
class _Entry:
    call: Call
    conclude: Callable[[Result], None]


class CallQueue:
    def __init__(self, modules: Executor) -> None:
        self._modules = modules
        self._waiting: list[_Entry] = []
        self._failure: Exception | None = None

    def add(self, call: Call, conclude: Callable[[Result], None]) -> None:
        """Queue a call. conclude receives its result; if it raises an error, the later calls are dropped."""
        self._waiting.append(_Entry(call, conclude))

    def run(self, call: Call, delegate: str | None) -> Result:
        """Return the result of a call that follows the queued ones."""
        self._require_no_failure()
        if self._waiting and not delegate:
            self._modules.carry(self._calls(), call)
            self._conclude_finished()
        if call.result is not None:
            return call.result
        only_reads = call.dry_run or call.module.endswith("_info")
        if not only_reads:
            self.flush()
        return self._modules.run(call.module, call.arguments, call.dry_run, delegate)

    def flush(self) -> None:
        """Run the queued calls. Raises the error of any that has failed in this step."""
        self._require_no_failure()
        while self._waiting:
            self._modules.send(self._calls())
            self._conclude_finished()

    def _calls(self) -> list[Call]:
        return [entry.call for entry in self._waiting]

    def _require_no_failure(self) -> None:
        if self._failure:
            raise self._failure

    def _conclude_finished(self) -> None:
        while self._waiting and (result := self._waiting[0].call.result) is not None:
            entry, *later = self._waiting
            self._waiting = []  # what conclude() calls itself precedes the later ones
            try:
                entry.conclude(result)
            except Exception as error:
                self._failure = error
                raise
            self._waiting += later
