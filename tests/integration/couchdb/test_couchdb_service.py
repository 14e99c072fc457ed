# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service that applications get from the new cluster: functions, jobs, logins and settings."""

# Some migrations go from the new version to the old one.
# pylint: disable=arguments-out-of-order

from __future__ import annotations

import hashlib
import json

import pytest
from couch_migration import Migration, module, options

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.names import SCRATCH
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.view_digest import hashed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import replication
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.loopback.couchdb import password_hash
from dbfleet_lab.shell import wait_until

CONFIG = "/_node/_local/_config/"
USER = "/_users/org.couchdb.user:"
ODD_ZONE = "new Date(1e12).getTimezoneOffset() % 30 != 0"


@pytest.fixture(autouse=True)
def _poll_fast(monkeypatch):
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))


def shop(server, designs, name="shop"):
    server.put(f"/{name}?q=1")
    server.post(f"/{name}/_bulk_docs", {"docs": [{"_id": f"d{n}", "author": "ann", "type": "order"} for n in range(3)]})
    server.post(f"/{name}/_bulk_docs", {"docs": [{"_id": f"_design/{key}", **one} for key, one in designs.items()]})


def test_functions_that_decide_differently_are_named(new, start_couchdb, monkeypatch):
    """The time zone makes the same JavaScript behave differently, in branches that an administrator's write does not reach."""
    monkeypatch.setenv("TZ", "Asia/Kathmandu")
    old = start_couchdb(NEW, config={"native_query_servers": {"enable_erlang_query_server": True}})
    rule = """function (doc, old, user) {
      if (user.name !== doc.author || user.roles.indexOf("editor") < 0 || !old) return;
      if (!require("views/lib/zone").odd()) throw({forbidden: "no"});
    };"""
    app = {
        "validate_doc_update": rule,
        "views": {"lib": {"zone": f"exports.odd = function () {{ return {ODD_ZONE} }}"}},
        "filters": {"typed": f"function (doc, req) {{ return doc.type == req.query.kind && {ODD_ZONE} }}"},
        "updates": {"zone": f"function (doc) {{ return [doc, String({ODD_ZONE})] }}"},
    }
    erlang = {"language": "erlang", "filters": {"all": "fun(_, _) -> true end."}}
    shop(old, {"app": app, "erl": erlang})
    migration = Migration(old, new)
    run = migration.run("compare", "shop")
    assert sorted(text.partition("_design/")[2] for text in run.record["differences"]) == [
        "app/filters/typed drops the document d0, which it passes in the source",
        "app/updates/zone returns another result for the document d0",
        "app/validate_doc_update rejects the document d0, which it accepts in the source",
        "erl/filters/all fails with unknown_query_language, erlang",
    ]
    assert run.status == "failed" and "add functions-differ to fleet_accept" in run.objection
    assert migration.run("finish", "shop", "functions-differ").status == "done"


def test_equal_functions_pass_and_leave_nothing_behind(old, new):
    app = {
        "validate_doc_update": "// rule\nfunction (doc, old, user) { if (doc.author !== user.name) throw({forbidden: Date.now()}); };",
        "filters": {
            "broken": "function (doc) { syntax error }",
            "helped": "function is(doc) { return doc.type }\nfunction (doc) { return is(doc) }",
            "throws": "function (doc) { return doc.a.b }",
        },
        "updates": {"stamp": "function (doc, req) { doc.at = Date.now() + req.uuid; return [doc, 'ok'] }"},
    }
    shop(old, {"app": app})
    migration = Migration(old, new)
    migration.run("copy", "shop")
    before = [(one.get("/_all_dbs"), one.get("/shop")["update_seq"]) for one in (old, new)]
    assert migration.call("compare", database="shop", check_mode=True)["functions"] is None
    new.put(f"/{SCRATCH}{hashed(['shop', 'shop']):012x}_killed")
    assert Migration(new, old).run("plan", "[a-z]*").scene["databases"] == ["shop"]
    result = migration.call("compare", database="shop")
    assert result["equal"] and result["functions"]["functions"] == 5, result["functions"]
    assert list(result["functions"]["untested"]) == ["_design/app/filters/broken"]
    assert [(one.get("/_all_dbs"), one.get("/shop")["update_seq"]) for one in (old, new)] == before


