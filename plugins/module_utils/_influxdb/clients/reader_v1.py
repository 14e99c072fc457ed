# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how clients use InfluxDB 0.10 to 1.x, from its request log and SHOW STATS.

The log has names and times. The counters have neither and begin with each start, but only they show the inputs other
than HTTP. Whatever keeps a client out of both is a gap or a horizon of the usage. A log that is older than all of the
server's data has no horizon, so a new server is not mistaken for one whose log was rotated away.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._clients import log_tail
from ..._clients.failures import Totals
from ..._clients.reader import (
    Log,  # noqa: F401
    Reader,
    log_source,
)
from ..._clients.usage import endpoints_of, is_counter, is_served, new_horizon, new_usage, new_use
from ..._errors import FleetError
from ..._runtime.current import runtime
from ..api.metadata import INTERNAL
from . import manual, routes
from .log_uses import LogUses, Server, resource_name

STATS = "; ".join("SHOW STATS FOR '{0}'".format(name) for name in ["httpd"] + sorted(routes.INPUTS))
COUNTERS = {
    "promWriteReq": routes.PROM_WRITE,
    "promReadReq": routes.PROM_READ,
    "fluxQueryReq": routes.FLUX,
    "statusReq": "/status",
    "pointsWrittenOK": routes.WRITE,
}
"""The endpoint that each counter of httpd stands for.

The counters of queries and pings include the collection's own requests, and so does that of write requests.
"""
QUERIES = [routes.QUERY, routes.SOCKET] + routes.STATEMENTS
INPUT_COUNTERS = ("pointsRx", "pointsTx")
"""Not OpenTSDB's tlPointsRx: it counts any line, also those of the collection's TLS handshake (handleTelnetConn)."""
HTTP_CONNECTIONS = "httpConnsHandled"
"""The only counter of OpenTSDB's /api/put. The collection sends no HTTP request to an input."""
ERROR_COUNTERS = ("clientError", "serverError")
READ_COUNTERS = ("queryReq", "pingReq", "statusReq", "promReadReq", "fluxQueryReq")
"""Any other request may be a write: writeReq lacks those with a wrong login or precision (serveWriteV1)."""


