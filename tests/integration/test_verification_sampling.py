# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A large shard gets a sample of queries only where other evidence covers the rest of its series."""

import json
import os
import zlib

import pytest
from trial import Trial

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import index as tsm_index
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import outline, tsm_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import served
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import sampling, serving, tag_index, task
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.check import Check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.index_coverage import IndexCoverage

HOSTS, SAMPLE, WEEK = 3000, 40, 7 * 86400 * 10**9
ODD = "m,host=1500\\ ü"
SHARD = "db/autogen/1"
tsi1 = pytest.mark.parametrize("index", ["tsi1"])


@pytest.fixture(autouse=True)
def shard(server, monkeypatch):
    """One file with plain series, one whose name is unusual, and one with a field of its own. Its index has about 100 pieces."""
    monkeypatch.setattr(sampling, "SMALL_INDEX", 100000)
    monkeypatch.setattr(tsm_file, "INDEX_CHUNK", 3000)
    server.query("CREATE DATABASE db")
    lines = [f"m,host={host:04} a=1,b=2i 1" for host in range(HOSTS)]
    server.write("db", [*lines, f"{ODD} a=1 1", "m,host=2222 rare=true 1"])
    server.flush()


@pytest.fixture
def queried(monkeypatch, tmp_path):
    """A function that returns the series and fields that were queried since its last call, also by other processes."""
    query, log = serving.ShardQueries.query, tmp_path / "queried"

    def logged(self, probes):
        with log.open("a") as stream:
            stream.writelines(f"{json.dumps([one.series.decode(), field])}\n" for one in probes for field in one.values)
        query(self, probes)

    def take():
        pairs = {tuple(json.loads(line)) for line in log.read_text().splitlines()}
        log.unlink()
        return pairs

    monkeypatch.setattr(serving.ShardQueries, "query", logged)
    return take


@pytest.fixture
def looked_up(monkeypatch, tmp_path):
    """A function that returns who had all series of a shard looked up since its last call: "live" or "clone"."""
    unconfirmed, log = IndexCoverage.unconfirmed, tmp_path / "looked-up"

    def logged(self, files):
        with log.open("a") as stream:
            stream.write("clone\n" if self._api.is_clone else "live\n")
        return unconfirmed(self, files)

    def take():
        log.touch()
        servers = log.read_text().split()
        log.unlink()
        return servers

    monkeypatch.setattr(IndexCoverage, "unconfirmed", logged)
    return take


def verified(change):
    record = change.verify()
    return (record["differences"], record["skipped"]) == ([], [])


def test_a_sample_has_every_field_and_unusual_name(change, queried):
    assert change.check()["unserved"] == []
    in_check = queried()
    change.restart()
    assert verified(change)
    for pairs in (in_check, queried()):
        assert {(ODD, "a"), ("m,host=2222", "rare"), ("m,host=0000", "b")} <= pairs
        assert 10 < len(pairs) < SAMPLE


def test_query_all_and_a_data_node_query_every_series(change, queried):
    for options in ({"query_all": True}, {"cluster": True}):
        change.check(**options)
        assert len(queried()) > HOSTS
    assert json.loads((change.backup_dir / "checked.json").read_text())["served_shards"] == {}
    change.restart()
    change.verify(cluster=True)
    assert len(queried()) > HOSTS


def test_the_verification_reads_only_an_excerpt_of_a_file_that_the_check_has_read(server, change, monkeypatch):
    def parsed_bytes():
        sizes.clear()
        assert verified(change)
        return sum(sizes)

    sizes, parse = [], tsm_index.Parser.parse
    monkeypatch.setattr(tsm_index.Parser, "parse", lambda self, data: sizes.append(len(data)) or parse(self, data))
    monkeypatch.setattr(outline, "MERGED_BLOCKS", 0)
    result = change.check()
    change.restart()
    assert parsed_bytes() < result["size"]["index_bytes"] / 3

    result["baseline"]["served_shards"][SHARD]["file"]["mtime"] -= 1
    (change.backup_dir / "checked.json").write_text(json.dumps(result["baseline"]))
    assert parsed_bytes() >= result["size"]["index_bytes"]


