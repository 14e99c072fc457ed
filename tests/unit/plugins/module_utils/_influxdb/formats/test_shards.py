# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import io
import mmap
import os
import pwd
import shutil
import struct
import tarfile

import pytest
from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import os_path
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import shards as influxdb_shards
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import FIXTURES

ME = pwd.getpwuid(os.getuid()).pw_name
MY_GROUP = grp.getgrgid(os.getgid()).gr_name


def survey(root, **changes):
    params = {part + "_dir": str(root / part) for part in ("meta", "data", "wal", "state")}
    params.update({"user": None, "group": None, "process": None}, **changes)
    return influxdb_shards.survey(params)


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """The directory of a real 0.10.3 with shards of all formats."""
    root = tmp_path_factory.mktemp("old")
    with tarfile.open(os.path.join(FIXTURES, "influxdb", "datadir-0.10.3.tar.gz")) as archive:
        archive.extractall(str(root))
    return root


def make(root, path, content=b""):
    file = root.joinpath(*path.split("/"))
    if not file.parent.is_dir():
        file.parent.mkdir(parents=True)
    file.write_bytes(content)
    return file


@pytest.fixture
def new(tmp_path):
    """A directory as a later release leaves it."""
    make(tmp_path, "data/metrics/keep/1/000000001-000000001.tsm", b"x" * 10)
    make(tmp_path, "data/metrics/keep/1/fields.idx", b"x" * 5)
    make(tmp_path, "data/metrics/keep/2/fields.idx", b"x")
    make(tmp_path, "data/metrics/keep/12/000000001-000000001.tsm", b"x")
    make(tmp_path, "data/metrics/keep/12/index/0/MANIFEST", b"xx")
    make(tmp_path, "data/metrics/_series/00/0000", b"x" * 1000)
    make(tmp_path, "wal/metrics/keep/2/_00001.wal", b"x" * 7)
    make(tmp_path, "wal/metrics/keep/1/_00001.wal", b"x" * 3)
    make(tmp_path, "meta/meta.db", b"x" * 20)
    (tmp_path / "data/metrics/keep/3").mkdir()
    return tmp_path


@pytest.mark.parametrize(
    "content, peers", [(None, []), (b'["a:1", "b:1"]', ["a:1", "b:1"]), (b"[", None), (b"{}", None)]
)
def test_metastore_files_and_raft_peers(new, content, peers):
    if content is not None:
        make(new, "meta/peers.json", content)
    assert survey(new)["metastore"] == {"raft": False, "meta": True, "peers": peers}


def test_formats_of_real_shards(old):
    found = survey(old)
    assert [(shard["id"], shard["database"], shard["format"]) for shard in found["shards"]] == [
        (1, "db_b1", "b1"),
        (2, "db_b1", "b1"),
        (3, "db_b1", "b1"),
        (4, "db_bz1", "bz1"),
        (5, "db_bz1", "bz1"),
        (6, "db_bz1", "bz1"),
        (7, "db_tsm1", "wal_only"),
        (8, "db_tsm1", "wal_only"),
        (9, "db_tsm1", "wal_only"),
    ]
    assert found["formats"] == {"b1": 3, "bz1": 3, "tsm1": 0, "wal_only": 3, "unknown": 0}
    assert found["b1"] == [shard["path"] for shard in found["shards"][:6]]
    assert found["b1"][0] == str(old / "data/db_b1/default/1")
    assert found["shards"][0]["index"] is None
    assert (found["shards"][6]["bytes"], found["shards"][6]["wal_bytes"]) == (0, 3095)
    assert (found["data_bytes"], found["wal_bytes"], found["meta_bytes"]) == (491520, 7630, 65599)


def test_shards_of_later_versions(new):
    found = survey(new)
    assert [(shard["id"], shard["format"], shard["index"]) for shard in found["shards"]] == [
        (1, "tsm1", "inmem"),
        (2, "wal_only", "inmem"),
        (3, "tsm1", "inmem"),
        (12, "tsm1", "tsi1"),
    ]
    assert found["tsi1"] == [str(new / "data/metrics/keep/12")]
    assert found["shards"][0] == {
        "database": "metrics",
        "policy": "keep",
        "id": 1,
        "path": str(new / "data/metrics/keep/1"),
        "format": "tsm1",
        "index": "inmem",
        "bytes": 15,
        "wal_bytes": 3,
    }
    assert found["changed"] is False


def test_the_series_file_is_neither_a_shard_nor_counted(new):
    found = survey(new)
    assert found["data_bytes"] == 19
    assert found["others"] == []


