# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends an HTTP request on loopback and decodes the response, without any code of the collection."""

from __future__ import annotations

import base64
import csv
import gzip
import hashlib
import hmac
import http.client
import io
import json
import re
from collections.abc import Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote

HOST = "127.0.0.1"
TIMEOUT = 60
NO_RESPONSE = 0
"""The status of a request whose connection the server closed."""
COMPARED_HEADERS = (
    "access-control-allow-origin",
    "cache-control",
    "content-encoding",
    "content-type",
    "etag",
    "location",
    "set-cookie",
    "www-authenticate",
)
"""Those that change what a client does. The others carry versions, request ids and times."""
PLACEHOLDER = re.compile(r"__([A-Z]+)__")
"""Such as __OWN__. It passes unchanged through URL encoding, JSON and line protocol."""


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    body: str | bytes = ""
    headers: Mapping[str, str] = field(default_factory=dict)
    compressed: bool = False
    """Whether the body is sent with gzip."""
    streamed: bool = False
    """Whether the body is sent in chunks, without a length."""

    def filled(self, values: Mapping[str, str]) -> Request:
        """Return the request with values in place of its placeholders."""

        def fill(text: str) -> str:
            return PLACEHOLDER.sub(lambda match: values[match[1]], text)

        target = PLACEHOLDER.sub(lambda match: quote(values[match[1]], safe=""), self.target)
        body = fill(self.body) if isinstance(self.body, str) else self.body
        headers = {name: fill(value) for name, value in self.headers.items()}
        return replace(self, target=target, body=body, headers=headers)

    def with_headers(self, headers: Mapping[str, str]) -> Request:
        """Return the request with further headers. Its own take precedence."""
        return replace(self, headers={**headers, **self.headers})

    def __str__(self) -> str:
        return f"{self.method} {self.target}" + (f" {self.body[:200]!r}" if self.body else "")


@dataclass(frozen=True)
class Response:
    status: int
    headers: Mapping[str, str]
    body: Any


def basic(user: str, password: str) -> dict[str, str]:
    """Return the header for basic authentication."""
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def bearer(secret: str, **claims: object) -> dict[str, str]:
    """Return the header for a JSON web token that is signed with HS256."""

    def encode(content: bytes) -> str:
        return base64.urlsafe_b64encode(content).decode().rstrip("=")

    signed = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
    signature = hmac.digest(secret.encode(), signed.encode(), hashlib.sha256)
    return {"Authorization": f"Bearer {signed}.{encode(signature)}"}


def json_request(method: str, target: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Request:
    """Return a request of a JSON API. A text is sent as it is, so that it can be invalid."""
    if body is not None and not isinstance(body, str):
        body = json.dumps(body)
    return Request(method, target, body or "", {"Content-Type": "application/json", **(headers or {})})


def send(port: int, request: Request) -> Response:
    """Send a request on a new connection. Redirects are not followed."""
    headers = dict(request.headers)
    body = request.body.encode() if isinstance(request.body, str) else request.body
    if request.compressed:
        body = gzip.compress(body)
        headers["Content-Encoding"] = "gzip"
    with closing(http.client.HTTPConnection(HOST, port, timeout=TIMEOUT)) as connection:
        # Outside the try: a server that has died must end the run, and not count as a difference.
        connection.connect()
        # A server may refuse a request and close before it has read the body. Its response can still be read.
        with suppress(ConnectionError):
            connection.request(request.method, request.target, iter([body]) if request.streamed else body, headers)
        try:
            response = connection.getresponse()
            content = response.read()
        except (http.client.HTTPException, ConnectionError):
            return Response(NO_RESPONSE, {}, "")
    received = {name: response.headers[name] for name in COMPARED_HEADERS if name in response.headers}
    if content and received.get("content-encoding") == "gzip":
        content = gzip.decompress(content)
    return Response(response.status, received, decode(content, received.get("content-type", "")))


def decode(content: bytes, content_type: str) -> Any:
    """Return a body as data. Several documents in a row, as in a chunked response, become {"chunks": [...]}."""
    if "msgpack" in content_type:
        return _single_or_chunks(_msgpack_documents(content))
    text = content.decode(errors="backslashreplace")
    if "csv" in content_type:
        return list(csv.reader(io.StringIO(text)))
    try:
        return _single_or_chunks(_json_documents(text))
    except ValueError:
        return text


def _single_or_chunks(documents: list[Any]) -> Any:
    if not documents:
        return ""
    return documents[0] if len(documents) == 1 else {"chunks": documents}


def _json_documents(text: str) -> list[Any]:
    documents = []
    decoder = json.JSONDecoder()
    while text := text.lstrip():
        document, end = decoder.raw_decode(text)
        documents.append(document)
        text = text[end:]
    return documents


def _msgpack_documents(content: bytes) -> list[Any]:
    import msgpack  # only the environment that runs the servers has it

    def extension(code: int, data: bytes) -> str:
        return f"extension {code}: {data.hex()}"

    return list(msgpack.Unpacker(io.BytesIO(content), ext_hook=extension))
