# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns the request log of InfluxDB 0.10 to 1.x into uses.

Of users and databases, only names that the server knows are kept, because a misconfigured client may send its password
in their place. The collection's own requests are left out, and so are the successes of users that have been dropped.

The log has no user for a request without a login, nor for one with a token in a header. Whether the server required a
login tells them apart. For an earlier process, that is known only if the log has the line of its start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools

from ... import _annotations as t  # noqa: F401
from ..._clients.behavior import Call, traits_of
from ..._clients.log_tail import Tail  # noqa: F401
from ..._clients.usage import UNKNOWN_LOGIN, Tally
from ..._http.connection import USER_AGENT
from ..api.metadata import INTERNAL
from . import behavior, request_log, routes
from .request_log import (
    Request,  # noqa: F401
    Start,
    parameter,
)

Server = collections.namedtuple("Server", ["users", "databases", "requires_login", "first_second"])
"""The running process. first_second: the first time in the log that can only be its own."""

LOOPBACK = ("127.0.0.1", "::1")
MAX_OLDER_IN_A_ROW = 1000
"""Reading ends only after this many requests from before the period.

A request is logged when it ends, with the time at which it began, so the times are not in order.
"""
MAX_REMEMBERED = 5000
"""Different requests whose uses are kept. Agents repeat one request, so this makes a large log several times faster."""


class LogUses(object):
    """Reads the requests since a time."""

    def __init__(self, server, since):
        # type: (Server, float) -> None
        self._server = server
        self._since = int(since)
        self._tally = Tally()
        self._undecided = Tally()  # requests with UNKNOWN_LOGIN, until the start of their process has been read
        self._remembered = {}  # type: dict[t.Any, list[tuple[Tally, t.Any]]]
        """For each kind of request, the tallies and keys under which it counts."""

    def parse(self, tail):
        # type: (Tail) -> Tally
        """Count the requests of the period, and report the time of each one that is read to the tail."""
        older_in_a_row = 0
        for entry in request_log.entries(tail.lines):
            if isinstance(entry, Start):
                self._decide_logins(routes.IN_HEADER if entry.requires_login else routes.FORMERLY_NO_LOGIN)
                continue
            tail.note_request(entry.time)
            if entry.time >= self._since:
                older_in_a_row = 0
                self._count(entry)
            elif older_in_a_row < MAX_OLDER_IN_A_ROW:
                older_in_a_row += 1
            else:
                break
        self._decide_logins(UNKNOWN_LOGIN)
        return self._tally

    def _decide_logins(self, login):
        # type: (str) -> None
        """Count the undecided requests with a login."""
        self._tally.absorb(self._undecided, login=login)
        self._undecided = Tally()
        self._remembered = {}

    def _count(self, request):
        # type: (Request) -> None
        """Count a request for each of its uses."""
        # Requests have the same uses if they were sent to the same process, and differ only in field 0, the time.
        kind = (request.time >= self._server.first_second, request[1:])
        if kind not in self._remembered:
            if len(self._remembered) >= MAX_REMEMBERED:
                self._remembered = {}
            self._remembered[kind] = []
            for names in self._uses_of(request):
                tally = self._undecided if names["login"] == UNKNOWN_LOGIN else self._tally
                self._remembered[kind].append((tally, tally.key_of(**names)))
        for tally, key in self._remembered[kind]:
            tally.count(key, [request.time])

    def _uses_of(self, request):
        # type: (Request) -> list[dict[str, t.Any]]
        """Return the arguments of Tally.key_of() for each endpoint and trait of a request."""
        path = routes.endpoint_of(request.uri.partition("?")[0])
        if not path or _is_own(request, path):
            return []
        resource = _resource(request, path, self._server.databases)
        # The log does not show whether the valid lines of such a batch were stored.
        is_partial = request.status == 400 and path in (routes.WRITE, routes.WRITE_V2) and bool(resource)
        is_served = request.status < 400 or is_partial
        is_user_known = not request.user or request.user in self._server.users
        if is_served and not is_user_known and self._server.requires_login:  # the user has been dropped since
            return []

        client = {
            "user": request.user if is_user_known else routes.UNKNOWN_USER,
            "address": request_log.address(request),
            "program": request.agent.partition(" (")[0],
            "login": self._login(request, path, is_served),
            "resource": resource if is_served else "",
        }
        outcome = {"writes": path in routes.HTTP_WRITES, "is_partial": is_partial}  # type: dict[str, t.Any]
        if request.status >= 400:
            outcome["refusal"] = "HTTP {0}".format(request.status)

        query = parameter(request, "q") if path == routes.QUERY else ""
        uses = [dict(client, endpoint=endpoint, **outcome) for endpoint in _endpoints(request, path, query)]
        if not is_served:
            return uses

        call = Call(
            endpoint=path,
            method=request.method,
            status=request.status,
            user=request.user,
            parameter=functools.partial(parameter, request),
            statements=routes.statements_of(query),
            has_form=bool(request.form),  # a version that logs forms writes at least a space
        )
        traits = traits_of(behavior.ROWS, call)
        if behavior.QUERIES_DEFAULT.matches(call):
            traits.append(behavior.NAMES_DEFAULT)
        for trait in traits:
            uses.append(dict(client, endpoint=trait, is_trait=True))
        return uses

    def _login(self, request, path, is_served):
        # type: (Request, str, bool) -> str
        """Return how a request logged in, or "" if 2.x needs no login for it, or if it was refused without a user."""
        if routes.ROUTES[path].v2 == routes.OPEN or request.method == "OPTIONS":
            return ""
        if request.user:
            return routes.IN_URL if parameter(request, "u") else routes.BASIC
        if not self._server.requires_login:
            return routes.NO_LOGIN
        if not is_served:
            return ""
        if request.time >= self._server.first_second:  # the running process would have refused it without a token
            return routes.IN_HEADER
        return UNKNOWN_LOGIN


