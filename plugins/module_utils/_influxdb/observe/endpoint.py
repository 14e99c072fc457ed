# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the HTTP API of a running server whose configuration has another port, scheme or certificate by now.

Only sockets that /proc lists for the server's own processes are contacted, and no credentials are sent. The certificate
that such a socket presents is therefore the server's. It is pinned for the run's requests on the node.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import socket

from ... import _annotations as t  # noqa: F401
from ..._http.ready import Probe, fingerprint, unverified_tls
from ..._runtime.current import runtime
from ..._service import listeners

SECONDS = 3.0
RPC_PORTS = (8088, 8089)
"""The default ports of other protocols, which would log a request as an error. They are tried last."""
PLAIN_REQUEST_TO_TLS = 400


def url_of(http):
    # type: (dict[str, t.Any]) -> str
    return "{0}://{1}".format("https" if http["https"] else "http", http["address"])


def running_http(processes, configured):
    # type: (list[dict[str, t.Any]], dict[str, t.Any]) -> dict[str, t.Any]
    """Return host, port, address, https and certificate of the API, or {} if it is as configured or does not respond.

    processes: those of node_info. configured: the same keys, from the configuration.
    """
    sockets = set()  # type: set[listeners.Socket]
    for process in processes:
        if process["service"]:
            sockets.update(own for own in listeners.sockets_of(process["pid"]) if own.protocol == "TCP")
    is_port_open = any(own.port == configured["port"] for own in sockets)
    if is_port_open and _is_api(configured, configured):
        return {}

    def likelihood(own):
        # type: (listeners.Socket) -> tuple[t.Any, ...]
        return own.port != configured["port"], own.port in RPC_PORTS, own

    for own in sorted(sockets, key=likelihood):
        for uses_https in (configured["https"], not configured["https"]):
            candidate = _endpoint(_host_of(own, configured["host"]), own.port, uses_https)
            if candidate and _is_api(candidate, configured):
                return candidate
    return {}


def _host_of(own, configured_host):
    # type: (listeners.Socket, str) -> str
    """Return how to reach a socket. The configured name is kept if it fits, because a certificate may need it."""
    if own.address in ("0.0.0.0", "::"):
        return "127.0.0.1"
    try:
        addresses = [entry[4][0] for entry in socket.getaddrinfo(configured_host, own.port)]
    except EnvironmentError:
        addresses = []
    return configured_host if set(addresses) == {own.address} else str(own.address)


def _endpoint(host, port, uses_https):
    # type: (str, int, bool) -> dict[str, t.Any]
    """Describe a port for a client, or return {} if it is to use HTTPS and does not."""
    address = "[{0}]:{1}" if ":" in host else "{0}:{1}"
    http = {"host": host, "port": port, "address": address.format(host, port), "https": uses_https, "certificate": ""}
    if not uses_https:
        return http
    try:
        with runtime().network():
            connected = socket.create_connection((host, port), SECONDS)
        with contextlib.closing(connected), contextlib.closing(unverified_tls(connected, host)) as secured:
            return dict(http, certificate=fingerprint(secured.getpeercert(True)))
    except EnvironmentError:
        return {}


def _is_api(http, configured):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    response = Probe(url_of(http) + "/ping", certificate=http["certificate"] or None).request(SECONDS)
    if http["port"] == configured["port"]:  # a meta node of InfluxDB Enterprise has no /ping
        return response.status not in (0, PLAIN_REQUEST_TO_TLS)
    return bool(response.version)
