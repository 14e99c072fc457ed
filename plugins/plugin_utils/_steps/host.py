# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An inventory host as a step sees it: its variables, the facts that the step sets, and the modules that it can run."""

from __future__ import annotations

import base64
import copy
import json
import shlex
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, overload

from ansible.errors import AnsibleError

from ...module_utils._errors import FleetError
from .._ansible.bundles import PREFIX, Call
from .._ansible.executor import Executor
from .._records import Facts, HostVars, Result
from .._records.node import Slurped
from .errors import CRASHED, reason, require_success, variable_error
from .modules import NODE_NOTE, SLURP, Module, R
from .queue import CallQueue

MODULE_FACTS = ("discovered_interpreter_python", "fleet_timeline")
"""The only facts that a module can set. A step's facts outrank the inventory, and a node must not choose them."""


class Lazy(Mapping[str, Any]):
    """A mapping whose values are converted when they are first read."""

    def __init__(self, source: Facts, convert: Callable[[Any], Any]) -> None:
        self._source = source
        self._convert = convert
        self.cache: Result = {}

    def __getitem__(self, name: str) -> Any:
        if name not in self.cache:
            if name not in self._source:
                raise KeyError(name)
            self.cache[name] = self._convert(self._source[name])
        return self.cache[name]

    def __contains__(self, name: object) -> bool:
        return name in self._source

    def __iter__(self) -> Iterator[str]:
        return iter(self._source)

    def __len__(self) -> int:
        return len(self._source)


class LazyHosts(Lazy):
    """Ansible's hostvars, whose errors do not name the host."""

    def __getitem__(self, name: str) -> Any:
        try:
            return super().__getitem__(name)
        except AnsibleError as error:
            raise FleetError(f"The variables of {name} cannot be read: {variable_error(error)}") from error


def plain(value: Any) -> Any:
    """Return a copy of a variable's value in built-in containers, with vault secrets decrypted."""
    if isinstance(value, Mapping):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(item) for item in value]
    if getattr(value, "__ENCRYPTED__", False) is True:
        return value.data
    return value


def _without_deprecated_key(value: Any) -> Any:
    """Drop skipped_reason from the result of an empty loop. ansible-core 2.22 prints a warning if that is rendered."""
    if isinstance(value, dict) and "skipped_reason" in value:
        return {key: value[key] for key in value if key != "skipped_reason"}
    return value


