# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failed upgrade rolls back without data loss and stops only its own cluster."""

from __future__ import annotations

import shlex
from collections.abc import Callable

import pytest
from conftest import BAD, Fleet
from runs import phrase

from dbfleet_lab.shell import wait_until


@pytest.mark.sample
@pytest.mark.smoke
def test_a_version_that_cannot_start_is_rolled_back(fleet: Callable[..., Fleet]) -> None:
    cluster = fleet("--nodes", "2", "--cluster", "east")
    with cluster.writer("influx1") as writer:
        run = cluster.run(**BAD)
    assert run.code != 0
    assert run.statuses() == {"influx1": "rolled_back", "influx2": "held"}
    assert cluster.version("influx1") == "1.3.9"
    assert len(writer.acknowledged) > 100
    assert writer.lost() == []
    node = run.nodes["influx1"]
    assert (node["status"], node["phase"], node["from"]) == ("rolled_back", "upgrade", "1.3.9")
    assert node["swap"]["outcome"] == "restored"
    assert run.nodes["influx1"]["fingerprint"]["differences"] == []
    assert not cluster.sh("influx2", "ls /var/lib/dbfleet/lock 2>/dev/null || true")


def test_a_node_that_is_disconnected_at_the_stop_finishes_its_swap(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    one.sh("influx1", "mkdir -p /etc/systemd/system/influxdb.service.d && printf '[Service]\\nExecStopPost=+/bin/sh -c"
           " \"systemctl --no-block stop ssh; pkill -x sshd\"\\n' > /etc/systemd/system/influxdb.service.d/cut.conf"
           " && systemctl daemon-reload")  # fmt: skip
    run = one.run(fleet_reconnect_timeout=5)
    assert (run.code != 0, run.statuses()) == (True, {"influx1": "unreachable"}), run.text
    wait_until("the new version serves", lambda: one.version("influx1") == "1.4.3")


SLOW_START = """#!/bin/bash
if /usr/bin/influxd version | grep -q v1.4; then
    for file in /var/tmp/shards/*; do %s; done
fi
/usr/bin/influxd -config /etc/influxdb/influxdb.conf &
echo $! >/var/lib/influxdb/influxd.pid
until curl -sf 127.0.0.1:8086/ping; do sleep 1; done
"""
FORKING = """[Service]
ExecStart=
ExecStart=/usr/local/bin/start.sh
Type=forking
PIDFile=/var/lib/influxdb/influxd.pid
"""


@pytest.mark.parametrize(("work", "status"), [("sleep 1 <$file", "done"), ("sleep 600", "rolled_back")])
def test_a_slow_start_times_out_only_without_progress(fleet: Callable[..., Fleet], work: str, status: str) -> None:
    """A child of the start script opens one file a second for 65 seconds, or hangs."""
    one = fleet("--nodes", "1")
    one.sh(
        "influx1",
        "mkdir -p /var/tmp/shards /etc/systemd/system/influxdb.service.d; cd /var/tmp/shards; touch $(seq 65)",
    )
    for path, text in (
        ("/usr/local/bin/start.sh", SLOW_START % work),
        ("/etc/systemd/system/influxdb.service.d/slow.conf", FORKING),
    ):
        one.sh("influx1", f"printf %s {shlex.quote(text)} >{path}; chmod 755 {path}")
    one.sh("influx1", "systemctl daemon-reload; systemctl restart influxdb")
    run = one.run(influxdb_ready_timeout=8, fleet_swap_timeout=15)
    assert run.statuses() == {"influx1": status}, run.text
    if status == "done":
        assert phrase("waiting until the service responds") in run.console, run.text
    else:
        assert "8 " + phrase("seconds without progress") in run.nodes["influx1"]["reason"], run.text
