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

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import client, relay, routing, session


class Routes(object):
    def __init__(self, directory):
        self.directory = directory
        login = 'printf "Welcome\\nto db1"; "$@"; echo Goodbye'
        self.argv = ["sh", "-c", login, "sh", sys.executable, "-c", routing.BOOTSTRAP]
        self.private = []

    def private_relays(self, _host):
        return self.private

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
    sender, receiver = [routing.connect("127.0.0.2", port, 60, needs_privacy=False), server.accept()[0]][::direction]
    data = os.urandom(3 << 20)
    threading.Thread(target=lambda: (sender.sendall(data), sender.close())).start()
    assert b"".join(iter(lambda: receiver.recv(65536), b"")) == data


def test_closing_the_socket_ends_its_threads(routes, port):
    server = listen("127.0.0.1", port)
    before = set(threading.enumerate())
    connected = routing.connect("127.0.0.2", port, 60, needs_privacy=False)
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
        routing.connect("127.0.0.2", port, 60, needs_privacy=False).close()
        server.accept()
    assert attempts == [routing.DIRECT_TIMEOUT]


def test_an_api_that_stops_accepting_direct_connections_is_unreachable(routes, port):
    before = listen("127.0.0.2", port)
    assert routing.connect("127.0.0.2", port, 60, needs_privacy=False).getpeername() == ("127.0.0.2", port)
    before.close()
    after = listen("127.0.0.1", port)
    with pytest.raises(socket.error, match=r"refused$"):
        routing.connect("127.0.0.2", port, 60, needs_privacy=False)
    after.close()


def test_errors_name_the_cause_and_the_node(routes, port):
    with pytest.raises(socket.error, match="Connection refused, through SSH to db1"):
        routing.connect("127.0.0.2", port, 60, needs_privacy=False)
    routes.argv = ["sh", "-c", "echo Python not found >&2; echo Goodbye >&2"]
    with pytest.raises(socket.error, match="Python not found"):
        routing.connect("127.0.0.2", port, 60, needs_privacy=False)
    routes.argv = ["sh", "-c", "echo Permission denied. >&2"]
    with pytest.raises(socket.error, match="Permission denied, through SSH to db1"):
        routing.connect("127.0.0.2", port, 60, needs_privacy=False)


def broken_relay(routes, node):
    """Return a relay whose SSH fails. It appends the node's name to the file "attempts"."""
    script = "echo {0} >> {1}/attempts; echo Permission denied >&2".format(node, routes.directory)
    return dict(routes.relay(""), node=node, argv=["sh", "-c", script])


def attempts(routes):
    with open(os.path.join(routes.directory, "attempts")) as stream:
        return stream.read().split()


def is_direct(connected):
    with contextlib.closing(connected):
        return connected.family == socket.AF_INET


@pytest.mark.parametrize(
    ("has_private_relay", "needs_privacy", "expected"), [(True, True, False), (True, False, True), (False, True, True)]
)
def test_only_plain_text_avoids_an_open_port(routes, port, has_private_relay, needs_privacy, expected):
    if has_private_relay:
        routes.private = [routes.relay("")]
    with contextlib.closing(listen("127.0.0.1", port)):
        assert is_direct(routing.connect("127.0.0.1", port, 60, needs_privacy=False))
        assert is_direct(routing.connect("127.0.0.1", port, 60, needs_privacy)) is expected


def test_a_neighbor_relays_until_it_is_time_to_retry_a_node(routes, port, monkeypatch):
    routes.private = [broken_relay(routes, "db1"), dict(routes.relay(""), node="db2", is_own=False)]
    with contextlib.closing(listen("127.0.0.1", port)):
        for _request in range(2):
            assert not is_direct(routing.connect("127.0.0.1", port, 60, needs_privacy=True))
        assert attempts(routes) == ["db1"]
        monkeypatch.setattr(routing, "SSH_RETRY_DELAY", -1)
        routing.connect("127.0.0.1", port, 60, needs_privacy=True).close()
        assert attempts(routes) == ["db1", "db1"]


def test_a_stopped_server_is_not_tried_through_a_neighbor(routes, port):
    routes.private = [routes.relay(""), broken_relay(routes, "db2")]
    with pytest.raises(socket.error, match=r"refused, through SSH to db1$"):
        routing.connect("127.0.0.1", port, 60, needs_privacy=True)


def test_without_any_ssh_plain_text_is_not_sent(routes, port):
    routes.private = [broken_relay(routes, "db1"), broken_relay(routes, "db2")]
    with contextlib.closing(listen("127.0.0.1", port)):
        for _request in range(2):
            with pytest.raises(socket.error, match="denied, through SSH to db1; without TLS, requests need SSH"):
                routing.connect("127.0.0.1", port, 60, needs_privacy=True)
    assert attempts(routes) == ["db1", "db2", "db1"]


def test_both_http_clients_keep_plain_text_private(routes, port):
    routes.private = [broken_relay(routes, "db1")]
    params = {"host": "127.0.0.1", "port": port, "ssl": False, "username": "admin", "password": "pw", "timeout": 1}
    with contextlib.closing(listen("127.0.0.1", port)):
        with pytest.raises(Exception, match="requests need SSH"):
            client.HttpClient(params, "a server").send("GET", "/")
        with pytest.raises(Exception, match="requests need SSH"):
            session.new_session().get("http://127.0.0.1:{0}/".format(port), timeout=1)


@pytest.mark.parametrize(("ssh_address", "expected"), [("127.0.0.9", "127.0.0.9"), ("::1", "127.0.0.1")])
def test_a_wildcard_is_reached_at_the_address_of_ssh_or_else_on_loopback(monkeypatch, port, ssh_address, expected):
    monkeypatch.setenv("SSH_CONNECTION", "127.0.0.2 50000 {0} 22".format(ssh_address))
    monkeypatch.setattr(relay, "listeners", lambda _port: [relay.WILDCARD])
    with contextlib.closing(listen("127.0.0.1", port)), contextlib.closing(listen("127.0.0.9", port)):
        with contextlib.closing(relay._connect_to_own("db1", port, 60)) as connected:
            assert connected.getpeername()[0] == expected
    assert relay.own_address("db1", port) == "127.0.0.1"
