# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import (
    detection,
    packages,
    results,
    settings,
    waves,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import gates, inventory, sources
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps import errors

PLAN: dict[str, Any] = {
    "nodes": [
        {"name": "a1", "cluster": "a", "wave": 1, "from": "1.3.9", "to": "1.4.3", "state": "upgrade", "after": []},
        {"name": "a2", "cluster": "a", "wave": 2, "from": "1.3.9", "to": "1.4.3", "state": "upgrade", "after": ["a1"]},
        {"name": "b1", "cluster": "b", "wave": 1, "from": "1.3.9", "to": "1.4.3", "state": "upgrade", "after": []},
        {
            "name": "c1",
            "cluster": "c",
            "wave": None,
            "from": "1.4.3",
            "to": "1.4.3",
            "state": "nothing",
            "after": [],
            "reason": "It runs 1.4.3 already",
        },
        {"name": "d1", "cluster": "d", "wave": None, "from": "1.3.9", "to": "1.4.3", "state": "later", "after": []},
    ],
    "waves": [["a1", "b1"], ["a2"]],
}


def test_members_are_the_hosts_with_the_same_cluster_and_the_host_itself_is_first() -> None:
    hostvars: dict[str, dict[str, Any]] = {
        "db1": {"fleet_cluster": "a"},
        "db2": {"fleet_cluster": "a"},
        "db3": {"fleet_cluster": "b"},
        "db4": {},
    }
    assert inventory.members("db2", hostvars, list(hostvars)) == ["db2", "db1"]
    assert inventory.members("db4", hostvars, list(hostvars)) == ["db4"]


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ({"msg": "No space left"}, "No space left."),
        ({"msg": "Is it on?"}, "Is it on?"),
        (
            {
                "msg": "MODULE FAILURE\nSee stdout/stderr for the exact error",
                "module_stderr": "Traceback\nOSError: full\n",
            },
            "OSError: full.",
        ),
        ({"msg": "All items completed", "results": [{"failed": False}, {"failed": True, "msg": "second"}]}, "second."),
        ({"rc": 1, "stderr": "first\nlast"}, "last."),
        ({"msg": "non-zero return code", "stderr": "", "stdout": "No login here\r\n"}, "No login here."),
        ({}, "no reason was given."),
        ({"msg": "Task failed: Action failed: The disk is full."}, "The disk is full."),
        (
            {"msg": "Task failed: Error while resolving: The filter plugin 'a.b.c' failed: /x is not TOML"},
            "/x is not TOML.",
        ),
    ],
)
def test_reason_is_the_sentence_that_matters(result: dict[str, Any], expected: str) -> None:
    assert errors.reason(result) == expected


@pytest.mark.parametrize("message", ["non-zero return code", "The command exited with a non-zero return code."])
@pytest.mark.parametrize(
    ("stderr", "ending"),
    [
        ("Reading lists\nE: The disk is full.\n", ": E: The disk is full."),
        ("", "."),
        ("curl: (7) refused\n+ logout -p secret", ": curl: (7) refused."),
        ("sh: -c: line 1: syntax error\nsh: -c: line 1: `login -p secret ('", ": sh: -c: line 1: syntax error."),
    ],
)
def test_a_hooks_command_shows_its_exit_code_and_error(message: str, stderr: str, ending: str) -> None:
    result = {"failed": True, "msg": message, "rc": 3, "cmd": "login -p secret", "stdout": "secret", "stderr": stderr}
    opening = "The while_stopped hook failed at 'Patch': "
    for given in (result, {"msg": "One or more items failed", "results": [result]}):
        shown = errors.hook_reason(given, "while_stopped", "Patch", no_log=False)
        assert shown == f"{opening}The command exited with code 3{ending}"
        hidden = errors.hook_reason(given, "while_stopped", "Patch", no_log=True)
        assert hidden == f"{opening}the output is hidden by no_log."


def wish(run: dict[str, Any] | None = None, **of_node: Any) -> dict[str, Any]:
    """Return the facts of a host with requested settings."""
    defaults = {"target_version": "1.4.3", "package": {"file": "x.deb"}, "rollback_package": {}, "accept": []}
    return {"fleet_request": {**defaults, **of_node, "run": {"canary": 0, "report_dir": "/r", **(run or {})}}}


