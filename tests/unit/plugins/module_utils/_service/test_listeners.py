# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Listening sockets, as /proc shows them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import socket
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.listeners import (
    Socket,
    by_name,
    handshake,
    sockets_of,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import ALERT, FAILS, OFF

HANDSHAKE_FAILURE = b"\x15\x03\x03\x00\x02\x02\x28"


def test_the_sockets_of_a_process_are_found():
    with contextlib.closing(socket.socket()) as tcp, contextlib.closing(socket.socket(type=socket.SOCK_DGRAM)) as udp:
        tcp.bind(("127.0.0.2", 0))
        udp.bind(("127.0.0.3", 0))
        assert Socket("TCP", *tcp.getsockname()) not in sockets_of(os.getpid())
        tcp.listen(1)
        assert {Socket("TCP", *tcp.getsockname()), Socket("UDP", *udp.getsockname())} <= sockets_of(os.getpid())


def test_ports_that_the_kernel_chose_have_no_number(tmp_path):
    sockets = {
        Socket("TCP", "::", 8086),
        Socket("TCP", "127.0.0.1", 40000),
        Socket("TCP", "0.0.0.0", 40001),
        Socket("TCP", "127.0.0.1", 40002),
        Socket("UDP", "0.0.0.0", 40003),
    }
    assert by_name(sockets, {40000}, str(tmp_path)) == {
        "TCP port 8086": "::",
        "TCP port 40000": "127.0.0.1",
        "TCP port chosen at startup": "0.0.0.0",
    }


@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        ([HANDSHAKE_FAILURE], ALERT),
        ([b"", b"", HANDSHAKE_FAILURE], ALERT),
        ([b"", b"", b""], FAILS),
        ([b"HTTP/1.1 400 Bad\r\n\r\n"], OFF),
    ],
)
def test_a_tls_alert_differs_from_connections_that_are_always_closed(answers, expected):
    def serve():
        for answer in answers:
            with contextlib.closing(server.accept()[0]) as connection:
                connection.recv(65536)
                connection.sendall(answer)

    with contextlib.closing(socket.socket()) as server:
        server.bind(("127.0.0.1", 0))
        server.listen(1)
        thread = threading.Thread(target=serve)
        thread.daemon = True
        thread.start()
        assert handshake(Socket("TCP", *server.getsockname())) == expected
