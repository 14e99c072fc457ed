# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the databases, users and shards of InfluxDB 0.10 to 1.x. Columns are read by name, as versions differ."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.urls import masked_url
from ..._version_rules.influxdb import OSS_CLUSTERS
from .query import quote

INTERNAL = "_internal"
"""The server's own monitoring database, which is not user data."""

WRITE_LIMITS = {"future_write_limit": "futureWriteLimit", "past_write_limit": "pastWriteLimit"}
"""Retention policy properties of 1.12 and later, with their columns."""


def read_info(client, gather, has_user):
    # type: (t.Any, list[str], bool) -> dict[str, t.Any]
    """Return the result of influxdb_info for the parts in gather."""
    info = client.ping()  # type: dict[str, t.Any]
    try:
        _add_server_info(info, client, gather, has_user)
    except FleetError as error:
        error.facts["running"] = info["version"]
        raise
    return info


def _add_server_info(info, client, gather, has_user):
    # type: (dict[str, t.Any], t.Any, list[str], bool) -> None
    """Add to the result of a ping whether the server requires and accepts credentials, and the parts in gather."""
    info["version_tuple"] = version_tuple(info["version"])
    info["auth_enabled"] = client.requires_authentication()
    if info["auth_enabled"]:
        info["authenticated"] = has_user and _is_administrator(client)
    else:
        info["authenticated"] = None
    if "metadata" in gather:
        info["metadata"] = read_metadata(client)
    if "shards" in gather:
        info["shards"] = read_shards(client)
    if "members" in gather and OSS_CLUSTERS.applies_to(info["version_tuple"]):
        try:
            info["members"] = read_members(client)
        except FleetError as error:
            info["members_error"] = problem_of(error)
    if "measurements" in gather:
        info["measurements"] = _read_measurements(client)


def _read_measurements(client):
    # type: (t.Any) -> dict[str, list[str]]
    """Return the names of the measurements in each database except _internal."""
    databases = [row["name"] for row in client.query(u"SHOW DATABASES") if row["name"] != INTERNAL]
    measurements = {}
    for database in databases:
        measurements[database] = [row["name"] for row in client.query(u"SHOW MEASUREMENTS", database=database)]
    return measurements


def read_members(client):
    # type: (t.Any) -> dict[str, list[str]]
    """Return the addresses of the data_nodes and the meta_nodes of 0.10 or 0.11. A standalone server is both."""
    rows = client.query(u"SHOW SERVERS")
    members = {}
    for kind in ("data_nodes", "meta_nodes"):
        members[kind] = sorted(row["tcp_addr"] for row in rows if row["_name"] == kind)
        if not members[kind]:
            raise FleetError("SHOW SERVERS lists no {0}, not even this server".format(kind), reason="server")
    return members


def _is_administrator(client):
    # type: (t.Any) -> bool
    try:
        client.query(u"SHOW USERS")
    except FleetError as error:
        if error.facts.get("reason") != "credentials":
            raise
        return False
    return True


def version_tuple(version):
    # type: (str) -> list[int]
    """Return the numbers of a version such as 1.8.10-c1.8.10 or 1.4.3~rc1, or []."""
    match = re.match(r"v?(\d+)\.(\d+)(?:\.(\d+))?", version)
    if not match:
        return []
    return [int(number or 0) for number in match.groups()]


def read_metadata(client):
    # type: (t.Any) -> dict[str, t.Any]
    """Return the databases and users, sorted by name. Raises FleetError unless the user is an administrator."""
    # SHOW USERS comes first, because it fails for other users, whereas SHOW DATABASES silently omits databases.
    users = client.query(u"SHOW USERS")
    continuous_queries = client.query(u"SHOW CONTINUOUS QUERIES")
    subscriptions = client.query(u"SHOW SUBSCRIPTIONS")
    names = sorted(row["name"] for row in client.query(u"SHOW DATABASES"))
    return {
        "databases": [_database(client, name, continuous_queries, subscriptions) for name in names],
        "users": sorted((_user(client, row) for row in users), key=_name),
    }


def _name(named):
    # type: (dict[str, t.Any]) -> str
    return named["name"]


def _database(client, name, query_rows, subscription_rows):
    # type: (t.Any, str, list[dict[str, t.Any]], list[dict[str, t.Any]]) -> dict[str, t.Any]
    """Describe one database. The rows of continuous queries and of subscriptions are those of all databases."""
    policy_rows = client.query(u"SHOW RETENTION POLICIES ON {0}".format(quote(name)), database=name)
    policies = [_policy(row) for row in policy_rows]
    queries = [{"name": row["name"], "query": row["query"]} for row in query_rows if row["_name"] == name]
    subscriptions = [_subscription(row) for row in subscription_rows if row["_name"] == name]
    return {
        "name": name,
        "retention_policies": sorted(policies, key=_name),
        "continuous_queries": sorted(queries, key=_name),
        "subscriptions": sorted(subscriptions, key=lambda subscription: (subscription["policy"], subscription["name"])),
    }


def _policy(row):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    policy = {
        "name": row["name"],
        "duration": row["duration"],
        # not shown before 0.12
        "shard_group_duration": row.get("shardGroupDuration"),
        "replica_n": row["replicaN"],
        "default": row["default"],
    }
    for key, column in WRITE_LIMITS.items():
        if column in row:
            policy[key] = row[column]
    return policy


def _subscription(row):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    return {
        "policy": row["retention_policy"],
        "name": row["name"],
        "mode": row["mode"],
        "destinations": masked_destinations(row["destinations"]),
    }


def masked_destinations(urls):
    # type: (t.Iterable[str]) -> list[str]
    """Return a subscription's URLs, sorted and without the password, a token in the user's place, and the query."""
    return sorted(masked_url(url) for url in urls)


def _user(client, row):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    grants = client.query(u"SHOW GRANTS FOR {0}".format(quote(row["user"])))
    return {
        "name": row["user"],
        "admin": row["admin"],
        "grants": {grant["database"]: grant["privilege"] for grant in grants},
    }


def read_shards(client):
    # type: (t.Any) -> list[dict[str, t.Any]]
    """Return the shards, sorted by id. expiry is None for infinite retention."""
    client.query(u"SHOW USERS")  # needs an administrator, as in read_metadata
    shards = [_shard(row) for row in client.query(u"SHOW SHARDS")]
    return sorted(shards, key=lambda shard: shard["id"])


def _shard(row):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    # An infinite policy has the duration 0, so its expiry is shown as the end (coordinator/statement_executor.go).
    expiry = row["expiry_time"]
    return {
        "id": int(row["id"]),
        "database": row["database"],
        "policy": row["retention_policy"],
        "group": int(row["shard_group"]),
        "start": row["start_time"],
        "end": row["end_time"],
        "expiry": None if expiry in ("", None, row["end_time"]) else expiry,
        "owners": row["owners"],
    }
