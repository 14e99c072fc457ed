# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every acknowledged write is in the new cluster, and the old cluster is unchanged."""

from __future__ import annotations

import json
from typing import Any

import pytest
from conftest import note
from holdings import Couch, holdings

OF_THE_CLUSTER = ("_replicator", "_global_changes")


@pytest.fixture(scope="module")
def both(old: Couch, new: Couch, clients: dict[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Each database's security object and document revisions, excluding the clients' later writes."""
    left_out = (*OF_THE_CLUSTER, clients["database"])
    before, after = (holdings(couch)["databases"] for couch in (old, new))
    return tuple({name: one for name, one in held.items() if name not in left_out} for held in (before, after))


def test_clients_lost_nothing(clients: dict[str, Any]) -> None:
    assert min(clients["writes"]) > 10
    assert (clients["failures"], clients["stale"], clients["lost"]) == ([], [], [])


def test_every_document_is_there(both: tuple[dict[str, Any], dict[str, Any]]) -> None:
    """Compares all leaf revisions, to cover conflicts and deletions."""
    before, after = both
    assert sum(len(one["documents"]) for one in before.values()) > 1000
    assert {name: one["documents"] for name, one in before.items()} == {
        name: one["documents"] for name, one in after.items()
    }


def test_security_objects_are_equal(both: tuple[dict[str, Any], dict[str, Any]]) -> None:
    assert {name: one["security"] for name, one in both[0].items()} == {
        name: one["security"] for name, one in both[1].items()
    }
    assert both[1]["accounts"]["security"]["members"]["names"] == ["clerk"]


def test_attachments_are_there(old: Couch, new: Couch) -> None:
    assert old.get("accounts", "with a file") == new.get("accounts", "with a file")
    assert new.get("accounts", "with a file")["_attachments"]["größe.txt"]["length"] == 16


def test_indexes_work(old: Couch, new: Couch) -> None:
    view = ("accounts", "_design", "reports", "_view", "by_note")
    assert new.get(*view)["rows"] == old.get(*view)["rows"] == [{"key": None, "value": 143}]
    assert new.post("accounts", "_explain", body={"selector": {"number": 7}})["index"]["name"] == "by_number"


def test_metadata_is_there(new: Couch) -> None:
    assert (new.get("accounts", "_revs_limit"), new.get("accounts", "_local", "settings")["theme"]) == (5000, "dark")


def test_the_first_batch_claims_only_its_databases() -> None:
    report = note("report-moved/batch/report.json")
    assert report["verdict"].startswith("The selected databases of db1")
    assert report["nodes"][0]["fingerprint"]["after"]["databases"] == 2
    assert "new-cluster-disk" not in json.dumps(report)


def test_no_replication_is_left(new: Couch) -> None:
    rows = new.get("_replicator", "_all_docs")["rows"]
    assert [row["id"] for row in rows if not row["id"].startswith("_design/")] == []


def test_report_confirms_the_migration() -> None:
    report = note("report-moved/report.json")
    assert report["ok"] and [(node["name"], node["status"], node["data"]) for node in report["nodes"]] == [
        ("db1", "done", "same")
    ]
    assert "lab-admin-pw" not in json.dumps(report)


def test_the_second_run_had_nothing_to_do() -> None:
    report = note("report/report.json")
    assert report["ok"] and [node["status"] for node in report["nodes"]] == ["nothing"]
