# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The addresses on which processes listen, read from /proc, and whether a port speaks TLS.

Unix sockets are not read. So if a restart resets a mode or a group that was set on one by hand, that goes unnoticed.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import socket
import ssl
import struct
import time

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._http.connection import tls_context
from .._runtime.current import runtime
from .rule import ALERT, FAILS, OFF, ON, is_loopback

Socket = collections.namedtuple("Socket", ["protocol", "address", "port"])
UNCONNECTED = "07"
"""The state of a UDP socket that has no fixed peer."""
TABLES = (
    ("tcp", "TCP", procfs.LISTEN),
    ("tcp6", "TCP", procfs.LISTEN),
    ("udp", "UDP", UNCONNECTED),
    ("udp6", "UDP", UNCONNECTED),
)
"""The file in /proc/net, its protocol, and the state of a socket that waits for clients."""
DEFAULT_EPHEMERAL_PORTS = (32768, 60999)
"""The first and the last port that the kernel chooses from, if /proc does not say."""
HANDSHAKE_SECONDS = 5.0
ATTEMPTS = 3
"""How often a connection is tried that breaks off. A busy server resets some, with TLS or without."""
PAUSE = 0.2
HANDSHAKE_ERRORS = (
    (None, ("timed out",)),
    (ON, ("unsupported protocol", "protocol version")),  # this Python shares no version with the server
    (OFF, ("wrong version", "unknown protocol", "record layer", "packet length")),
    (ALERT, ("alert",)),
)  # type: t.Any
"""The result of a handshake whose error has one of these phrases. The first match counts."""


def sockets_of(pid, proc="/proc"):
    # type: (int, str) -> set[Socket]
    """Return the listening sockets of a process; none if it has exited."""
    descriptors = procfs.try_inspect(pid, "fd", procfs.descriptors, proc) or {}
    open_files = set(descriptors.values())
    return {listener for name, listener in _sockets_by_name(pid, proc).items() if name in open_files}


def sockets_in_network_of(pid):
    # type: (int) -> set[Socket]
    """Return the listening sockets of all processes that share a process's network namespace."""
    return set(_sockets_by_name(pid, "/proc").values())


def _sockets_by_name(pid, proc):
    # type: (int, str) -> dict[str, Socket]
    """Return the sockets of a process's network namespace, by their names in /proc/PID/fd."""
    sockets = {}
    for table, protocol, state in TABLES:
        text = procfs.read_text("{0}/{1}/net/{2}".format(proc, pid, table))
        for name, (address, port) in procfs.sockets(text, state).items():
            sockets[name] = Socket(protocol, _parse_address(address), port)
    return sockets


def overlaps(address, others):
    # type: (str, list[str]) -> bool
    """Return whether a socket with an address keeps one of some others from being bound to the same port."""
    return address in others or any(one in ("0.0.0.0", "::") for one in [address] + others)


def _parse_address(hexadecimal):
    # type: (str) -> str
    """Return an address of /proc/net in its usual form. An IPv4-mapped one becomes IPv4."""
    # The kernel prints an address as 32-bit words in the host's byte order.
    word_count = len(hexadecimal) // 8
    words = struct.unpack(">{0}I".format(word_count), binascii.unhexlify(hexadecimal))
    packed = struct.pack("={0}I".format(word_count), *words)
    family = socket.AF_INET if word_count == 1 else socket.AF_INET6
    return socket.inet_ntop(family, packed).replace("::ffff:", "")


def name_of(protocol, port):
    # type: (str, t.Any) -> str
    return "{0} port {1}".format(protocol, port)


def by_name(sockets, configured, proc="/proc"):
    # type: (set[Socket], set[int], str) -> dict[str, str]
    """Return the addresses of each port. configured: the numbers in the settings.

    A port that the kernel chose differs after each start. Such TCP ports share one name, and count only if other hosts
    can reach them. Such UDP sockets are clients.
    """
    port_range = procfs.read_text(proc + "/sys/net/ipv4/ip_local_port_range").split()
    first, last = [int(port) for port in port_range] or DEFAULT_EPHEMERAL_PORTS
    addresses_by_name = collections.defaultdict(set)
    for protocol, address, port in sockets:
        is_chosen_by_kernel = first <= port <= last and port not in configured
        if not is_chosen_by_kernel:
            addresses_by_name[name_of(protocol, port)].add(address)
        elif protocol == "TCP" and not is_loopback(address):
            addresses_by_name[name_of(protocol, "chosen at startup")].add(address)
    return {name: ", ".join(sorted(addresses)) for name, addresses in addresses_by_name.items()}


def handshake(listener):
    # type: (Socket) -> t.Optional[str]
    """Try a TLS handshake with a port.

    Return ON if it completes, OFF if the port responds otherwise, ALERT or FAILS if it breaks off, and None if the port
    stays silent or accepts no connection.
    """
    for _attempt in range(ATTEMPTS - 1):
        result = _handshake_once(listener)
        if result != FAILS:
            return result
        time.sleep(PAUSE)
    return _handshake_once(listener)


def _handshake_once(listener):
    # type: (Socket) -> t.Optional[str]
    host = listener.address
    if host in ("0.0.0.0", "::"):
        host = "127.0.0.1"
    try:
        with runtime().network():
            connection = socket.create_connection((host, listener.port), HANDSHAKE_SECONDS)
    except EnvironmentError:
        return None
    return handshake_on(connection)


def handshake_on(connection):
    # type: (t.Any) -> t.Optional[str]
    """Return the result of handshake() for a connected socket, and close it."""
    try:
        # No request follows the handshake, so the certificate is not verified.
        context = tls_context(False)
        if context:
            context.wrap_socket(connection).close()
        else:
            ssl.wrap_socket(connection).close()
    except EnvironmentError as error:
        return _failed_handshake(error)
    finally:
        connection.close()
    return ON


def _failed_handshake(error):
    # type: (EnvironmentError) -> t.Optional[str]
    """Return the result of handshake() that an error stands for."""
    text = str(error).lower().replace("_", " ")
    for result, phrases in HANDSHAKE_ERRORS:
        if any(phrase in text for phrase in phrases):
            return result
    return FAILS
