# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Migrations between real servers: what an application depends on arrives, or the run names it."""

from __future__ import annotations

import base64
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from couch_migration import Migration

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _verdict
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import validation
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import replication
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import (
    results,
)
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.shell import wait_until

CONFIG = "/_node/_local/_config/"
JSON = {"Content-Type": "application/json"}
ANN = ("ann", "secret")
FILE = {"a.txt": {"content_type": "text/plain", "data": base64.b64encode(b"text " * 500).decode()}}
BY_AUTHOR = "// rule\nfunction (doc, old, user) { if (doc.author !== user.name) throw({forbidden: 'author'}); };"


@pytest.fixture
def migration(old, new, monkeypatch):
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))
    create(old, "shop")
    return Migration(old, new)


def create(server, name, query="q=1", count=5):
    server.put(f"/{name}?{query}")
    server.post(f"/{name}/_bulk_docs", {"docs": [{"_id": f"p{n % 2}:{n}", "n": n} for n in range(count)]})


def update(server, path, **fields):
    return server.put(path, {**server.get(path), **fields})


def purge(server, name):
    server.post("/shop/_purge", {name: [server.get(f"/shop/{name}")["_rev"]]})


def add_user(server, name="ann", **fields):
    server.put(
        f"/_users/org.couchdb.user:{name}",
        {"name": name, "type": "user", "roles": [], **(fields or {"password": ANN[1]})},
    )


def jobs(server):
    return [row["id"] for row in server.get("/_replicator/_all_docs")["rows"] if row["id"].startswith("dbfleet")]


def leaves(server):
    return {row["id"]: row["changes"] for row in server.get("/shop/_changes?style=all_docs")["results"]}


def test_properties_local_documents_and_odd_inputs_arrive(old, new, migration):
    create(old, "sensors", "partitioned=true&q=3")
    old.put("/sensors/_revs_limit", 5000)
    old.put("/sensors/_purged_infos_limit", 77)
    old.post("/sensors/_index", {"index": {"fields": ["n"]}})
    create(old, "nodes")
    local = ["_local/app-settings", "_local/" + "a" * 32, "_local/purge-schedule"]
    for name in local:
        old.put(f"/shop/{name}", {"theme": "dark"})
    old.put(CONFIG + "attachments/compression_level", "0")
    old.put(CONFIG + "chttpd/max_db_number_for_dbs_info_req", "2")
    new.put(CONFIG + "query_server_config/partition_query_limit", "2")
    old.put("/shop/file", {"_attachments": FILE})
    run = migration.run("finish", "[a-z]*")
    assert (run.status, _verdict.coverage(run.record)) == ("done", "same"), run.objection
    assert len(new.post("/sensors/_partition/p1/_find", {"selector": {"n": {"$gt": 0}}, "limit": 2})["docs"]) == 2
    assert [
        new.get("/sensors/_revs_limit"),
        new.get("/sensors/_purged_infos_limit"),
        new.get("/sensors")["cluster"]["q"],
    ] == [5000, 77, 3]
    assert [new.get(f"/shop/{name}")["theme"] for name in local] == ["dark"] * 3
    assert new.get("/shop/file")["_attachments"] != old.get("/shop/file")["_attachments"]
    assert new.get("/nodes")["doc_count"] == 5


def test_other_partitioning_is_refused_before_any_change(new, migration):
    new.put("/shop?partitioned=true")
    assert "shop" in migration.run("copy").findings["partitioning-differs"]
    assert migration.call("replication", database="shop", may_fail=True)["reason"] == "properties"
    assert jobs(new) == []


def test_metadata_in_check_mode_and_twice(old, new, migration):
    new.put("/shop")
    old.put("/shop/_revs_limit", 7)
    old.put("/shop/_security", {})
    old.put("/shop/_local/a", {"a": 1})
    calls = [migration.call("metadata", database="shop", check_mode=mode) for mode in (True, False, False)]
    assert [(one["limits"], one["security"], one["local"]) for one in calls] == [(["_revs_limit"], True, 1)] * 2 + [
        ([], False, 0)
    ]


