# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From the lines of CouchDB's log to the findings of a plan."""

from __future__ import annotations

import os
import time
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import log_tail, reader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_usage, new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import clients, search
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import noted_difference
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import lockout
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.clients import client_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.compatibility import (
    search_findings,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

NOW = 1_800_000_000
FILE = "[notice] %Y-%m-%dT%H:%M:%S.197413Z couchdb@a <0.108.0> 0a1b2c3d4e "
JOURNAL = "%Y-%m-%dT%H:%M:%S+0000 db1 couchdb[7]: couchdb@a <0.108.0> 0a1b2c3d4e "


def usage(entries, prefix=FILE, has_node_port=False):
    lines = [time.strftime(prefix, time.gmtime(NOW - age)) + text for age, text in sorted(entries)]
    tail = log_tail.Tail("the log", [(line.encode() for line in ["cut off", *lines])], log_tail.Budget())
    uses = clients.parse(tail, NOW - 86400, "admin", has_node_port).uses()
    return {"time": NOW, "uses": uses, "sources": ["the log"], "gaps": []}


def served(request, user="ann", address="10.0.0.7"):
    return f"db:5984 {address} {user} {request} 200 ok 3"


def files(text=""):
    return [{"path": "/local.ini", "content": f"[admins]\nroot = x\n{text}\n"}]


@pytest.mark.parametrize("prefix", [FILE, JOURNAL], ids=["file", "journal"])
@pytest.mark.parametrize(
    ("line", "source", "target", "blocker"),
    [
        ("10.0.0.7 - - GET /_stats 200", "2.3.1", "3.3.1", "clients-unsupported"),
        ("10.0.0.7 - - GET /shards%2F00-ff%2Fa.1 200", "2.3.1", "3.3.1", None),
        (served("GET /_all_dbs", "undefined"), "2.3.1", "3.3.1", "clients-unauthorized"),
        (served("GET /_all_dbs?limit=1", "undefined"), "2.3.1", "3.3.1", None),
        (served("GET /_all_dbs", "root"), "2.3.1", "3.3.1", None),
        (served("GET /a/_design/b/_nouveau/c?q=s3cret"), "3.5.2", "3.3.1", "clients-unsupported"),
        (served("GET /a/_partition/p/_design/b/_nouveau/c"), "3.5.2", "3.3.1", "clients-unsupported"),
        (served("GET /a/_design/b/_nouveau/c"), "3.5.2", "3.4.3", None),
        (served("GET /_node/_local/_smoosh/status", "admin"), "3.5.2", "3.3.1", "clients-unsupported"),
        (served("GET /_node/_local/_versions", "admin"), "3.3.1", "3.1.2", None),
        (served("POST /_replicate", "undefined"), "3.3.1", "3.5.2", "clients-unauthorized"),
        (served("POST /_replicate", "undefined"), "3.4.3", "3.5.2", None),
        (served("POST /_replicate"), "3.3.1", "3.5.2", None),
        (served("GET /a/_changes?filter=_design"), "3.3.1", "3.5.2", "clients-behavior"),
        (served("GET /a/_changes"), "3.3.1", "3.5.2", None),
        (served("GET /a/_all_docs?startkey=%22a%22&endkey=%7B%7D"), "3.3.1", "3.5.2", "clients-behavior"),
        (served("GET /a/_all_docs?startkey=1&endkey=%22b%22"), "3.3.1", "3.5.2", None),
        (served("PUT /a/s3cret"), "3.3.1", "3.5.2", None),
    ],
)
def test_only_a_use_that_breaks_is_a_blocker(prefix, line, source, target, blocker):
    found = client_findings(usage([(5, line)], prefix, source < "3"), files(), source, target)
    assert [one["id"] for one in found[:-1] if "10.0.0.7" in one["message"]] == ([blocker] if blocker else [])
    assert "s3cret" not in str(found)


class Node:
    """A node with an old database, whose log covers the last hour."""

    def __init__(self, directory):
        self.log, self.shards = directory / "couch.log", directory / "shards/00-ff"
        self.shards.mkdir(parents=True)
        (self.shards / "_users.1.couch").touch()
        (self.shards / "shop.1.couch").touch()
        self.settings = {("log", "writer"): "file", ("log", "file"): str(self.log)}
        self.settings["couchdb", "database_dir"] = str(directory)
        self.write_log((4000, served("GET /a/b")), (0, served("GET /a/b")))
        self.client = SimpleNamespace(membership=lambda: {"cluster_nodes": []}, api=lambda: (3, 3), find=lambda _: {})

    def write_log(self, *entries):
        self.log.write_text(
            "".join(f"{time.strftime(FILE, time.gmtime(time.time() - age))}{text}\n" for age, text in entries)
        )

    def gaps(self, period=3600):
        """Return the severity of the finding on unseen clients, for an upgrade to 3, one within 3, and a rollback."""
        seen = clients.CouchdbReader({"pid": os.getpid()}, self.client, self.settings, "admin").recent(period)
        changes = [("2.3.1", "3.3.1"), ("3.2.2", "3.5.2"), ("3.3.1", "2.3.1")]
        findings = [finding for change in changes for finding in client_findings(seen, files(), *change)]
        return [
            finding["severity"]
            for finding in findings
            if finding["message"].startswith("Could not check whether CouchDB") and finding["remedy"]
        ]


UNKNOWN = ["blocker", "info", "blocker"]


@pytest.fixture
def node(tmp_path, monkeypatch):
    monkeypatch.setattr(reader, "LAG", 0)
    started = Node(tmp_path)
    assert started.gaps() == []
    return started


@pytest.mark.parametrize("way", evidence.WAYS)
def test_a_spoiled_log_is_no_pass(node, way):
    with evidence.spoiled_file(node.log, way):
        assert node.gaps() == UNKNOWN


@pytest.mark.parametrize("setting", [{("log", "level"): "warning"}, {("log", "writer"): "syslog"}], ids=str)
def test_a_log_without_requests_is_no_pass(node, setting):
    node.settings.update(setting)
    assert node.gaps() == UNKNOWN


@pytest.mark.parametrize(
    "entries",
    [[(4000, served("GET /a/b")), (0, "compacted")], [(4000, "compacted"), (0, served("GET /a/b"))]],
    ids=["stale", "just turned on"],
)
def test_only_requests_show_what_a_log_covers(node, entries):
    node.write_log(*entries)
    assert node.gaps() == UNKNOWN


def test_a_short_log_is_complete_only_if_it_is_older_than_the_databases(node):
    assert node.gaps(period=86400) == UNKNOWN
    (node.shards / "shop.1.couch").rename(node.shards / f"shop.{int(time.time())}.couch")
    assert node.gaps(period=86400) == []


def test_a_failed_lookup_does_not_make_a_user_a_stranger(node):
    def fail(*_request):
        raise FleetError("timeout", reason="unreachable")

    failure = "couch_httpd_auth: Authentication failed for user bob from 10.0.0.7"
    node.write_log((4000, served("GET /a/b")), (1, failure), (0, served("GET /a/b")))
    node.client.request = fail
    assert node.gaps() == UNKNOWN


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, "logins-locked"),
        ({"sender": "admin from 127.0.0.1"}, "logins-locked"),
        ({"sender": "ann from 10.0.0.8"}, "logins-failing"),
        ({"sender": "ann from 10.0.0.8", "is_proxied": True}, "logins-locked"),
        ({"ages": range(60, 70)}, "logins-failing"),
        ({"source": "3.4.3"}, "logins-failing"),
        ({"ages": range(4)}, None),
        ({"ages": range(0, 36000, 3600)}, None),
        ({"ini": "mode = off"}, None),
        ({"ini": "threshold = 50"}, None),
    ],
)
def test_failed_logins_predict_the_lockout(changes, expected):
    case = {
        "sender": "ann from 10.0.0.7",
        "ages": range(10),
        "source": "3.3.1",
        "ini": "",
        "is_proxied": False,
    } | changes
    failures = [(age, f"couch_httpd_auth: Authentication failed for user {case['sender']}") for age in case["ages"]]
    seen, run = usage([(1, served("GET /a/b")), *failures]), new_use(user="admin", address="127.0.0.1")
    ini = files("[chttpd_auth_lockout]\n" + case["ini"])
    found = lockout.failed_login_findings(seen, ini, case["source"], "3.5.2", run, case["is_proxied"])
    assert [one["id"] for one in found] == ([expected] if expected else [])


