# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant import new_cluster

OLD_URL, NEW_URL = "http://old:5984", "https://new:6984"
OLD: dict[str, Any] = {
    "product": "couchdb",
    "version": "2.3.1",
    "api_version": "2.3.1",
    "uuid": "a",
    "databases": {"_users": 3, "_replicator": 2, "_global_changes": 9, "b": 1, "big": 70, "a/x": 1},
    "replications": ["to the office"],
    "max_document_size": 4294967296,
}
NEW: dict[str, Any] = {
    "product": "couchdb",
    "version": "3.5.0",
    "api_version": "3.5.0",
    "uuid": "b",
    "databases": {"_users": 1, "_replicator": 2},
    "replications": [],
    "max_document_size": 8000000,
}
LOOK: dict[str, Any] = {"package": {"arch": "amd64", "manager": "dpkg"}, "disk": {"state_dir": {"free": 5}}}
MEMBERS = {"names": ["couchdb@x"], "nodes": [], "problems": []}


def scene(old: Any = None, new: Any = None, note: Any = None, patterns: Any = ("*",)) -> dict[str, Any]:
    return new_cluster.scene({**OLD, **(old or {})}, {**NEW, **(new or {})}, note or {}, patterns, [OLD_URL, NEW_URL])


def found(seen: dict[str, Any], old: Any = None, new: Any = None) -> dict[str, str]:
    """The findings but for those that both sides of these tests have."""
    sides = MEMBERS if old is None else old, {"names": ["couchdb@y"], "problems": []} if new is None else new
    told = new_cluster.preflight(seen, *sides)
    usual = ("document-size", "replications-own")
    return {one["id"]: one["severity"] for one in told if one["id"] not in usual}


def test_the_new_cluster_is_reached_by_the_variables_of_its_first_host() -> None:
    hostvars: dict[str, Any] = {
        "n1": {
            "ansible_host": "10.0.0.1",
            "cloudant_new_admin_user": "admin",
            "cloudant_new_admin_password": "pw",
            "cloudant_new_ssl": True,
        },
        "n2": {"cloudant_new_host": "n2.lan", "cloudant_new_port": "6984"},
    }
    expected = {"host": "10.0.0.1", "username": "admin", "password": "pw", "ssl": True}
    assert new_cluster.new_server(["n1", "n2"], hostvars) == expected
    assert new_cluster.new_server([], hostvars) == {"host": ""}
    assert new_cluster.url(expected) == "https://10.0.0.1:5984"
    assert new_cluster.nodes(["n1", "n2"], hostvars, "cloudant_new") == [
        {"host": "10.0.0.1", "port": 5984},
        {"host": "n2.lan", "port": 6984},
    ]


@pytest.mark.parametrize(
    ("clusters", "expected"),
    [(("east", "east", "west"), ["a", "b"]), ((None, None, None), ["a", "b", "c"]), ((None, "east", None), ["a", "c"])],
)
def test_the_members_of_the_old_cluster(clusters: Any, expected: list[str]) -> None:
    hostvars = {name: {"fleet_cluster": one} if one else {} for name, one in zip("abc", clusters, strict=True)}
    assert new_cluster.mates("a", hostvars, ["c", "b", "a"]) in (expected, [expected[0], *expected[:0:-1]])


@pytest.mark.parametrize(
    ("product", "names", "patterns", "wanted", "left"),
    [
        ("couchdb", ["_users", "_replicator", "_global_changes", "_other", "a"], ["*"], ["_users", "a"], []),
        (
            "couchdb",
            ["_users", "metrics", "east/1", "east/2"],
            ["east/*", "metrics"],
            ["east/1", "east/2", "metrics"],
            [],
        ),
        ("cloudant", ["_users", "metrics", "stats", "dbs", "a"], ["*"], ["_users", "a"], ["dbs", "metrics", "stats"]),
        ("cloudant", ["_users", "metrics", "stats"], ["*", "metrics"], ["_users", "metrics"], ["stats"]),
    ],
)
def test_what_belongs_to_a_cluster_stays_there(product: str, names: Any, patterns: Any, wanted: Any, left: Any) -> None:
    found = new_cluster.chosen({"product": product, "databases": dict.fromkeys(names, 0)}, patterns)
    assert found == (wanted, left)


def test_the_smallest_database_is_the_first() -> None:
    assert scene()["databases"] == ["a/x", "b", "_users", "big"]


def test_a_note_counts_for_the_cluster_that_it_is_about() -> None:
    compared = {"b": [1, 1], "gone": [2, 2]}
    seen = scene(note=new_cluster.note({"cluster": "b"}, compared, "moving"))
    assert (seen["compared"], seen["state"]) == ({"b": [1, 1]}, "moving")
    assert new_cluster.summary(LOOK, scene(note=new_cluster.note({"cluster": "b"}, compared, "moved")), "east")["moved"]
    other = scene(note=new_cluster.note({"cluster": "c"}, compared, "moved"))
    assert (other["compared"], other["state"]) == ({}, "moving")
    assert scene(new={"uuid": None})["cluster"] == NEW_URL