def test_batches_and_late_writes(old, new, migration):
    create(old, "billing")
    assert "billing" in migration.run("finish", "shop").detail
    update(new, "/shop/p0:0", n="by the application")
    assert migration.run("copy", "shop").status == "nothing"
    assert migration.run("finish", "billing").status == "done" and new.get("/billing")["doc_count"] == 5
    old.put("/shop/late", {})
    run = migration.run("copy", "shop billing")
    assert run.status == "refused" and "shop (1 document such as late)" in run.findings["late-writes"]
    run = migration.run("copy", "shop billing", "late-writes")
    assert (run.status, run.scene["pending"]) == ("done", ["shop"])
    assert new.get("/shop/late") and jobs(new) == []
    update(old, "/shop/p0:0", n="late")
    assert "new conflict" in migration.run("copy", "shop", "late-writes").objection
    assert "not verified" in migration.run("copy", "shop").findings["late-writes"]
    new.delete("/billing")
    assert "billing" in migration.run("copy", "billing").findings["target-changed"]
    assert migration.run("finish", "billing", "target-changed").status == "done"


@pytest.mark.extra
def test_views_that_differ_on_another_server_are_named(new, start_couchdb, monkeypatch):
    """The time zone makes the same JavaScript behave differently. The server has a copied uuid, and a password that responses contain."""
    monkeypatch.setenv("TZ", "Asia/Kathmandu")
    config = {"couchdb": {"uuid": new.get("/")["uuid"]}, "native_query_servers": {"enable_erlang_query_server": True}}
    old = start_couchdb(NEW, config=config, password="couchdb")
    create(old, "shop")
    minutes = "new Date(1e12).getTimezoneOffset() % 30"
    views = {
        "empty": {"map": f"function (d) {{ if ({minutes} != 0) emit(d.n) }}"},
        "values": {"map": f"function (d) {{ emit(d.n, {minutes}) }}"},
        "reduced": {"map": "function (d) { emit(d.n) }", "reduce": f"function () {{ return {minutes} }}"},
        "fine": {"map": "function (d) { emit(d.n % 2, d.n / 10) }", "reduce": "function (k, v) { return sum(v) }"},
    }
    old.put("/shop/_design/js", {"views": views})
    old.put("/shop/_design/erl", {"language": "erlang", "views": {"v": {"map": "fun({_}) -> Emit(1, 1) end."}}})
    migration = Migration(old, new)
    run = migration.run("compare", "shop")
    assert [text.partition("_design/")[2] for text in run.record["differences"]] == [
        "erl/_view/v fails with unknown_query_language, erlang",
        "js/_view/empty returns 0 rows instead of 5",
        "js/_view/reduced returns different reduce results",
        "js/_view/values returns different keys or values",
    ]
    assert run.status == "failed" and "enable_erlang_query_server: true -> false" in run.findings["settings-differ"]
    assert migration.query("source", [])["product"] == "couchdb"
    assert _verdict.summary(migration.run("compare", "shop", "views-differ").record) == "differs (documents), accepted"
    assert migration.run("finish", "shop").status == "failed"


def test_one_server_under_two_names_is_refused(old):
    migration = Migration(old, old)
    migration.sides["target"]["host"] = "localhost"
    assert "cluster-same" in migration.run("plan").findings


def test_changes_to_the_old_cluster_between_runs(old, new, migration):
    create(old, "gone")
    old.put("/shop/_security", {"members": {"names": ["ann", "bob"]}})
    assert migration.run("compare", "shop gone").status == "waiting"
    assert migration.run("plan", "shop gone").scene["pending"] == []
    old.put("/shop/_security", {"members": {"names": ["ann"]}})
    old.put("/shop/_local/late", {"a": 1})
    purge(old, "p0:0")
    old.delete("/gone")
    new.put("/shop/by-the-application", {})
    assert migration.run("finish", "shop gone").status == "refused"
    run = migration.run("finish", "shop gone", "database-deleted")
    assert "1 document only in the new cluster (p0:0)" in run.objection and '"bob"' in run.objection
    assert "gone" in run.findings["database-deleted"]
    purge(new, "p0:0")
    new.delete("/gone")
    migration.call("security", database="shop")
    migration.sides["source"]["host"] = "localhost"
    assert migration.run("finish", "shop").status == "done"
    assert jobs(new) == [] and new.get("/shop/_local/late")["a"] == 1
    secret = base64.b64encode(f"{old.user}:{old.password}".encode()).decode()
    assert secret not in json.dumps(migration.stored) and old.password not in json.dumps(migration.stored)


