# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import users
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import Scripted, in_turn

ANN = {"_rev": "1-a", "roles": [], "salt": "s", "password_scheme": "pbkdf2", "iterations": 10, "derived_key": "k"}
LIMITS = {"chttpd_auth/min_iterations": "5", "chttpd_auth/max_iterations": "20"}
OUTSIDE = "{0} iterations are outside [chttpd_auth] min_iterations to max_iterations"


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"pbkdf2_prf": "sha256"}, True),
        ({"pbkdf2_prf": "sha"}, True),
        ({"iterations": 600000}, True),
        ({}, False),
        ({"iterations": 600000, "salt": "new"}, False),
        ({"iterations": 600000, "roles": ["boss"]}, False),
    ],
)
def test_only_a_new_format_with_the_same_salt_is_a_rehash(changes, expected):
    assert users.is_rehashed(ANN, dict(ANN, _rev="2-b", derived_key="other", **changes)) is expected


@pytest.mark.parametrize(
    ("scheme", "prf", "iterations", "version", "settings", "expected"),
    [
        ("simple", "sha", 1, (3, 3), LIMITS, ""),
        ("bcrypt", "sha", 10, (3, 5), {}, "the scheme bcrypt is unknown"),
        ("pbkdf2", "sha256", 10, (3, 3, 3), {}, "pbkdf2 with sha256 needs CouchDB 3.4"),
        ("simple+pbkdf2", "sha", 10, (3, 3, 3), {}, "simple+pbkdf2 with sha needs CouchDB 3.4"),
        ("pbkdf2", "sha256", 5, (3, 4, 0), LIMITS, ""),
        ("pbkdf2", "sha", 20, (3, 3), LIMITS, ""),
        ("pbkdf2", "sha", 4, (3, 3), LIMITS, OUTSIDE.format(4)),
        ("pbkdf2", "sha", 21, (3, 3), LIMITS, OUTSIDE.format(21)),
        ("pbkdf2", "sha", "21", (3, 3), LIMITS, ""),
        ("pbkdf2", "sha", 4, (3, 3), {"chttpd_auth/min_iterations": "5"}, ""),
    ],
)
def test_rejection(scheme, prf, iterations, version, settings, expected):
    assert users.rejection({"scheme": scheme, "prf": prf, "iterations": iterations}, version, settings) == expected


def test_hash_formats_count_their_users_and_name_three():
    server = Scripted("old")
    for name in "abcd":
        server.db.put("org.couchdb.user:" + name, "1-a", password_scheme="pbkdf2", iterations=10, derived_key="k")
    server.db.put("org.couchdb.user:old", "1-a", password_sha="k").put("org.couchdb.user:none", "1-a")
    formats = users.hash_formats(server.client(), "db")
    assert sorted(formats, key=lambda entry: entry["scheme"]) == [
        {"scheme": "pbkdf2", "prf": "sha", "iterations": 10, "users": 4, "first": ["a", "b", "c"]},
        {"scheme": "simple", "prf": "sha", "iterations": 10000, "users": 1, "first": ["old"]},
    ]


@pytest.mark.parametrize("is_stored", [True, False])
def test_the_target_keeps_its_own_auth_validation_and_gains_the_views(is_stored):
    source, target = Scripted("old"), Scripted("new")
    source.db.put("_design/_auth", "2-old", validate_doc_update="old", views={"v": {}})
    own = {"_id": "_design/_auth", "_rev": "1-new", "validate_doc_update": "new"}
    merged = dict(own, views={"v": {}})
    in_conflict = dict(source.db.bodies["_design/_auth"], _conflicts=["1-new"])
    reads = [in_conflict, merged if is_stored else in_conflict]
    target.on("POST /db/_all_docs", in_turn(*[{"rows": [{"id": "_design/_auth", "doc": body}]} for body in reads]))
    target.on(r"GET /db/_design/_auth\?rev=1-new", own)
    target.on("POST /db/_bulk_docs", [])
    if is_stored:
        assert users.resolve_auth_conflict(source.client(), target.client(), "db", "db")
    else:
        with pytest.raises(FleetError, match="does not return the merged"):
            users.resolve_auth_conflict(source.client(), target.client(), "db", "db")
    written = [body["docs"] for body in target.bodies("POST /db/_bulk_docs")]
    assert written == [[merged], [{"_id": "_design/_auth", "_rev": "2-old", "_deleted": True}]]
