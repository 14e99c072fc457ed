# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cleanup playbook on a running node."""

from __future__ import annotations

from collections.abc import Callable

from conftest import Fleet


def test_cleanup_waits_for_verification_and_ends_the_rollback(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    upgrade = one.run()
    assert upgrade.code == 0, upgrade.text
    one.sh("influx1", "rm /var/lib/dbfleet/backup/*/proved.json")
    refused = one.run(playbook="cleanup")
    assert refused.code != 0
    assert "influxdb-1.3.9-1.4.3 is not verified" in refused.text
    assert one.run().code == 0

    before = one.effects("influx1")
    listing = one.run("--check", "--limit", "influx1", playbook="cleanup")
    assert "would remove backup /var/lib/dbfleet/backup/influxdb-1.3.9-1.4.3" in listing.text
    assert one.effects("influx1") == before
    assert "Rollback is now unavailable" in one.run(playbook="cleanup", fleet_hosts="influx1").text
    assert one.sh("influx1", "cd /var/lib/dbfleet; find backup stage -mindepth 1") == ""
    assert "Nothing to remove." in one.run(playbook="cleanup").text

    rollback = one.run(playbook="rollback", fleet_hosts="influx1")
    assert rollback.code != 0
    assert "Rollback is unavailable" in rollback.report["verdict"]
    assert one.version("influx1") == "1.4.3"
