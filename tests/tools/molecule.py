# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the Molecule scenarios in parallel, in a copy of the tree. SCENARIO="influxdb" selects some.

Each scenario gets DBFLEET_LAB (the lab command), ANSIBLE_COLLECTIONS_PATH (the copy) and its own
MOLECULE_EPHEMERAL_DIRECTORY.
"""

import json
import re
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import common
import venvs
from common import ToolError

SLOWEST = ["cloudant_local", "cloudant_db", "influxdb_enterprise", "influxdb_to_enterprise", "influxdb_legacy"]
"""These start first, so that both workers finish at about the same time."""
FAILED_RECAP = re.compile(r"^\S+ +: ok=.* (unreachable|failed)=[1-9]", re.MULTILINE)
FAILED_RESULT = re.compile(r"^(?:fatal|failed): (\[.*?)(?:: \w+!)? => (?=\{)(?!.*\n\.\.\.ignoring)", re.MULTILINE)
"""Matches up to the result of a task or loop item, and captures the host and the item."""
TASK = re.compile(r"^(?:TASK|RUNNING HANDLER) \[(.*)\]", re.MULTILINE)
FAILED_TEST = re.compile(r"^_+ (.+) _+$(?s:.*?)((?:^E\b.*\n)+)", re.MULTILINE)
"""Captures the title of a failure in pytest's output, and the lines that explain it."""
EXCERPT = 400
"""How many characters of a failed task's message and stderr are repeated."""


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
    return [name for name in found if name in wanted]


def failed_task(output: str) -> list[str]:
    """Describe the last failure in the first playbook that failed: the task, its message and the end of its stderr."""
    text = common.without_colors(output)
    recap = FAILED_RECAP.search(text)
    failures = list(FAILED_RESULT.finditer(text, 0, recap.start())) if recap else []
    if not failures:
        return []
    last = failures[-1]
    task = ["unknown", *TASK.findall(text, 0, last.start())][-1]
    try:
        result, _end = json.JSONDecoder().raw_decode(text, last.end())
    except ValueError:  # another process wrote into the result
        result = {"msg": text[last.end() :]}
    message = " ".join(str(result.get("msg", "no message")).split())
    stderr = " | ".join((result.get("stderr") or result.get("module_stderr") or "").strip().splitlines())
    return [f'task "{task}" {last[1]}: {message[:EXCERPT]}', *([f"stderr: {stderr[-EXCERPT:]}"] if stderr else [])]


def failed_tests(output: str) -> list[str]:
    """Describe each test that failed in the verifier: its name and the start of pytest's explanation."""
    found = FAILED_TEST.findall(common.without_colors(output))
    return [f"{name}: {' '.join(re.sub('(?m)^E', '', lines).split())[:EXCERPT]}" for name, lines in found]


def run_scenario(tools: Path, tree: Path, name: str, output: list[str]) -> None:
    """Run one scenario from create to destroy. Print its lines after its name, and add them to `output`."""
    settings = {
        **common.ansible_settings(tools, common.collections_path(tree)),
        **common.packed_once(common.collections_path(tree)),
        # With a wildcard, Molecule also looks for a scenario named default, and logs its absence as critical.
        "MOLECULE_GLOB": f"molecule/{name}/molecule.yml",
        "MOLECULE_COMMAND_BORDERS": "false",
        "PYTHONPATH": str(common.PYTEST_PLUGINS),
        "PYTEST_PLUGINS": "skips",
        "DBFLEET_LAB": str(common.REPOSITORY / "tests" / "lab" / "lab"),
        "MOLECULE_EPHEMERAL_DIRECTORY": str(common.empty_directory(f"molecule-{name}")),
    }
    config = tree / ".config" / "molecule" / "config.yml"
    base: list[str | Path] = ["--base-config", config] if config.exists() else []
    for line in common.lines(tools / "molecule", *base, "test", "--scenario-name", name, cwd=tree, env=settings):
        common.say(f"{name} | {line}")
        output.append(line)


def molecule() -> bool:
    """Run the selected scenarios, then repeat their failures, because CI may show only the end of the log."""
    tools = venvs.environment("molecule") / "bin"
    tree = common.copy_tree("molecule")
    outputs: dict[str, list[str]] = {name: [] for name in scenarios(tree)}
    jobs = {f"scenario {name}": partial(run_scenario, tools, tree, name, outputs[name]) for name in outputs}
    with ThreadPoolExecutor(max_workers=2) as pool:
        passed = list(pool.map(common.attempt, jobs, jobs.values()))
    failed = {name: "".join(outputs[name]) for name, ok in zip(outputs, passed, strict=True) if not ok}
    for name, output in failed.items():
        for line in failed_task(output) or failed_tests(output) or ["see the scenario's output"]:
            common.say(f"FAILED {name}: {line}\n")
    return not failed


if __name__ == "__main__":
    common.main(molecule)
