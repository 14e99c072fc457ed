# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every HTTP client with a CA from a plain "openssl req -x509", which Python refuses by default from 3.13."""

from __future__ import annotations

import ssl
import subprocess
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from influxdb import InfluxDBClient

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _limits
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection, session
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import HttpClient
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources import download

CERTIFICATES = """
key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
for ca in ca other; do openssl req -x509 $key -subj /CN=$ca -keyout $ca.key -out $ca.pem; done
echo subjectAltName=IP:127.0.0.1 > names
openssl req $key -subj /CN=db -keyout db.key | openssl x509 -req -CA ca.pem -CAkey ca.key -set_serial 1 -extfile names -out db.pem
"""


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    directory = tmp_path_factory.mktemp("tls")
    subprocess.run(["sh", "-ec", CERTIFICATES], cwd=directory, check=True)
    return directory


@pytest.fixture
def tls():
    return ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)


@pytest.fixture
def port(certificates, tls, monkeypatch):
    monkeypatch.setenv("no_proxy", "*")
    tls.load_cert_chain(certificates / "db.pem", certificates / "db.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        yield server.server_port
        server.shutdown()


def with_requests(host, port, ca_path):
    with session.new_session() as http, session.request_errors("db", "a server"):
        http.get(f"https://{host}:{port}/?p=secret", verify=ca_path)


def with_influxdb(host, port, ca_path):
    client = InfluxDBClient(host, port, ssl=True, verify_ssl=ca_path, retries=1, session=session.new_session())
    with closing(client), session.request_errors("db", "a server"):
        client.request("query", params={"p": "secret"})


def with_standard_library(host, port, ca_path):
    params = {"host": host, "port": port, "username": None, "password": None, "timeout": 30}
    tls = {"ssl": True, "validate_certs": True, "ca_path": ca_path}
    with closing(HttpClient({**params, **tls}, "a server")) as client:
        client.send("GET", "/?p=secret")


def with_probe(host, port, ca_path):
    if error := Probe(f"https://{host}:{port}/", ca_path=ca_path).request().error:
        raise FleetError(error)


def with_download(host, port, ca_path):
    list(download.get(f"https://{host}:{port}/?p=secret", ca_path, _limits.PACKAGE))


@pytest.mark.parametrize("get", [with_requests, with_influxdb, with_standard_library, with_probe, with_download])
def test_a_plain_ca_is_accepted_and_chain_and_name_are_verified(get, port, certificates):
    get("127.0.0.1", port, str(certificates / "ca.pem"))
    with pytest.raises(FleetError, match="unable to get local issuer certificate") as other_ca:
        get("127.0.0.1", port, str(certificates / "other.pem"))
    with pytest.raises(FleetError, match=r"not valid for 'localhost'|'localhost' doesn't match") as other_name:
        get("localhost", port, str(certificates / "ca.pem"))
    assert "secret" not in f"{other_ca.value} {other_name.value}"


@pytest.mark.parametrize("get", [with_requests, with_influxdb, with_download])
def test_a_request_without_verification_prints_no_warning(get, port, recwarn):
    get("127.0.0.1", port, False)
    assert not [warning for warning in recwarn if "Unverified" in str(warning.message)]


def test_an_unknown_ca_is_refused_unless_verification_is_off(port):
    with_requests("127.0.0.1", port, False)
    with pytest.raises(FleetError, match="not trusted"):
        with_requests("127.0.0.1", port, True)


@pytest.mark.parametrize("alert", ["tlsv13 alert certificate required", "sslv3 alert bad certificate"])
def test_mutual_tls_is_not_taken_for_an_unknown_ca(alert):
    message = str(connection.untrusted("db", f"[SSL: ALERT] {alert} (_ssl.c:2546)"))
    assert f"cannot present ({alert})" in message
    assert "ca_path" not in message


@pytest.mark.parametrize("get", [with_requests, with_influxdb, with_standard_library])
def test_a_server_that_requires_a_client_certificate_is_recognized(get, tls, port, certificates):
    tls.verify_mode = ssl.CERT_REQUIRED
    tls.maximum_version = ssl.TLSVersion.TLSv1_2  # with 1.3, the alert races with the connection's reset
    with pytest.raises(FleetError, match="requires a client certificate"):
        get("127.0.0.1", port, str(certificates / "ca.pem"))


def test_a_closed_connection_may_be_mutual_tls():
    assert "client certificate" in str(connection.untrusted("db", "EOF occurred in violation of protocol"))
