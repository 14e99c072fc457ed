# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading a package on the controller, with a server on the loopback."""

from __future__ import annotations

import hashlib
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from ansible import context

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _limits
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import package_files
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

REAL = Path(__file__).parents[4] / "fixtures" / "packages" / "influxdb_1.4.3_amd64.deb"
DIGEST = hashlib.sha256(REAL.read_bytes()).hexdigest()
CONFIG = "/etc/influxdb/influxdb.conf"
RESPONSES = {
    "/SHA256SUMS": f"\r\n{'0' * 64}  y.deb\n{DIGEST} *./x.deb\n",
    "/huge.deb": f"Content-Length: {5 << 30}\r\n\r\n",
    "/unsized.deb": "\r\n" + "x" * 200,
}


def run(package, check_mode=False, cache_dir=None, **arguments):
    fleet, modules = scripted(Fleet, check_mode=check_mode)
    result = package_files.read(fleet.host, package, cache_dir, **arguments)
    assert modules.result["changed"] == result["changed"]
    return result


class Handler(BaseHTTPRequestHandler):
    """Serves the package at /x.deb, half of it at /half.deb, and nothing else."""

    asked: list[str]

    def do_GET(self) -> None:
        self.asked.append(self.path)
        body = REAL.read_bytes()
        if self.path.startswith("/redirect?"):
            self.wfile.write(f"HTTP/1.0 302 Found\r\nLocation: {self.path[10:]}\r\nContent-Length: 0\r\n\r\n".encode())
            return
        if self.path in RESPONSES:
            self.wfile.write(f"HTTP/1.0 200 OK\r\n{RESPONSES[self.path]}".encode())
            return
        self.send_response(200 if self.path.partition("?")[0] in ("/x.deb", "/half.deb") else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if self.path == "/half.deb" else body)

    def log_message(self, format: str, *args: Any) -> None:
        """Keep quiet."""


