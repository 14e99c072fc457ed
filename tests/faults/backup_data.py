# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A database of 500 hourly points in InfluxDB 1.x or 2.x, whose count shows what a restore has returned."""

from __future__ import annotations

from contextlib import closing

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture

DATA = "/var/lib/influxdb"
LINES = [f"m v=1 {number * 3600 * 10**9}" for number in range(500)]


def fill(one):
    with closing(one.client()) as client:
        client.query("CREATE DATABASE d")
        client.write("d", "autogen", LINES)


def fill_influxdb_2(client):
    org = influxdb2_api.call(client, "GET", "orgs", org=influxdb2_fixture.ORG)["orgs"][0]["id"]
    influxdb2_api.create_policy(client, org, "d", "autogen")
    client.write("d", "autogen", LINES)


def points(one):
    with closing(one.client()) as client:
        client.wait(60)
        series = client.query("SELECT count(v) FROM m", db="d")
    return series[0]["values"][0][1] if series else 0
