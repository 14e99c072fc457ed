# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbook rehearse: however it ends, production is untouched and the trial is gone."""

from __future__ import annotations

from conftest import BAD
from influxdb_fleet import NODE
from runs import phrase
from trials import leftovers, result

from dbfleet_lab.shell import wait_until


def footprint(one):
    return {line for line in one.effects(NODE) if not line.startswith(("/var/lib/dbfleet", "/root "))}


def test_a_rehearsal_leaves_production_alone_however_it_ends(fleet):
    one = fleet("--nodes", "1", "--image", "oldhost")
    before = footprint(one)

    dry = one.run("--check", playbook="rehearse")
    assert dry.code == 0, dry.text
    assert dry.fact("influxdb_rehearse_report")["nodes"][0]["status"] == "ready"
    assert "dbfleet" not in one.sh(NODE, "ls /var/lib").split()
    assert not dry.reports.exists()

    refused = one.run(playbook="rehearse", influxdb_rehearse_memory_limit=1 << 30)
    assert (refused.code, result(refused)["status"]) == (2, "refused"), refused.text
    assert phrase("enough free memory") in result(refused)["reason"]

    broken = one.run(playbook="rehearse", **BAD)
    assert (broken.code, result(broken)["status"]) == (2, "failed"), broken.text
    assert phrase("trial server exited") in result(broken)["reason"]
    assert leftovers(one) == ""

    killed = one.start(playbook="rehearse", fleet_reconnect_timeout=0)
    one.act_when(killed, NODE, "test -e /var/lib/dbfleet/trial/lease")
    killed.kill()
    wait_until("the trial is gone", lambda: leftovers(one) == "")

    with one.writer(NODE) as writer:
        good = one.run(playbook="rehearse")
    assert (good.code, result(good)["status"]) == (0, "passed"), good.text
    assert result(good)["comparison"]["sentence"] in good.console
    assert writer.lost() == []
    assert (footprint(one), leftovers(one)) == (before, "")
    assert "lock" not in one.sh(NODE, "ls /var/lib/dbfleet").split()
