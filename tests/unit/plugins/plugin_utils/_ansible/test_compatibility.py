# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import compatibility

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


def test_every_private_name_is_checked_before_a_change():
    used = foreign_names([file for file in PACKAGE.glob("*.py") if file.name != "callback.py"])
    assert "_execute_module" in used
    assert used <= set(re.findall(r"\w+", Path(compatibility.__file__).read_text()))


def test_the_newest_tested_version_is_that_of_the_tests():
    names = [file.stem for file in (PLUGINS.parent / "tests/requirements").glob("run-2.*.txt")]
    assert max(names) == "run-{}.{}".format(*compatibility.NEWEST_TESTED)
