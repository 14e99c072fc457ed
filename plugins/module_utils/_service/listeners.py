# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The addresses on which processes listen, read from /proc, and whether a port speaks TLS."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import os
import socket
import ssl
import struct

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import tls_context
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import ALERT, FAILS, OFF, ON, is_loopback

try:
    from typing import Any, Dict, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Socket = collections.namedtuple("Socket", ["protocol", "address", "port"])
TABLES = (("tcp", "TCP", "0A"), ("tcp6", "TCP", "0A"), ("udp", "UDP", "07"), ("udp6", "UDP", "07"))
"""The file in /proc/net, its protocol, and the state of a socket that waits for clients."""
HANDSHAKE_SECONDS = 5.0
ANSWERS = (
    (None, ("timed out",)),
    (ON, ("unsupported protocol", "protocol version")),  # this Python shares no version with the server
    (OFF, ("wrong version", "unknown protocol", "record layer", "packet length")),
    (ALERT, ("alert",)),
)  # type: Any


def sockets_of(pid, proc="/proc"):
    # type: (int, str) -> Set[Socket]
    """Return the listening sockets of a process; none if it has exited."""
    directory = "{0}/{1}".format(proc, pid)
    try:
        links = set(procfs.as_owner(directory, lambda: _links(directory + "/fd")).split("\0"))
    except EnvironmentError:
        return set()
    found = set()
    for table, protocol, state in TABLES:
        for fields in [line.split() for line in procfs.read_text("{0}/net/{1}".format(directory, table)).splitlines()[1:]]:
            if fields[3] == state and "socket:[{0}]".format(fields[9]) in links:
                address, port = fields[1].split(":")
                found.add(Socket(protocol, _address(address), int(port, 16)))
    return found


def _links(directory):
    # type: (str) -> str
    found = []
    for path in [os.path.join(directory, name) for name in os.listdir(directory)]:
        try:
            found.append(os.readlink(path))
        except OSError:
            if os.path.lexists(path):
                raise
    return "\0".join(found)


def _address(text):
    # type: (str) -> str
    """The kernel prints an address as 32-bit words in the host's byte order."""
    count = len(text) // 8
    packed = struct.pack("={0}I".format(count), *struct.unpack(">{0}I".format(count), binascii.unhexlify(text)))
    return socket.inet_ntop(socket.AF_INET if count == 1 else socket.AF_INET6, packed).replace("::ffff:", "")


def name_of(protocol, port):
    # type: (str, Any) -> str
    return "{0} port {1}".format(protocol, port)


def by_name(sockets, configured, proc="/proc"):
    # type: (Set[Socket], Set[int], str) -> Dict[str, str]
    """Return the addresses of each port. configured: the numbers in the settings.

    A port that the kernel chose differs after each start. Such TCP ports share one name, and count only if other hosts can reach
    them. Such UDP sockets are clients.
    """
    first, last = map(int, procfs.read_text(proc + "/sys/net/ipv4/ip_local_port_range").split() or (32768, 60999))
    found = collections.defaultdict(set)
    for protocol, address, port in sockets:
        is_fixed = port in configured or not first <= port <= last
        if is_fixed or (protocol == "TCP" and not is_loopback(address)):
            found[name_of(protocol, port if is_fixed else "chosen at startup")].add(address)
    return {name: ", ".join(sorted(addresses)) for name, addresses in found.items()}


def handshake(listener):
    # type: (Socket) -> Optional[str]
    """Return ON if a port completes a TLS handshake, OFF if it answers otherwise, ALERT or FAILS if it breaks off, and None for silence.

    No request follows the handshake, so the certificate is not verified.
    """
    host = {"0.0.0.0": "127.0.0.1", "::": "127.0.0.1"}.get(listener.address, listener.address)
    try:
        connection = socket.create_connection((host, listener.port), HANDSHAKE_SECONDS)
    except EnvironmentError:
        return None
    try:
        context = tls_context(False)
        (context.wrap_socket(connection) if context else ssl.wrap_socket(connection)).close()
    except EnvironmentError as error:
        text = str(error).lower().replace("_", " ")
        return next((answer for answer, signs in ANSWERS if any(sign in text for sign in signs)), FAILS)
    finally:
        connection.close()
    return ON
