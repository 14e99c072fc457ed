# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 2 stops cleanly under every service manager, and so keeps a deleted measurement's old fields from returning."""

from __future__ import annotations

import json
import time
import urllib.request
from dataclasses import replace

import engines
import pytest
from influxdb2_fleet import NEW, NODE, OLD, needs_real_servers, start, verified
from runs import phrase

from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN, UNMAPPED

pytestmark = pytest.mark.vendor

DAY = 86400 * 10**9
DRAIN = 40
"""Seconds: longer than a server gets after SIGINT."""
DROP_INS = "/etc/systemd/system/influxdb.service.d"
WITH_DEPENDENT = """
printf '[Unit]\\nRequires=influxdb.service\\nAfter=influxdb.service\\n[Service]\\nExecStart=sleep infinity
ExecStop=sh -c "sleep 1; curl -f localhost:8086/ping && touch /run/flushed"\\n' > /etc/systemd/system/collector.service
systemctl daemon-reload; systemctl start collector
"""
WITH_OWN_STOP = f"""
mkdir -p {DROP_INS}
printf '[Service]\\nRestart=always\\nRestartSec=0\\nExecStop=/bin/kill $MAINPID\\n' > {DROP_INS}/override.conf
"""
UNIT = "systemctl cat influxdb | grep '^# /'; systemctl show influxdb -p KillSignal,Restart,RestartPreventExitStatus,SuccessExitStatus"


def retype(client, measurement):
    """Delete a measurement that has integers in two shards, and write a float to the later one."""
    now = time.time_ns() - 10**9
    client.write(UNMAPPED, "", [f"{measurement} state=1i {moment}" for moment in (now - 8 * DAY, now)])
    client.query(f"DROP MEASUREMENT {measurement}", db=UNMAPPED)
    client.write(UNMAPPED, "", [f"{measurement} state=2.5 {now}"])


def flux_values(client, measurement):
    query = f'from(bucket: "{UNMAPPED}") |> range(start: -30d) |> filter(fn: (r) => r._measurement == "{measurement}")'
    body = json.dumps({"query": query + ' |> keep(columns: ["_value"])'}).encode()
    headers = {"Authorization": f"Token {TOKEN}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"http://{client.address}:8086/api/v2/query?org={ORG}", body, headers)
    with urllib.request.urlopen(request, timeout=60) as response:
        rows = response.read().decode().split()[1:]
    return [row.split(",")[-1] for row in rows]


def change_and_return(one):
    for version, measurement, change in ((NEW, "door", one.run), (OLD, "window", one.roll_back)):
        for node in one.hosts:
            retype(one.client(node), measurement)
        run = verified(change())
        assert phrase("stopped with SIGTERM") not in json.dumps(run.report)
        for node in one.hosts:
            assert (node, flux_values(one.client(node), measurement)) == (node, ["2.5"])
        one.require(version)


@needs_real_servers
def test_units_keep_their_definition_and_their_order(fleet):
    one = start(fleet, OLD, "--nodes", "2")
    one.sh(NODE, WITH_DEPENDENT)
    one.restart(WITH_OWN_STOP, "influx2")
    units = [one.sh(node, UNIT) for node in one.hosts]
    change_and_return(one)
    assert [one.sh(node, UNIT) for node in one.hosts] == units
    one.sh(NODE, "test -e /run/flushed && systemctl is-active collector")
    assert "Scheduled restart job" not in one.sh("influx2", "journalctl -u influxdb")


@needs_real_servers
def test_a_drain_is_neither_cut_short_nor_counted_as_downtime(fleet):
    one = start(fleet, OLD, "--nodes", "2")
    drain = f'sh -c "sleep {DRAIN}; curl -f localhost:8086/ping && touch /run/drained"'
    one.sh(NODE, f"mkdir -p {DROP_INS}; printf '[Service]\\nExecStop=+{drain}\\n' > {DROP_INS}/drain.conf")
    one.sh(NODE, "systemctl daemon-reload")
    one.restart(WITH_OWN_STOP, "influx2")
    one.sh("influx2", WITH_DEPENDENT.replace("sleep 1;", f"sleep {DRAIN};"))
    run = verified(one.run())
    one.sh(NODE, "test -e /run/drained")
    one.sh("influx2", "test -e /run/flushed && systemctl is-active collector")
    assert all(run.nodes[node]["swap"]["downtime"] < DRAIN for node in one.hosts)


def with_stop_signal(server):
    definition = engines.docker_run(server)
    return replace(definition, first=definition.first.replace(" -d ", " -d --stop-signal SIGTERM "))


@engines.needs_engines
@pytest.mark.parametrize(
    "define", [engines.compose, engines.docker_run, with_stop_signal, engines.podman_run, engines.quadlet, engines.unit]
)
def test_containers(fleet, define):
    one = engines.influxdb(fleet, OLD, NEW, define)
    definitions = one.definitions()
    change_and_return(one)
    assert one.definitions() == definitions
