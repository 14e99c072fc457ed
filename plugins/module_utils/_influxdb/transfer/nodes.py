# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends requests to whichever data node accepts them, with failover and backoff.

A node that is down is skipped at once. A node that responds with an unexpected error counts as busy, and the caller
then backs off from all nodes, because data nodes forward writes to each other. Both are retried for the seconds of
patience. Refused credentials fail at once. An error about the points, the replicas or the disk is not retried here:
the caller gets that response. A request may reach the target more than once.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection
from ..._http.client import HttpClient
from ..._stdlib import urlencode
from ..._version_rules.influxdb import ONLINE_RESTORE
from ..api import live, query
from ..cluster.hinted_handoff import SHORT_PAUSE, wait_until_drained

TRANSIENT = ("unreachable", "busy")
"""The reasons of errors after which a request is retried."""
FINAL_STATUSES = (200, 204, 400, 413)
"""HTTP statuses that a retry would not change. Even 404 may be transient: metadata takes time to reach every node."""

REFUSAL = re.compile("partial write: |nil shard group|field type conflict")
"""Errors that are about the points, although a data node may report them with status 500."""
TOO_FEW = "partial write"
"""The error when only some replicas stored a write."""
FULL = re.compile("no space left on device|disk quota exceeded|read-only file system")
"""Errors of a server that cannot write to its disk. It rejects writes to the same shards until it is restarted."""

SHOW_FAILURES = "SHOW STATS FOR 'coordinator'; SHOW STATS FOR 'cluster'"
"""InfluxDB Cluster has writeShardFail in the first, InfluxDB Enterprise in the second."""
SHOW_QUEUES = "SHOW STATS FOR 'hh_processor'"


class Nodes(object):
    """The data nodes of a cluster, or one server."""

    def __init__(self, servers, patience, clock, sleep, first=0):
        # type: (list[dict[str, t.Any]], float, t.Callable[[], float], t.Callable[[float], t.Any], int) -> None
        """patience: seconds to retry a request. first: the index of the first node to use."""
        self._clients = [HttpClient(server, query.SERVER) for server in servers]
        self._current = first % len(servers)
        self._patience = patience
        # Even without patience, a query waits as long for a free query slot as it would for its response.
        self._slot_patience = max(patience, servers[0]["timeout"])
        self._clock = clock
        self._sleep = sleep

    @property
    def url(self):
        # type: () -> str
        """The URL of the node that responded last."""
        return self._clients[self._current].url

    def close(self):
        # type: () -> None
        for client in self._clients:
            client.close()

    def query(self, text, database=""):
        # type: (str, str) -> list[t.Any]
        """Return the rows from the first node that responds."""
        return self._query(text, "GET", _query_path(text, database))

    def diagnostics(self):
        # type: () -> dict[str, t.Any]
        """Return the columns of all sections of SHOW DIAGNOSTICS."""
        columns = {}  # type: dict[str, t.Any]
        for row in self.query("SHOW DIAGNOSTICS"):
            columns.update(row)
        return columns

    def execute(self, text):
        # type: (str) -> None
        self._query(text, "POST", "/query", query.encode_form({"q": text}), query.FORM)

    def _query(self, text, *request):
        # type: (str, t.Any) -> list[t.Any]
        """Send the request for a statement, and return its rows."""
        live.admit(text)

        def attempt():
            # type: () -> list[t.Any]
            return _rows(text, self.send(*request))

        try:
            return query.retried(attempt, self._slot_patience, (), self._clock, self._sleep)
        except query.QueryFailed as failure:
            # This failure must end the job. A QueryFailed would only skip a shard.
            message = "{0} returned {1} for {2}".format(self.url, failure.error, to_native(text))
            raise FleetError(message, "a result", "see its log", reason="server")

    def failures(self):
        # type: () -> dict[str, int]
        """Return the number of failed remote writes by node URL, or {} if any node does not respond."""
        failures = {}
        for client in self._clients:
            try:
                rows = _query_one_node(client, SHOW_FAILURES)
            except FleetError:
                return {}
            failures[client.url] = sum(row.get("writeShardFail", 0) for row in rows)
        return failures

    def await_handoff(self):
        # type: () -> bool
        """Wait until all nodes respond and have delivered their queued writes, or until they make no progress.

        Return whether it had to wait.
        """
        polls = []  # type: list[dict[str, t.Any]]
        wait_until_drained(self._queue_status, self._patience, self._clock, self._sleep, polls.append, SHORT_PAUSE)
        return bool(polls)

    def _queue_status(self):
        # type: () -> dict[str, t.Any]
        queued = self._queued_bytes()
        return {"drained": not queued, "bytes": queued}

    def _queued_bytes(self):
        # type: () -> float
        """Return the size of all hinted handoff queues.

        It is infinite while a node is down or has no free query slot, and 0 if a node fails the query otherwise.
        """
        rows = []
        try:
            for client in self._clients:
                rows.extend(_query_one_node(client, SHOW_QUEUES))
        except query.QueryFailed as failure:
            return float("inf") if failure.is_busy else 0
        except FleetError as error:
            return float("inf") if error.facts["reason"] == "unreachable" else 0

        queued = 0
        for row in rows:
            size = row.get("queueBytes", row.get("queueDepth"))
            queued += size or 0
        return float(queued)

    def turn(self):
        # type: () -> None
        """Switch to the next node."""
        self._current = (self._current + 1) % len(self._clients)

    def send(self, method, path, data=None, headers=None):
        # type: (str, str, t.Optional[bytes], t.Optional[dict[str, str]]) -> t.Any
        """Return the response of the first node that is neither down nor busy."""

        def attempt():
            # type: () -> t.Any
            return self._fail_over(method, path, data, headers)

        return query.retried(attempt, self._patience, TRANSIENT, self._clock, self._sleep)

    def _fail_over(self, *request):
        # type: (t.Any) -> t.Any
        """Try each node at most once, as long as those before it were down."""
        for _attempt in range(len(self._clients) - 1):
            try:
                return self._send_to_current(*request)
            except FleetError as error:
                if error.facts["reason"] != "unreachable":
                    raise
        return self._send_to_current(*request)

    def _send_to_current(self, method, path, data, headers):
        # type: (str, str, t.Optional[bytes], t.Optional[dict[str, str]]) -> t.Any
        """Return the current node's response. If it is down or busy, switch to the next node and raise."""
        client = self._clients[self._current]
        try:
            reply = client.send(method, path, data, headers)
        except FleetError:
            self.turn()
            raise
        error = connection.error_text(reply.text)
        if reply.code in (401, 403):
            raise query.credentials_error(error, client.url)
        if reply.code in FINAL_STATUSES:
            return reply
        if error == TOO_FEW or REFUSAL.search(error) or FULL.search(error):
            return reply
        self.turn()
        raise FleetError(
            "{0} returned {1}: {2}".format(client.url, reply.code, error),
            "a server that takes requests",
            "see its log, and run again to resume",
            reason="busy",
        )