def test_what_was_compared_is_not_taken_for_documents_of_the_new_cluster() -> None:
    """A run that was cut off may have removed the replications by which they are known."""
    there = {"databases": {"_replicator": 1, "b": 1}}
    assert scene(new=there)["occupied"] == ["b"]
    assert scene(new=there, note=new_cluster.note({"cluster": "b"}, {"b": [1, 1]}, "finishing"))["occupied"] == []


def test_the_planner_gets_no_release_where_one_side_is_silent() -> None:
    assert new_cluster.summary(LOOK, scene(), "east") == {
        "product": "couchdb",
        "version": "2.3.1",
        "target_version": "3.5.0",
        "moved": False,
        "arch": "amd64",
        "package_manager": "dpkg",
        "package": None,
        "cluster": "east",
        "rank": 0,
        "state_dir_free": 5,
        "disk_needed": 0,
    }
    silent = new_cluster.scene(OLD, {"msg": "no"}, {}, ["*"], [OLD_URL, NEW_URL])
    facts = new_cluster.summary(LOOK, silent, "east")
    assert (facts["version"], facts["target_version"]) == ("", "")


@pytest.mark.parametrize("side", ["old", "new"])
def test_a_cluster_that_is_silent_is_the_only_finding(side: str) -> None:
    answers: dict[str, Any] = {"old": OLD, "new": NEW, side: {"msg": "Nobody answers. What to do: start it."}}
    seen = new_cluster.scene(answers["old"], answers["new"], {}, ["*"], [OLD_URL, NEW_URL])
    [only] = new_cluster.preflight(seen, {}, {})
    assert (only["id"], only["severity"]) == (f"{side}-cluster-unreachable", "error")
    assert only["message"].endswith("Nobody answers") and "start it" not in only["message"]


def test_all_is_well() -> None:
    assert found(scene()) == {}


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        (scene(patterns=["none*"]), {"databases-none": "error"}),
        (scene(old={"product": "cloudant", "databases": {"stats": 1, "a": 1}}), {"databases-left": "info"}),
        (scene(new={"databases": {"_replicator": 1, "b": 0, "_users": 1}}), {}),
        (scene(new={"databases": {"_replicator": 1, "b": 1}}), {"documents-there": "blocker"}),
        (scene(new={"databases": {"_replicator": 1, "_users": 2}}), {"documents-there": "blocker"}),
        (scene(new={"databases": {"_replicator": 1, "b": 1}, "replications": [f"dbfleet {OLD_URL} b b"]}), {}),
        (scene(new={"databases": {}}), {"replicator-none": "error"}),
    ],
)
def test_what_speaks_against_databases(seen: dict[str, Any], expected: dict[str, str]) -> None:
    assert found(seen) == expected


@pytest.mark.parametrize(
    ("uuid", "names", "same"), [("a", ["couchdb@x"], True), ("b", ["couchdb@x"], False), ("a", ["couchdb@y"], False)]
)
def test_one_cluster_is_not_moved_into_itself(uuid: str, names: list[str], same: bool) -> None:
    told = found(scene(new={"uuid": uuid}), MEMBERS, {"names": names, "problems": []})
    assert told == ({"cluster-same": "error"} if same else {})


def test_members_that_are_away_are_told_with_their_cluster() -> None:
    down = {
        "names": ["x", "y"],
        "nodes": [],
        "problems": [{"id": "member-down", "message": "y is away.", "nodes": ["y"]}],
    }
    told = [one["message"] for one in new_cluster.preflight(scene(), down, {"msg": "No node can be asked."})]
    assert told[:2] == ["In the old cluster: y is away.", "In the new cluster: No node can be asked."]


def test_limits_and_replications_of_ones_own_are_told() -> None:
    told = {one["id"]: one for one in new_cluster.preflight(scene(), MEMBERS, {"names": [], "problems": []})}
    assert "8,000,000 bytes" in told["document-size"]["message"]
    assert (
        "1 replication" in told["replications-own"]["message"]
        and "to the office" in told["replications-own"]["message"]
    )
    ours = scene(old={"replications": ["dbfleet http://x a a"], "max_document_size": 8000000})
    assert new_cluster.preflight(ours, MEMBERS, {"names": [], "problems": []}) == []


@pytest.mark.parametrize(
    ("product", "api", "expected"),
    [
        ("couchdb", "1.6.1", {}),
        ("couchdb", "2.0.0", {"cluster-unchecked": "error"}),
        ("cloudant", "1.0.0.5-local", {"cluster-unchecked": "error"}),
    ],
)
def test_couchdb_1_has_no_members(product: str, api: str, expected: dict[str, str]) -> None:
    assert found(scene(old={"product": product, "api_version": api}), {"msg": "There is no /_membership"}) == expected