@pytest.mark.parametrize(("target", "expected"), [((3, 3, 1), ["features-lost"]), ((3, 4, 3), [])])
def test_a_rollback_to_a_version_without_nouveau_loses_its_indexes(target, expected):
    now = {"version": [3, 5, 2], "features": {"i": rule.RUNS}, "search_indexes": {"i": {"feature": "nouveau"}}}
    assert [one["id"] for one in rule.forecast(now, {"features": search.predict(now, target)})["findings"]] == expected


@pytest.mark.parametrize(
    ("product", "before", "after", "expected"),
    [
        ("couchdb", ["search"], ["nouveau"], "features-lost"),
        ("cloudant", [], [], "features-lost"),
        ("couchdb", ["search", "nouveau"], ["search"], "search-used"),
        ("couchdb", [], [], "search-used"),
    ],
)
def test_a_new_cluster_needs_the_search_services_in_use(product, before, after, expected):
    old = {"product": product, "features": before, "details": {"shop": {"search": ["search"]}}}
    assert [one["id"] for one in search_findings(["shop"], old, {"product": "couchdb", "features": after})] == [
        expected
    ]


@pytest.mark.parametrize("handler", ["cookie", "proxy"])
def test_the_roles_of_a_proxy_concern_only_a_server_that_trusts_one(handler):
    settings = files(f"[chttpd]\nauthentication_handlers = {{chttpd_auth, {handler}_authentication_handler}}")
    found = client_findings(new_usage(gaps=["no log"]), settings, "3.2.2", "3.3.1")
    [note] = [finding for finding in found if "X-Auth-CouchDB-Roles" in finding["message"]]
    assert bool(noted_difference(note)) == (handler == "cookie")
