# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB 0.11.1 with the recorded data directory, and the queries that compare its contents."""

from __future__ import annotations

import json
from typing import Any

from conftest import Fleet

from dbfleet_lab.shell import wait_until

RECORDED = ("--version", "0.11.1", "--data", "recorded")
QUERIES = [
    "SHOW DATABASES",
    "SHOW USERS",
    'SHOW GRANTS FOR "reader"',
    'SHOW GRANTS FOR "writer"',
    "SHOW CONTINUOUS QUERIES",
    "SHOW SUBSCRIPTIONS",
    'SELECT * FROM "metrics".."cpu"',
    'SELECT * FROM "app".."events"',
]


def ask(fleet: Fleet, query: str) -> list[dict[str, Any]]:
    """Return what a query answers on the node, series by series, without what differs between the releases."""
    answer = json.loads(fleet.sh("influx1", f"curl -sG http://127.0.0.1:8086/query --data-urlencode 'q={query}'"))
    assert "error" not in json.dumps(answer), answer
    series = [one for result in answer["results"] for one in result.get("series", [])]
    return sorted(({**one, "values": sorted(map(json.dumps, one.get("values", [])))} for one in series), key=json.dumps)


def holdings(fleet: Fleet) -> dict[str, Any]:
    return {query: ask(fleet, query) for query in QUERIES}


def settle(fleet: Fleet) -> None:
    """Wait for the server's first statistics, 10 to 20 seconds after its start. Their new shard changes the metadata."""
    # Repeated queries would count as a client in the server's log.
    find_shard = "find /var/lib/influxdb/data -path '*/_internal/monitor/*'"
    wait_until("the server has stored statistics", lambda: bool(fleet.sh("influx1", find_shard)))