def test_a_node_that_could_not_be_looked_at_has_a_finding() -> None:
    locked = errors.inspection_finding({"reason": "lock-held", "msg": "The node is locked."}, "Lock the node")
    assert (locked["id"], locked["severity"], locked["message"]) == ("lock-held", "error", "The node is locked.")
    broken = errors.inspection_finding({"msg": "no space"}, "Look at the shards")
    assert (broken["id"], broken["message"]) == ("detect-failed", "Look at the shards: no space.")
    advised = errors.inspection_finding({"reason": "api-tls", "msg": "It differs. What to do: restart it."})
    assert (advised["message"], advised["remedy"]) == ("It differs.", "restart it")


def test_the_hosts_say_what_is_wanted_of_the_run() -> None:
    hostvars = {"a": wish({"canary": 1}), "b": wish({"canary": 1})}
    assert settings.settings(["a", "b"], hostvars) == {"canary": 1, "report_dir": "/r"}


@pytest.mark.parametrize(
    ("hostvars", "expected"),
    [
        ({}, "fleet_hosts matches no host"),
        ({"a": wish(), "b": {}}, "The settings of b were not collected"),
        ({"a": wish({"canary": 1}), "b": wish({"canary": 2})}, "fleet_canary is 1 for a; 2 for b"),
        (
            {**{f"n{number}": wish() for number in range(5)}, "x": wish({"canary": 1})},
            "fleet_canary is 0 for n0, n1, n2 and 2 more; 1 for x",
        ),
    ],
)
def test_hosts_that_want_different_runs_are_refused(hostvars: dict[str, dict[str, Any]], expected: str) -> None:
    with pytest.raises(FleetError) as caught:
        settings.settings(list(hostvars), hostvars)
    assert expected in str(caught.value)


def test_packages_are_read_once_each() -> None:
    one = wish()
    other = wish(package={"file": "y.deb"}, target_version="1.8.10", rollback_package={"file": "old.deb"})
    assert packages.packages(["a", "b", "c"], {"a": one, "b": one, "c": other}, "influxdb") == [
        {"package": {"file": "x.deb"}, "version": "1.4.3"},
        {"package": {"file": "y.deb"}, "version": "1.8.10"},
        {"package": {"file": "old.deb"}, "version": ""},
    ]


def test_the_target_defaults_to_the_version_of_a_package_file():
    facts = {**wish(package="x.deb", target_version="from-package"), "fleet_packages": {"new": {"version": "1.8.10"}}}
    assert packages.packages(["a"], {"a": facts}, "auto") == [{"package": {"file": "x.deb"}, "version": ""}]
    assert detection.plan_nodes(["a"], {"a": facts})[0]["target_version"] == "1.8.10"
    facts["fleet_request"]["package"] = {"repository": "influxdb"}
    with pytest.raises(FleetError, match="fleet_target_version is not set"):
        packages.packages(["a"], {"a": facts}, "auto")


BOTH = {"deb": {"file": "x.deb"}, "rpm": {"file": "x.rpm"}}


def test_each_node_gets_the_package_of_its_kind() -> None:
    hostvars = {"a": wish(package=BOTH, rollback_package={"file": "old.deb"})}
    read = [{"item": one, "path": one["package"]["file"]} for one in packages.packages(["a"], hostvars, "influxdb")]
    assert [one["item"]["package"]["file"] for one in read] == ["x.deb", "x.rpm", "old.deb"]
    for told, name in [("machine=1:2\n", "x.deb"), ("machine=1:2\npackages=rpm\nlocked\n", "x.rpm")]:
        found = sources.packages_of(read, hostvars["a"]["fleet_request"], told)
        assert found == {"new": {"path": name}, "old": {"path": "old.deb"}}


