# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Most fault tests run long after the change that breaks them. So their source is checked against the collection here."""

from __future__ import annotations

import ast
import re
import runpy
from functools import cache
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import fleet_step
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations import node_swap
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.normalize import PHASES

ROOT = Path(__file__).resolve().parents[2]
FAULTS = ROOT / "tests" / "faults"

CONSOLE_IS_THE_SUBJECT = {
    "test_new_machine.py::test_influxdb_moves_to_an_empty_debian_13",
    "replication_peers.py::Sites",
    "test_interruptions.py::require_headline",
    "runs.py",
    "test_canceled_cluster.py::test_the_printed_command_returns_the_member_from_a_new_container",
    "test_first_run.py",
    "test_pipelines.py",
    "test_transcripts.py",
    # What is printed, and how often.
    "test_restart.py::test_a_new_shared_secret_needs_a_decision",
    "test_couchdb_service.py::test_a_setting_that_became_an_administrator_is_named_on_a_node_with_nothing_to_do",
    "test_engine.py::test_a_pattern_without_hosts_is_refused",
    "test_engine.py::test_a_step_sets_facts_as_set_fact_does_and_a_rescue_gets_those_of_a_failed_one",
    "test_engine.py::test_the_callback_prints_a_failure_once",
    "test_engine.py::test_the_default_callback_fails_one_task_with_a_hook_error",
    "test_engine.py::test_the_default_callback_prints_a_refusal_once",
    "test_further_rollbacks.py::choices",
    "test_real_clients.py::problems",
    "test_rehearse.py::test_a_rehearsal_leaves_production_alone_however_it_ends",
    "test_rollout.py::test_a_bad_release_stops_itself_and_the_next_plan_names_its_failures",
    # Progress and warnings, which no report has.
    "test_failures.py::test_a_slow_start_times_out_only_without_progress",
    "test_inputs.py::test_strings_zstd_and_a_newer_minor_version",
    "test_secured_stop.py::test_couchdb_with_moved_data_a_system_update_and_a_watchdog",
    # Ansible's own lines.
    "test_cleanup.py::test_cleanup_waits_for_verification_and_ends_the_rollback",
    "test_retries.py::test_a_retry_soaks_watches_and_undoes_the_canary",
    "test_hosts.py::test_a_newer_core",
    "test_hosts.py::test_an_inventory_that_lists_localhost_without_an_interpreter",
    "test_ssh_only.py::succeeded",
    "test_ssh_only.py::test_routes",
}
"""The files and functions that may read a run's output."""

INVENTED = {"risk", "change-freeze", "cloudant_lb_virtual_address", "fleet_canery"}
"""The findings of simulated nodes and of hooks, a variable of the lab, and a deliberate typo."""

TAKE_A_FINDING = ("findings", "is_stopped_by", "message", "remedy", "drift")
TAKE_FINDINGS = ("refused", "refuses", "FindingId")


@cache
def definitions():
    """Return the nodes of each top-level statement, with its file and its name."""
    found = []
    for file in sorted(FAULTS.rglob("*.py")):
        for statement in ast.parse(file.read_bytes()).body:
            found.append((str(file.relative_to(FAULTS)), getattr(statement, "name", ""), list(ast.walk(statement))))
    return found


def nodes(kind):
    all_nodes = [node for _file, _name, tree in definitions() for node in tree]
    return [node for node in all_nodes if isinstance(node, kind)]


def strings(candidates):
    return {node.value for node in candidates if isinstance(node, ast.Constant) and isinstance(node.value, str)}


def name_of(node):
    """Return the name of a variable, an attribute or a keyword argument."""
    return getattr(node, "id", None) or getattr(node, "attr", None) or getattr(node, "arg", None) or ""


def calls(*functions):
    return [call for call in nodes(ast.Call) if name_of(call.func) in functions and call.args]


def first_arguments(*functions):
    return strings(call.args[0] for call in calls(*functions))


@cache
def source(pattern):
    return "\n".join(file.read_text(encoding="utf-8") for file in ROOT.glob(pattern))


def require_known(named, known):
    assert named
    assert sorted(set(named) - set(known) - INVENTED) == []


@pytest.mark.parametrize("function", ["step", "module", "error_of", "SwapStep", "FindingId", "phrase"])
def test_names_are_literals(function):
    assert calls(function)
    assert [ast.unparse(call) for call in calls(function) if not strings(call.args[:1])] == []


def test_the_steps_exist():
    require_known(first_arguments("step", "error_of"), fleet_step.STEPS)


def test_the_modules_are_tasks():
    tasks = source("roles/*/tasks/*.yml")
    require_known(first_arguments("module"), re.findall(r"(?:ansible\.builtin|dbfleet\.upgrade)\.(\w+):", tasks))


