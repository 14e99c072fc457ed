# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real relays, started by a shell in place of ssh. The server listens on 127.0.0.1, so 127.0.0.2 refuses direct connections."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import inspect
import os
import socket
import sys
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import relay, routing


class Routes(object):
    def __init__(self, directory):
        self.directory = directory
        login = 'printf "Welcome\\nto db1"; "$@"; echo Goodbye'
        self.argv = ["sh", "-c", login, "sh", sys.executable, "-c", routing.BOOTSTRAP]

    def requires_relay(self, _host):
        return False

    def relay(self, _host):
        return {"node": "db1", "argv": self.argv, "source": inspect.getsource(relay), "is_own": True}


@pytest.fixture
def routes(tmp_path):
    found = Routes(str(tmp_path))
    with routing.using(found):
        yield found


@pytest.fixture
def port():
    """Yield a port that is reserved on every address, without listening on it.

    The kernel assigns ports per address. A port of 127.0.0.9 may be another program's on 127.0.0.1, which the relay prefers.
    """
    with contextlib.closing(reusable_socket()) as reserved:
        reserved.bind(("0.0.0.0", 0))
        yield reserved.getsockname()[1]


def reusable_socket():
    created = socket.socket()
    created.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return created


def listen(address, port):
    server = reusable_socket()
    server.settimeout(60)
    server.bind((address, port))
    server.listen(5)
    return server


@pytest.mark.parametrize("address", ["127.0.0.1", "127.0.0.9"])
@pytest.mark.parametrize("direction", [1, -1])
def test_all_bytes_and_the_end_of_the_stream_are_relayed(routes, port, address, direction):
    server = listen(address, port)
    sender, receiver = [routing.connect("127.0.0.2", port, 60), server.accept()[0]][::direction]
    data = os.urandom(3 << 20)
    threading.Thread(target=lambda: (sender.sendall(data), sender.close())).start()
    assert b"".join(iter(lambda: receiver.recv(65536), b"")) == data


def test_closing_the_socket_ends_its_threads(routes, port):
    server = listen("127.0.0.1", port)
    before = set(threading.enumerate())
    connected = routing.connect("127.0.0.2", port, 60)
    threads = set(threading.enumerate()) - before
    connected.close()
    assert threads and server.accept()[0].recv(1) == b""
    for thread in threads:
        thread.join(60)
        assert not thread.is_alive()


def test_a_filtered_port_is_tried_once(routes, port, monkeypatch):
    attempts = []

    def dropped(_host, _port, timeout):
        attempts.append(timeout)
        raise socket.timeout()

    monkeypatch.setattr(routing, "_direct", dropped)
    server = listen("127.0.0.1", port)
    for _request in range(2):
        routing.connect("127.0.0.2", port, 60).close()
        server.accept()
    assert attempts == [routing.DIRECT_TIMEOUT]


def test_an_api_that_stops_accepting_direct_connections_is_unreachable(routes, port):
    before = listen("127.0.0.2", port)
    assert routing.connect("127.0.0.2", port, 60).getpeername() == ("127.0.0.2", port)
    before.close()
    after = listen("127.0.0.1", port)
    with pytest.raises(socket.error, match=r"refused$"):
        routing.connect("127.0.0.2", port, 60)
    after.close()


def test_errors_name_the_cause_and_the_node(routes, port):
    with pytest.raises(socket.error, match="Connection refused, through SSH to db1"):
        routing.connect("127.0.0.2", port, 60)
    routes.argv = ["sh", "-c", "echo Python not found >&2; echo Goodbye >&2"]
    with pytest.raises(socket.error, match="Python not found"):
        routing.connect("127.0.0.2", port, 60)
    routes.argv = ["sh", "-c", "echo Permission denied. >&2"]
    with pytest.raises(socket.error, match="Permission denied, through SSH to db1"):
        routing.connect("127.0.0.2", port, 60)