@pytest.mark.extra
def test_a_purged_late_write_is_not_client_activity(old, migration):
    migration.run("compare", "shop")
    old.put("/shop/late", {})
    migration.run("copy", "shop")
    purge(old, "late")
    assert "(late)" in migration.run("finish", "shop").objection


@pytest.mark.extra
def test_changes_to_the_new_cluster_between_runs(old, new, migration):
    old.put("/shop/_local/a", {"by": "old"})
    migration.run("compare", "shop")
    purge(new, "p0:0")
    update(new, "/shop/p1:1", _deleted=True)
    update(new, "/shop/_local/a", by="new")
    run = migration.run("compare", "shop")
    assert "p1:1" in run.objection and "_local/a" in run.objection and "replicated again" in run.detail
    run = migration.run("finish", "shop")
    assert run.status == "done" and "p1:1" in run.detail
    assert new.get("/shop/p0:0") and new.get("/shop/_local/a")["by"] == "new"


@pytest.mark.extra
def test_a_recreated_database_is_not_taken_for_verified(old, new, migration):
    migration.run("compare", "shop")
    new.delete("/shop")
    assert migration.run("compare", "shop").status == "waiting" and leaves(new) == leaves(old)
    old.delete("/shop")
    old.put("/shop?q=1")
    old.post("/shop/_bulk_docs", {"docs": [{}] * 5})
    assert "5 documents only in the new cluster" in migration.run("finish", "shop").objection


def test_changes_during_the_run_prevent_the_verdict(old, migration):
    scene = migration.run("compare", "s*").scene
    create(old, "second")
    assert (
        "second, created"
        in results.verdict(scene, *(migration.query(side, ["*"]) for side in migration.sides), "")["objection"]
    )
    update(old, "/shop/p0:0", n=9)
    assert (
        "shop: changed"
        in results.verdict(scene, *(migration.query(side, ["*"]) for side in migration.sides), "late")["objection"]
    )


@pytest.mark.extra
def test_applications_write_while_the_migration_finishes(old, new, migration):
    old.put("/shop/_design/app", {"views": {"v": {"map": "function (d) { emit(d.n, 1) }", "reduce": "_sum"}}})
    migration.run("compare", "shop")
    stop = threading.Event()

    def write():
        while not stop.wait(0.02):
            update(new, "/shop/p0:0", n=new.post("/shop", {})["id"])

    new.post("/shop", {})
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            run = migration.run("finish", "shop")
        finally:
            stop.set()
        writer.result()
    assert (run.status, run.scene["pending"]) == ("done", ["shop"]), run.objection


@pytest.mark.extra
def test_users_keep_their_access(old, new, migration):
    for server in (old, new):
        wait_until("the server has written _design/_auth", lambda one=server: one.get("/_users")["doc_count"])
    branch = {**old.get("/_users/_design/_auth"), "views": {"v": {"map": "function (d) { emit(d.name) }"}}}
    old.post("/_users/_bulk_docs", {"new_edits": False, "docs": [{**branch, "_rev": "7-" + "f" * 32}]})
    add_user(old)
    old.put(CONFIG + "couchdb/users_db_security_editable", "true")
    old.put("/_users/_security", {"admins": {"roles": ["support"]}})
    assert "users_db_security_editable" in migration.run("copy", "_users").findings["users-security"]
    new.put(CONFIG + "couchdb/users_db_security_editable", "true")
    assert migration.run("finish", "_users").objection == ""
    assert new.get("/_users/org.couchdb.user:ann", auth=ANN)["name"] == "ann"
    assert "_conflicts" not in new.get("/_users/_design/_auth?conflicts=true")


def test_unreadable_password_hashes_and_settings(old, new, migration):
    add_user(old, password_scheme="pbkdf2", iterations=5, salt="00", derived_key="ab" * 20)
    add_user(
        old, "bob", password_scheme="pbkdf2", pbkdf2_prf="sha256", iterations=600, salt="00", derived_key="ab" * 32
    )
    new.put(CONFIG + "chttpd_auth/min_iterations", "6")
    for key, value in (("httpd/enable_cors", "true"), ("cors/origins", "*"), ("jwt_keys/hmac:a", "c2VjcmV0")):
        old.put(CONFIG + key, value)
    run = migration.run("copy")
    assert run.status == "refused"
    assert (
        "ann (5 iterations" in run.findings["password-hashes"]
        and "bob (pbkdf2 with sha256" in run.findings["password-hashes"]
    )
    assert (
        "enable_cors: true -> false" in run.findings["settings-differ"]
        and "origins: * -> unset" in run.findings["settings-differ"]
    )
    assert "c2VjcmV0" not in json.dumps(migration.query("source", ["*"]))


