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

try:
    from typing import List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MARKER = b"dbfleet-relay "
"""Precedes the status line: 0, or an errno and its text. Login scripts may print before it."""
CHUNK = 65536
LISTEN = "0A"


def serve(host, port, is_own, timeout):
    # type: (str, int, bool, float) -> None
    """Connect, report the status, and copy until either side closes. is_own: host is a name of this node."""
    try:
        server = socket.create_connection((own_address(host, port) if is_own else host, port), timeout)
    except EnvironmentError as error:
        status = "{0} {1}\n".format(error.errno or errno.ETIMEDOUT, error.strerror or error)
        os.write(1, MARKER + status.encode("ascii", "replace"))
        return
    server.settimeout(None)
    server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    os.write(1, MARKER + b"0\n")
    threading.Thread(target=_copy_and_exit, args=(0, server.fileno())).start()
    _copy_and_exit(server.fileno(), 1)


def own_address(host, port):
    # type: (str, int) -> str
    """Return the address at which this node serves a port. host may be an SSH alias or a NAT address, which mean nothing here."""
    listening = listeners(port)
    if len(listening) > 1:
        try:
            named = [found[4][0] for found in socket.getaddrinfo(host, port)]
        except EnvironmentError:
            named = []
        listening.sort(key=lambda address: (address not in named, address != "127.0.0.1"))
    return listening[0] if listening else "127.0.0.1"


def listeners(port):
    # type: (int) -> List[str]
    """Return the local addresses that listen on a port, with loopback for a wildcard."""
    found = set()
    for path, family in (("/proc/net/tcp", socket.AF_INET), ("/proc/net/tcp6", socket.AF_INET6)):
        if not os.access(path, os.R_OK):
            continue
        with open(path) as table:
            for row in (line.split() for line in table):
                if row[3] == LISTEN and row[1].endswith(":{0:04X}".format(port)):
                    words = [int(row[1][start:][:8], 16) for start in range(0, row[1].index(":"), 8)]
                    address = socket.inet_ntop(family, struct.pack("={0}I".format(len(words)), *words))
                    found.add(address if any(words) else "127.0.0.1")
    return sorted(found)


def _copy_and_exit(source, target):
    # type: (int, int) -> None
    try:
        for data in iter(lambda: os.read(source, CHUNK), b""):
            while data:
                written = os.write(target, data)
                data = data[written:]
    finally:
        os._exit(0)  # the other direction is blocked in a read