def test_a_node_without_a_package_of_its_kind_is_named() -> None:
    hostvars = {"a": wish(package={"deb": {"file": "x.deb"}}, rollback_package={})}
    read = [{"item": one} for one in packages.packages(["a"], hostvars, "influxdb")]
    with pytest.raises(FleetError, match="fleet_package has no rpm package"):
        sources.packages_of(read, hostvars["a"]["fleet_request"], "machine=1:2\npackages=rpm\n")
    for some, told in [([], "machine=1:2\npackages=rpm\n"), (read, "")]:
        assert sources.packages_of(some, hostvars["a"]["fleet_request"], told) == {"new": {}, "old": {}}


def test_a_path_that_moves_data_needs_no_package_and_finds_its_target() -> None:
    hostvars = {
        "a": {
            **wish(package={}, target_version="1.4.3"),
            "fleet_node": {"target_version": "1.8.11-c1.2.0", "moved": True},
        }
    }
    assert packages.packages(["a"], hostvars, "influxdb_to_enterprise") == []
    [node] = detection.plan_nodes(["a"], hostvars)
    assert (node["target_version"], node["moved"]) == ("1.8.11-c1.2.0", True)


@pytest.mark.parametrize(
    ("path", "moves"), [("cloudant_to_new_cluster", True), ("cloudant_db", False), ("auto", False)]
)
def test_a_path_that_moves_data_asks_for_no_package(path: str, moves: bool) -> None:
    assert packages.moves(path) is moves
    assert bool(packages.packages(["a"], {"a": wish()}, path)) is not moves


@pytest.mark.parametrize("missing", ["package", "target_version"])
def test_a_host_that_does_not_say_what_it_wants_is_named(missing: str) -> None:
    with pytest.raises(FleetError, match=f"fleet_{missing} is (not set|empty) for a1"):
        packages.packages(["a1"], {"a1": wish(**{missing: ""})}, "auto")


def test_a_host_without_facts_counts_as_unreachable() -> None:
    hostvars: dict[str, dict[str, Any]] = {
        "seen": {**wish(), "fleet_node": {"product": "influxdb", "version": "1.3.9", "cluster": "x"}},
        "refused": {**wish(), "fleet_unreachable": "Connection refused."},
        "lost": wish(),
        "broken": {**wish(), "fleet_findings": [{"id": "detect-failed"}]},
    }
    nodes = {node["name"]: node for node in detection.plan_nodes(list(hostvars), hostvars)}
    assert {name: node["reachable"] for name, node in nodes.items()} == {
        "seen": True, "refused": False, "lost": False, "broken": True,
    }  # fmt: skip
    assert nodes["refused"]["reason"] == "Connection refused."
    assert "lost while" in nodes["lost"]["reason"]
    assert (nodes["seen"]["cluster"], nodes["lost"]["cluster"]) == ("x", "lost")


@pytest.mark.parametrize(
    ("accept", "expected"),
    [([], []), ("", []), (["one-way"], ["one-way"]), ("one-way, shards-b1", ["one-way", "shards-b1"])],
)
def test_what_a_node_accepts_may_come_from_the_command_line(accept: Any, expected: list[str]) -> None:
    assert detection.plan_nodes(["a"], {"a": wish(accept=accept)})[0]["accept"] == expected


def test_the_planner_gets_what_is_wanted_of_a_node_and_what_can_be_undone() -> None:
    last = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
    facts = {
        **wish(target_version=1.4),
        "fleet_role": "influxdb",
        "fleet_node": {"product": "influxdb", "package": {"name": "influxdb"}},
        "fleet_recovery": {"unfinished": None, "last": last, "locked": False},
    }
    node = detection.plan_nodes(["a"], {"a": facts})[0]
    assert (node["target_version"], node["package"], node["role"]) == ("1.4", {"name": "influxdb"}, "influxdb")
    assert (node["unfinished"], node["last"]) == (None, last)


def test_rollback_reverses_the_upgrade() -> None:
    back = {"name": "a", "from": "1.4.3", "to": "1.3.9", "backup_id": "influxdb-1.3.9-1.4.3", "one_way": False}
    assert waves.to_undo(back) == {**back, "from": "1.3.9", "to": "1.4.3"}


