# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a server in a container responds at the host's published addresses, and under its names.

Only the API's port is tried, with a request that needs no login. An accepted connection is not enough, because an
engine's proxy accepts before the server does. A name is looked up in the engine's DNS from within the container's
network namespace, so no image needs a tool, and no container is started.

Nothing is contacted but the container's own addresses, those at which the host publishes it, and the engine's DNS.
It cannot see a firewall between the server and another container or host.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import socket
import time

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.start_needs import bind_error
from .._http.ready import speaks_http
from .._runtime.current import runtime
from .._runtime.engine import name_of
from . import dns, listeners
from .rule import ALERT, ANSWERS, ON

SECONDS = 2.0
SHORT_ID_LENGTH = 12
DOCKER_DNS = "127.0.0.11"
DOCKER_DEFAULT_NETWORK = "bridge"
"""It has no DNS."""
LOOPBACK_OF = {"0.0.0.0": "127.0.0.1", "::": "::1"}
"""The address at which the host reaches a port that is published on all of its addresses."""

Api = collections.namedtuple("Api", ["port", "path", "uses_tls"])
"""port is the container's. path is that of a cheap GET."""


def through_host(api, bindings):
    # type: (Api, list[t.Any]) -> dict[str, str]
    """Return by address of the host whether the API answers there. bindings: those of _runtime/published.py."""
    results = {}  # type: dict[str, str]
    for binding in bindings:
        if binding.port != "{0}/tcp".format(api.port):
            continue
        address = LOOPBACK_OF.get(binding.address, binding.address)
        name = "port {0} through the host's address {1}".format(api.port, address)
        # An address can publish the API at several ports, and each must answer.
        if results.get(name, ANSWERS) == ANSWERS:
            results[name] = _request(api, socket.socket, address, binding.host_port)
    return results


def on_networks(api, engine_name, owner):
    # type: (Api, str, dict[str, t.Any]) -> dict[str, str]
    """Return for each network whether the API answers at the container's address, and under each of its names."""
    results = {}
    for network, endpoint in (owner["NetworkSettings"].get("Networks") or {}).items():
        address = endpoint.get("IPAddress") or endpoint.get("GlobalIPv6Address")
        if not address:
            continue
        at_address = _request(api, _socket_in_container, address, api.port)
        results["port {0} on the network {1}".format(api.port, network)] = at_address
        resolver = _resolver(engine_name, owner, network)
        if not resolver:
            continue
        for name in _names(owner, endpoint):
            problem = _lookup_problem(resolver, name, network, address)
            results['the name "{0}" on the network {1}'.format(name, network)] = problem or at_address
    return results


def _names(owner, endpoint):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the names under which clients can know a container."""
    names = set(endpoint.get("Aliases") or ()).union(endpoint.get("DNSNames") or ())
    if not owner.get("IsInfra"):  # a pod has its own name as an alias
        names.add(name_of(owner))
    # Each new container has another id.
    names.discard(owner["Id"][:SHORT_ID_LENGTH])
    return sorted(names)


def _resolver(engine_name, owner, network):
    # type: (str, dict[str, t.Any], str) -> str
    """Return the address of the engine's DNS on a network, or "" if it has none."""
    if engine_name == "docker":
        return "" if network == DOCKER_DEFAULT_NETWORK else DOCKER_DNS
    endpoint = owner["NetworkSettings"]["Networks"][network]
    gateway = endpoint.get("Gateway") or endpoint.get("IPv6Gateway") or ""
    resolv_conf = procfs.read_text(owner.get("ResolvConfPath") or "")
    if gateway not in resolv_conf.split():
        return ""
    # The gateway of a macvlan network is a router, which may also be the site's resolver.
    if bind_error(gateway):
        return ""
    return str(gateway)


def _lookup_problem(resolver, name, network, address):
    # type: (str, str, str, str) -> str
    """Return why a name does not lead to the container's address on a network, or ""."""
    family = dns.family_of(address)
    try:
        addresses = dns.resolve(resolver, name, family)
        # Docker answers for the first network that has the name, unless the query names another.
        if resolver == DOCKER_DNS and addresses and address not in addresses:
            addresses = dns.resolve(resolver, name + "." + network, family)
    except EnvironmentError as error:
        return "the engine's DNS fails ({0})".format(_reason(error))
    if not addresses:
        return "does not resolve"
    if address not in addresses:
        return "resolves to another address"
    return ""


def _socket_in_container(family):
    # type: (socket.AddressFamily) -> socket.socket
    with runtime().network():
        return socket.socket(family)


def _request(api, new_socket, address, port):
    # type: (Api, t.Callable[[socket.AddressFamily], socket.socket], str, int) -> str
    """Return ANSWERS, or why the server does not. Any HTTP status is an answer, and with TLS the handshake is."""
    # An address that does not answer before the change is not required to afterwards, so one failure must not count.
    if _request_once(api, new_socket, address, port) == ANSWERS:
        return ANSWERS
    time.sleep(listeners.PAUSE)
    return _request_once(api, new_socket, address, port)


def _request_once(api, new_socket, address, port):
    # type: (Api, t.Callable[[socket.AddressFamily], socket.socket], str, int) -> str
    try:
        with contextlib.closing(new_socket(dns.family_of(address))) as connection:
            connection.settimeout(SECONDS)
            connection.connect((address, port))
            if api.uses_tls:
                has_answered = listeners.handshake_on(connection) in (ON, ALERT)
            else:
                has_answered = speaks_http(connection, api.path)
    except EnvironmentError as error:
        return "no answer ({0})".format(_reason(error))
    return ANSWERS if has_answered else "accepts the connection, but does not answer"


def _reason(error):
    # type: (EnvironmentError) -> str
    return (error.strerror or str(error)).lower()
