# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The blocks that EXPLAIN adds up show whether a tsi1 index leads to every series."""

import json
import os
import shutil
import zlib

import pytest
from real_binaries import BINARIES, needs

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import TimedOut
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import index_coverage, sampling, task
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from dbfleet_lab.shell import wait_until

MONDAY, WEEK = 1704067200 * 10**9, 7 * 86400 * 10**9
HOSTS = range(100, 200)
NEWER_LOG = "L0-00000099.tsl"
HIDDEN = b"host\x00\x04h177"
"""How the series file stores the tag of a series that no sample has."""


@pytest.fixture
def index():
    return "tsi1"


@pytest.fixture(autouse=True)
def database(server, monkeypatch):
    monkeypatch.setattr(sampling, "SMALL_INDEX", 0)
    server.query("CREATE DATABASE db")


@pytest.fixture
def unconfirmed(monkeypatch):
    """The measurements whose series had to be queried one by one, for each shard that was looked up."""
    results, original = [], index_coverage.IndexCoverage.unconfirmed

    def recorded(self, outline):
        results.append(original(self, outline))
        return results[-1]

    monkeypatch.setattr(index_coverage.IndexCoverage, "unconfirmed", recorded)
    return results


@pytest.fixture
def statements(monkeypatch):
    sent, series = [], Api.series

    def recorded(api, text, *others, **options):
        if text.startswith("EXPLAIN"):
            sent.extend(text.split(";"))
        return series(api, text, *others, **options)

    monkeypatch.setattr(Api, "series", recorded)
    return sent


def store(server, *templates, moment=MONDAY + 1):
    server.write("db", [f"{template.format(host)} {moment}" for template in templates for host in HOSTS])
    server.flush()


def change_series_file(server, change):
    """While the server is stopped, call change(descriptor, content, position) for the entry of one series."""
    server.stop()
    for segment in server.data_dir.glob("db/_series/*/0000"):
        content = segment.read_bytes()
        if HIDDEN in content:
            with segment.open("r+b") as stream:
                change(stream.fileno(), content, content.find(HIDDEN))
    server.start()


def rename(descriptor, _content, position):
    os.pwrite(descriptor, b"x", position + len(HIDDEN) - 1)


def entry_id(content, position):
    """Return the id of the series m,dc=a,host=... whose last tag is at a position."""
    key_start = content.rfind(b"\x00\x01m\x02", 0, position)
    return content[key_start - 9 : key_start - 1]


def delete(descriptor, content, position):
    os.pwrite(descriptor, b"\x02" + entry_id(content, position), len(content.rstrip(b"\0")))


@pytest.mark.parametrize(
    "templates",
    [
        ["m,host=h{} a=1,b=2i"],
        ["m,host=h{} a=1", "m,dc=x,host=h{} a=1", "m,dc=d{} b=1", "m a=1"],
        ["m,host=a{} a=1", "m,host=b{} b=true", 'm,host=c{} a=1,b=true,c="text"'],
        ['odd\\ m\\,ü=;,a\\ b=it\'s\\,{},"q"=x f\\ "1=1', "v,v=h{} v=1"],
    ],
    ids=["plain", "several sets of tags", "several sets of fields", "odd names"],
)
def test_no_series_of_a_whole_index_is_queried_alone(server, change, unconfirmed, templates):
    store(server, *templates)
    result = change.check(workers=1)
    assert (result["unserved"], result["not_compared"], unconfirmed) == ([], [], [set()])


def test_the_blocks_of_all_files_add_up(server, change, unconfirmed):
    server.write("db", [f"m,host=h100 a=1 {MONDAY + second}" for second in range(1, 2500)])
    store(server, "m,host=h{} a=1")
    store(server, "m,host=h{} a=1", "m,host=new{} a=1", moment=MONDAY + 5000)
    assert (change.check(workers=1)["unserved"], unconfirmed) == ([], [set()])


@pytest.mark.parametrize(("at_start", "starts"), [(None, [0]), (100, [-1]), (150, [0, -1])])
def test_the_previous_shard_is_read_only_for_a_block_that_ends_at_the_start(
    server, change, unconfirmed, statements, at_start, starts
):
    server.write("db", [f"m,host=h{host} a=1 {MONDAY if host == at_start else MONDAY + 1}" for host in HOSTS])
    server.write("db", f"m,host=h100 a=1 {MONDAY - 1}")
    server.flush()
    change.check(workers=1)
    assert unconfirmed[0] == set()
    assert [int(text.split("time >= ")[1].split()[0]) - MONDAY for text in statements] == starts


@pytest.mark.parametrize("damage", [rename, delete])
def test_one_series_that_the_series_file_hides_is_found(server, change, unconfirmed, damage):
    store(server, "m,dc=a,host=h{} a=1", "whole,host=w{} a=1")
    change_series_file(server, damage)
    [sentence] = change.check(workers=1)["unserved"]
    assert 'series "m,dc=a,host=h177"' in sentence
    assert unconfirmed == [{b"m"}]


