# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Commands for the first node of an InfluxDB 1.x fleet, which run in its shell, and the variables of its rollback."""

from __future__ import annotations

import json
import shlex

NODE = "influx1"
ROLLBACK = {"playbook": "rollback", "fleet_hosts": "influxdb"}
FLUSH = "influxd backup -database db -since 2200-01-01T00:00:00Z $(mktemp -d) > /dev/null"
RESTART = (
    "systemctl restart influxdb; curl -s --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:8086/ping"
)
COUNT = "curl -sG localhost:8086/query?db=d --data-urlencode 'q=SELECT count(v) FROM m'"
WRITE = "curl -sf localhost:8086/write?db=d -d 'm v=1'"


def query(fleet, text):
    return fleet.sh("influx1", f"influx -database db -format csv -execute {shlex.quote(text)} | tail -1")


def write(one, measurement):
    one.sh(NODE, f"curl -sf 'http://127.0.0.1:8086/write?db=db' -d '{measurement} v=1 1'")


def measurements(one):
    """Return those of the test's measurements that have their point."""
    return [name for name in ("before", "after") if query(one, f"SELECT v FROM {name}")]


def points(one):
    return json.loads(one.sh(NODE, COUNT))["results"][0]["series"][0]["values"][0][1]
