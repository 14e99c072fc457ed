# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fcntl
import json
import os
import shutil
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, problem_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.files import digest_of, remove_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import make_dir, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.meta_file import (
    content_of,
    fields,
    metastore_in,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.protobuf import encode, without_fields
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore import (
    influxd_restore,
    original,
    restore_task,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import metastore_files as files


class Killed(BaseException):
    """Stands for the end of the process: nothing after it runs."""


def clock():
    return 1795243800.0


def nothing(meta):
    pass


class Program(object):
    """Stands for influxd restore of 1.4.3. after: what else happens to the meta directory before it ends."""

    def __init__(self, after=nothing, result=None):
        self.after = after
        self.result = result or Result(0, "Using metastore snapshot: DIR/meta.00\n", "")
        self.ran = []

    def __call__(self, argv):
        self.ran.append(argv)
        meta = argv[-2].split("=", 1)[1]
        backup = content_of(os.path.join(argv[-1], "meta.00"))
        make_dir(meta)
        write(os.path.join(meta, "meta.db"), metastore_in(backup))
        for name in ("raft.db", "node.json"):
            remove_file(os.path.join(meta, name))
        self.after(meta)
        return self.result


def write(path, content):
    with open(path, "wb") as stream:
        stream.write(content)


def never(argv):
    raise AssertionError("nothing may run")


@pytest.fixture
def site(tmp_path):
    """A node with the stopped 0.11.1: the options, and proc with no process in it."""
    files.unpack("folders-0.11.1.tar.gz", tmp_path / "influxdb")
    (tmp_path / "backup").mkdir()
    shutil.copy(files.META, str(tmp_path / "backup" / "meta.00"))
    (tmp_path / "proc").mkdir()
    write(str(tmp_path / "proc" / "stat"), b"btime 1700000000\n")
    meta = os.path.realpath(str(tmp_path / "influxdb" / "meta"))
    return {
        "backup": str(tmp_path / "backup" / "meta.00"),
        "sha256": digest_of(files.META),
        "raft_sha256": digest_of(os.path.join(meta, "raft.db")),
        "keep": str(tmp_path / "state" / "meta-before"),
        "owner": str(os.geteuid()),
        "group": str(os.getegid()),
        "meta_dir": meta,
        "program": "/usr/bin/influxd",
        "timeout": 60,
        "force": False,
        "drop_shards": [],
        "data_dir": None,
        "wal_dir": None,
    }


def run(site, program, check_mode=False, **changes):
    params = dict(site, **changes)
    proc = os.path.join(os.path.dirname(os.path.dirname(site["backup"])), "proc")
    return restore_task.restore(params, program, clock, check_mode, proc)


def picture(path):
    """Everything of a folder: names, kinds, owners, modes, times, content."""
    found = {}
    for name in tree_paths(path):
        info = os.lstat(name)
        content = content_of(name) if stat.S_ISREG(info.st_mode) else None
        # Python 2.7 gives times back to the microsecond.
        found[name[len(path) :]] = (info.st_uid, info.st_gid, info.st_mode, round(info.st_mtime, 5), content)
    return found


def refused(site, program=never, **changes):
    """The message of a refusal, before which nothing may be changed."""
    before = picture(os.path.dirname(os.path.dirname(site["meta_dir"])))
    with pytest.raises(FleetError) as caught:
        run(site, program, **changes)
    reason = caught.value.facts.get("reason")
    has_raft = os.path.exists(os.path.join(site["meta_dir"], "raft.db"))
    if reason == "running":
        assert problem_of(caught.value) not in " ".join(run(site, program, True, **changes)["warnings"])
    elif reason in restore_task.PENDING and has_raft:
        assert problem_of(caught.value) in run(site, program, True, **changes)["warnings"][0]
    else:
        with pytest.raises(FleetError):
            run(site, program, True, **changes)
    assert picture(os.path.dirname(os.path.dirname(site["meta_dir"]))) == before
    return str(caught.value)


def test_the_metastore_is_restored(site):
    program = Program()
    before = picture(site["meta_dir"])
    result = run(site, program)
    argv = ["/usr/bin/influxd", "restore", "-metadir=" + site["meta_dir"], os.path.dirname(site["backup"])]
    assert program.ran == [["timeout", "-k", "10", "60"] + argv]
    assert result.pop("diff")["after"] == dict(result["counts"], metastore="meta.db")
    assert result == {
        "warnings": [],
        "dropped": {"users": [], "shards": []},
        "changed": True,
        "path": os.path.join(site["meta_dir"], "meta.db"),
        "sha256": digest_of(os.path.join(site["meta_dir"], "meta.db")),
        "kept": os.path.join(os.path.realpath(site["keep"]), "former"),
        "counts": {
            "databases": 4,
            "retention_policies": 7,
            "continuous_queries": 1,
            "subscriptions": 1,
            "shards": 21,
            "users": 4,
        },
        "restored_at": 1795243800,
        "seconds": 0.0,
    }
    assert sorted(os.listdir(site["meta_dir"])) == ["meta.db", "snapshots"]
    assert picture(result["kept"]) == before
    assert stat.S_IMODE(os.stat(site["keep"]).st_mode) == 0o700


def test_restore_is_idempotent(site):
    first = run(site, Program())
    del first["diff"]
    for check_mode in (True, False):
        assert run(site, never, check_mode) == dict(first, changed=False)


def later(bare, index):
    """The metastore of another index, as after more changes."""
    return files.message(*[(number, index if number == 2 else value) for number, _kind, value in fields(bare)])


def test_later_metastore_changes_are_kept(site):
    result = run(site, Program())
    write(result["path"], later(content_of(result["path"]), 99))
    assert run(site, never)["changed"] is False


def test_an_older_metastore_is_not_the_one_that_was_restored(site):
    result = run(site, Program())
    write(result["path"], without_fields(later(content_of(result["path"]), 43), [6]))
    assert "differs from the backup" in refused(site)


def test_check_mode_predicts_and_writes_nothing(site):
    before = picture(os.path.dirname(os.path.dirname(site["meta_dir"])))
    result = run(site, never, check_mode=True)
    assert (result["changed"], result["sha256"], result["restored_at"]) == (True, None, None)
    assert picture(os.path.dirname(os.path.dirname(site["meta_dir"]))) == before


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_whole_directory_is_given_to_the_service(site):
    os.chmod(site["meta_dir"], 0o700)
    os.symlink("/etc/passwd", os.path.join(site["meta_dir"], "link"))
    owner = os.stat("/etc/passwd").st_uid
    run(site, Program(), owner="12345", group="54321")
    for path in tree_paths(site["meta_dir"]):
        assert (os.lstat(path).st_uid, os.lstat(path).st_gid) == (12345, 54321)
    assert stat.S_IMODE(os.stat(site["meta_dir"]).st_mode) == 0o700
    assert os.stat("/etc/passwd").st_uid == owner


def test_owners_are_names_or_numbers(site):
    assert influxd_restore.owner_of({"owner": "root", "group": "root"}, "/") == (0, 0)
    assert influxd_restore.owner_of({"owner": "12", "group": "34"}, "/") == (12, 34)
    assert "Unknown user or group" in refused(site, owner="no such user")
    assert "Unknown user or group" in refused(site, group="no such group")


def test_node_json_that_is_left_behind_is_removed(site):
    run(site, Program(lambda meta: write(os.path.join(meta, "node.json"), b'{"ID":1}\n')))
    assert sorted(os.listdir(site["meta_dir"])) == ["meta.db", "snapshots"]


def test_peers_json_and_strange_files_stay(site):
    write(os.path.join(site["meta_dir"], "peers.json"), b'["127.0.0.1:8088"]')
    run(site, Program())
    assert sorted(os.listdir(site["meta_dir"])) == ["meta.db", "peers.json", "snapshots"]


# Refusals


def test_a_backup_that_is_not_the_verified_one(site):
    shutil.copy(os.path.join(files.DAMAGED, "onebyte.meta.00"), site["backup"])
    assert "as when it was verified" in refused(site)
    assert "holds no backup" in refused(site, backup=site["backup"][:-1] + "1")
    os.remove(site["backup"])
    assert "holds no backup" in refused(site)


@pytest.mark.parametrize("name", sorted(set(os.listdir(files.DAMAGED)) - {"onebyte.meta.00"}))
def test_a_damaged_backup_even_if_it_is_the_expected_one(site, name):
    shutil.copy(os.path.join(files.DAMAGED, name), site["backup"])
    assert "not a valid metastore" in refused(site, sha256=digest_of(site["backup"]))


def test_metadata_that_changed_since_the_backup(site):
    write(os.path.join(site["meta_dir"], "raft.db"), b"later")
    assert "has changed since the backup was taken" in refused(site)


def test_a_deleted_raft_db(site):
    os.remove(os.path.join(site["meta_dir"], "raft.db"))
    assert "None of the backup's shards" in refused(site, data_dir=site["keep"], wal_dir=site["keep"])
    assert run(site, Program(), drop_shards=list(range(30)))["changed"]
    assert "meta.db" in os.listdir(site["meta_dir"])


def test_a_meta_db_of_other_origin(site):
    write(os.path.join(site["meta_dir"], "meta.db"), metastore_in(files.meta_00()))
    assert "not restored from this backup" in refused(site)


def test_a_meta_directory_that_is_missing(site):
    assert "remove delegate_to" in refused(site, meta_dir=site["meta_dir"] + "-nosuch")


@pytest.mark.parametrize("keep", ["{0}", "{0}/keep", "{0}/.."])
def test_a_copy_inside_the_directory_itself(site, keep):
    assert "overlap" in refused(site, keep=keep.format(site["meta_dir"]))


def test_a_copy_of_another_state_is_not_replaced(site):
    run(site, Program())
    original.OriginalCopy(site["keep"]).put_back(site["meta_dir"])
    write(os.path.join(site["meta_dir"], "raft.db"), b"the old release went on")
    digest = digest_of(os.path.join(site["meta_dir"], "raft.db"))
    assert "earlier state" in refused(site, raft_sha256=digest)
    assert run(site, Program(), raft_sha256=digest, keep=site["keep"] + "-2")["changed"] is True


def process(site, args, environ=b""):
    """A process in the simulator of /proc."""
    folder = os.path.join(os.path.dirname(os.path.dirname(site["backup"])), "proc", "77")
    os.mkdir(folder)
    write(os.path.join(folder, "cmdline"), b"\0".join(args) + b"\0")
    write(os.path.join(folder, "environ"), environ)
    write(os.path.join(folder, "status"), b"Uid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0\n")
    write(os.path.join(folder, "stat"), b"77 (influxd) S" + b" 1" * 40)
    os.symlink("/usr/bin/influxd", os.path.join(folder, "exe"))


def test_a_running_server_with_an_unknown_directory(site):
    process(site, [b"/usr/bin/influxd", b"-config", b"/nosuch/influxdb.conf"])
    message = refused(site)
    assert "influxd is running on" in message
    assert "77 (/usr/bin/influxd -config /nosuch/influxdb.conf)" in message


@pytest.mark.parametrize("command", [b"backup", b"upgrade", b"version"])
def test_a_command_that_does_not_serve_is_no_running_server(site, command):
    process(site, [b"/usr/bin/influxd", command])
    assert run(site, Program())["changed"]


@pytest.mark.parametrize("command", [b"run", b"restore"])
def test_a_command_that_writes_the_metastore_counts_as_running(site, command):
    process(site, [b"/usr/bin/influxd", command])
    assert "is running on" in refused(site)


def test_a_running_2_x_is_another_server(site, tmp_path):
    process(site, [b"/usr/bin/influxd"])
    assert "is running on" in refused(site)
    (tmp_path / "proc/77/fd").mkdir()
    (tmp_path / "proc/77/fd/3").symlink_to("/var/lib/influxdb2/influxd.bolt")
    assert run(site, Program())["changed"]


CONFIG = "[data]\n  dir = \"/elsewhere\"\n[meta] # here\n  # dir = \"/nosuch\"\n  dir = \"{0}\"\n\n[http]\n"


@pytest.mark.parametrize("form", ["-config {0}", "-config={0}", "--config={0}", "run -config {0} -pidfile x"])
@pytest.mark.parametrize("is_this", [True, False])
def test_a_running_server_whose_configuration_reports_the_directory(site, tmp_path, form, is_this):
    config = str(tmp_path / "influxdb.conf")
    folder = site["meta_dir"] if is_this else str(tmp_path / "backup")
    write(config, CONFIG.format(folder).encode())
    process(site, [b"/usr/bin/influxd"] + form.format(config).encode().split(b" "))
    if is_this:
        assert "is running on" in refused(site)
    else:
        assert run(site, Program())["changed"] is True


def test_a_running_server_whose_environment_reports_the_directory(site, tmp_path):
    process(site, [b"/usr/bin/influxd"], b"A=b\0INFLUXDB_META_DIR=" + str(tmp_path / "nosuch").encode() + b"\0")
    assert run(site, Program())["changed"] is True


def test_a_raft_db_that_a_server_has_open(site):
    with open(os.path.join(site["meta_dir"], "raft.db"), "rb") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        assert "its raft.db is locked" in refused(site)


# Failures in the middle


def leave_raft(meta):
    write(os.path.join(meta, "raft.db"), b"x")


def restore_other(meta):
    write(os.path.join(meta, "meta.db"), metastore_in(content_of(os.path.join(files.DAMAGED, "onebyte.meta.00"))))


def restore_nothing(meta):
    """What 1.x writes where raft.db was deleted: a metastore without databases."""
    write(os.path.join(meta, "meta.db"), files.metastore())


def restore_half(meta):
    path = os.path.join(meta, "meta.db")
    write(path, content_of(path)[:800])


def restore_no_file(meta):
    os.remove(os.path.join(meta, "meta.db"))


def other_passwords(meta):
    path = os.path.join(meta, "meta.db")
    write(path, content_of(path).replace(b"$2a$10$", b"$2a$11$"))


def fail(meta):
    raise OSError(28, "No space left on device")


FAILURES = [
    (leave_raft, None, "raft.db still exists"),
    (restore_other, None, "differs from the backup in databases"),
    (restore_nothing, None, "differs from the backup in cluster_id, databases, users, max_shard_id"),
    (restore_half, None, "not a valid metastore"),
    (restore_no_file, None, "cannot be read"),
    (other_passwords, None, "differs from the backup in passwords"),
    (fail, None, "No space left"),
    (nothing, Result(1, "", "restore: invalid metadata file\n"), "exit code 1): restore: invalid metadata file"),
    (nothing, Result(124, "", ""), "timed out after 60 seconds): no message"),
    (nothing, Result(127, "", "/usr/bin/influxd: No such file or directory"), "No such file"),
]


@pytest.mark.parametrize(("after", "result", "expected"), FAILURES, ids=[row[2] for row in FAILURES])
def test_after_a_failure_the_directory_is_as_before(site, after, result, expected):
    os.chmod(site["meta_dir"], 0o750)
    os.utime(os.path.join(site["meta_dir"], "raft.db"), (1479690956.123457, 1479690956.123457))
    before = picture(site["meta_dir"])
    with pytest.raises((FleetError, OSError)) as caught:
        run(site, Program(after, result))
    assert expected in str(caught.value)
    assert picture(site["meta_dir"]) == before
    assert run(site, Program())["changed"] is True


def kill(meta):
    raise Killed


@pytest.mark.parametrize("check_mode", [True, False])
def test_an_interrupted_restore_is_undone_first(site, check_mode):
    before = picture(site["meta_dir"])
    with pytest.raises(Killed):
        run(site, Program(kill))
    assert "raft.db" not in os.listdir(site["meta_dir"])
    if check_mode:
        half = picture(site["meta_dir"])
        assert run(site, never, check_mode=True)["changed"] is True
        assert picture(site["meta_dir"]) == half
        return
    result = run(site, Program())
    assert result["changed"] is True
    assert picture(result["kept"]) == before
    assert sorted(os.listdir(site["meta_dir"])) == ["meta.db", "snapshots"]


def test_what_the_old_version_wrote_during_an_interruption_is_kept(site):
    with pytest.raises(Killed):
        run(site, Program(kill))
    with open(os.path.join(site["meta_dir"], "raft.db"), "wb") as raft:
        raft.write(b"later")
    result = run(site, Program())
    with open(os.path.join(os.path.dirname(result["kept"]), "interrupted-2", "raft.db"), "rb") as kept:
        assert kept.read() == b"later"


def test_an_interrupted_undo_resumes(site, tmp_path):
    """Whatever of the directory is there by then."""
    before = picture(site["meta_dir"])
    with pytest.raises(Killed):
        run(site, Program(kill))
    shutil.rmtree(site["meta_dir"])
    os.mkdir(site["meta_dir"], 0o700)
    write(os.path.join(site["meta_dir"], "raft.db.dbfleet-new"), b"half")
    original.OriginalCopy(site["keep"]).put_back(site["meta_dir"])
    assert picture(site["meta_dir"]) == before
    assert os.listdir(site["keep"]) == ["former"]


def test_a_running_server_blocks_undoing_a_restore(site):
    with pytest.raises(Killed):
        run(site, Program(kill))
    process(site, [b"/usr/bin/influxd"])
    assert "is running on" in refused(site)


def test_a_copy_that_was_interrupted_is_repeated(site):
    os.makedirs(os.path.join(site["keep"], "former.partial", "raft.db"))
    assert run(site, Program())["changed"] is True
    assert sorted(os.listdir(site["keep"])) == ["former", "restore.json"]


def test_undo_after_the_new_version_has_served(site):
    before = picture(site["meta_dir"])
    result = run(site, Program())
    write(result["path"], b"changed by the new release")
    for _again in range(2):
        original.OriginalCopy(site["keep"]).put_back(site["meta_dir"])
        assert picture(site["meta_dir"]) == before
    assert run(site, Program())["changed"] is True


def test_the_record_tracks_restore_progress(site):
    notes = []
    path = os.path.join(site["keep"], "restore.json")

    def look(_meta):
        with open(path) as stream:
            notes.append(json.load(stream))

    run(site, Program(look))
    look(None)
    assert [note["step"] for note in notes] == ["changing", "restored"]
    assert notes[1] == {"step": "restored", "backup": site["sha256"], "index": 44, "restored_at": 1795243800}


DEFAULTS = dict.fromkeys(("sha256", "raft_sha256", "keep", "owner", "group"))


def test_the_directory_of_a_backup_is_enough(site, tmp_path):
    dest = tmp_path / "dest"
    shutil.copytree(str(tmp_path / "backup"), str(dest / "attempt-1"))
    assert "holds no backup" in refused(site, backup=str(dest), **DEFAULTS)
    write_json(str(dest / "verified.json"), dict(site, attempt="attempt-1", file="meta.00"))
    assert [run(site, program, backup=str(dest), **DEFAULTS)["changed"] for program in (Program(), never)] == [
        True,
        False,
    ]
    assert os.path.isfile(str(dest / "attempt-1-original" / "former" / "raft.db"))
    shutil.rmtree(str(dest))
    assert "holds no backup" in refused(site, backup=str(dest), **DEFAULTS)


def test_a_forced_migration_is_not_repeated_as_a_replacement(site):
    run(site, Program(), force=True)
    with open(os.path.join(site["meta_dir"], "meta.db"), "ab") as stream:
        stream.write(files.message((5, files.database(b"since"))))
    assert not run(site, never, force=True)["changed"]


def test_a_backup_by_the_vendors_steps_is_restored_beside_an_unfinished_one(site, tmp_path):
    write(site["backup"] + ".pending", b"")
    program = Program(lambda _meta: offered.extend(os.listdir(program.ran[0][-1])))
    offered = []
    result = run(site, program, backup=str(tmp_path / "backup"), **DEFAULTS)
    assert offered == ["meta.00"]
    assert result["kept"] == site["meta_dir"] + ".dbfleet-original/raft-44/former"
    again = run(site, never, backup=str(tmp_path / "backup"), **DEFAULTS)
    assert (again["changed"], again["warnings"]) == (False, [])


@pytest.mark.parametrize(
    ("number", "value", "expected"),
    [(2, 43, "is at change 44, and the backup at 43"), (3, 123456789012, "of another server")],
)
def test_a_backup_without_a_record_must_be_the_state_of_the_log(site, number, value, expected):
    message = without_fields(metastore_in(files.meta_00()), [number]) + encode(number, value)
    write(site["backup"], files.backup(message))
    assert expected in refused(site, force=True, **DEFAULTS)


def test_a_later_backup_does_not_replace_raft_db(site):
    write(site["backup"], files.backup(without_fields(metastore_in(files.meta_00()), [10, 11])))
    assert "0.12 or later" in refused(site, **DEFAULTS)


def test_a_member_of_a_cluster_is_not_migrated(site):
    shutil.copy(os.path.join(files.METASTORE, "meta-0.11.1-cluster.00"), site["backup"])
    assert "belongs to a cluster" in refused(site, sha256=None)


def test_b1_shards_are_not_hidden(site, tmp_path):
    shard = sorted((tmp_path / "influxdb" / "data" / "metrics" / "forever").iterdir())[0]
    shutil.rmtree(str(shard))
    shard.write_bytes(b"bolt")
    assert "drop_shards: [{0}]".format(shard.name) in refused(site)
    assert run(site, Program(), drop_shards=[int(shard.name)])["changed"]


def test_a_migration_does_not_reuse_the_id_of_a_shard_on_disk(site, tmp_path):
    (tmp_path / "influxdb" / "data" / "metrics" / "forever" / "22").mkdir()
    assert "shard 22" in refused(site)
    process(site, [b"/usr/bin/influxd"])
    with pytest.raises(FleetError, match="shard 22"):
        run(site, never, check_mode=True)


def test_a_server_that_was_migrated_by_hand_stays_as_it_is(site):
    Program()(["-metadir=" + site["meta_dir"], os.path.dirname(site["backup"])])
    result = run(site, never)
    assert (result["changed"], result["warnings"]) == (False, [restore_task.ALREADY_MIGRATED])


def test_changes_by_a_server_after_a_killed_migration_are_kept(site):
    with pytest.raises(Killed):
        run(site, Program(kill))
    meta_db = os.path.join(site["meta_dir"], "meta.db")
    served = without_fields(later(content_of(meta_db), 46), [6])
    write(meta_db, served)
    assert not run(site, never)["changed"]
    assert content_of(meta_db) == served


def test_check_mode_predicts_a_restore_after_a_predicted_backup(site):
    assert run(site, never, True, backup=None, **DEFAULTS)["changed"]


def test_the_old_binary_is_named_as_the_cause(site):
    with pytest.raises(FleetError, match="install the new version first"):
        run(site, Program(after=lambda meta: write(os.path.join(meta, "raft.db"), b"rebuilt")))


def tree_paths(path):
    return [path] + [
        os.path.join(top, name) for top, directories, names in os.walk(path) for name in directories + names
    ]


def test_a_killed_restore_of_1_4_is_not_taken_for_a_finished_one(site):
    with pytest.raises(Killed):
        run(site, Program(kill))
    meta_db = os.path.join(site["meta_dir"], "meta.db")
    write(meta_db, later(content_of(meta_db), 46))  # that version adds two to the index
    assert run(site, Program())["changed"]


def test_a_killed_migration_does_not_overwrite_a_metastore_that_was_created_since(site):
    with pytest.raises(Killed):
        run(site, Program(kill))
    write(os.path.join(site["meta_dir"], "meta.db"), files.metastore((5, files.database(b"new"))))
    assert 'drops database "new"' in refused(site)
    leave_raft(site["meta_dir"])
    assert "not restored from this backup" in refused(site)


@pytest.mark.parametrize("leftover", ["other", "data/_internal/monitor/1"])
def test_a_wrong_data_directory_is_no_pass(site, tmp_path, leftover):
    (tmp_path / "influxdb" / "data").rename(tmp_path / "elsewhere")
    (tmp_path / "influxdb" / leftover).mkdir(parents=True)
    assert "set data_dir" in refused(site, **DEFAULTS)
    assert "set data_dir" in refused(site, data_dir=str(tmp_path / "nosuch"))
    assert run(site, never, True, data_dir=str(tmp_path / "elsewhere"), **DEFAULTS)["warnings"] == []
    assert "set data_dir" in refused(site)