def await_compacted_index(server, shard):
    """Wait until every partition of a shard's tsi1 index has an index file, and only an empty log."""

    def is_compacted(partition):
        files = json.loads((partition / "MANIFEST").read_text())["files"]
        logs = list(partition.glob("*.tsl"))
        return any(name.endswith(".tsi") for name in files) and len(logs) == 1

    partitions = list(server.data_dir.glob(f"{shard}/index/*"))
    wait_until("the index is compacted", lambda: all(map(is_compacted, partitions)))


@needs("1.8.10")  # 1.6 ignores this tombstone
@pytest.mark.parametrize("binary", [BINARIES / "1.8.10" / "influxd"], ids=["1.8.10"])
def test_one_series_with_a_tombstone_in_a_compacted_index_is_found(server, change):
    server.config["data"]["max-index-log-file-size"] = 1
    server.restart()
    store(server, "m,dc=a,host=h{} a=1")
    await_compacted_index(server, "db/autogen/1")
    del server.config["data"]["max-index-log-file-size"]

    def append_to_logs(_descriptor, content, position):
        series_id = int.from_bytes(entry_id(content, position), "big")
        varint = bytes([series_id]) if series_id < 128 else bytes([series_id & 127 | 128, series_id >> 7])
        entry = b"\x01" + varint + b"\0\0\0"
        for partition in server.data_dir.glob("db/*/1/index/*"):
            with max(partition.glob("*.tsl")).open("ab") as log:
                log.write(entry + zlib.crc32(entry).to_bytes(4, "big"))
            # A tombstone applies only once a newer file follows its own.
            (partition / NEWER_LOG).touch()
            manifest = json.loads((partition / "MANIFEST").read_text())
            manifest["files"].insert(0, NEWER_LOG)
            (partition / "MANIFEST").write_text(json.dumps(manifest))

    change_series_file(server, append_to_logs)
    assert not server.query("SELECT a FROM m WHERE host = 'h177'", "db")
    assert 'series "m,dc=a,host=h177"' in change.check(workers=1)["unserved"][0]


def test_an_index_from_before_the_last_series_is_found(server, change, tmp_path):
    store(server, "m,host=h{} a=1")
    server.stop()
    [directory] = server.data_dir.glob("db/*/1/index")
    shutil.copytree(directory, tmp_path / "earlier")
    server.start()
    server.write("db", f"m,host=h177b a=1 {MONDAY + 1}")
    store(server, "m,host=h{} a=1")
    server.stop()
    shutil.rmtree(directory)
    shutil.copytree(tmp_path / "earlier", directory)
    server.start()
    assert 'series "m,host=h177b"' in change.check(workers=1)["unserved"][0]


def test_a_measurement_beyond_a_bound_is_queried_by_series(server, change, unconfirmed, statements, monkeypatch):
    monkeypatch.setattr(index_coverage, "LIVE_MOST_SERIES", len(HOSTS))
    store(server, "m,host=h{} a=1", "large,host=a{} a=1", "large,host=b{} a=1", "sparse,host=h{0} f{0}=1", "few a=1")
    assert change.check(workers=1)["unserved"] == []
    assert unconfirmed == [{b"large", b"sparse", b"few"}]
    assert len(statements) == 1


def test_a_statement_that_the_server_rejects_confirms_nothing(server, change, unconfirmed):
    store(server, "large,host=a{} a=1", "large,host=b{} a=1", "m,host=h{} a=1")
    server.config["coordinator"] = {"max-select-series": 150}
    server.restart()
    result = change.check(workers=1)
    assert (result["unserved"], unconfirmed) == ([], [{b"large"}])


def test_after_a_timeout_a_shard_gets_no_further_lookup(server, change, unconfirmed, monkeypatch):
    store(server, "a,host=a{} a=1", "b,host=b{} a=1")
    requests, series = [], Api.series

    def slow(api, text, *others, **options):
        if text.startswith("EXPLAIN"):
            requests.append(text)
            raise TimedOut(30)
        return series(api, text, *others, **options)

    monkeypatch.setattr(Api, "series", slow)
    assert change.check(workers=1)["unserved"] == []
    assert (len(requests), unconfirmed) == (1, [{b"a", b"b"}])


def test_a_pause_repeats_no_statement_and_loses_no_failure(server, change, statements, monkeypatch):
    store(server, "a,host=a{} a=1", "m,dc=a,host=h{} a=1", "z,host=z{} a=1")
    change_series_file(server, rename)
    monkeypatch.setattr(index_coverage, "STATEMENTS_PER_REQUEST", 1)
    monkeypatch.setattr(task, "WORK_PER_SETUP", 0)
    result = {"resume": None}
    while "resume" in result:
        result = Check(change.params(interval=1e-9, resume=result["resume"])).run()
    assert 'series "m,dc=a,host=h177"' in result["unserved"][0]
    assert len(statements) == len(set(statements)) == 4  # the damaged measurement has both starts
