# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From the lines of CouchDB's log to the findings of a plan."""

from __future__ import annotations

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import clients, search
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import lockout
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.clients import client_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.findings import (
    search_findings,
)

NOW = 1_800_000_000
FILE = "[notice] %Y-%m-%dT%H:%M:%S.197413Z couchdb@a <0.108.0> 0a1b2c3d4e "
JOURNAL = "%Y-%m-%dT%H:%M:%S+0000 db1 couchdb[7]: couchdb@a <0.108.0> 0a1b2c3d4e "


def usage(entries, prefix=FILE, has_node_port=False):
    lines = [time.strftime(prefix, time.gmtime(NOW - age)) + text for age, text in sorted(entries)]
    uses = clients.parse(["cut off", *lines], NOW - 86400, "admin", has_node_port)[0]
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
        (served("PUT /a/s3cret"), "3.3.1", "3.5.2", None),
    ],
)
def test_only_a_use_that_breaks_is_a_blocker(prefix, line, source, target, blocker):
    found = client_findings(usage([(5, line)], prefix, source < "3"), files(), source, target)
    assert [one["id"] for one in found[:-1] if "10.0.0.7" in one["message"]] == ([blocker] if blocker else [])
    assert "s3cret" not in str(found)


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