def test_a_merged_document_that_hides_the_migrated_one(old, new, migration):
    new.put("/shop")
    new.put("/shop/p0:0", {"unrelated": True})
    own = update(new, "/shop/p0:0")["rev"]
    assert migration.run("copy", "shop").status == "refused"
    assert "hide the migrated revision (p0:0)" in migration.run("compare", "shop", "documents-there").objection
    new.delete(f"/shop/p0:0?rev={own}")
    assert migration.run("finish", "shop").status == "done" and new.get("/shop/p0:0") == old.get("/shop/p0:0")


def test_validation_by_user_does_not_stop_later_copies(old, new, migration, monkeypatch):
    add_user(old)
    old.put("/shop/_security", {})
    old.put("/shop/_design/rules", {"validate_doc_update": BY_AUTHOR, "_attachments": FILE})
    with monkeypatch.context() as killed:
        killed.setattr(validation, "restore", lambda *_arguments: False)
        migration.run("copy", "shop")
    assert new.request("PUT", "/shop/forged", {"author": "ann"}, auth=())[0] == 403
    old.put("/shop/second", {"author": "ann"}, auth=ANN)
    update(old, "/shop/_design/rules", version=2)
    assert migration.run("compare", "shop").objection == "" and leaves(new) == leaves(old)
    old.put("/shop/third", {"author": "ann"}, auth=ANN)
    assert migration.run("finish", "shop").objection == "" and new.get("/shop/third")
    assert new.request("PUT", "/shop/forged", {"author": "ann"})[0] == 403
    assert new.get("/shop/_design/rules?conflicts=true") == old.get("/shop/_design/rules")


@pytest.mark.extra
@pytest.mark.parametrize("meanwhile", ["nothing", "edited", "outranked", "source-deleted"])
def test_any_later_run_removes_the_exemption_of_a_killed_one(old, new, migration, monkeypatch, meanwhile):
    rules = "/shop/_design/rules"
    create(old, "billing")
    migration.run("finish", "billing")
    old.put(rules, {"validate_doc_update": BY_AUTHOR, "_attachments": FILE})
    with monkeypatch.context() as killed:
        killed.setattr(validation, "restore", lambda *_arguments, **_options: False)
        migration.run("copy", "shop")
    if meanwhile == "edited":
        update(new, rules, version=2)
    elif meanwhile == "outranked":
        new.put(rules + "?new_edits=false", {"_rev": "5000-a", "validate_doc_update": BY_AUTHOR})
    elif meanwhile == "source-deleted":
        old.delete("/shop")
    assert "shop" in migration.run("copy", "billing").findings["validation-exempted"]
    live = [row["ok"] for row in new.get(rules + "?open_revs=all") if "_deleted" not in row["ok"]]
    assert {leaf["validate_doc_update"] for leaf in live} == {BY_AUTHOR}
    assert ("version" in new.get(rules)) == (meanwhile == "edited")
    assert migration.run("copy", "billing").status == "nothing"


@pytest.mark.extra
def test_rejected_documents_are_named_and_arrive_later(old, new, migration):
    old.put("/shop/large", {"text": "x" * 5000})
    new.put(CONFIG + "couchdb/max_document_size", "4000")
    run = migration.run("compare", "shop", "loss")
    assert "not in the new cluster (large" in run.objection and "document-size" in run.findings
    assert migration.call("replication", database="shop", state="completed", may_fail=True)["reason"] == "rejected"
    new.delete(CONFIG + "couchdb/max_document_size")
    assert migration.run("compare", "shop").objection == ""
    assert not migration.call("replication", database="shop", state="completed", check_mode=True)["changed"]
    migration.call("replication", database="shop", state="absent")
    old.put("/shop/late", {})
    assert migration.call("replication", database="shop", state="completed")["doc_write_failures"] == 0


