# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs modules and operations, and sets facts, from within an action.

Each module runs through its usual action plugin, on a copy of the step's task. It therefore gets that task's
connection, become, check mode and environment, and the module_defaults for its own name. The step's task is changed if
any of its modules was, and shows their warnings and diffs. Text that is set as a fact is never evaluated as a template.

An operation travels in a bundle, after any action of its own. The step's queued calls travel in the same bundle, and
each gets its own result.
"""

from __future__ import annotations

import copy
import multiprocessing
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins import action as action_plugins
from ansible.plugins.loader import action_loader, connection_loader, module_loader

from ...module_utils._runtime import current
from .._records import Facts, Result
from .._records.container import Container
from . import bundles, controller, delegation
from .action import Action, Base, PlainAction, hiding_file_content, option_variables, templar_for
from .bundles import Call
from .compatibility import ANSIBLE_CORE
from .module_action import ModuleAction
from .processes import playbook_alive, playbook_pid

INTERPRETER = "discovered_interpreter_python"
NORMAL_ACTION = "ansible.legacy.normal"


class _Stopped(Exception):
    """The result of a queued call has kept a module from running. This ends the module's action."""


class Target(NamedTuple):
    """Where a module runs."""

    connection: Any
    play_context: Any
    variables: dict[str, Any]


