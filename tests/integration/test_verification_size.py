# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check and the verification of large shards: their cost follows files and series, and they can pause, resume and share the work."""

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import workers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import encoding, outline, tsm_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import job, sampling, serving, task
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.verify import Verification
from dbfleet_lab.shell import wait_until

HOSTS, WEEK = 3000, 7 * 86400 * 10**9
VALUES = 2 * 2 * 2 * HOSTS + 1


@pytest.fixture(autouse=True)
def shards(server, monkeypatch):
    """Two shards of two files each, and one value in the WAL. A file's index and a shard's probes take several steps."""
    monkeypatch.setattr(task, "WORK_PER_SETUP", 0)
    monkeypatch.setattr(serving, "PROBES_PER_REQUEST", 1000)
    server.query("CREATE DATABASE db")
    for moment in (1, 2):
        server.write(
            "db",
            [
                f"m,host={host:04}{'x/.' * 20} a=1,b=2i {week * WEEK + moment}"
                for host in range(HOSTS)
                for week in (1, 2)
            ],
        )
        server.flush()
    server.write("db", f"late a=1 {WEEK}")


def calls(kind, change, resume=None):
    """Yield the result of each call, when each has time for the smallest step."""
    result = {"resume": resume}
    while "resume" in result:
        result = kind(change.params(interval=1e-9, resume=result["resume"])).run()
        yield result


def count_reads(monkeypatch):
    sizes, extend = [], tsm_file._extend_digest
    monkeypatch.setattr(
        tsm_file, "_extend_digest", lambda state, data, at: (sizes.append(len(data)), extend(state, data, at))
    )
    return sizes


def tsm_bytes(server):
    return sum(file.stat().st_size for file in server.data_dir.rglob("*.tsm"))


def test_a_compaction_after_the_start_causes_no_decoding(server, change, monkeypatch):
    change.check()
    server.config["data"]["compact-full-write-cold-duration"] = "3s"
    change.restart()
    change.await_capture()
    before = set(server.data_dir.rglob("*.tsm"))
    server.flush()
    wait_until("the files are compacted", lambda: not before & set(server.data_dir.rglob("*.tsm")))
    decoded, decode = [], encoding.decode
    monkeypatch.setattr(encoding, "decode", lambda block: decoded.append(block) or decode(block))
    record = change.verify()
    assert (record["differences"], record["before"]["values"]) == ([], VALUES)
    assert len(decoded) < 20


def test_each_byte_is_read_once(server, change, monkeypatch):
    sizes = count_reads(monkeypatch)
    change.check()
    assert sum(sizes) == pytest.approx(tsm_bytes(server), abs=100)
    change.restart()
    sizes.clear()
    change.verify()
    assert sum(sizes) == pytest.approx(tsm_bytes(server), abs=100)


@pytest.mark.parametrize("index", ["inmem", "tsi1"])
def test_queries_do_not_spell_out_the_series(server, change):
    server.config["data"]["query-log-enabled"] = True
    change.check()
    change.restart()
    assert change.verify()["differences"] == []
    assert server.log_file.read_text().count("Executing query") > 6
    assert server.log_file.stat().st_size < 20 * HOSTS


def test_a_response_that_max_row_limit_cuts_off_is_requested_again(server, change):
    server.config["http"] = {"max-row-limit": 50}
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    assert change.check()["unserved"] == []
    assert server.log_file.read_text().count("Executing query") < 100


def test_a_large_shard_is_counted_as_stored_and_says_so(server, change, monkeypatch):
    server.write("db", f"m,host=0000{'x/.' * 20} a=9 {WEEK + 1}")
    change.check()
    change.restart()
    assert change.verify()["before"]["values"] == VALUES
    monkeypatch.setattr(outline, "MERGED_BLOCKS", 10)
    record = change.verify()
    assert record["before"]["values"] == VALUES + 1
    assert "In 2 large shards, a value that was overwritten" in record["notes"][1]


