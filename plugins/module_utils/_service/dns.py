# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries one DNS server for the addresses of a name. The host's resolver knows nothing of a container's network."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import socket
import struct

from ansible.module_utils.common.text.converters import to_bytes

from .._runtime.current import runtime

PORT = 53
SECONDS = 1.0
RECORD_TYPES = {socket.AF_INET: 1, socket.AF_INET6: 28}
INTERNET = 1
HEADER = struct.Struct(">2sHHHHH")
"""The id, the flags, and the numbers of questions, answers, authorities and additional records."""
QUESTION = struct.Struct(">HH")
"""After the name: the type and the class."""
RECORD = struct.Struct(">HHIH")
"""After the name: the type, the class, the time to live, and the length of the data."""
LONGEST_LABEL = 63
LONGEST_RESPONSE = 65535


def family_of(address):
    # type: (str) -> socket.AddressFamily
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def resolve(server, name, family):
    # type: (str, str, socket.AddressFamily) -> list[str]
    """Return the addresses of a name. The query is sent from within the database server's network namespace.

    Raise EnvironmentError without a valid response.
    """
    labels = to_bytes(name).split(b".")
    if not all(0 < len(label) <= LONGEST_LABEL for label in labels):
        return []
    # No flag is set, so the query does not ask for recursion.
    query = HEADER.pack(os.urandom(2), 0, 1, 0, 0, 0)
    query += b"".join(struct.pack("B", len(label)) + label for label in labels) + b"\0"
    query += QUESTION.pack(RECORD_TYPES[family], INTERNET)
    with runtime().network():
        connection = socket.socket(family_of(server), socket.SOCK_DGRAM)
    with contextlib.closing(connection):
        connection.settimeout(SECONDS)
        connection.connect((server, PORT))
        connection.send(query)
        response = connection.recv(LONGEST_RESPONSE)
    try:
        return _addresses(response, family)
    except (struct.error, IndexError, ValueError):
        raise IOError("the response is malformed")


def _addresses(response, family):
    # type: (bytes, socket.AddressFamily) -> list[str]
    """Return the addresses of one family among the answers of a response."""
    _id, _flags, questions, answers, _authorities, _additional = HEADER.unpack_from(response)
    position = HEADER.size
    for _question in range(questions):
        position = _after_name(response, position) + QUESTION.size
    addresses = []
    for _answer in range(answers):
        position = _after_name(response, position)
        record_type, _class, _time_to_live, length = RECORD.unpack_from(response, position)
        position += RECORD.size
        if record_type == RECORD_TYPES[family]:
            addresses.append(socket.inet_ntop(family, response[position : position + length]))
        position += length
    return addresses


def _after_name(response, position):
    # type: (bytes, int) -> int
    """Return the position after a name, which ends with an empty label or with a pointer of two bytes."""
    octets = bytearray(response)
    while 0 < octets[position] <= LONGEST_LABEL:
        position += 1 + octets[position]
    is_pointer = octets[position] != 0
    return position + (2 if is_pointer else 1)
