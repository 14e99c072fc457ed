# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A manual rollback restores the previous version with all data, and is reported."""

from __future__ import annotations

from collections.abc import Callable

from conftest import Fleet
from test_acknowledged_writes import flood, survived
from triggers import SWAP, step


def test_an_upgrade_and_its_rollback_keep_every_acknowledged_write(fleet: Callable[..., Fleet]) -> None:
    """In between, neither a recovery nor a rollback in check mode changes the node."""
    one = fleet("--nodes", "1")
    with flood(one, "influx1", SWAP) as earlier, one.prober("influx1") as prober:
        run = one.run()
    survived(run, earlier, one.address("influx1"))
    assert len(prober.outages) == 1

    before = one.effects("influx1")
    recovery = one.run(playbook="recover")
    assert (recovery.code, recovery.statuses()) == (0, {"influx1": "nothing"}), recovery.text
    assert one.effects("influx1") == before

    check = one.run("--check", playbook="rollback", fleet_hosts="influxdb")
    assert check.code == 0, check.text
    assert (check.plan["direction"], check.planned()) == ("rollback", {"influx1": ("1.3.9", 1)})
    # The old package is unpacked there for a test start, and removed again.
    assert {line.split()[0] for line in one.effects("influx1") ^ before} == {"/var/lib/dbfleet/stage"}
    assert not check.reports.exists()

    with flood(one, "influx1", step("influxdb.restore")) as later:
        back = one.run(playbook="rollback", fleet_hosts="influxdb")
    survived(back, later, one.address("influx1"))
    assert (back.statuses(), one.version("influx1")) == ({"influx1": "done"}, "1.3.9")
    assert (back.report["outcome"], back.plan["direction"]) == ("complete", "rollback")
    node = back.nodes["influx1"]
    assert (node["from"], node["to"], node["data"]) == ("1.4.3", "1.3.9", "same")
