# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP server and client of meta and data nodes."""

from __future__ import annotations

import http.client
import json
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

REQUEST_ERRORS = (OSError, http.client.HTTPException, ValueError)
"""The exceptions raised for a missing or invalid response."""


@dataclass(frozen=True)
class Request:
    """An HTTP request."""

    method: str
    path: str
    """Includes the query string."""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes = b""
    client: str = ""
    """The client's address."""

    @property
    def page(self) -> str:
        """The path without its query."""
        return urlsplit(self.path).path

    @property
    def values(self) -> dict[str, str]:
        """The query and form parameters."""
        form = self.headers.get("Content-Type", "").startswith("application/x-www-form-urlencoded")
        text = self.body.decode() if form else ""
        return dict([*parse_qsl(urlsplit(self.path).query), *parse_qsl(text)])


@dataclass(frozen=True)
class Response:
    """An HTTP response."""

    status: int
    body: bytes = b""
    headers: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, found: Any, status: int = 200) -> Response:
        """Return a JSON response."""
        return cls(status, json.dumps(found).encode(), {"Content-Type": "application/json"})


def serve(address: tuple[str, int], handle: Callable[[Request], Response], version: str) -> ThreadingHTTPServer:
    """Serve requests in the background, adding a version header."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self) -> None:
            length = int(self.headers.get("Content-Length") or 0)
            headers, client = dict(self.headers.items()), self.client_address[0]
            request = Request(self.command, self.path, headers, self.rfile.read(length), client)
            found = handle(request)
            self.send_response(found.status)
            for name, value in {**found.headers, **({"X-Influxdb-Version": version} if version else {})}.items():
                self.send_header(name, value)
            if found.status != 204:
                self.send_header("Content-Length", str(len(found.body)))
            self.end_headers()
            if found.status != 204 and self.command != "HEAD":
                self.wfile.write(found.body)

        do_GET = do_POST = do_HEAD = answer

        def log_message(self, *_arguments: object) -> None:
            pass

    server = ThreadingHTTPServer(address, Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def send_request(address: str, request: Request, timeout: float = 1.0) -> Response:
    """Send a request to host:port. Raise one of REQUEST_ERRORS if there is no response."""
    connection = http.client.HTTPConnection(address, timeout=timeout)
    try:
        connection.request(request.method, request.path, request.body, dict(request.headers))
        response = connection.getresponse()
        kept = {name: value for name, value in response.getheaders() if name in ("Content-Type", "Content-Encoding")}
        return Response(response.status, response.read(), kept)
    finally:
        connection.close()


def request_json(address: str, path: str, given: Any = None, timeout: float = 1.0) -> Any:
    """Send `given` as JSON and return the decoded response. Raise one of REQUEST_ERRORS for any other response."""
    body = b"" if given is None else json.dumps(given).encode()
    answer = send_request(address, Request("GET" if given is None else "POST", path, {}, body), timeout)
    if answer.status != 200:
        raise ValueError(f"{address}{path} answers {answer.status}: {answer.body.decode()}")
    return json.loads(answer.body)
