# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs several operations in one module call, for the modules fleet_calls*.

An operation is a file of this directory with SPEC, the arguments of AnsibleModule, and execute(params, check_mode).
Each call is validated, and its result masked, as that of a module would be. The calls share a process, so that
their code is compiled once. The calls run in order, and end early at a result that has one of its call's stops_at.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import traceback
from importlib import import_module

from ansible.module_utils.common.arg_spec import ModuleArgumentSpecValidator

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, execute_operation, without_aliases, without_secrets
from .._host import scratch
from .._host.store import native

# As a list with no_log, each of its words would count as a secret.
ARGUMENTS = {"calls": {"type": "str", "required": True, "no_log": True}}


def main():
    # type: () -> None
    from ansible.module_utils.basic import AnsibleModule

    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    calls = native(json.loads(module.params["calls"]))
    module.log("Calls: " + ", ".join(_label(call) for call in calls))
    with scratch.sharing():
        responses = run_calls(calls, module.check_mode)
    for response in responses:
        for warning in response.pop("warnings", ()):
            module.warn(warning)
    module.no_log_values = set()  # each response is masked already
    module.exit_json(changed=any(response.get("changed") for response in responses), responses=responses, invocation={})


def _label(call):
    # type: (dict[str, t.Any]) -> str
    """Name a call in the node's log, without the arguments that may be secret."""
    if "state" in call["arguments"]:
        return "{0} state={1}".format(call["module"], call["arguments"]["state"])
    return call["module"]


def run_calls(calls, check_mode):
    # type: (list[dict[str, t.Any]], bool) -> list[dict[str, t.Any]]
    """Return the results of the calls that have run."""
    responses = []
    for call in calls:
        response = _response(call["module"], call["arguments"], check_mode or call["check_mode"])
        responses.append(response)
        if any(response.get(key) for key in call["stops_at"]):
            break
    return responses


def _response(name, arguments, check_mode):
    # type: (str, dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the masked result of one operation, also if it fails."""
    package, _dot, _own_name = __name__.rpartition(".")
    operation = import_module(package + "." + name)  # type: t.Any
    if check_mode and not getattr(operation, "SUPPORTS_CHECK_MODE", True):
        return {"changed": False, "skipped": True, "msg": "{0} does not support check mode".format(name)}

    validation = ModuleArgumentSpecValidator(**operation.SPEC).validate(arguments)
    params = without_aliases(validation.validated_parameters, operation.SPEC["argument_spec"])
    if validation.error_messages:
        result = {"failed": True, "msg": "Invalid arguments of {0}: {1}".format(name, validation.error_messages[0])}
    else:
        result = _result(operation, params, check_mode)
    if validation._no_log_values:
        result = without_secrets(result, {}, validation._no_log_values)
        del result["invocation"]
    return result


def _result(operation, params, check_mode):
    # type: (t.Any, dict[str, t.Any], bool) -> dict[str, t.Any]
    try:
        return dict(execute_operation(operation.execute, params, check_mode))
    except FleetError as error:
        return dict(error.facts, failed=True, **error.fields())
    except Exception:  # The results of the earlier calls must not be lost. This is how Ansible reports a crash.
        return {"failed": True, "msg": "MODULE FAILURE", "module_stdout": "", "module_stderr": traceback.format_exc()}
