# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server dies while a run only inspects it. The result says so first, and blames no version."""

from __future__ import annotations

import json

from runs import phrase
from triggers import after, step, wait_for

from dbfleet_lab.shell import wait_until

NODE = "influx1"
CRASH = "systemctl kill --signal KILL influxdb"
IN_TRIAL = "test -e /var/lib/dbfleet/trial/lease"
HEADLINE = phrase("stopped or restarted while this run was only inspecting it")


def require_headline(run):
    assert run.wait().code != 0, run.text
    reports = [file.read_text(encoding="utf-8") for file in run.reports.glob("report.*")]
    for text in (run.console, *reports):
        assert HEADLINE in text, run.text
        for claim in ("not changed", "nothing was changed", "trial-failed", "same playbook again", "fleet_accept="):
            assert claim not in text.lower(), run.text


def test_a_crash_during_the_trial(fleet):
    one = fleet("--nodes", "1")
    rehearsal = one.start(playbook="rehearse")
    one.act_when(rehearsal, NODE, IN_TRIAL, CRASH)
    require_headline(rehearsal)
    [node] = json.loads((rehearsal.reports / "rehearsal.json").read_text(encoding="utf-8"))["nodes"]
    assert phrase("during the rehearsal") in node["reason"]

    wait_until("systemd has restarted the server", lambda: one.version(NODE))
    upgrade = one.start()
    one.act_when(upgrade, NODE, IN_TRIAL, "systemctl stop influxdb")
    require_headline(upgrade)
    assert upgrade.is_stopped_by("server-interrupted")
    assert upgrade.report["outcome"] == "failed"


def test_a_crash_in_check_mode_or_during_the_backup(fleet):
    one = fleet("--nodes", "1", influxdb_trial="never")
    for options, moment in ((["--check"], after(step("influxdb.detect"))), ([], step("influxdb.back_up_files"))):
        wait_until("the server responds", lambda: one.version(NODE))
        run = one.start(*options)
        wait_for(run, moment)
        one.sh(NODE, CRASH)
        require_headline(run)
        assert run.is_stopped_by("server-interrupted")


def test_a_crash_while_the_status_is_read(fleet):
    one = fleet("--nodes", "1")
    run = one.start(playbook="status", fleet_status_strict=True)
    one.act_when(run, NODE, "journalctl -u influxdb -n 3 | grep -q 'SHOW.USERS'", CRASH)
    require_headline(run)
    assert run.drift("server-interrupted")


def test_a_hook_may_restart_the_server(fleet, tmp_path):
    hook = tmp_path / "restart.yml"
    hook.write_text("- service: {name: influxdb, state: restarted}\n- wait_for: {port: 8086}\n", encoding="utf-8")
    one = fleet("--nodes", "1", influxdb_trial="never")
    run = one.run(fleet_hook_preflight=str(hook), fleet_hook_before_node=str(hook))
    assert (run.code, run.findings("server-interrupted")) == (0, []), run.text
