# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Base classes for the actions of API modules.

On the controller they add SSH routes, and run the module in the task's process: an upgrade queries each node several
times, and starting a module takes longer than its requests. The arguments are still validated, and secrets masked.
On macOS, or with become, async, an environment or another Python, the module gets a process of its own, and its routes
in a file. A task that may need SSH runs without become.
"""

from __future__ import annotations

import contextlib
import platform
import sys
import time
from collections.abc import Iterator
from types import ModuleType, SimpleNamespace
from typing import Any, ClassVar

from ansible.errors import AnsibleActionFail
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.errors import AnsibleValidationError, UnsupportedError
from ansible.plugins.action import ActionBase
from ansible.plugins.action.normal import ActionModule as NormalAction

from ...module_utils._errors import FleetError, without_aliases, without_secrets
from ...module_utils._http import routing
from .._records import Result
from . import console
from .action import Base
from .processes import playbook_alive
from .ssh_routes import Routes

QUIET = 4.0
"""Minimum seconds between progress lines."""


class ApiAction(Base, NormalAction):
    """Runs an API module in the process of its task if possible, otherwise as Ansible normally does."""

    module: ModuleType
    """A module with SPEC, the arguments of AnsibleModule, and execute(params, check_mode)."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        variables = task_vars or {}
        in_process = can_run_in_process(self, variables)
        with routed(self, variables, in_process):
            if in_process:
                return execute(self._module_for(variables), self._task.args, self._task.check_mode)
            result: Result = super().run(tmp, task_vars)
            return result

    def _module_for(self, task_vars: dict[str, Any]) -> Any:
        """Return the module that runs in this process."""
        return self.module


class ProgressAction(ApiAction):
    """Runs a slow API module, displays its progress, and stops if ansible-playbook is killed.

    The module's execute() takes a third argument: a callback that receives the progress every few seconds.
    """

    module: Any
    label: ClassVar[str]
    """The label of the progress lines."""

    def describe(self, progress: Result) -> str:
        """Format the progress, for one database if there are several."""
        raise NotImplementedError

    def _module_for(self, task_vars: dict[str, Any]) -> Any:
        """Return the module, with the callback for its progress bound to execute()."""
        host = task_vars.get("inventory_hostname", "")
        last_shown = time.monotonic() - QUIET

        def show(progress: Result) -> None:
            nonlocal last_shown
            if not playbook_alive():
                raise AnsibleActionFail("ansible-playbook has exited")
            if time.monotonic() - last_shown >= QUIET:
                last_shown = time.monotonic()
                console.show(f"{host}  {self.label}: {self._format_overall(progress)}")

        def execute_with_progress(params: Result, check_mode: bool) -> Result:
            return self.module.execute(params, check_mode, show)

        return SimpleNamespace(SPEC=self.module.SPEC, execute=execute_with_progress)

    def _format_overall(self, progress: Result) -> str:
        """Format the overall progress and that of the current database."""
        if "databases_total" not in progress:
            database = self._task.args.get("database")
            return f"{database}, {self.describe(progress)}" if database else self.describe(progress)
        text = f"{progress['databases_done']}/{progress['databases_total']} databases"
        if progress["progress"]:
            text += f"; {progress['database']}, {self.describe(progress['progress'])}"
        return text


@contextlib.contextmanager
def routed(action: Base, task_vars: dict[str, Any], in_process: bool) -> Iterator[None]:
    """Let a module that runs on the controller reach APIs through SSH."""
    if in_process:
        with routing.using(Routes(action, task_vars)):
            yield
        return
    connection = action._connection
    if connection.transport != "local":
        yield
        return

    task = action._task
    environment = task.environment
    become = connection.become
    try:
        routes_file = _save_routes(action, task_vars)
    except FleetError as error:
        raise AnsibleActionFail(str(error), result={**error.fields(), **error.facts}) from None
    if routes_file:
        task.environment = [*(environment or []), {routing.ENVIRONMENT: routes_file}]
        # The routes, the SSH keys and the known hosts are those of the playbook's user.
        connection.set_become_plugin(None)
    try:
        yield
    finally:
        task.environment = environment
        connection.set_become_plugin(become)


def _save_routes(action: Base, task_vars: dict[str, Any]) -> str:
    """Return the file of routes for a module in its own process, or "" if it has become and needs no SSH."""
    routes = Routes(action, task_vars)
    has_become = bool(action._connection.become)
    if has_become and not routes.may_require_ssh():
        return ""
    if not action._task.async_val:
        return routes.save()
    if has_become:  # async_status would look for the job among those of the other user
        raise FleetError(
            "With both async and become, a task on the controller cannot reach the API through SSH",
            remedy="set become: false on this task, and on any async_status that waits for it",
        )
    # The job can outlive the run and its files. Ansible keeps the task's own directory until the job ends.
    return action.upload(routes.save(), "routes.json")


def can_run_in_process(action: ActionBase, task_vars: dict[str, Any]) -> bool:
    """Return whether the module would run on the controller, as the same user and with the same Python."""
    task = action._task
    delegated = task_vars.get("ansible_delegated_vars", {}).get(task.delegate_to, task_vars)
    interpreter = action._templar.template(delegated.get("ansible_python_interpreter"))
    return (
        action._connection.transport == "local"
        and interpreter == sys.executable
        and not action._connection.become
        and not task.async_val
        and not any(task.environment or [])
        # macOS aborts a forked process that reads the proxy settings.
        and platform.system() != "Darwin"
    )


def execute(module: ModuleType, arguments: dict[str, Any], check_mode: bool) -> Result:
    """Validate the arguments, run the module, and return its result with secrets masked."""
    validation = ArgumentSpecValidator(**module.SPEC).validate(arguments)
    params = without_aliases(validation.validated_parameters, module.SPEC["argument_spec"])
    if validation.error_messages:
        result = failure("; ".join(_message(error) for error in validation.errors.errors))
    else:
        try:
            result = {"changed": False, **module.execute(params, check_mode)}
        except FleetError as error:
            result = {**failure(str(error), **error.facts), **error.fields()}
    return without_secrets(result, params, validation._no_log_values)


def _message(error: AnsibleValidationError) -> str:
    """Return the error as a module words it. Ansible's validator leaves the beginning of this one to its caller."""
    if isinstance(error, UnsupportedError):
        return f"Unsupported parameters for this module: {error.msg}"
    return str(error.msg)


def failure(message: str, **facts: Any) -> Result:
    """Return the result of a failed module."""
    return {"failed": True, "changed": False, "msg": message, **facts}
