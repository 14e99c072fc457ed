# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Base of the CouchDB client: JSON requests, streamed responses, retries, and the server's API version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http import connection, session
from ..._stdlib import quote
from .request_kinds import BUILDS, kind_of
from .transport import LONGEST_ERROR, RETRY_PAUSE, SERVER, Response, Transport, http_error  # noqa: F401

TRANSIENT = (409, 500, 502, 503, 504)
"""Statuses that occur briefly while a shard opens (409) or a peer joins or leaves."""
GATEWAY_TIMEOUT = 504
READ_BACK_RETRIES = 4
CHUNK = 1 << 16
"""Bytes of a streamed response that are read at once."""


def api_version(welcome):
    # type: (t.Mapping[str, t.Any]) -> tuple[int, ...]
    """Return the CouchDB API version of a welcome response, such as (3, 4, 3), or () if it states none."""
    numbers = re.match(r"\d+(?:\.\d+)*", to_native(welcome.get("version") or ""))
    if not numbers:
        return ()
    return tuple(int(number) for number in numbers.group(0).split("."))


def url_path(*segments):
    # type: (str) -> str
    """Escape each name as one segment: the database t/one+x is /t%2Fone%2Bx."""
    return "/" + "/".join(quote(to_bytes(segment), safe="@") for segment in segments)


def url_value(text):
    # type: (str) -> str
    """Escape text as the value of a query parameter."""
    return url_path(text)[len("/") :]


