# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the tasks whose destination a later version refuses when hardening-enabled is set.

Trying the destination would send to it, so the addresses are compared with the ranges that Flux 0.200 (InfluxDB 2.9)
has added to the private ones. Only URLs that stand in a script are seen, and only hosts that can be resolved now.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import re
import socket

from ... import _annotations as t  # noqa: F401
from ..._runtime.current import runtime

ADDED_RANGES = (
    "0.0.0.0/8",
    "100.64.0.0/10",
    "192.0.0.0/24",
    "192.0.2.0/24",
    "192.88.99.2/32",
    "198.18.0.0/15",
    "198.51.100.0/24",
    "203.0.113.0/24",
    "240.0.0.0/4",
    "::/128",
    "64:ff9b:1::/48",
    "100::/64",
    "100:0:0:1::/64",
    "2001::/23",
    "2001:db8::/32",
    "2002::/16",
    "3fff::/20",
    "5f00::/16",
)
"""The special-purpose ranges in IANA's registries that are not globally reachable, and were not refused before."""
URL_HOST = re.compile(r'"[a-z][a-z0-9+]*://(?:[^/@"\s]*@)?(?:\[([0-9A-Fa-f:.]+)\]|([\w.-]+))')


def resolve(host):
    # type: (str) -> list[str]
    """Return the addresses that a host has in the server's network, or none if it cannot be resolved."""
    try:
        with runtime().network():
            entries = socket.getaddrinfo(host, None)
    except (EnvironmentError, UnicodeError):
        return []
    return [str(socket_address[0]) for _address_family, _type, _protocol, _name, socket_address in entries]


def refusal(flux, addresses_of=resolve):
    # type: (str, t.Callable[[str], list[str]]) -> str
    """Return why the stricter version refuses a destination of a script, or ""."""
    without_comments = re.sub(r"(?m)^\s*//.*$", "", flux)
    for address_v6, name in URL_HOST.findall(without_comments):
        host = address_v6 or name
        for address in addresses_of(host):
            for network in ADDED_RANGES:
                if _contains(network, address):
                    return "hardening-enabled refuses {0}, which is in {1}".format(host, network)
    return ""


def _contains(network, address):
    # type: (str, str) -> bool
    base, _slash, length = network.partition("/")
    if _family(base) != _family(address):
        return False
    prefix_length = int(length)
    return _bits(base)[:prefix_length] == _bits(address)[:prefix_length]


def _family(address):
    # type: (str) -> int
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def _bits(address):
    # type: (str) -> str
    """Return an address as a text of 32 or 128 zeros and ones."""
    without_zone = address.partition("%")[0]
    packed = socket.inet_pton(_family(address), without_zone)
    number = int(binascii.hexlify(packed), 16)
    return "{0:0{1}b}".format(number, 8 * len(packed))
