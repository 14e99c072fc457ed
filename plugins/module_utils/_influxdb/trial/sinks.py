# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Destinations on loopback for the subscriptions of a test server. They record what arrives."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import socket
import ssl

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import run_command
from ..._runtime.current import runtime
from ..._stdlib import BaseHTTPRequestHandler

LOOPBACK = "127.0.0.1"
TIMEOUT = 5
BACKLOG = 16
MAX_BYTES = 1 << 16
OPENSSL_CONFIG = u"""[req]
distinguished_name = subject
x509_extensions = extensions
prompt = no
[subject]
CN = dbfleet trial
[extensions]
basicConstraints = critical,CA:true
subjectAltName = IP:127.0.0.1
"""

KeyPair = collections.namedtuple("KeyPair", ["certificate", "key"])
Request = collections.namedtuple("Request", ["path", "authorization"])


def make_key_pair(directory):
    # type: (str) -> KeyPair
    """Return the files of a self-signed certificate for loopback. Raises FleetError."""
    config = os.path.join(directory, "sink.cnf")
    pair = KeyPair(os.path.join(directory, "sink.crt"), os.path.join(directory, "sink.key"))
    with io.open(config, "w", encoding="ascii") as stream:
        stream.write(OPENSSL_CONFIG)
    argv = ["openssl", "req", "-x509", "-sha256", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-config", config]
    if run_command(argv + ["-out", pair.certificate, "-keyout", pair.key]).rc:
        raise FleetError("openssl is missing on the node, or cannot create a certificate")
    return pair


class Sink(object):
    """A listener on a free port, for the scheme "udp", "http" or "https". Call receive() when it is readable.

    lines: the points so far. requests: those that brought them.
    """

    def __init__(self, scheme, key_pair=None):
        # type: (str, t.Optional[KeyPair]) -> None
        self.lines = set()  # type: set[bytes]
        self.requests = set()  # type: set[Request]
        self._scheme = scheme
        self._key_pair = key_pair
        socket_type = socket.SOCK_DGRAM if scheme == "udp" else socket.SOCK_STREAM
        with runtime().network():
            self._socket = socket.socket(socket.AF_INET, socket_type)
        self._socket.settimeout(TIMEOUT)
        self._socket.bind((LOOPBACK, 0))
        if scheme != "udp":
            self._socket.listen(BACKLOG)
        self.address = "{0}:{1}".format(*self._socket.getsockname())

    def fileno(self):
        # type: () -> int
        return self._socket.fileno()

    def close(self):
        # type: () -> None
        self._socket.close()

    def receive(self):
        # type: () -> None
        """Record one datagram or one request."""
        try:
            if self._scheme == "udp":
                self.lines.update(self._socket.recv(MAX_BYTES).splitlines())
            else:
                self._serve()
        except (EnvironmentError, ValueError):
            pass  # a failed handshake or a broken request delivers nothing, which is the result

    def _serve(self):
        # type: () -> None
        connection, client = self._socket.accept()
        try:
            connection.settimeout(TIMEOUT)
            if self._scheme == "https" and self._key_pair:
                connection = _secured(connection, self._key_pair)
            _Handler(connection, client, self)  # type: ignore[arg-type]  # it only keeps its server
        finally:
            connection.close()


def _secured(connection, pair):
    # type: (t.Any, KeyPair) -> t.Any
    """Return the server's side of TLS on a connection."""
    if not hasattr(ssl, "SSLContext"):  # before Python 2.7.9
        wrap_socket = getattr(ssl, "wrap_socket")  # noqa: B009 (gone in Python 3.12)
        return wrap_socket(connection, pair.key, pair.certificate, True)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(pair.certificate, pair.key)
    return context.wrap_socket(connection, server_side=True)


class _Handler(BaseHTTPRequestHandler):
    """Answers one write, and records it in the Sink that it gets as its server."""

    server = None  # type: t.Any

    def do_POST(self):
        # type: () -> None
        self.server.lines.update(self._body().splitlines())
        self.server.requests.add(Request(self.path, self.headers.get("Authorization") or ""))
        self.send_response(204)
        self.end_headers()

    def _body(self):
        # type: () -> bytes
        if self.headers.get("Transfer-Encoding") != "chunked":
            length = int(self.headers.get("Content-Length") or 0)
            return self.rfile.read(min(MAX_BYTES, length))
        body = b""
        while len(body) < MAX_BYTES:
            size = int(self.rfile.readline().strip(), 16)
            body += self.rfile.read(size + 2)[:size]  # each chunk ends with a line break
            if not size:
                break
        return body

    def log_message(self, *_arguments):  # pylint: disable=arguments-differ
        # type: (*t.Any) -> None
        """Log nothing: the supervisor's log is for tracebacks."""
