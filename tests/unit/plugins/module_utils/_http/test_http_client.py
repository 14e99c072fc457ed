# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Requests over a client connection, to real sockets of this machine."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket
import ssl
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import HttpClient

FIXTURES = os.path.join(os.path.dirname(__file__), "..", "..", "..", "..", "fixtures", "ready")
SERVER, OWN, ANOTHER = [os.path.join(FIXTURES, name) for name in ("server.pem", "certificate.pem", "another.pem")]
PARAMS = {"ssl": False, "validate_certs": True, "ca_path": None, "username": None, "password": None, "timeout": 5}


@pytest.fixture
def serve():
    """Start a server that ends each connection after so many answers. Returns its port and the list of the requests by connection."""
    listener = socket.socket()
    listener.bind(("127.0.0.1", 0))
    listener.listen(5)
    seen = []

    def start(answers, tls=False):
        thread = threading.Thread(target=answer_all, args=(listener, answers, tls, seen))
        thread.daemon = True
        thread.start()
        return listener.getsockname()[1], seen

    yield start
    listener.close()


def received(connection):
    """One request, whose body may come in a packet of its own. The bodies here have one byte."""
    text = connection.recv(4096)
    while text.startswith(b"POST") and not text.partition(b"\r\n\r\n")[2]:
        text += connection.recv(4096)
    return text


def answer_all(listener, answers, tls, seen):
    while True:
        try:
            connection = listener.accept()[0]
            if tls:
                context = ssl.SSLContext(getattr(ssl, "PROTOCOL_TLS_SERVER", ssl.PROTOCOL_SSLv23))
                context.load_cert_chain(SERVER)
                connection = context.wrap_socket(connection, server_side=True)
            seen.append([])
            for _answer in range(answers):
                seen[-1].append(received(connection))
                connection.sendall(b"HTTP/1.1 503 Busy\r\nContent-Length: 3\r\n\r\nnot")
            connection.close()
        except ssl.SSLError:
            continue
        except EnvironmentError:
            return


def test_requests_share_a_connection_until_the_server_ends_it(serve):
    port, seen = serve(2)
    client = HttpClient(dict(PARAMS, host="127.0.0.1", port=port, username=u"\xe9", password="x"), "a server")
    for _request in range(2):
        reply = client.send("POST", "/write", b"\xff")
        assert (reply.code, reply.text) == (503, "not")
    with pytest.raises(FleetError) as caught:
        client.send("POST", "/write", b"\xff")
    assert caught.value.facts["reason"] == "unreachable"
    assert client.send("POST", "/write", b"\xff").code == 503
    assert [len(requests) for requests in seen] == [2, 1] and b"Authorization: Basic w6k6eA==\r\n" in seen[0][0]


@pytest.mark.parametrize(
    "changes,trusted",
    [({"ca_path": OWN}, True), ({"ca_path": ANOTHER}, False), ({"validate_certs": False}, True), ({}, False)],
)
def test_certificate_verification_can_be_disabled(serve, changes, trusted):
    port = serve(1, tls=True)[0]
    client = HttpClient(dict(PARAMS, host="localhost", port=port, ssl=True, **changes), "a server")
    if trusted:
        assert client.send("GET", "/").code == 503
        return
    with pytest.raises(FleetError) as caught:
        client.send("GET", "/")
    assert caught.value.facts["reason"] == "tls"


def test_a_missing_ca_file_is_reported():
    with pytest.raises(FleetError) as caught:
        HttpClient(dict(PARAMS, host="localhost", port=1, ssl=True, ca_path="/nowhere"), "a server")
    assert caught.value.facts["reason"] == "tls" and "ca_path" in str(caught.value)


def test_a_silent_server_is_not_blamed_on_its_certificate(request):
    listener = socket.socket()
    request.addfinalizer(listener.close)
    listener.bind(("127.0.0.1", 0))
    listener.listen(1)
    params = dict(PARAMS, host="127.0.0.1", port=listener.getsockname()[1], ssl=True, timeout=0.1)
    with pytest.raises(FleetError) as caught:
        HttpClient(params, "InfluxDB").send("GET", "/")
    assert caught.value.facts["reason"] == "unreachable"
