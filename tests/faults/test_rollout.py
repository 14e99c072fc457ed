# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rollout policy under real Ansible, on simulated nodes."""

import json
import re

import pytest
import simulated
from runs import FindingId, phrase
from simulated_fleet import A, B, Simulation, statuses

BROKEN = {"afterwards": "false"}
UNSTAGEABLE = {"staging": "false"}
BLOCKED = {"findings": [{"id": "risk", "severity": "blocker", "message": "A risk", "remedy": "Accept it"}]}
OFF = {"ansible_connection": "ssh", "ansible_ssh_common_args": "-o ProxyCommand=false"}


def blamed(run):
    return sorted(run.recap("failures"))


def staged(fleet):
    return sorted(path.parent.name for path in fleet.directory.glob("*/staged"))


@pytest.mark.sample
def test_a_bad_release_stops_itself_and_the_next_plan_names_its_failures(tmp_path):
    fleet = Simulation(tmp_path, n1=BROKEN, n2=BROKEN, n3=BROKEN)
    run = fleet.run(fleet_canary=0, fleet_wave_limit=1)
    assert statuses(run) == {"n1": "rolled_back", "n2": "rolled_back", "n3": "held"}, run.text
    assert (run.report["outcome"], blamed(run)) == ("failed", ["n1", "n2"])
    assert re.findall(phrase("Wave ") + r"(\d) of", run.console) == ["1", "2"]

    run_id = run.report["run"]["id"]
    findings = fleet.run(fleet_plan_only=True).report["plan"]["findings"]
    named = [one["node"] for one in findings if one["id"] == FindingId("failed-before") and run_id in one["message"]]
    assert named == ["n1", "n2"]


def test_nothing_runs_after_a_failed_run_and_only_its_failed_hosts_are_retried(tmp_path, monkeypatch):
    monkeypatch.setenv("ANSIBLE_RETRY_FILES_ENABLED", "1")
    fleet = Simulation(tmp_path, n1={}, n2=BROKEN)
    later = {"hosts": "all", "gather_facts": False, "tasks": [{"raw": f"touch {tmp_path}/later"}]}
    (tmp_path / "site.yml").write_text(json.dumps([{"import_playbook": "dbfleet.upgrade.influxdb"}, later]))
    run = fleet.run("--limit", "n1,n2", playbook=str(tmp_path / "site.yml"))
    assert (run.code, blamed(run), (tmp_path / "later").exists()) == (2, ["n2"], False), run.text
    assert (tmp_path / "site.retry").read_text().split() == ["n2"]


@pytest.mark.parametrize(("culprit", "last"), [("n2", "held"), ("n3", "done")], ids=["between-waves", "at-the-end"])
def test_a_relapse_holds_the_rollout_and_is_not_rolled_back(tmp_path, culprit, last):
    hosts = {"n1": {}, "n2": {}, "n3": {}, culprit: {"afterwards": "echo 1.3.9 > ../n1/version"}}
    fleet = Simulation(tmp_path, **hosts)
    with simulated.servers(tmp_path) as url:
        run = fleet.run(fleet_wave_limit=1, fleet_soak_time=1, ping_url=url)
    assert statuses(run) == {"n1": "relapsed", "n2": "done", "n3": last}, run.text
    assert (blamed(run), "rollback n1" in fleet.events) == (["n1"], False)


@pytest.mark.sample
def test_each_run_continues_the_waves_and_one_run_is_undone_once(tmp_path):
    fleet = Simulation(tmp_path, n1={}, n2={}, n3={}, n4={})
    for expected in (["upgrade n1"], ["upgrade n2", "upgrade n3"]):
        run = fleet.run(fleet_waves="1,50%", fleet_canary=1, fleet_pause_after=1)
        assert (run.code, run.report["outcome"], sorted(fleet.events)) == (0, "paused", expected), run.text
    run_id = run.report["run"]["id"]
    for expected in (["rollback n2", "rollback n3"], []):
        run = fleet.run(playbook="rollback", fleet_path="influxdb", fleet_rollback_run=run_id)
        assert (run.code, sorted(run.nodes), sorted(fleet.events)) == (0, ["n2", "n3"], expected), run.text


