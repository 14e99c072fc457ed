# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that this ansible-core has the private names which the collection uses or overrides.

The check runs before every step, because some names are first needed when a service is already stopped. It sees that a
name exists, not that it still behaves the same. Nodes get Ansible's module_utils from the controller, so it covers them
too. The callback only warns about its own names, because no change depends on it.

Most are what Ansible gives every action plugin. The others are needed because Ansible has no public way to:

    apply module_defaults to a module that an action calls    Play._action_groups
    connect to a delegate from within an action               WorkerProcess._play_context, the VariableManager's names
    connect to other hosts with become, to renew their locks  the TaskExecutor's names, Display.set_queue, Task._uuid
    share one temporary directory among a step's modules      _make_tmp_path, _cleanup_remote_tmp
    send a module with fewer SSH commands                     _is_become_unprivileged, _remote_expand_user, _transfer_data
    keep a login's output out of the temporary path           _low_level_execute_command
    hide a file's content from the SSH plugin's -vvv output   _connection._play_context
    get the ssh command line with the user's options          Connection._build_command
    learn the entry point of a task's role                    Role._from_files
    mask the secrets of a module in this process or a bundle  ValidationResult._no_log_values
"""

from __future__ import annotations

import inspect
import multiprocessing
from collections.abc import Callable
from functools import partial
from operator import attrgetter
from pkgutil import resolve_name
from typing import Any

from ansible.release import __version__
from ansible.utils.display import Display

Lookups = dict[str, Callable[[], object]]
"""For each name, a function that reads it."""

ANSIBLE_CORE = tuple(int(part) for part in __version__.split(".")[:2])
NEWEST_TESTED = (2, 22)
_INSTALL = "pip install 'ansible-core=={}.{}.*'".format(*NEWEST_TESTED)

OF_ACTION = (
    "_cleanup_remote_tmp",
    "_connection._play_context",
    "_connection._shell",
    "_connection.option_definitions",
    "_execute_module",
    "_is_become_unprivileged",
    "_loader",
    "_make_tmp_path",
    "_play_context.set_task_and_variable_override",
    "_shared_loader_obj",
    "_task._uuid",
    "_templar.copy_with_new_env",
    "_transfer_file",
)
OVERRIDDEN = (
    "_fixup_perms2",
    "_low_level_execute_command",
    "_remote_expand_user",
    "_transfer_data",
)
"""These are looked up in Ansible's class, because our actions have them in any case."""
OF_MODULES = (
    "ansible.context:CLIARGS",
    "ansible.constants:DEFAULT_LOCAL_TMP",
    "ansible.executor.task_executor:TaskExecutor._get_connection",
    "ansible.executor.task_executor:TaskExecutor._set_connection_options",
    "ansible.inventory.manager:InventoryManager.subset",
    "ansible.module_utils.common.arg_spec:ModuleArgumentSpecValidator.validate",
    "ansible.plugins.connection.ssh:Connection._build_command",
    "ansible.plugins.loader:module_loader.find_plugin_with_context",
    "ansible.utils.display:Display.set_queue",
    "ansible.vars.manager:VariableManager.get_delegated_vars_and_hostname",
)
SINCE_2_21 = (
    "ansible.plugins.action:ActionBase.register_host_variables",
    "ansible.plugins.action:VariableLayer.CACHEABLE_FACT",
    "ansible.plugins.action:VariableLayer.EPHEMERAL_FACT",
)
GET_VARS = "ansible.vars.manager:VariableManager.get_vars"
OF_CALLBACK = ("_display", "_handle_warnings", "_last_task_name", "_play")


def warn_if_untested() -> None:
    if ANSIBLE_CORE > NEWEST_TESTED:
        Display().warning(
            f"dbfleet.upgrade has not been tested with ansible-core {__version__}. For a tested version: {_INSTALL}"
        )


def refusal(problem: object) -> str:
    """Return the error for an ansible-core on which the collection cannot run."""
    return f"dbfleet.upgrade cannot run on ansible-core {__version__}: {problem}. Nothing was changed. What to do: {_INSTALL}"


def missing_names(action: Any) -> list[str]:
    """Return the names that a running action cannot reach."""
    return _missing(_lookups(action))


def warn_if_callback_lacks_names(callback: Any) -> None:
    if missing := _missing(_callback_lookups(callback)):
        Display().warning(
            f"The callback dbfleet.upgrade.fleet may omit output, because ansible-core {__version__} lacks"
            f" {', '.join(missing)}. For a tested version: {_INSTALL}"
        )


def _missing(lookups: Lookups) -> list[str]:
    missing = []
    for name, lookup in lookups.items():
        try:
            lookup()
        except (AttributeError, ImportError, LookupError, TypeError, ValueError):
            missing.append(name)
    return missing


def _lookups(action: Any) -> Lookups:
    lookups: Lookups = {}
    for name in OF_ACTION:
        lookups[f"ActionBase.{name}"] = partial(attrgetter(name), action)
    for name in OVERRIDDEN:
        lookups[f"ActionBase.{name}"] = partial(resolve_name, f"ansible.plugins.action:ActionBase.{name}")
    for name in OF_MODULES:
        lookups[name] = partial(resolve_name, name)
    if ANSIBLE_CORE >= (2, 21):
        for name in SINCE_2_21:
            lookups[name] = partial(resolve_name, name)

    for name in ("_hosts", "_hosts_all"):
        lookups[f"VariableManager.get_vars({name})"] = partial(_parameter, GET_VARS, name)

    # These exist only on instances.
    validation = "ansible.module_utils.common.arg_spec:ValidationResult"
    return {
        **lookups,
        "Play._action_groups": lambda: action._task.get_play()._action_groups,
        "Task._role._from_files": lambda: action._task._role and action._task._role._from_files,
        "TaskExecutor._connection": partial(_attribute, "ansible.executor.task_executor:TaskExecutor", "_connection"),
        "ValidationResult._no_log_values": lambda: resolve_name(validation)({})._no_log_values,
        "VariableManager._inventory": lambda: action._task.get_variable_manager()._inventory,
        "WorkerProcess._play_context": lambda: attrgetter("_play_context")(multiprocessing.current_process()),
    }


def _callback_lookups(callback: Any) -> Lookups:
    lookups: Lookups = {f"CallbackModule.{name}": partial(getattr, callback, name) for name in OF_CALLBACK}
    lookups["IncludedFile._task"] = partial(_attribute, "ansible.playbook.included_file:IncludedFile", "_task")
    lookups["Task._parent"] = partial(_attribute, "ansible.playbook.task:Task", "_parent")
    if ANSIBLE_CORE < (2, 19):
        for name in ("_host", "_result", "_task"):
            lookups[f"TaskResult.{name}"] = partial(_attribute, "ansible.executor.task_result:TaskResult", name)
    return lookups


def _parameter(function: str, name: str) -> object:
    return inspect.signature(resolve_name(function)).parameters[name]


def _attribute(class_name: str, name: str) -> object:
    """Look for an attribute in the constructor of a class of which there is no instance yet."""
    return resolve_name(class_name).__init__.__code__.co_names.index(name)
