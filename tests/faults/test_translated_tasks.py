# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A conversion replaces continuous queries by tasks, and its dashboards equal those of a twin that stays on 1.x."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from conftest import succeed
from influxdb2_fleet import NODE, V1, Fleet2, needs_real_servers, verified
from runs import Run
from task_translation import ID, OTHER_BLOCKERS, start, without_own_queries
from triggers import is_in, step
from vendor_versions import package_of

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.datasets import downsampling
from dbfleet_lab.datasets.downsampling import LONGEST, NOT_PLAIN, PLAIN, SETTLED
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.shell import wait_until

pytestmark = needs_real_servers

PLAIN_NAMES = sorted(name for _database, name in PLAIN)


def task_names(one: Fleet2) -> list[str]:
    return sorted(task["name"] for task in api.listing(one.client(), "tasks"))


def blocked(run: Run) -> list[str]:
    blockers = [finding for finding in run.findings(ID) if finding["severity"] == "blocker"]
    return sorted(subject.split('"')[1] for finding in blockers for subject in finding["subjects"])


def test_twins_a_rollback_and_a_second_conversion(fleet: Callable[..., Any], tmp_path: Path) -> None:
    one = start(fleet)
    without_own_queries(one)
    succeed(["dpkg-deb", "--extract", package_of("influxdb", V1), str(tmp_path / "package")])
    first = int(time.time()) - 60
    with (
        Influxd(tmp_path / "twin", tmp_path / "package/usr/bin/influxd") as twin,
        downsampling.writing(twin.client, first),
        downsampling.writing(one.client, first),
    ):
        for server in (one, twin):
            downsampling.create(server.client(), PLAIN | NOT_PLAIN)
        since = (int(time.time()) // LONGEST + 2) * LONGEST
        plan = one.run("--check")
        assert blocked(plan) == sorted(name for _database, name in NOT_PLAIN), plan.text
        assert any("only the trial compares" in entry["text"] for entry in plan.report["not_checked"]), plan.text

        rehearsal = one.run(playbook="rehearse")
        [rehearsed] = json.loads((rehearsal.reports / "rehearsal.json").read_text("utf-8"))["nodes"]
        assert f"the tasks for {len(PLAIN)} of the continuous queries" in rehearsed["passed"], rehearsal.text

        one.variables["fleet_accept"] = [*OTHER_BLOCKERS, ID]
        run = verified(one.run())
        assert run.findings("tasks-created")[0]["subjects"] == task_names(one) == PLAIN_NAMES
        assert run.nodes[NODE]["scheduled_work"]["missed"] == []
        assert '"rates"' in run.report["next"][0]["steps"][0]
        assert "non_negative_derivative(max(bytes_recv), 1s)" in (run.reports / "report.md").read_text("utf-8").replace(
            "\\", ""
        )
        end = int(time.time()) + 2 * LONGEST
        time.sleep(end + SETTLED - time.time())
        assert downsampling.differences(one.client(), twin.client(), since, end) == []

        back = verified(one.roll_back())
        assert not back.findings("metadata-since"), back.text
        later = f"SELECT * FROM average_passengers WHERE time > {int(time.time())}s"
        wait_until("the queries run again", lambda: one.client().query(later, db="transportation"), 60)

        killed = one.start()
        killed.wait_until("the verification", lambda: is_in(killed, step("influxdb2.make_up_tasks")))
        killed.kill()
        resumed = one.run(fleet_break_lock=True)
        assert resumed.code == 0, resumed.text
        assert task_names(one) == PLAIN_NAMES
        assert '"rates"' in resumed.report["next"][0]["steps"][0]


def test_a_task_that_differs_on_the_clones_stops_the_run(fleet: Callable[..., Any]) -> None:
    """The translation is wrong, because a tag has become a field since the preflight."""
    one = start(fleet)
    without_own_queries(one)
    influx = one.client()
    influx.query("CREATE DATABASE db")
    influx.query(
        "CREATE CONTINUOUS QUERY late ON db BEGIN SELECT count(v) INTO o FROM m WHERE s != 'a' GROUP BY time(5s) END"
    )
    influx.write("db", "", ["m,s=b v=1 1"])
    process = one.sh(NODE, one.processes)

    run = one.start()
    run.wait_until("the staging", lambda: is_in(run, step("influxdb2.stage_packages")))
    influx.query("DROP MEASUREMENT m", db="db")
    now = int(time.time())
    influx.write("db", "", [f'm v=1,s="a" {second}000000000' for second in range(now - 60, now + 120)])
    run.wait()
    assert run.is_stopped_by(ID) and blocked(run) == ["late"], run.text
    assert "other values" in run.message(ID), run.text
    assert (one.version(NODE), one.sh(NODE, one.processes)) == (V1, process)
