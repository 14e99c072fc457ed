# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

TESTS = Path(__file__).parents[2]
PACKAGE = (TESTS / "fixtures/packages/influxdb_1.4.3_amd64.deb").read_bytes()


class Vendor(BaseHTTPRequestHandler):
    def do_GET(self):
        kind = self.path[1:].partition("_")[0]
        body = b"<html>" if kind == "page" else PACKAGE
        self.send_response({"missing": 404, "moved": 302, "plain": 302}.get(kind, 200))
        self.send_header("Location", f"http://{self.headers['Host']}/good" if kind == "plain" else "/good")
        self.send_header("Content-Length", str(len(body) + (kind == "cut")))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def download(tmp_path):
    request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=vendor -addext subjectAltName=IP:127.0.0.1 -keyout key -out ca"
    subprocess.run(request.split(), cwd=tmp_path, capture_output=True, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "ca", tmp_path / "key")
    server = HTTPServer(("127.0.0.1", 0), Vendor)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    def run(kinds, versions="1.4.3", trusted=True):
        lines = [f"https://127.0.0.1:{server.server_port}/{kind}_{{0}}.deb {versions}" for kind in kinds]
        (tmp_path / "list").write_text("\n".join(["# a comment", "", *lines]))
        settings = {**os.environ, "no_proxy": "*", **({"CURL_CA_BUNDLE": "ca"} if trusted else {})}
        command = [sys.executable, "-B", TESTS / "real/download.py", "list", "packages"]
        code = subprocess.run(command, cwd=tmp_path, env=settings, check=False).returncode
        return code, {file.name: file.read_bytes() for file in (tmp_path / "packages").iterdir()}

    yield run
    server.shutdown()
    server.server_close()


def test_a_package_is_downloaded_once_and_only_from_a_trusted_server(download):
    assert download(["moved"], trusted=False) == (1, {})
    assert download(["moved"]) == download(["moved"], trusted=False) == (0, {"moved_1.4.3.deb": PACKAGE})


def test_only_a_whole_package_of_the_listed_version_is_kept(download, capfd):
    assert download(["missing", "page", "cut", "plain", "good"], "1.4.3 1.8.10") == (1, {"good_1.4.3.deb": PACKAGE})
    assert 'Protocol "http"' in capfd.readouterr().out
