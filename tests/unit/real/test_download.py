# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import io
import os
import ssl
import subprocess
import sys
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow
TESTS = Path(__file__).parents[2]
PACKAGE = (TESTS / "fixtures/packages/influxdb_1.4.3_amd64.deb").read_bytes()

CLUSTER = "1.8.11-c1.2.0"
BINARIES = ["influx", "influx_inspect", "influxd", "influxd-ctl", "influxd-meta"]
SCRIPT = f"#!/bin/sh\necho 'InfluxDB v{CLUSTER} (git: master 194fcaa)'\n".encode()


def cluster_archive(names, content=SCRIPT):
    """Return an archive with the layout of InfluxDB Cluster's static builds."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name in [*names, "influxdb.conf"]:
            member = tarfile.TarInfo(f"./influxdb-cluster-{CLUSTER}-1/{name}")
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return packed.getvalue()


BODIES = {
    "page": b"<html>",
    "cluster": cluster_archive(BINARIES),
    "incomplete": cluster_archive(BINARIES[:-1]),
    "truncated": cluster_archive(BINARIES)[:150],
    "foreign": cluster_archive(BINARIES, b"for another machine"),
}


class Vendor(BaseHTTPRequestHandler):
    def do_GET(self):
        kind = self.path[1:].partition("_")[0]
        body = BODIES.get(kind, PACKAGE)
        self.send_response({"missing": 404, "moved": 302, "plain": 302}.get(kind, 200))
        self.send_header("Location", f"http://{self.headers['Host']}/good" if kind == "plain" else "/good")
        self.send_header("Content-Length", str(len(body) + (kind == "cut")))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def download(tmp_path):
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    request = f"openssl req -x509 {key} -subj /CN=vendor -addext subjectAltName=IP:127.0.0.1 -keyout key -out ca"
    subprocess.run(request.split(), cwd=tmp_path, capture_output=True, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "ca", tmp_path / "key")
    server = HTTPServer(("127.0.0.1", 0), Vendor)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()

    def run(kinds, versions="1.4.3", trusted=True, suffix="deb"):
        lines = [f"https://127.0.0.1:{server.server_port}/{kind}_{{0}}.{suffix} {versions}" for kind in kinds]
        (tmp_path / "list").write_text("\n".join(["# a comment", "", *lines]))
        settings = {**os.environ, "no_proxy": "*", **({"CURL_CA_BUNDLE": "ca"} if trusted else {})}
        command = [sys.executable, "-B", TESTS / "real/download.py", "list", "packages"]
        code = subprocess.run(command, cwd=tmp_path, env=settings, check=False).returncode
        directory = tmp_path / "packages"
        files = [path for path in directory.rglob("*") if path.is_file()]
        return code, {str(file.relative_to(directory)): file.read_bytes() for file in files}

    yield run
    server.shutdown()
    server.server_close()


def test_a_package_is_downloaded_once_and_only_from_a_trusted_server(download):
    assert download(["moved"], trusted=False) == (1, {})
    assert download(["moved"]) == download(["moved"], trusted=False) == (0, {"moved_1.4.3.deb": PACKAGE})


def test_only_a_whole_package_of_the_listed_version_is_kept(download, capfd):
    assert download(["missing", "page", "cut", "plain", "good"], "1.4.3 1.8.10") == (1, {"good_1.4.3.deb": PACKAGE})
    assert 'Protocol "http"' in capfd.readouterr().out


def test_the_binaries_of_a_cluster_release_are_downloaded_once(download):
    binaries = {f"{CLUSTER}/{name}": SCRIPT for name in BINARIES}
    assert download(["cluster"], CLUSTER, suffix="tar.gz") == (0, binaries)
    assert download(["missing"], CLUSTER, suffix="tar.gz") == (0, binaries)


@pytest.mark.parametrize(
    ("kind", "version", "message"),
    [
        ("missing", CLUSTER, "404"),
        ("page", CLUSTER, "is not a complete archive"),
        ("truncated", CLUSTER, "is not a complete archive"),
        ("incomplete", CLUSTER, "lacks influxd-meta"),
        ("foreign", CLUSTER, "does not run on this machine"),
        ("cluster", "1.8.10-c1.1.2", "is not version 1.8.10-c1.1.2"),
    ],
)
def test_a_faulty_cluster_release_leaves_nothing(download, tmp_path, capfd, kind, version, message):
    assert download([kind], version, suffix="tar.gz") == (1, {})
    assert not (tmp_path / "packages" / version).exists()
    assert message in capfd.readouterr().out
