# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import socket
import struct
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.published import Binding
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import dns, reachability
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.rule import ANSWERS


@pytest.fixture(name="serve")
def serve_fixture():
    """Yield a function that serves a socket on the loopback interface with handle(socket), and returns its port."""
    sockets = []

    def loop(server, handle):
        try:
            while True:
                handle(server)
        except (EnvironmentError, IndexError):  # the test has ended
            server.close()

    def serve(kind, handle):
        server = socket.socket(socket.AF_INET, kind)
        server.bind(("127.0.0.1", 0))
        if kind == socket.SOCK_STREAM:
            server.listen(5)
        sockets.append(server)
        thread = threading.Thread(target=loop, args=(server, handle))
        thread.daemon = True
        thread.start()
        return server.getsockname()[1]

    yield serve
    for server in sockets:
        try:
            server.shutdown(socket.SHUT_RDWR)
        except EnvironmentError:  # a UDP socket wakes its thread nevertheless
            pass


def responding(response):
    def handle(server):
        connection = server.accept()[0]
        connection.recv(4096)
        connection.sendall(response)
        connection.close()

    return handle


def resolving(addresses):
    def handle(server):
        query, client = server.recvfrom(512)
        labels, rest = [], bytearray(query[12:])
        while rest[0]:
            labels.append(rest[1 : 1 + rest[0]].decode())
            rest = rest[1 + rest[0] :]
        known = addresses.get(".".join(labels), [])
        records = [b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 60, 4) + socket.inet_aton(address) for address in known]
        server.sendto(
            query[:2] + struct.pack(">5H", 0x8000, 1, len(records), 0, 0) + query[12:] + b"".join(records), client
        )

    return handle


@pytest.mark.parametrize(
    "response, expected",
    [
        (b"HTTP/1.0 401 No\r\n\r\n", ANSWERS),
        (b"", "accepts the connection, but does not answer"),
        (b"SSH-2.0-OpenSSH\r\n", "accepts the connection, but does not answer"),
    ],
)
def test_a_proxy_that_only_accepts_is_no_answer(serve, response, expected):
    bindings = [Binding("8086/tcp", "0.0.0.0", serve(socket.SOCK_STREAM, responding(response)), False)]
    results = reachability.through_host(reachability.Api(8086, "/ping", False), bindings)
    assert results == {"port 8086 through the host's address 127.0.0.1": expected}


def test_each_name_must_lead_to_the_containers_own_address(serve, monkeypatch):
    addresses = {
        "db": ["127.0.0.9", "127.0.0.1"],
        "first": ["127.0.0.9"],
        "first.net": ["127.0.0.1"],
        "taken": ["127.0.0.9"],
    }
    addresses["taken.net"] = addresses["taken"]
    monkeypatch.setattr(reachability, "DOCKER_DNS", "127.0.0.1")
    monkeypatch.setattr(dns, "PORT", serve(socket.SOCK_DGRAM, resolving(addresses)))
    port = serve(socket.SOCK_STREAM, responding(b"HTTP/1.0 204 OK\r\n\r\n"))
    endpoint = {"IPAddress": "127.0.0.1", "Aliases": ["first", "taken", "lost", "a" * 12]}
    owner = {
        "Id": "a" * 64,
        "Name": "/db",
        "NetworkSettings": {"Networks": {"net": endpoint, "bridge": endpoint, "none": {}}},
    }
    assert reachability.on_networks(reachability.Api(port, "/", False), "docker", owner) == {
        "port {0} on the network bridge".format(port): ANSWERS,
        "port {0} on the network net".format(port): ANSWERS,
        'the name "db" on the network net': ANSWERS,
        'the name "first" on the network net': ANSWERS,
        'the name "taken" on the network net': "resolves to another address",
        'the name "lost" on the network net': "does not resolve",
    }


@pytest.mark.parametrize(
    "resolver, bind_error, is_asked", [("127.0.0.1", "", True), ("127.0.0.10", "", False), ("127.0.0.1", "no", False)]
)
def test_podmans_gateway_is_asked_only_if_it_is_the_engines_dns(
    serve, monkeypatch, tmpdir, resolver, bind_error, is_asked
):
    monkeypatch.setattr(reachability, "bind_error", lambda _address: bind_error)
    monkeypatch.setattr(dns, "PORT", serve(socket.SOCK_DGRAM, resolving({"db": ["127.0.0.1"]})))
    api = reachability.Api(serve(socket.SOCK_STREAM, responding(b"HTTP/1.0 204 OK\r\n\r\n")), "/", False)
    tmpdir.join("resolv.conf").write("nameserver {0}\n".format(resolver))
    networks = {"net": {"IPAddress": "127.0.0.1", "Gateway": "127.0.0.1"}}
    owner = {
        "Id": "a" * 64,
        "Name": "db",
        "ResolvConfPath": str(tmpdir.join("resolv.conf")),
        "NetworkSettings": {"Networks": networks},
    }
    assert ('the name "db" on the network net' in reachability.on_networks(api, "podman", owner)) == is_asked
