# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The HTTP ports that CouchDB opens at its next start. Most of their settings take effect only then."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import socket

from ..._service.listeners import name_of
from ..api.client import NODE_PROXY

try:
    from typing import Dict, Optional, Tuple  # noqa: F401 (read by type comments)

    Settings = Dict[Tuple[str, str], str]
except ImportError:  # Python 2.7 on the node has no typing
    pass

WILDCARDS = ("any", "0.0.0.0", "::")
TLS_FILES = ("cert_file", "key_file", "cacert_file")


def tls_port(settings):
    # type: (Settings) -> Optional[str]
    is_on = (
        settings.get(("ssl", "enable")) == "true"
        or settings.get(("daemons", "httpsd")) == "{chttpd, start_link, [https]}"
    )
    return name_of("TCP", settings.get(("ssl", "port"), 6984)) if is_on else None


def at_next_start(listening, settings, version, erlang):
    # type: (Dict[str, str], Settings, Tuple[int, ...], Dict[str, str]) -> Dict[str, str]
    """Return the listeners, given the current ones. erlang: the arguments and variables of the runtime, which has its own ports."""
    wanted = _configured(settings, version)
    found = {
        name: address
        for name, address in listening.items()
        if name in wanted or not _is_http(name, wanted, listening, erlang)
    }
    for name, address in wanted.items():
        if not address:
            found.pop(name, None)
        elif not (address in WILDCARDS and set(WILDCARDS).intersection(listening.get(name, "").split(", "))):
            found[name] = _as_the_kernel_shows(address)
    return found


def _configured(settings, version):
    # type: (Settings, Tuple[int, ...]) -> Dict[str, str]
    """Return the address of each port, or "" if it is turned off."""

    def server(section, port, is_on, addressed_by=None):
        # type: (str, int, bool, Optional[str]) -> Tuple[str, str]
        address = settings.get((addressed_by or section, "bind_address"), "any")
        return name_of("TCP", settings.get((section, "port"), port)), address if is_on else ""

    servers = [
        server("httpd", 5986, version < NODE_PROXY or settings.get(("httpd", "enable")) == "true"),
        server("prometheus", 17986, version >= (3, 2) and settings.get(("prometheus", "additional_port")) == "true"),
        server("ssl", 6984, bool(tls_port(settings)), "chttpd"),
        server("chttpd", 5984, True),
    ]
    return dict(one for one in sorted(servers, key=lambda one: bool(one[1])) if one[0] != name_of("TCP", 0))


def _is_http(name, wanted, listening, erlang):
    # type: (str, Dict[str, str], Dict[str, str], Dict[str, str]) -> bool
    """Return whether a port that the settings do not name is the former one of a server that moves."""
    port = name.rpartition(" ")[2]
    if not port.isdigit() or all(one in listening for one, address in wanted.items() if address):
        return False
    first, last = (erlang.get("vm.args -kernel inet_dist_listen_" + end, "") for end in ("min", "max"))
    is_distribution = first.isdigit() and int(first) <= int(port) <= int(last if last.isdigit() else first)
    return not is_distribution and port != erlang.get("environment ERL_EPMD_PORT", "4369")


def _as_the_kernel_shows(address):
    # type: (str) -> str
    try:
        return socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, address))
    except EnvironmentError:
        return address.replace("any", "0.0.0.0")