@pytest.mark.extra
def test_ids_too_long_for_a_url(old, new, migration, monkeypatch):
    monkeypatch.setattr(replication, "STALLED", 0.5)
    old.put(CONFIG + "attachments/compression_level", "0")
    old.post("/shop", {"_id": "x" * 9000, "_attachments": FILE})
    assert migration.run("compare", "shop").objection == "" and leaves(new) == leaves(old)


def test_a_released_state_file(old, new, migration):
    create(old, "billing")
    migration.run("finish", "shop")
    migration.stored = {"cluster": new.get("/")["uuid"], "compared": {"shop": [5, 5]}, "state": "moved"}
    update(new, "/shop/p0:0", n="by the application")
    old.put("/shop/_revs_limit", 5000)
    assert [migration.run("copy", name).status for name in ("shop", "billing")] == ["nothing", "waiting"]
    assert new.get("/shop/_revs_limit") == 1000
    old.put("/shop/late", {})
    assert migration.run("copy", "shop").status == "refused"
    assert migration.run("copy", "shop", "late-writes").status == "done" and new.get("/shop/late")


@pytest.mark.extra
def test_into_a_cluster(new, nodes):
    create(new, "shop", "q=2", count=50)
    new.put(
        "/shop/_design/rules",
        {"validate_doc_update": BY_AUTHOR, "views": {"v": {"map": "function (d) { emit(d.n % 3) }"}}},
    )
    new.put("/shop/_local/a", {})
    migration = Migration(new, nodes[0])
    assert migration.run("compare", "shop").objection == ""
    job = nodes[0].get("/_replicator/_all_docs?include_docs=true&startkey=%22dbfleet%22")["rows"][0]["doc"]
    nodes[0].post("/_replicator/_bulk_docs?w=3", {"new_edits": False, "docs": [{**job, "_rev": "1-conflict"}]})
    assert migration.run("finish", "shop").status == "done"
    assert migration.run("finish", "shop").status == "nothing"
    assert [node.request("PUT", "/shop/forged", {"author": "ann"})[0] for node in nodes] == [403] * 3
    assert "cluster-same" in Migration(*nodes[:2]).run("plan").findings


def test_the_plan_warns_exactly_when_the_new_cluster_rejects_a_session(old, new, migration):
    name = "session-holder"  # the servers still cache the users of other tests
    add_user(old, name)
    assert migration.run("copy").status == "waiting"
    login = Request(f"{old.url}/_session", json.dumps({"name": name, "password": ANN[1]}).encode(), JSON)
    with build_opener(ProxyHandler({})).open(login) as response:
        cookie = {"Cookie": response.headers["Set-Cookie"].partition(";")[0]}

    def is_accepted():
        return new.get("/_session", headers=cookie, auth=())["userCtx"]["name"] == name

    secrets = [server.get(CONFIG + "chttpd_auth/secret") for server in (old, new)]
    assert not is_accepted() and "([chttpd_auth] secret)" in migration.run("plan").findings["sessions-end"]
    returned = json.dumps([migration.query(side, ["*"]) for side in migration.sides])
    assert not [secret for secret in secrets if secret in returned]

    new.put(CONFIG + "chttpd_auth/secret", secrets[0])
    assert is_accepted() and "sessions-end" not in migration.run("plan").findings

    new.put(CONFIG + "chttpd_auth/hash_algorithms", "sha512")
    assert not is_accepted() and "([chttpd_auth] hash_algorithms)" in migration.run("plan").findings["sessions-end"]


def test_users_that_the_new_cluster_would_not_read_block_the_plan(old, new, migration):
    add_user(old)
    new.put("/people")
    new.put(CONFIG + "chttpd_auth/authentication_db", "people")
    assert "authentication_db is people there" in migration.run("plan").findings["password-hashes"]


@pytest.mark.extra
def test_fewer_replicas_than_the_new_cluster_could_hold_are_a_difference(nodes, start_cluster, monkeypatch):
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))
    create(nodes[0], "shop")
    target = start_cluster(2, NEW, config={"cluster": {"n": 1}})[0]
    migration = Migration(nodes[0], target)
    assert "replicas is 3 in the old cluster and 1 in the new one" in migration.run("compare", "shop").objection

    target.put(CONFIG + "cluster/n", "2")
    target.delete("/shop")
    run = migration.run("compare", "shop")
    assert (run.objection, "replicas is 3 in the old cluster and 2 in the new one" in run.detail) == ("", True)