def _endpoints(request, path, query):
    # type: (Request, str, str) -> list[str]
    """Return the rows of routes.ROUTES that a request uses."""
    if request.method == "OPTIONS":  # a browser's question before the real request, without a login
        return []
    if request.hosts in ("", "@"):
        return [routes.SOCKET]
    if path == routes.QUERY:
        return routes.endpoints_of_query(query)
    return [path]


def _is_own(request, path):
    # type: (Request, str) -> bool
    """Return whether the collection or the package's unit sent a request."""
    if request.agent == USER_AGENT:
        return True
    if path == "/health":  # the unit polls it once for each start
        return request.hosts in LOOPBACK and request.agent.startswith("curl/")

    # Before 0.3.0, the collection did not name itself. Its queries always set chunked, and epoch=ns.
    if path == "/ping":
        return request.hosts in LOOPBACK and not request.agent
    if path != routes.QUERY:
        return False
    if request.agent and not request.agent.startswith("python-requests/"):
        return False
    if request.uri == "/query?q=SHOW+DATABASES":
        return True
    return parameter(request, "epoch") == "ns" and bool(parameter(request, "chunked"))


def _resource(request, path, databases):
    # type: (Request, str, set[str]) -> str
    """Return DATABASE or DATABASE/POLICY, or "" if the request names none of the server's databases."""
    if path in (routes.WRITE_V2, "/api/v2/delete"):
        database, _slash, policy = parameter(request, "bucket").partition("/")
    elif path in (routes.WRITE, routes.PROM_WRITE, routes.PROM_READ):
        database = parameter(request, "db")
        policy = parameter(request, "rp")
    elif path == routes.QUERY:
        database = parameter(request, "db")
        policy = ""
    else:
        return ""
    if database not in databases and database != INTERNAL:
        return ""
    return resource_name(database, policy)


def resource_name(database, policy):
    # type: (str, str) -> str
    """Return DATABASE/POLICY, or DATABASE if the policy is empty."""
    return "/".join([database, policy]).rstrip("/")