class Host:
    """The host of a step. A module's name without a dot is of this collection, and an argument of None is omitted."""

    def __init__(self, variables: Facts, render: Callable[[Any], Any], modules: Executor, check_mode: bool) -> None:
        self.name = str(variables["inventory_hostname"])
        self.check_mode = check_mode
        self.facts: Result = {}
        """The facts that this step has set."""
        self._rendered = Lazy(variables, lambda value: plain(render(_without_deprecated_key(value))))
        self.variables: Facts = ChainMap(self.facts, self._rendered)  # type: ignore[arg-type]
        """Everything that the task sees, including role defaults and play variables."""
        self.hostvars: HostVars = LazyHosts(variables["hostvars"], self._with_own_facts)
        self.failed_task: Facts = variables.get("ansible_failed_task") or {}
        """In a rescue section: name, action and no_log."""
        self._modules = modules
        self._queue = CallQueue(modules)
        self._dry_run = False
        self._delegate: str | None = None

    def _with_own_facts(self, variables: Facts) -> Facts:
        """Return one host's entry of hostvars. That of this host also shows the facts that the step has set."""
        converted = Lazy(variables, plain)
        if variables["inventory_hostname"] != self.name:
            return converted
        return ChainMap(self.facts, converted)  # type: ignore[arg-type]

    @property
    def address(self) -> str:
        """The inventory's address of the host."""
        return str(self.hostvars[self.name].get("ansible_host") or self.name)

    def set(self, **facts: Any) -> None:
        """Set facts for the rest of this step, and for later tasks."""
        facts = plain(facts)
        self.facts.update(facts)
        self._modules.define(facts)
        self._rendered.cache.clear()  # a default may refer to a fact

    def mark_changed(self) -> None:
        """Report the step's task as changed, for a change that no module has made."""
        self._modules.result["changed"] = True

    @property
    def dry_run(self) -> Host:
        """The same host, whose modules run in check mode and do not count as changes."""
        host = copy.copy(self)
        host._dry_run = True
        return host

    def via(self, delegate: str) -> Host:
        """Return the same host, whose modules run on a delegate without become."""
        host = copy.copy(self)
        host._delegate = delegate
        return host

    @overload
    def attempt(self, module: Module[R], /, **arguments: Any) -> R:
        pass

    @overload
    def attempt(self, module: str, /, **arguments: Any) -> Result:
        pass

    def attempt(self, module: Module[R] | str, /, **arguments: Any) -> Facts:
        """Run a module and return its result, also if it failed."""
        result = self._queue.run(self._call_of(module, arguments), self._delegate)
        self._receive(result)
        return result

    def _call_of(self, module: Module[R] | str, arguments: Facts) -> Call:
        given = {name: value for name, value in arguments.items() if value is not None}
        name = module.name if isinstance(module, Module) else module
        full_name = name if "." in name else PREFIX + name
        return Call(full_name, plain(given), self._dry_run)

    def _receive(self, result: Result) -> None:
        if str(result.get("msg")).startswith(CRASHED):
            result["msg"] = reason(result)
        self._take_facts(result)

    def _take_facts(self, result: Result) -> None:
        """Move the facts that a module may set from its result to the host."""
        returned = result.get("ansible_facts", {})
        facts = {}
        for name in MODULE_FACTS:
            if name in returned:
                facts[name] = returned.pop(name)
        if facts:
            self.set(**facts)

    @overload
    def call(self, module: Module[R], /, **arguments: Any) -> R:
        pass

    @overload
    def call(self, module: str, /, **arguments: Any) -> Result:
        pass

    def call(self, module: Module[R] | str, /, **arguments: Any) -> Facts:
        """Run a module and return its result. Raises ModuleError if it failed."""
        result = self.attempt(module, **arguments)
        require_success(result)
        return result

    @overload
    def attempt_later(self, module: Module[R], /, **arguments: Any) -> Callable[[], R]:
        pass

    @overload
    def attempt_later(self, module: str, /, **arguments: Any) -> Callable[[], Result]:
        pass

    def attempt_later(self, module: Module[R] | str, /, **arguments: Any) -> Callable[[], Facts]:
        """Like attempt(), together with the step's next call. Return a function that gives the result."""
        return self.queue(module, arguments)

    @overload
    def call_later(self, module: Module[R], then: Callable[[R], None] | None = None, /, **arguments: Any) -> None:
        pass

    @overload
    def call_later(self, module: str, then: Callable[[Result], None] | None = None, /, **arguments: Any) -> None:
        pass

    def call_later(
        self, module: Module[R] | str, then: Callable[[Any], None] | None = None, /, **arguments: Any
    ) -> None:
        """Like call(), together with the step's next call. then receives the result.

        If the module fails, no later one runs, and their calls raise its ModuleError.
        """

        def conclude(result: Result) -> None:
            require_success(result)
            if then:
                then(result)

        self.queue(module, arguments, ["failed"], conclude)

    def queue(
        self,
        module: Module[R] | str,
        arguments: Facts,
        stops_at: Sequence[str] = (),
        conclude: Callable[[Result], None] | None = None,
    ) -> Callable[[], Result]:
        """Queue a call on the node itself, which runs without any action of its module. See queue.py.

        If its result has a key of stops_at, conclude sees that before any later call runs.
        """
        call = self._call_of(module, arguments)
        call.stops_at = stops_at

        def receive(result: Result) -> None:
            self._receive(result)
            if conclude:
                conclude(result)

        def result() -> Result:
            if call.result is None:
                self.flush()
            return call.result or {}

        self._queue.add(call, receive)
        return result

    def flush(self) -> None:
        """Run the queued calls now. Otherwise the end of the step does."""
        self._queue.flush()

    def shell(self, command: str) -> Result:
        """Run a command on a node that may have no Python, also in check mode.

        Return its own rc, stdout and stderr, without what the login prints. Raises NoResultError if there are none.
        """
        self.flush()
        return self._modules.shell(command)

    def slurp(self, path: str) -> Slurped:
        """Return a file as the module slurp does: with content, or with msg if it cannot be read.

        It may overtake queued calls.
        """
        if self._can_use_shell(path):
            try:
                content = base64.b64encode(self._modules.read_file(path)).decode("ascii")
                return {"changed": False, "failed": False, "content": content, "source": path}
            except FileNotFoundError:
                return {"changed": False, "failed": True, "msg": f"file not found: {path}"}
            except OSError:
                pass  # the module says why
        return self.attempt(SLURP, src=path)

    def _can_use_shell(self, path: str) -> bool:
        """Return whether a command can take the place of a module, which would expand ~ and variables in a path."""
        return not self._delegate and path.startswith("/") and "$" not in path

    def read(self, path: str) -> Slurped:
        """Return a file like slurp, but raise ModuleError if it cannot be read."""
        result = self.slurp(path)
        require_success(result)
        return result

    def stat(self, path: str, follow: bool = False) -> Result:
        """Return the result of the module stat, with the path as item."""
        result = self.call("ansible.builtin.stat", path=path, follow=follow, get_checksum=False)
        return {**result, "item": path}

    def read_json(self, path: str) -> Any:
        """Return a JSON document from the node. Raises FleetError if it cannot be read."""
        try:
            return json.loads(base64.b64decode(self.read(path)["content"]))
        except ValueError as error:
            raise FleetError(f"{path} is not valid JSON: {error}") from error

    def exists(self, path: str) -> bool:
        """Return whether a small file exists. Raises ModuleError if that is unknown. It may overtake queued calls."""
        if self._can_use_shell(path):
            try:
                self._modules.read_file(path)
                return True
            except FileNotFoundError:
                return False
            except OSError:
                pass  # the module says why
        return bool(self.stat(path)["stat"]["exists"])

    def upload_package(self, source: str, directory: str, sha256: str) -> str:
        """Return the option path with which a queued node_package stages a file, or "" if it may be staged already."""
        return self._modules.upload_package(source, directory, sha256)

    def write_json(self, path: str, document: Any, preceded_by: Facts | None = None) -> None:
        """Write a JSON document into the state directory. preceded_by: others, by path, that the call writes first."""
        texts = {other_path: json.dumps(other) for other_path, other in (preceded_by or {}).items()}
        self.call(NODE_NOTE, path=path, content=json.dumps(document), preceded_by=texts or None)

    def remove_files(self, paths: Sequence[str]) -> None:
        """Remove some of the collection's own files, without the cost of a module or a reported change."""
        if all(map(self._can_use_shell, paths)) and not self.check_mode:
            if self.shell(shlex.join(["rm", "-f", "--", *paths]))["rc"] == 0:
                return
        for path in paths:
            self.remove(path)

    def remove(self, path: str) -> None:
        self.call("ansible.builtin.file", path=path, state="absent")
