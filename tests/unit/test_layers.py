# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the imports against the package dependency diagram in docs/architecture.md."""

from __future__ import annotations

import itertools
import re
from importlib.util import resolve_name
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
BASE = {
    "_annotations",
    "_errors",
    "_evidence",
    "_limits",
    "_node_state",
    "_payload",
    "_platforms",
    "_product_names",
    "_records",
    "_release",
    "_stdlib",
    "_stored_wording",
    "_text",
    "_verdict",
    "_version_rules",
    "_versions",
}
IMPORT = re.compile(r"^ *from (\.[\w.]*) import (\([^)]*|.*)", re.MULTILINE)


def drawn(directory: str) -> set[tuple[str, str]]:
    """Return the arrows of the picture that follows the heading of the directory."""
    text = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")
    picture = text.partition(f"### `plugins/{directory}`")[2].partition("flowchart TD\n")[2].partition("```")[0]
    lines = [[package.strip() for package in line.split("-->")] for line in picture.splitlines()]
    return {arrow for packages in lines for arrow in itertools.pairwise(packages)}


def imports(directory):
    """Yield the importing and the imported name of each import in a directory, as paths below plugins."""
    for file in (ROOT / "plugins" / directory).rglob("*.py"):
        for origin, names in IMPORT.findall(file.read_text(encoding="utf-8")):
            parts = resolve_name(origin, ".".join(file.parent.relative_to(ROOT).parts)).split(".")[1:]
            for name in re.findall(r"\w+", re.sub(r"#.*| as \w+", "", names)):
                yield file.relative_to(ROOT / "plugins").with_suffix(""), Path(*parts, name)


def used(directory):
    """Return the pairs of packages in a directory of which the first imports the second."""
    inside = (pair for pair in imports(directory) if pair[1].is_relative_to(directory))
    pairs = {tuple(path.relative_to(directory).parts[0] for path in pair) for pair in inside}
    return {(package, other) for package, other in pairs if other not in {package, *BASE}}


def reached(arrows: set[tuple[str, str]], start: str) -> set[str]:
    """Return the packages to which arrows lead from one."""
    below = {end for begin, end in arrows if begin == start}
    return below.union(*(reached(arrows, package) for package in below))


@pytest.mark.parametrize(
    "directory", ["module_utils", "module_utils/_influxdb", "module_utils/_couchdb", "plugin_utils"]
)
def test_layers_use_what_their_arrows_lead_to(directory: str) -> None:
    arrows = drawn(directory)
    inside = used(directory)
    assert {(package, other) for package, other in inside if other not in reached(arrows, package)} == set()
    assert arrows - inside == set(), "drawn, and not used"


def test_node_code_does_not_depend_on_controller_code() -> None:
    assert {other.parts[0] for kind in ("modules", "module_utils") for _file, other in imports(kind)} == {
        "module_utils"
    }


def test_plugins_import_each_other_by_relative_names():
    files = (ROOT / "plugins").rglob("*.py")
    assert [file for file in files if "from ansible_collections" in file.read_text(encoding="utf-8")] == []


def test_node_code_imports_the_annotations_whole():
    """Ansible would look up each name for each file, which takes seconds for a bundle."""
    imported = {other for kind in ("modules", "module_utils") for _file, other in imports(kind)}
    assert {other for other in imported if "_annotations" in other.parts} == {Path("module_utils/_annotations")}
