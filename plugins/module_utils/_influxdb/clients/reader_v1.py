# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how clients use InfluxDB 0.10 to 1.x, from its request log and SHOW STATS."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import time

from ansible.module_utils.common.text.converters import to_native

from ..._clients import log_tail
from ..._clients.reader import Reader
from ..._clients.usage import Tally, new_usage, new_use, span
from ..._errors import FleetError
from ..._http.connection import USER_AGENT
from ..api.metadata import INTERNAL
from . import request_log, routes
from .request_log import parameter

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

STATS = "; ".join("SHOW STATS FOR '{0}'".format(name) for name in ["httpd"] + sorted(routes.INPUTS))
COUNTERS = {
    "promWriteReq": routes.PROM_WRITE,
    "promReadReq": routes.PROM_READ,
    "fluxQueryReq": routes.FLUX,
    "statusReq": "/status",
}
LOOPBACK = ("127.0.0.1", "::1")
DELAY = 10
"""Seconds after which the log must show the reader's own request."""
DISORDER = 1000
"""A request is logged when it ends, with the time at which it began. So the period ends only after this many older ones in a row."""


class V1Reader(Reader):
    """settings: those of the running server, by their names in an observation."""

    def __init__(self, process, api, settings, has_traffic=True):
        # type: (Dict[str, Any], Any, Dict[str, str], bool) -> None
        super(V1Reader, self).__init__(process)
        self._api, self._settings, self.has_traffic = api, settings, has_traffic
        self._requires_login = settings.get("[http] auth-enabled") == "true"
        self._users = set()  # type: Set[str]

    def counters(self):
        # type: () -> List[Dict[str, Any]]
        """The counters of queries and pings include the collection's own requests, and so does that of write requests."""
        volumes = collections.defaultdict(int)  # type: Dict[Tuple[str, str], int]
        for row in self._api.query(STATS):
            if row["_name"] == "httpd":
                volumes.update(((endpoint, ""), row.get(name) or 0) for name, endpoint in COUNTERS.items())
                volumes[routes.WRITE, ""] = row.get("pointsWrittenOK") or 0
            elif row["_name"] in routes.INPUTS:
                received = max(row.get(name) or 0 for name in ("pointsRx", "tlPointsRx", "pointsTx"))
                volumes[routes.INPUTS[row["_name"]], (row.get("_tags") or {}).get("bind", "")] += received
        return [self._counted(endpoint, bind, volume) for (endpoint, bind), volume in sorted(volumes.items()) if volume]

    def _counted(self, endpoint, bind, volume):
        # type: (str, str, int) -> Dict[str, Any]
        """The way into an input is its address."""
        use = dict(
            new_use(volume, endpoint in routes.HTTP_WRITES or endpoint in routes.INPUTS.values(), endpoint=endpoint),
            volume=volume,
        )
        if endpoint == routes.WRITE:
            use["covers"] = routes.HTTP_WRITES
        for name, value in self._settings.items():
            if name.startswith("[[") and name.endswith(" bind-address") and value == bind:
                target = [
                    self._settings.get(name.replace("bind-address", key), "")
                    for key in ("database", "retention-policy")
                ]
                use.update(login=value, resource="/".join(target).rstrip("/"))
        return use

    def read(self, since):
        # type: (float) -> Dict[str, Any]
        if not self._settings:
            raise FleetError("the server's settings cannot be read")
        self._users = self._users or {to_native(row["user"]) for row in self._api.query("SHOW USERS")}
        now, counted = time.time(), self.counters()
        is_on = self._settings.get("[http] log-enabled") != "false"
        tail = log_tail.of_process(self.pid, since, self._settings.get("[http] access-log-path", "")) if is_on else None
        uses, oldest, newest = self._read_log(tail, since) if tail else ([], now, 0)
        gaps = self._gaps(is_on, tail, newest > now - DELAY)
        if not gaps:  # the log has names and times, so a counter is needed only for what precedes it
            logged = {use["endpoint"] for use in uses}
            has_all = oldest <= max(since, self.started)
            counted = [
                one
                for one in counted
                if one["endpoint"] in routes.INPUTS.values() or not (has_all or logged & _covered(one))
            ]
        sources = ["{0} (last {1})".format(tail.name, span(now - max(since, oldest)))] if tail and newest else []
        return dict(new_usage(uses + counted, sources + [self.counter_source()], gaps), counts_writes=True)

    def _gaps(self, is_on, tail, is_current):
        # type: (bool, Optional[log_tail.Tail], bool) -> List[str]
        if not is_on:
            return ["the request log is off ([http] log-enabled)"]
        if not tail:
            return ["the request log goes to neither a file nor the journal"]
        gaps = (
            ["writes are not logged ([http] suppress-write-log)"]
            if self._settings.get("[http] suppress-write-log") == "true"
            else []
        )
        if self._settings.get("[http] access-log-status-filters", "").strip("[] "):
            return gaps + ["the request log is filtered ([http] access-log-status-filters)"]
        return gaps + ([] if is_current else ["{0} lacks the latest requests".format(tail.name)])

    def _read_log(self, tail, since):
        # type: (log_tail.Tail, float) -> Tuple[List[Dict[str, Any]], float, float]
        """Return the uses, and the times of the first and the last request in the tail."""
        tally, oldest, newest, older = Tally(), time.time(), 0, 0
        with contextlib.closing(tail.lines):
            for request in request_log.requests(tail.lines):
                oldest, newest = request.time, max(newest, request.time)
                older = older + 1 if request.time < int(since) else 0
                if older > DISORDER:
                    break
                if not older and request.agent != USER_AGENT and request.method != "OPTIONS":
                    self._add(tally, request)
        return [use for use in tally.uses() if not _is_start_script(use)], oldest, newest

    def _add(self, tally, request):
        # type: (Tally, request_log.Request) -> None
        """Only names that the server knows are kept: a misconfigured client may send its password in their place."""
        path = routes.endpoint_of(request.uri.partition("?")[0])
        if not path or _is_earlier_release(request, path):
            return
        is_served, is_known = request.status < 400, not request.user or request.user in self._users
        if is_served and not is_known and self._requires_login:  # the user has been dropped since
            return
        query = parameter(request, "q")
        endpoints = routes.endpoints_of_query(query) if path == routes.QUERY else [path]
        traits = routes.traits_of(path, parameter(request, "precision"), query) if is_served else []
        for endpoint in [routes.SOCKET] if request.hosts in ("", "@") else endpoints + traits:
            tally.add(
                request.time,
                path in routes.HTTP_WRITES and endpoint not in traits,
                endpoint=endpoint,
                login="" if routes.ROUTES[path].v2 == routes.OPEN else self._login(request),
                user=request.user if is_known else routes.UNKNOWN_USER,
                address=request_log.address(request),
                program=request.agent.partition(" (")[0],
                resource=_resource(request, path) if is_served else "",
                refusal="" if is_served else "HTTP {0}".format(request.status),
            )

    def _login(self, request):
        # type: (request_log.Request) -> str
        """An earlier process may have run without authentication."""
        if request.user:
            return routes.IN_URL if parameter(request, "u") else routes.BASIC
        if not self._requires_login:
            return routes.NO_LOGIN
        return routes.IN_HEADER if request.time >= int(self.started) and request.status < 400 else ""


