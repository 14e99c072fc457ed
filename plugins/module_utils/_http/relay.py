# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's end of a relayed connection: copies bytes between the SSH session and a TCP port.

The controller sends this file through the session, so it may import only the standard library.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import socket
import struct
import threading
import time

MARKER = b"dbfleet-relay "
"""Precedes the status line: 0, or an errno and its text. Login scripts may print before it."""
CHUNK = 65536
GATHER_SECONDS = 0.002
"""CouchDB sends each row by itself. Forwarding each through ssh costs more than the comparison that reads it."""
HEADER = struct.Struct("!I")
"""The length of each chunk of the server's bytes. What a logout script prints after the last one is no valid length."""
STDIN, STDOUT = 0, 1
LOOPBACK = "127.0.0.1"
WILDCARD = "*"
LOCAL_TIMEOUT = 0.2
"""Seconds until the node's own firewall counts as dropping a connection. The kernel accepts one at once."""

# The tables of /proc/net.
LOCAL_ADDRESS_COLUMN = 1
STATE_COLUMN = 3
LISTEN = "0A"
WORD_DIGITS = 8


def serve(host, port, is_own, timeout):
    # type: (str, int, bool, float) -> None
    """Connect, report the status, and copy until either side closes. is_own: host is a name of this node."""
    try:
        if is_own:
            server = _connect_to_own(host, port, timeout)
        else:
            server = socket.create_connection((host, port), timeout)
    except EnvironmentError as error:
        status = "{0} {1}\n".format(error.errno or errno.ETIMEDOUT, error.strerror or error)
        os.write(STDOUT, MARKER + status.encode("ascii", "replace"))
        return
    server.settimeout(None)
    server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    os.write(STDOUT, MARKER + b"0\n")
    threading.Thread(target=_copy_and_exit, args=(STDIN, server.fileno())).start()
    _copy_and_exit(server.fileno(), STDOUT, has_headers=True)


def _connect_to_own(host, port, timeout):
    # type: (str, int, float) -> socket.socket
    """Return a connection to a port of this node."""
    address = _listener(host, port)
    if address != WILDCARD:
        return socket.create_connection((address, port), timeout)
    # CouchDB locks a user out by client address, and the node's own jobs share loopback.
    session = os.environ.get("SSH_CONNECTION", "").split()
    if session:
        _client, _client_port, ssh_address, _ssh_port = session
        try:
            return socket.create_connection((ssh_address, port), LOCAL_TIMEOUT)
        except EnvironmentError:
            pass  # a firewall may admit only loopback
    return socket.create_connection((LOOPBACK, port), timeout)


def own_address(host, port):
    # type: (str, int) -> str
    """Return an address at which this node serves a port."""
    address = _listener(host, port)
    return LOOPBACK if address == WILDCARD else address


def _listener(host, port):
    # type: (str, int) -> str
    """Return the address that listens on a port. Of several, prefer one of host's, then WILDCARD, and then loopback.

    host may be an SSH alias or a NAT address, which mean nothing here.
    """
    listening = listeners(port)
    if not listening:  # a container's port may be published by NAT alone
        return WILDCARD
    if len(listening) == 1:
        return listening[0]
    host_addresses = _addresses_of(host, port)
    candidates = [address for address in listening if address in host_addresses] or listening
    for preferred in (WILDCARD, LOOPBACK):
        if preferred in candidates:
            return preferred
    return candidates[0]


def _addresses_of(host, port):
    # type: (str, int) -> list[object]
    """Return the addresses that a name resolves to; none if it is unknown."""
    try:
        results = socket.getaddrinfo(host, port)
    except EnvironmentError:
        return []
    return [socket_address[0] for _family, _kind, _protocol, _name, socket_address in results]


def listeners(port):
    # type: (int) -> list[str]
    """Return the sorted local addresses that listen on a port, which can include WILDCARD."""
    addresses = set()
    for path, family in (("/proc/net/tcp", socket.AF_INET), ("/proc/net/tcp6", socket.AF_INET6)):
        if not os.access(path, os.R_OK):
            continue
        with open(path) as table:
            for line in table:
                row = line.split()
                if row[STATE_COLUMN] != LISTEN:
                    continue
                hex_address, hex_port = row[LOCAL_ADDRESS_COLUMN].split(":")
                if int(hex_port, 16) == port:
                    addresses.add(_decode_address(hex_address, family))
    return sorted(addresses)


def _decode_address(digits, family):
    # type: (str, int) -> str
    """Decode an address of /proc/net, which is made of 32-bit words in the host's byte order."""
    words = [int(digits[start : start + WORD_DIGITS], 16) for start in range(0, len(digits), WORD_DIGITS)]
    is_wildcard = not any(words)
    if is_wildcard:
        return WILDCARD
    return socket.inet_ntop(family, struct.pack("={0}I".format(len(words)), *words))


def _copy_and_exit(source, target, has_headers=False):
    # type: (int, int, bool) -> None
    """Copy between two descriptors until the source ends or either fails, and then end the process."""
    try:
        while True:
            data = os.read(source, CHUNK)
            if not data:
                break
            is_short = len(data) < CHUNK // 8
            if has_headers:
                data = HEADER.pack(len(data)) + data
            while data:
                written = os.write(target, data)
                data = data[written:]
            if has_headers and is_short:
                time.sleep(GATHER_SECONDS)
    finally:
        os._exit(0)  # the other direction is blocked in a read
