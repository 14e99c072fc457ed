# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decisions of the CouchDB migration that real servers cannot trigger. The others are in tests/integration/couchdb."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe.settings import ENGINE, effective
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import (
    access,
    batch,
    compatibility,
    disk,
    findings,
    hosts,
    results,
    sessions,
    state,
)

HEALTHY, DOWN = {"problems": []}, {"failed": True, "msg": "connection refused"}


def info(*names, version="3.3.1", local=0, **members):
    mark = {"properties": {"partitioned": False}, "local": local}
    api = tuple(map(int, version.split(".")))
    return {
        "product": "couchdb", "version": version, "api_version": version, "uuid": "u", "instance": repr(names), "clustered": api >= (2,),
        "databases": {"_replicator": 0, **{name: len(name) for name in names}},
        "details": {name: {"mark": mark, "bytes": 30 << 20, "empty": False, "cloudant_security": name == "keys"} for name in names},
        "replications": [], "max_document_size": 1, "settings": {**effective({}, api), ENGINE: version}, "hash_formats": [], **members,
    }  # fmt: skip


def scene(old, new, stored=(), patterns=("*",)):
    request = {"patterns": patterns, "urls": ["http://old", "http://new"], "finish": False, "accept": []}
    return batch.plan_batch(state.load(dict(stored)), old, new, request)


def test_hosts_need_no_facts():
    hostvars = {
        "a": {"ansible_host": "10.0.0.1", "cloudant_new_ssl": "false"},
        "b": {"cloudant_new_port": "1"},
        "c": {"fleet_cluster": "x"},
    }
    assert hosts.url(hosts.new_server(["a"], hostvars)) == "http://10.0.0.1:5984"
    assert hosts.nodes(["b"], hostvars, "cloudant_new") == [{"host": "b", "port": 1}]
    assert hosts.cluster_hosts("b", hostvars, list(hostvars)) == ["b", "a"]
    with pytest.raises(FleetError, match="typo is not in the inventory"):
        hosts.new_server(["typo"], hostvars)


@pytest.mark.parametrize(
    ("product", "patterns", "expected"),
    [
        ("couchdb", ["*"], (["dbs", "shop", "stats", "_users"], [])),
        ("cloudant", ["*"], (["shop", "_users"], ["dbs", "stats"])),
        ("cloudant", ["s*", "dbs", "_replicator"], (["dbs", "shop"], ["stats"])),
    ],
)
def test_selection(product, patterns, expected):
    assert batch.select(info("_users", "stats", "shop", "dbs", product=product), patterns) == expected


@pytest.mark.parametrize(
    ("old", "new", "members", "expected"),
    [
        (info("a"), info(), HEALTHY, set()),
        (DOWN, info(), HEALTHY, {"old-cluster-unreachable"}),
        (info("a"), DOWN, HEALTHY, {"new-cluster-unreachable"}),
        (info("a"), info(), DOWN, {"cluster-unchecked"}),
        (info(instance="x"), info(databases={}), HEALTHY, {"databases-none", "replicator-none"}),
        (info("a", replications=["mine"], settings=None), info(), HEALTHY, {"replications-own", "settings-unchecked"}),
        (info("keys", "stats", product="cloudant"), info(), HEALTHY, {"security-cloudant", "databases-left"}),
        (
            info("a", version="1.7.1", local=None),
            info(),
            DOWN,
            {"local-documents-unlisted", "query-engine-differs", "settings-differ"},
        ),
        (info("a", instance=None), info("a", instance=None), HEALTHY, {"cluster-same", "documents-there"}),
    ],
)
def test_findings(old, new, members, expected):
    assert {one["id"] for one in findings.preflight(scene(old, new), old, new, [members, HEALTHY])} == expected


@pytest.mark.parametrize(
    ("name", "pending", "in_use"), [("moving", ["a", "b"], []), ("finishing", ["b"], ["a"]), ("moved", ["b"], ["a"])]
)
def test_released_state_files(name, pending, in_use):
    stored = {"cluster": "u", "compared": {"a": [1, 1]}, "state": name}
    found = scene(info("a", "b"), info("a"), stored)
    assert (found["pending"], found["in_use"], found["occupied"], found["moved"]) == (pending, in_use, [], False)
    assert found["source_since"] == dict.fromkeys(in_use, 0)
    assert scene(info("a"), info("a", uuid="other"), stored)["occupied"] == ["a"]


def test_a_newer_state_file_is_refused():
    with pytest.raises(FleetError, match="newer version"):
        state.load({"format": 3})


def test_only_finished_batches_survive_the_old_cluster():
    stored = state.finished(scene(info("a", "b"), info(), patterns=["a"]))
    assert [scene(DOWN, info("a"), stored, [pattern])["moved"] for pattern in ("a", "b", "*")] == [True, False, False]
    assert not scene(info(), info("a", replications=["dbfleet http://old a a"]), stored, ["a"])["moved"]


@pytest.mark.parametrize(
    ("reason", "expected", "acceptable"), [("unreachable", "partly", True), ("not-found", "differs", False)]
)
def test_a_failed_comparison_follows_the_verdict_rule(reason, expected, acceptable):
    old, new = info("a", "never-started"), info()
    assessed = results.assess(scene(old, new), {"databases": {"a": {**DOWN, "reason": reason}}}, [])
    verdict = results.verdict(assessed, old, new, [])
    assert (
        coverage(verdict["record"]) == expected
        and verdict["objection"]
        and "never-started" in verdict["record"]["skipped"][-1]
    )
    assert (results.verdict(assessed, old, new, ["verification-partial"])["objection"] == "") is acceptable


