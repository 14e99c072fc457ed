# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import shutil
import socket
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.files import digest_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.meta_file import metastore_in
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore import backup as metastore_backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore.source import find_source
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_metastore_backup
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import metastore_files as files
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore.test_metastore_restore import (
    process,
)

DONE = Result(0, "", "2026/11/21 01:16:14 backing up metastore to DIR/meta.00\n2026/11/21 01:16:14 backup complete\n")


def clock():
    return 1795243800.0  # 2026-11-21T06:50:00Z


class Program(object):
    """Stands for influxd backup. before: called with the number of the run, before it ends."""

    def __init__(self, source=files.META, result=DONE, before=lambda run: None):
        self.source = source
        self.result = result
        self.before = before
        self.ran = []

    def __call__(self, argv):
        self.ran.append(argv)
        self.before(len(self.ran))
        if self.source:
            shutil.copy(self.source, os.path.join(argv[-1], "meta.00"))
        else:
            open(os.path.join(argv[-1], "meta.00.pending"), "w").close()
        return self.result


def never(argv):
    raise AssertionError("nothing may run")


@pytest.fixture
def params(tmp_path):
    files.unpack("folders-0.11.1.tar.gz", tmp_path / "influxdb")
    (tmp_path / "proc").mkdir()
    (tmp_path / "proc" / "stat").write_bytes(b"btime 1700000000\n")
    return {
        "proc": str(tmp_path / "proc"),
        "dest": str(tmp_path / "state" / "metastore"),
        "expect": files.shown(),
        "shards": files.shown_shards(),
        "meta_dir": str(tmp_path / "influxdb" / "meta"),
        "data_dir": str(tmp_path / "influxdb" / "data"),
        "wal_dir": str(tmp_path / "influxdb" / "wal"),
        "program": "/usr/bin/influxd",
        "host": "127.0.0.1:8088",
        "attempts": 3,
        "any_version": False,
        "timeout": 60,
    }


def run(params, program, check_mode=False, **changes):
    return metastore_backup.backup(dict(params, **changes), program, clock, check_mode, params["proc"])


def refused(params, program, **changes):
    with pytest.raises(FleetError) as caught:
        run(params, program, **changes)
    return caught.value


def raft(params):
    return os.path.join(params["meta_dir"], "raft.db")


def change_metadata(params):
    with open(raft(params), "ab") as stream:
        stream.write(b"x")


def test_a_backup_is_taken_and_verified(params):
    program = Program()
    result = run(params, program)
    folder = os.path.join(params["dest"], "attempt-1")
    assert program.ran == [
        ["timeout", "-k", "10", "60", "/usr/bin/influxd", "backup", "-host", "127.0.0.1:8088", folder]
    ]
    assert result == {
        "changed": True,
        "migrated": False,
        "diff": {"before": {}, "after": {"backup": folder}},
        "path": os.path.join(folder, "meta.00"),
        "sha256": hashlib.sha256(files.meta_00()).hexdigest(),
        "raft_sha256": digest_of(raft(params)),
        "taken_at": 1795243800,
        "attempts": 1,
        "counts": {
            "databases": 4,
            "retention_policies": 7,
            "continuous_queries": 1,
            "subscriptions": 1,
            "shards": 21,
            "users": 4,
        },
    }
    assert os.listdir(folder) == ["meta.00"]
    assert [stat.S_IMODE(os.stat(path).st_mode) for path in (params["dest"], folder)] == [0o700] * 2


def test_a_verified_backup_is_used_again_while_the_metadata_is_the_same(params):
    first = run(params, Program())
    del first["diff"]
    for check_mode in (False, True):
        assert run(params, never, check_mode) == dict(first, changed=False)


def test_a_new_backup_is_taken_once_the_metadata_changed(params):
    first = run(params, Program())
    change_metadata(params)
    assert run(params, never, check_mode=True)["changed"] is True
    second = run(params, Program())
    assert (second["changed"], os.path.dirname(second["path"])) == (True, os.path.join(params["dest"], "attempt-2"))
    assert second["raft_sha256"] != first["raft_sha256"]
    assert os.path.exists(first["path"])
    assert second.pop("diff")["before"] == {"backup": os.path.dirname(first["path"])}
    assert run(params, never) == dict(second, changed=False)


def test_a_kept_backup_is_verified_again(params):
    run(params, Program())
    shown = dict(params["expect"], users=params["expect"]["users"][1:])
    assert 'user "admin" is not on the server' in str(refused(params, never, expect=shown))


def test_a_kept_backup_that_changed_is_neither_used_nor_replaced(params):
    result = run(params, Program())
    shutil.copy(os.path.join(files.DAMAGED, "onebyte.meta.00"), result["path"])
    assert "has changed since it was verified" in str(refused(params, never))
    os.remove(result["path"])
    assert "cannot be read" in str(refused(params, never))


