# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Readiness probes: whether a server responds over HTTP, and with which version.

A server is ready if it answers a GET with a status of 2xx, or with 401 and a version, and if that is the expected
version. With HTTPS, its certificate must be the pinned one, or else be valid for its name. Proxies are not used, and no
credentials are sent. So a probe does not show that the server can serve its data.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import re
import socket
import ssl

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._release import number
from .._runtime.current import runtime
from .._stdlib import HTTPConnection, HTTPException, urlsplit
from . import routing
from .connection import USER_AGENT, tls_context

ProbeResult = collections.namedtuple("ProbeResult", ["status", "version", "error"])
"""status: HTTP status, 0 without a response; version: the reported version number; error: why there is no response."""

SHORTEST_PAUSE = 0.01
LONGEST_PAUSE = 0.05
PAUSE_SHARE = 0.05
"""Of the time waited so far. Polling takes CPU from the starting server."""
BODY_LIMIT = 1 << 20
"""Maximum bytes read from a body that holds the version."""
ATTEMPT_LIMIT = 5.0
DEFAULT_PORTS = {"http": 80, "https": 443}
UNAUTHORIZED = 401
STARTING = 503
HTTP_1_0 = 10
"""As http.client numbers the versions of the protocol."""
FINGERPRINT = "sha256:"
"""Precedes the digest of a certificate, which can be pinned in place of a file."""
PEM = re.compile("-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)


def extract_version(text):
    # type: (t.Optional[str]) -> str
    """Extract 1.4.3 from "v1.4.3", "CouchDB/1.4.3 (Erlang OTP/25)" or "InfluxDB v1.4.3 (git: 0a1b2c3) (leveldb: 1.15)".

    For InfluxDB Enterprise, which reports two versions, return the Enterprise version.
    """
    text = text or ""
    # A comma ends the version, because InfluxDB 2.1 sends its header twice.
    match = re.search(r"(?:^|[\s/])v?(\d+(?:\.\d+)+[^\s(),]*)", text)
    version = match.group(1) if match else text
    return number(version).strip()


def describe(response):
    # type: (ProbeResult) -> str
    """Describe a probe's result for a message."""
    if response.error:
        return "no response ({0})".format(response.error)
    return "status {0}, version {1}".format(response.status, response.version or "not given")


def json_field(body, field):
    # type: (bytes, str) -> str
    """Return the string at a path of keys in a JSON object, or ""."""
    try:
        value = json.loads(body.decode("utf-8"))
        for name in field.split("."):
            value = value[name]
    except (ValueError, KeyError, TypeError):
        return ""
    return to_native(value) if isinstance(value, type(u"")) else ""


def _send_get(connection, target):
    # type: (HTTPConnection, str) -> t.Any
    """Send a GET without credentials, and return the response. Raises HTTPException if the peer does not speak HTTP."""
    connection.request("GET", target, headers={"Connection": "close", "User-Agent": USER_AGENT})
    response = connection.getresponse()
    if response.version < HTTP_1_0:  # Python 2.7 accepts any text as an HTTP 0.9 response
        raise HTTPException("not an HTTP response")
    return response


def speaks_http(connected, target):
    # type: (socket.socket, str) -> bool
    """Return whether the peer of a socket responds to a GET, with any status. Raises EnvironmentError."""
    connection = HTTPConnection("localhost")  # only for the header Host
    connection.sock = connected
    try:
        _send_get(connection, target).close()
    except HTTPException:
        return False
    return True


class Probe(object):
    """Probes one URL. version "" accepts any version; certificate: the server's own, as a PEM file or fingerprint().

    field: dotted path of the version in a JSON body. Without it, and with status 401, the header is used.
    header "" is for a server that reports no version. Status 401 then shows that it is up.
    """

    def __init__(
        self, url, version="", header="X-Influxdb-Version", field=None, certificate=None, ca_path=None, timeout=600.0
    ):
        # type: (str, str, str, t.Optional[str], t.Optional[str], t.Optional[str], float) -> None
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise FleetError("{0!r} is not a valid URL".format(url), "http://HOST:PORT/PATH or https://HOST:PORT/PATH")
        self.url = url
        self.version = extract_version(version)
        self.timeout = timeout
        self.host = parts.hostname
        self.port = parts.port or DEFAULT_PORTS[parts.scheme]
        self.saw_other_certificate = False
        self._header = header
        self._field = field
        self._certificate = certificate
        self._ca_path = ca_path
        self._tls = parts.scheme == "https"
        self._target = parts.path or "/"
        if parts.query:
            self._target += "?" + parts.query
        self._addresses = []  # type: list[tuple[t.Any, ...]]

    def passes(self, response):
        # type: (ProbeResult) -> bool
        """Return whether a response shows that the expected version is ready."""
        if self.version and response.version != self.version:
            return False
        if response.status == UNAUTHORIZED:  # InfluxDB with ping-auth-enabled still reports its version
            return response.version != "" or not self._header
        return 200 <= response.status < 300

    def request(self, limit=ATTEMPT_LIMIT):
        # type: (float) -> ProbeResult
        """Send one GET. Errors are returned, not raised."""
        try:
            connection = self.connection(limit)
            try:
                return self._get(connection)
            finally:
                connection.close()
        except (EnvironmentError, HTTPException, ValueError) as error:
            return ProbeResult(0, "", "{0}".format(error) or type(error).__name__)

    def connection(self, limit):
        # type: (float) -> HTTPConnection
        """Open a connection to the server, with its certificate verified. limit: seconds to wait for each step."""
        connection = HTTPConnection(self.host, self.port, timeout=limit)
        connection.sock = self._connect(limit)
        return connection

    def _get(self, connection):
        # type: (HTTPConnection) -> ProbeResult
        response = _send_get(connection, self._target)
        if self._field and response.status != UNAUTHORIZED:
            reported = json_field(response.read(BODY_LIMIT), self._field)
        else:
            reported = response.getheader(self._header) or ""
        return ProbeResult(response.status, extract_version(reported), "")

    def _connect(self, limit):
        # type: (float) -> t.Any
        """Connect to the first address that accepts. The name is resolved once."""
        if routing.current():
            # A probe has no login, and measures what clients see.
            routed = routing.connect(self.host, self.port, limit, needs_privacy=False)
            return self._secured(routed) if self._tls else routed
        if not self._addresses:
            self._addresses = socket.getaddrinfo(self.host, self.port, 0, socket.SOCK_STREAM)
        problem = None  # type: t.Optional[EnvironmentError]
        for family, kind, protocol, _name, address in self._addresses:
            with runtime().network():
                connected = socket.socket(family, kind, protocol)
            try:
                connected.settimeout(limit)
                connected.connect(address)
                return self._secured(connected) if self._tls else connected
            except EnvironmentError as error:
                connected.close()
                problem = error
        raise problem or socket.error("{0} has no address".format(self.host))

    def _secured(self, connected):
        # type: (t.Any) -> t.Any
        """Return the socket after a TLS handshake in which the server's certificate was verified."""
        if not self._certificate:
            return tls_context(True, self._ca_path).wrap_socket(connected, server_hostname=self.host)
        # The certificate is pinned, so no CA is involved.
        secured = unverified_tls(connected, self.host)
        if fingerprint(secured.getpeercert(True)) != _pinned(self._certificate):
            secured.close()
            self.saw_other_certificate = True
            raise IOError("the server's certificate is not the one in {0}".format(self._certificate))
        return secured


def unverified_tls(connected, host):
    # type: (t.Any, str) -> t.Any
    """Return the socket after a TLS handshake. The caller must check the server's identity."""
    context = tls_context(False)
    if context:
        return context.wrap_socket(connected, server_hostname=host)
    return ssl.wrap_socket(connected)  # before Python 2.7.9


def fingerprint(der):
    # type: (bytes) -> str
    return FINGERPRINT + hashlib.sha256(der).hexdigest()


def _pinned(certificate):
    # type: (str) -> str
    if certificate.startswith(FINGERPRINT):
        return certificate
    return fingerprint(own_certificate(certificate))


def own_certificate(path):
    # type: (str) -> bytes
    """Return the first certificate of a PEM file, which may also contain the key and intermediates."""
    match = PEM.search(procfs.read(path))
    if not match:
        raise IOError("there is no certificate in {0}".format(path))
    return ssl.PEM_cert_to_DER_cert(match.group(0))


def wait_ready(probe, clock, sleep, failing, advanced):
    # type: (Probe, t.Callable[[], float], t.Callable[[float], t.Any], t.Callable[[], str], t.Callable[[], bool]) -> None
    """Poll until the probe passes, or raise FleetError.

    failing() returns a reason to give up early, or "". The timeout restarts if advanced() is true. The probe runs once
    more before giving up, so a slow or restarted service that responds is ready.
    """
    begun = clock()
    deadline = begun + probe.timeout
    reason = ""
    while True:
        response = probe.request()
        if probe.passes(response):
            return
        if reason:
            raise FleetError("{0}: {1}".format(_not_ready(probe), reason))
        reason = failing()
        if advanced():
            deadline = clock() + probe.timeout
        if not reason and clock() >= deadline:
            reason = "not ready after {0:.0f} seconds without progress, last response from {1}: {2}".format(
                probe.timeout, probe.url, describe(response)
            )
        if not reason:
            pause = max(SHORTEST_PAUSE, PAUSE_SHARE * (clock() - begun))
            sleep(min(pause, LONGEST_PAUSE))


def _not_ready(probe):
    # type: (Probe) -> str
    return "version {0} did not come up".format(probe.version) if probe.version else "the server did not come up"
