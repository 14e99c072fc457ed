# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A finished migration stays finished, whatever is done to retire the old cluster."""

from __future__ import annotations

import pytest
from couch_migration import Migration

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.names import FINISH_MARKER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import replication

READ_ONLY = {"validate_doc_update": "function () { throw({forbidden: 'migrated'}); }"}


def fill(server, name, count=100):
    server.put(f"/{name}?q=2")
    server.post(f"/{name}/_bulk_docs", {"docs": [{"_id": f"d{n:03}"} for n in range(count)]})


def delete_documents(server, count=100):
    rows = server.get(f"/shop/_all_docs?startkey=%22d%22&limit={count}")["rows"]
    tombstones = [{"_id": row["id"], "_rev": row["value"]["rev"], "_deleted": True} for row in rows]
    server.post("/shop/_bulk_docs", {"docs": tombstones})


def content(server):
    """Return everything of the database shop that a migration can write."""
    parts = ("_all_docs", "_local_docs?include_docs=true", "_security", "_revs_limit")
    return [server.get(f"/shop/{part}") for part in parts]


def lock_down(server):
    server.put("/shop/_design/read-only", READ_ONLY)
    server.put("/shop/_security", {"members": {"names": ["nobody"]}})
    server.put("/shop/_revs_limit", 1)
    server.put("/shop/_local/retired", {})


def recreate(server):
    server.delete("/shop")
    server.put("/shop")


@pytest.fixture
def migration(old, new, monkeypatch):
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))
    fill(old, "shop")
    return Migration(old, new)


@pytest.fixture
def finished(new, migration):
    assert migration.run("finish", "s*").status == "done"
    new.put("/shop/by-the-application", {})
    return migration


@pytest.mark.parametrize("record", ["state file", "marker"])
def test_retiring_the_old_database_changes_nothing(old, new, finished, record):
    """0.7.0 left only the state file. A replaced old node leaves only the marker."""
    if record == "marker":
        finished.stored = {}
    else:
        new.delete(f"/shop/{FINISH_MARKER}")
    new.post("/shop/_purge", {"d099": [new.get("/shop/d099")["_rev"]]})
    before = content(new)
    for retire in (lambda server: delete_documents(server, 50), lock_down, recreate):
        retire(old)
        assert finished.run("finish", "s*", "documents-there,late-writes,target-changed").status == "nothing"
    assert content(new) == before


def test_a_later_batch_leaves_an_emptied_database_alone(old, new, finished):
    before = content(new)
    delete_documents(old)
    assert finished.run("finish", "s*").status == "nothing"
    fill(old, "stock", 3)
    run = finished.run("finish", "s*")
    assert run.status == "done" and "neither copied nor compared again: shop" in run.detail
    assert content(new) == before and new.get("/stock")["doc_count"] == 3


def test_late_writes_do_not_bring_the_deletions_along(old, new, finished):
    before = content(new)
    delete_documents(old)
    late = old.put("/shop/late", {})
    run = finished.run("finish", "s*", "late-writes")
    assert run.status == "refused" and "shop (100 documents)" in run.findings["destructive-copy"]
    old.delete(f"/shop/late?rev={late['rev']}")
    assert finished.run("finish", "s*").status == "nothing"
    assert content(new) == before


def test_emptying_between_the_switch_and_the_finish(old, new, migration):
    migration.run("compare", "shop")
    delete_documents(old, 1)
    assert migration.run("compare", "shop").status == "waiting"  # the first one was a rehearsal
    delete_documents(old)
    for step in ("compare", "finish"):
        assert "shop (99 documents)" in migration.run(step, "shop").findings["destructive-copy"]
    old.delete("/shop")
    assert migration.run("finish", "shop").status == "refused"
    assert migration.run("finish", "shop", "database-deleted").status == "done"
    assert migration.run("finish", "shop").status == "nothing"
    assert new.get("/shop")["doc_count"] == 99


def test_the_modules_need_force(old, new, finished):
    before = content(new)
    assert not finished.call("security", database="shop")["changed"]
    delete_documents(old)
    lock_down(old)
    calls = [("replication", {}), ("replication", {"state": "completed"}), ("metadata", {}), ("security", {})]
    for name, options in calls:
        for check_mode in (True, False):
            result = finished.call(name, database="shop", check_mode=check_mode, may_fail=True, **options)
            assert result["reason"] == "finished"
    assert content(new) == before

    fill(old, "archive", 0)
    old.put("/archive/other", {})
    assert finished.call("replication", database="archive", target_database="shop", state="completed")["changed"]
    for name, options in calls[1:]:
        finished.call(name, database="shop", force=True, **options)
    assert new.get("/shop/_design/read-only") and new.get("/shop/_security") == old.get("/shop/_security")


def test_the_marker_is_not_migrated_onwards(old, new, finished):
    old.delete("/shop")
    onwards = Migration(new, old)
    assert onwards.run("compare", "shop").status == "waiting"
    assert old.request("GET", f"/shop/{FINISH_MARKER}")[0] == 404
