# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.job import may_overlap
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.script import Script
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.task_runs import task_jobs
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    Clock,
    Server,
    ledger,
    task,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.test_health import (
    Responding,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.test_script import (
    TREES,
    words,
)


def server_of(script, now=15, **record):
    return Server(Clock(NOON + now), [(8, 13)], task("a", Script(TREES[script]["ast"]), **record))


def job_of(server, tmpdir, account=None, **policy):
    [gap] = ledger(tmpdir, *server.periods).gaps(30, 0)
    [job] = task_jobs(server, gap, server.clock.policy(**policy), account or Account())
    return job


@pytest.mark.parametrize("script", sorted(TREES))
def test_only_plain_downsampling_is_allowed(tmpdir, script):
    job = job_of(server_of(script), tmpdir)
    assert (not job.obstacle) == script.startswith(("allowed", "overlap", "any measurement"))
    assert job.fills_own_gaps == (script in ("last success", "last output"))


@pytest.mark.parametrize(
    "script,record,obstacle",
    [
        ("overlap", {"every": "5s"}, "parts of one window"),
        ("overlap", {"updatedAt": 14}, "edited"),
        ("overlap", {"lastRunStatus": "failed", "latestFailure": 20}, "own runs fail"),
        ("allowed, all types", {"orgID": "other"}, "another organization"),
    ],
)
def test_an_allowed_script_is_not_enough(tmpdir, script, record, obstacle):
    assert obstacle in job_of(server_of(script, **record), tmpdir).obstacle


@pytest.mark.parametrize(
    "script,read,written",
    [("allowed, two aggregates", [{"m"}, {"m"}], [{"high"}, {"low"}]), ("any measurement", [set()], [set()])],
)
def test_the_measurements_follow_filters_and_new_names(tmpdir, script, read, written):
    job = job_of(server_of(script), tmpdir)
    assert job.sources == [("id of raw", "autogen", names, "") for names in read]
    assert job.targets == [("id of out", "autogen", names, "") for names in written]


def test_a_preview_writes_nothing_and_has_the_keys_that_would_be_stored(tmpdir):
    table = b"""#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,double,string,string,string,string
,result,table,_start,_time,_value,_field,_measurement,host,site
,r,0,T0,T1,1.5,v,m,a,
,r,0,T0,T2,,v,m,a,
"""

    def rows(organization, request):
        assert "to" not in words(request)
        return Responding(200, table).rows(organization, request)

    server = server_of("allowed, from the UI")
    server.rows = rows
    assert job_of(server, tmpdir).preview(NOON) == {("id of out", "m", (("host", "a"),), "v", "T1"): 1.5}


@pytest.mark.parametrize(
    "script,options,enabled,is_resumed",
    [
        ("current minute", {"every": "1h"}, True, True),
        ("current minute", {"every": "1h"}, False, False),
        ("current minute", {"every": "1h", "now": 700}, True, False),
        ("current minute", {"now": 19}, True, False),
        ("rule", {"now": 25}, True, True),
    ],
)
def test_a_canceled_run_is_resumed_once_unless_it_could_do_harm(tmpdir, script, options, enabled, is_resumed):
    server = server_of(script, lastRunStatus="failed", latestFailure=0, **options)
    server.unreadable = {"empty history"}
    job_of(server, tmpdir, enabled=enabled)
    assert job_of(server, tmpdir, enabled=enabled).outcomes == {NOON: is_resumed}
    assert server.started == [("a", 0)] * is_resumed


def test_a_run_that_failed_before_the_stop_is_not_resumed(tmpdir):
    server = server_of("rule", lastRunStatus="failed", latestFailure=0)
    server.failing = {0}
    job_of(server, tmpdir)
    assert server.started == []


@pytest.mark.parametrize("record,unreadable", [({"every": "1mo"}, {"empty history"}), ({}, {"org"})])
def test_an_unknown_schedule_or_history_is_not_checked(tmpdir, record, unreadable):
    server, account = server_of("overlap", **record), Account()
    server.unreadable = unreadable
    job_of(server, tmpdir, account)
    assert [finding["id"] for finding in account.unchecked] == ["not-checked"]


def test_a_task_without_its_script_may_write_anything_in_its_organization(tmpdir):
    server = server_of("overlap")
    server.unreadable = {"script"}
    job = job_of(server, tmpdir)
    assert (job.obstacle, [place.database for place in job.targets]) == ("no script", ["id of out", "id of raw"])


@pytest.mark.parametrize("script", [name for name in sorted(TREES) if name.startswith(("feeds", "spares"))])
def test_a_task_that_is_not_understood_feeds_only_what_it_can_reach(tmpdir, script):
    reader = job_of(server_of("allowed, two aggregates"), tmpdir)
    assert may_overlap(reader.sources, job_of(server_of(script), tmpdir).targets) == script.startswith("feeds")


@pytest.mark.parametrize("every,expected", [("1h", True), ("24h", False), ("1mo", True)])
def test_a_task_may_run_unless_its_schedule_rules_that_out(tmpdir, every, expected):
    server = server_of("overlap", every=every)
    server.unreadable = {"empty history"}
    assert job_of(server, tmpdir).may_run(NOON - 300, NOON + 300) == expected
