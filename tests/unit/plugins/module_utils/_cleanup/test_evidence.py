# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What stops a cleanup, or narrows it, apart from the files of the backup itself."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers, container, drift, leftovers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._cleanup.test_converted import converted
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._cleanup.test_removal import (
    BACKUP,
    CHANGE,
    LEGACY,
    Node,
)

RUNNING = {"State": {"Running": True, "Pid": 7}}


def no_programs(_argv):
    return Result(127, "", "")


def finding_ids(node, run=no_programs):
    return [finding[0] for finding in drift.find(node.path("state"), run)]


def outcome(value):
    if isinstance(value, Exception):
        raise value
    return value


@pytest.mark.parametrize(
    ("inspected", "version", "findings"),
    [
        (RUNNING, "1.12.4", []),
        (dict(RUNNING, RestartCount=1), "1.12.4", ["node-relapsed"]),
        (RUNNING, "1.8.10", ["change-undone"]),
        (RUNNING, FleetError("no definition"), []),
        (None, "1.8.10", ["service-not-running"]),
        (FleetError("no engine"), "1.8.10", ["service-not-running"]),
    ],
)
def test_a_container_must_run_the_new_version(tmpdir, monkeypatch, inspected, version, findings):
    class FakeContainer(object):
        def __init__(self, _binding):
            self.inspect = lambda: outcome(inspected)

    monkeypatch.setattr(container, "Container", FakeContainer)
    monkeypatch.setattr(container, "definition_of", lambda _container: None)
    monkeypatch.setattr(container, "defined_version", lambda _definition: outcome(version))
    node = Node(tmpdir)
    node.write("state/container.json", {"name": "db"})
    assert finding_ids(node) == findings


def test_the_package_of_1_x_counts_when_that_of_2_x_is_gone(tmpdir):
    def run(argv):
        if argv[0] == "dpkg-query" and "influxdb" in argv:
            return Result(0, "install ok installed\n1.8.10-1\namd64\n", "")
        return Result(1, "", "")

    node = Node(tmpdir)
    node.write(BACKUP + "/swap/before.json", {"package": {"name": "influxdb2"}})
    assert finding_ids(node, run) == ["change-undone"]


@pytest.mark.parametrize(("phase", "findings"), [("joined", []), ("standalone", ["data-gone"])])
def test_a_joined_server_may_have_an_empty_data_directory(tmpdir, phase, findings):
    node = Node(tmpdir)
    node.write(BACKUP + "/snapshots/9/manifest.json", {"dirs": {"data": node.path("disk")}, "shards": {"db/rp/1": {}}})
    node.write("state/join.json", {"id": "join", "phase": phase, "finished": True})
    assert finding_ids(node) == findings


@pytest.mark.parametrize(
    ("files", "reasons"),
    [
        ({BACKUP + "/service.json": {}}, ["the change " + CHANGE + " is not verified"]),
        ({BACKUP + "/service.json": {}, BACKUP + "/accepted.json": {"loss": 1}}, []),
        ({BACKUP + "/service.json": {"verified": True}}, []),
        ({LEGACY + "/swap/before.json": {}, LEGACY + "/swap/started": {}}, []),
        (
            {LEGACY + "/swap/before.json": {}, "state/journal.jsonl": {"phase": "rollback", "status": "failed"}},
            ["the rollback of influxdb_legacy-0.7.3-0.8.3 is not verified"],
        ),
    ],
)
def test_unverified_changes(tmpdir, files, reasons):
    node = Node(tmpdir)
    for name, content in files.items():
        node.write(name, content)
    assert blockers.find(node.path("state"), []) == reasons


@pytest.mark.parametrize(("is_mount_point", "listed"), [(False, "old/data"), (True, "old/data/db")])
def test_only_the_databases_in_a_data_directory_of_1_x_are_listed(tmpdir, monkeypatch, is_mount_point, listed):
    node = converted(tmpdir, old={"meta": "old/meta", "data": "old/data", "wal": "old/wal"})
    for name in ("old/data/db", "old/data/lost+found", "old/meta/engine"):
        os.makedirs(node.path(name))
    node.write("old/data/notes.txt")
    mount_point = node.path("old/data") if is_mount_point else "/"
    monkeypatch.setattr(procfs, "mounts", lambda: {mount_point: "ext4"})
    items = leftovers.converted_items(node.path("state"))
    assert [(item.path, item.parts) for item in items if item.parts] == [
        (node.path(listed), [node.path("old/data/db")])
    ]


@pytest.mark.parametrize(
    ("path", "findings"),
    [
        (".db/rp/1/1.tsm", []),
        ("db/.rp/1/fields.idxl", []),
        (".db/.rp/1/fields.idx", []),
        (".snapshot/daily/2024/rp/1/1.tsm", ["data-gone"]),
        (".zfs/snapshot/1/db/rp/1/1.tsm", ["data-gone"]),
        ("db/_series/00/0000", ["data-gone"]),
    ],
)
def test_only_shards_count_as_live_data(tmpdir, path, findings):
    node = Node(tmpdir)
    node.write(BACKUP + "/snapshots/9/manifest.json", {"dirs": {"data": node.path("disk")}, "shards": {"db/rp/1": {}}})
    node.write("disk/" + path, {})
    assert finding_ids(node) == findings


@pytest.mark.parametrize(
    ("phase", "is_finished", "blocks"),
    [("converted", False, True), ("converted", True, False), ("returned", False, False)],
)
def test_a_backup_is_kept_until_its_tasks_are_created(tmpdir, phase, is_finished, blocks):
    node = Node(tmpdir)
    node.write(BACKUP + "/conversion.json", {"phase": phase})
    node.write(BACKUP + "/tasks.json", {"format": 1, "tasks": [{"name": "hourly"}], "is_finished": is_finished})
    assert any("tasks" in reason for reason in blockers.find(node.path("state"), [])) == blocks
