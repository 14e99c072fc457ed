# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulator matches the recorded responses of real 0.7.3, 0.8.3 and 0.8.8 to the collection's requests."""

from __future__ import annotations

import json
from typing import Any
from urllib.parse import urlencode

import pytest

from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy import session
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import Recording, path_of, text_of


def ask(server: Any, exchange: dict[str, Any]) -> Any:
    """Replay a recorded request."""
    method, _space, path = exchange["ask"].partition(" ")
    target = f"{path}?{urlencode(exchange.get('query', {}))}"
    body = json.dumps(exchange["body"]) if "body" in exchange else None
    return server.request(method, target, body, f"{exchange['user']}:root" if "user" in exchange else None)


@pytest.fixture(scope="module")
def told(shared_servers: Any) -> dict[str, list[Any]]:
    """The simulator's responses for each version, upgrading the same data directory."""
    server = shared_servers.new()
    answers: dict[str, list[Any]] = {}
    for release in session.SESSIONS:
        server.start(release)
        if not answers:
            session.fill(lambda path, content: server.request("POST", path, json.dumps(content), "root:root"))
        answers[release] = []
        for exchange in Recording.read(path_of("influxdb_legacy", release)).exchanges:
            answers[release].append(ask(server, exchange))
            if exchange["ask"].endswith("/migrate_data"):
                server.wait_until_migrated()
        assert server.stop() == 0
    return answers


@pytest.mark.parametrize("release", session.SESSIONS)
def test_responses_match_the_recording(told: Any, release: str) -> None:
    differing = []
    for exchange, answer in zip(
        Recording.read(path_of("influxdb_legacy", release)).exchanges, told[release], strict=True
    ):
        wanted, found = (exchange["status"], text_of(exchange)), (answer.status, session.normal(answer.text))
        if wanted != found:
            differing.append({"ask": exchange, "found": found})
    assert differing == []
