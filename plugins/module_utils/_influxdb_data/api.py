# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the server from its own node, with the standard library only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import re
import socket
import time

try:
    from http.client import HTTPException
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode  # type: ignore[attr-defined, no-redef]

    from httplib import HTTPException  # type: ignore[import-not-found, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import basic_auth
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import OTHER_CERTIFICATE, Probe, describe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.client import Row, documents
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import version_tuple

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "url": {"type": "str", "default": "http://127.0.0.1:8086"},
    "certificate": {"type": "path"},
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
    "timeout": {"type": "int", "default": 30},
}  # type: Dict[str, Dict[str, Any]]

LIMIT = re.compile(r"limit exceed|max.select|timeout|timed out|too large", re.IGNORECASE)
BUSY = re.compile(r"max.concurrent.queries")


class QueryFailed(FleetError):
    """The server rejected a query. is_limit: because of one of its configured limits, so a smaller query may work."""

    def __init__(self, error):
        # type: (Any) -> None
        self.error = to_native(error)[:200]
        self.is_limit = bool(LIMIT.search(self.error))
        super(QueryFailed, self).__init__("The server rejected a query: {0}".format(self.error), reason="server")


class Api(object):
    """With HTTPS the server must present the certificate that its configuration names."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self._url = params["url"].rstrip("/")
        self._probe = Probe(self._url + "/ping", certificate=params["certificate"])
        self._timeout = params["timeout"]
        self._headers = {"Content-Type": "application/x-www-form-urlencoded", "Connection": "close"}
        self._headers.update(basic_auth(params["username"], params["password"]))
        answer = self._probe.ask(self._timeout)
        if answer.error.startswith(OTHER_CERTIFICATE):
            remedy = "if the file was renewed since the start, restart the service so that it serves the new certificate"
            raise FleetError("At {0}, {1}".format(self._url, answer.error), remedy=remedy, reason="api-tls")
        if not self._probe.passes(answer):
            raise self._unreachable(describe(answer))
        self.version = version_tuple(answer.version) or [1, 8, 0]

    def query(self, text, database=None):
        # type: (str, Optional[str]) -> List[Row]
        return [
            Row(zip(series["columns"], values), _name=series.get("name"), _tags=series.get("tags"))
            for series in self.series(text, database)
            for values in series.get("values") or []
        ]

    def series(self, text, database, chunked=True):
        # type: (str, Optional[str], bool) -> Iterator[Dict[str, Any]]
        """Yield the series of the response. While all query slots are taken, the query is repeated.

        A response in one piece costs both sides less, but is silently cut off at max-row-limit.
        """
        form = urlencode({"q": to_bytes(text), "db": to_bytes(database or ""), "chunked": "true" if chunked else "false", "epoch": "ns"})
        deadline = time.time() + self._timeout
        while True:
            try:
                for result in self._results(self._response(form), chunked):
                    for series in result.get("series") or []:
                        yield series
                return
            except QueryFailed as failure:
                if not BUSY.search(failure.error) or time.time() > deadline:
                    raise
            time.sleep(0.05)

    def _results(self, pieces, chunked):
        # type: (Iterator[bytes], bool) -> Iterator[Dict[str, Any]]
        try:
            for found in documents(pieces if chunked else [b"".join(pieces)]):
                for result in [one for document in found for one in [document] + document.get("results", [])]:
                    if result.get("error"):
                        raise QueryFailed(result["error"])
                    yield result
        except socket.timeout:
            raise QueryFailed("timed out after {0} seconds".format(self._timeout))
        except ValueError as error:
            raise QueryFailed(str(error))
        except (EnvironmentError, HTTPException) as error:
            raise self._unreachable(str(error) or type(error).__name__)

    def _response(self, form):
        # type: (str) -> Iterator[bytes]
        """Versions before 0.13 accept only GET."""
        connection = self._probe.connection(self._timeout)
        try:
            if self.version < [0, 13]:
                connection.request("GET", "/query?" + form, None, self._headers)
            else:
                connection.request("POST", "/query", to_bytes(form), self._headers)
            response = connection.getresponse()
            if response.status in (401, 403):
                raise FleetError("The server rejects the credentials", "an administrator", "check user and password", reason="credentials")
            chunk = response.read(1 << 16)
            while chunk:
                yield chunk
                chunk = response.read(1 << 16)
        finally:
            connection.close()

    def _unreachable(self, why):
        # type: (str) -> FleetError
        return FleetError("InfluxDB does not respond at {0}: {1}".format(self._url, why), remedy="check its log", reason="unreachable")