def test_every_replicator_database_stays(old, new):
    shop(old, {})
    old.put("/tenant%2F_replicator")
    job = {"source": f"{old.url}/shop", "target": f"{old.url}/backup"}
    old.put("/tenant%2F_replicator/backup", job)
    migration = Migration(old, new)
    run = migration.run("copy", "shop tenant/_replicator")
    assert run.scene["databases"] == ["shop"] and "tenant/_replicator" not in new.get("/_all_dbs")
    assert "tenant/_replicator" in run.findings["replicators-left"]
    assert "tenant/_replicator/backup" in run.findings["replications-own"]
    new.put("/tenant%2F_replicator")
    new.put("/tenant%2F_replicator/backup", job)
    assert "tenant/_replicator/backup" in migration.run("plan").findings["replications-twice"]
    assert (
        migration.call("replication", database="shop", target_database="a/_replicator", may_fail=True)["reason"]
        == "system"
    )


def rehash(server, name, **changes):
    """Write what a login to CouchDB 3.5 writes."""
    user = server.get(USER + name)
    key = hashlib.pbkdf2_hmac("sha256", b"secret", user["salt"].encode(), 20).hex()
    server.put(USER + name, {**user, "pbkdf2_prf": "sha256", "iterations": 20, "derived_key": key, **changes})


def test_an_upgraded_hash_is_a_note_and_other_changes_are_not(old, new):
    for server in (old, new):
        wait_until("the server has written _design/_auth", lambda one=server: one.get("/_users")["doc_count"])
    for name in ("ann", "bob", "eve"):
        old.put(USER + name, {"name": name, "type": "user", "roles": [], "password": "secret"})
    new.put(CONFIG + "chttpd_auth/upgrade_hash_on_auth", "true")
    migration = Migration(old, new)
    assert "upgrade_hash_on_auth" in migration.run("copy", "_users").findings["password-upgrade"]
    rehash(new, "ann")
    run = migration.run("compare", "_users")
    assert run.objection == "" and "upgraded the password hash of 1 user (org.couchdb.user:ann)" in run.detail
    rehash(new, "bob", roles=["support"])
    new.put(CONFIG + "chttpd_auth/iterations", "20")
    new.put(USER + "eve", {**new.get(USER + "eve"), "password": "other"})
    assert (
        "in the new cluster (org.couchdb.user:bob, org.couchdb.user:eve)"
        in migration.run("compare", "_users").objection
    )


def test_any_reported_setting_is_compared_without_secrets(old, new):
    settings = {
        "uuids/algorithm": "utc_id",
        "httpd/changes_timeout": "5",
        "log/level": "error",
        "plugin/dsn": "hidden1",
    }
    for key, value in {**settings, "chttpd_auth/ldap_password": "hidden2"}.items():
        old.put(CONFIG + key, value)
    new.put(CONFIG + "chttpd/changes_timeout", "5")
    found = Migration(old, new).run("plan").findings["settings-differ"]
    assert "[uuids] algorithm: utc_id -> unset" in found and "[plugin] dsn: set -> unset" in found
    assert not any(word in found for word in ("changes_timeout", "[log]", "port", "_dir", "uuid:")), found
    assert "hidden" not in json.dumps(module("info", **options(old)))


@pytest.mark.extra
def test_a_document_that_the_source_cannot_read_is_named(old, new):
    old.put(CONFIG + "couchdb/file_compression", "none")
    for key in ("retries_per_request", "min_backoff_penalty_sec"):
        new.put(CONFIG + "replicator/" + key, "1")
    shop(old, {})
    old.put("/shop/damaged", {"text": "overwrite me"})
    (path,) = (old.directory / "data/shards").glob("*/shop.*.couch")
    with path.open("r+b") as file:
        file.seek(file.read().index(b"overwrite me"))
        file.write(b"X")
    wait_until("the document is unreadable", lambda: old.request("GET", "/shop/damaged")[0] == 500)
    result = Migration(old, new).call("replication", database="shop", state="completed", limit=8, may_fail=True)
    assert "because the source cannot read damaged" in result["msg"]


def test_wider_access_is_a_blocker_until_it_is_accepted(old, new):
    shop(old, {})
    old.put(CONFIG + "chttpd/require_valid_user", "true")
    new.put(CONFIG + "chttpd/admin_only_all_dbs", "false")
    new.put(CONFIG + "couchdb/default_security", "everyone")
    new.put(CONFIG + "admins/eve", password_hash("secret", "00"))
    migration = Migration(old, new)
    run = migration.run("copy", "shop")
    assert run.status == "refused" and 'user "eve"' in run.findings["access-administrators"]
    assert all(text in run.findings["access-anonymous"] for text in ("GET / ", "GET /_all_dbs", "created later"))
    assert "GET /_all_dbs" in migration.run("finish", "shop", "access-anonymous,access-administrators").detail
    assert not any(name.startswith("access-") for name in Migration(new, old).run("plan", "shop").findings)
