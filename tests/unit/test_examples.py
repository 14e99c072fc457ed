# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each public module's examples pass the argument specs, set the variables that they use, and call no internal module.

Nothing is executed. A value that only a run can tell, such as a registered result, counts as one of the right type.
"""

from __future__ import annotations

from contextlib import suppress

import pytest
import yaml
from jinja2 import StrictUndefined, TemplateError, nodes
from jinja2.nativetypes import NativeEnvironment

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps import contract

COLLECTION = "dbfleet.upgrade."
MODULES = contract.documentation()
PUBLIC = [name for name, doc in MODULES.items() if not doc["short_description"].startswith("(internal)")]
GROUPS = yaml.safe_load((contract.ROOT / "meta/runtime.yml").read_bytes())["action_groups"]
JINJA = NativeEnvironment(undefined=StrictUndefined)
UNKNOWN = StrictUndefined()
ANSIBLES_OWN = (
    "ansible_check_mode",
    "ansible_play_hosts_all",
    "groups",
    "hostvars",
    "inventory_hostname",
    "lookup",
    "omit",
)
SECTIONS = ("tasks", "block", "rescue", "always")
SAMPLES = {"int": 1, "float": 1.0, "bool": True, "list": [], "dict": {}}


def used_names(value, is_condition=False):
    """Yield the variables that the templates in a value read."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from used_names(item, key in ("when", "that"))
    elif isinstance(value, list):
        for item in value:
            yield from used_names(item, is_condition)
    elif isinstance(value, str):
        template = "{{ " + value + " }}" if is_condition else value
        for name in JINJA.parse(template).find_all(nodes.Name):
            yield name.name


def sample(spec):
    """Return a value that an option accepts."""
    if spec.get("type") != "list" and "choices" in spec:
        return next(iter(spec["choices"]))
    if spec.get("type") == "dict":
        return {name: sample(option) for name, option in spec.get("options", {}).items() if option.get("required")}
    return SAMPLES.get(spec.get("type"), "text")


def rendered(value, spec, variables):
    """Return an option's value without templates."""
    if isinstance(value, dict):
        options = spec.get("options") or {}
        return {name: rendered(item, options.get(name, {}), variables) for name, item in value.items()}
    if isinstance(value, list):
        return [rendered(item, {**spec, "type": spec.get("elements")}, variables) for item in value]
    if "{{" not in str(value):
        return value
    with suppress(TemplateError):  # it needs a result, a lookup or a filter of Ansible
        result = JINJA.from_string(value).render(variables)
        if not isinstance(result, StrictUndefined):
            return rendered(result, spec, variables)
    return sample(spec)


def call_errors(action, given, variables, defaults):
    module = action.removeprefix(COLLECTION)
    if module not in PUBLIC:
        return [f"{module} is not a public module"]
    options = contract.specification(module)["argument_spec"]
    arguments = {}
    for group, members in GROUPS.items():
        if module in members:
            arguments.update(defaults.get(f"group/{COLLECTION}{group}", {}))
    arguments.update(defaults.get(action, {}))
    arguments.update(given or {})
    return contract.argument_errors(module, rendered(arguments, {"options": options}, variables))


def task_errors(task, variables, defaults):
    """Yield the errors of a play, block or task, apart from those of its children."""
    own = {key: value for key, value in task.items() if key not in SECTIONS}
    used = set(used_names(own))
    for key in ("until", "failed_when", "changed_when"):
        used |= set(used_names(task.get(key), is_condition=True)) - {task.get("register")}
    if "loop" in task:
        used.discard("item")
    for name in sorted(used.difference(variables, ANSIBLES_OWN)):
        yield f"nothing sets {name}"

    items = task["loop"] if isinstance(task.get("loop"), list) else [UNKNOWN]
    for action in own:
        if action.startswith(COLLECTION):
            for item in items:
                yield from call_errors(action, own[action], {**variables, "item": item}, defaults)


def errors(tasks, facts, inherited, inherited_defaults):
    """Yield the errors of plays or tasks, and add what each of them sets to facts."""
    for task in tasks:
        variables = {**inherited, **task.get("vars", {})}
        defaults = {**inherited_defaults, **task.get("module_defaults", {})}
        yield from task_errors(task, {**variables, **facts}, defaults)
        for section in SECTIONS:
            yield from errors(task.get(section, []), facts, variables, defaults)
        facts.update(task.get("ansible.builtin.set_fact", {}))
        if "register" in task:
            facts[task["register"]] = UNKNOWN


def errors_in(examples):
    return list(errors(yaml.safe_load(examples), {}, {}, {}))


@pytest.mark.parametrize("module", PUBLIC)
def test_the_examples_can_be_copied(module):
    examples = MODULES[module]["examples"]
    assert f"{COLLECTION}{module}:" in examples
    assert errors_in(examples) == []


@pytest.mark.parametrize(
    ("tasks", "error"),
    [
        ("{dbfleet.upgrade.node_lock: {}}", "not a public module"),
        ("{dbfleet.upgrade.influxdb_info: {hots: a}}", "hots"),
        ("{block: [{dbfleet.upgrade.influxdb_backup: {}}]}", "missing required"),
        ("{dbfleet.upgrade.influxdb_info: {port: '{{ item }}'}, loop: [1, a]}", "port"),
        ("{dbfleet.upgrade.influxdb_info: {}, module_defaults: {group/dbfleet.upgrade.all: {x: 1}}}", "x. Supported"),
        ("{dbfleet.upgrade.influxdb_info: {host: '{{ a.b }}'}, register: a}", "nothing sets a"),
        ("{vars: {a: 1}}, {ansible.builtin.assert: {that: [a]}}", "nothing sets a"),
        ("{register: a, until: a.ok and b}", "nothing sets b"),
    ],
)
def test_a_faulty_example_is_found(tasks, error):
    [found] = errors_in(f"[{tasks}]")
    assert error in found
