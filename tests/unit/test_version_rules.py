# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that each known series has a row in its product's table of version rules, and that no rule lives elsewhere."""

from __future__ import annotations

import ast
import importlib
import re
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._version_rules.table import Table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import KNOWN, PATHS

PLUGINS = Path(__file__).resolve().parents[2] / "plugins"
RULES = PLUGINS / "module_utils" / "_version_rules"
PACKAGE = "ansible_collections.dbfleet.upgrade.plugins.module_utils._version_rules"

# Files and directories below plugins that may hold version literals, each with its reason.
EXCEPTIONS = {
    "module_utils/_version_rules": "the tables themselves",
    "plugin_utils/_plan/paths.py": "the table of paths",
    "plugin_utils/_ansible": "versions of ansible-core, which is not a product",
    "module_utils/_container/compose_project.py": "versions of Docker Compose, which is not a product",
    "plugin_utils/_sources/compression.py": "versions of Python, which is not a product",
    "module_utils/_annotations.py": "versions of Python, which is not a product",
}

# No product has a larger major version. The limit tells versions from HTTP statuses, ports and sizes.
LARGEST_MAJOR = 9
VERSION_PREFIX = re.compile(r"v?\d\.[\d.]*")


def tables() -> dict[str, Table]:
    """Return the tables of all files in the package, by product."""
    modules = [importlib.import_module(f"{PACKAGE}.{file.stem}") for file in RULES.glob("*.py")]
    values = [value for module in modules for value in vars(module).values()]
    return {value.product: value for value in values if isinstance(value, Table)}


def is_version_literal(node: ast.AST) -> bool:
    """Return whether an expression is a tuple or list of one to four integers that could be a version."""
    if not isinstance(node, (ast.Tuple, ast.List)) or not 1 <= len(node.elts) <= 4:
        return False
    if not all(isinstance(part, ast.Constant) for part in node.elts):
        return False
    numbers = ast.literal_eval(node)
    if any(isinstance(number, bool) or not isinstance(number, int) for number in numbers):
        return False
    # Zeros alone are the start values of counters.
    return any(numbers) and numbers[0] <= LARGEST_MAJOR


def is_version_prefix_test(node: ast.AST) -> bool:
    """Return whether an expression is like version.startswith("1.")."""
    if not isinstance(node, ast.Call) or getattr(node.func, "attr", "") != "startswith":
        return False
    prefixes = [part.value for part in ast.walk(node.args[0]) if isinstance(part, ast.Constant)]
    return any(VERSION_PREFIX.fullmatch(str(prefix)) for prefix in prefixes)


def version_literals(source: str) -> list[int]:
    """Return the lines with a version literal. One in a constant or an argument counts too: it is compared elsewhere."""
    nodes = list(ast.walk(ast.parse(source)))
    # "for length in (2, 1)" and "status in (0, 3)" list separate numbers.
    enumerations = [node.iter for node in nodes if isinstance(node, (ast.For, ast.comprehension))]
    for node in nodes:
        if isinstance(node, ast.Compare) and isinstance(node.ops[-1], (ast.In, ast.NotIn)):
            enumerations.append(node.comparators[-1])
        elif isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Tuple):  # STDIN, STDOUT = 0, 1
            enumerations.append(node.value)
        elif isinstance(node, ast.BinOp) and isinstance(node.op, ast.Mult):  # [1] * count
            enumerations.append(node.left)
    literals = [node for node in nodes if is_version_literal(node) and node not in enumerations]
    prefix_tests = [node for node in nodes if is_version_prefix_test(node)]
    return sorted(node.lineno for node in literals + prefix_tests)


@pytest.mark.parametrize("product", KNOWN)
def test_each_known_series_has_a_row(product):
    missing = set(KNOWN[product]) - set(tables()[product].series())
    assert not missing, f"Add a row for {sorted(missing)} to the table of {product} in module_utils/_version_rules"


def test_each_row_is_a_known_series():
    for product, table in tables().items():
        unknown = set(table.series()) - set(KNOWN[product])
        assert not unknown, f"Add {sorted(unknown)} to KNOWN[{product!r}] in plugin_utils/_plan/paths.py"


def test_a_path_to_a_one_way_series_of_cloudant_says_so():
    paths = [path for path in PATHS if path.product == "cloudant" and not path.is_migration]
    one_way_series = tables()["cloudant"].series_with("one_way")
    for path in paths:
        targets = {span.first[:2] for span in path.to_ranges}
        assert bool(path.one_way) == bool(targets.intersection(one_way_series)), path.id


@pytest.mark.parametrize(
    ("source", "is_reported"),
    [
        ("version >= (3, 4)", True),
        ("api.version < [1, 0]", True),
        ("SINCE = (2,)", True),
        ("version in ((1, 12, 2), (1, 12, 3))", True),
        ('version.startswith(("0.", "1."))', True),
        ("RULE.applies_to(version)", False),
        ("REFUSED = (401, 403)", False),
        ("status in (0, 3)", False),
        ('address.startswith("127.")', False),
    ],
)
def test_what_counts_as_a_version_literal(source, is_reported):
    assert bool(version_literals(source)) is is_reported


def test_no_version_literal_is_outside_the_tables():
    places = []
    for file in sorted(PLUGINS.rglob("*.py")):
        name = file.relative_to(PLUGINS)
        if not any(name.is_relative_to(exception) for exception in EXCEPTIONS):
            places += [f"{name}:{line}" for line in version_literals(file.read_text(encoding="utf-8"))]
    assert not places, "Name these versions in module_utils/_version_rules:\n" + "\n".join(places)
