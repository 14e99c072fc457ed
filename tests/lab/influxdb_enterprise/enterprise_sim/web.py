# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTP, as both kinds of node serve it and ask each other with it."""

from __future__ import annotations

import http.client
import json
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

SILENT = (OSError, http.client.HTTPException, ValueError)
"""What asking raises when nobody answers, or no node does."""


@dataclass(frozen=True)
class Request:
    """What a client asks."""

    method: str
    path: str
    """With its query."""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes = b""
    client: str = ""
    """The address that it comes from."""

    @property
    def page(self) -> str:
        """The path without its query."""
        return urlsplit(self.path).path

    @property
    def values(self) -> dict[str, str]:
        """Those of the query, and of a form."""
        form = self.headers.get("Content-Type", "").startswith("application/x-www-form-urlencoded")
        text = self.body.decode() if form else ""
        return dict([*parse_qsl(urlsplit(self.path).query), *parse_qsl(text)])


@dataclass(frozen=True)
class Answer:
    """What it gets."""

    status: int
    body: bytes = b""
    headers: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, found: Any, status: int = 200) -> Answer:
        """Return something as JSON."""
        return cls(status, json.dumps(found).encode(), {"Content-Type": "application/json"})


def serve(address: tuple[str, int], handle: Callable[[Request], Answer], version: str) -> ThreadingHTTPServer:
    """Answer requests in the background, each with the release in a header."""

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


def ask(address: str, request: Request, timeout: float = 1.0) -> Answer:
    """Ask a node at host:port; raises one of SILENT where nobody answers."""
    connection = http.client.HTTPConnection(address, timeout=timeout)
    try:
        connection.request(request.method, request.path, request.body, dict(request.headers))
        response = connection.getresponse()
        kept = {name: value for name, value in response.getheaders() if name in ("Content-Type", "Content-Encoding")}
        return Answer(response.status, response.read(), kept)
    finally:
        connection.close()


def told(address: str, path: str, given: Any = None) -> Any:
    """Return the JSON that a node answers; given is sent to it as JSON. Raises one of SILENT where it answers something else."""
    body = b"" if given is None else json.dumps(given).encode()
    answer = ask(address, Request("GET" if given is None else "POST", path, {}, body))
    if answer.status != 200:
        raise ValueError(f"{address}{path} answers {answer.status}: {answer.body.decode()}")
    return json.loads(answer.body)
