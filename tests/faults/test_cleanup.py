# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cleanup playbook on a running node."""

from __future__ import annotations

from collections.abc import Callable

from conftest import Fleet
from runs import FindingId, phrase

CHANGE = "influxdb-1.3.9-1.4.3"


def test_cleanup_waits_for_verification_and_ends_the_rollback(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    upgrade = one.run()
    assert upgrade.code == 0, upgrade.text
    one.sh("influx1", "rm /var/lib/dbfleet/backup/*/proved.json")
    refused = one.run(playbook="cleanup")
    assert refused.code != 0
    [blocker] = refused.fact("cleanup_survey")["blockers"]
    assert CHANGE in blocker and phrase("is not verified") in blocker
    assert blocker in refused.error_of("cleanup.remove")
    assert one.run().code == 0

    one.sh("influx1", "systemctl kill --signal STOP influxdb")
    assert FindingId("node-relapsed") in one.run(playbook="cleanup").error_of("cleanup.remove")
    one.sh("influx1", "systemctl kill --signal CONT influxdb; systemctl stop influxdb")
    assert FindingId("node-relapsed") in one.run(playbook="cleanup").error_of("cleanup.remove")
    one.sh("influx1", "systemctl start influxdb")
    one.sh("influx1", "curl -sf --retry 30 --retry-delay 1 --retry-connrefused localhost:8086/ping")

    before = one.effects("influx1")
    listing = one.run("--check", "--limit", "influx1", playbook="cleanup")
    kinds = {entry["path"]: entry["kind"] for entry in listing.fact("cleanup_survey")["removed"]}
    assert kinds[f"/var/lib/dbfleet/backup/{CHANGE}"] == "backup"
    assert one.effects("influx1") == before
    assert "DEPRECATION WARNING" not in listing.console
    assert one.run(playbook="cleanup", fleet_hosts="influx1").fact("cleanup_result")["rollback_removed"] == [CHANGE]
    assert one.sh("influx1", "cd /var/lib/dbfleet; find backup stage -mindepth 1") == ""
    assert one.run(playbook="cleanup").fact("cleanup_result")["removed"] == []

    rollback = one.run(playbook="rollback", fleet_hosts="influx1")
    assert rollback.code != 0
    assert rollback.is_stopped_by("rollback-removed")
    assert one.version("influx1") == "1.4.3"
