# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import pair
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

FOUR = {"databases": ["d", "b", "a", "c", "a"], "parallel": 2}


def test_single_database_result_is_returned_unchanged():
    found = pair.for_each({"databases": None, "database": "a"}, lambda params, _tell: {"of": params["database"]})
    assert found == {"of": "a"}


def test_multiple_databases_return_by_name_with_limited_concurrency():
    at_work, most = [], []
    both = threading.Event()

    def answer(params, _tell):
        at_work.append(params["database"])
        most.append(len(at_work))
        if len(at_work) == 2:
            both.set()
        assert both.wait(20)
        at_work.remove(params["database"])
        return {"changed": params["database"] == "b", "warnings": ["of " + params["database"]]}

    found = pair.for_each(FOUR, answer)
    assert found["databases"] == {
        "a": {"changed": False},
        "b": {"changed": True},
        "c": {"changed": False},
        "d": {"changed": False},
    }
    assert found["changed"] and found["warnings"] == ["of a", "of b", "of c", "of d"] and max(most) == 2


def test_failure_is_reported_after_the_other_databases_finish():
    def answer(params, _tell):
        if params["database"] == "b":
            raise FleetError("no such thing", reason="not-found")
        return {"changed": True}

    with pytest.raises(FleetError) as caught:
        pair.for_each(FOUR, answer)
    assert str(caught.value) == "1 of 4 databases failed. b: no such thing."
    assert caught.value.facts["reason"] == "not-found" and sorted(caught.value.facts["databases"]) == [
        "a",
        "b",
        "c",
        "d",
    ]


def test_stops_after_many_failures():
    def answer(_params, _tell):
        raise FleetError("the server is away", reason="unreachable")

    with pytest.raises(FleetError) as caught:
        pair.for_each({"databases": [str(number) for number in range(50)], "parallel": 1}, answer)
    assert "10 of 50 databases failed, and 40 were not started" in str(caught.value)


def test_progress_covers_all_databases_and_an_active_one(monkeypatch):
    monkeypatch.setattr(pair, "PROGRESS_INTERVAL", 0.01)
    told, enough = [], threading.Event()

    def answer(params, tell):
        tell({"rows": 7})
        assert enough.wait(20)
        return {"changed": False}

    def tell(progress):
        told.append(progress)
        if progress["progress"]:
            enough.set()

    pair.for_each({"databases": ["a"], "parallel": 1}, answer, tell)
    assert {"databases_done": 0, "databases_total": 1, "database": "a", "progress": {"rows": 7}} in told


def test_progress_listener_can_abort(monkeypatch):
    monkeypatch.setattr(pair, "PROGRESS_INTERVAL", 0.01)
    forever = threading.Event()

    def end(_progress):
        raise RuntimeError("ended")

    with pytest.raises(RuntimeError):
        pair.for_each(FOUR, lambda _params, _tell: forever.wait(20), end)
    forever.set()
