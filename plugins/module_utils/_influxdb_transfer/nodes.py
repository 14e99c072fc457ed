# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends requests to whichever data node accepts them, with failover and backoff."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re
import time

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import Deadline
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import HttpClient
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import Row, documents
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.api import BUSY

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVER = "an InfluxDB server"

PAUSES = (0.5, 1.0, 2.0, 4.0, 8.0, 15.0)
"""Backoff in seconds. The last value repeats."""

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
REFUSAL = re.compile("partial write: |nil shard group|field type conflict")
"""Errors that are about the points, although a data node may report them with status 500."""
TOO_FEW = "partial write"
"""The error when only some replicas stored a write."""
FAILURES = "SHOW STATS FOR 'coordinator'; SHOW STATS FOR 'cluster'"
"""InfluxDB Cluster has writeShardFail in the first, InfluxDB Enterprise in the second."""

QUEUES = "SHOW STATS FOR 'hh_processor'"
QUEUE_PAUSE = 2.0
FULL = re.compile("no space left on device|disk quota exceeded|read-only file system")
"""Errors of a server that cannot write to its disk. It rejects writes to the same shards until it is restarted."""


class Nodes(object):
    """The data nodes of a cluster, or one server. patience: seconds to retry a request; first: index of the first node to use."""

    def __init__(self, servers, patience, clock, sleep, first=0):
        # type: (List[Dict[str, Any]], float, Callable[[], float], Callable[[float], Any], int) -> None
        self._clients = [HttpClient(server, SERVER) for server in servers]
        self._at = first % len(servers)
        self._patience = patience
        self._clock = clock
        self._sleep = sleep

    @property
    def url(self):
        # type: () -> str
        """The URL of the node that responded last."""
        return self._clients[self._at].url

    def query(self, text, database=""):
        # type: (str, str) -> List[Row]
        """Return the rows from the first node that responds."""
        reply = self.send("GET", _query_path(text, database))
        return _rows(self.url, text, reply)

    def diagnostics(self):
        # type: () -> Dict[str, Any]
        return {key: value for row in self.query("SHOW DIAGNOSTICS") for key, value in row.items()}

    def execute(self, text):
        # type: (str) -> None
        _rows(self.url, text, self.send("POST", "/query", to_bytes(urlencode({"q": to_bytes(text)})), FORM))

    def failures(self):
        # type: () -> Dict[str, int]
        """Return the number of failed remote writes by node URL, or {} if any node does not respond."""
        found = {}
        for node in self._clients:
            try:
                rows = _rows(node.url, FAILURES, node.send("GET", _query_path(FAILURES)))
            except FleetError:
                return {}
            found[node.url] = sum(row.get("writeShardFail", 0) for row in rows)
        return found

    def await_handoff(self):
        # type: () -> bool
        """Wait until all nodes respond and have delivered their queued writes, or make no progress. Return whether it had to wait."""
        deadline, queued, waited = Deadline(self._patience, self._clock), self._queued(), False
        while queued and deadline.left():
            deadline.observe(-queued)
            self._sleep(QUEUE_PAUSE)
            queued, waited = self._queued(), True
        return waited

    def _queued(self):
        # type: () -> float
        try:
            rows = [row for node in self._clients for row in _rows(node.url, QUEUES, node.send("GET", _query_path(QUEUES)))]
        except FleetError as error:
            return float("inf") if error.facts["reason"] == "unreachable" else 0
        return float(sum(row.get("queueBytes", row.get("queueDepth")) or 0 for row in rows))

    def turn(self):
        # type: () -> None
        """Switch to the next node."""
        self._at = (self._at + 1) % len(self._clients)

    def send(self, method, path, data=None, headers=None):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> Any
        """Return the response of the first node that is neither down nor busy."""
        deadline = self._clock() + self._patience
        down, pauses = 0, 0
        while True:
            try:
                return self._send(method, path, data, headers)
            except FleetError as error:
                reason = error.facts["reason"]
                if reason not in ("unreachable", "busy"):
                    raise
                self.turn()
                down += 1
                if reason == "unreachable" and down < len(self._clients):
                    continue
                # Data nodes forward writes to each other, so back off from all of them.
                if self._clock() >= deadline:
                    raise
                self._sleep(PAUSES[min(pauses, len(PAUSES) - 1)])
                down, pauses = 0, pauses + 1

    def close(self):
        # type: () -> None
        for client in self._clients:
            client.close()

    def _send(self, method, path, data, headers):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> Any
        node = self._clients[self._at]
        reply = node.send(method, path, data, headers)
        text = connection.error_text(reply.text)
        if reply.code in (401, 403):
            raise rejected(node.url, text)
        # Other errors may be transient, even 404: metadata takes time to reach every node.
        if reply.code not in (200, 204, 400, 413) and text != TOO_FEW and not REFUSAL.search(text) and not FULL.search(text):
            raise FleetError(
                "{0} returned {1}: {2}".format(node.url, reply.code, text),
                "a server that takes requests",
                "see its log, and run again to resume",
                reason="busy",
            )
        return reply


def retried(action, patience, reset=lambda: None):
    # type: (Callable[[], Any], float, Callable[[], None]) -> Any
    """Repeat an action while a node is down or has no free query slot. reset() follows each failure."""
    deadline, pauses = time.time() + patience, iter(PAUSES)
    while True:
        try:
            return action()
        except FleetError as error:
            reset()
            is_transient = error.facts.get("reason") == "unreachable" or BUSY.search(str(error))
            if not is_transient or time.time() >= deadline:
                raise
        time.sleep(next(pauses, PAUSES[-1]))


def rejected(url, text):
    # type: (str, str) -> FleetError
    remedy = "set username and password to those of a user created WITH ALL PRIVILEGES"
    return FleetError("{0} refuses the credentials: {1}".format(url, text), "an administrator", remedy, reason="credentials")


def write_path(place, consistency):
    # type: (Any, str) -> str
    names = [("db", to_bytes(place.database)), ("rp", to_bytes(place.policy))]
    return "/write?" + urlencode(names + [("precision", "ns"), ("consistency", consistency)])


def _query_path(text, database=""):
    # type: (str, str) -> str
    """A chunked response is not cut off at max-row-limit."""
    return "/query?" + urlencode({"q": to_bytes(text), "db": to_bytes(database), "chunked": "true"})


def _rows(url, text, reply):
    # type: (str, str, Any) -> List[Row]
    with connection.parsing(url, to_native(text), SERVER, "check data_nodes"):
        results = [result for found in documents([to_bytes(reply.text)]) for one in found for result in one.get("results") or [one]]
        if not results:
            raise ValueError("it is empty")
        for result in results:
            if "error" in result:
                message = "{0} returned {1} for {2}".format(url, to_native(result["error"]), to_native(text))
                raise FleetError(message, "a result", "see its log", reason="server")
        return [
            Row(zip(series["columns"], values), _name=series.get("name"), _tags=series.get("tags"))
            for result in results
            for series in result.get("series", [])
            for values in series.get("values", [])
        ]
