# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The HTTP ports that CouchDB opens at its next start. Most of their settings take effect only then.

The prediction starts from the ports that listen now, and applies the settings of CouchDB's four HTTP servers. A socket
does not show which server owns it. So once a configured port is not open yet, every other numbered port counts as the
former one of a server that moves, except those of the Erlang runtime. Whether a port can be bound is not seen.
Listeners map a name, such as "TCP port 5984", to addresses.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import socket

from ... import _annotations as t
from ..._service.listeners import name_of
from ..._version_rules.couchdb import NODE_PROXY, PROMETHEUS

Settings = t.Dict[t.Tuple[str, str], str]

WILDCARDS = ("any", "0.0.0.0", "::")
TLS_FILES = ("cert_file", "key_file", "cacert_file")
OFF = ""
"""The address of a server that is turned off."""

# Default ports.
CLUSTERED_PORT = 5984
NODE_LOCAL_PORT = 5986
TLS_PORT = 6984
PROMETHEUS_PORT = 17986
EPMD_PORT = "4369"


Server = collections.namedtuple("Server", ["port_name", "address"])


def tls_port(settings):
    # type: (Settings) -> t.Optional[str]
    """Return the name of the TLS port, or None if TLS is off."""
    is_enabled = settings.get(("ssl", "enable")) == "true"
    has_daemon = settings.get(("daemons", "httpsd")) == "{chttpd, start_link, [https]}"
    if is_enabled or has_daemon:
        return name_of("TCP", settings.get(("ssl", "port"), TLS_PORT))
    return None


def at_next_start(listening, settings, version, erlang):
    # type: (dict[str, str], Settings, tuple[int, ...], dict[str, str]) -> dict[str, str]
    """Return the listeners, given the current ones. erlang: the arguments and variables of the Erlang runtime."""
    configured = _configured(settings, version)
    opens_new_port = any(address != OFF and name not in listening for name, address in configured.items())
    predicted = {}
    for name, address in listening.items():
        is_vacated = opens_new_port and name not in configured and _may_be_http(name, erlang)
        if not is_vacated:
            predicted[name] = address
    for name, address in configured.items():
        if address == OFF:
            predicted.pop(name, None)
        elif not _stays_on_all_addresses(address, listening.get(name, "")):
            predicted[name] = _as_the_kernel_shows(address)
    return predicted


def _configured(settings, version):
    # type: (Settings, tuple[int, ...]) -> dict[str, str]
    """Return the address of each server's port, or OFF."""

    def server(section, default_port, is_on, address_section):
        # type: (str, int, bool, str) -> Server
        port_name = name_of("TCP", settings.get((section, "port"), default_port))
        if not is_on:
            return Server(port_name, OFF)
        return Server(port_name, settings.get((address_section, "bind_address"), "any"))

    # /_node/{name}/ has replaced the node-local port, which is off by default since then.
    has_node_local = not NODE_PROXY.applies_to(version) or settings.get(("httpd", "enable")) == "true"
    has_prometheus = PROMETHEUS.applies_to(version) and settings.get(("prometheus", "additional_port")) == "true"
    has_tls = bool(tls_port(settings))
    servers = [
        server("httpd", NODE_LOCAL_PORT, has_node_local, address_section="httpd"),
        server("prometheus", PROMETHEUS_PORT, has_prometheus, address_section="prometheus"),
        server("ssl", TLS_PORT, has_tls, address_section="chttpd"),
        server("chttpd", CLUSTERED_PORT, is_on=True, address_section="chttpd"),
    ]
    # Of two servers with the same port, the one that is on counts.
    addresses = {port_name: OFF for port_name, address in servers if address == OFF}
    addresses.update((port_name, address) for port_name, address in servers if address != OFF)
    # With port 0, the kernel chooses one at the start.
    addresses.pop(name_of("TCP", 0), None)
    return addresses


def _may_be_http(name, erlang):
    # type: (str, dict[str, str]) -> bool
    """Return whether a listener has a port number that is neither for Erlang's distribution nor for epmd."""
    port = name.rpartition(" ")[2]
    if not port.isdigit():
        return False
    if _is_distribution_port(int(port), erlang):
        return False
    return port != erlang.get("environment ERL_EPMD_PORT", EPMD_PORT)


def _is_distribution_port(port, erlang):
    # type: (int, dict[str, str]) -> bool
    lowest = erlang.get("vm.args -kernel inet_dist_listen_min", "")
    highest = erlang.get("vm.args -kernel inet_dist_listen_max", "")
    if not lowest.isdigit():
        return False
    if not highest.isdigit():
        highest = lowest
    return int(lowest) <= port <= int(highest)


def _stays_on_all_addresses(configured_address, current_addresses):
    # type: (str, str) -> bool
    """Return whether a port has a wildcard address now and in its settings, however each is spelled."""
    if configured_address not in WILDCARDS:
        return False
    return any(address in WILDCARDS for address in current_addresses.split(", "))


def _as_the_kernel_shows(address):
    # type: (str) -> str
    """Return an IPv6 address in its shortest form, and "any" as 0.0.0.0."""
    try:
        return socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, address))
    except EnvironmentError:
        return address.replace("any", "0.0.0.0")