@pytest.fixture(autouse=True)
def home(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Keep what is read out of the cache of whoever runs the tests."""
    monkeypatch.setenv("HOME", str(tmp_path / "home"))


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    for name in ("http_proxy", "https_proxy", "all_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    return []


@pytest.fixture
def server(asked: list[str]) -> Iterator[str]:
    handler = type("CountingHandler", (Handler,), {"asked": asked})
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as running:
        thread = threading.Thread(target=running.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        yield f"127.0.0.1:{running.server_port}"
        running.shutdown()
        thread.join()


def test_a_file() -> None:
    result = run(
        {"file": str(REAL), "sha256": DIGEST.upper()},
        version="1.4.3",
    )
    assert not result.get("failed")
    assert {key: result[key] for key in result if key not in ("conffiles", "installed_size", "files")} == {
        "rpm_traits": [],
        "signed_by": "",
        "key_expired": "",
        "changed": False,
        "source": "file",
        "path": str(REAL),
        "sha256": DIGEST,
        "system": "",
        "defaults": "",
        "scripts": [],
        "checksum_verified": True,
        "deb_members": "control.tar.xz data.tar.xz",
        "size": REAL.stat().st_size,
        "manager": "dpkg",
        "name": "influxdb",
        "package_version": "1.4.3-1",
        "version": "1.4.3",
        "arch": "amd64",
        "relations": {},
    }
    assert result["conffiles"][CONFIG].startswith("[meta]\n")


def test_a_relative_file_is_looked_up_where_the_user_is(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(REAL.parent)
    assert run({"file": REAL.name})["path"] == str(REAL)


def test_a_file_in_the_home_directory(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("HOME", str(REAL.parent))
    assert run({"file": f"~/{REAL.name}"}, cache_dir=str(tmp_path))["path"] == str(REAL)


def test_a_repository_is_left_to_the_node() -> None:
    assert run({"repository": "influxdb"}) == {
        "changed": False,
        "source": "repository",
        "name": "influxdb",
    }


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_download_is_kept(server: str, asked: list[str], tmp_path: Path, check_mode: bool) -> None:
    package = {"url": f"http://{server}/x.deb", "sha256": DIGEST}
    first = run(package, check_mode=check_mode, cache_dir=str(tmp_path))
    again = run(package, check_mode=check_mode, cache_dir=str(tmp_path))
    assert (first["source"], first["changed"], first["version"]) == ("url", True, "1.4.3")
    assert first["path"] == str(tmp_path / DIGEST / "x.deb")
    assert again == {**first, "changed": False}
    assert asked == ["/x.deb"]


@pytest.mark.parametrize(
    ("package", "arguments", "expected"),
    [
        ({"file": str(REAL), "sha256": "0" * 64}, {}, f"has the SHA-256 {DIGEST}. Expected: {'0' * 64}"),
        ({"file": str(REAL), "sha256": "abc"}, {}, "64 hexadecimal digits"),
        ({"file": "/nonexistent/x.deb"}, {}, "/nonexistent/x.deb cannot be read"),
        ({"file": "/nonexistent/x.deb", "sha256": "0" * 64}, {}, "/nonexistent/x.deb cannot be read"),
        ({"file": __file__}, {}, "is not a package"),
        ({"file": str(REAL)}, {"version": 1.10}, "expect_version is the number 1.1, not a version"),
        ({"file": str(REAL)}, {"version": "1.4.2"}, "The package's version is 1.4.3. Expected: 1.4.2"),
        ({"repository": "influxdb; reboot"}, {}, "not a valid package name"),
        (
            {"url": "ftp://me:secret@example.com/x.deb", "sha256": DIGEST},
            {},
            "ftp://example.com/x.deb cannot be downloaded: only http",
        ),
        ({"url": "http://127.0.0.1:1/x.deb", "sha256": "abc"}, {}, "64 hexadecimal digits"),
    ],
)
def test_failures_say_what_was_found(package: dict[str, Any], arguments: dict[str, Any], expected: str) -> None:
    result = run(package, **arguments)
    assert result["failed"]
    assert expected in result["msg"]
    assert "What to do: " in result["msg"]


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("http://{server}/none.deb", "the server responded with 404 Not Found"),
        ("http://me:hush@{server}/none.deb?token=hush", "the server responded with 404 Not Found"),
        ("http://{server}/half.deb", "cannot be downloaded"),
        ("http://me:hush@{closed}/x.deb?token=hush", "Connection refused"),
        ("https://{server}/x.deb?token=hush", "SSL"),
    ],
)
def test_a_download_that_fails_says_why_and_keeps_nothing(
    server: str, tmp_path: Path, address: str, expected: str
) -> None:
    with socket.socket() as reserved:  # bound but not listening, so it refuses connections
        reserved.bind(("127.0.0.1", 0))
        url = address.format(server=server, closed=f"127.0.0.1:{reserved.getsockname()[1]}")
        result = run({"url": url, "sha256": DIGEST}, cache_dir=str(tmp_path))
    assert result["failed"]
    assert expected in result["msg"]
    assert "hush" not in result["msg"]
    assert not [path for path in tmp_path.rglob("*") if path.is_file()]


def test_a_digest_that_does_not_fit_the_download_names_both(server: str, tmp_path: Path) -> None:
    result = run({"url": f"http://{server}/x.deb", "sha256": "0" * 64}, cache_dir=str(tmp_path))
    assert DIGEST in result["msg"]
    assert "0" * 64 in result["msg"]


@pytest.mark.parametrize(
    "package",
    [
        {},
        {"file": "x.deb", "url": "http://127.0.0.1/x.deb", "sha256": DIGEST},
        {"file": "x.deb", "repository": "influxdb"},
        {"file": "x.deb", "sha256": DIGEST, "checksum": DIGEST},
        {"repository": "influxdb", "sha256": DIGEST},
        {"files": "x.deb"},
    ],
)
def test_exactly_one_source_is_given(package: dict[str, Any]) -> None:
    result = run(package)
    assert result["failed"]
    assert "package" in result["msg"]


@pytest.mark.parametrize("package", [str(REAL), REAL.as_uri(), f"file={REAL}", f'{{"file": "{REAL}"}}', REAL.name])
def test_a_package_as_a_string(monkeypatch, package):
    monkeypatch.setattr(context, "CLIARGS", {"args": [str(REAL)]})  # as if the playbook were beside the package
    result = run(package)
    assert (result["path"], result["checksum_verified"]) == (str(REAL), False)


@pytest.mark.parametrize("key", ["sha256", "checksum"])
@pytest.mark.parametrize("algorithm", ["md5", "sha256", "sha512"])
def test_checksums_as_in_get_url(server, asked, key, algorithm):
    right, wrong = (hashlib.new(algorithm, content).hexdigest() for content in (REAL.read_bytes(), b""))
    for source in ({"file": str(REAL)}, {"url": f"http://{server}/x.deb"}):
        assert f"Expected: {wrong}" in run({**source, key: f"{algorithm}:{wrong}"})["msg"]
        assert run({**source, key: f"{algorithm}:{right}"})["sha256"] == DIGEST
        assert not run({**source, key: f"{algorithm}:{right}"})["changed"]
    assert len(asked) == 2


def test_a_checksum_file(server):
    checksum = f"sha256:http://{server}/SHA256SUMS"
    assert run({"url": f"http://{server}/x.deb", "checksum": checksum})["checksum_verified"]
    assert "0 entries for z.deb" in run({"url": f"http://{server}/z.deb", "checksum": checksum})["msg"]


@pytest.mark.parametrize("name", ["huge.deb", "unsized.deb"])
def test_downloads_are_limited(server, monkeypatch, tmp_path, name):
    monkeypatch.setattr(_limits.PACKAGE, "maximum", 100)
    assert "exceeds the limit" in run({"url": f"http://{server}/{name}", "sha256": DIGEST})["msg"]
    assert not [path for path in tmp_path.rglob("*") if path.is_file()]


@pytest.fixture
def tls_server(asked, tmp_path):
    command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out ca.pem -subj /CN=test"
    subprocess.run([*command.split(), "-addext", "subjectAltName=IP:127.0.0.1"], cwd=tmp_path, check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "ca.pem", tmp_path / "key.pem")
    with ThreadingHTTPServer(("127.0.0.1", 0), type("TlsHandler", (Handler,), {"asked": asked})) as running:
        running.socket = tls.wrap_socket(running.socket, server_side=True)
        threading.Thread(target=running.serve_forever, kwargs={"poll_interval": 0.02}).start()
        yield f"https://127.0.0.1:{running.server_port}"
        running.shutdown()


def test_a_url_without_checksum_requires_verified_tls(server, tls_server, tmp_path):
    trusted = {"url": f"{tls_server}/x.deb", "ca_path": str(tmp_path / "ca.pem")}
    assert [run(trusted)["changed"], run(trusted)["changed"]] == [True, False]
    assert "CERTIFICATE_VERIFY_FAILED" in run(trusted["url"])["msg"]
    plain = f"http://{server}/x.deb"
    for change in ({"url": plain}, {"url": f"{tls_server}/redirect?{plain}"}, {"validate_certs": False}):
        assert "has no checksum" in run({**trusted, **change})["msg"]
