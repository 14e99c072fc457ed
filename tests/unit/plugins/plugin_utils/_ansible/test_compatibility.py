# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ast
import inspect
import re
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible.module_utils import basic
from ansible.module_utils.common import arg_spec
from ansible.playbook.task import Task
from ansible.plugins.action import ActionBase
from ansible.plugins.callback import CallbackBase
from ansible.plugins.callback.default import CallbackModule as DefaultCallback
from ansible.plugins.lookup import LookupBase

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import compatibility
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.action import Base
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.callback import Callback

PACKAGE = Path(compatibility.__file__).parent
PLUGINS = PACKAGE.parents[1]


def nodes(files):
    return [node for file in files for node in ast.walk(ast.parse(file.read_bytes()))]


def foreign_names(files):
    """Return the private attributes that the files read, and that neither they nor our base classes define."""
    found = nodes(files)
    attributes = [node for node in found if isinstance(node, ast.Attribute)]
    own = {node.attr for node in attributes if isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self"}
    own |= {node.name for node in found + nodes(PACKAGE.glob("*.py")) if isinstance(node, ast.FunctionDef)}
    own |= {"_asdict", "_replace", "_fields"}
    return {node.attr for node in attributes if re.match("_[a-zA-Z]", node.attr)} - own


@pytest.mark.slow
def test_only_one_package_uses_private_names():
    files = [
        file
        for kind in ("action", "callback", "filter", "lookup", "plugin_utils")
        for file in (PLUGINS / kind).rglob("*.py")
    ]
    assert foreign_names([file for file in files if file.parent != PACKAGE]) == set()


def mentioned_names(file):
    """Return the names of a file's attributes and keyword arguments, and of its classes' members."""
    names = set()
    for node in nodes([file]):
        if isinstance(node, ast.Attribute):
            names.add(node.attr)
        elif isinstance(node, ast.keyword):
            names.add(node.arg)
        elif isinstance(node, ast.ClassDef):
            names.update(member.name for member in node.body if isinstance(member, ast.FunctionDef))
            names.update(re.match(r"\w*", ast.unparse(member))[0] for member in node.body)
    return {name for name in names if name and re.match("_[a-zA-Z]", name)}


def names_of_ansible(*parts):
    """Return the private names in the source of some of Ansible's modules or classes."""
    return set(re.findall(r"(?:self\.|def |^    )(_[a-z]\w+)", "".join(map(inspect.getsource, parts)), re.MULTILINE))


def checked_names():
    labels = [*compatibility._lookups(None), *compatibility._callback_lookups(None)]
    if compatibility.ANSIBLE_CORE >= (2, 19):  # only earlier versions need these
        labels += ["_host", "_result"]
    return set(re.findall(r"\w+", " ".join(labels)))


def test_every_private_name_that_the_controller_uses_or_overrides_is_checked():
    inherited = names_of_ansible(ActionBase, CallbackBase, DefaultCallback, LookupBase)
    used = set()
    for directory in (PACKAGE, PLUGINS / "action", PLUGINS / "callback", PLUGINS / "lookup"):
        for file in directory.glob("*.py"):
            used |= mentioned_names(file) & inherited
    for file in PACKAGE.glob("*.py"):
        used |= foreign_names([file])
        used |= {node.arg for node in nodes([file]) if isinstance(node, ast.keyword) and (node.arg or "")[:1] == "_"}
        used |= set(re.findall(r'(?:vars\(.*\)\[|getattr\(.*, )"(_[a-z]\w+)"', file.read_text()))
    assert {"_execute_module", "_remote_expand_user", "_hosts_all", "_last_task_name"} <= used
    assert used - checked_names() == set()


@pytest.mark.slow
def test_every_private_name_that_a_node_uses_is_checked():
    files = [file for kind in ("module_utils", "modules") for file in (PLUGINS / kind).rglob("*.py")]
    of_other_objects = {
        node.attr for node in nodes(files) if isinstance(node, ast.Attribute) and ast.unparse(node.value) != "self"
    }
    used = of_other_objects & names_of_ansible(arg_spec, basic.AnsibleModule)
    assert "_no_log_values" in used
    assert used - checked_names() == set()


def test_a_name_that_only_our_class_has_is_missing(monkeypatch):
    action = Base(Task(), Mock(), Mock(), None, Mock(), None)
    assert "ActionBase._remote_expand_user" not in compatibility.missing_names(action)
    monkeypatch.delattr(ActionBase, "_remote_expand_user")
    assert "ActionBase._remote_expand_user" in compatibility.missing_names(action)


def test_the_callback_warns_about_a_missing_name(monkeypatch):
    warnings = []
    monkeypatch.setattr(compatibility.Display(), "warning", warnings.append)
    Callback()
    assert warnings == []
    monkeypatch.delattr(CallbackBase, "_handle_warnings")
    Callback()
    assert "lacks CallbackModule._handle_warnings" in warnings[0]


def test_the_newest_tested_version_is_that_of_the_tests():
    names = [file.stem for file in (PLUGINS.parent / "tests/requirements").glob("run-2.*.txt")]
    assert max(names) == "run-{}.{}".format(*compatibility.NEWEST_TESTED)
