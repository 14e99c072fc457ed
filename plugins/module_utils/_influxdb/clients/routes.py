# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table of what each version of InfluxDB serves, and with which logins.

The rows of 1.x are the routes in services/httpd/handler.go of every tag since v0.10.0, and its other services. Those
of 2.x are from http/platform_handler.go, the prefixes of its API, and v1/coordinator/statement_executor.go.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import V1_1, V1_3, V1_4, V1_5, V1_7, V1_8, V2, V2_1, V2_2
from ..._version_rules.influxdb_clustered import ENTERPRISE_1_10

QUERY = "/query"
WRITE = "/write"
FLUX = "/api/v2/query"
WRITE_V2 = "/api/v2/write"
PROM_WRITE = "/api/v1/prom/write"
PROM_READ = "/api/v1/prom/read"
MANAGEMENT = "the management API"
SOCKET = "the Unix socket"
INPUTS = {
    "collectd": "the collectd input",
    "graphite": "the Graphite input",
    "opentsdb": "the OpenTSDB input",
    "udp": "the UDP input",
}
HTTP_WRITES = [WRITE, WRITE_V2, PROM_WRITE]
UNLOGGED = ("/debug/requests", "/debug/vars")
"""1.x serves these without its router, so it neither logs nor counts them."""

# The ways to log in.
NO_LOGIN = "no login"
BASIC = "basic authentication"
IN_URL = "u and p in the URL"
IN_HEADER = "Token USER:PASSWORD or a JWT"
"""The log of 1.x has no user for either kind of header."""
FORMERLY_NO_LOGIN = "no login, before authentication was turned on"
UNKNOWN_USER = "an unknown user"

# How 2.x treats a route.
OPEN = "open"  # it needs no login
LEGACY = "legacy"  # it needs a user of 1.x or a token
TOKEN = "token"  # it needs a token
WEB = "web"  # the web interface answers in its place
ABSENT = "absent"  # nothing answers

ALWAYS = (0,)
"""As since: every version before 2.0 has the endpoint."""

Route = collections.namedtuple("Route", ["since", "until", "v2", "v2_since"])
"""The versions that serve an endpoint.

since: the first version before 2.0 that has it, or None. until: the first that lacks it again.
v2: how 2.x treats it. v2_since: the first version of 2.x that has it.
"""


def _route(since, v2, until=V2.at, v2_since=V2.at):
    # type: (t.Optional[t.Sequence[int]], str, t.Sequence[int], t.Sequence[int]) -> Route
    return Route(since, until, v2, v2_since)


ROUTES = {
    QUERY: _route(ALWAYS, LEGACY),
    WRITE: _route(ALWAYS, LEGACY),
    "/ping": _route(ALWAYS, OPEN),
    "/status": _route(ALWAYS, WEB),
    "/health": _route(V1_8.series, OPEN),
    "/ready": _route(None, OPEN),
    "/metrics": _route(V1_5.series, OPEN),
    "/debug/pprof": _route(ALWAYS, OPEN),
    "/debug/vars": _route(ALWAYS, ABSENT),
    "/debug/requests": _route(V1_3.series, ABSENT),
    "/data/process_continuous_queries": _route(ALWAYS, WEB, until=V1_1.series),
    PROM_WRITE: _route(V1_4.series, WEB),
    PROM_READ: _route(V1_4.series, WEB),
    FLUX: _route(V1_7.series, TOKEN),
    WRITE_V2: _route(V1_8.series, TOKEN),
    "/api/v2/delete": _route(ENTERPRISE_1_10.series, TOKEN),
    "/api/v2/buckets": _route(ENTERPRISE_1_10.series, TOKEN),
    "/api/v2/resources": _route(None, TOKEN, v2_since=V2_1.series),
    "/api/v2/config": _route(None, TOKEN, v2_since=V2_2.series),
    "/api/v2/remotes": _route(None, TOKEN, v2_since=V2_2.series),
    "/api/v2/replications": _route(None, TOKEN, v2_since=V2_2.series),
    MANAGEMENT: _route(None, TOKEN),
    SOCKET: _route(V1_1.series, ABSENT),
}
ROUTES.update(dict.fromkeys(INPUTS.values(), _route(ALWAYS, ABSENT)))

SELECT_INTO = "SELECT INTO"
STATEMENTS = [
    SELECT_INTO,
    "ALTER RETENTION POLICY",
    "DROP SERIES",
    "DROP SHARD",
    "GRANT",
    "KILL QUERY",
    "REVOKE",
    "SET PASSWORD",
    "CREATE CONTINUOUS QUERY",
    "CREATE DATABASE",
    "CREATE RETENTION POLICY",
    "CREATE SUBSCRIPTION",
    "CREATE USER",
    "DROP CONTINUOUS QUERY",
    "DROP DATABASE",
    "DROP RETENTION POLICY",
    "DROP SUBSCRIPTION",
    "DROP USER",
    "SHOW CONTINUOUS QUERIES",
    "SHOW DIAGNOSTICS",
    "SHOW GRANTS",
    "SHOW QUERIES",
    "SHOW SHARD GROUPS",
    "SHOW SHARDS",
    "SHOW STATS",
    "SHOW MEASUREMENT CARDINALITY",
    "SHOW SERIES CARDINALITY",
    "SHOW SUBSCRIPTIONS",
    "SHOW USERS",
]
"""What 2.x does not implement. Each counts as an endpoint."""
ROUTES.update(dict.fromkeys(STATEMENTS, _route(ALWAYS, ABSENT)))

_QUOTED = re.compile(r"""'(?:[^'\\]|\\.)*'?|"(?:[^"\\]|\\.)*"?|~\s*/(?:[^/\\]|\\.)*/?|--.*|/\*[\s\S]*?\*/""")

"""Strings, identifiers and regular expressions, also without their end, and comments."""


def endpoint_of(path):
    # type: (str) -> str
    """Return the row with the longest prefix of a request's path, or ""."""
    if not path.startswith("/"):
        return ""
    parts = path.split("/")
    for length in (5, 4, 3, 2):
        prefix = "/".join(parts[:length])
        if prefix in ROUTES:
            return str(prefix)
    if path.startswith(("/api/v2", "/private/")):
        return MANAGEMENT
    return ""


def statements_of(query):
    # type: (str) -> list[str]
    """Return the statements of a query: in upper case, without quoted text and comments, a space after each word."""
    statements = []
    for statement in _QUOTED.sub(" ", query).upper().split(";"):
        if statement.strip():
            statements.append(" ".join(statement.split()) + " ")
    return statements


def endpoints_of_query(text):
    # type: (str) -> list[str]
    """Return the rows for the statements of a query, or QUERY if it has none."""
    endpoints = {_endpoint_of_statement(statement) for statement in statements_of(text)}
    if not endpoints:
        return [QUERY]
    return sorted(endpoints)


def _endpoint_of_statement(statement):
    # type: (str) -> str
    if re.match(r"SELECT\b", statement):
        return SELECT_INTO if re.search(r"\bINTO\b", statement) else QUERY
    for name in STATEMENTS:
        if statement.startswith(name + " "):
            return name
    return QUERY


def is_served(endpoint, version):
    # type: (str, t.Sequence[int]) -> bool
    """Return whether a version serves an endpoint."""
    route = ROUTES[endpoint]
    numbers = tuple(version)
    if V2.applies_to(numbers):
        return route.v2 not in (WEB, ABSENT) and numbers >= route.v2_since
    return route.since is not None and route.since <= numbers < route.until