class Executor:
    """Runs modules as the action's own task would, and collects what Ansible shows of them."""

    def __init__(self, action: Base, variables: dict[str, Any], actions: Mapping[str, type[Action]]) -> None:
        """actions: those of the operations, by the operation's name."""
        self._action = action
        self._actions = {bundles.PREFIX + name: own_action for name, own_action in actions.items()}
        self._variables = variables
        self._delegates: dict[str, Target] = {}
        self._queued: Sequence[Call] = ()
        """During carry(), the calls that travel in front of the next module on the node."""
        self.result: Result = {"changed": False}
        """What the step's modules add to its task's result."""
        # An earlier step stores the interpreter as a variable, but Ansible looks for it in ansible_facts.
        if INTERPRETER in variables and INTERPRETER not in variables.get("ansible_facts", {}):
            variables["ansible_facts"] = {**variables.get("ansible_facts", {}), INTERPRETER: variables[INTERPRETER]}

    def run(self, module: str, arguments: Facts, dry_run: bool, delegate: str | None) -> Result:
        """Return a module's result, also if it failed. A lost connection raises AnsibleConnectionFailure."""
        task = self._task_for(module, {**self._module_defaults(module), **arguments})
        task.check_mode = dry_run or task.check_mode

        target = self._node
        if delegate:
            task.delegate_to = delegate
            task.become = False
            task.environment = self._action._task.environment
            if delegate not in self._delegates:
                self._delegates[delegate] = self._connect(task)
            target = self._delegates[delegate]

        if module in self._actions:
            result = self._run_action(task, target, self._actions[module])
        elif delegate and bundles.is_internal(module):
            result = self._run_action(task, target, PlainAction)
        elif not delegate and self._bundle_for([module]) and not _has_action_plugin(module):
            result = self._call_node(module, task.args, task.check_mode)
        else:
            result = self._run_action(task, target)
        if task.delegate_to:  # the delegate's Python is not the node's
            result.get("ansible_facts", {}).pop(INTERPRETER, None)
        return self._completed(result, dry_run)

    def carry(self, queued: Sequence[Call], call: Call) -> None:
        """Run queued calls together with a later one, if a bundle has them all. Each that has run gets its result."""
        if not self._bundle_for(each.module for each in (*queued, call)):
            return
        self._queued = queued
        try:
            with suppress(_Stopped):
                call.result = self.run(call.module, call.arguments, call.dry_run, None)
        finally:
            self._queued = ()

    def send(self, queued: Sequence[Call]) -> None:
        """Run queued calls without their actions: all of them if one bundle can, and otherwise the first.

        Each call that has run gets its result.
        """
        first = queued[0]
        if not self._bundle_for([first.module]):
            result = self._run_module(first.module, self._arguments_of(first), first.dry_run)
            self._deliver(first, result)
            return
        if not self._bundle_for(call.module for call in queued):
            queued = [first]
        bundle_result, responses = self._run_bundle(queued, [])
        if not responses:
            self._deliver(first, bundle_result)

    def read_file(self, path: str) -> bytes:
        return self._action.read_file(path)

    def upload_package(self, source: str, directory: str, sha256: str) -> str:
        """Copy a package into the step's temporary directory, and return its path; or "" if it may be staged already."""
        if self._action.may_be_staged(directory, sha256):
            return ""
        return self._action.upload_package(source)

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
        """Return a successful task's result, which sets facts as set_fact does: above play variables, never cached."""
        if ANSIBLE_CORE >= (2, 21):
            self._action.register_host_variables({}, action_plugins.VariableLayer.CACHEABLE_FACT)
            self._action.register_host_variables(dict(facts), action_plugins.VariableLayer.EPHEMERAL_FACT)
        else:
            # These versions decide by the action's name. They read it back from the worker, unless the task has a loop.
            self._action._task.action = "ansible.builtin.set_fact"
        return _as_data({**result, "ansible_facts": facts})  # Ansible would trust a result of set_fact

    def close(self) -> None:
        """Close the connections to delegates, and remove the step's temporary directory from the node."""
        for target in self._delegates.values():
            target.connection.close()
        with suppress(AnsibleConnectionFailure):  # the step has its result, and may have expected the loss
            self._action.cleanup()
        self._action._cleanup_remote_tmp = False

    # Bundles

    def _bundle_for(self, modules: Iterable[str]) -> str:
        """Return the bundle that runs these modules on the step's node, or ""."""
        return bundles.choose(modules, str(self._variables.get("fleet_role") or ""))

    def _call_node(self, module: str, arguments: Facts, check_mode: bool) -> Result:
        """Return a module's result, from a bundle if one has it. The arguments have their defaults already."""
        if not self._bundle_for([module]):
            return self._run_module(module, arguments, check_mode)
        # After a lost connection or a crash, they are still without results, and are sent again.
        waiting = [call for call in self._queued if call.result is None]
        bundle_result, responses = self._run_bundle(waiting, [Call(module, arguments, check_mode)])
        if not responses:
            return bundle_result
        if len(responses) <= len(waiting):
            raise _Stopped
        return responses[-1]

    def _run_bundle(self, queued: Sequence[Call], further: Sequence[Call]) -> tuple[Result, list[Result]]:
        """Return the bundle's own result, and its calls' unless it has crashed. The queued ones receive theirs."""
        calls = [replace(call, arguments=self._arguments_of(call)) for call in queued]
        calls += further
        bundle = self._bundle_for(call.module for call in calls)
        result = self._run_module(bundle, bundles.arguments(calls), dry_run=False)
        responses = bundles.responses_in(result)
        for call, response in zip(queued, responses, strict=False):
            self._deliver(call, response)
        return result, responses

    def _arguments_of(self, call: Call) -> Result:
        """Return a queued call's arguments with its module's defaults."""
        return {**self._module_defaults(call.module), **call.arguments}

    def _deliver(self, call: Call, result: Result) -> None:
        """Give a queued call its result."""
        call.result = self._completed(result, call.dry_run)

    def _run_module(self, module: str, arguments: Facts, dry_run: bool) -> Result:
        """Run a module on the node, without any action of its own."""
        task = self._task_for(module, arguments)
        task.check_mode = dry_run or task.check_mode
        return self._run_action(task, self._node, ModuleAction)

    # Ansible's tasks, actions and connections

    @property
    def _node(self) -> Target:
        return Target(self._action._connection, self._action._play_context, self._variables)

    def _task_for(self, module: str, arguments: Facts) -> Any:
        """Return a copy of the step's task that calls a module."""
        if not playbook_alive():
            raise AnsibleActionFail("ansible-playbook has exited")
        task = copy.copy(self._action._task)
        task.action = module
        task.args = dict(arguments)
        if not task.delegate_to:
            task.environment = [*(task.environment or []), *self._runtime_environment()]
        return task

    def _run_action(self, task: Any, target: Target, create: Callable[..., Any] | None = None) -> Result:
        """Run an action, by default that of the task's module, and return its result."""
        create = create or partial(action_loader.get, _action_plugin_of(task.action))
        handler = create(
            task=task,
            connection=target.connection,
            play_context=target.play_context,
            loader=self._action._loader,
            templar=self._action._templar,
            shared_loader_obj=self._action._shared_loader_obj,
        )
        if not task.delegate_to:
            # Without pipelining, a directory for each module would cost three more round trips.
            # Pipelining is the user's choice: sudo may require a terminal, or log its input with a module's secrets.
            handler._make_tmp_path = self._action._make_tmp_path
            if isinstance(handler, Action):
                handler.bundled_call = partial(self._call_node, check_mode=task.check_mode)
        try:
            with hiding_file_content(handler, task.action):
                return dict(handler.run(task_vars=target.variables))
        except AnsibleActionFail as error:
            return {"msg": str(error), **error.result, "failed": True}
        finally:
            handler.cleanup()

    def _runtime_environment(self) -> list[Result]:
        """Return the environment that selects the server's container for a module on the node, if there is one."""
        container: Container | None = self._variables.get("fleet_runtime")
        if not container:
            return []
        return [_as_data({current.VARIABLE: current.encode(container["selection"])})]

    def _completed(self, result: Result, dry_run: bool) -> Result:
        """Return a module's result as a step gets it, and move what belongs to the task out of it."""
        for key in ("warnings", "deprecations"):
            if messages := result.pop(key, None):
                self.result.setdefault(key, []).extend(messages)
        if result.get("changed") and not dry_run:
            self.result["changed"] = True
            if diff := result.get("diff"):
                diffs = diff if isinstance(diff, list) else [diff]
                self.result.setdefault("diff", []).extend(diffs)
        for key in list(result):
            if key.startswith("_ansible_") or key in ("invocation", "exception"):
                del result[key]
        return {"changed": False, "failed": result.get("rc", 0) != 0, **result}

    def _module_defaults(self, module: str) -> Result:
        """Return the arguments that module_defaults gives a module. Its own entry outranks those of its groups."""
        task = self._action._task
        groups = task.get_play()._action_groups.get(module, ())
        names = [f"group/{group}" for group in groups]
        names.append(module)

        defaults: Result = {}
        for entry in task.module_defaults or ():
            defaults.update(entry.items())
        arguments: Result = {}
        for name in names:
            rendered = self._action._templar.template(defaults.get(name, {}))
            arguments.update(rendered.items())
        return arguments

    def _connect(self, task: Any) -> Target:
        """Connect to the task's delegate with the delegate's own variables, and without become. localhost needs no login."""
        manager = task.get_variable_manager()
        node_templar = self._action._templar
        delegated, name = manager.get_delegated_vars_and_hostname(node_templar, task, self._variables)
        delegate_vars = delegated["ansible_delegated_vars"][name]
        if delegation.has_own_login(name, self._variables):
            delegate_vars["inventory_hostname"] = name
        templar = templar_for(self._action, delegate_vars)
        plugin = "local"
        if name not in C.LOCALHOST:
            plugin = templar.template(delegate_vars.get("ansible_connection") or task.get_play().connection)
        if plugin.rpartition(".")[2] == "local":
            delegate_vars = delegated["ansible_delegated_vars"][name] = controller.variables(delegate_vars, templar)
        delegate_vars["ansible_become"] = False
        variables = {**self._variables, **delegated}

        # Start from the worker's play context: the action's own holds the node's user and password.
        context = vars(multiprocessing.current_process())["_play_context"]
        context = context.set_task_and_variable_override(task, variables, node_templar)
        context.post_validate(node_templar)

        context.connection = plugin
        connection = connection_loader.get(plugin, context, ansible_playbook_pid=str(playbook_pid()))

        keywords = {key: getattr(context, key) for key in ("remote_user", "port", "timeout", "password")}
        for configurable in (connection, connection._shell):
            task_keys = {key: value for key, value in keywords.items() if value is not None}
            names = option_variables(configurable)
            var_options = {name: templar.template(delegate_vars[name]) for name in names if name in delegate_vars}
            configurable.set_options(task_keys=task_keys, var_options=var_options)
        return Target(connection, context, variables)


def _action_plugin_of(module: str) -> str:
    """Return the name of the action plugin that runs a module."""
    if routed := module_loader.find_plugin_with_context(module).action_plugin:  # from meta/runtime.yml
        return routed
    if action_loader.has_plugin(module):
        return module
    return NORMAL_ACTION


def _has_action_plugin(module: str) -> bool:
    if bundles.is_internal(module):
        return False
    # A step is set aside as a whole, so its modules do not need the action that does this for a task.
    return _action_plugin_of(module) not in (NORMAL_ACTION, "dbfleet.upgrade.resumable")


def _as_data(facts: Mapping[str, Any]) -> Result:
    """Mark values so that Ansible does not evaluate a node's text as a template. From 2.19 on, it never does."""
    if ANSIBLE_CORE >= (2, 19):
        return dict(facts)
    from ansible.utils.unsafe_proxy import wrap_var

    return {name: wrap_var(value) for name, value in facts.items()}