def job(*, changed: bool = False, failures: int | None = 0) -> dict[str, Any]:
    return {"changed": changed, "doc_write_failures": failures}


def test_what_became_of_replications() -> None:
    jobs = {"databases": {"c": job(changed=True), "b": job(failures=2), "a": job(changed=True, failures=None)}}
    assert new_cluster.changed(jobs) == ["a", "c"]
    assert new_cluster.refused(jobs) == ["b"]
    views = {"databases": {"a": {"failures": {}}, "b": {"failures": {"_design/x": "bad", "_design/y": "bad"}}}}
    assert new_cluster.copied(["a", "b", "c"], jobs, {"databases": {}}) == "3 databases copied, 2 with something new"
    assert new_cluster.copied(["a"], jobs, views).endswith("; views that could not be built: b/_design/x, b/_design/y")
    assert new_cluster.without({"a": [1, 1], "b": [2, 2]}, jobs) == {"b": [2, 2]}


def compared(
    *first: str, moving: bool = False, different: Any = (), documents: int = 10, **counts: int
) -> dict[str, Any]:
    """What couchdb_compare says of a database. first: kinds of differences, each with a document of its name."""
    return {
        "moving": moving,
        "documents": {"source": documents, "target": documents},
        "differences": {"missing": 0, "extra": 0, "newer": 0, "revisions": 0, "moving": 0, **counts},
        "first": [{"id": f"the {kind} one", "difference": kind} for kind in first],
        "sample": {"documents": 5, "different": list(different)},
    }


@pytest.mark.parametrize(
    ("one", "said", "accepted"),
    [
        (compared(), "", ""),
        (compared("missing", missing=1), "db: 1 document not in the new cluster (the missing one)", None),
        (
            compared("revisions", revisions=2),
            "db: 2 documents of which the new cluster lacks revisions (the revisions one)",
            None,
        ),
        (compared("extra", extra=1), "db: 1 document only in the new cluster (the extra one)", ""),
        (compared("newer", newer=3), "db: 3 documents changed in the new cluster (the newer one)", ""),
        (compared(moving=True), "db: written to meanwhile", ""),
        (compared(different=["x"]), "db: other contents under one revision in x", None),
        (
            compared("missing", "extra", missing=1, extra=1),
            "db: 1 document not in the new cluster, 1 document only in the new cluster (the missing one, the extra one)",
            "db: 1 document not in the new cluster (the missing one)",
        ),
    ],
)
def test_a_difference_is_a_sentence_unless_the_new_cluster_may_have_it(
    one: Any, said: str, accepted: str | None
) -> None:
    result = {"databases": {"db": one}}
    assert new_cluster.differing(result, []) == ([said] if said else [])
    accepted = said if accepted is None else accepted
    assert new_cluster.differing(result, ["documents-there"]) == ([accepted] if accepted else [])


def test_many_databases_that_differ_are_counted() -> None:
    result = {"databases": {f"db{number}": compared(missing=1) for number in range(12)}}
    assert new_cluster.differing(result, [])[9:] == ["db7: 1 document not in the new cluster", "and 2 databases more"]


def test_one_that_could_not_be_compared_is_no_proof_and_takes_none_from_the_others() -> None:
    silent = {"failed": True, "msg": "Nobody answers. Expected: a node. What to do: start it.", "reason": "unreachable"}
    result = {"databases": {"a": compared(), "b": silent}}
    assert new_cluster.lacking(result) == [] and new_cluster.same(result, []) == {"a": [10, 10]}
    fingerprint = new_cluster.fingerprint({}, result, [])
    assert fingerprint["before"]["databases"] == 1 and fingerprint["differences"] == ["b: Nobody answers"]


def test_the_report_gets_the_numbers_of_all_databases() -> None:
    result = {"databases": {"b": compared(missing=1, revisions=2), "c": compared(extra=1, documents=5)}}
    assert new_cluster.lacking(result) == ["b"]
    assert new_cluster.same(result, []) == {}
    assert new_cluster.same(result, ["documents-there"]) == {"c": [5, 5]}
    fingerprint = new_cluster.fingerprint({"a": [1, 1]}, result, ["documents-there"])
    assert fingerprint["before"] == {"databases": 3, "documents": 16}
    assert fingerprint["after"] == {"databases": 3, "documents": 13}
    assert fingerprint["level"] == "documents" and len(fingerprint["differences"]) == 1


def test_database_without_a_comparison_makes_the_final_one_partial():
    assert new_cluster.final_comparison({"a": [2, 2]}, ["a"])["skipped"] == []
    skipped = new_cluster.final_comparison({"a": [2, 2]}, ["a", "b"])["skipped"]
    assert skipped == ["database b, created after the last comparison"]
