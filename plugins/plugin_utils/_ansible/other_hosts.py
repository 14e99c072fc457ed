# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a command on another host of an action's task, with that host's own connection and become settings."""

from __future__ import annotations

import copy
import inspect
import multiprocessing
from typing import Any

from ansible.executor.task_executor import TaskExecutor

from ...module_utils._errors import FleetError
from .action import Base, templar_for


def run_on(action: Base, name: str, command: str) -> None:
    """Run a command without Python, and leave no connection open. Raises an error if it fails."""
    connection, context = _connect(action, name)
    if connection.transport == "ssh":
        # Use the run's shared connection if there is one. A new one would linger, for each host of the fleet.
        connection.set_option("ssh_args", f"-o ControlMaster=no {connection.get_option('ssh_args') or ''}")
    on_host = copy.copy(action)
    on_host._connection = connection
    on_host._play_context = context
    try:
        result = on_host.shell(command)
    finally:
        connection.close()
    if result["rc"]:
        raise FleetError(f"exit code {result['rc']} {result['stdout']} {result['stderr']}".strip())


def _connect(action: Base, name: str) -> tuple[Any, Any]:
    """Return the connection and the play context that Ansible would give the action's task on a host."""
    task = copy.copy(action._task)
    # Newer versions of ansible-core overwrite this keyword with the plugin of the action's own host.
    task.connection = task.get_play().connection
    manager = task.get_variable_manager()
    host = manager._inventory.get_host(name)
    # Without these lists, Ansible would match the play's host patterns again.
    variables = manager.get_vars(play=task.get_play(), host=host, task=task, _hosts=[name], _hosts_all=[name])
    templar = templar_for(action, variables)

    # Start from the worker's play context: the action's own holds another host's user and password.
    context = vars(multiprocessing.current_process())["_play_context"]
    context = context.set_task_and_variable_override(task, variables, templar)
    context.post_validate(templar)
    context.remote_addr = context.remote_addr or host.address

    # The parameters differ between versions of ansible-core. Connecting needs only these.
    needed = {"host": host, "task": task, "play_context": context, "shared_loader_obj": action._shared_loader_obj}
    needed.update(job_vars=variables, loader=action._loader)
    parameters = inspect.signature(TaskExecutor).parameters
    executor = TaskExecutor(**{parameter: needed.get(parameter) for parameter in parameters})
    plugin = templar.template(variables.get("ansible_connection") or task.connection)
    executor._connection = executor._get_connection(variables, templar, plugin)
    executor._set_connection_options(variables, templar)
    return executor._connection, context
