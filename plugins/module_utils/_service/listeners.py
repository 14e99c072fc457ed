# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The addresses on which processes listen, read from /proc, and whether a port speaks TLS."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import socket
import ssl
import struct

from .._host import procfs
from .._http.connection import tls_context
from .._runtime.current import runtime
from .rule import ALERT, FAILS, OFF, ON, is_loopback

try:
    from typing import Any, Dict, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Socket = collections.namedtuple("Socket", ["protocol", "address", "port"])
TABLES = (("tcp", "TCP", procfs.LISTEN), ("tcp6", "TCP", procfs.LISTEN), ("udp", "UDP", "07"), ("udp6", "UDP", "07"))
"""The file in /proc/net, its protocol, and the state of a socket that waits for clients."""
HANDSHAKE_SECONDS = 5.0
HANDSHAKE_ERRORS = (
    (None, ("timed out",)),
    (ON, ("unsupported protocol", "protocol version")),  # this Python shares no version with the server
    (OFF, ("wrong version", "unknown protocol", "record layer", "packet length")),
    (ALERT, ("alert",)),
)  # type: Any


def sockets_of(pid, proc="/proc"):
    # type: (int, str) -> Set[Socket]
    """Return the listening sockets of a process; none if it has exited."""
    targets = set((procfs.try_inspect(pid, "fd", procfs.descriptors, proc) or {}).values())
    found = set()  # type: Set[Socket]
    for table, protocol, state in TABLES:
        sockets = procfs.sockets(procfs.read_text("{0}/{1}/net/{2}".format(proc, pid, table)), state)
        found.update(
            Socket(protocol, _address(address), port) for name, (address, port) in sockets.items() if name in targets
        )
    return found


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
    """Return ON if a port completes a TLS handshake, OFF if it responds otherwise, ALERT or FAILS if it breaks off, and None for silence.

    No request follows the handshake, so the certificate is not verified.
    """
    host = {"0.0.0.0": "127.0.0.1", "::": "127.0.0.1"}.get(listener.address, listener.address)
    try:
        with runtime().network():
            connection = socket.create_connection((host, listener.port), HANDSHAKE_SECONDS)
    except EnvironmentError:
        return None
    return handshake_on(connection)


def handshake_on(connection):
    # type: (Any) -> Optional[str]
    """Return the result of handshake() for a connected socket, and close it."""
    try:
        context = tls_context(False)
        (context.wrap_socket(connection) if context else ssl.wrap_socket(connection)).close()
    except EnvironmentError as error:
        text = str(error).lower().replace("_", " ")
        return next((result for result, signs in HANDSHAKE_ERRORS if any(sign in text for sign in signs)), FAILS)
    finally:
        connection.close()
    return ON
