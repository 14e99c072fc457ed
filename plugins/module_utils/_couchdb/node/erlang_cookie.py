# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask a member of a cluster whether it accepts an Erlang cookie. No HTTP request shows a cookie.

This is the handshake of a hidden node, which members do not list, and the connection is closed right after it. The cookie
itself is never sent. The protocol is in the ERTS User's Guide, "Distribution Protocol". Only its form since OTP 23 is
known here, without TLS, so any other peer leaves the question open.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import hashlib
import os
import socket
import struct

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401

EPMD_PORT = 4369
TIMEOUT = 5
PORT_FOUND = b"w\0"
CAPABILITIES = 0x1403070F94
"""The flags that OTP 25 to 27 require of a node. DFLAG_PUBLISHED is not among them."""


def is_accepted(cookie, peer, epmd_port=EPMD_PORT):
    # type: (str, str, int) -> t.Optional[bool]
    """Return whether the node with an Erlang name accepts a cookie, or None if it has not come to that."""
    name, _at, host = peer.partition("@")
    try:
        with contextlib.closing(socket.create_connection((host, epmd_port), TIMEOUT)) as epmd:
            _send(epmd, b"z" + to_bytes(name))
            if _receive(epmd, len(PORT_FOUND)) != PORT_FOUND:
                return None
            port = _receive_number(epmd)
        with contextlib.closing(socket.create_connection((host, port), TIMEOUT)) as node:
            return _shake_hands(node, cookie, host)
    except (EnvironmentError, EOFError, struct.error, ValueError):  # ValueError: FIPS mode has no MD5
        return None


def _shake_hands(node, cookie, host):
    # type: (t.Any, str, str) -> t.Optional[bool]
    own_name = to_bytes("dbfleet_cookie_check_{0}@{1}".format(os.getpid(), host))
    creation = 1
    _send(node, struct.pack(">cQIH", b"N", CAPABILITIES, creation, len(own_name)) + own_name)
    if _receive_message(node) != b"sok":
        return None
    tag, _flags, challenge = struct.unpack_from(">cQI", _receive_message(node))
    if tag != b"N":
        return None
    digest = hashlib.md5(to_bytes(cookie) + to_bytes(str(challenge))).digest()
    _send(node, b"r" + os.urandom(4) + digest)
    try:
        return _receive_message(node).startswith(b"a")
    except EOFError:  # that is how a node rejects a digest
        return False


def _send(connection, message):
    # type: (t.Any, bytes) -> None
    connection.sendall(struct.pack(">H", len(message)) + message)


def _receive_message(connection):
    # type: (t.Any) -> bytes
    return _receive(connection, _receive_number(connection))


def _receive_number(connection):
    # type: (t.Any) -> int
    return int(struct.unpack(">H", _receive(connection, 2))[0])


def _receive(connection, size):
    # type: (t.Any, int) -> bytes
    received = b""
    while len(received) < size:
        part = connection.recv(size - len(received))
        if not part:
            raise EOFError()
        received += part
    return received