def test_check_mode_predicts_and_writes_nothing(params):
    result = run(params, never, check_mode=True)
    assert result.pop("diff")["after"]["backup"].endswith("attempt-1")
    assert result == dict(metastore_backup.EMPTY_RESULT, changed=True, migrated=False)
    assert not os.path.exists(os.path.dirname(params["dest"]))


def test_metadata_that_changes_meanwhile_is_backed_up_again(params):
    program = Program(before=lambda number: change_metadata(params) if number < 3 else None)
    result = run(params, program)
    assert (result["attempts"], len(program.ran)) == (3, 3)
    assert result["raft_sha256"] == digest_of(raft(params))
    folders = [argv[-1] for argv in program.ran]
    assert os.path.dirname(result["path"]) == folders[-1]
    assert sorted(os.listdir(params["dest"])) == [os.path.basename(folders[-1]), "verified.json"]


def test_metadata_that_changes_every_time_is_a_failure(params):
    program = Program(before=lambda number: change_metadata(params))
    assert "during every backup (attempts: 2)" in str(refused(params, program, attempts=2))
    assert len(program.ran) == 2
    assert os.listdir(params["dest"]) == []


def test_every_attempt_uses_a_new_directory(params):
    """What a killed run left is the last file, and so what a restore would take."""
    for number in (1, 7):
        os.makedirs(os.path.join(params["dest"], "attempt-{0}".format(number)))
    assert run(params, Program())["path"] == os.path.join(params["dest"], "attempt-8", "meta.00")


@pytest.mark.parametrize("name", sorted(os.listdir(files.DAMAGED)))
def test_damaged_backups_are_refused(params, name):
    """The restore of influxd takes two of them, notail and onebyte, and exits with 0."""
    refused(params, Program(os.path.join(files.DAMAGED, name)))
    assert os.listdir(params["dest"]) == []


def test_the_differences_are_returned(params):
    error = refused(params, Program(os.path.join(files.DAMAGED, "onebyte.meta.00")))
    assert "is not the metadata of this server" in str(error)
    assert error.facts["differences"]


def test_a_failing_binary_leaves_nothing(params):
    said = "2026/11/21 01:16:14 backup failed: dial tcp 127.0.0.1:8088: connect: connection refused\n"
    error = refused(params, Program(None, Result(1, "", said)))
    assert "connection refused" in str(error) and "reinstall the old one" in str(error)
    assert os.listdir(params["dest"]) == []


def test_a_binary_that_writes_no_backup_is_reported(params):
    error = refused(params, Program(None))
    assert "meta.00.pending" in str(error)
    assert os.listdir(params["dest"]) == []


def test_a_shard_on_disk_that_the_backup_does_not_know(params):
    os.makedirs(os.path.join(params["data_dir"], "metrics", "forever", "22"))
    assert 'shard 22 of "metrics"."forever" is on disk' in str(refused(params, Program()))


def test_a_shard_that_has_nothing_but_a_write_ahead_log(params):
    os.makedirs(os.path.join(params["wal_dir"], "late", "default", "23"))
    assert 'shard 23 of "late"."default" is on disk' in str(refused(params, Program()))


@pytest.mark.parametrize(
    ("expiry", "database", "accepted"),
    [
        (None, "metrics", False),
        ("2026-11-21T06:50:01Z", "metrics", False),
        ("2026-11-21T06:49:59Z", "metrics", True),
        (None, "_internal", True),
    ],
)
def test_a_shard_that_the_server_lists_and_the_backup_does_not_know(params, expiry, database, accepted):
    shard = {"id": 22, "database": database, "policy": "one_week", "expiry": expiry}
    if accepted:
        assert run(params, Program(), shards=[shard])["changed"] is True
    else:
        assert 'shard 22 of "metrics"."one_week" is missing' in str(refused(params, Program(), shards=[shard]))


@pytest.mark.parametrize("check_mode", [False, True])
def test_missing_raft_db_lists_the_databases_on_disk(params, check_mode):
    os.remove(raft(params))
    error = refused(params, never, check_mode=check_mode)
    assert "metrics (forever, one_week)" in str(error)
    assert error.facts["on_disk"]["app"] == ["default", "two_hours"]


def test_the_data_directory_must_exist(params, tmp_path):
    assert "correct data_dir" in str(refused(params, never, data_dir=str(tmp_path / "nosuch")))


