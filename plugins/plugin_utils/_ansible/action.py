# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Base classes for actions."""

from __future__ import annotations

import base64
import contextlib
import json
import re
import shlex
from collections.abc import Callable, Iterator
from functools import partial
from os.path import splitext
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.template import Templar
from ansible.utils.display import Display

from ...module_utils._errors import FleetError, without_aliases
from .._records import Result
from . import bundles
from .bundles import PREFIX, Call
from .delegation import use_own_login
from .keepalive import SshSettings, digest, has_our_defaults
from .processes import temporary_directory
from .raw import Frame, NoResultError
from .silence import limit_waits

ROUTE_OPTIONS = ("host", "port", "remote_user", "ssh_args", "ssh_common_args", "ssh_extra_args")
"""The options of SSH that decide which account a connection reaches."""
MISSING_FILE = re.compile(r"base64: .*No such file or directory")


def hiding_file_content(action: ActionBase, module: str) -> contextlib.AbstractContextManager[None]:
    """Hide what slurp returns, which may be a configuration with secrets."""
    if module.endswith(".slurp"):
        return _hiding_output(action)
    return contextlib.nullcontext()


@contextlib.contextmanager
def _hiding_output(action: ActionBase) -> Iterator[None]:
    """With -vvv, keep SSH from showing the output of a command."""
    # At lower levels nothing is shown, and no_log would only hide the cause of a lost connection.
    if Display().verbosity < 3:
        yield
        return
    context = action._connection._play_context  # SSH reads this copy, not the action's own
    was_hidden = context.no_log
    context.no_log = True
    try:
        yield
    finally:
        context.no_log = was_hidden


def templar_for(action: ActionBase, variables: dict[str, Any]) -> Templar:
    """Return a templar for another host. Before ansible-core 2.19, lookups in a copy would see the action's own host."""
    return Templar(loader=action._loader, variables=variables)


def option_variables(plugin: Any) -> list[str]:
    """Return the names of the variables that can set the options of a connection or shell plugin."""
    names = []
    for option in plugin.option_definitions.values():
        for variable in option.get("vars") or ():
            names.append(variable["name"])
    return names


