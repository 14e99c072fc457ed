# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a node's changes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.node_record import execute as update

FIRST, SECOND = "influxdb-1.3.9-1.4.3", "influxdb-1.4.3-1.8.10"


def swap(tmpdir, name, run, outcome, stop="ok", **more):
    change_record.save(str(tmpdir))
    tmpdir.ensure_dir("backup", name, "swap")
    tmpdir.join("swap.json").write(
        json.dumps(dict(more, id=name, run=run, outcome=outcome, steps=[{"name": "stop", "status": stop}]))
    )


def phases(tmpdir):
    return [(one["id"], one["phase"], one.get("adopted")) for one in change_record.read(str(tmpdir))["changes"]]


def edit(tmpdir, check_mode=False, **options):
    return update(dict({"state_dir": str(tmpdir), "open": {}, "adopted": {}}, **options), check_mode)["changed"]


def test_the_latest_swap_comes_last_and_ends_an_adoption(tmpdir):
    swap(tmpdir, FIRST, "1", "swapped")
    swap(tmpdir, SECOND, "2", "restored")
    assert edit(tmpdir, adopted={SECOND: "1.8.10"})
    assert phases(tmpdir) == [(FIRST, "applied", None), (SECOND, "undone", "1.8.10")]
    swap(tmpdir, SECOND, "3", "restored")
    swap(tmpdir, FIRST, "4", "failed")
    assert phases(tmpdir) == [(SECOND, "undone", None), (FIRST, "begun", None)]


@pytest.mark.parametrize("more,expected", [({"resumed": True}, True), ({"state": "restored"}, True), ({}, False)])
def test_a_stop_counts_until_the_next_attempt(tmpdir, more, expected):
    swap(tmpdir, FIRST, "1", "")
    swap(tmpdir, FIRST, "2", "", "running", **more)
    assert change_record.was_stopped(str(tmpdir.join("backup", FIRST))) is expected


def test_the_backups_of_an_earlier_release_are_recorded_before_they_go(tmpdir):
    for time, (name, files) in enumerate([(SECOND + "~1", ["started"]), (FIRST, ["started"]), (SECOND, ["served"])]):
        for one in files + ["before.json"]:
            tmpdir.ensure("backup", name, "swap", one)
        tmpdir.join("backup", name, "swap").setmtime(1000 + time)
    change_record.save(str(tmpdir))
    tmpdir.join("backup").remove()
    assert phases(tmpdir) == [(FIRST, "applied", None), (SECOND, "undone", None)]


@pytest.mark.parametrize(
    "role,name",
    [
        ("cloudant_db", "maintenance.json"),
        ("cloudant_lb", "cloudant_lb_out.json"),
        ("influxdb_enterprise", "influxdb_enterprise_out.json"),
        ("influxdb_legacy", "influxdb_legacy.json"),
    ],
)
def test_the_marker_of_an_earlier_release_moves_into_the_record(tmpdir, role, name):
    tmpdir.join(name).write('{"id": "c"}')
    assert edit(tmpdir, True, open={role: {}}) and not edit(tmpdir, open={role: {"id": "c"}})
    change_record.save(str(tmpdir))
    assert change_record.read(str(tmpdir))["open"] == {role: {"id": "c"}} and not tmpdir.join(name).exists()
    assert edit(tmpdir, open={role: {}}) and change_record.read(str(tmpdir))["open"] == {}


def test_a_later_format_is_refused(tmpdir):
    tmpdir.join("change.json").write('{"format": 2}')
    with pytest.raises(FleetError, match="update the collection"):
        change_record.read(str(tmpdir))