@pytest.mark.parametrize("name", ["5.tsm/000000001-000000001.tsm", "notes.txt"])
def test_other_paths_are_reported(new, name):
    make(new, "data/metrics/keep/" + name, b"x")
    assert survey(new)["others"] == [str(new / "data/metrics/keep" / name.split("/")[0])]


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"x",
        b"text " * 3000,
        struct.pack("<QHHI", 0, 4, 0, 0) + struct.pack("<IIII", 0xED0CDAED, 3, 4096, 0) + b"\0" * 9000,
    ],
)
def test_a_file_that_is_no_bolt_database_is_unknown(new, content):
    make(new, "data/metrics/keep/6", content)
    found = survey(new)
    assert found["formats"]["unknown"] == 1
    assert found["b1"] == []


def bolt(pages):
    """A bolt database of pages of 512 bytes, given as (flags, elements); the root is page 2."""
    meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, 512, 0, 2, 0, 0, len(pages) + 2, 1) + b"\0" * 8
    out = [struct.pack("<QHHI", number, 4, 0, 0) + meta for number in (0, 1)]
    for number, (flags, elements) in enumerate(pages, 2):
        out.append(struct.pack("<QHHI", number, flags, len(elements), 0) + body(flags, elements))
    return io.BytesIO(b"".join(page.ljust(512, b"\0") for page in out))


def body(flags, elements):
    heads, data = b"", b""
    for index, (key, value) in enumerate(elements):
        position = (len(elements) - index) * 16 + len(data)
        if flags == 1:
            heads += struct.pack("<IIQ", position, len(key), value)
            data += key
        else:
            heads += struct.pack("<IIII", 0, position, len(key), len(value))
            data += key + value
    return heads + data


BUCKET_AT_4 = struct.pack("<QQ", 4, 0)


@pytest.mark.parametrize(
    ("pages", "expected"),
    [
        ([(2, [(b"a", b"1"), (b"series", b"2")])], "b1"),
        ([(2, [])], "b1"),
        ([(2, [(b"meta", BUCKET_AT_4)]), (2, []), (2, [(b"format", b"bz1")])], "bz1"),
        ([(2, [(b"meta", BUCKET_AT_4)]), (2, []), (2, [(b"format", b"v1")])], "b1"),
        ([(2, [(b"meta", BUCKET_AT_4)]), (2, []), (2, [(b"format", b"b1")])], "b1"),
        ([(2, [(b"meta", BUCKET_AT_4)]), (2, []), (2, [(b"other", b"x")])], "b1"),
        ([(2, [(b"meta", BUCKET_AT_4)]), (2, []), (2, [(b"format", b"zz9")])], "unknown"),
        (
            [
                (1, [(b"a", 5), (b"m", 3)]),
                (2, [(b"meta", BUCKET_AT_4)]),
                (2, [(b"format", b"bz1")]),
                (2, [(b"a", b"")]),
            ],
            "bz1",
        ),
        ([(1, [(b"a", 3), (b"n", 5)]), (2, [(b"b", b"")]), (2, []), (2, [(b"n", b"")])], "b1"),
    ],
)
def test_the_format_is_found_wherever_bolt_keeps_it(pages, expected):
    assert influxdb_shards.bolt_format(bolt(pages)) == expected


def test_a_page_cycle_terminates():
    with pytest.raises(ValueError):
        influxdb_shards.bolt_format(bolt([(1, [(b"a", 2)])]))


def test_owners(new):
    owners = survey(new, user=ME, group=MY_GROUP)["owners"]
    os.chmod(str(new / "meta"), 0o750)
    assert survey(new, user=ME)["owners"]["meta"] == {
        "path": str(new / "meta"),
        "exists": True,
        "user": ME,
        "group": MY_GROUP,
        "mode": "0750",
        "foreign": 0,
        "first_foreign": None,
    }
    assert [owners[part]["foreign"] for part in ("meta", "data", "wal")] == [0, 0, 0]
    assert survey(new)["owners"]["data"]["foreign"] is None


def test_files_of_others_are_counted(new, monkeypatch):
    monkeypatch.setattr(influxdb_shards, "owner_ids", lambda user, group: (os.getuid() + 1, None))
    (new / "meta" / "meta.db.bak").write_bytes(b"not counted")
    meta = survey(new, user="somebody")["owners"]["meta"]
    assert (meta["foreign"], meta["first_foreign"]) == (2, str(new / "meta"))
    monkeypatch.setattr(influxdb_shards, "owner_ids", lambda user, group: (None, os.getgid() + 1))
    assert survey(new, group="somebody")["owners"]["data"]["foreign"] == 17


def test_an_unknown_user_is_reported(new):
    with pytest.raises(FleetError) as caught:
        survey(new, user="no-such-user")
    assert "no-such-user" in str(caught.value)


def test_directories_that_are_missing(tmp_path):
    found = survey(tmp_path, user=ME)
    assert (found["shards"], found["data_bytes"]) == ([], 0)
    data = found["owners"]["data"]
    assert (data["exists"], data["user"], data["foreign"]) == (False, None, 0)
    here = found["disk"][str(tmp_path / "state")]
    assert 0 < here["free"] <= here["total"]
    assert here["device"] == os.stat(str(tmp_path)).st_dev
    assert len(found["disk"]) == 4


