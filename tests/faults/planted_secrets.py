# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plants secrets in servers, and searches the events, output, reports and logs of a run for them."""

from __future__ import annotations

import base64
import re

import pytest
from conftest import CORE, installation

SECRET = re.compile(r"planted-[a-z-]+|lab-[a-z]+-(?:pw|token)")
"""Matches the planted secrets, and the lab's own."""
BASE64 = re.compile(r"[A-Za-z0-9+/]{16,}={0,2}")
VERBOSE = ("-vvv", "--diff")
LOGS = (
    "journalctl -o cat | grep -a 'Invoked with'; find /var/lib/dbfleet -name '*.log' -o -name journal.jsonl | xargs cat"
)
DESTINATIONS = "'http://kapacitor:planted-destination@127.0.0.1:1', 'http://127.0.0.1:2/?p=planted-query'"


@pytest.fixture(autouse=True)
def recorded_events(monkeypatch, tmp_path):
    monkeypatch.setitem(installation(CORE).settings, "ANSIBLE_CALLBACKS_ENABLED", "packed_once,recorded_events")
    monkeypatch.setenv("ANSIBLE_DISPLAY_ARGS_TO_STDOUT", "true")
    monkeypatch.setenv("RECORDED_EVENTS", str(tmp_path / "events.txt"))


def secrets_in(line):
    """Return the secrets in a line, also those in base64, as in a file's content or a header."""
    secrets = set(SECRET.findall(line))
    for encoded in BASE64.findall(line):
        # The run may begin inside a group of four characters, and may be cut off.
        for offset in range(4):
            digits = encoded[offset:].rstrip("=")
            padded = digits + "A" * (-len(digits) % 4)
            secrets.update(SECRET.findall(base64.b64decode(padded).decode("latin-1")))
    return secrets


def require_no_secrets(nodes, names, *runs):
    """Require that the runs succeeded, and that nothing which they left has a secret."""
    for run in runs:
        assert run.code == 0, run.report["verdict"]
    files = [nodes.folder / "events.txt", *nodes.folder.glob("output-*"), *nodes.folder.glob("reports-*/*")]
    texts = {str(path.relative_to(nodes.folder)): path.read_text("utf-8", "replace") for path in files}
    logs = {f"the logs of {name}": nodes.sh(name, LOGS) for name in names}
    assert all("Invoked with" in text for text in logs.values()), "a node has logged no module call"
    texts |= logs
    assert "fleet_run" in texts["events.txt"] and "reports-1/report.json" in texts
    exposed = []
    for source, text in texts.items():
        for line in text.splitlines():
            if secrets := secrets_in(line):
                exposed.append(f"{source}: {sorted(secrets)} in {line[:150]}")
    assert not exposed, "\n".join(exposed[:40])


def plant_in_couchdb(couch):
    for section, key in (("chttpd_auth", "secret"), ("jwt_keys", "hmac:_default"), ("replicator", "password")):
        couch.put("_node", "_local", "_config", section, key, body=f"planted-{section.replace('_', '-')}")
    couch.put(
        "_users", "org.couchdb.user:ann", body={"name": "ann", "type": "user", "roles": [], "password": "planted-user"}
    )
    header = "Basic " + base64.b64encode(b"ann:planted-header").decode()
    target = {"url": "http://127.0.0.1:1/b", "headers": {"Authorization": header}}
    couch.put("_replicator", "relay", body={"source": "http://ann:planted-url@127.0.0.1:1/a", "target": target})
