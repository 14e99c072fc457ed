# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The readiness poll, against real sockets of this machine."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket
import ssl
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import (
    Probe,
    ProbeResult,
    describe,
    extract_version,
    wait_ready,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_start_info

FIXTURES = os.path.join(os.path.dirname(__file__), "..", "..", "..", "..", "fixtures", "ready")
SERVER, OWN, ANOTHER = [os.path.join(FIXTURES, name) for name in ("server.pem", "certificate.pem", "another.pem")]

READY = b"HTTP/1.1 204 No Content\r\nX-Influxdb-Version: 1.4.3\r\n\r\n"


@pytest.fixture
def serve():
    """Start a server that gives one answer to everybody; with TLS if asked to. Returns its port."""
    listeners = []

    def start(answer, tls=False):
        listener = socket.socket()
        listener.bind(("127.0.0.1", 0))
        listener.listen(5)
        listeners.append(listener)
        thread = threading.Thread(target=answer_all, args=(listener, answer, tls))
        thread.daemon = True
        thread.start()
        return listener.getsockname()[1]

    yield start
    for listener in listeners:
        listener.close()


def answer_all(listener, answer, tls):
    while True:
        try:
            connection = listener.accept()[0]
        except EnvironmentError:
            return
        try:
            if tls:
                context = ssl.SSLContext(getattr(ssl, "PROTOCOL_TLS_SERVER", ssl.PROTOCOL_SSLv23))
                context.load_cert_chain(SERVER)
                connection = context.wrap_socket(connection, server_side=True)
            if connection.recv(4096):
                connection.sendall(answer)
        except EnvironmentError:
            pass
        connection.close()


def probe_of(port, scheme="http", host="127.0.0.1", **options):
    return Probe("{0}://{1}:{2}/ping".format(scheme, host, port), **options)


@pytest.mark.parametrize(
    "text,version",
    [
        ("1.4.3", "1.4.3"),
        ("v1.4.3", "1.4.3"),
        ("InfluxDB v0.8.3 (git: fbf9a474) (leveldb: 1.15)", "0.8.3"),
        ("1.2.4-c1.2.5", "1.2.5"),
        ("1.6.7~rc0", "1.6.7rc0"),
        ("CouchDB/3.4.3 (Erlang OTP/25)", "3.4.3"),
        ("2.1.1, 2.1.1", "2.1.1"),
        ("unknown", "unknown"),
        ("", ""),
        (None, ""),
    ],
)
def test_extract_version(text, version):
    assert extract_version(text) == version


@pytest.mark.parametrize(
    "answer,wanted,passes",
    [
        (ProbeResult(204, "1.4.3", ""), "1.4.3", True),
        (ProbeResult(200, "1.4.3", ""), "v1.4.3", True),
        (ProbeResult(204, "1.3.9", ""), "1.4.3", False),
        (ProbeResult(204, "1.4.30", ""), "1.4.3", False),
        (ProbeResult(503, "1.4.3", ""), "1.4.3", False),
        (ProbeResult(301, "1.4.3", ""), "1.4.3", False),
        (ProbeResult(204, "", ""), "1.4.3", False),
        (ProbeResult(204, "", ""), "", True),
        (ProbeResult(0, "", "refused"), "", False),
        (ProbeResult(401, "1.4.3", ""), "1.4.3", True),
        (ProbeResult(401, "1.3.9", ""), "1.4.3", False),
        (ProbeResult(401, "", ""), "", False),
        (ProbeResult(403, "1.4.3", ""), "1.4.3", False),
    ],
)
def test_passes(answer, wanted, passes):
    assert probe_of(1, version=wanted).passes(answer) is passes


@pytest.mark.parametrize(
    "body,field,version",
    [
        (b'{"couchdb":"Welcome","version":"3.4.3"}', "version", "3.4.3"),
        (b'{"version":"2.0.0","vendor":{"name":"IBM Cloudant","version":"1.1.0"}}', "vendor.version", "1.1.0"),
        (b'{"version":"3.4.3"}', "vendor.version", ""),
        (b'{"version":3}', "version", ""),
        (b'["version"]', "version", ""),
        (b"<html>", "version", ""),
    ],
)
def test_a_version_in_the_body(serve, body, field, version):
    head = "HTTP/1.1 200 OK\r\nX-Influxdb-Version: 9.9.9\r\nContent-Length: {0}\r\n\r\n".format(len(body))
    assert probe_of(serve(head.encode("ascii") + body), field=field).request() == ProbeResult(200, version, "")


def test_response_of_a_server(serve):
    assert probe_of(serve(READY)).request() == ProbeResult(204, "1.4.3", "")


def test_another_header(serve):
    answer = b"HTTP/1.1 200 OK\r\nServer: CouchDB/2.1.1\r\nX-Couchdb: 2.1.1\r\nContent-Length: 2\r\n\r\n{}"
    assert probe_of(serve(answer), header="X-CouchDB").request() == ProbeResult(200, "2.1.1", "")


def test_status_401_uses_the_version_header(serve):
    answer = b"HTTP/1.1 401 Unauthorized\r\nServer: CouchDB/3.4.3 (Erlang OTP/25)\r\n\r\n{\"error\":\"unauthorized\"}"
    probe = probe_of(serve(answer), header="Server", field="version", version="3.4.3")
    assert probe.passes(probe.request())


def test_names_are_resolved_and_all_addresses_tried(serve):
    assert probe_of(serve(READY), host="localhost").request().status == 204


def test_proxies_are_not_used(serve, monkeypatch):
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    assert probe_of(serve(READY)).request().status == 204


@pytest.mark.parametrize("answer", [b"", b"nonsense\r\n\r\n", b"HTTP/1.1 xyz\r\n\r\n"])
def test_invalid_http_is_no_response(serve, answer):
    found = probe_of(serve(answer)).request()
    assert found.status == 0 and found.error


def test_a_closed_port_is_no_response():
    closed = socket.socket()
    closed.bind(("127.0.0.1", 0))
    port = closed.getsockname()[1]
    closed.close()
    found = probe_of(port).request()
    assert found.status == 0 and "refused" in found.error
    assert describe(found).startswith("no response (")


def test_a_silent_server_times_out(serve):
    listener = socket.socket()
    listener.bind(("127.0.0.1", 0))
    listener.listen(1)
    found = probe_of(listener.getsockname()[1]).request(limit=0.05)
    listener.close()
    assert found.status == 0 and "timed out" in found.error


@pytest.mark.parametrize("certificate", [OWN, SERVER], ids=["alone", "after its key"])
def test_tls_with_the_own_certificate(serve, certificate):
    assert probe_of(serve(READY, tls=True), "https", certificate=certificate).request() == ProbeResult(204, "1.4.3", "")


def test_a_certificate_with_a_comment_that_is_not_utf8(serve, tmpdir):
    commented = tmpdir.join("server.pem")
    with open(OWN, "rb") as plain:
        commented.write_binary(b"subject=O = M\xfcller\n" + plain.read())
    assert probe_of(serve(READY, tls=True), "https", certificate=str(commented)).request().status == 204


def test_tls_with_another_certificate(serve):
    found = probe_of(serve(READY, tls=True), "https", certificate=ANOTHER).request()
    assert found.status == 0 and found.error == "the server's certificate is not the one in " + ANOTHER


def test_a_certificate_that_was_renewed_on_disk_is_named(serve):
    url = "https://127.0.0.1:{0}".format(serve(READY, tls=True))
    with pytest.raises(FleetError, match="renewed since the start") as caught:
        Api({"url": url, "certificate": ANOTHER, "timeout": 5, "username": None, "password": None})
    assert caught.value.facts["reason"] == "api-tls"


def test_tls_verified_by_a_ca(serve):
    assert probe_of(serve(READY, tls=True), "https", host="localhost", ca_path=OWN).request().status == 204


def test_tls_of_an_unknown_ca(serve):
    found = probe_of(serve(READY, tls=True), "https", host="localhost", ca_path=ANOTHER).request()
    assert found.status == 0 and "certificate" in found.error.lower()


def test_a_missing_certificate_file_is_no_response(serve):
    assert "nonexistent" in probe_of(serve(READY, tls=True), "https", certificate="/nonexistent.pem").request().error


@pytest.mark.parametrize("url", ["127.0.0.1:8086", "ftp://127.0.0.1/", "http:///ping"])
def test_invalid_urls(url):
    with pytest.raises(FleetError):
        Probe(url)


class Script(object):
    """A probe that gives answers in turn, the last one for ever; and a clock that its sleeps move."""

    def __init__(self, *answers):
        self.answers = list(answers)
        self.time = 0.0
        self.asked = 0
        self.url, self.version, self.timeout = "http://127.0.0.1/", "1.4.3", 10.0

    def request(self):
        self.asked += 1
        return self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]

    def passes(self, answer):
        return answer.status == 204

    def sleep(self, seconds):
        self.time += seconds


