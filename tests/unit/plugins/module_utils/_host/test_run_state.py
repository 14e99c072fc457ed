# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A change stays unverified, whichever of its records is lost."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

CHANGE = "influxdb-1.8.10-1.12.4"
BACKUP = "backup/" + CHANGE + "/"
BY_QUERY = {
    "change.json": {"format": 1, "changes": [], "open": {}},
    "swap.json": {"id": CHANGE, "finished": True, "outcome": "swapped"},
    BACKUP + "swap/before.json": {"taken": 1},
    BACKUP + "swap/served": {"served": True},
    BACKUP + "service.json": {"verified": True},
    BACKUP + "fingerprint.json": {"level": "points"},
}
VERDICT = {"before": {"values": 1}, "after": {"values": 1}}


def state_dir(directory, files):
    os.makedirs(str(directory / BACKUP / "swap"))
    for name, content in files.items():
        with open(str(directory / name), "w") as stream:
            json.dump(content, stream)
    return str(directory)


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", sorted(BY_QUERY))
def test_an_unverified_change_stays_unverified(tmp_path, name, way):
    directory = state_dir(tmp_path, BY_QUERY)
    with evidence.spoiled_file(tmp_path / name, way):
        assert [change["id"] for change in run_state.state(directory)["unproved"]] == [CHANGE]
        assert "the change {0} is not verified".format(CHANGE) in blockers.find(directory, [])


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", ["proved.json", "accepted.json"])
def test_a_spoiled_verdict_is_none(tmp_path, name, way):
    directory = state_dir(tmp_path, dict(BY_QUERY, **{BACKUP + name: VERDICT}))
    assert run_state.state(directory)["unproved"] == blockers.find(directory, []) == []
    with evidence.spoiled_file(tmp_path / BACKUP / name, way):
        assert run_state.state(directory)["unproved"] and blockers.find(directory, [])


@pytest.mark.parametrize("way", [evidence.EMPTIED, evidence.GARBLED])
@pytest.mark.parametrize("name", ["change.json", "swap.json"])
def test_a_damaged_record_is_named_and_keeps_the_backups(tmp_path, name, way):
    directory = state_dir(tmp_path, dict(BY_QUERY, **{BACKUP + "proved.json": VERDICT}))
    with evidence.spoiled_file(tmp_path / name, way):
        assert run_state.state(directory)["unreadable"] == [name]
        assert blockers.find(directory, [])


@pytest.mark.parametrize("way", [evidence.EMPTIED, evidence.GARBLED])
def test_a_damaged_record_of_a_join_counts_as_unfinished(tmp_path, way):
    directory = state_dir(tmp_path, {"join.json": {"id": "join", "phase": "joined", "finished": True}})
    assert blockers.find(directory, []) == []
    with evidence.spoiled_file(tmp_path / "join.json", way):
        assert run_state.state(directory)["join"] == {"id": None, "phase": None, "finished": None}
        assert blockers.find(directory, []) == ["the change (unreadable record) is unfinished"]