def _is_earlier_release(request, path):
    # type: (request_log.Request, str) -> bool
    """Before 0.3.0, the collection did not name itself. Its queries always set chunked, and epoch=ns."""
    if request.agent and not request.agent.startswith("python-requests/"):
        return False
    if path != routes.QUERY:
        return not request.agent and request.hosts in LOOPBACK and path == "/ping"
    return request.uri == "/query?q=SHOW+DATABASES" or (
        parameter(request, "epoch") == "ns" and bool(parameter(request, "chunked"))
    )


def _covered(use):
    # type: (Dict[str, Any]) -> Set[str]
    return set(use.get("covers", [use["endpoint"]]))


def _resource(request, path):
    # type: (request_log.Request, str) -> str
    """Return DATABASE or DATABASE/POLICY. A query succeeds whatever database it names."""
    if path == routes.QUERY:
        return INTERNAL if parameter(request, "db") == INTERNAL else ""
    if path in (routes.WRITE, routes.PROM_WRITE, routes.PROM_READ):
        return "/".join([parameter(request, "db"), parameter(request, "rp")]).rstrip("/")
    return parameter(request, "bucket").rstrip("/") if path in (routes.WRITE_V2, "/api/v2/delete") else ""


def _is_start_script(use):
    # type: (Dict[str, Any]) -> bool
    """The package's unit polls /health once for each start."""
    return use["endpoint"] == "/health" and use["address"] in LOOPBACK and use["program"].startswith("curl/")