REFUSED, GOOD = ProbeResult(0, "", "refused"), ProbeResult(204, "1.4.3", "")


def wait(script, failing=lambda: "", advanced=lambda: False):
    wait_ready(script, lambda: script.time, script.sleep, failing, advanced)


def test_waits_as_long_as_needed_and_no_longer():
    script = Script(REFUSED, REFUSED, REFUSED, GOOD)
    wait(script)
    assert script.asked == 4 and script.time == pytest.approx(0.03)


def test_gives_up_in_time_with_the_last_response():
    script = Script(ProbeResult(503, "1.4.3", ""))
    with pytest.raises(FleetError) as caught:
        wait(script)
    assert "not ready after 10 seconds" in str(caught.value) and "status 503, version 1.4.3" in str(caught.value)
    assert script.time == pytest.approx(10.0, abs=0.1)


def test_the_timeout_counts_from_the_last_progress():
    script = Script(REFUSED)
    with pytest.raises(FleetError):
        wait(script, advanced=lambda: script.time < 100)
    assert script.time == pytest.approx(110.0, abs=0.1)


def test_a_failed_service_ends_the_wait_early():
    script = Script(REFUSED)
    with pytest.raises(FleetError) as caught:
        wait(script, lambda: "the service failed")
    assert str(caught.value) == "version 1.4.3 did not come up: the service failed." and script.time == 0


