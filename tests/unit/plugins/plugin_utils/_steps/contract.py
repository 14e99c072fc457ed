# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a scripted call against the argument specification, and its result against the record or a module's RETURN."""

import runpy
import warnings
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from types import UnionType
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints, is_typeddict
from unittest.mock import patch

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import bundles
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps import modules
from ansible_collections.dbfleet.upgrade.tests.tools import interfaces

ROOT = Path(__file__).parents[5]
COMMON_RESULTS = {
    "changed",
    "failed",
    "msg",
    "msg_parts",
    "diff",
    "warnings",
    "ansible_facts",
    "module_stdout",
    "module_stderr",
}
KEYED = {"influxdb_shard_info.owners"}
"""Dictionaries whose "contains" describes each of their values. RETURN has no syntax for that."""
TYPES = {"str": str, "path": str, "bool": bool, "int": int, "float": (int, float), "list": list, "dict": dict}
RECORDS = {module.name: module.record for module in vars(modules).values() if isinstance(module, modules.Module)}


@cache
def documentation():
    return interfaces.modules(ROOT)


@cache
def specification(name):
    """Return what a module passes to AnsibleModule. One that an action implements has only its documentation."""
    module = f"ansible_collections.dbfleet.upgrade.plugins.modules.{name}"
    replaced = patch("ansible.module_utils.basic.AnsibleModule", side_effect=SystemExit)
    with replaced as constructor, suppress(SystemExit), warnings.catch_warnings():
        warnings.simplefilter("ignore", RuntimeWarning)  # the module may have been imported
        runpy.run_module(module, run_name="__main__")
    if not constructor.called:
        return {"argument_spec": _documented(documentation()[name]["options"])}
    (options,), rules = constructor.call_args
    return {"argument_spec": options, **{key: rule for key, rule in rules.items() if key != "supports_check_mode"}}


def _documented(options):
    return {
        name: {**option, "options": _documented(option["suboptions"])} if "suboptions" in option else option
        for name, option in options.items()
    }


def argument_errors(name, arguments):
    """Return why the module would refuse these arguments."""
    return ArgumentSpecValidator(**specification(name)).validate(arguments).error_messages


def step_specification(name):
    """Return what a step may pass. An operation's SPEC includes the options of its part on the controller."""
    if name in bundles.INTERNAL | bundles.PUBLIC:
        return import_module(f"ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.{name}").SPEC
    return specification(name)


def step_argument_errors(name, arguments):
    return ArgumentSpecValidator(**step_specification(name)).validate(arguments).error_messages


def result_errors(name, result):
    """Return where a result contradicts its declaration. A test may leave out what its step does not read."""
    own = {key: value for key, value in result.items() if key not in COMMON_RESULTS}
    if name in bundles.INTERNAL:
        return list(type_errors(own, RECORDS[name], name))
    return list(_mismatches(own, {"contains": documentation()[name]["returns"]}, name))


def _mismatches(value, documented, path):
    if value is None:
        return
    if not isinstance(value, TYPES.get(documented.get("type"), object)):
        yield f"{path} is documented as {documented['type']}, but is {value!r}"
    elif isinstance(value, list):
        for item in value:
            yield from _mismatches(
                item, {**documented, "type": documented.get("elements"), "elements": None}, f"{path}[]"
            )
    elif value not in documented.get("choices", [value]):
        yield f"{path} is {value!r}, which is not among {documented['choices']}"
    elif isinstance(value, dict) and "contains" in documented:
        for key, item in value.items():
            if path in KEYED:
                yield from _mismatches(item, documented, f"{path}.{key}")
            elif key in documented["contains"]:
                yield from _mismatches(item, documented["contains"][key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is not documented"


def type_errors(value, annotation, path):
    """Yield where a value does not have a type. Any key of a record may be missing."""
    kind, arguments = get_origin(annotation) or annotation, get_args(annotation)
    if annotation is Any:
        return
    if kind in (Union, UnionType):
        errors = [list(type_errors(value, alternative, path)) for alternative in arguments]
        if all(errors):
            yield from errors[0]
    elif kind is Literal:
        if value not in arguments:
            yield f"{path} is {value!r}, which is not among {arguments}"
    elif not _is_instance(value, kind):
        yield f"{path} is declared as {kind.__name__}, but is {value!r}"
    elif is_typeddict(kind):
        yield from _field_errors(value, kind, path)
    elif kind in (list, Sequence):
        for item in value:
            yield from type_errors(item, arguments[0], f"{path}[]")
    elif kind in (dict, Mapping):
        for key, item in value.items():
            yield from type_errors(item, arguments[1], f"{path}.{key}")


def _is_instance(value, kind):
    if is_typeddict(kind):
        return isinstance(value, dict)
    return isinstance(value, {float: (int, float), Sequence: list}.get(kind, kind))


def _field_errors(value, record, path):
    fields = get_type_hints(record)
    for key, item in value.items():
        if key in fields:
            yield from type_errors(item, fields[key], f"{path}.{key}")
        else:
            yield f"{path}.{key} is not declared"
