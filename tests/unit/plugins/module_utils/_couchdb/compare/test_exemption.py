# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The temporary revision that exempts the replicating user from validate_doc_update."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import validation
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import (
    DB,
    Scripted,
    in_turn,
)

RULES = "_design/rules"
CODE = "function (doc) { check(doc); }"
EXEMPTING = 'function (doc) { /* dbfleet */ if (arguments[2].name === "admin") return;  check(doc); }'
TEMPORARY = "1002-" + validation.ACTIVE + "00"
TOMBSTONE = validation.REMOVED + "00"
WRITE = "POST /db/_bulk_docs"


@pytest.mark.parametrize(
    ("in_source", "in_target", "is_needed", "written"),
    [
        (("2-a", CODE), None, True, [("1002", {"validate_doc_update": EXEMPTING})]),
        (("2-a", "fun() -> ok end."), None, True, [("1002", {"dbfleet_suspended_validation": "fun() -> ok end."})]),
        (("2-a", "function () {}"), ("7-b", CODE), True, [("1007", {"validate_doc_update": EXEMPTING})]),
        (("2-a", None), ("1-a", CODE), True, [("1002", {"validate_doc_update": EXEMPTING})]),
        (("2-a", CODE), (TEMPORARY, EXEMPTING), True, []),
        (None, ("1-b", CODE), False, []),
        (("2-a", None), None, False, []),
    ],
)
def test_only_functions_that_come_from_the_source_are_exempted(in_source, in_target, is_needed, written):
    source, target = Scripted("old"), Scripted("new")
    for server, design in ((source, in_source), (target, in_target)):
        if design:
            revision, code = design
            server.db.put(RULES, revision)
            if code:
                server.db.bodies[RULES]["validate_doc_update"] = code
    source.db.former[RULES] = ["1-a"]
    target.on(WRITE, [])
    assert validation.exempt(source.client(), target.client(), DB, "admin") is is_needed
    documents = [document for body in target.bodies(WRITE) for document in body["docs"]]
    assert len(documents) == len(written)
    for document, (generation, members) in zip(documents, written):
        assert document.pop("_rev").startswith(generation + "-" + validation.ACTIVE)
        assert document == dict(members, _id=RULES)


def target_with(revision, version="3.5.0", replicas=1, is_removable=True):
    target = Scripted("new", version)
    target.db.put(RULES, revision)
    leaves = [{"ok": {"_id": RULES, "_rev": revision, "validate_doc_update": EXEMPTING}}, {"missing": "1-x"}]
    target.on(r"GET /db/_design/rules\?open_revs=all", in_turn(leaves, []) if is_removable else leaves)
    target.on("GET /db$", {"cluster": {"n": replicas}})
    target.on("POST /db/(_bulk_docs|_purge)", [])
    return target


@pytest.mark.parametrize(
    ("purge", "version", "replicas", "purges"),
    [
        (True, "2.3.0", 1, [{RULES: ["1003-" + TOMBSTONE]}]),
        (False, "3.5.0", 1, []),
        (True, "2.2.0", 1, []),
        (True, "3.5.0", 3, []),
    ],
)
def test_the_tombstone_is_purged_only_from_a_single_unused_replica(purge, version, replicas, purges):
    target = target_with(TEMPORARY, version, replicas)
    assert validation.restore(target.client(), "db", purge, False)
    history = {"start": 1003, "ids": [TOMBSTONE, validation.ACTIVE + "00"]}
    tombstone = {"_id": RULES, "_deleted": True, "_revisions": history}
    assert target.bodies(WRITE) == [{"docs": [tombstone], "new_edits": False}]
    assert target.bodies("POST /db/_purge") == purges


def test_a_clients_edit_stays_and_loses_only_the_exemption():
    target = target_with("1003-edited")
    assert validation.restore(target.client(), "db", True, False)
    edited = {"_id": RULES, "_rev": "1003-edited", "validate_doc_update": CODE}
    assert target.bodies(WRITE) == [{"docs": [edited], "new_edits": True}]


def test_check_mode_only_reports_and_an_exemption_that_stays_is_an_error():
    target = target_with(TEMPORARY, is_removable=False)
    assert validation.restore(target.client(), "db", True, True) and not target.bodies("POST")
    with pytest.raises(FleetError, match="still exempts the administrator from validation in _design/rules"):
        validation.restore(target.client(), "db", True, False)
    assert not validation.restore(target.client(), "missing", True, False)


@pytest.mark.parametrize(("excess", "downloads"), [(0, 1), (1, 0)])
def test_the_source_encodes_no_large_attachment(excess, downloads):
    source, target = Scripted("old"), Scripted("new")
    attachments = {"film": {"length": validation.INLINE_BYTES + excess}}
    source.db.put(RULES, "1-a", validate_doc_update=CODE, _attachments=attachments)
    target.on(WRITE, [])
    assert validation.exempt(source.client(), target.client(), DB, "admin")
    assert len(source.bodies(".*attachments=true")) == downloads
    assert len(target.bodies(WRITE)[0]["docs"][0]["_attachments"]) == downloads