class Api(object):
    """Requests to one server. Every failure is a FleetError with the fact ``reason``."""

    def __init__(self, transport, url, node_local_url, retries=2, pause=time.sleep):
        # type: (Transport, str, str, int, t.Callable[[float], t.Any]) -> None
        self.url = url
        self._transport = transport
        self._node_local_url = node_local_url
        self._retries = retries
        self._pause = pause
        self._is_failing = False
        self._api = None  # type: t.Optional[tuple[int, ...]]

    @property
    def requests(self):
        # type: () -> int
        """The number of requests sent, including retries."""
        return self._transport.requests

    def welcome(self):
        # type: () -> dict[str, t.Any]
        """Return the response to GET /."""
        welcome = self._parse(self._get_anonymously(""), "GET /")
        with self._parsing("GET /"):
            if "couchdb" not in welcome:
                raise ValueError("no welcome of CouchDB")
            self._api = api_version(welcome)
        return welcome

    def api(self):
        # type: () -> tuple[int, ...]
        """Return the cached API version."""
        if self._api is None:
            self.welcome()
        return self._api or ()

    def request(self, method, path, body=None):
        # type: (str, str, t.Any) -> t.Any
        """Return the JSON of a successful response."""
        response = self._send(method, self.url + path, body)
        return self._parse(response, "{0} {1}".format(method, path))

    def find(self, path):
        # type: (str) -> t.Any
        """Return the JSON at a path, or None if it does not exist."""
        try:
            return self.request("GET", path)
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return None

    def read_back(self, find_differences):
        # type: (t.Callable[[], list[str]]) -> list[str]
        """Return what still differs after a write, according to find_differences."""
        differences = find_differences()
        # A read can reach a replica before the write does.
        for _attempt in range(READ_BACK_RETRIES):
            if not differences:
                break
            self._pause(RETRY_PAUSE)
            differences = find_differences()
        return differences

    def anonymous_status(self, path):
        # type: (str) -> int
        """Return the status of a GET without credentials."""
        return int(self._send("GET", self.url + path, anonymous=True).code)

    def stream(self, path):
        # type: (str) -> t.Any
        """Return the uncompressed body as a file object."""
        response = self._send("GET", self.url + path, headers={"Accept-Encoding": "identity"}, stream=True)
        if response.code != 200:
            path_without_query = path.partition("?")[0]
            raise http_error(self.url, "GET {0}".format(path_without_query), response)
        return response.text

    def chunks(self, path):
        # type: (str) -> t.Iterator[bytes]
        """Yield the body in pieces."""
        body = self.stream(path)
        with session.request_errors(self.url, SERVER):
            chunk = body.read(CHUNK)
            while chunk:
                yield chunk
                chunk = body.read(CHUNK)

    def rows(self, path, header=None):
        # type: (str, t.Optional[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]
        """Yield the rows of a view or _all_docs response in constant memory. Its other members end up in header."""
        # CouchDB puts each row on its own line. The frame is all other lines, among them the first.
        frame = []  # type: list[bytes]
        incomplete_line = []  # type: list[bytes]
        with self._parsing("GET {0}".format(path)):
            for chunk in self.chunks(path):
                incomplete_line.append(chunk)
                if b"\n" not in chunk:
                    continue
                lines = b"".join(incomplete_line).split(b"\n")
                incomplete_line = [lines.pop()]
                for line in lines:
                    if frame and line.startswith(b"{"):
                        yield self._checked(path, json.loads(line.rstrip(b",\r")))
                    else:
                        frame.append(line)
            # The frame must be valid JSON, which exposes a truncated response.
            members = self._checked(path, json.loads(b"".join(frame + incomplete_line)))
            # A response without line breaks still has its rows.
            for row in members.pop("rows"):
                yield self._checked(path, row)
        if header is not None:
            header.update(members)

    def _checked(self, path, row):
        # type: (str, dict[str, t.Any]) -> dict[str, t.Any]
        """Return a row, or raise the error that the server reports in it after it has sent status 200."""
        if "error" in row:
            detail = json.dumps([row["error"], row.get("reason")])[:LONGEST_ERROR]
            message = "{0} failed during GET {1}: {2}".format(self.url, path, detail)
            raise FleetError(message, reason="server", http_status=500, server_error=detail)
        return row

    def _get(self, *segments):
        # type: (str) -> t.Any
        """Return the JSON at the path that these unescaped names form."""
        return self._fetch(self.url, url_path(*segments))

    def _fetch(self, base_url, path):
        # type: (str, str) -> t.Any
        """Return the JSON at a path of the clustered or the node-local port."""
        response = self._send("GET", base_url + path)
        return self._parse(response, "GET {0}".format(path), base_url)

    def _send(self, method, url, body=None, **options):
        # type: (str, str, t.Any, t.Any) -> Response
        """Return the response of any status. A GET is retried after a transient one."""
        kind = kind_of(method, url, body)
        retries_left = 0
        # After a request that ended with a transient status, retries are not expected to help.
        if method == "GET" and not self._is_failing:
            retries_left = self._retries
        response = self._transport.request(method, url, body, **options)
        while response.code in TRANSIENT and retries_left:
            # A load balancer has hung up, and the query still waits in the server.
            if response.code == GATEWAY_TIMEOUT and kind.after_hang_up == BUILDS:
                break
            retries_left -= 1
            self._pause(RETRY_PAUSE)
            response = self._transport.request(method, url, body, **options)
        self._is_failing = response.code in TRANSIENT
        return response

    def _get_anonymously(self, name):
        # type: (str) -> Response
        """GET without credentials, and with them only if the server requires them (require_valid_user)."""
        url = self.url + url_path(name)
        response = self._send("GET", url, anonymous=True)
        if response.code == 401 and self._transport.has_credentials:
            return self._send("GET", url)
        return response

    def _parse(self, response, request, base_url=None):
        # type: (Response, str, t.Optional[str]) -> t.Any
        """Return the JSON of a successful response, or raise its error. request and base_url are for the message."""
        if not 200 <= response.code < 300:
            raise http_error(base_url or self.url, request, response)
        with self._parsing(request):
            return json.loads(response.text)

    def _parsing(self, request):
        # type: (str) -> t.Any
        """Return a context that turns the errors from a malformed response into FleetError."""
        remedy = "check that host and port are those of a node of CouchDB or Cloudant Local"
        return connection.parsing(self.url, request, "JSON of CouchDB", remedy)
