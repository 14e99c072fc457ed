# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs modules and sets facts from within an action."""

from __future__ import annotations

import copy
import multiprocessing
import os
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from importlib.util import find_spec
from typing import Any, NamedTuple

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins import action as action_plugins
from ansible.plugins.loader import action_loader, connection_loader, module_loader

from ...module_utils._runtime import current
from .._records import Facts, Result
from .action import Base, hiding_file_content, option_variables
from .compatibility import ANSIBLE_CORE
from .follower import playbook_alive

INTERPRETER = "discovered_interpreter_python"


class Target(NamedTuple):
    """Where a module runs."""

    connection: Any
    play_context: Any
    variables: dict[str, Any]


class Executor:
    """Runs modules as the action's own task would, and collects what Ansible shows of them."""

    def __init__(self, action: Base, variables: dict[str, Any]) -> None:
        self._action = action
        self._variables = variables
        self._delegates: dict[str, Target] = {}
        self.result: Result = {"changed": False}
        if INTERPRETER in variables and INTERPRETER not in variables.get("ansible_facts", {}):  # set by an earlier step
            variables["ansible_facts"] = {**variables.get("ansible_facts", {}), INTERPRETER: variables[INTERPRETER]}

    def run(self, module: str, arguments: Facts, dry_run: bool, delegate: str | None) -> Result:
        """Return a module's result, also if it failed. A lost connection raises AnsibleConnectionFailure."""
        if not playbook_alive():
            raise AnsibleActionFail("ansible-playbook has exited")
        task = copy.copy(self._action._task)
        task.action, task.check_mode = module, dry_run or task.check_mode
        task.args = {**self._module_defaults(module), **arguments}
        target = Target(self._action._connection, self._action._play_context, self._variables)
        if delegate:
            task.delegate_to, task.become = delegate, False
            target = self._delegates[delegate] = self._delegates.get(delegate) or self._connect(task)
        if not task.delegate_to:
            task.environment = [*(task.environment or []), *self._runtime_environment()]
        result = self._run_action(task, target)
        if task.delegate_to:
            result.get("ansible_facts", {}).pop(INTERPRETER, None)
        self._collect(result, dry_run)
        return {"changed": False, "failed": result.get("rc", 0) != 0, **result}

    def shell(self, command: str) -> Result:
        """Run a command without Python, also in check mode."""
        return self._action.shell(command)

    def renderer(self) -> Callable[[Any], Any]:
        """Return the function that evaluates the templates in a value."""
        return self._action._templar.copy_with_new_env(available_variables=self._variables).template

    def define(self, facts: Facts) -> None:
        """Show facts to the templates and modules of this step."""
        self._variables.update(_as_data(facts))

    def publish(self, result: Facts, facts: Facts) -> Result:
        """Return the result of a successful task, which sets facts as set_fact does: above play variables, and never cached."""
        if ANSIBLE_CORE >= (2, 21):
            self._action.register_host_variables({}, action_plugins.VariableLayer.CACHEABLE_FACT)
            self._action.register_host_variables(dict(facts), action_plugins.VariableLayer.EPHEMERAL_FACT)
        else:  # These versions decide by the action's name, which they read back from the worker unless the task has a loop.
            self._action._task.action = "ansible.builtin.set_fact"
        return _as_data({**result, **self.result, "ansible_facts": facts})  # Ansible would trust a result of set_fact

    def close(self) -> None:
        for target in self._delegates.values():
            target.connection.close()
        with suppress(AnsibleConnectionFailure):  # the step has its result, and may have expected the loss
            self._action.cleanup()
        self._action._cleanup_remote_tmp = False

    def _run_action(self, task: Any, target: Target) -> Result:
        routed = module_loader.find_plugin_with_context(task.action).action_plugin
        handler = action_loader.get(
            routed or (task.action if action_loader.has_plugin(task.action) else "ansible.legacy.normal"),
            task=task,
            connection=target.connection,
            play_context=target.play_context,
            loader=self._action._loader,
            templar=self._action._templar,
            shared_loader_obj=self._action._shared_loader_obj,
        )
        if not task.delegate_to:
            # Without pipelining, a directory for each module would cost three more round trips.
            handler._make_tmp_path = self._action._make_tmp_path
        try:
            with hiding_file_content(handler, task.action):
                return dict(handler.run(task_vars=target.variables))
        except AnsibleActionFail as error:
            return {"msg": str(error), **error.result, "failed": True}
        finally:
            handler.cleanup()

    def _runtime_environment(self) -> list[Result]:
        """Return the environment that selects the server's container for a module on the node, if there is one."""
        container = self._variables.get("fleet_runtime")
        if not container:
            return []
        return [_as_data({current.VARIABLE: current.encode(container["selection"])})]

    def _collect(self, result: Result, dry_run: bool) -> None:
        """Move what belongs to the task out of a module's result."""
        for key in ("warnings", "deprecations"):
            if found := result.pop(key, None):
                self.result.setdefault(key, []).extend(found)
        if result.get("changed") and not dry_run:
            self.result["changed"] = True
            if diff := result.get("diff"):
                self.result.setdefault("diff", []).extend(diff if isinstance(diff, list) else [diff])
        for key in [key for key in result if key.startswith("_ansible_") or key in ("invocation", "exception")]:
            del result[key]

    def _module_defaults(self, module: str) -> Result:
        task = self._action._task
        names = [*(f"group/{group}" for group in task.get_play()._action_groups.get(module, ())), module]
        defaults = {name: options for entry in task.module_defaults or () for name, options in entry.items()}
        return {
            key: value
            for name in names
            for key, value in self._action._templar.template(defaults.get(name, {})).items()
        }

    def _connect(self, task: Any) -> Target:
        """Connect to the task's delegate with the delegate's own variables, and without become."""
        manager, templar = task.get_variable_manager(), self._action._templar
        delegated, name = manager.get_delegated_vars_and_hostname(templar, task, self._variables)
        own = delegated["ansible_delegated_vars"][name]
        own["ansible_become"] = False
        variables = {**self._variables, **delegated}
        # The action's own play context holds the node's user and password.
        context = vars(multiprocessing.current_process())["_play_context"]
        context = context.set_task_and_variable_override(task, variables, templar)
        context.post_validate(templar)
        templar = templar.copy_with_new_env(available_variables=own)
        context.connection = templar.template(own.get("ansible_connection") or task.get_play().connection)
        connection = connection_loader.get(context.connection, context, ansible_playbook_pid=str(os.getppid()))
        # On the controller, discovery may find a Python without the libraries.
        if connection.transport == "local" and find_spec("influxdb"):
            own.setdefault("ansible_python_interpreter", sys.executable)
        keywords = {key: getattr(context, key) for key in ("remote_user", "port", "timeout", "password")}
        for plugin in (connection, connection._shell):
            names = option_variables(plugin)
            plugin.set_options(
                task_keys={key: value for key, value in keywords.items() if value is not None},
                var_options={name: templar.template(own[name]) for name in names if name in own},
            )
        return Target(connection, context, variables)


def _as_data(facts: Mapping[str, Any]) -> Result:
    """Keep Ansible from evaluating text from a node as a template. From 2.19 on, it never does."""
    if ANSIBLE_CORE >= (2, 19):
        return dict(facts)
    from ansible.utils.unsafe_proxy import wrap_var

    return {name: wrap_var(value) for name, value in facts.items()}
