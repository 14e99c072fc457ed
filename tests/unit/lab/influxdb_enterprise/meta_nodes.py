# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulated meta nodes and a data node on loopback."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from http.server import ThreadingHTTPServer
from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TESTS / "lab"))
sys.path.insert(0, str(TESTS / "lab/simulators/influxdb_enterprise"))

from enterprise_sim import meta as sim  # noqa: E402  (the path above is needed first)
from enterprise_sim.node import Settings  # noqa: E402
from enterprise_sim.web import Request, Response, send_request, serve  # noqa: E402

from dbfleet_lab.loopback.processes import ports  # noqa: E402

VERSION = "1.8.11-c1.2.0"
SHARD = {"id": 1, "key": ["metrics", "autogen", "2026-10-26T00:00:00Z"], "end": "2026-11-02T00:00:00Z", "size": 160}


class Node:
    """A meta node on loopback that polls its peers on demand."""

    def __init__(self, folder: Path) -> None:
        http, raft = ports(2)
        folder.mkdir()
        config = folder / "meta.conf"
        config.write_text(
            f'hostname = "127.0.0.1"\n[meta]\n  dir = "{folder}"\n  http-bind-address = ":{http}"\n  bind-address = ":{raft}"\n'
        )
        self.meta = sim.Meta(Settings(str(config)), VERSION)
        self.server: ThreadingHTTPServer = serve(("127.0.0.1", http), self.handle, VERSION)

    def handle(self, request: Request) -> Response:
        return self.meta.initialize(request) if request.page == "/welcome" else self.meta.handle(request)

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()


@pytest.fixture
def data_node() -> Iterator[str]:
    """The cluster address of a data node."""
    [port] = ports(1)

    def handle(request: Request) -> Response:
        there = {"tcpAddr": f"127.0.0.1:{port}", "httpAddr": "127.0.0.1:8086"}
        return Response.of(there if request.page == "/join" else [SHARD])

    server = serve(("127.0.0.1", port), handle, VERSION)
    yield f"127.0.0.1:{port}"
    server.shutdown()
    server.server_close()


def posted(node: Node, page: str, address: str) -> Response:
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    return send_request(node.meta.http, Request("POST", page, form, f"addr={address}".encode()), timeout=5)


def poll(nodes: list[Node]) -> None:
    for _time in range(2):
        for node in nodes:
            node.meta.poll()
