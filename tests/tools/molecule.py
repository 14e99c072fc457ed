# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the Molecule scenarios in parallel, in a copy of the tree. SCENARIO="influxdb" selects some.

Each scenario gets DBFLEET_LAB (the lab command), ANSIBLE_COLLECTIONS_PATH (the copy) and its own
MOLECULE_EPHEMERAL_DIRECTORY.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import common
import venvs
from common import ToolError

SLOWEST = ["cloudant_local", "cloudant_db", "influxdb_enterprise", "influxdb_to_enterprise", "influxdb_legacy"]
"""These start first, so that both workers finish at about the same time."""


def scenarios(tree: Path) -> list[str]:
    """Return the names of the selected scenarios, or of all."""
    names = sorted(file.parent.name for file in tree.glob("molecule/*/molecule.yml"))
    found = sorted(names, key=lambda name: SLOWEST.index(name) if name in SLOWEST else len(SLOWEST))
    wanted = common.chosen("SCENARIO", found)
    missing = sorted(set(wanted).difference(found))
    if missing or not wanted:
        raise ToolError(
            f"unknown scenario: {', '.join(missing) or '(none selected)'}; available: {', '.join(found) or 'none'}"
        )
    return wanted


def run_scenario(tools: Path, tree: Path, name: str) -> None:
    """Run one scenario from create to destroy, with its name before each line."""
    settings = {
        **common.ansible_settings(tools, common.collections_path(tree)),
        **common.packed_once(common.collections_path(tree)),
        "MOLECULE_COMMAND_BORDERS": "false",
        "DBFLEET_LAB": str(common.REPOSITORY / "tests" / "lab" / "lab"),
        "MOLECULE_EPHEMERAL_DIRECTORY": str(common.empty_directory(f"molecule-{name}")),
    }
    config = tree / ".config" / "molecule" / "config.yml"
    base: list[str | Path] = ["--base-config", config] if config.exists() else []
    for line in common.lines(tools / "molecule", *base, "test", "--scenario-name", name, cwd=tree, env=settings):
        common.say(f"{name} | {line}")


def molecule() -> bool:
    """Run the selected scenarios."""
    tools = venvs.environment("molecule") / "bin"
    tree = common.copy_tree("molecule")
    jobs = {f"scenario {name}": partial(run_scenario, tools, tree, name) for name in scenarios(tree)}
    with ThreadPoolExecutor(max_workers=2) as pool:
        return all(list(pool.map(common.attempt, jobs, jobs.values())))


if __name__ == "__main__":
    common.main(molecule)
