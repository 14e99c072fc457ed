# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize a replication whose login failed only because the node was starting.

A node without peers cannot read its users in maintenance mode. A job that logs in then gets 401, and the scheduler
shows that error for the minutes until its next attempt. The error is outdated if it names this server, and this server
now admits the job's users. An administrator can log in even in maintenance mode, so an error that names one stands.

A password goes only to the server that it is meant for, once for each endpoint, and no other server is contacted. So an
endpoint that reaches this server through a proxy is not recognized, and its error stands.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import contextlib
import re
import socket

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._runtime.current import runtime
from ..._service.rule import is_loopback
from ..api.client import connect_locally

try:
    from typing import Any, Dict, Iterable, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

URL = re.compile(
    r"(?P<scheme>https?)://(?:(?P<login>[^/\s]*)@)?(?P<host>\[[^]]+\]|[^:/\s]+)(?::(?P<port>\d+))?(?P<path>/[^\s?]*)"
)
DEFAULT_PORTS = {"http": 80, "https": 443}
WILDCARDS = ("0.0.0.0", "::")

Server = collections.namedtuple("Server", ["host", "port"])
Login = collections.namedtuple("Login", ["user", "password"])
Endpoint = collections.namedtuple("Endpoint", ["server", "path", "user", "password"])
"""The source or the target of a job."""


class JobLogins(object):
    """address: the options of connect_locally for this server. sockets: those on which it listens."""

    def __init__(self, address, sockets, administrators):
        # type: (Dict[str, Any], Iterable[Any], Iterable[str]) -> None
        self._address = address
        self._sockets = list(sockets)
        self._administrators = set(administrators)
        self._admitted = {}  # type: Dict[Endpoint, bool]

    def is_outdated(self, error, document):
        # type: (str, Dict[str, Any]) -> bool
        """Return whether the scheduler's error for a document is about a login to this server that works now."""
        url_in_error = URL.search(error)
        if not url_in_error:
            return False
        server = _server(url_in_error)
        endpoints = [_endpoint(document.get("source")), _endpoint(document.get("target"))]
        user_endpoints = []
        for endpoint in endpoints:
            if not endpoint or endpoint.server != server:
                continue
            if endpoint.user not in self._administrators:
                user_endpoints.append(endpoint)
            elif _is_named(endpoint, error):  # administrators can log in even in maintenance mode
                return False
        if not user_endpoints or not self._is_this_server(server):
            return False
        return all(self._admits(endpoint) for endpoint in user_endpoints)

    def _is_this_server(self, server):
        # type: (Server) -> bool
        """Return whether a host and port resolve to a socket on which this server listens."""
        bound_addresses = set()
        for listener in self._sockets:
            if listener.protocol == "TCP" and listener.port == server.port:
                bound_addresses.add(listener.address)
        if not bound_addresses:
            return False
        has_wildcard = any(address in WILDCARDS for address in bound_addresses)
        try:
            for family, _kind, _protocol, _name, socket_address in socket.getaddrinfo(server.host, server.port):
                ip_address = socket_address[0]
                if ip_address in bound_addresses:
                    return True
                if has_wildcard and _is_local(family, socket_address):
                    return True
        except (EnvironmentError, UnicodeError):
            pass
        return False

    def _admits(self, endpoint):
        # type: (Endpoint) -> bool
        """Return whether an endpoint's login opens its database."""
        # Each is tried once, because failures count toward a lockout.
        if endpoint not in self._admitted:
            client = connect_locally(dict(self._address, username=endpoint.user, password=endpoint.password))
            try:
                client.request("GET", endpoint.path)
                self._admitted[endpoint] = True
            except FleetError:
                self._admitted[endpoint] = False
        return self._admitted[endpoint]


def _is_named(endpoint, error):
    # type: (Endpoint, str) -> bool
    """Return whether an error is about an endpoint."""
    # A refused session names its user, and a refused request names its database.
    if "session_request" in error:
        return '"{0}"'.format(endpoint.user) in error
    return endpoint.path.rstrip("/") + "/" in error


def _is_local(family, socket_address):
    # type: (int, Any) -> bool
    """Return whether a socket address is on the server's host."""
    ip_address = socket_address[0]
    if is_loopback(ip_address):
        return True
    try:
        with runtime().network(), contextlib.closing(socket.socket(family, socket.SOCK_DGRAM)) as probe:
            # Connecting a UDP socket selects a route, and sends nothing.
            probe.connect(socket_address)
            source_address = probe.getsockname()[0]
            return source_address == ip_address
    except EnvironmentError:  # there is no route
        return False


def _server(url):
    # type: (Any) -> Server
    """Return the server in a match of URL."""
    host = url.group("host").strip("[]").lower()
    port = url.group("port") or DEFAULT_PORTS[url.group("scheme")]
    return Server(host, int(port))


def _endpoint(definition):
    # type: (Any) -> Optional[Endpoint]
    """Return a document's source or target, or None if it has no URL or no password."""
    if not isinstance(definition, dict):
        definition = {"url": definition}
    url = URL.match(to_native(definition.get("url") or ""))
    if not url:
        return None
    login = _login(definition, url.group("login"))
    if not login:
        return None
    return Endpoint(_server(url), url.group("path"), login.user, login.password)


def _login(definition, in_url):
    # type: (Dict[str, Any], Optional[str]) -> Optional[Login]
    """Return the login that the replicator uses, or None. It prefers auth, then the URL, and then a header."""
    auth = definition.get("auth") or {}
    basic = auth.get("basic") or {}
    if basic.get("username"):
        return Login(to_native(basic["username"]), to_native(basic.get("password", "")))
    # The replicator does not decode the credentials in a URL.
    credentials = in_url or _in_header(definition.get("headers") or {})
    if not credentials:
        return None
    user, _colon, password = credentials.partition(":")
    return Login(user, password)


def _in_header(headers):
    # type: (Dict[str, str]) -> str
    """Return USER:PASSWORD from a header for basic authentication, or ""."""
    for name, value in headers.items():
        if name.lower() == "authorization" and value.startswith("Basic "):
            try:
                return str(to_native(base64.b64decode(value[len("Basic ") :])))
            except (ValueError, TypeError):
                return ""
    return ""