class NodeApi(query.QueryReader):
    """Queries one data node for the verification of files, and for its index."""

    def __init__(self, server):
        # type: (dict[str, t.Any]) -> None
        super(NodeApi, self).__init__(server["timeout"])
        self._client = HttpClient(server, query.SERVER)
        self.version = list(ONLINE_RESTORE.at)  # a target that takes files has at least this

    def ping(self):
        # type: () -> dict[str, str]
        """Return the version that the node reports."""
        with contextlib.closing(self._client):
            reply = self._client.send("GET", "/ping")
        return {"version": reply.headers.getheader("X-Influxdb-Version") or ""}

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterator[bytes]
        with contextlib.closing(self._client):
            with self._client.stream("POST", "/query", query.encode_form(params), query.FORM) as response:
                # pylint: disable-next=unknown-option-value,use-yield-from
                for piece in query.body_of(response, self._client.url):
                    yield piece


def write_path(place, consistency):
    # type: (t.Any, str) -> str
    """Return the path and query string of a write to a database and policy."""
    parameters = [
        ("db", to_bytes(place.database)),
        ("rp", to_bytes(place.policy)),
        ("precision", "ns"),
        ("consistency", consistency),
    ]
    return "/write?" + urlencode(parameters)


def _query_path(text, database=""):
    # type: (str, str) -> str
    # A chunked response is not cut off at max-row-limit.
    return "/query?" + urlencode({"q": to_bytes(text), "db": to_bytes(database), "chunked": "true"})


def _query_one_node(client, text):
    # type: (HttpClient, str) -> list[t.Any]
    """Return the rows of a query, without failover or retry."""
    live.admit(text)
    return _rows(text, client.send("GET", _query_path(text)))


def _rows(text, reply):
    # type: (str, t.Any) -> list[t.Any]
    if not reply.text.strip():
        raise query.QueryFailed("an empty response that cannot be understood", text)
    return list(query.rows_of(query.parse_series([to_bytes(reply.text)], text)))
