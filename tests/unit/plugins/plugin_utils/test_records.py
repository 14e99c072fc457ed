# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks what mypy cannot: that facts and results have declared fields, and that those agree with the modules."""

import ast
from importlib import import_module
from typing import Any, get_args, get_origin, get_type_hints, is_typeddict

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import bundles
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet, Run
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import ModuleResult
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps import modules
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.scope import Fact
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps import contract

MODULES = [value for value in vars(modules).values() if isinstance(value, modules.Module)]
OWN_MODULES = [module for module in MODULES if "." not in module.name and module.name not in bundles.INTERNAL]
each_module = pytest.mark.parametrize("module", OWN_MODULES, ids=lambda module: module.name)


def is_untyped(annotation):
    return annotation in (Any, dict) or any(is_untyped(argument) for argument in get_args(annotation))


def type_of(fact):
    """Return the T of Fact[T](), or else the type of the initial value."""
    if hasattr(fact, "__orig_class__"):
        return get_args(fact.__orig_class__)[0]
    return type(fact.default)


@pytest.mark.parametrize("scope", [Run, Fleet])
def test_every_record_in_a_fact_has_declared_fields(scope):
    facts = {name: variable for name, variable in scope.declared() if isinstance(variable, Fact)}
    assert [name for name, fact in facts.items() if is_untyped(type_of(fact))] == []


def test_every_operation_that_steps_call_has_a_record():
    assert bundles.INTERNAL - set(contract.RECORDS) == {"swap_poll", "trial_poll"}  # only followers call these


def test_no_step_names_an_operation_by_a_string():
    """mypy would not check the keys of its result."""
    package = contract.ROOT / "plugins/plugin_utils"
    files = set(package.rglob("*.py")) - {package / "_steps/modules.py"}
    files -= {*package.glob("_ansible/*.py"), *package.glob("_operations/*.py")}
    assert files
    assert [(file.name, name) for file in files for name in operations_named_in(file)] == []


def operations_named_in(file):
    """Yield the operations whose name is the first argument of a call."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        match node:
            case ast.Call(args=[ast.Constant(str(name)), *_]) if name.removeprefix(bundles.PREFIX) in bundles.INTERNAL:
                yield name


def documented(module):
    return yaml.safe_load(import_module(f"ansible_collections.dbfleet.upgrade.plugins.modules.{module.name}").RETURN)


def type_name(annotation):
    """Return what a module's documentation calls a type. It has no name for "or None"."""
    if type(None) in get_args(annotation):
        annotation = get_args(annotation)[0]
    if is_typeddict(annotation):
        return "dict"
    return (get_origin(annotation) or annotation).__name__


def assert_declares(record, documentation):
    fields = get_type_hints(record)
    for key, entry in documentation.items():
        assert key in fields, record
        assert type_name(fields[key]) == entry["type"], key
        if "contains" in entry:
            inner = fields[key] if is_typeddict(fields[key]) else get_args(fields[key])[0]
            assert_declares(inner, entry["contains"])


@each_module
def test_a_record_declares_what_its_module_documents(module):
    assert_declares(module.record, documented(module))


@each_module
def test_a_record_declares_no_result_that_its_module_does_not_document(module):
    undocumented = set(module.record.__annotations__) - set(ModuleResult.__annotations__) - set(documented(module))
    assert undocumented <= {"reason", "why"}  # PackageInfo has these for node_package_info