def test_the_steps_of_swaps_and_the_phases_exist():
    histories = runpy.run_path(str(FAULTS / "histories" / "steps.py"))
    data_steps = re.findall(r'(?m)^    step = "(\w+)"', source("plugins/**/*.py"))
    known = [*node_swap.STEPS, *data_steps, *(f"undo_{name}" for name in data_steps)]
    require_known([*first_arguments("SwapStep"), *histories["SWAP_STEPS"]], known)
    for phases in histories["PHASES"].values():
        require_known(phases, PHASES)


def accepted_ids():
    """Return the ids in the arguments and variables whose names say that they hold accepted findings."""
    values = [(name_of(node), node.value) for node in nodes(ast.keyword)]
    values += [(ast.unparse(node.targets), node.value) for node in nodes(ast.Assign)]
    values += [(ast.unparse(node.target), node.value) for node in nodes((ast.AugAssign, ast.AnnAssign))]
    for node in nodes(ast.Dict):
        values += [(ast.unparse(key), value) for key, value in zip(node.keys, node.values, strict=True) if key]
    texts = set()
    for name, value in values:
        if value and re.search("accept|BLOCKERS|ACCEPT", name) and not isinstance(value, ast.Call):
            texts |= strings(ast.walk(value))
    return {text.partition("@")[0] for text in texts if re.fullmatch(r"[a-z0-9-]+(@\w+)?", text)}


def test_the_findings_can_occur():
    named = first_arguments(*TAKE_A_FINDING) | accepted_ids()
    for call in calls(*TAKE_FINDINGS):
        named |= strings(call.args)
    entry = re.compile(r"(?m)^([\w-]+):")
    known = set(entry.findall(source("meta/findings/*.yml")))
    known.add("owners-unchecked")  # check_runner.py computes it
    # A module's reason for a failure in preflight becomes a finding's id.
    known.update(re.findall(r'reason="([\w-]+)"', source("plugins/**/*.py")))
    require_known(named, known)


def test_the_variables_exist():
    names = {name_of(node) for node in nodes(ast.keyword)}
    names |= strings(key for node in nodes(ast.Dict) for key in node.keys)
    names |= strings(node.slice for node in nodes(ast.Subscript))
    named = {name for name in names if re.fullmatch(r"(fleet|influxdb|cloudant|cleanup)_\w+", name)}
    known = re.findall(r"(?m)^ +(\w+):", source("roles/*/meta/argument_specs.yml") + source("playbooks/*.yml"))
    groups = [playbook.stem for playbook in ROOT.glob("playbooks/*.yml")]
    require_known(named, [*known, *groups, "fleet_merged"])  # the last is an artifact


def test_the_collection_has_the_phrases():
    plugins = source("plugins/**/*.py")
    assert sorted(words for words in first_arguments("phrase") if words not in plugins) == []


def imported_names(file):
    """Yield the dotted name of everything that a file imports."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from (f"{node.module or ''}.{alias.name}" for alias in node.names)


@pytest.mark.parametrize(
    "directory", ["tests/faults", "tests/integration", "tests/bench", "tests/real", "tests/tools", "molecule"]
)
def test_no_file_imports_a_test_file(directory):
    """Shared code belongs in a helper module. Otherwise "make faults" repeats a test whenever the other one changes."""
    files = sorted((ROOT / directory).rglob("*.py"))
    assert files
    imports = []
    for file in files:
        for name in imported_names(file):
            if any(part.startswith("test_") for part in name.split(".")):
                imports.append(f"{file.relative_to(ROOT)}: {name}")
    assert imports == []


def reads_console(tree):
    """Return whether code uses a run's output for more than the message of a failure."""
    messages = set()
    for node in tree:
        if isinstance(node, ast.Assert) and node.msg:
            messages.update(ast.walk(node.msg))
        elif isinstance(node, ast.JoinedStr):
            messages.update(ast.walk(node))
    for node in set(tree) - messages:
        if isinstance(node, ast.Attribute):
            owner = name_of(node.value)
            if node.attr in ("console", "text", "output") and owner not in ("definition", "common"):
                return True
            if node.attr == "read_text" and "output" in ast.unparse(node.value):
                return True
    return any("TASK [" in text for text in strings(tree))


def test_only_tests_of_the_console_read_it():
    readers = set()
    for file, name, tree in definitions():
        if reads_console(tree):
            readers.add(file if file in CONSOLE_IS_THE_SUBJECT else f"{file}::{name}")
    assert readers == CONSOLE_IS_THE_SUBJECT
