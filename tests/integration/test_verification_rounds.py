# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A problem counts if several rounds find it. An error in one of them does not clear it."""

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import (
    catalog,
    job,
    serving,
    tag_index,
    unserved,
)

pytestmark = pytest.mark.parametrize("failing_call", range(job.ROUNDS))


@pytest.fixture
def index():
    return "tsi1"


@pytest.fixture(autouse=True)
def loaded(server, monkeypatch):
    monkeypatch.setattr(job, "PAUSE", 0.0)
    monkeypatch.setattr(job.persistent, "__defaults__", (0.0,))
    server.query("CREATE DATABASE db")
    server.write("db", "m,env=a v=1 1")


def failing_once(failing_call, result):
    """Return a function that returns a result, except in one call."""
    calls = itertools.count()

    def respond(*_arguments):
        if next(calls) == failing_call:
            raise QueryFailed("engine is closed")
        return result

    return respond


def test_a_wrong_tag(change, monkeypatch, failing_call):
    monkeypatch.setattr(tag_index, "wrong_selections", failing_once(failing_call, {"env": "a foreign series"}))
    assert change.check()["unserved"] == ["In db/autogen, a foreign series"]


def test_metadata_that_a_restart_loses(change, monkeypatch, failing_call):
    disagreement = catalog.Disagreement("", "a user is missing")
    monkeypatch.setattr(catalog, "disagreements", failing_once(failing_call, [disagreement]))
    assert change.check()["damage"] == ["a user is missing"]


def test_a_value_that_the_server_does_not_return(change, monkeypatch, failing_call):
    rounds = []
    query = unserved.Search._query_from_live_files

    def counted_query(*arguments):
        rounds.append(arguments)
        return query(*arguments)

    def no_rows(*_arguments):
        if len(rounds) == failing_call + 1:
            raise QueryFailed("engine is closed")
        return {}

    monkeypatch.setattr(unserved.Search, "_query_from_live_files", counted_query)
    monkeypatch.setattr(serving.ShardQueries, "_rows", no_rows)
    [sentence] = change.check()["unserved"]
    assert 'series "m,env=a", field "v"' in sentence
