# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends a step's calls to its node in bundles, and returns each one's result to it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import Protocol

from .._records import Facts, Result
from . import bundles
from .bundles import Call

OF_ANY_MODULE = ("ansible_facts", "warnings", "deprecations")
"""What Ansible adds to a bundle's result, such as the interpreter that it has discovered. The first call gets it."""


class Node(Protocol):
    def bundle_for(self, modules: Iterable[str]) -> str:
        pass

    def arguments_of(self, call: Call) -> Result:
        pass

    def deliver(self, call: Call, result: Result) -> None:
        pass

    def run_module(self, module: str, arguments: Facts, dry_run: bool) -> Result:
        pass


class _Stopped(Exception):
    """The result of an earlier call has kept a module from running. This ends the module's action."""


class Carrier:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._earlier: Sequence[Call] = ()

    def has(self, modules: Iterable[str]) -> bool:
        """Return whether one bundle can run all these modules."""
        return bool(self._node.bundle_for(modules))

    @contextmanager
    def carrying(self, earlier: Sequence[Call]) -> Iterator[None]:
        """Let queued calls precede the first call() of a block. The block ends if one of them stops that."""
        self._earlier = earlier
        try:
            with suppress(_Stopped):
                yield
        finally:
            self._earlier = ()

    def call(self, module: str, arguments: Facts, check_mode: bool) -> Result:
        """Return a module's result. Its arguments have their defaults already."""
        if not self.has([module]):
            return self._node.run_module(module, arguments, check_mode)
        # After a lost connection or a crash, they are still without results, and are sent again.
        waiting = [call for call in self._earlier if call.result is None]
        bundle_result, responses = self._run_bundle(waiting, [Call(module, arguments, check_mode)])
        if not responses:
            return bundle_result
        if len(responses) <= len(waiting):
            raise _Stopped
        return responses[-1]

    def send(self, calls: Sequence[Call]) -> None:
        """Run queued calls: all of them if one bundle can, and otherwise the first."""
        first = calls[0]
        if not self.has([first.module]):
            result = self._node.run_module(first.module, self._node.arguments_of(first), first.dry_run)
            self._node.deliver(first, result)
            return
        if not self.has(call.module for call in calls):
            calls = [first]
        bundle_result, responses = self._run_bundle(calls, [])
        if not responses:
            self._node.deliver(first, bundle_result)

    def _run_bundle(self, queued: Sequence[Call], further: Sequence[Call]) -> tuple[Result, list[Result]]:
        """Return the bundle's own result, and its calls' unless it has crashed. The queued ones receive theirs."""
        calls = [replace(call, arguments=self._node.arguments_of(call)) for call in queued]
        calls += further
        bundle = self._node.bundle_for(call.module for call in calls)
        result = self._node.run_module(bundle, bundles.arguments(calls), dry_run=False)
        responses = [dict(response) for response in result.pop("responses", ())]
        if responses:
            responses[0].update({key: result[key] for key in OF_ANY_MODULE if key in result})
        for call, response in zip(queued, responses, strict=False):
            self._node.deliver(call, response)
        return result, responses