def test_a_change_that_is_finished_is_not_turned_round() -> None:
    forth = {"name": "a", "from": "1.0.0.5", "to": "1.1.0", "backup_id": "x", "one_way": True}
    assert waves.to_undo(forth) == forth


@pytest.mark.parametrize(
    ("verified", "locked", "left"), [(False, False, True), (True, True, True), (True, False, False)]
)
def test_nodes_of_this_run_are_those_to_upgrade_verify_or_unlock(verified: bool, locked: bool, left: bool) -> None:
    facts = {"fleet_node": {"verified": verified}, "fleet_recovery": {"locked": locked}}
    assert waves.planned(PLAN, dict.fromkeys(["a1", "a2", "b1", "c1"], facts)) == ["a1", "a2", "b1", *["c1"] * left]
    outcome = results.report_nodes(["c1"], {"c1": facts}, PLAN)[0].get("outcome", {})
    assert outcome.get("status") == (None if left else "nothing")
    assert gates.plan_node(PLAN, "a2")["after"] == ["a1"]


def at_once(name: str, cluster: str, wave: int | None = 1, state: str = "upgrade") -> dict[str, Any]:
    return {"name": name, "cluster": cluster, "wave": wave, "state": state}


@pytest.mark.parametrize(
    ("name", "expected"),
    [("db1", ["db2", "db1"]), ("db2", ["db2", "db1"]), ("db9", ["db9"]), ("db3", ["db3"]), ("db4", ["db4"])],
)
def test_the_nodes_of_a_cluster_that_change_at_once_agree_on_the_first(name: str, expected: list[str]) -> None:
    nodes = [at_once("db2", "a"), at_once("db9", "b"), at_once("db1", "a"), at_once("db3", "a", None, "nothing")]
    assert gates.turn({"nodes": [*nodes, at_once("db4", "a", 2)]}, name) == expected


def test_lagging_nodes_are_named() -> None:
    hostvars = {"db1": {"fleet_steps": ["backed up", "stopped"]}, "db2": {"fleet_steps": ["backed up"]}}
    assert gates.behind(["db1", "db2"], hostvars, "stopped") == ["db2"]
    assert gates.behind(["db1", "db2"], hostvars, "backed up") == []


def test_a_lock_counts_where_it_was_had() -> None:
    locks = {
        "a": {"fleet_lock": {"lock": {"run_id": "r"}}},
        "b": {"fleet_lock": {"failed": True}},
        "c": {"fleet_lock": {}},
        "d": {},
    }
    assert waves.locked(list(locks), locks) == ["a"]


def test_a_node_whose_upgrade_began_and_has_no_outcome_was_lost() -> None:
    facts = {"fleet_entered": True, "fleet_phase_entered": "upgrade", "fleet_outcome": {}}
    outcome = results.report_nodes(["a1"], {"a1": facts}, PLAN)[0]["outcome"]
    assert (outcome["status"], outcome["phase"]) == ("unreachable", "upgrade")


def test_the_report_gets_what_is_known_and_nothing_else() -> None:
    hostvars: dict[str, dict[str, Any]] = {
        "a1": {
            "fleet_outcome": {"status": "done"},
            "fleet_timeline": [{"phase": "stage"}],
            "ansible_password": "geheim",
        },
        "a2": {},
    }
    nodes = results.report_nodes(["a1", "a2"], hostvars, PLAN)
    assert nodes == [
        {
            "name": "a1",
            "cluster": "a",
            "wave": 1,
            "from": "1.3.9",
            "to": "1.4.3",
            "outcome": {"status": "done"},
            "timeline": [{"phase": "stage"}],
        },
        {"name": "a2", "cluster": "a", "wave": 2, "from": "1.3.9", "to": "1.4.3", "timeline": []},
    ]


@pytest.mark.parametrize(
    ("told", "machine"),
    [
        (
            "machine=0f2b7c3e-84c2-4a55-9a3c-0123456789ab:2049:2\r\n",
            "0f2b7c3e-84c2-4a55-9a3c-0123456789ab:2049:2",
        ),
        ("machine=:2049:2\nlocked\n", ""),
        (None, ""),
    ],
)
def test_a_machine_is_known_whatever_its_name(told: str | None, machine: str) -> None:
    assert detection.machine({"stdout": told} if told else {"unreachable": True}) == machine


