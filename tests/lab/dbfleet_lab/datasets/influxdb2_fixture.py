# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first user of an InfluxDB 2 server, the small data set, and the metadata that 1.x does not have."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb_fixture
from dbfleet_lab.datasets.influxdb_fixture import ADMIN, AUTO

TOKEN, ORG, BUCKET = "lab-operator-token", "lab", "primary"
UNMAPPED, SECOND_ORG, SECOND_BUCKET = "sensors", "second org", "billing"
V1_USER = ("collector", "lab-collector-pw")
POINTS = [f"room,floor={number % 2} degrees={number}.5 {(1700000000 + number * 86400) * 10**9}" for number in range(10)]
"""The content of UNMAPPED and of SECOND_BUCKET."""
TASK = f'option task = {{name: "hourly", every: 1h}}\nfrom(bucket: "{UNMAPPED}") |> range(start: -1h)'


def set_up(influx: Influx) -> str:
    """Create the first user, organization and bucket unless they exist. Return the id of the token's organization."""
    if api.call(influx, "GET", "setup")["allowed"]:
        first = {"username": ADMIN[0], "password": ADMIN[1], "org": ORG, "bucket": BUCKET, "token": influx.token}
        api.call(influx, "POST", "setup", first)
    return api.call(influx, "GET", "orgs", org=ORG)["orgs"][0]["id"]


def load(influx: Influx, node: str, now: datetime, sparse: bool = False) -> int:
    """Load the data and the users with grants of influxdb_fixture, idempotently. Return the number of points written."""
    org = set_up(influx)
    if not api.call(influx, "GET", "dbrps", orgID=org, db="metrics")["content"]:
        policies = ((AUTO, 0, 0), ("one_week", 168, 24), ("forever", 0, 720))
        metrics = [api.create_policy(influx, org, "metrics", *policy) for policy in policies]
        for database in ("odd name-db", "datenbank-ü", "empty"):
            api.create_policy(influx, org, database, AUTO)
        api.create_v1_user(influx, org, ("reader", "lab-reader-pw"), metrics, "READ")
        api.create_v1_user(influx, org, ("writer", "lab-writer-pw"), metrics, "WRITE")
    return influxdb_fixture.write_points(influx, node, now, sparse=sparse)


def add_extras(influx: Influx) -> dict[str, str]:
    """Add a bucket without a mapping, a second organization, users, tokens, a v1 authorization, a task and a dashboard.

    Return the new tokens by description: "sensors", "inactive" and "second org".
    """
    org, second = set_up(influx), api.call(influx, "POST", "orgs", {"name": SECOND_ORG})["id"]
    unmapped, billing = api.create_bucket(influx, org, UNMAPPED), api.create_bucket(influx, second, SECOND_BUCKET)
    for name in ("alice", "bob"):
        api.call(influx, "POST", "users", {"name": name})
    tokens = {}
    for name, owner, bucket in ((UNMAPPED, org, unmapped), ("inactive", org, unmapped), (SECOND_ORG, second, billing)):
        body = {"orgID": owner, "description": name, "status": "inactive" if name == "inactive" else "active"}
        body["permissions"] = api.permissions(owner, [bucket], "ALL PRIVILEGES")
        tokens[name] = api.call(influx, "POST", "authorizations", body)["token"]
    api.create_v1_user(influx, org, V1_USER, [unmapped], "ALL PRIVILEGES")
    api.call(influx, "POST", "tasks", {"orgID": org, "flux": TASK})
    api.call(influx, "POST", "dashboards", {"orgID": org, "name": "Overview", "description": "Rooms"})
    influx.write(UNMAPPED, "", POINTS)
    other = replace(influx, token=tokens[SECOND_ORG])
    other.write(SECOND_BUCKET, "", POINTS)
    other.close()
    return tokens
