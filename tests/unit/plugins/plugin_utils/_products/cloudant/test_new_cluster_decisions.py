# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which differences stop a CouchDB migration, and when an earlier verification still holds."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import MASK, FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import (
    batch,
    findings,
    results,
    state,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.differences import (
    Assessment,
)

from .test_new_cluster import DOWN, HEALTHY, info, scene

MARK = {
    "seq": "5",
    "documents": 5,
    "purges": 0,
    "created": "100",
    "properties": {"partitioned": False, "_revs_limit": 1000},
    "security": 1,
    "local": 2,
}
MARKS = {"source": MARK, "target": MARK}
VERIFIED = {"marks": MARKS}
PURGED_SINCE = {"marks": {"source": {**MARK, "purges": 1}}}
KINDS = ("missing", "revisions", "extra", "newer", "conflicts")


def comparison(counts=(), **members):
    """Return the result of couchdb_compare for one database."""
    return {
        "marks": MARKS,
        "documents": {"source": 5},
        "differences": {**dict.fromkeys(KINDS, 0), **dict(counts)},
        "recent": {},
        "examples": {prefix + kind: ["d"] for kind in KINDS for prefix in ("", "recent_")},
        "moving": False,
        "sample": {"different": []},
        "properties": {},
        "security": {},
        "local": None,
        "views": None,
        **members,
    }


def recent(kind):
    return comparison({kind: 1}, recent={kind: 1})


def server(written=False, members=(), **mark):
    """Return couchdb_info of a cluster with the database a."""
    details = {"mark": {**MARK, **mark}, "written": written, "empty": False}
    return info("a", details={"a": details}, **dict(members))


def compared(result, accept=()):
    """Return the batch after the first comparison of the database a."""
    return results.assess(scene(server(), info()), {"databases": {"a": result}}, accept)


SECURITY = comparison(security={"source": {}, "target": {"admins": {}}})
PARTITIONED = comparison(properties={"partitioned": {"source": False, "target": True}})
LIMIT = comparison(properties={"_revs_limit": {"source": 1000, "target": 1}})
LOCAL = comparison(local={"first": ["_local/a"], "different": [], "extra": []})


@pytest.mark.parametrize(
    ("result", "problems", "notes"),
    [
        (comparison(), [], 0),
        (comparison({"missing": 1}), ["loss"], 0),
        (comparison({"revisions": 1}), ["loss"], 0),
        (comparison({"extra": 1}), ["documents-there"], 0),
        (comparison({"conflicts": 1}), ["document-conflicts"], 0),
        (comparison(sample={"different": ["d"]}), ["loss"], 0),
        (comparison(moving=True), ["documents-there"], 0),
        (comparison(rehashed={"documents": 1, "first": ["u"]}), [], 1),
        (PARTITIONED, ["loss"], 0),
        (LIMIT, ["properties-differ"], 0),
        (SECURITY, ["security-differs"], 0),
        (LOCAL, ["local-documents-differ"], 0),
        (comparison(local={"first": [], "different": [], "extra": ["_local/a"]}), [], 1),
        (comparison(layout={"q": {"source": 8, "target": 2}}), [], 1),
        (comparison(layout={"n": {"source": 3, "target": 1, "members": 1}}), [], 1),
        (comparison(layout={"n": {"source": 3, "target": 1, "members": 2}}), ["properties-differ"], 0),
        (comparison(views={"different": {"v": "x"}, "broken": {"w": "x"}}), ["views-differ"], 1),
        (comparison(views={"skipped": {"v": "x"}}), ["verification-partial"], 0),
        (comparison(functions={"different": {"f": "x"}, "untested": {"g": "x"}}), ["functions-differ"], 1),
        (comparison(functions={"skipped": {"f": "x"}}), ["verification-partial"], 0),
    ],
)
def test_first_comparison(result, problems, notes):
    assessment = Assessment("a", result, {}, in_use=False, merged=False)
    assert (list(assessment.problems), len(assessment.notes)) == (problems, notes)


@pytest.mark.parametrize(
    ("result", "entry", "problems"),
    [
        (recent("newer"), {**VERIFIED, "written": True}, []),
        (recent("conflicts"), VERIFIED, []),
        (recent("conflicts"), {**VERIFIED, "written": True}, ["document-conflicts"]),
        (recent("extra"), {**VERIFIED, "written": True}, []),
        (recent("extra"), PURGED_SINCE, []),
        (recent("extra"), {**PURGED_SINCE, "written": True}, ["documents-there"]),
        (comparison({"extra": 2}, recent={"extra": 1}), VERIFIED, ["documents-there"]),
        (comparison(moving=True), VERIFIED, []),
        (PARTITIONED, VERIFIED, ["loss"]),
        (LIMIT, VERIFIED, []),
        (LOCAL, VERIFIED, []),
        (SECURITY, VERIFIED, []),
        (SECURITY, {"marks": {"source": {**MARK, "security": 9}}}, ["security-differs"]),
        (SECURITY, {**VERIFIED, "accepted": {"security-differs": []}}, ["security-differs"]),
    ],
)
def test_only_client_activity_is_excused_after_the_switch(result, entry, problems):
    assert list(Assessment("a", result, entry, in_use=True, merged=False).problems) == problems


def test_a_merge_excuses_only_the_new_clusters_own_documents():
    result = comparison(dict.fromkeys(KINDS, 1), moving=True)
    assert list(Assessment("a", result, {}, in_use=False, merged=True).problems) == ["loss", "document-conflicts"]


