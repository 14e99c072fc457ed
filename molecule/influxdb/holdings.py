# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a server's contents as JSON, queried over its HTTP API without any code of the collection.

Arguments: its address and, if it requires authentication, an administrator's name and password.
"""

from __future__ import annotations

import hashlib
import json
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lab"))

from dbfleet_lab.clients.influxdb_api import Influx

# The server keeps writing its internal statistics during the queries.
OWN = "_internal"


def quoted(name: str) -> str:
    """Quote an InfluxQL identifier."""
    return '"' + name.replace("\\", "\\\\").replace('"', '\\"') + '"'


def rows(influx: Influx, statement: str) -> list[dict[str, Any]]:
    """Return the rows of a response; "of" is the series a row belongs to."""
    return [
        {"of": series.get("name", ""), **dict(zip(series["columns"], values, strict=True))}
        for series in influx.query(statement)
        for values in series.get("values", [])
    ]


def points(influx: Influx, policy: str) -> dict[str, list[Any]]:
    """Return each measurement's point count and digest. Points with equal timestamps arrive in any order.

    0.12 and 0.13 may index a series twice, and then return each of its points twice. Versions also differ in which empty columns
    of other measurements they return.
    """
    found: dict[str, set[str]] = {}
    for series in influx.query(f"SELECT * FROM {policy}./.*/"):
        shown = (zip(series["columns"], values, strict=True) for values in series["values"])
        held = ({column: value for column, value in row if value is not None} for row in shown)
        found.setdefault(series["name"], set()).update(json.dumps(point, sort_keys=True) for point in held)
    return {
        name: [len(held), hashlib.sha256("\n".join(sorted(held)).encode()).hexdigest()] for name, held in found.items()
    }


def holdings(influx: Influx) -> dict[str, Any]:
    """Return databases, policies, users, grants, continuous queries, subscriptions and points."""
    databases = [row["name"] for row in rows(influx, "SHOW DATABASES")]
    users = rows(influx, "SHOW USERS")
    policies = {name: rows(influx, f"SHOW RETENTION POLICIES ON {quoted(name)}") for name in databases}
    return {
        "databases": databases,
        "policies": policies,
        "users": users,
        "grants": {user["user"]: rows(influx, f"SHOW GRANTS FOR {quoted(user['user'])}") for user in users},
        "continuous queries": rows(influx, "SHOW CONTINUOUS QUERIES"),
        "subscriptions": rows(influx, "SHOW SUBSCRIPTIONS"),
        "points": {
            f"{name} {policy['name']}": points(influx, f"{quoted(name)}.{quoted(policy['name'])}")
            for name in databases
            if name != OWN
            for policy in policies[name]
        },
    }


if __name__ == "__main__":
    server = Influx(sys.argv[1], (sys.argv[2], sys.argv[3]) if sys.argv[2:] else None)
    server.wait()
    print(json.dumps(holdings(server)))