class V1Reader(Reader):
    """settings: those of the running server, by their names in an observation."""

    counts_failures = True

    def __init__(self, process, api, settings, has_traffic=True):
        # type: (dict[str, t.Any], t.Any, dict[str, str], bool) -> None
        super(V1Reader, self).__init__(process)
        self._api = api
        self._settings = settings
        self.has_traffic = has_traffic
        self._requires_login = settings.get("[http] auth-enabled") == "true"
        self._is_filtered = bool(settings.get("[http] access-log-status-filters", "").strip("[] "))
        self._data_dir = settings.get("[data] dir", "")
        self._server = None  # type: t.Optional[Server]

    def expects(self, use):
        # type: (dict[str, t.Any]) -> bool
        # 1.x has no management API. The plan has named its clients.
        return use["endpoint"] != routes.MANAGEMENT and manual.may_return(use)

    def hides_failures(self, use):
        # type: (dict[str, t.Any]) -> bool
        # Writes are known from the counter only if the log lacks them.
        return is_counter(use) and use["endpoint"] == routes.WRITE

    def failure_totals(self):
        # type: () -> Totals
        for row in self._api.query("SHOW STATS FOR 'httpd'"):
            errors = sum(row.get(name) or 0 for name in ERROR_COUNTERS)
            reads = sum(row.get(name) or 0 for name in READ_COUNTERS)
            possible_writes = (row.get("req") or 0) - reads
            return Totals(errors, possible_writes, unread=possible_writes - (row.get("writeReq") or 0))
        raise FleetError("SHOW STATS returns no counters")

    def counters(self):
        # type: () -> list[dict[str, t.Any]]
        """Return a use for each of COUNTERS and for each input that is above 0."""
        rows = list(self._api.query(STATS))
        if not any(row["_name"] == "httpd" for row in rows):
            raise FleetError("SHOW STATS returns no counters")
        # By endpoint, and by the address on which an input listens.
        volumes = collections.defaultdict(int)  # type: dict[tuple[str, str], int]
        uses = []
        for row in rows:
            if row["_name"] == "httpd":
                for name, endpoint in COUNTERS.items():
                    volumes[endpoint, ""] = row.get(name) or 0
            elif row["_name"] in routes.INPUTS:
                endpoint = routes.INPUTS[row["_name"]]
                tags = row.get("_tags") or {}
                volumes[endpoint, tags.get("bind", "")] += max(row.get(name) or 0 for name in INPUT_COUNTERS)
                if row.get(HTTP_CONNECTIONS):
                    uses.append(self._http_input_use(endpoint, tags.get("bind", ""), row[HTTP_CONNECTIONS]))
        for (endpoint, bind), volume in sorted(volumes.items()):
            if volume:
                uses.append(self._counter_use(endpoint, bind, volume))
        return uses

    def _http_input_use(self, endpoint, bind, connections):
        # type: (str, str, int) -> dict[str, t.Any]
        """Return the use for an input's HTTP clients. With a login of their own, they vouch for no other sender."""
        use = self._counter_use(endpoint, bind, connections)
        return dict(use, login="{0} (HTTP)".format(bind), counts_connections=True)

    def _counter_use(self, endpoint, bind, volume):
        # type: (str, str, int) -> dict[str, t.Any]
        """Return the use for a counter. The login of an input is the address on which it listens."""
        writes = endpoint in routes.HTTP_WRITES or endpoint in routes.INPUTS.values()
        use = dict(new_use(volume, writes, endpoint=endpoint), volume=volume)
        if endpoint == routes.WRITE:
            use["covers"] = routes.HTTP_WRITES
        for name, value in self._settings.items():
            is_input_address = name.startswith("[[") and name.endswith(" bind-address")
            if is_input_address and value == bind:
                database = self._settings.get(name.replace("bind-address", "database"), "")
                policy = self._settings.get(name.replace("bind-address", "retention-policy"), "")
                use.update(login=value, resource=resource_name(database, policy))
        return use

    def read(self, since):
        # type: (float) -> dict[str, t.Any]
        """Return the usage since a time: the log's uses, and the counters for what the log may lack."""
        if not self._settings:
            raise FleetError("the server's settings cannot be read")
        if self._server is None:
            self._server = self._describe_server()
        server = self._server
        counted = self.counters()
        if self._settings.get("[http] log-enabled") == "false":
            return self._usage(counted, gaps=["the request log is off ([http] log-enabled)"])

        path = self._settings.get("[http] access-log-path", "")
        log = self.read_log(
            lambda: log_tail.of_process(self.pid, since, path, seconds=self.read_time),
            lambda tail: LogUses(server, since).parse(tail),
            self._is_filtered,
        )
        if not log:
            return self._usage(counted, gaps=["the request log goes to neither a file nor the journal"])

        logged = log.tally.uses()
        log_sources = []
        if log.tail.newest:
            log_sources.append(log_source(log.tail, since))
        gaps = self._log_gaps(log)
        if gaps:
            return self._usage(logged + counted, log_sources, gaps)
        is_log_whole = not log.tail.horizon(max(since, self.started))
        uses = logged + _needed_counters(counted, logged, is_log_whole)
        return self._usage(uses, log_sources, horizons=self._horizons(log, since))

    def _describe_server(self):
        # type: () -> Server
        """Query the users and databases. Raises FleetError if an empty list cannot be true."""
        users = {to_native(row["user"]) for row in self._api.query("SHOW USERS")}
        if self._requires_login and not users:  # every logged user would pass for a dropped one
            raise FleetError("SHOW USERS returns nobody, although authentication is on")
        databases = {to_native(row["name"]) for row in self._api.query("SHOW DATABASES")}
        if not databases and _first_write(self._data_dir) < time.time():
            raise FleetError("SHOW DATABASES returns none, although the server has data")
        return Server(users, databases, self._requires_login, self.first_second())

    def _usage(self, uses, log_sources=(), gaps=(), horizons=()):
        # type: (list[dict[str, t.Any]], t.Iterable[str], t.Iterable[str], t.Iterable[dict[str, t.Any]]) -> dict[str, t.Any]
        sources = list(log_sources) + [self.counter_source()]
        usage = new_usage(uses, sources, gaps, horizons)
        # No counter has these.
        first_times = [use["first"] for use in uses if is_served(use) and use["endpoint"] in QUERIES]
        if first_times:
            path = self._settings.get("[http] access-log-path", "")
            usage["log"] = {"pid": self.pid, "path": path, "read_time": self.read_time, "first_query": min(first_times)}
        return dict(usage, counts_writes=True, checks_passwords=self._requires_login)

    def _log_gaps(self, log):
        # type: (Log) -> list[str]
        """Return why a log that is turned on may lack requests."""
        gaps = list(log.tally.gaps)
        if self._settings.get("[http] suppress-write-log") == "true":
            gaps.append("writes are not logged ([http] suppress-write-log)")
        if self._is_filtered:
            gaps.append("the request log is filtered ([http] access-log-status-filters)")
        elif not log.is_current:
            gaps.append("{0} lacks the latest requests".format(log.tail.name))
        return gaps

    def _horizons(self, log, since):
        # type: (Log, float) -> list[dict[str, t.Any]]
        """Return where the log and the counters of the inputs begin, if that is within the period."""
        needed = max(since, _first_write(self._data_dir))
        horizons = []
        log_horizon = log.tail.horizon(needed)
        if log_horizon:
            horizons.append(log_horizon)
        inputs = self._enabled_inputs()
        if inputs and self.started > needed:
            cause = "the counters of {0} begin with the server's start".format(" and ".join(inputs))
            horizons.append(new_horizon(self.started, cause, inputs))
        return horizons

    def _enabled_inputs(self):
        # type: () -> list[str]
        """Return the endpoints of the inputs that are enabled. An observation has the settings of only those."""
        inputs = []
        for section, endpoint in sorted(routes.INPUTS.items()):
            if any(name.startswith("[[" + section) and name.endswith(" bind-address") for name in self._settings):
                inputs.append(endpoint)
        return inputs