class Base(ActionBase):
    """Gives the actions what Ansible has only under private names."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        if task_vars and self._task.delegate_to:
            use_own_login(self._connection, self._task.delegate_to, task_vars, partial(templar_for, self))
        if task_vars and has_our_defaults(task_vars):
            limit_waits(self._connection, SshSettings(task_vars, self._templar))
        result: Result = super().run(tmp, task_vars)
        return result

    def _remote_expand_user(self, path: str, sudoable: bool = True, pathsep: str | None = None) -> str:
        """Ask a host only once per playbook for its temporary directory. Ansible would do so in every task."""
        if sudoable or self._connection.transport != "ssh":
            return str(super()._remote_expand_user(path, sudoable, pathsep))
        route = [str(self._connection.get_option(name)) for name in ROUTE_OPTIONS]
        cache = temporary_directory() / f"dbfleet-home-{digest([*route, path])}"
        with contextlib.suppress(OSError, ValueError):  # it is missing, or another worker is writing it
            return str(json.loads(cache.read_bytes()))
        expanded = str(super()._remote_expand_user(path, sudoable, pathsep))
        if expanded.startswith("/"):
            with contextlib.suppress(OSError):
                cache.write_text(json.dumps(expanded), encoding="ascii")
        return expanded

    @property
    def task(self) -> Any:
        return self._task

    @property
    def display(self) -> Any:
        return Display()

    def shell(self, command: str) -> Result:
        """Run a one-line command without Python, also in check mode, and return its own rc, stdout and stderr.

        Raises NoResultError if it has not run to its end. With sudo -i or -s, a shell expands its $names early.
        """
        frame = Frame(command)
        return frame.result_in(self._low_level_execute_command(frame.script))

    def _low_level_execute_command(self, cmd: str, sudoable: bool = True, **options: Any) -> Result:
        """Frame Ansible's own commands for the temporary directory, whose path it takes from the session's last line."""
        if sudoable or any(options.values()):  # a module, whose result Ansible finds itself, or a frame of shell()
            return dict(super()._low_level_execute_command(cmd, sudoable=sudoable, **options))
        frame = Frame(cmd)
        try:
            result = frame.result_in(super()._low_level_execute_command(frame.script, sudoable=False))
        except NoResultError as error:
            # Ansible, too, calls a host unreachable on which it cannot create that directory.
            raise AnsibleConnectionFailure(str(error)) from error
        return {**result, "stdout_lines": result["stdout"].splitlines(), "stderr_lines": result["stderr"].splitlines()}

    def read_file(self, path: str) -> bytes:
        """Return a small file of the node, without the cost of a module.

        Raises FileNotFoundError if it is missing, and another OSError if it cannot be read.
        """
        try:
            with _hiding_output(self):
                result = self.shell(f"LC_ALL=C base64 -- {shlex.quote(path)}")
        except NoResultError as error:
            raise OSError(str(error)) from error
        if result["rc"] == 0:
            return base64.b64decode(result["stdout"])
        if MISSING_FILE.search(result["stderr"]):
            raise FileNotFoundError(result["stderr"])
        raise OSError(result["stderr"] or f"exit code {result['rc']}")

    def upload(self, source: str, name: str) -> str:
        """Copy a file into the task's temporary directory on the node, and return its path there."""
        shell = self._connection._shell
        if shell.tmpdir is None:
            self._make_tmp_path()
        path: str = shell.join_path(shell.tmpdir, name)
        self._transfer_file(source, path)
        self._fixup_perms2((shell.tmpdir, path))
        return path

    def may_be_staged(self, directory: str, sha256: str) -> bool:
        """Return whether a directory of node_package has a package with a digest, or a rebuilt one."""
        command = shlex.join(["grep", "-qsF", "-e", sha256, "-e", '"source": "rebuilt"', "--"])
        return bool(self.shell(f"{command} {shlex.quote(directory)}/*.json")["rc"] == 0)

    def upload_package(self, source: str) -> str:
        """Like upload(), under a name that differs for each source: a step may upload two before it stages them."""
        _stem, extension = splitext(source)
        return self.upload(source, f"package-{digest(source)[:8]}{extension}")


class Action(Base):
    """An action whose task fails on a FleetError."""

    bundled_call: Callable[[str, Result], Result] | None = None
    """Sends a call together with the step's queued ones. Only an action that a step calls on its node has it."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        result: Result = super().run(tmp, task_vars)
        self.task_vars = task_vars or {}
        try:
            return {**result, **self._run()}
        except FleetError as error:
            raise AnsibleActionFail(str(error)) from error

    def _run(self) -> Result:
        """Return the task's result. Initialize any state here: Ansible retries a task on the same instance."""
        raise NotImplementedError

    def _validate(self, spec: dict[str, Any], **rules: Any) -> Result:
        """Return the task's arguments, converted and with defaults."""
        _validation, arguments = self.validate_argument_spec(argument_spec=spec, **rules)
        return without_aliases(arguments, spec)

    def _call(self, module: str, arguments: Result) -> Result:
        """Return the result of a module or an operation, also if it failed."""
        if self.bundled_call and module.startswith(PREFIX):
            return self.bundled_call(module, arguments)
        if bundles.is_internal(module):
            call = Call(module, arguments, self._task.check_mode)
            result = self._call(bundles.choose([module]), bundles.arguments([call]))
            responses = bundles.responses_in(result)
            return responses[0] if responses else result
        with hiding_file_content(self, module):
            return dict(self._execute_module(module_name=module, module_args=arguments, task_vars=self.task_vars))


class PlainAction(Action):
    """Sends an operation that has no action of its own to a delegate."""

    def _run(self) -> Result:
        return self._call(self._task.action, self._task.args)
