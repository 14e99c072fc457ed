# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tasks and continuous queries across upgrades and rollbacks of real servers."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from conftest import Fleet, packages
from influxdb2_fleet import ACCEPTED, NODE, SETUP, V1, Fleet2, needs_real_servers, verified
from runs import FindingId
from triggers import kill_at, step

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = needs_real_servers

STEP = 4
DELAY = {"influxdb_catch_up_delay": 12}
CONVERSION_BLOCKERS = [*ACCEPTED, "subscriptions", "clients-statement", "clients-unchecked"]
SUM = f"""option task = {{name: "sum", every: {STEP}s}}
from(bucket: "raw") |> range(start: -task.every)
    |> aggregateWindow(every: task.every, fn: sum, createEmpty: false, timeSrc: "_start") |> to(bucket: "sums")
"""
BROKEN = 'option task = {name: "old", every: 2s}\nfrom(bucket: "raw") |> range(start: -1m) |> limit(n: 1, offset: -1)'


@contextmanager
def source_points(one: Fleet2) -> Iterator[list[int]]:
    """Write a point for each second in advance. Yield the first second of the block, and later the last."""
    period = [int(time.time()) + 1]
    one.client().write("raw", "", [f"m v=1 {second}000000000" for second in range(period[0], period[0] + 1800)])
    yield period
    period.append(int(time.time()))


def wrong_windows(one: Fleet2, period: list[int]) -> dict[int, Any]:
    """Return the sums in a period that are missing or incomplete."""
    [series] = one.client().query("SELECT v FROM m", db="sums", epoch="s")
    sums = dict(series["values"])
    starts = range(period[0] // STEP * STEP + 2 * STEP, period[1] - 2 * STEP, STEP)
    return {start: sums.get(start) for start in starts if sums.get(start) != STEP}


def with_task(fleet: Callable[..., Any], flux: str) -> tuple[Fleet2, str]:
    """Return a node of 2.x, and the path of its task."""
    one = fleet("--product", "influxdb2", "--version", OLD, kind=Fleet2, **DELAY)
    client = one.client()
    org = next(org["id"] for org in api.listing(client, "orgs") if org["name"] == "lab")
    for name in ("raw", "sums"):
        api.call(client, "POST", "buckets", {"orgID": org, "name": name})
    return one, "tasks/" + api.call(client, "POST", "tasks", {"orgID": org, "flux": flux})["id"]


def test_task_runs_are_backfilled_across_a_killed_run_and_in_a_rollback(fleet: Callable[..., Fleet]) -> None:
    one, _task = with_task(fleet, SUM)
    with source_points(one) as period:
        kill_at(one.start(), step("influxdb2.make_up_tasks"))
        resumed = one.run()
        assert resumed.code == 0, resumed.text
        verified(one.roll_back())
    assert wrong_windows(one, period) == {}


def test_a_task_that_the_target_breaks_is_a_decision_and_shows_in_the_status(fleet: Callable[..., Fleet]) -> None:
    one, task = with_task(fleet, BROKEN)
    wait_until("a run", lambda: api.call(one.client(), "GET", task).get("lastRunStatus") == "success")
    refused = one.run()
    assert refused.code != 0 and one.version(NODE) == f"v{OLD}", refused.text
    assert "limit offset cannot be negative" in refused.message("jobs-stopped")
    verified(one.run(fleet_accept=["jobs-stopped"], influxdb_catch_up=False))
    status = one.run(playbook="status").status_nodes[0]
    assert (status["version"], status["health"], status["drift"][-1]["id"]) == (
        NEW,
        "degraded",
        FindingId("tasks-failing"),
    )


def with_query(fleet: Callable[..., Any], **variables: Any) -> Fleet2:
    """Return a node of 1.x with a continuous query."""
    one = fleet("--version", V1, "--auth", kind=Fleet2, **DELAY, **variables)
    select = f"SELECT sum(v) AS v INTO sums.autogen.m FROM m GROUP BY time({STEP}s)"
    for statement in ("DATABASE raw", "DATABASE sums", f"CONTINUOUS QUERY sums ON raw BEGIN {select} END"):
        one.client().query(f"CREATE {statement}")
    return one


def test_continuous_queries_are_backfilled_also_in_an_automatic_rollback(fleet: Callable[..., Fleet]) -> None:
    one = with_query(fleet)
    hook = one.folder / "fail.yml"
    hook.write_text("- ansible.builtin.fail: {msg: The operator's check fails}\n", encoding="utf-8")
    target = {
        "fleet_target_version": "1.12.4",
        "fleet_package": {"file": str(packages() / "influxdb_1.12.4_amd64.deb")},
    }
    with source_points(one) as period:
        run = one.run(**target, fleet_hook_after_node=str(hook))
    assert run.statuses() == {NODE: "rolled_back"}, run.text
    assert wrong_windows(one, period) == {}
    assert '"sums"' in str(run.nodes[NODE]["scheduled_work"]), run.text


def test_the_rollback_of_a_conversion_backfills_the_time_under_2x(fleet: Callable[..., Fleet]) -> None:
    one = with_query(fleet, **SETUP)
    one.client().query("ALTER RETENTION POLICY autogen ON raw DURATION 150m SHARD DURATION 2h")
    with source_points(one) as period:
        verified(one.run(fleet_accept=CONVERSION_BLOCKERS))
        verified(one.roll_back(fleet_accept=CONVERSION_BLOCKERS))
    assert wrong_windows(one, period) == {}