@pytest.mark.parametrize("reported", [{}, {"1": HOSTS}], ids=["no answer", "one too few"])
def test_every_series_is_queried_unless_the_server_reports_them_all(change, queried, monkeypatch, reported):
    change.check()
    change.restart()
    queried()
    sizes = Api.shard_sizes
    monkeypatch.setattr(Api, "shard_sizes", lambda api, name: reported if name == "series" else sizes(api, name))
    assert verified(change)
    assert len(queried()) > HOSTS


def test_the_series_of_all_files_and_of_the_wal_are_counted_once_also_across_pauses(server, change, monkeypatch):
    server.write("db", [f"m,host={host:04} a=1 2" for host in range(HOSTS - 5, HOSTS + 5)])
    server.flush()
    server.write("db", ["m,host=0000 a=1 3", "logged a=1 3"])
    monkeypatch.setattr(task, "WORK_PER_SETUP", 0)
    monkeypatch.setattr(serving, "PROBES_PER_REQUEST", 5)
    result = {"resume": None}
    while "resume" in result:
        result = Check(change.params(interval=1e-9, resume=result["resume"])).run()
    assert result["baseline"]["served_shards"] == {SHARD: {"series": HOSTS + 7}}
    assert result["progress"]["series_done"] < HOSTS / 2


def test_a_complete_sample_does_not_pause(change, monkeypatch):
    def pause_after_queries(_task, size=0):
        if not size:
            raise task.Paused()

    monkeypatch.setattr(task.Task, "step", pause_after_queries)
    assert "resume" not in Check(change.params()).run()


def test_a_failure_in_the_sample_leads_to_every_series(server, change, queried):
    change.check()
    change.restart()
    queried()
    server.query("DROP SERIES FROM m WHERE host = '0000'", "db")
    assert "Deleted after the start" in " ".join(change.verify()["notes"])
    assert len(queried()) > HOSTS


def check_and_try(change, **changed):
    """Save the baseline as after a trial that has passed."""
    baseline = change.check()["baseline"]
    baseline["served_shards"][SHARD].update({"is_tried": True, **changed})
    (change.backup_dir / "checked.json").write_text(json.dumps(baseline))


@tsi1
def test_a_tsi1_index_that_has_passed_the_trial_gets_a_sample(change, queried, looked_up):
    check_and_try(change)
    assert looked_up() == ["live"]
    change.restart()
    record = change.verify()
    assert (record["differences"], record["skipped"], looked_up()) == ([], [], [])
    assert len(queried()) < SAMPLE
    assert "In 1 shard, a sample of the series was queried" in " ".join(record["notes"])
    assert record["sampled_shards"] == 1


@tsi1
@pytest.mark.parametrize("is_compacted", [False, True])
def test_without_a_reported_number_the_trial_vouches_only_for_the_same_files(
    change, looked_up, monkeypatch, is_compacted
):
    monkeypatch.setattr(Api, "shard_sizes", lambda _api, _name: {})
    check_and_try(change)
    if is_compacted:  # a log that the check has seen is gone
        baseline = json.loads((change.backup_dir / "checked.json").read_text())
        baseline["served_shards"][SHARD]["index_files"]["index"]["0/L0-00000000.tsl"] = [9, 1]
        (change.backup_dir / "checked.json").write_text(json.dumps(baseline))
    change.restart()
    looked_up()
    assert verified(change)
    assert looked_up() == (["live"] if is_compacted else [])


@tsi1
@pytest.mark.parametrize("cause", ["no trial", "new series", "fewer in the index", "rollback"])
def test_a_tsi1_index_is_covered_in_full_where_the_trial_does_not_vouch(server, change, queried, looked_up, cause):
    if cause == "fewer in the index":
        check_and_try(change, indexed=HOSTS + 2)
    else:
        check_and_try(change, is_tried=cause != "no trial")
    if cause == "new series":
        server.write("db", "m,host=3500 a=1 1")
    change.restart()
    if cause == "rollback":
        change.conclude()
        change.restart(rollback=True)
    queried()
    looked_up()
    assert verified(change)
    if cause == "new series":  # the shard has a WAL
        assert len(queried()) > HOSTS
    else:
        assert looked_up() == ["live"]


def rename_a_series(server):
    for segment in server.data_dir.glob("db/_series/*/0000"):
        with segment.open("r+b") as stream:
            position = stream.read().find(b"host\x00\x041777")
            if position >= 0:
                os.pwrite(stream.fileno(), b"x", position + 6)


