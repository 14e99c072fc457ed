# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A database or document counts as deleted only with evidence. What is merely absent may be lost."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import (
    Scripted,
    failing,
    in_turn,
)

MISSING = failing(404, "not_found", "missing")
TOMBSTONE = failing(404, "not_found", "deleted")


@pytest.mark.parametrize(
    ("response", "shard_map", "reads", "reason"),
    [
        (MISSING, TOMBSTONE, 1, None),
        (failing(500, "badarg"), TOMBSTONE, 1, None),
        (MISSING, {}, 5, "not-found"),
        (failing(500, "badarg"), {}, 1, "server"),
        (failing(401, "unauthorized"), TOMBSTONE, 1, "credentials"),
    ],
)
def test_a_failed_read_is_excused_only_if_the_database_left_the_shard_map(response, shard_map, reads, reason):
    server = Scripted("old")
    server.on("GET /db/_security", response)
    server.on("GET /_node/_local/_dbs/db", shard_map)
    client = server.client()
    if reason is None:
        assert client.unless_deleted("db", client.security) is None
    else:
        with pytest.raises(FleetError) as caught:
            client.unless_deleted("db", client.security)
        assert caught.value.facts["reason"] == reason
    assert len(server.bodies("GET /db/_security")) == reads


def test_a_database_that_is_still_being_created_is_read_again():
    server = Scripted("old", "2.3.1")
    server.on("GET /db/_security", in_turn(MISSING, {"a": 1}))
    client = server.client()
    assert client.unless_deleted("db", client.security) == {"a": 1}


@pytest.mark.parametrize(
    ("version", "document", "shard_map", "listed", "expected"),
    [
        ("3.5.0", TOMBSTONE, {}, ["db"], True),
        ("3.5.0", MISSING, TOMBSTONE, [], True),
        ("3.5.0", MISSING, MISSING, [], False),
        ("2.3.1", MISSING, MISSING, [], True),
        ("2.3.1", MISSING, TOMBSTONE, ["db"], False),
    ],
)
def test_was_deleted(version, document, shard_map, listed, expected):
    server = Scripted("old", version)
    server.on("GET /db/a", document)
    server.on("GET /_node/_local/_dbs/db", shard_map)
    server.on("GET /_all_dbs", listed)
    assert server.client().was_deleted("db", "a") is expected
