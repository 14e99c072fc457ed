# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observers of a node's maintenance mode: the node itself, its peers and the load balancers.

Each has observe(state, section), which returns an Observation, and record_of_failure(error), which returns the
Observation's record if the observer could not be queried. section holds the flag; None stands for any section.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t
from ..._errors import FleetError
from ..._haproxy import statistics as haproxy
from .flag import VALUES
from .node import SECTIONS, read_flags
from .stalled_logins import stalled

Json = t.Dict[str, t.Any]

STATUS = {"enabled": "maintenance_mode", "disabled": "ok", "nolb": "nolb"}
"""What /_up reports in each state."""

FLAGGED_STATUSES = ("maintenance_mode", "nolb")
FLAGGED_VALUES = ("true", "nolb")
"""The values of the flag that have an effect."""

Observation = collections.namedtuple("Observation", ["kind", "agrees", "record", "description"])
"""What one observer sees. agrees: whether that is the wanted state. The module returns record under seen[kind]."""


def is_effective(state, status):
    # type: (str, t.Optional[str]) -> bool
    """Return whether a status of /_up shows that the flag of a state works. A seeding node counts as disabled."""
    if status is None:
        return False
    if state == "disabled":
        return status not in FLAGGED_STATUSES
    return status == STATUS[state]


class Node(object):
    """The node's own /_up. A seeding node agrees with no state."""

    kind = "node"

    def __init__(self, client):
        # type: (t.Any) -> None
        self._client = client

    def up(self):
        # type: () -> Json
        return self._client.up()

    def observe(self, state, _section):
        # type: (str, t.Optional[str]) -> Observation
        status = self.up()["status"]
        description = "/_up of {0} reports {1}".format(self._client.url, status)
        return Observation(self.kind, status == STATUS[state], status, description)

    def record_of_failure(self, error):
        # type: (FleetError) -> t.Optional[str]
        return None


class Peer(object):
    """Another member, which reads the node's flag over the connection between the two."""

    kind = "peers"

    def __init__(self, client, name, host, port):
        # type: (t.Any, str, str, int) -> None
        """name is the observed node's Erlang name. client, host and port are the peer's."""
        self._client = client
        self._name = name
        self._address = {"host": host, "port": port}

    def observe(self, state, section):
        # type: (str, t.Optional[str]) -> Observation
        try:
            flag = read_flags(self._client, self._name)
        except FleetError as error:
            if error.facts.get("reason") == "unreachable" and self._client.responds():
                raise stalled(self._client.url)
            raise
        sections = SECTIONS if section is None else (section,)
        values = [flag[name] for name in sections]
        agrees = any(_stands_for(value, state) for value in values)
        record = dict(self._address, flag=flag, error=None)
        listed = ", ".join(value or "not set" for value in values)
        return Observation(self.kind, agrees, record, "{0} sees the flag {1}".format(self._client.url, listed))

    def record_of_failure(self, error):
        # type: (FleetError) -> Json
        return dict(self._address, flag=None, error=str(error))


def _stands_for(value, state):
    # type: (t.Optional[str], str) -> bool
    """Return whether a value of the flag means a state."""
    if state == "disabled":
        return value not in FLAGGED_VALUES
    return value == VALUES[state]


class Balancer(object):
    """An HAProxy that checks the node's /_up. choose selects the node's row from those of the backend."""

    kind = "balancers"

    def __init__(self, params, backend, choose, read=haproxy.read):
        # type: (Json, str, t.Callable[[list[Json]], Json], t.Callable[[Json], list[Json]]) -> None
        self._params = params
        self._backend = backend
        self._choose = choose
        self._read = read

    def observe(self, state, _section):
        # type: (str, t.Optional[str]) -> Observation
        """Return what HAProxy shows. Fail if the node is to leave the rotation, and HAProxy has no HTTP check."""
        statistics = self._read(self._params)
        row = self._choose(haproxy.servers(statistics, self._backend))
        description = "{0} shows {1}".format(self._params["url"], haproxy.describe(row))
        if state != "disabled" and not haproxy.has_http_check(row):
            raise _no_http_check(description)
        record = self._record(server=row["svname"], status=row["status"])
        record.update(check_status=row.get("check_status"), check_code=row.get("check_code"))
        agrees = haproxy.is_up(row) if state == "disabled" else haproxy.is_out(row)
        return Observation(self.kind, agrees, record, description)

    def require_another_server(self):
        # type: () -> None
        rows = haproxy.servers(self._read(self._params), self._backend)
        haproxy.require_another_server(self._choose(rows), rows)

    def record_of_failure(self, error):
        # type: (FleetError) -> Json
        return self._record(error=str(error))

    def _record(self, server=None, status=None, error=None):
        # type: (t.Optional[str], t.Optional[str], t.Optional[str]) -> Json
        return {
            "stats_url": self._params["url"],
            "backend": self._backend,
            "server": server,
            "status": status,
            "check_status": None,
            "check_code": None,
            "error": error,
        }


def _no_http_check(description):
    # type: (str) -> FleetError
    return FleetError(
        "{0}: it has no HTTP health check, and would keep sending requests in maintenance mode".format(description),
        "a check of /_up",
        "set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy, "
        "and 'check' for the server",
        reason="check",
    )