@pytest.mark.parametrize(
    ("names", "accepted"),
    [
        (["meta.00"], True),
        (["meta.07", "other"], True),
        ([], False),
        (["meta.00", "meta.01"], False),
        (["meta.00", "meta.00.pending"], False),
        (["meta.00", "meta.100"], False),
        (["meta.100"], False),
        (["meta.00.pending"], False),
    ],
)
def test_the_one_backup_in_a_directory(tmp_path, names, accepted):
    for name in names:
        (tmp_path / name).write_bytes(b"")
    if accepted:
        assert metastore_backup.single_backup(str(tmp_path)) == str(tmp_path / names[0])
        return
    with pytest.raises(FleetError):
        metastore_backup.single_backup(str(tmp_path))


def test_a_directory_that_is_missing_holds_no_backup(tmp_path):
    with pytest.raises(FleetError):
        metastore_backup.single_backup(str(tmp_path / "nosuch"))


def test_a_migrated_node_is_backed_up_or_refused_and_its_old_backup_stays(request, params):
    first = run(params, Program(), expect=None, shards=None)
    os.remove(raft(params))
    meta_db = os.path.join(params["meta_dir"], "meta.db")
    with open(meta_db, "wb") as stream:
        stream.write(metastore_in(files.meta_00()))
    for dest in (params["dest"], params["dest"] + "-new"):
        assert "leave out any_version" in str(refused(params, never, dest=dest))
    assert find_source(params["dest"]).path == first["path"]

    listener = socket.socket()
    request.addfinalizer(listener.close)
    listener.bind(("127.0.0.1", 0))
    listener.listen(1)
    default = influxdb_metastore_backup.ARGUMENTS["any_version"]["default"]
    second = run(params, Program(), any_version=default, host="{0}:{1}".format(*listener.getsockname()))
    assert second["changed"] and second["path"] != first["path"]
    assert os.path.exists(first["path"])
    with open(meta_db, "wb") as stream:
        stream.write(files.metastore())
    assert "influxdb_metastore_restore" in str(refused(params, never))


def test_a_wrong_directory_is_only_to_be_corrected(params):
    assert str(refused(params, never, meta_dir=params["data_dir"])).endswith("What to do: correct meta_dir.")


def test_a_delegated_task_is_told_where_to_run(params):
    assert "remove delegate_to" in str(refused(params, never, meta_dir="/nosuch/meta", data_dir="/nosuch/data"))


def test_an_earlier_backup_keeps_its_checksum(params):
    first = run(params, Program())
    change_metadata(params)
    run(params, Program())
    assert find_source(first["path"]).record["data_dir"] == params["data_dir"]
    shutil.copy(os.path.join(files.DAMAGED, "onebyte.meta.00"), first["path"])
    with pytest.raises(FleetError, match="as when it was verified"):
        find_source(first["path"])


def test_a_backup_of_meta_db_needs_the_server_that_has_this_file(request, params):
    os.remove(raft(params))
    with open(os.path.join(params["meta_dir"], "meta.db"), "wb") as stream:
        stream.write(metastore_in(files.meta_00()).replace(b"$2a$10$", b"$2a$11$"))
    listener = socket.socket()
    request.addfinalizer(listener.close)
    listener.bind(("127.0.0.1", 0))
    params.update(any_version=True, host="{0}:{1}".format(*listener.getsockname()))
    assert "start the server" in str(refused(params, never))
    listener.listen(1)
    assert refused(params, Program()).facts["differences"] == ["passwords"]
    assert os.listdir(params["dest"]) == []


def test_a_recreated_metastore_does_not_become_the_last_backup(params):
    run(params, Program())
    os.remove(raft(params))
    with open(os.path.join(params["meta_dir"], "meta.db"), "wb") as stream:
        stream.write(files.metastore((5, files.database(b"telegraf"))))
    assert "another metastore" in str(refused(params, never, any_version=True))


def test_a_backup_from_memory_must_be_of_this_server(request, params, tmp_path):
    os.remove(raft(params))
    process({"backup": params["dest"]}, [b"/usr/bin/influxd"])
    assert "do not stop the server" in str(refused(params, never))

    listener = socket.socket()
    request.addfinalizer(listener.close)
    listener.bind(("127.0.0.1", 0))
    listener.listen(9)
    params.update(any_version=True, expect=None, shards=None, host="{0}:{1}".format(*listener.getsockname()))
    other = tmp_path / "other"
    other.write_bytes(files.backup(files.metastore()))
    assert "missing from the backup" in str(refused(params, Program(str(other))))
    first = refused(params, Program(), force=False).facts
    assert (first["changed"], first["migrated"], first["reason"]) == (True, False, "metastore-gone")
    params["force"] = True
    assert not run(params, Program())["changed"]
    assert "another metastore" in str(refused(params, Program(str(other))))
    assert sorted(os.listdir(params["dest"])) == ["attempt-1", "verified.json"]
    os.remove(first["path"])
    assert run(params, Program())["changed"]
