# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cleanup of the directories of InfluxDB 1.x after a conversion."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._cleanup.test_removal import BACKUP, LIVE, Node

OLD = {"meta": "süd/meta", "data": "süd/data", "wal": "süd/wal"}
FILES = {"süd/meta/meta.db", "süd/data/db/rp/1/1.tsm", "süd/wal/db/rp/1/_1.wal"}


def converted(tmpdir, phase="converted", backup=BACKUP, old=None):
    node = Node(tmpdir)
    for name in FILES:
        node.write(name)
        tmpdir.join(name).setmtime(1000)
    old = {part: node.path(name) for part, name in (old or OLD).items()}
    node.write(BACKUP + "/swap/before.json", {"folders": [{"path": path, "below": True} for path in old.values()]})
    new = {"bolt": node.path(LIVE), "data": node.path("data"), "wal": node.path("wal")}
    node.write(
        backup + "/conversion.json", {"format": 1, "phase": phase, "time": time.time() - 60, "old": old, "new": new}
    )
    return node


def test_the_directories_of_1_x_are_removed(tmpdir):
    node = converted(tmpdir)
    assert node.clean(check_mode=True)["changed"] and node.files() >= FILES
    assert node.clean()["kept"] == []
    assert not node.files() & FILES and LIVE in node.files()


@pytest.mark.parametrize("phase,backup", [("returned", BACKUP), ("begun", BACKUP), ("converted", BACKUP + "~run-1")])
def test_they_stay_after_a_rollback(tmpdir, phase, backup):
    node = converted(tmpdir, phase, backup)
    node.clean(remove_newer_data=True)
    assert node.files() >= FILES


def test_all_stay_if_one_was_written_since(tmpdir):
    node = converted(tmpdir)
    node.write("süd/wal/db/rp/1/_1.wal")
    with pytest.raises(FleetError, match="add data-diverged to fleet_accept"):
        node.clean()
    kept = node.clean(remove_newer_data=True, accept=["data-diverged"])["kept"]
    assert {one["reason"] for one in kept} == {"1.x has written to it since the upgrade to 2.x"}
    assert node.files() >= FILES


def test_the_files_of_2_x_stay_in_the_metadata_directory_of_1_x(tmpdir):
    node = converted(tmpdir, old=dict(OLD, meta="süd"))
    node.write("süd/engine/data/b/autogen/1/1.tsm")
    tmpdir.join("süd/engine/data/b/autogen/1/1.tsm").setmtime(1000)
    node.clean(data_dirs=[node.path("süd/engine/data")])
    assert "süd/engine/data/b/autogen/1/1.tsm" in node.files()


def test_the_data_that_a_rollback_moved_aside_is_not_live_although_it_has_a_snapshot(tmpdir):
    node, moved = Node(tmpdir), "engine/data.dbfleet-newer-1"
    node.write(moved + "/b/autogen/1/1.tsm")
    node.write(moved + ".dbfleet-snapshots/one/b/autogen/1/1.tsm")
    node.write(
        BACKUP + "/conversion.json", {"format": 1, "phase": "returned", "new": {"data": node.path("engine/data")}}
    )
    tmpdir.ensure_dir(BACKUP, "snapshots", "9").join("data").mksymlinkto(node.path(moved + ".dbfleet-snapshots/one"))
    node.clean(remove_newer_data=True)
    assert not [name for name in node.files() if name.startswith("engine/")]


def test_they_stay_if_the_files_of_2_x_are_gone(tmpdir):
    node = converted(tmpdir)
    tmpdir.join(LIVE).remove()
    node.clean(remove_newer_data=True)
    assert node.files() >= FILES


def test_backups_stay_while_an_older_package_is_installed(tmpdir, monkeypatch):
    node = converted(tmpdir)
    node.write(BACKUP + "/swap/before.json", {"package": {"name": "influxdb"}})
    answers = {"dpkg-query": Result(0, "install ok installed\n1.8.10-1\namd64\n", "")}
    monkeypatch.setattr(removal, "run_command", lambda argv: answers.get(argv[0], Result(127, "", "")))
    before = node.files()
    with pytest.raises(FleetError, match="add change-undone to fleet_accept"):
        node.clean()
    assert node.files() == before
    assert node.clean(accept=["change-undone"])["changed"]


def test_a_snapshot_stays_if_its_data_directory_is_empty(tmpdir):
    node = Node(tmpdir)
    node.write(BACKUP + "/snapshots/9/manifest.json", {"dirs": {"data": node.path("disk")}, "shards": {"db/rp/1": {}}})
    node.write("disk/_internal/monitor/1/1.tsm")
    with pytest.raises(FleetError, match="only copy"):
        node.clean()
    node.write("disk/db/rp/2/1.tsm")
    assert node.clean()["changed"]


def test_a_tilde_above_the_state_directory_marks_no_earlier_attempt(tmpdir):
    node = converted(tmpdir.mkdir("a~b"))
    node.clean()
    assert not node.files() & FILES
