# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A read-only image registry on loopback, for the test machine's own podman."""

from __future__ import annotations

import re
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from dbfleet_lab.containers.server_images import MANIFEST, blob

REQUEST = re.compile(r"/v2/(\w[\w/]*)/(manifests|blobs)/(sha256:[0-9a-f]{64}|\w[\w.-]*)")


class Registry(ThreadingHTTPServer):
    """Serves one store on a free port."""

    def __init__(self, store: Path) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.store = store

    def answer(self, path: str) -> tuple[int, dict[str, str], bytes]:
        if path == "/v2/":
            return 200, {}, b"{}"
        if request := REQUEST.fullmatch(path):
            repository, kind, name = request.groups()
            tag = self.store / "repositories" / repository / "_manifests/tags" / name / "current/link"
            digest = tag.read_text(encoding="ascii") if tag.exists() else name
            if (file := blob(self.store, digest)).exists():
                media = MANIFEST if kind == "manifests" else "application/octet-stream"
                return 200, {"Content-Type": media, "Docker-Content-Digest": digest}, file.read_bytes()
        return 404, {}, b'{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}'


class _Handler(BaseHTTPRequestHandler):
    server: Registry

    def handle(self) -> None:
        # Clients try TLS first, and would wait for a timeout.
        if self.rfile.peek(1)[:1].isalpha():
            super().handle()

    def do_GET(self) -> None:
        status, headers, body = self.server.answer(self.path)
        self.send_response(status)
        for name, value in {"Content-Type": "application/json", "Content-Length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def do_HEAD(self) -> None:
        self.do_GET()