def test_detection_is_told_in_a_line() -> None:
    node = {"product": "influxdb", "version": "1.3.9"}
    assert detection.detected(node, []) == "influxdb 1.3.9"
    grave = [{"id": "shards-b1", "severity": "error"}, {"id": "config-max-row-limit", "severity": "info"}]
    assert detection.detected(node, grave) == "influxdb 1.3.9: shards-b1"


def identified(*installed: str, lock: dict[str, Any] | None = None, **left: Any) -> str:
    """Return the role of a node on which the packages of these roles are installed."""
    roles = ("cloudant_db", "cloudant_lb")
    first, other = ({"package": {"installed": role in installed}} for role in roles)
    seen = {"node": {**first, "state": {"lock": lock, **left}}, "others": [other]}
    return detection.role_of(seen, [{"role": role} for role in roles])


@pytest.mark.parametrize(
    ("version", "role"),
    [("0.7.3", "influxdb_legacy"), ("0.8.8", "influxdb_legacy"), ("0.10.3", "influxdb"), ("?", "influxdb")],
)
def test_the_role_of_a_node_goes_by_its_release(version: str, role: str) -> None:
    package = {"installed": True, "upstream": version}
    seen = {"node": {"state": {"lock": None}, "package": package}, "others": [{"package": package}]}
    products = [{"role": "influxdb_legacy", "before": "0.9.0"}, {"role": "influxdb"}]
    assert detection.role_of(seen, products) == role


def test_the_role_of_a_node_is_that_of_the_run_that_died_there_or_of_what_is_installed() -> None:
    assert identified("cloudant_lb") == "cloudant_lb"
    assert identified("cloudant_db", "cloudant_lb") == "cloudant_db"
    assert identified(lock={"path": "cloudant_db"}) == "cloudant_db"
    assert identified("cloudant_lb", lock={"path": None}) == "cloudant_lb"
    assert identified("cloudant_lb", lock={"path": "influxdb_rehearse"}) == "cloudant_lb"
    assert identified() == ""


@pytest.mark.parametrize("kind", ["swap", "installation"])
@pytest.mark.parametrize(("finished", "role"), [(False, "cloudant_db"), (True, "cloudant_lb")])
def test_the_role_of_a_node_is_that_of_the_change_that_was_cut_off_there(kind: str, finished: bool, role: str) -> None:
    change = {"id": "cloudant_db-1.0.0.5-1.1.0", "finished": finished}
    assert identified("cloudant_lb", **{kind: change}) == role


@pytest.mark.parametrize(
    ("phase", "direction", "group", "role"),
    [
        ("started", "recover", "influxdb_enterprise", "influxdb_to_enterprise"),
        ("joined", "rollback", "influxdb", "influxdb_to_enterprise"),
        ("joined", "rollback", "influxdb_enterprise", "influxdb_enterprise"),
        ("joined", "upgrade", "influxdb", "influxdb_enterprise"),
    ],
)
def test_role_of_a_server_that_joined_a_cluster(phase, direction, group, role):
    state = {"lock": None, "join": {"phase": phase, "finished": phase == "joined"}}
    seen = {"node": {"state": state, "package": {"installed": True}}, "others": []}
    assert detection.role_of(seen, [{"role": "influxdb_enterprise"}], direction, [group]) == role


@pytest.mark.parametrize(
    ("change", "role"), [("influxdb_to_2-1.8.10-2.9.1", "influxdb2"), ("influxdb-1.3.9-1.8.10", "influxdb")]
)
def test_the_unverified_rollback_of_a_conversion_belongs_to_the_role_that_made_it(change: str, role: str) -> None:
    seen = {
        "node": {"state": {"lock": None, "unproved": [{"id": change}]}, "package": {"installed": True}},
        "others": [],
    }
    assert detection.role_of(seen, [{"role": "influxdb"}]) == role