@pytest.mark.parametrize(
    ("result", "accept", "is_verified"),
    [
        (comparison(), [], True),
        (SECURITY, [], False),
        (SECURITY, ["security-differs"], True),
        (comparison({"missing": 1}), ["loss"], False),
        (comparison(marks={"source": MARK, "target": {**MARK, "seq": MASK}}), [], False),
        (DOWN, ["verification-partial"], False),
    ],
)
def test_which_comparisons_are_recorded_as_verified(result, accept, is_verified):
    assessed = compared(result, accept)
    assert ("marks" in assessed["state"]["databases"]["a"]) is is_verified
    assert ("a" in assessed["failed"]) is not is_verified


@pytest.mark.parametrize(
    ("old", "new", "is_finished", "pending", "lost"),
    [
        (server(), server(), False, [], []),
        (server(written=True), server(), False, ["a"], []),
        (server(security=9), server(), False, ["a"], []),
        (server(security=9), server(), True, [], []),
        (server(), server(written=True), False, ["a"], []),
        (server(), server(members={"version": "3.4.2"}), False, ["a"], []),
        (server(), info(), False, ["a"], []),
        (server(), server(written=True, documents=6), True, [], []),
        (server(), server(documents=4), True, ["a"], ["a"]),
        (server(), server(purges=1, documents=4), True, [], []),
        (server(), server(created="200"), True, ["a"], ["a"]),
        (server(), info(), True, ["a"], ["a"]),
    ],
)
def test_a_verification_holds_until_a_side_changes(old, new, is_finished, pending, lost):
    verified = compared(comparison())
    planned = scene(old, new, state.finished(verified) if is_finished else verified["state"])
    assert (planned["pending"], planned["lost"]) == (pending, lost)
    assert planned["state"]["databases"]["a"].get("written", False) is old["details"]["a"]["written"]


def test_a_difference_must_be_accepted_in_every_run():
    assert scene(server(), server(), compared(SECURITY, ["security-differs"])["state"])["pending"] == ["a"]


def test_a_creation_time_that_becomes_visible_is_no_change():
    entry = {"marks": {"source": {**MARK, "created": None}}}
    assert state.changes(entry, "source", {"mark": MARK, "written": False}) == set()


@pytest.mark.parametrize(
    ("result", "old", "accept", "objection"),
    [
        (comparison(), server(), [], ""),
        (comparison(), server(written=True), ["late"], "a: changed in the old cluster during the run"),
        (comparison(), server(members={"databases": {"a": 1, "b": 1}}), [], "database b, created during the run"),
        (comparison({"missing": 1}), server(), ["loss"], "a: 1 document not in the new cluster (d)"),
        (SECURITY, server(), [], "or add security-differs to fleet_accept"),
        (SECURITY, server(), ["security-differs"], ""),
    ],
)
def test_verdict(result, old, accept, objection):
    verdict = results.verdict(compared(result, accept), old, server(), accept)
    assert objection in verdict["objection"]
    assert bool(verdict["objection"]) is bool(objection)


def test_a_verdict_needs_both_clusters():
    with pytest.raises(FleetError, match="final check for changes failed: connection refused"):
        results.verdict(compared(comparison()), server(), DOWN, [])


def users(security, **members):
    mark = {**MARK, "security": security}
    return info("_users", details={"_users": {"mark": mark, "empty": True}}, **members)


def with_settings(cluster, settings):
    return {**cluster, "instance": "new", "settings": {**cluster["settings"], **settings}}


SHA256 = [{"scheme": "pbkdf2", "prf": "sha256", "iterations": 10, "users": 1, "first": ["u"]}]
SHA1 = [{**SHA256[0], "prf": "sha"}]
PARTITIONS = server(properties={"partitioned": True})


@pytest.mark.parametrize(
    ("old", "new", "id_", "is_reported"),
    [
        (users(1), with_settings(users(1), {}), "users-security", False),
        (users(1), with_settings(users(2), {}), "users-security", True),
        (users(1), info(), "users-security", True),
        (users(1), with_settings(users(2), {"couchdb/users_db_security_editable": "true"}), "users-security", False),
        (users(1, hash_formats=SHA1), info(), "password-hashes", False),
        (users(1, hash_formats=SHA256), info(), "password-hashes", True),
        (
            users(1, hash_formats=SHA1),
            with_settings(info(), {"chttpd_auth/authentication_db": "other"}),
            "password-hashes",
            True,
        ),
        (users(1, hash_formats=SHA1), info(version="3.5.0"), "password-upgrade", True),
        (PARTITIONS, info(), "partitioning-differs", False),
        (PARTITIONS, info(version="2.3.1"), "partitioning-differs", True),
        (PARTITIONS, server(), "partitioning-differs", True),
        (server(), PARTITIONS, "partitioning-differs", True),
    ],
)
def test_what_the_new_cluster_cannot_take_over(old, new, id_, is_reported):
    listed = findings.preflight(scene(old, new), old, new, [HEALTHY, HEALTHY])
    assert (id_ in [finding["id"] for finding in listed]) is is_reported


def test_a_database_in_use_keeps_the_sequence_from_before_the_switch():
    planned = scene(server(), server(documents=4), state.finished(compared(comparison())))
    assert planned["pending"] == ["a"]
    later = comparison(marks={"source": MARK, "target": {**MARK, "seq": "9"}})
    assert batch.target_since(results.assess(planned, {"databases": {"a": later}}, [])) == {"a": "5"}