@pytest.mark.sample
def test_the_report_of_a_retry_undoes_the_whole_rollout(tmp_path):
    fleet = Simulation(tmp_path, n1={}, n2={"afterwards": "test -e ../fixed"})
    assert statuses(fleet.run()) == {"n1": "done", "n2": "rolled_back"}
    (tmp_path / "fixed").touch()
    assert statuses(fleet.run()) == {"n1": "nothing", "n2": "done"}

    rollback = {"playbook": "rollback", "fleet_path": "influxdb"}
    run = fleet.run("--limit", "n1,n2", reports="refused", fleet_rollback_run=None, **rollback)
    assert (run.report["outcome"], fleet.events) == ("refused", []), run.text
    for expected in (["rollback n1", "rollback n2"], []):
        run = fleet.run(fleet_rollback_run=str(tmp_path / "report"), **rollback)
        assert (run.code, sorted(fleet.events)) == (0, expected), run.text


@pytest.mark.parametrize(("culprit", "last"), [("n2", "held"), ("n3", "done")], ids=["between-waves", "at-the-end"])
def test_the_canary_of_an_earlier_run_is_watched(tmp_path, culprit, last):
    hosts = {"n1": {}, "n2": {}, "n3": {}, culprit: {"afterwards": "echo 1.3.9 > ../n1/version"}}
    fleet = Simulation(tmp_path, **hosts)
    fleet.run("--limit", "n1")
    with simulated.servers(tmp_path) as url:
        run = fleet.run(fleet_wave_limit=1, ping_url=url)
    assert statuses(run) == {"n1": "relapsed", "n2": "done", "n3": last}, run.text
    assert blamed(run) == ["n1"]


def test_a_deadline_stages_only_the_clusters_that_start(tmp_path):
    fleet = Simulation(tmp_path, a1=A, b1=B, a2=A, b2=B)
    run = fleet.run(fleet_deadline="1h", fleet_soak_time="2h", fleet_wave_limit=1)
    assert (run.code, fleet.events, staged(fleet)) == (0, ["upgrade a1"], ["a1", "a2"]), run.text
    run = fleet.run(fleet_deadline="1h", fleet_soak_time="2h", fleet_wave_limit=1)
    assert (run.code, run.report["outcome"], fleet.events) == (0, "paused", []), run.text
    run = fleet.run(fleet_deadline="1h", fleet_wave_limit=1)
    assert (run.code, fleet.events) == (0, ["upgrade a2", "upgrade b1", "upgrade b2"]), run.text


@pytest.mark.parametrize("deadline", ["", "1h"])
def test_bad_hosts_are_left_out_with_their_clusters(tmp_path, deadline):
    fleet = Simulation(tmp_path, a1=A, a2={**A, **UNSTAGEABLE}, b1=B, b2={**B, **OFF}, n1=BLOCKED, n2={}, n3={})
    run = fleet.run(fleet_skip_refused=3, fleet_canary=1, fleet_wave_limit=1, fleet_deadline=deadline)
    assert (run.code, run.report["outcome"], fleet.events) == (2, "partial", ["upgrade n2", "upgrade n3"]), run.text
    assert set(statuses(run).values()) == {"done", "refused"}
    assert not list(tmp_path.glob("*/lock"))


def test_the_report_is_current_during_a_wave(tmp_path):
    fleet = Simulation(tmp_path, n1={}, n2={"afterwards": "cp ../report/report.json ."}, n3={})
    fleet.run(fleet_wave_limit=1)
    report = json.loads((tmp_path / "n2" / "report.json").read_text())
    seen = {node["name"]: node["status"] for node in report["nodes"]}
    assert (report["outcome"], seen) == ("unfinished", {"n1": "done", "n2": "unknown", "n3": "planned"})


@pytest.mark.parametrize("setting", ["fleet_wave_limit", "fleet_waves"])
def test_a_bad_value_replaces_an_earlier_report(tmp_path, setting):
    fleet = Simulation(tmp_path, n1=OFF)
    (tmp_path / "report").mkdir()
    (tmp_path / "report" / "report.json").write_text('{"ok": true}')
    run = fleet.run(**{setting: "200%"})
    assert (run.code, run.report["outcome"], setting in run.report["verdict"]) == (2, "refused", True), run.text
