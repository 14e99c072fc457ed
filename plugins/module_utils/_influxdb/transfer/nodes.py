# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends requests to whichever data node accepts them, with failover and backoff."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import re

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..._errors import FleetError
from ..._http import connection
from ..._http.client import HttpClient
from ..api import query
from ..cluster.hinted_handoff import SHORT_PAUSE, wait_until_drained

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TRANSIENT = ("unreachable", "busy")
"""The reasons of errors after which a request is retried."""

REFUSAL = re.compile("partial write: |nil shard group|field type conflict")
"""Errors that are about the points, although a data node may report them with status 500."""
TOO_FEW = "partial write"
"""The error when only some replicas stored a write."""
FAILURES = "SHOW STATS FOR 'coordinator'; SHOW STATS FOR 'cluster'"
"""InfluxDB Cluster has writeShardFail in the first, InfluxDB Enterprise in the second."""

QUEUES = "SHOW STATS FOR 'hh_processor'"
FULL = re.compile("no space left on device|disk quota exceeded|read-only file system")
"""Errors of a server that cannot write to its disk. It rejects writes to the same shards until it is restarted."""


class Nodes(object):
    """The data nodes of a cluster, or one server. patience: seconds to retry a request; first: index of the first node to use."""

    def __init__(self, servers, patience, clock, sleep, first=0):
        # type: (List[Dict[str, Any]], float, Callable[[], float], Callable[[float], Any], int) -> None
        self._clients = [HttpClient(server, query.SERVER) for server in servers]
        self._at = first % len(servers)
        self._patience = patience
        self._slot_patience = max(patience, servers[0]["timeout"])
        self._clock = clock
        self._sleep = sleep

    @property
    def url(self):
        # type: () -> str
        """The URL of the node that responded last."""
        return self._clients[self._at].url

    def query(self, text, database=""):
        # type: (str, str) -> List[Any]
        """Return the rows from the first node that responds."""
        return self._query(text, "GET", _query_path(text, database))

    def diagnostics(self):
        # type: () -> Dict[str, Any]
        return {key: value for row in self.query("SHOW DIAGNOSTICS") for key, value in row.items()}

    def execute(self, text):
        # type: (str) -> None
        self._query(text, "POST", "/query", query.encode_form({"q": text}), query.FORM)

    def _query(self, text, *request):
        # type: (str, Any) -> Any
        """A failure ends the job, unlike a QueryFailed, which only skips a shard."""
        try:
            return query.retried(
                lambda: _rows(text, self.send(*request)), self._slot_patience, (), self._clock, self._sleep
            )
        except query.QueryFailed as failure:
            message = "{0} returned {1} for {2}".format(self.url, failure.error, to_native(text))
            raise FleetError(message, "a result", "see its log", reason="server")

    def failures(self):
        # type: () -> Dict[str, int]
        """Return the number of failed remote writes by node URL, or {} if any node does not respond."""
        found = {}
        for node in self._clients:
            try:
                rows = _rows(FAILURES, node.send("GET", _query_path(FAILURES)))
            except FleetError:
                return {}
            found[node.url] = sum(row.get("writeShardFail", 0) for row in rows)
        return found

    def await_handoff(self):
        # type: () -> bool
        """Wait until all nodes respond and have delivered their queued writes, or make no progress. Return whether it had to wait."""
        polls = []  # type: List[Dict[str, Any]]
        wait_until_drained(self._queues, self._patience, self._clock, self._sleep, polls.append, SHORT_PAUSE)
        return bool(polls)

    def _queues(self):
        # type: () -> Dict[str, Any]
        try:
            rows = [row for node in self._clients for row in _rows(QUEUES, node.send("GET", _query_path(QUEUES)))]
            queued = float(sum(row.get("queueBytes", row.get("queueDepth")) or 0 for row in rows))
        except query.QueryFailed as failure:
            queued = float("inf") if failure.is_busy else 0
        except FleetError as error:
            queued = float("inf") if error.facts["reason"] == "unreachable" else 0
        return {"drained": not queued, "bytes": queued}

    def turn(self):
        # type: () -> None
        """Switch to the next node."""
        self._at = (self._at + 1) % len(self._clients)

    def send(self, method, path, data=None, headers=None):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> Any
        """Return the response of the first node that is neither down nor busy."""
        return query.retried(
            lambda: self._fail_over(method, path, data, headers), self._patience, TRANSIENT, self._clock, self._sleep
        )

    def _fail_over(self, *request):
        # type: (Any) -> Any
        """Skip nodes that are down. Data nodes forward writes to each other, so a busy one makes the caller back off from all."""
        for _node in self._clients[1:]:
            try:
                return self._send(*request)
            except FleetError as error:
                if error.facts["reason"] != "unreachable":
                    raise
        return self._send(*request)

    def close(self):
        # type: () -> None
        for client in self._clients:
            client.close()

    def _send(self, method, path, data, headers):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> Any
        node = self._clients[self._at]
        try:
            reply = node.send(method, path, data, headers)
        except FleetError:
            self.turn()
            raise
        text = connection.error_text(reply.text)
        if reply.code in (401, 403):
            raise query.credentials_error(text, node.url)
        # Other errors may be transient, even 404: metadata takes time to reach every node.
        if (
            reply.code not in (200, 204, 400, 413)
            and text != TOO_FEW
            and not REFUSAL.search(text)
            and not FULL.search(text)
        ):
            self.turn()
            raise FleetError(
                "{0} returned {1}: {2}".format(node.url, reply.code, text),
                "a server that takes requests",
                "see its log, and run again to resume",
                reason="busy",
            )
        return reply


class NodeApi(query.QueryReader):
    """Queries one data node for the verification of files. A target that takes files has version 1.5 or later."""

    def __init__(self, server):
        # type: (Dict[str, Any]) -> None
        super(NodeApi, self).__init__(server["timeout"])
        self._client = HttpClient(server, query.SERVER)
        self.version = [1, 5]

    def _response(self, params):
        # type: (Dict[str, str]) -> Iterator[bytes]
        with contextlib.closing(self._client), self._client.stream(
            "POST", "/query", query.encode_form(params), query.FORM
        ) as response:
            # pylint: disable-next=unknown-option-value,use-yield-from
            for piece in query.body_of(
                response, self._client.url
            ):
                yield piece


def write_path(place, consistency):
    # type: (Any, str) -> str
    names = [("db", to_bytes(place.database)), ("rp", to_bytes(place.policy))]
    return "/write?" + urlencode(names + [("precision", "ns"), ("consistency", consistency)])


def _query_path(text, database=""):
    # type: (str, str) -> str
    """A chunked response is not cut off at max-row-limit."""
    return "/query?" + urlencode({"q": to_bytes(text), "db": to_bytes(database), "chunked": "true"})


def _rows(text, reply):
    # type: (str, Any) -> List[Any]
    if not reply.text.strip():
        raise query.QueryFailed("an empty response that cannot be understood", text)
    return list(query.rows_of(query.parse_series([to_bytes(reply.text)], text)))