@tsi1
def test_one_series_that_a_changed_series_file_hides_is_found(server, change):
    check_and_try(change)
    change.restart(lambda: rename_a_series(server))
    assert 'not served, first in series "m,host=1777"' in change.verify()["differences"][0]


def append_tombstone(server):
    for segment in server.data_dir.glob("db/_series/*/0000"):
        content = segment.read_bytes()
        # The entry has the id, the key's length, the measurement with its length, the number of tags, and a length.
        position = content.find(b"host\x00\x041777")
        if position >= 0:
            series_id = content[position - 15 : position - 7]
            with segment.open("r+b") as stream:
                os.pwrite(stream.fileno(), b"\x02" + series_id, len(content.rstrip(b"\0")))


def append_tag_value_tombstone(server):
    entry = b"\x08\x00\x01m\x04host\x041777"
    for partition in server.data_dir.glob("db/*/1/index/*"):
        with max(partition.glob("*.tsl")).open("ab") as log:
            log.write(entry + zlib.crc32(entry).to_bytes(4, "big"))


@tsi1
@pytest.mark.parametrize("append", [append_tombstone, append_tag_value_tombstone])
def test_an_appended_tombstone_leads_to_every_series(server, change, queried, append):
    check_and_try(change)
    change.restart(lambda: append(server))
    queried()
    differences = change.verify()["differences"]
    assert len(queried()) > HOSTS
    if append is append_tombstone:
        assert 'not served, first in series "m,host=1777"' in differences[0]


@tsi1
def test_new_series_in_another_shard_do_not_prevent_a_sample(server, change, queried):
    server.write("db", [f"untagged{number} a=1 {WEEK}" for number in range(20)])
    check_and_try(change)
    server.write("db", [f"m,host={'n' * 200}{number} a=1 {WEEK}" for number in range(40)])
    change.restart()
    queried()
    assert verified(change)
    assert len(queried()) < SAMPLE + 60


@tsi1
def test_the_tags_are_queried_again_only_if_the_series_file_has_changed(server, change, monkeypatch):
    change.check()
    server.write("db", "m,host=3500 a=1 1")
    change.restart()
    policies = []
    monkeypatch.setattr(tag_index, "wrong_selections", lambda _api, task, *_: policies.append(task.path) or {})
    change.verify()
    assert policies == []
    change.restart(lambda: rename_a_series(server))
    change.verify()
    assert policies == ["db/autogen"]


@tsi1
def test_a_shard_with_unserved_data_gets_no_note(server, change):
    server.stop()
    rename_a_series(server)
    server.start()
    result = change.check()
    assert "m,host=1777" in result["unserved"][0]
    assert result["baseline"]["served_shards"] == {}


@pytest.fixture
def try_restart(server, change, monkeypatch, tmp_path):
    """A function that checks the server, and runs a trial that counts nothing without a reason."""

    def run():
        notes, trial = change.check()["baseline"]["served_shards"], Trial(server, tmp_path / "state")
        assert SHARD in notes
        try:
            return trial.run(verify_files=False, served_shards=notes)
        finally:
            trial.call(state="absent")

    monkeypatch.setattr(served.shards_to_count, "plan_counts", lambda *_: served.CountPlan())
    return run


def test_the_trial_takes_a_sample_of_inmem(try_restart, queried):
    result = try_restart()
    assert (result["problem"], result["probes_passed"]) == ("", [SHARD])
    assert len(queried()) < SAMPLE


@tsi1
def test_the_trial_finds_one_series_that_only_the_live_server_has_in_its_series_file(server, try_restart, monkeypatch):
    monkeypatch.setattr(served, "ROUNDS", 1)
    for segment in server.data_dir.glob("db/_series/*/0000"):
        content = segment.read_bytes()
        segment.unlink()
        segment.write_bytes(content)
    rename_a_series(server)
    result = try_restart()
    assert result["probes_passed"] == []
    assert 'first in series "m,host=1777"' in result["served"]["differences"][0]


@tsi1
def test_before_a_trial_the_live_server_gets_a_sample_and_no_tag_queries(change, queried, monkeypatch):
    monkeypatch.setattr(tag_index, "wrong_selections", lambda *_: pytest.fail("the tags were queried"))
    result = change.check(trial_follows=True)
    assert len(queried()) < SAMPLE
    assert result["deferred"]["shards"] == [SHARD]
    assert list(result["deferred"]["policies"]) == ["db/autogen"]
    assert result["baseline"]["series_files"] == {}


