# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Forming and running a simulated cluster does not depend on the timing of its threads."""

from __future__ import annotations

import json
import sys
import threading
from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TESTS / "lab/simulators/influxdb_enterprise"))
sys.path.insert(0, str(TESTS / "lab"))

from enterprise_sim.data import Data, Queue  # noqa: E402
from enterprise_sim.meta import Meta  # noqa: E402
from enterprise_sim.node import Settings  # noqa: E402
from enterprise_sim.web import Request, Response  # noqa: E402

from dbfleet_lab.clients.influxdb_meta_api import MetaNode  # noqa: E402  (the paths above are needed first)

VERSION = "1.8.11-c1.2.0"


@pytest.fixture
def settings(tmp_path):
    config = tmp_path / "node.conf"
    config.write_text(f'[meta]\n  dir = "{tmp_path}"\n')
    return Settings(str(config))


def interrupt_writes(monkeypatch, action):
    """Run an action whenever a file has been opened for writing and is still empty."""

    def write_text(path, text, encoding):
        with path.open("w", encoding=encoding) as file:
            action()
            file.write(text)

    monkeypatch.setattr(Path, "write_text", write_text)


def test_a_data_node_can_poll_while_it_is_added(settings, monkeypatch):
    """An exception would end the polling thread, and the node would never report its version."""
    data = Data(settings, VERSION)
    interrupt_writes(monkeypatch, data.poll)
    assert data.serve_members(Request("POST", "/join", {}, b"[]")).status == 200
    assert json.loads(data.file.read_text()) == {"MetaServers": []}


def test_a_meta_node_that_was_stopped_while_saving_starts_again(settings, monkeypatch):
    meta = Meta(settings, VERSION)
    meta.save({**meta.state, "index": 1})
    interrupt_writes(monkeypatch, sys.exit)
    with pytest.raises(SystemExit):
        meta.save({**meta.state, "index": 2})
    monkeypatch.undo()
    assert Meta(settings, VERSION).state["index"] == 1


def test_the_queue_size_omits_a_request_that_was_sent_meanwhile(tmp_path, monkeypatch):
    queue = Queue(tmp_path)
    (tmp_path / "2").write_text("queued")
    monkeypatch.setattr(Queue, "files", [tmp_path / "1", tmp_path / "2"])
    assert queue.bytes == len("queued")


def test_a_queue_drains_to_a_busy_node(tmp_path, monkeypatch):
    def respond_after_three_seconds(_address, _request, timeout=1.0):
        if timeout < 3:
            raise TimeoutError
        return Response(204)

    monkeypatch.setattr("enterprise_sim.data.send_request", respond_after_three_seconds)
    queue = Queue(tmp_path)
    queue.put(Request("POST", "/write"))
    queue.send("data2")
    assert queue.files == []


def test_a_data_node_finishes_a_write_before_it_stops(settings, monkeypatch):
    """Otherwise only its own replica would have the write, and the comparison would fail the upgrade."""
    data = Data(settings, VERSION)
    data.meta_servers = ["meta1"]
    stop = threading.Thread(target=data.finish_changes)

    def stop_meanwhile(_request):
        stop.start()
        stop.join(0.1)
        assert stop.is_alive()

    monkeypatch.setattr(data, "replicate", stop_meanwhile)
    data.handle(Request("POST", "/write"))
    stop.join()
    assert data.handle(Request("POST", "/write")).status == 503


def test_a_cluster_without_a_quorum_is_not_ready(monkeypatch):
    monkeypatch.setattr(MetaNode, "members", lambda _node: [])
    assert not MetaNode("meta1").has_all_versions()


@pytest.mark.parametrize(("known", "dropped"), [({1}, ["/query?q=DROP%20SHARD%203"]), (set(), [])])
def test_a_data_node_forgets_only_absent_shards_that_the_meta_nodes_lack(
    known, dropped, settings, tmp_path, monkeypatch
):
    """Shard 1 is lost, which a verification must still see. Shard 2 is too new for the meta nodes."""
    data = Data(settings, VERSION)
    data.folders["data"] = str(tmp_path)
    (tmp_path / "db/rp/2").mkdir(parents=True)
    sent = []
    monkeypatch.setattr(data, "shards", lambda: [{"id": number, "key": ["db", "rp", ""]} for number in (1, 2, 3)])
    monkeypatch.setattr(data, "shards_of_meta_nodes", lambda: known)
    monkeypatch.setattr(data, "forward", lambda request: sent.append(request.path))
    data.forget_unknown_shards()
    assert sent == dropped
