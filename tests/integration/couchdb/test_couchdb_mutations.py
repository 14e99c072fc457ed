# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Seeded mutations of an identical copy. Each must invalidate the earlier verification, and the comparison must name it.

DBFLEET_SEEDS sets the number of seeds.
"""

from __future__ import annotations

import base64
import copy
import os
import random

import pytest
from couch_migration import Migration

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.differences import (
    Assessment,
)


def attachment(rng):
    return {"content_type": "text/plain", "data": base64.b64encode(rng.randbytes(64)).decode()}


def dataset(rng, database):
    """Return documents by id, and other resources by path."""
    users = [
        {"name": f"u{n}", "type": "user", "roles": [], "salt": "0", "password_sha": rng.randbytes(20).hex()}
        for n in range(20)
    ]
    bodies = {
        f"org.couchdb.user:{user['name']}": {**user, "n": rng.randrange(1000), "_attachments": {"f": attachment(rng)}}
        for user in users
    }
    if database != "_users":
        bodies["_design/js"] = {
            "views": {"v": {"map": "function (d) { emit(d.n, d.name) }", "reduce": "function () { return 1 }"}}
        }
        index = {"map": {"fields": {"n": "asc"}}, "reduce": "_count", "options": {"def": {"fields": ["n"]}}}
        bodies["_design/mango"] = {"language": "query", "views": {"v": index}}
    documents = {name: {**body, "_id": name, "_rev": "1-" + rng.randbytes(16).hex()} for name, body in bodies.items()}
    security = {"members": {"names": ["ann", "bob"]}, "admins": {"roles": ["ops"]}}
    return documents, {"_security": security, "_revs_limit": 500, "_purged_infos_limit": 500, "_local/app": {"a": 1}}


def mutations(rng, name, database):
    """Return the text that must be reported, and a function of documents and resources, for each mutation."""
    other = "2-" + rng.randbytes(16).hex()
    user = name.partition(":")[2]

    def view(design, **fields):
        return f"_design/{design}/_view/v", lambda docs, _: docs[f"_design/{design}"]["views"]["v"].update(fields)

    def resource(path, value):
        return path, lambda _, resources: resources.update({path: value})

    common = [
        (name, lambda docs, _: docs.pop(name)),
        (name, lambda docs, _: docs[name].update(roles=["boss"])),
        (name, lambda docs, _: docs[name].update(password_sha="0" * 40)),
        resource("_security", {"members": {"names": [rng.choice(["ann", "bob"])]}, "admins": {"roles": ["ops"]}}),
    ]
    if database == "_users":
        return common
    return [
        *common,
        (name, lambda docs, _: docs[name].update(_rev=other)),
        (name, lambda docs, _: docs[name].update(_deleted=True)),
        (name, lambda docs, _: docs.update(conflict={**docs[name], "_rev": other})),
        ("stray", lambda docs, _: docs.update(stray={"_id": "stray", "_rev": other})),
        (name, lambda docs, _: docs[name].pop("_attachments")),
        (name, lambda docs, _: docs[name]["_attachments"].update(f=attachment(rng))),
        (name, lambda docs, _: docs[name]["_attachments"]["f"].update(content_type="text/html")),
        resource("_security", {}),
        resource("_revs_limit", rng.randrange(1, 500)),
        resource("_purged_infos_limit", rng.randrange(1, 500)),
        resource("_local/app", {"a": True}),
        view("js", map=f"function (d) {{ if (d.name != '{user}') emit(d.n, d.name) }}"),
        view("js", map=f"function (d) {{ emit(d.n, d.name == '{user}' ? null : d.name) }}"),
        view("js", reduce="function () { return 2 }"),
        view("mango", map={"fields": {"name": "asc"}}),
    ]


def replace(server, database, before, after):
    """Purging allows other content under the same revision."""
    stale = {body["_id"] for key, body in (before[0] | after[0]).items() if before[0].get(key) != after[0].get(key)}
    revisions = {name: [body["_rev"] for body in before[0].values() if body["_id"] == name] for name in stale}
    if any(revisions.values()):
        server.post(f"/{database}/_purge", revisions)
    documents = [body for body in after[0].values() if body["_id"] in stale]
    assert server.post(f"/{database}/_bulk_docs", {"docs": documents, "new_edits": False}) == []
    for path, value in after[1].items():
        if repr(before[1].get(path)) != repr(value):
            server.put(f"/{database}/{path}", value)


@pytest.mark.parametrize("database", [pytest.param("shop", marks=pytest.mark.extra), "_users"])
@pytest.mark.parametrize("seed", range(int(os.environ.get("DBFLEET_SEEDS", "1"))))
def test_every_mutation_is_found(old, new, database, seed):
    rng = random.Random(seed)
    original = dataset(rng, database)
    servers, migration = {"source": old, "target": new}, Migration(old, new)
    for server in servers.values():
        server.put("/_node/_local/_config/couchdb/users_db_security_editable", "true")
        # The cache would keep serving a design document that was replaced under the same revision.
        server.put("/_node/_local/_config/ddoc_cache/max_size", "0")
        server.put(f"/shop?q={rng.randint(1, 2)}")
        replace(server, database, ({}, {}), original)

    def compare():
        result = migration.call("compare", database=database, wait=0)
        return result["marks"], Assessment(database, result, {}, False, False).problems

    for number, (expected, mutate) in enumerate(mutations(rng, f"org.couchdb.user:u{rng.randrange(20)}", database)):
        marks, problems = compare()
        if "written to during" in str(problems):  # CouchDB itself writes to _users
            marks, problems = compare()
        assert problems == {}, number
        side, mutated = rng.choice(list(servers)), copy.deepcopy(original)
        mutate(*mutated)
        replace(servers[side], database, original, mutated)
        assert state.changes({"marks": marks}, side, migration.query(side, [database])["details"][database])
        assert expected in str(compare()[1]), number
        replace(servers[side], database, mutated, original)
