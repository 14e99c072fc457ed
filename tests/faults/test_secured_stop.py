# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A system update, a watchdog and moved data beside a change."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial

import pytest
from conftest import Fleet, refused
from couchdb_fleet import NEW, OK, OLD, Cluster
from host_changes import with_much_to_copy
from runs import phrase
from swaps import Freeze, SwapStep

from dbfleet_lab.shell import wait_until

UPDATE = (
    "python3 -c \"import fcntl, time; f = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(f, fcntl.LOCK_EX);"
    ' time.sleep(3600)" >/dev/null 2>&1 & echo $!'
)
WATCHDOG = (
    "while sleep 0.3; do curl -s -m 30 http://127.0.0.1:{0}/ || {{ echo >> /root/fired; service {1} {2}; }}; done"
    " >/dev/null 2>&1 &"
)
WAITS = "journalctl --since @{} | grep -a 'node_hold state=idle' || true"
"""Finds the call that waits for the package manager. A bundle logs its calls on the node."""
LEFT = "find /run/systemd/system /opt -name '*dbfleet-[hp]*' 2>/dev/null; dpkg-divert --list '*dbfleet*'"


def test_couchdb_with_moved_data_a_system_update_and_a_watchdog(fleet: Callable[..., Cluster]) -> None:
    one = fleet("--product", "couchdb", "--nodes", "1", kind=Cluster)
    one.sh(
        "db1",
        "systemctl stop couchdb && mv /var/lib/couchdb /srv/couchdb && ln -sfn /srv/couchdb /opt/couchdb/data"
        " && systemctl start couchdb && until curl -sf http://127.0.0.1:5984/_up; do sleep 0.2; done",
    )
    one.sh("db1", WATCHDOG.format(5984, "couchdb", "restart"))
    for playbook, before, after in (("cloudant_db", OLD, NEW), ("rollback", NEW, OLD)):
        update = one.sh("db1", UPDATE)
        since = one.sh("db1", "date +%s")
        run = one.start(playbook=playbook, fleet_hosts="cloudant_db")
        run.wait_until("it waits for the package manager", partial(one.sh, "db1", WAITS.format(since)))
        assert (one.versions(), one.up()) == ([before], [OK])
        one.sh("db1", f"kill {update}")
        assert run.wait().code == 0, run.text
        assert re.search(rf"python3\D+{update}\b", run.message("package-locked"))
        assert phrase("waiting for the package manager") in run.console
        assert (one.versions(), one.up(), one.sh("db1", LEFT)) == ([after], [OK], "")
        assert one.sh("db1", "rm /root/fired && readlink /opt/couchdb/data") == "/srv/couchdb"


@pytest.mark.parametrize("image", ["debian12", "oldhost"])
def test_only_a_live_swap_blocks_starts_and_dpkg(fleet: Callable[..., Fleet], image: str) -> None:
    one = fleet("--nodes", "1", "--image", image)
    with_much_to_copy(one)
    freeze, run = Freeze(one, SwapStep("copy_keep")), one.start()
    freeze.wait(run)
    run.kill()
    start = "service influxdb start >/dev/null 2>&1; sleep 1; pgrep -x influxd || true"
    assert not one.sh("influx1", start)
    assert "lock" in one.sh("influx1", "dpkg --configure -a 2>&1 || true")

    freeze.kill()
    wait_until("the service starts", lambda: bool(one.sh("influx1", start)))
    assert one.sh("influx1", f"dpkg --configure -a && {LEFT}") == ""
    # The package was installed before the stop, so the new version started without a snapshot.
    again = one.run()
    assert again.code != 0 and phrase("has no snapshot") in again.nodes["influx1"]["reason"], again.text
    accepted = one.run(fleet_accept=["verification-partial"])
    assert accepted.code == 0, accepted.text
    assert "DPKG" not in one.sh("influx1", "su influxdb -s /bin/sh -c 'cat /proc/$(pgrep -x influxd)/environ'")


def test_a_link_in_place_of_a_binary_and_a_diverted_configuration(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    one.sh("influx1", "mv /usr/bin/influx /opt/influx && ln -s /opt/influx /usr/bin/influx")
    one.sh("influx1", "dpkg-divert --local --no-rename --add /etc/influxdb/influxdb.conf")
    assert "/usr/bin/influx " in refused(one, "path-replaced").message("path-replaced")
    run = one.run(fleet_accept=["path-replaced"])
    assert run.code == 0 and not run.findings("file-diverted"), run.text
