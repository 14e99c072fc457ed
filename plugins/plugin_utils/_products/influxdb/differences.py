# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Picks the rows of the client tables that apply to a change between two versions of InfluxDB.

A row is an endpoint that the target lacks (routes.py), a behavior (behavior.py), or a way to log in, which clients.py
judges.
"""

from ....module_utils._clients.behavior import Row
from ....module_utils._clients.usage import UNKNOWN_LOGIN
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.clients import behavior, routes
from ..._records import Facts
from ..._versions import release

V2 = (2,)
"""2.x always requires a login, and has other kinds of login than 1.x. Clients notice a change across it either way."""
LOGINS_TO_V2 = ("login-none", "login-header", "login-api-v2", "internal-database")
LOGINS_TO_V1 = ("login-api-token", "precision-us")


def row_names(source: str, target: str) -> set[str]:
    """Return the names of all rows that apply."""
    names = {*lost_endpoints(source, target), *login_rows(source, target)}
    return names | {row.name for row in behavior_rows(source, target)}


def lost_endpoints(source: str, target: str) -> list[str]:
    """Return the routes and statements that the source serves and the target does not."""
    old, new = release(source), release(target)
    return [name for name in routes.ROUTES if routes.is_served(name, old) and not routes.is_served(name, new)]


def behavior_rows(source: str, target: str) -> list[Row]:
    """Return the rows for requests that the target treats differently."""
    return [row for row in behavior.ROWS if row.applies(release(source), release(target))]


def login_rows(source: str, target: str) -> tuple[str, ...]:
    """Return the names of the rows for logins and requests that the target may refuse."""
    old, new = release(source), release(target)
    if old < V2 <= new:
        return LOGINS_TO_V2
    if new < V2 <= old:
        return LOGINS_TO_V1
    if new < routes.TOKEN_HEADER_SINCE <= old:
        return ("login-header",)
    return ()


def login_to_v2(use: Facts) -> str:
    """Return the row for which 2.x refuses a use of 1.x on a route that both serve, or ""."""
    required_login = routes.ROUTES[use["endpoint"]].v2
    if required_login == routes.TOKEN:
        return "login-api-v2"
    if required_login == routes.OPEN:
        return ""
    if use["login"] == routes.NO_LOGIN or use["user"] == routes.UNKNOWN_USER:
        return "login-none"
    if use["login"] in (routes.IN_HEADER, UNKNOWN_LOGIN):
        return "login-header"
    if use["resource"] == INTERNAL:
        return "internal-database"
    return ""


def rows_of(use: Facts, source: str, target: str) -> set[str]:
    """Return the names of the rows that a use matches. Only the differential test of upgrades needs this."""
    endpoint = use["endpoint"]
    matches = {endpoint}
    if endpoint in routes.ROUTES:
        matches.add(login_to_v2(use))
    return matches & row_names(source, target)
