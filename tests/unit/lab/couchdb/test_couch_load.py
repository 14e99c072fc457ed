# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The test clients detect lost and stale data, and report nothing on a healthy cluster."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from couchdb_sim.cluster import ADMIN, PASSWORD, Cluster, Member

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "lab"))

from dbfleet_lab.clients import couch_load
from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.shell import wait_until


def client(member: Member) -> Couch:
    return Couch(member.address, (ADMIN, PASSWORD), member.port)


@pytest.fixture(autouse=True)
def _short(monkeypatch: pytest.MonkeyPatch) -> None:
    """These clusters replicate writes immediately."""
    monkeypatch.setattr(couch_load, "SETTLING", 0.3)


def until(load: Load, condition: Callable[[], bool]) -> None:
    wait_until("the clients saw it", condition)
    assert load.writes > 0


def test_a_healthy_cluster_loses_nothing(cluster: Cluster) -> None:
    with Load(client(cluster.members[0])) as load:
        until(load, lambda: load.writes > 60 and load.reads > 60)
    assert (load.retried, load.failures, load.stale) == ([], [], [])
    assert len(load.acknowledged) < load.writes
    assert load.lost([client(member) for member in cluster.members]) == []


def test_a_node_that_returns_too_soon_serves_stale_data(slow_cluster: Cluster) -> None:
    first, _second, third = slow_cluster.members
    with Load(client(first)) as load:
        until(load, lambda: load.writes > 20)
        third.kill()
        until(load, lambda: load.writes > 60)
        third.start()
        load.balancer = client(third)
        until(load, lambda: bool(load.stale))
    assert load.failures == []
    assert any("instead of" in one for one in load.lost([client(third)], limit=0))
    assert load.lost([client(first)]) == []


def test_a_failed_retry_is_a_failure(cluster: Cluster) -> None:
    first, _second, third = cluster.members
    with Load(client(first)) as load:
        until(load, lambda: load.writes > 20)
        third.kill()
        load.balancer = client(third)
        until(load, lambda: bool(load.failures))
        load.balancer = client(first)
        until(load, lambda: load.writes > 40)
    assert len(load.retried) >= len(load.failures) > 0
    assert load.lost([client(first)]) == []


def test_a_write_with_a_lost_response_counts_as_written(cluster: Cluster) -> None:
    """The second attempt is a conflict with the first."""
    [first, *_others] = cluster.members
    load = Load(client(first), "db")
    document = {"turn": 7}
    made = client(first).put("db", "lost answer", body=document)["rev"]
    assert load.put_again("lost answer", document) == made
    with pytest.raises(couch_load.LabError, match="conflict"):
        load.put_again("lost answer", {"turn": 8})


def test_only_a_later_generation_makes_a_revision_stale() -> None:
    write = couch_load.Write("10-a", time.monotonic())
    assert [write.is_newer_than(held) for held in ("9-b", "10-a", "11-c")] == [True, False, False]
