# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A manual rollback restores the previous version with all data, and is reported."""

from __future__ import annotations

from collections.abc import Callable

from conftest import Fleet
from host_changes import give_disk
from triggers import SWAP, step
from write_flood import flood, survived

BACKUPS = "/var/lib/dbfleet/backup"
DROP_INS = "/etc/systemd/system/influxdb.service.d"
QUERY = "curl -sf localhost:8086/query -d"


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


def add_drop_in(one: Fleet, setting: str, script: str) -> None:
    """Make the unit run a script as root, once the file /armed exists."""
    one.sh(
        "influx1",
        f"echo 'test -e /armed || exit 0; {script}' > /fault.sh; mkdir -p {DROP_INS};"
        f" printf '[Service]\\n{setting}=+/bin/sh /fault.sh\\n' > {DROP_INS}/fault.conf; systemctl daemon-reload",
    )


def test_a_failed_first_start_of_a_rollback_keeps_the_newer_metadata(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--data", "none")
    add_drop_in(one, "ExecStartPre", "rm /armed; exit 137")
    one.sh("influx1", f"printf 'Restart=no\\n' >> {DROP_INS}/fault.conf; systemctl daemon-reload")
    assert one.run().code == 0
    one.sh("influx1", f"{QUERY} 'q=CREATE DATABASE newer'; curl -sf localhost:8086/write?db=newer -d 'm v=4711'")

    one.sh("influx1", "touch /armed")
    run = one.run(playbook="rollback", fleet_hosts="influxdb")
    assert (run.code, one.version("influx1")) == (0, "1.3.9"), run.text
    assert "4711" in one.sh("influx1", f"test ! -e /armed && {QUERY} 'q=SELECT v FROM newer..m'")


def test_an_upgrade_finishes_once_the_disk_that_filled_at_its_stop_has_space(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--data", "none")
    one.sh("influx1", f"{QUERY} 'q=CREATE DATABASE db'; curl -sf localhost:8086/write?db=db -d 'm v=4711'")
    one.sh("influx1", f"mkdir -p -m 700 {BACKUPS}")
    give_disk(one, "influx1", BACKUPS, "400m")
    add_drop_in(one, "ExecStopPost", f"cat /dev/zero >> {BACKUPS}/.ballast; exit 0")

    one.sh("influx1", "touch /armed")
    failed = one.run()
    assert (failed.code, one.version("influx1")) == (2, "1.3.9"), failed.text
    assert BACKUPS in failed.nodes["influx1"]["reason"].partition(".")[0]
    assert "Errno" not in failed.nodes["influx1"]["reason"]

    one.sh("influx1", f"rm /armed {BACKUPS}/.ballast")
    run = one.run()
    assert (run.code, one.version("influx1")) == (0, "1.4.3"), run.text
    assert "4711" in one.sh("influx1", f"{QUERY} 'q=SELECT v FROM db..m'")
