# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which snapshots of a change are restored and verified, and what a restore or a snapshot needs on disk."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import placement, restore, snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot.mirror import RESERVE

Usage = collections.namedtuple("Usage", ["directory", "immutable_bytes", "mutable_bytes"])


def write_manifests(backup, purposes):
    """A purpose of None is a damaged manifest."""
    for number, purpose in enumerate(purposes, 1):
        manifest = {"purpose": purpose, "dirs": {}, "shards": {}}
        backup.join("snapshots", str(number), "manifest.json").write(
            json.dumps(manifest) if purpose else "", ensure=True
        )


def numbers(snapshots):
    return [taken.number for taken in snapshots]


@pytest.mark.parametrize(
    "purposes, expected",
    [
        ([], None),
        (["rollback"], None),
        (["upgrade", "upgrade", "rollback"], 1),
        (["upgrade", "rollback", "upgrade", "upgrade"], 3),
        (["upgrade", "restore", "upgrade"], 3),
    ],
)
def test_the_snapshot_before_the_upgrade_is_the_first_of_the_last_attempt(tmpdir, purposes, expected):
    write_manifests(tmpdir, purposes)
    taken = snapshot.before_upgrade(str(tmpdir))
    assert (taken and taken.number) == expected


@pytest.mark.parametrize(
    "purposes, verified, unverified, unusable",
    [
        (["upgrade", "rollback"], 0, [1, 2], []),
        (["upgrade", "rollback"], 1, [2], []),
        (["upgrade", "restore", "upgrade"], 0, [2, 3], []),
        ([None, "rollback"], 0, [2], [1]),
        (["upgrade", None], 0, [1], [2]),
        ([None, "rollback"], 1, [2], []),
    ],
)
def test_the_snapshots_that_the_server_must_hold(tmpdir, purposes, verified, unverified, unusable):
    write_manifests(tmpdir, purposes)
    tmpdir.join(snapshot.UPGRADE_VERDICT).write(json.dumps({"snapshot": verified}))
    assert numbers(snapshot.unverified(str(tmpdir))) == unverified
    assert numbers(snapshot.unusable(str(tmpdir))) == unusable


def dirs_in(directory):
    return {part: str(directory.join(part)) for part in ("meta", "data", "wal")}


@pytest.mark.parametrize(
    "progress, is_requested, is_unfinished, needs_undo, replaced_data",
    [
        ({}, False, False, False, False),
        ({}, True, False, True, False),
        ({"done": "nothing"}, False, True, True, False),
        ({"done": "moved"}, False, True, True, False),
        ({"done": "restored", "latest": 2}, False, False, False, True),
        ({"done": "restored", "latest": 1}, False, False, False, False),
        ({"done": "restored", "latest": 1}, True, False, False, True),
    ],
)
def test_the_progress_of_a_restore(tmpdir, progress, is_requested, is_unfinished, needs_undo, replaced_data):
    write_manifests(tmpdir, ["upgrade", "rollback"])
    tmpdir.join("snapshots/1/restore.json").write(json.dumps(progress))
    change = restore.Restore(dirs_in(tmpdir), str(tmpdir), is_requested)
    assert (change.is_unfinished(), change.needs_undo()) == (is_unfinished, needs_undo)
    assert change.replaced_data() == replaced_data


@pytest.mark.parametrize("wal", ["data", "data/wal"])
def test_nested_directories_are_not_restored(tmpdir, wal):
    write_manifests(tmpdir, ["upgrade"])
    change = restore.Restore(dict(dirs_in(tmpdir), wal=str(tmpdir.join(wal))), str(tmpdir), True)
    with pytest.raises(FleetError, match="nested"):
        change.check()


def simulate_disk(monkeypatch, is_one_mount, free):
    """Every part has 100 bytes that can be linked, and 10 others."""
    monkeypatch.setattr(placement, "usage", lambda top: [Usage(top, 100, 10)])
    monkeypatch.setattr(placement.Mounts, "same", lambda *_paths: is_one_mount)
    monkeypatch.setattr(placement.Mounts, "can_link", lambda *_paths: is_one_mount)
    for module in (placement, restore):
        monkeypatch.setattr(module, "free_space", lambda _path: {"free": RESERVE + free, "device": 1})


@pytest.mark.parametrize("is_one_mount, needed", [(True, 30), (False, 330)])
def test_a_restore_needs_room_for_what_it_copies(tmpdir, monkeypatch, is_one_mount, needed):
    write_manifests(tmpdir, ["upgrade"])
    change = restore.Restore(dirs_in(tmpdir), str(tmpdir), True)
    simulate_disk(monkeypatch, is_one_mount, needed)
    change.check()
    simulate_disk(monkeypatch, is_one_mount, needed - 1)
    with pytest.raises(FleetError, match="needs {0} free bytes".format(RESERVE + needed)):
        change.check()


@pytest.mark.parametrize("is_one_mount, mode, linked, copied", [(True, "link", 100, 30), (False, "copy", 0, 130)])
def test_the_plan_of_a_snapshot(tmpdir, monkeypatch, is_one_mount, mode, linked, copied):
    simulate_disk(monkeypatch, is_one_mount, 100)
    assert placement.plan(dirs_in(tmpdir), str(tmpdir)) == {
        "mode": mode,
        "path": str(tmpdir),
        "bytes": 130,
        "copied_bytes": copied,
        "free_bytes": RESERVE + 100,
        "linked_bytes": linked,
        "spare_bytes": max(0, 100 - copied),
        "fits": is_one_mount,
    }
