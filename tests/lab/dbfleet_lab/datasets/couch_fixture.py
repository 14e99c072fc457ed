# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small CouchDB data set with the edge cases that a comparison can miss.

Names contain slashes, plus signs, spaces and non-ASCII letters. There are updated, deleted and conflicting documents, a
custom security object, an empty database, a view and a Mango index.
"""

from __future__ import annotations

import random
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from dbfleet_lab.clients.couchdb_api import Couch

ADMIN = ("admin", "lab-admin-pw")
SYSTEM_DATABASES = ("_users", "_replicator", "_global_changes")
BATCH = 250
EXISTS = 412
NOTES = ("plain", 'say "hello", twice', "back\\slash", "grün • 漢字 • emoji 🙂", "", " padded ")
# Every Nth document is updated or deleted after it is written.
CHANGED, DELETED = 5, 20


@dataclass(frozen=True)
class Database:
    """A database's document count, and its readers other than administrators."""

    name: str
    count: int
    security: Mapping[str, Any] = field(default_factory=dict)


DATABASES = (
    Database("metrics/east", 600),
    Database("odd_$()+-/name", 250),
    Database(
        "accounts",
        150,
        {
            "admins": {"names": [], "roles": ["accounting-admin"]},
            "members": {"names": ["clerk"], "roles": ["accounting"]},
        },
    ),
    Database("empty", 0),
)
# Two first revisions of one document, as after a network partition.
CONFLICT = (
    {"_id": "in conflict", "_rev": "1-967a00dff5e02add41819138abb3284d", "side": "east"},
    {"_id": "in conflict", "_rev": "1-2f1a6a2e5c3a1c3f3c6f0d1b8a9e7d54", "side": "west"},
)
VIEWS = {"by_note": {"map": "function (doc) { emit(doc.note, doc.number); }", "reduce": "_count"}}


def load(couch: Couch) -> int:
    """Load the data through one node, idempotently. Return the number of documents written."""
    for database in DATABASES:
        couch.put(database.name, tolerate=[EXISTS])
        if database.security:
            couch.put(database.name, "_security", body=database.security)
        documents = list(_documents(database))
        for start in range(0, len(documents), BATCH):
            _write(couch, database.name, documents[start : start + BATCH])
    couch.post(DATABASES[0].name, "_bulk_docs", body={"new_edits": False, "docs": CONFLICT})
    # The Cloudant Local simulator has no indexes.
    if "Apache" in couch.get()["vendor"]["name"]:
        couch.post("accounts", "_bulk_docs", body={"docs": [{"_id": "_design/reports", "views": VIEWS}]})
        couch.post("accounts", "_index", body={"ddoc": "mango", "name": "by_number", "index": {"fields": ["number"]}})
    return sum(database.count for database in DATABASES) + 1


def _write(couch: Couch, database: str, documents: list[dict[str, Any]]) -> None:
    """Write documents, then update and delete some of those that did not exist before."""
    answers = couch.post(database, "_bulk_docs", body={"docs": documents})
    revisions = {answer["id"]: answer["rev"] for answer in answers if answer.get("ok")}
    new = [dict(document, _rev=revisions[document["_id"]]) for document in documents if document["_id"] in revisions]
    changes = [
        dict(document, changed=True, **({"_deleted": True} if document["number"] % DELETED == 0 else {}))
        for document in new
        if document["number"] % CHANGED == 0
    ]
    if changes:
        couch.post(database, "_bulk_docs", body={"docs": changes})


def _documents(database: Database) -> Iterator[dict[str, Any]]:
    """The same database always gets the same documents."""
    chance = random.Random(database.name)
    for number in range(database.count):
        name = chance.choice(("reading", "a/b c", "größe+1", 'quo"ted'))
        yield {"_id": f"{name} {number:05}", "number": number, "value": chance.random(), "note": chance.choice(NOTES)}
