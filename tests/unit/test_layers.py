# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the imports against the package dependency diagram in docs/architecture.md."""

from __future__ import annotations

import itertools
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
BASE = {"_errors", "_limits", "_node_state", "_records", "_release", "_text", "_verdict", "_versions"}
IMPORT = re.compile(r"plugins\.(module_utils|plugin_utils)(?:\.(\w+))?[\w.]* import \(?\s*(\w+)")


def drawn(directory: str) -> set[tuple[str, str]]:
    """Return the arrows of the picture that follows the name of the directory."""
    text = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")
    picture = text.partition(f"`plugins/{directory}`")[2].partition("flowchart TD\n")[2].partition("```")[0]
    lines = [[package.strip() for package in line.split("-->")] for line in picture.splitlines()]
    return {arrow for packages in lines for arrow in itertools.pairwise(packages)}


def used(directory: str) -> set[tuple[str, str, str]]:
    """Return the importing package, directory and imported package of every cross-package import."""
    found = set()
    for file in (ROOT / "plugins" / directory).rglob("*.py"):
        package = file.relative_to(ROOT / "plugins" / directory).parts[0].removesuffix(".py")
        source = file.read_text(encoding="utf-8").replace("_deprecated.facts", "_records")  # a table without imports
        for where, inner, name in IMPORT.findall(source):
            found.add((package, where, inner or name))
    return {(package, where, other) for package, where, other in found if (where, other) != (directory, package)}


def reached(arrows: set[tuple[str, str]], start: str) -> set[str]:
    """Return the packages to which arrows lead from one."""
    below = {end for begin, end in arrows if begin == start}
    return below.union(*(reached(arrows, package) for package in below))


@pytest.mark.parametrize("directory", ["module_utils", "plugin_utils"])
def test_layers_use_what_their_arrows_lead_to(directory: str) -> None:
    arrows = drawn(directory)
    inside = {(package, other) for package, where, other in used(directory) if where == directory and other not in BASE}
    assert {(package, other) for package, other in inside if other not in reached(arrows, package)} == set()
    assert arrows - inside == set(), "drawn, and not used"


def test_node_code_does_not_depend_on_controller_code() -> None:
    assert {use for use in used("module_utils") if use[1] == "plugin_utils"} == set()
