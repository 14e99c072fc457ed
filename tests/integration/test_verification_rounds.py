# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A problem counts if several rounds find it. An error in one of them does not clear it."""

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import integrity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.errors import Damaged
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import (
    catalog,
    check,
    memory,
    rounds,
    serving,
    tag_index,
    unserved,
)


@pytest.fixture(params=range(rounds.ROUNDS))
def failing_call(request):
    return request.param


@pytest.fixture
def index():
    return "tsi1"


@pytest.fixture(autouse=True)
def loaded(server, monkeypatch):
    monkeypatch.setattr(rounds, "PAUSE", 0.0)
    monkeypatch.setattr(rounds.persistent, "__defaults__", (0.0,))
    server.query("CREATE DATABASE db")
    server.write("db", "m,env=a v=1,w=2 1")


def failing_briefly(failing_call, result):
    """Return a function that returns a result, except in three calls in a row."""
    calls = itertools.count()

    def respond(*_arguments):
        if failing_call <= next(calls) < failing_call + 3:
            raise QueryFailed("engine is closed")
        return result

    return respond


def test_a_wrong_tag(change, monkeypatch, failing_call):
    monkeypatch.setattr(tag_index, "wrong_selections", failing_briefly(failing_call, {"env": "a foreign series"}))
    assert change.check()["unserved"] == ["In db/autogen, a foreign series"]


def test_metadata_that_a_restart_loses(change, monkeypatch, failing_call):
    disagreement = catalog.Disagreement("", "a user is missing", "metadata")
    monkeypatch.setattr(catalog, "disagreements", failing_briefly(failing_call, [disagreement]))
    assert change.check()["damage"] == ["a user is missing"]


def test_a_field_that_the_server_does_not_return(change, monkeypatch, failing_call):
    monkeypatch.setattr(serving, "_is_served_as", lambda stored, _served: stored == 2)
    without_error = change.check()
    assert 'series "m,env=a", field "v"' in without_error["unserved"][0]

    rounds = []
    query = unserved.Search._query_from_live_files
    rows = serving.ShardQueries._rows

    def counted_query(*arguments):
        rounds.append(arguments)
        return query(*arguments)

    def rows_or_error(*arguments):
        if len(rounds) == failing_call + 1:
            raise QueryFailed("engine is closed")
        return rows(*arguments)

    monkeypatch.setattr(unserved.Search, "_query_from_live_files", counted_query)
    monkeypatch.setattr(serving.ShardQueries, "_rows", rows_or_error)
    checked = change.check()
    assert checked["unserved"] == without_error["unserved"]
    assert checked["baseline"]["unserved_names"] == without_error["baseline"]["unserved_names"]


def test_a_missing_wal_segment_becomes_a_gap(change, monkeypatch, failing_call):
    looks = []
    rows = memory.Statistics._rows

    def rows_or_none(statistics):
        looks.append(statistics)
        if len(looks) == 2 * failing_call + 1:  # each round asks twice
            return []
        return rows(statistics)

    monkeypatch.setattr(memory, "_missing_segments", lambda *_arguments: [1])
    monkeypatch.setattr(memory.Statistics, "_rows", rows_or_none)
    assert change.check()["unseen"] == ["wal_segments"]


def test_damage_that_another_hides_in_one_round(change, monkeypatch, failing_call):
    calls = itertools.count()

    def check_index(_directory):
        raise Damaged("index", "it is changing" if next(calls) == failing_call else "it is garbled")

    monkeypatch.setattr(integrity, "check_index", check_index)
    [sentence] = change.check()["damage"]
    assert "it is garbled" in sentence


def test_a_shard_whose_wal_always_ends_in_a_new_entry_is_queried(change, monkeypatch):
    offsets = itertools.count()

    class Growing(check.Outline):
        def __enter__(self):
            outline = super().__enter__()
            outline.incomplete.append(Damaged("wal", f"the entry at byte {next(offsets)} is truncated"))
            return outline

    monkeypatch.setattr(check, "Outline", Growing)
    monkeypatch.setattr(serving, "_is_served_as", lambda _stored, _served: False)
    checked = change.check()
    assert checked["unserved"] and checked["damage"] == []
