# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan's terminal output."""

from __future__ import annotations

from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PATHS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.planner import make_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table


def node(name: str, cluster: str = "", **facts: Any) -> dict[str, Any]:
    return {
        "name": name,
        "cluster": cluster,
        "product": "influxdb",
        "version": "1.4.2",
        "arch": "amd64",
        "package_manager": "dpkg",
        "reachable": True,
        **facts,
    }


def shown(*nodes: dict[str, Any], **wishes: Any) -> str:
    of_nodes = {"target_version": "1.4.3", "package": None, "accept": []}
    wanted = {key: wishes.pop(key, value) for key, value in of_nodes.items()}
    return table(make_plan([{**wanted, **one} for one in nodes], wishes, PATHS))


def test_the_whole_table() -> None:
    findings = [{"id": "backup-port", "severity": "blocker", "message": "Port 8088 is closed", "remedy": "Open it"}]
    nodes = [
        node("influx1", "metrics", findings=findings),
        node("influx2", "metrics", findings=findings),
        node("solo", version="1.4.3"),
        node("away", reachable=False, reason="No route to host."),
    ]
    package = {"name": "influxdb", "version": "1.4.3", "arch": "amd64"}
    expected = """\
Plan: upgrade to 1.4.3, package influxdb 1.4.3

node     cluster  from   to     path      wave  state
-------  -------  -----  -----  --------  ----  -------
influx1  metrics  1.4.2  1.4.3  influxdb  1     upgrade
influx2  metrics  1.4.2  1.4.3  influxdb  2     upgrade
solo     -        1.4.3  1.4.3  -         -     nothing
    It already runs 1.4.3
away     -        ?      1.4.3  -         -     refused

Accepted blockers
  node-unreachable (away): The node cannot be reached: No route to host

Warnings
  accept-unknown: fleet_accept names odd, but no finding has this id
    What to do: Check the spelling, or remove it from fleet_accept

Notes
  - Only staging shows how the staged version treats the settings and the data; it can still refuse the run.

Blockers: each stops the run unless its id is in fleet_accept
  backup-port (influx1, influx2): Port 8088 is closed
    What to do: Open it

Verdict: refused. Preflight failed on influx1, influx2 (backup-port)."""
    away = {**nodes[3], "version": ""}
    assert shown(*nodes[:3], away, package=package, accept=["node-unreachable", "odd"]) == expected


def test_the_title_of_a_mixed_fleet_names_every_version_and_package() -> None:
    package = {"name": "influxdb", "version": "1.4.3", "arch": "amd64"}
    text = shown(node("a", package=package), node("b", product="couchdb", version="3.2.1", target_version="3.3.3"))
    assert text.splitlines()[0] == "Plan: upgrade to 1.4.3 (1 node) and 3.3.3 (1 node), package influxdb 1.4.3"


def test_rollback_labels() -> None:
    last = {"id": "influxdb-1.4.2-1.4.3", "source": "1.4.2", "target": "1.4.3"}
    text = shown(node("a", version="1.4.3", last=last), node("b", version="1.8.10"), direction="rollback")
    assert text.splitlines()[0] == "Plan: rollback to 1.4.2"
    assert text.splitlines()[4].endswith("roll back")
    assert text.splitlines()[-1] == "Verdict: go. 1 node to roll back to 1.4.2 in 1 wave."


def test_one_way_recovery_labels() -> None:
    cut = {"id": "cloudant_db-1.0.0.5-1.1.0", "source": "1.0.0.5", "target": "1.1.0", "one_way": True}
    text = shown(node("a", product="cloudant", version="1.0.0.5", unfinished=cut), direction="recover")
    assert text.splitlines()[0] == "Plan: recovery to 1.1.0"
    assert text.splitlines()[4].endswith("finish*")
    assert text.splitlines()[-1] == "Verdict: go. 1 node to be recovered to 1.1.0 in 1 wave."


def test_steps_that_cannot_be_undone_are_marked() -> None:
    text = shown(node("db1", product="cloudant", version="1.0.0.5"), target_version="1.1.0")
    assert "upgrade*" in text
    assert "* has a step that cannot be undone" in text
    assert "Rollback is impossible: Cloudant Local cannot be" in text


def test_a_pause_and_the_notes_are_shown() -> None:
    text = shown(node("a", "x", version="1.3.9"), node("b", "x", version="1.3.9"), pause_after=1)
    assert "2     later" in text
    assert "This run pauses after wave 1" in text
    assert "Notes\n  - Only staging" in text


def test_it_fits_a_terminal() -> None:
    long = "very-long-name." * 8
    word = "w" * 150
    findings = [{"id": "odd", "severity": "error", "message": f"{word} {'much text ' * 40}", "remedy": "do this " * 40}]
    nodes = [
        node(long + str(number), long * 2, findings=findings, product="cloudant", version="1.0.0.5")
        for number in range(30)
    ]
    text = shown(*nodes, target_version="1.1.0")
    assert max(map(len, text.splitlines())) <= 110
    assert "very-long-name.very-long-name." in text
    assert "and 29 more" in text


def test_columns_are_aligned() -> None:
    lines = shown(*(node("n" * length, "c" * length) for length in range(1, 12))).splitlines()
    start = lines[2].index("from")
    assert all(line[start : start + 5] == "1.4.2" for line in lines[4:15])


def test_a_short_table_stays_small() -> None:
    assert max(map(len, shown(node("a")).splitlines()[:5])) < 60


def test_an_empty_fleet_has_a_table_too() -> None:
    assert "Verdict: refused. The fleet has no nodes" in shown()


def test_plan_states_the_snapshot_space_of_the_nodes_that_change():
    text = shown(node("a", snapshot_bytes=2 * 10**9), node("b", version="1.4.3", snapshot_bytes=5))
    assert "Snapshot space: about 2.0 GB on a, until you run dbfleet.upgrade.cleanup." in text


def test_rollback_after_cleanup_is_refused_unless_the_node_need_not_change():
    cleaned = node("a", "east", rollback_removed=True)
    assert "rollback-removed (a): Rollback is unavailable" in shown(cleaned, direction="rollback")
    assert "rollback-removed" not in shown(cleaned, direction="recover")
    last = {"id": "influxdb-1.4.2-1.4.3", "source": "1.4.2", "target": "1.4.3"}
    assert "rollback-removed" not in shown(cleaned, node("b", "east", version="1.4.3", last=last), direction="rollback")


def test_a_small_fleet_gets_one_estimate_and_each_remedy_once():
    def sized(name, size):
        estimate = {"id": "estimate", "severity": "info", "message": f"Expect {size} s", "remedy": ""}
        warning = {"id": "users", "severity": "warning", "message": f"user{size} changes", "remedy": "tell them"}
        return node(name, snapshot_bytes=size, findings=[estimate, warning])

    text = shown(sized("a", 2), sized("b", 90))
    assert "Information\n  estimate (a, b): Expect 90 s (example from b; the others vary)\n\n" in text
    assert "  users (a): user2 changes\n  users (b): user90 changes\n    What to do: tell them\n" in text