def test_work_pauses_inside_a_shard_and_gives_the_same_result(change, monkeypatch):
    monkeypatch.setattr(sampling, "SMALL_INDEX", 1 << 30)
    results = list(calls(Check, change))
    assert len({one["progress"]["bytes_done"] for one in results if not one["progress"]["shards_done"]}) > 3
    assert results[-1]["baseline"] == change.check()["baseline"]
    change.restart()
    results = list(calls(Verification, change))
    assert len({one["progress"]["series_done"] for one in results if not one["progress"]["shards_done"]}) > 1
    assert results[-1]["comparison"] == change.verify()
    assert results[-1]["progress"]["series_done"] >= 2 * HOSTS
    memos = [memo for one in results[:-1] for memo in job._unpack(one["resume"])["memos"].values()]
    assert any(memo.get("search", {}).get("positions") for memo in memos)


@pytest.mark.parametrize("index", ["tsi1"])
def test_a_series_that_is_not_served_is_found_across_pauses(server, change):
    def rename_series():
        for segment in server.data_dir.glob("db/_series/*/0000"):
            segment.write_bytes(segment.read_bytes().replace(b"2500x/", b"2500y/"))

    change.check()
    change.restart(rename_series)
    *_paused, last = calls(Verification, change)
    assert 'not served, first in series "m,host=2500x/' in last["comparison"]["differences"][0]


def test_a_comparison_by_value_pauses_too(server, change):
    change.check()
    change.restart(max(server.data_dir.glob("db/*/1/*.tsm")).unlink)
    result = {"resume": None}
    for _call in range(12):
        result = Verification(change.params(interval=1e-9, resume=result["resume"])).run()
    assert job._unpack(result["resume"])["memos"]["db/autogen/1"]["compared"]["0"]["next"]
    [difference] = change.verify(resume=result["resume"])["differences"]
    assert f"{2 * HOSTS} values are missing" in difference


def test_an_interrupted_run_continues_unless_files_or_server_have_changed(server, change, monkeypatch):
    state = job.EARLIER_RUN + next(one for one in calls(Check, change) if one["progress"]["shards_done"])["resume"]
    sizes = count_reads(monkeypatch)
    assert change.check(resume=state)["baseline"] == change.check()["baseline"]
    assert sum(sizes) < 1.6 * tsm_bytes(server)

    victim = min(server.data_dir.glob("db/*/1/*.tsm"))
    before, content = victim.stat(), victim.read_bytes()
    with victim.open("r+b") as stream:
        stream.write(content[:12] + b"XX")
        stream.flush()
        os.utime(victim, ns=(before.st_atime_ns, before.st_mtime_ns))
        assert victim.name in change.check(resume=state)["damage"][0]
        stream.seek(0)
        stream.write(content[:14])

    state = job.EARLIER_RUN + next(one for one in calls(Check, change) if one["progress"]["shards_done"])["resume"]
    with monkeypatch.context() as patch:
        patch.setattr(job, "STATE_FORMAT", job.STATE_FORMAT + 1)
        assert change.check(resume=state)["progress"]["bytes_before"] == 0
    server.restart()
    assert change.check(resume=state)["progress"]["bytes_before"] == 0
    assert change.check(resume=job.EARLIER_RUN + "damaged")["damage"] == []


def test_workers_share_the_shards_within_their_limit(change, monkeypatch, tmp_path):
    def note_process(self, work):
        (tmp_path / f"process{os.getpid()}").touch()
        return shard(self, work)

    shard, alone = Check.shard, change.check(workers=1)["baseline"]
    monkeypatch.setattr(Check, "shard", note_process)
    monkeypatch.setattr(job, "PARALLEL_BYTES", 0)
    monkeypatch.setattr(workers, "idle_cores", lambda: 4)
    assert change.check(workers=1)["baseline"] == alone
    assert len(list(tmp_path.glob("process*"))) == 1
    assert change.check()["baseline"] == alone
    assert len(list(tmp_path.glob("process*"))) == 3


def test_the_bandwidth_is_limited(server, change, monkeypatch):
    sizes = []
    monkeypatch.setattr(workers.Throttle, "add", lambda self, size: sizes.append((self._rate, size)))
    change.check(bandwidth=2, workers=1)
    assert {rate for rate, _size in sizes} == {2e6}
    assert sum(size for _rate, size in sizes) == pytest.approx(tsm_bytes(server), abs=100)
    with pytest.raises(FleetError, match="bandwidth is -1"):
        change.check(bandwidth=-1)
