# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison of two databases over HTTP, with documents as a replication writes them."""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import changes
from ansible_collections.dbfleet.upgrade.plugins.modules import couchdb_compare
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.loopback.couchdb import HOST, PASSWORD, USER, Server
from dbfleet_lab.shell import wait_until

SOURCE, TARGET = "t/one+x", "copy_$()"


def compare(member: Server, **more: Any) -> Any:
    server = {"host": HOST, "port": member.port, "username": USER, "password": PASSWORD}
    arguments = {"source": server, "target": server, "database": SOURCE, "target_database": TARGET, "wait": 0, **more}
    return execute(couchdb_compare, arguments, False)


def replicate(member: Server, database: str, documents: list[dict[str, Any]]) -> None:
    path = f"/{quote(database, safe='')}/_bulk_docs?w=3"
    assert member.request("POST", path, {"new_edits": False, "docs": documents})[0] in (201, 202)


def test_a_copy_is_equal_until_one_leaf_differs(nodes: list[Server], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(changes, "PIECE", 500)
    member = nodes[0]
    documents: list[dict[str, Any]] = [{"_id": f"ü {number}/+", "_rev": "1-a", "n": number} for number in range(300)]
    documents += [{"_id": "conflict", "_rev": "1-a"}, {"_id": "conflict", "_rev": "1-b"}]
    documents += [{"_id": "gone", "_rev": "1-a", "_deleted": True}, {"_id": "_design/app", "_rev": "1-a"}]
    for name, order in ((SOURCE, documents), (TARGET, documents[::-1])):
        member.put(f"/{quote(name, safe='')}?q=2&n=3")
        replicate(member, name, order)
    found = compare(member)
    assert found["equal"] and not found["moving"]
    assert found["documents"] == {"source": 303, "target": 303}
    replicate(member, SOURCE, [{"_id": "conflict", "_rev": "1-c"}, {"_id": "new", "_rev": "1-a"}])
    found = compare(member)
    assert found["differences"] == {"missing": 1, "extra": 0, "newer": 0, "revisions": 1, "moving": 0, "conflicts": 0}
    assert sorted(first["id"] for first in found["first"]) == ["conflict", "new"]
    assert PASSWORD not in str(found)


def test_local_documents_are_listed_without_those_of_the_cluster(nodes: list[Server]) -> None:
    member = nodes[0]
    member.put("/db")
    member.put("/db/_local/settings", {"v": 1})
    member.put("/db/doc", {})
    member.post("/db/_sync_shards")
    wait_until("a shard has a checkpoint", lambda: "shard-sync" in str(member.get("/db/_local_docs")))
    assert compare(member, database="db", target_database="db")["local"] == {
        "missing": 0,
        "first": [],
        "different": [],
        "extra": [],
    }
    member.put("/other?q=2&n=3")
    found = compare(member, database="db", target_database="other")
    assert found["local"] == {"missing": 1, "first": ["_local/settings"], "different": [], "extra": []}
