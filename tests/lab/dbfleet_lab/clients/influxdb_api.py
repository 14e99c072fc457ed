# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal InfluxDB client that needs only the standard library."""

from __future__ import annotations

import base64
import http.client
import json
import ssl
import time
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from dbfleet_lab.shell import PATIENCE, LabError

PORT = 8086
TIMEOUT = 60


class Unsupported(LabError):
    """InfluxDB 2 does not implement a statement."""


def tls_context(ca: Path) -> ssl.SSLContext:
    """Verify as curl does. From 3.13, Python would also refuse a CA without the key usage extension."""
    context = ssl.create_default_context(cafile=ca)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


@dataclass
class Influx:
    """A client with one connection to one server."""

    address: str
    credentials: tuple[str, str] | None = None
    ca: Path | None = None
    port: int = PORT
    token: str = ""
    """For InfluxDB 2. If there are credentials too, a 401 switches to the other, so the client outlives an upgrade."""
    _uses_token: bool = field(init=False, repr=False)
    _connection: http.client.HTTPConnection = field(init=False, repr=False)

    def __post_init__(self) -> None:
        self._uses_token = bool(self.token) and not self.credentials
        if self.ca:
            context = tls_context(self.ca)
            self._connection = http.client.HTTPSConnection(self.address, self.port, timeout=TIMEOUT, context=context)
        else:
            self._connection = http.client.HTTPConnection(self.address, self.port, timeout=TIMEOUT)

    def connect(self, timeout: float) -> None:
        """Open the connection within this time. Requests keep their own timeout."""
        self._connection.timeout = timeout
        try:
            self._connection.connect()
        finally:
            self._connection.timeout = TIMEOUT
        self._connection.sock.settimeout(TIMEOUT)

    def close(self) -> None:
        """Close the connection; the next request opens a new one."""
        self._connection.close()

    def wait(self, limit: float = PATIENCE) -> str:
        """Wait until /ping responds and return the version."""
        deadline = time.monotonic() + limit
        while True:
            try:
                return self.request("GET", "/ping", {}).headers["X-Influxdb-Version"]
            except (OSError, http.client.HTTPException) as error:
                self._connection.close()
                if time.monotonic() > deadline:
                    raise LabError(
                        f"influxd on {self.address} does not respond to /ping after {limit:.0f} s: {error}"
                    ) from error
                time.sleep(0.1)

    def query(self, statement: str, tolerate: str | None = None, **parameters: str) -> list[dict[str, Any]]:
        """Run one InfluxQL statement. An error that contains `tolerate` counts as an empty result.

        Uses GET, the only method accepted before 0.13, and chunked responses, because older versions truncate others at
        10,000 rows.
        """
        found: list[dict[str, Any]] = []
        for piece in chunks(self.request("GET", "/query", {"q": statement, "chunked": "true", **parameters}).body):
            result = piece["results"][0] if "results" in piece else piece
            if error := result.get("error") or result.get("message"):
                if tolerate and tolerate in error:
                    return []
                kind = Unsupported if error.startswith("not implemented") else LabError
                raise kind(f"influxd on {self.address} refused {statement!r}: {error}")
            found += result.get("series", [])
        return found

    def write(self, database: str, policy: str, lines: Iterable[str]) -> None:
        """Write points given in line protocol."""
        target = {"db": database, "rp": policy, "precision": "ns"}
        response = self.request("POST", "/write", target, "\n".join(lines).encode())
        if response.status != 204:
            raise LabError(
                f"influxd on {self.address} refused points for {database!r}: {response.status} {response.body}"
            )

    def request(self, method: str, path: str, parameters: Mapping[str, str], body: bytes = b"") -> Response:
        """Send a request and return its response, whatever the status."""
        response = self._send(method, path, parameters, body)
        if response.status == 401 and self.token and self.credentials:
            self._uses_token = not self._uses_token
            return self._send(method, path, parameters, body)
        return response

    def _send(self, method: str, path: str, parameters: Mapping[str, str], body: bytes) -> Response:
        headers = {}
        if self._uses_token:
            headers["Authorization"] = f"Token {self.token}"
        elif self.credentials:
            headers["Authorization"] = "Basic " + base64.b64encode(":".join(self.credentials).encode()).decode()
        self._connection.request(method, f"{path}?{urlencode(parameters)}", body, headers)
        answer = self._connection.getresponse()
        return Response(answer.status, answer.headers, answer.read().decode())


@dataclass(frozen=True)
class Response:
    """A complete HTTP response."""

    status: int
    headers: http.client.HTTPMessage
    body: str


def chunks(body: str) -> Iterator[dict[str, Any]]:
    """Split a response into chunks. Before 0.12 they have no separator."""
    decoder = json.JSONDecoder()
    while body:
        piece, end = decoder.raw_decode(body)
        yield piece
        body = body[end:].lstrip()