@pytest.mark.parametrize(
    ("link", "shards"),
    [
        ("data", 4),
        ("data/metrics", 0),
        ("data/metrics/keep", 0),
        ("data/metrics/keep/1", 4),
        ("wal/metrics", 4),
        ("wal/metrics/keep", 4),
    ],
)
def test_links_to_other_disks_are_followed_where_the_server_does(new, tmp_path, link, shards):
    wal = survey(new)["wal_bytes"]
    (new / link).rename(tmp_path / "elsewhere")
    (new / link).symlink_to(tmp_path / "elsewhere")
    found = survey(new)
    assert (len(found["shards"]), found["wal_bytes"]) == (shards, wal)


def test_a_link_to_a_disk_that_is_missing_is_an_error(new, tmp_path):
    (new / "data/metrics/keep/1").rename(tmp_path / "elsewhere")
    (new / "data/metrics/keep/1").symlink_to(tmp_path / "unmounted")
    with pytest.raises(FleetError) as caught:
        survey(new)
    assert str(new / "data/metrics/keep/1") in str(caught.value)


def test_files_that_go_away_meanwhile_are_skipped(new, monkeypatch):
    names = influxdb_shards.list_dir
    monkeypatch.setattr(influxdb_shards, "list_dir", lambda folder: names(folder) + ["gone.tmp"])
    assert len(survey(new)["shards"]) == 4


def test_an_unreadable_path_is_a_failure(new):
    """A directory in place of a file: root may read everything else."""
    with pytest.raises(FleetError) as caught:
        influxdb_shards.file_format(str(new / "data"))
    assert "cannot be read" in str(caught.value)


def test_names_that_are_not_ascii(tmp_path):
    make(tmp_path, u"data/d\xe9/p\xe9/1/000000001-000000001.tsm", b"x")
    [shard] = survey(tmp_path)["shards"]
    assert shard["database"] == to_native(u"d\xe9")
    assert shard["policy"] == to_native(u"p\xe9")


class TestElsewhere(object):
    """What the process of these tests has open stands for a server's files."""

    def seen(self, root):
        found = survey(root, process=os.getpid())["elsewhere"]
        return [os.path.relpath(path, os.path.realpath(str(root))) for path in found]

    def test_shards_that_a_restart_would_find(self, new):
        with io.open(str(new / "data/metrics/keep/1/000000001-000000001.tsm"), "rb"):
            assert self.seen(new) == []

    def test_a_shard_on_another_disk_is_found_by_its_link(self, new):
        os.rename(str(new / "data/metrics/keep/1"), str(new / "disk"))
        os.symlink(str(new / "disk"), str(new / "data/metrics/keep/1"))
        with io.open(str(new / "disk/000000001-000000001.tsm"), "rb"):
            assert self.seen(new) == []

    def test_a_linked_database_that_a_restart_would_skip(self, new):
        os.rename(str(new / "data/metrics"), str(new / "disk"))
        os.symlink(str(new / "disk"), str(new / "data/metrics"))
        with io.open(str(new / "disk/keep/1/000000001-000000001.tsm"), "rb"):
            assert self.seen(new) == ["disk/keep/1"]

    def test_data_that_was_moved_away(self, new):
        with io.open(str(new / "data/metrics/keep/1/000000001-000000001.tsm"), "rb"):
            os.rename(str(new / "data"), str(new / "data.old"))
            os.mkdir(str(new / "data"))
            assert self.seen(new) == ["data.old/metrics/keep/1"]

    def test_a_removed_wal(self, new):
        with io.open(str(new / "wal/metrics/keep/1/_00001.wal"), "rb"):
            shutil.rmtree(str(new / "wal"))
            assert self.seen(new) == ["wal/metrics/keep/1"]

    def test_open_files_with_non_ascii_names(self, tmp_path):
        make(tmp_path, u"data/d\xe9/keep/1/000000001-000000001.tsm", b"x")
        path = os_path(u"{0}/data/d\xe9/keep/1/000000001-000000001.tsm".format(tmp_path))
        with io.open(path, "rb") as stream:
            mapped = mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ)
            assert self.seen(tmp_path) == []
            os.rename(str(tmp_path / "data"), str(tmp_path / "old"))
            assert self.seen(tmp_path) == [to_native(u"old/d\xe9/keep/1")]
            mapped.close()

    def test_a_file_that_was_compacted_away_is_no_loss(self, new):
        with io.open(str(new / "data/metrics/keep/1/000000001-000000001.tsm"), "rb"):
            os.unlink(str(new / "data/metrics/keep/1/000000001-000000001.tsm"))
            assert self.seen(new) == []