@tsi1
@pytest.mark.parametrize("cause", ["small", "query_all"])
def test_no_series_are_deferred_without_need(change, queried, monkeypatch, cause):
    if cause == "small":
        monkeypatch.setattr(sampling, "SMALL_INDEX", 1 << 20)
    deferred = change.check(trial_follows=True, query_all=cause == "query_all")["deferred"]
    assert len(queried()) > HOSTS
    assert deferred == {"shards": [], "policies": {}}


@tsi1
@pytest.mark.parametrize(("reported", "deferred"), [({}, [SHARD]), ({"1": HOSTS}, [])], ids=["none", "one too few"])
def test_a_shard_is_deferred_unless_its_index_lacks_series(change, looked_up, monkeypatch, reported, deferred):
    monkeypatch.setattr(Api, "shard_sizes", lambda _api, _name: reported)
    assert change.check(trial_follows=True)["deferred"]["shards"] == deferred
    assert looked_up() == ([] if deferred else ["live"])


@tsi1
def test_a_second_check_queries_only_what_it_is_told(server, change, queried, monkeypatch):
    server.write("db", f"other,host=a a=1 {WEEK}")
    monkeypatch.setattr(tag_index, "wrong_selections", lambda *_: pytest.fail("the tags were queried"))
    change.check(only=["db/autogen/2"])
    assert queried() == {("other,host=a", "a")}


@tsi1
@pytest.mark.parametrize("is_hidden", [False, True], ids=["whole", "hidden before"])
def test_a_rehearsal_leaves_the_complete_pass_to_its_clone(server, looked_up, tmp_path, is_hidden):
    if is_hidden:
        server.stop()
        rename_a_series(server)
        server.start()
    trial = Trial(server, tmp_path / "state")
    try:
        result = trial.run(verify_files=True)
    finally:
        trial.call(state="absent")
    assert (result["problem"], result["comparison"]["differences"]) == ("", [])
    assert any("m,host=1777" in finding["message"] for finding in result["findings"]) == is_hidden
    assert looked_up() == (["clone", "clone"] if is_hidden else ["clone"])


def test_many_small_shards_share_one_budget(server, change, queried, monkeypatch):
    """Each of them alone would be queried in full, and then with a dense sample."""
    shards, hosts = 40, 400
    for week in range(1, shards):
        server.write("db", [f"w{week},host={host:04} a=1 {week * WEEK}" for host in range(hosts)])
    server.flush()
    assert change.check()["unserved"] == []
    pairs = queried()
    assert {(f"w{week},host=0000", "a") for week in range(1, shards)} <= pairs
    assert len(pairs) < 4 * shards


def test_inmem_defers_nothing(change):
    assert change.check(trial_follows=True)["deferred"] == {"shards": [], "policies": {}}


@tsi1
@pytest.mark.parametrize("damage", ["none", "series", "tags"])
def test_the_trial_sends_the_deferred_queries_also_for_a_counted_shard(server, change, tmp_path, monkeypatch, damage):
    if damage == "series":
        server.stop()
        rename_a_series(server)
        server.start()
    if damage == "tags":
        monkeypatch.setattr(tag_index, "wrong_selections", lambda *_: {"host": "a foreign series"})
    deferred = change.check(trial_follows=True)["deferred"]
    trial = Trial(server, tmp_path / "state")
    try:
        result = trial.run(
            verify_files=False, deferred_shards=deferred["shards"], deferred_policies=list(deferred["policies"])
        )
    finally:
        trial.call(state="absent")
    assert (result["served"]["differences"], result["served"]["probed_shards"]) == ([], 0)
    assert result["probes_passed"] == ([] if damage == "series" else [SHARD])
    if damage != "series":
        assert result["tags_passed"] == ([] if damage == "tags" else ["db/autogen"])


@tsi1
def test_the_tags_of_a_policy_are_queried_before_its_shards(change, monkeypatch):
    paths = []
    monkeypatch.setattr(Check, "shard", lambda _check, task: paths.append(task.path) or {})
    monkeypatch.setattr(Check, "policy", lambda _check, task: paths.append(task.path) or {})
    Check(change.params(workers=1, interval=0)).run()
    assert paths == ["db/autogen", SHARD]