def _first_write(data_dir):
    # type: (str) -> float
    """Return about when the oldest database got its first point: now if there is none, and 0 if that cannot be read."""
    if not data_dir:
        return 0
    data_dir = runtime().layout.host_path(data_dir)
    times = [time.time()]
    try:
        for database in os.listdir(data_dir):
            directory = os.path.join(data_dir, database)
            if database in (INTERNAL, "lost+found") or not os.path.isdir(directory):
                continue
            # The directory changes only with a new policy, and _series in it never.
            times.append(os.path.getmtime(directory))
            times += [os.path.getmtime(os.path.join(directory, name)) for name in os.listdir(directory)]
    except OSError:
        return 0
    return min(times) + 1  # a file's clock is coarser than the log's


def _needed_counters(counted, logged, is_log_whole):
    # type: (list[dict[str, t.Any]], list[dict[str, t.Any]], bool) -> list[dict[str, t.Any]]
    """Return the counters that add something to a log: those of inputs, and those of what precedes the log.

    is_log_whole: whether the log reaches back to the start of the period or of the process.
    """
    logged_endpoints = {use["endpoint"] for use in logged}
    needed = []
    for use in counted:
        is_input = use["endpoint"] in routes.INPUTS.values()
        precedes_log = not is_log_whole and logged_endpoints.isdisjoint(endpoints_of(use))
        if is_input or precedes_log:
            needed.append(use)
    return needed
