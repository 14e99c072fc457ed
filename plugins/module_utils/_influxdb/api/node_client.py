# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the server from its own node, with the standard library only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import contextlib
import socket

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.client import basic_auth
from ..._http.connection import LOGIN, USER_AGENT
from ..._http.ready import Probe, describe
from ..._stdlib import HTTPException
from ..._version_rules.influxdb import ASSUMED_API_VERSION, QUERY_BY_POST, SHARD_STATISTICS
from . import live
from .metadata import read_shards, version_tuple
from .query import FORM, QueryFailed, QueryReader, TimedOut, body_of, encode_form

ARGUMENTS = {
    "url": {"type": "str", "default": "http://127.0.0.1:8086"},
    "certificate": {"type": "path"},
    "username": LOGIN["username"],
    "password": LOGIN["password"],
    "token": {"type": "str", "no_log": True},
    "timeout": {"type": "int", "default": 30},
}  # type: dict[str, dict[str, t.Any]]
SIZES = {
    "cache": ("tsm1_cache", "memBytes"),
    "files": ("tsm1_filestore", "diskBytes"),
    "series": ("shard", "seriesCreate"),
}
"""The module and the column of SHOW STATS for each size of a shard."""


class Api(QueryReader):
    """The client for the server on this node. Creating it pings the server, and raises FleetError if that fails.

    params: ARGUMENTS; is_clone for a test server, and is_backfill for a client that may run continuous queries.
    With HTTPS the server must present the certificate that its configuration names.
    """

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        super(Api, self).__init__(params["timeout"])
        self.is_clone = bool(params.get("is_clone"))
        self.is_backfill = bool(params.get("is_backfill"))
        self._url = params["url"].rstrip("/")
        self._probe = Probe(self._url + "/ping", certificate=params["certificate"])
        self._timeout = params["timeout"]
        self._headers = dict(FORM, Connection="close")
        self._headers["User-Agent"] = USER_AGENT
        self._headers.update(basic_auth(params["username"], params["password"]))
        ping = self._probe.request(self._timeout)
        if self._probe.saw_other_certificate:
            remedy = "if the file was renewed since the start, run the playbook dbfleet.upgrade.restart first"
            raise FleetError("At {0}, {1}".format(self._url, ping.error), remedy=remedy, reason="api-tls")
        if not self._probe.passes(ping):
            raise self._unreachable(describe(ping))
        self.version = version_tuple(ping.version) or list(ASSUMED_API_VERSION)

    def ping(self):
        # type: () -> dict[str, str]
        """Return the version in the form of the library's client, without a further request."""
        return {"version": ".".join(str(number) for number in self.version)}

    def shards(self):
        # type: () -> list[dict[str, t.Any]]
        """Return id, database, policy, start, end and expiry of each shard. The first three name its directory."""
        return read_shards(self)

    def shard_sizes(self, name):
        # type: (str) -> dict[str, int]
        """Return by shard id the bytes in the "cache" or in open TSM "files", or the number of "series" in the index.

        The result is empty if the server does not report them.
        """
        module, column = SIZES[name]
        if not SHARD_STATISTICS.applies_to(self.version):
            return {}
        try:
            rows = self.query(u"SHOW STATS FOR '{0}'".format(module))
        except QueryFailed:
            return {}
        sizes = {}
        for row in rows:
            if column in row:
                tags = row["_tags"] or {}
                _policy_dir, _slash, shard_id = to_native(tags.get("path", "")).rpartition("/")
                sizes[shard_id] = row[column]
        return sizes

    def started(self):
        # type: () -> list[t.Any]
        """Return a list with the time at which the server started, or [] if it does not report that."""
        try:
            return [row.get("started") for row in self.query(u"SHOW DIAGNOSTICS FOR 'system'")]
        except QueryFailed:
            return []

    def write_to_clone(self, database, policy, lines):
        # type: (str, str, list[str]) -> None
        """Write line protocol. Raises FleetError unless the server is a clone, and stores every point."""
        path = "/write?" + to_native(encode_form({"db": database, "rp": policy}))
        error = b"".join(self._request("POST", path, to_bytes(u"\n".join(map(to_text, lines))), "text/plain"))
        if error:
            raise QueryFailed(error.decode("utf-8", "replace").strip(), "a write")

    def _response(self, params):
        # type: (dict[str, str]) -> t.Iterator[bytes]
        form = encode_form(params)
        if not QUERY_BY_POST.applies_to(self.version):
            return self._exchange("GET", "/query?" + to_native(form), None)
        return self._exchange("POST", "/query", form)

    def _request(self, method, path, body=None, content_type=FORM["Content-Type"]):
        # type: (str, str, t.Optional[bytes], str) -> t.Iterator[bytes]
        """Send a request that is not InfluxQL, and return the body in pieces."""
        if not self.is_clone:
            live.admit_path(method, path)
        return self._exchange(method, path, body, content_type)

    def _exchange(self, method, path, body, content_type=FORM["Content-Type"]):
        # type: (str, str, t.Optional[bytes], str) -> t.Iterator[bytes]
        """Send a request over a new connection, and yield the body in pieces."""
        headers = dict(self._headers)
        headers["Content-Type"] = content_type
        try:
            with contextlib.closing(self._probe.connection(self._timeout)) as connection:
                connection.request(method, path, body, headers)
                for piece in body_of(connection.getresponse(), self._url):
                    yield piece
        except socket.timeout:
            raise TimedOut(self._timeout)
        except (EnvironmentError, HTTPException) as error:
            raise self._unreachable(str(error) or type(error).__name__)

    def _unreachable(self, cause):
        # type: (str) -> FleetError
        return FleetError(
            "InfluxDB does not respond at {0}: {1}".format(self._url, cause),
            remedy="check its log",
            reason="unreachable",
        )