def test_disk_space():
    old, new = info("a"), info()
    output = "Filesystem 1024-blocks Used Available Capacity Mounted on\r\n/dev/a b 99999 1 {} 5% /x\r\n"
    measured = [{"item": f"n{size}", "stdout": output.format(size << 10)} for size in (44, 45, 99)] + [
        {"item": "closed", "unreachable": True}
    ]
    short, unknown = disk.disk_findings(measured, scene(old, new), old, new)
    assert (
        "45 MiB" in short["message"]
        and short["message"].endswith("but n44 has 44 MiB free")
        and "closed" in unknown["message"]
    )
    assert [disk.data_directory(given, new) for given in ("", "/srv")] == ["/opt/couchdb/data", "/srv"]


def with_logins(handlers, digests, **settings):
    settings |= {"chttpd/authentication_handlers": handlers, **dict.fromkeys(digests, "set")}
    server = info(digests=digests)
    return {**server, "settings": {**server["settings"], **settings}}


SIGNED_PROXY = {"chttpd_auth/proxy_use_secret": "true"}


@pytest.mark.parametrize(
    ("handlers", "digests", "settings", "rejected"),
    [
        ("cookie, jwt", {}, {}, ""),
        ("default", {sessions.SECRET: "other", "jwt_keys/hmac:a": "other"}, {}, ""),
        ("jwt", {"jwt_keys/hmac:a": "other"}, {}, "JSON web tokens ([jwt_keys] hmac:a)"),
        ("proxy", {sessions.SECRET: "other"}, {}, ""),
        ("proxy", {sessions.SECRET: "other"}, SIGNED_PROXY, "proxy authentication tokens ([chttpd_auth] secret)"),
        (
            "cookie, proxy",
            {},
            {**SIGNED_PROXY, sessions.ALGORITHMS: "sha256"},
            "proxy authentication tokens ([chttpd_auth] hash_algorithms)",
        ),
    ],
)
def test_logins_that_end_with_the_switch(handlers, digests, settings, rejected):
    same = {sessions.SECRET: "a", "jwt_keys/hmac:a": "b"}
    old, new = with_logins(handlers, same), with_logins(handlers, same | digests, **settings)
    messages = [finding["message"] for finding in sessions.session_findings(old, new)]
    assert "".join(messages).partition("the old one's ")[2] == rejected


@pytest.mark.parametrize(
    ("handlers", "digests", "expected"),
    [
        ("cookie, jwt", {sessions.SECRET: "other"}, {"sessions-end": "warning"}),
        ("cookie, jwt", {"jwt_keys/hmac:a": "other"}, {"tokens-rejected": "blocker"}),
        ("cookie", {}, {"tokens-rejected": "blocker"}),
    ],
)
def test_only_rejected_tokens_are_a_decision(handlers, digests, expected):
    same = {sessions.SECRET: "a", "jwt_keys/hmac:a": "b"}
    found = sessions.session_findings(with_logins("cookie, jwt", same), with_logins(handlers, same | digests))
    assert {finding["id"]: finding["severity"] for finding in found} == expected


def test_a_feature_that_only_the_old_cluster_has_turned_on_is_a_decision():
    on, off = (with_logins("default", {}, **{"chttpd/enable_cors": value}) for value in ("true", "false"))
    assert [finding["id"] for finding in compatibility.settings_findings(off, on)] == ["settings-differ"]
    blocker, _warning = compatibility.settings_findings(on, off)
    assert (blocker["severity"], blocker["subjects"]) == ("blocker", ["[chttpd] enable_cors"])


def test_a_replication_that_both_clusters_run_is_a_decision():
    both = {**info(), "replications": ["backup", "dbfleet http://old a a"]}
    found = {finding["id"]: finding for finding in findings._replication_findings(both, both)}
    assert (found["replications-twice"]["severity"], found["replications-twice"]["subjects"]) == ("blocker", ["backup"])


def test_a_hidden_setting_with_another_value_is_named():
    old, new = (with_logins("default", {"chttpd_auth/x_auth_token": digest}) for digest in "ab")
    (finding,) = compatibility.settings_findings(old, new)
    assert finding["message"].endswith("[chttpd_auth] x_auth_token: set -> set to another value")


@pytest.mark.parametrize(
    ("old", "gap"),
    [(info("a", settings=None), "settings-unchecked"), (info("a", local=None), "local-documents-unlisted")],
)
def test_what_the_old_cluster_does_not_show_is_a_decision(old, gap):
    listed = findings.preflight(scene(old, info()), old, info(), [HEALTHY] * 2)
    assert [finding["id"] for finding in listed if finding["severity"] == "blocker"] == [gap]


def test_a_request_that_the_new_cluster_does_not_answer_is_listed_as_not_checked():
    old, new = info(service={"anonymous": {"GET /_all_dbs": "refused"}}), info(service={"anonymous": {}})
    assert [gap["id"] for gap in access.access_gaps(old, new)] == ["not-checked"]
    assert access.access_gaps(old, old) == []