def test_a_response_overrides_a_suspected_failure():
    script = Script(REFUSED, GOOD)
    wait(script, lambda: "the service crashes")
    assert script.asked == 2


@pytest.mark.parametrize("options,not_ready", [({}, "status 401, version not given"), ({"header": ""}, "")])
def test_a_bare_401_passes_only_the_probe_that_expects_no_header(serve, monkeypatch, options, not_ready):
    monkeypatch.setattr(node_start_info, "PAUSES", [0])
    url = "http://127.0.0.1:{0}/status".format(serve(b"HTTP/1.1 401 Unauthorized\r\n\r\n"))
    params = {name: spec.get("default") for name, spec in node_start_info.ARGUMENTS.items()}
    params.update(service="db", ready=dict(options, url=url))
    assert node_start_info.execute(params, False) == {
        "changed": False,
        "problems": [],
        "subjects": [],
        "not_ready": not_ready,
    }


def test_one_failed_attempt_does_not_refuse_a_node(monkeypatch):
    responses = [ProbeResult(503, "", ""), ProbeResult(200, "", "")]
    monkeypatch.setattr(node_start_info.time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(node_start_info.Probe, "request", lambda *_arguments: responses.pop(0))
    assert node_start_info._failure_of(node_start_info.Probe("http://127.0.0.1/")) == ""
