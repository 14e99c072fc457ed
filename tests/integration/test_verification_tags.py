# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check of a tag index passes only with evidence from the server."""

import shutil
from collections import Counter

import pytest
from trial import Trial

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import sampling, serving, tag_index

POLICY = "db/autogen"
GAP = (
    f"""the tag index of {POLICY} (the condition "env"='a' selects no series, although the server has a matching one)"""
)


@pytest.fixture
def index():
    return "tsi1"


@pytest.fixture(autouse=True)
def database(server):
    server.query("CREATE DATABASE db")


@pytest.fixture
def tagged(server):
    server.write("db", ["bare v=1 1", "m,env=a,host=x v=1 1", "m,env=b,host=y v=1 1"])
    server.flush()


def silence(monkeypatch, statement):
    """Make the server return nothing for the queries that begin with a statement."""
    for name in ("query", "series"):
        original = getattr(Api, name)

        def respond(api, query, *others, original=original, **options):
            return [] if query.startswith(statement) else original(api, query, *others, **options)

        monkeypatch.setattr(Api, name, respond)


@pytest.mark.parametrize("statement", ["SHOW TAG KEYS", "SHOW TAG VALUES"])
def test_a_stored_tag_is_queried_although_the_server_does_not_list_it(tagged, change, monkeypatch, statement):
    silence(monkeypatch, statement)
    monkeypatch.setattr(tag_index, "_meets", lambda _series, tag_key, _pattern: tag_key != "host")
    [sentence] = change.check()["unserved"]
    assert """the condition "host"='x' selects""" in sentence


@pytest.mark.parametrize("is_flushed", [True, False])
def test_a_server_that_selects_nothing_is_a_gap_before_and_after(server, change, monkeypatch, is_flushed):
    server.write("db", "m,env=a v=1 1")
    if is_flushed:
        server.flush()
    silence(monkeypatch, "SHOW SERIES")
    checked = change.check()
    assert (checked["not_compared"], checked["baseline"]["series_files"]) == ([GAP], {})
    change.restart()
    assert change.verify()["skipped"] == [GAP]


@pytest.mark.parametrize("is_flushed", [True, False], ids=["in the same file", "in the WAL"])
def test_a_tag_is_found_behind_many_series_without_one(server, change, monkeypatch, is_flushed):
    server.write("db", [f"bare{number} v=1 1" for number in range(1100)])
    if not is_flushed:
        server.flush()
    server.write("db", "m,env=a v=1 1")
    if is_flushed:
        server.flush()
    silence(monkeypatch, "SHOW SERIES")
    assert change.check()["not_compared"] == [GAP]


def test_a_series_with_an_overwritten_point_is_a_control(server, change, monkeypatch):
    server.write("db", "m,env=a v=1 1")
    server.flush()
    server.write("db", "m,env=a v=2 1")
    silence(monkeypatch, "SHOW SERIES")
    assert change.check()["not_compared"] == [GAP]


@pytest.mark.parametrize("error", ["max-select-series limit exceeded: (2/1)", "engine is closed"])
def test_an_error_that_keeps_the_control_unknown_is_a_gap(tagged, change, monkeypatch, error):
    def fail(*_arguments):
        raise QueryFailed(error)

    silence(monkeypatch, "SHOW SERIES")
    monkeypatch.setattr(serving.ShardQueries, "_rows", fail)
    assert f"the tag index of {POLICY} ({error})" in change.check()["not_compared"]


def test_another_failure_of_the_shard_does_not_excuse_the_gap(tagged, server, change, monkeypatch):
    [shard] = server.data_dir.glob(f"{POLICY}/*")
    (shard / "000000099-000000001.tsm.bad").touch()
    server.write("db", "host,name=My\\ PC v=1 1")
    server.flush()
    silence(monkeypatch, "SHOW SERIES")
    checked = change.check()
    assert checked["unserved"] and "'My PC' selects no series" in checked["not_compared"][0]


@pytest.mark.parametrize("probed", [f"{POLICY}/1", f"{POLICY}/2"], ids=["with a tag", "without"])
def test_a_trial_server_that_selects_nothing_does_not_pass(tagged, server, change, monkeypatch, tmp_path, probed):
    server.write("db", "bare v=1 1500000000000000000")
    server.flush()
    monkeypatch.setattr(sampling, "SMALL_INDEX", 0)
    deferred = change.check(trial_follows=True)["deferred"]
    policies = list(deferred["policies"])
    silence(monkeypatch, "SHOW SERIES")
    trial = Trial(server, tmp_path / "state")
    try:
        result = trial.run(verify_files=False, deferred_shards=[probed], deferred_policies=policies)
    finally:
        trial.call(state="absent")
    assert (policies, result["problem"], result["tags_passed"]) == ([POLICY], "", [])
    assert result["probes_passed"] == [probed]


@pytest.mark.parametrize("is_flushed", [True, False])
@pytest.mark.parametrize(
    "lines",
    [
        ["m v=1 1"],
        ["m,_name=cpu v=1 1", "cpu v=1 1"],
        ["bare v=1 1", *(f"m,_name={letter} v=1 1" for letter in "abcdefghijk")],
        ["m,a\\ b=c\\,d v=1 1"],
        ["m,path=C:\\dir v=1 1"],
        ["m,city=Zürich v=1 1"],
        ["m,v=it's v=1 1"],
    ],
    ids=["no tags", "_name of a measurement", "many _name", "escapes", "backslash", "not ASCII", "named as a field"],
)
def test_series_without_a_usual_tag_are_no_gap(server, change, lines, is_flushed):
    server.write("db", [*lines, "gone,env=a v=1 1"])
    if is_flushed:
        server.flush()
    server.query("DROP SERIES FROM gone", "db")
    checked = change.check()
    assert (checked["not_compared"], checked["unserved"]) == ([], [])


def test_an_index_that_was_lost_before_the_change_is_no_gap_as_well(tagged, server, change):
    server.stop()
    for partition in server.data_dir.glob(f"{POLICY}/*/index/*"):
        shutil.rmtree(partition)
    server.start()
    checked = change.check()
    assert checked["unserved"] and checked["not_compared"] == []
    change.restart()
    record = change.verify()
    assert record["differences"] == []
    assert not any("tag index" in gap for gap in record["skipped"])


def test_measurements_of_one_series_share_a_statement_for_each_type(server, change, monkeypatch):
    values = ["1.5", "2i", '"on"', "true"]
    server.write("db", [f"m{number},item=m{number} value={values[number % 4]} {number}" for number in range(100)])
    server.flush()
    statements, rows = [], serving.ShardQueries._rows
    monkeypatch.setattr(serving.ShardQueries, "_rows", lambda shard, sent: statements.extend(sent) or rows(shard, sent))
    assert change.check()["unserved"] == []
    assert len(statements) == len(values) + 1  # one is for the end of the file


@pytest.mark.parametrize("is_large", [False, True])
def test_a_tag_with_many_values_is_sampled_only_in_a_large_policy(server, change, monkeypatch, is_large):
    server.write("db", [f"m,env=e{host % 20},host=h{host} v=1 1" for host in range(300)])
    server.flush()
    if is_large:
        monkeypatch.setattr(tag_index, "SMALL_POLICY", 1000)
    judged = set()
    monkeypatch.setattr(tag_index, "_meets", lambda series, tag_key, _pattern: not judged.add((tag_key, series)))
    change.check(workers=1)
    series_by_tag = Counter(tag_key for tag_key, _series in judged)
    assert series_by_tag == {"env": 300, "host": tag_index.NAMED_VALUES if is_large else 300}
    change.restart()
    assert any("only a sample was checked" in note for note in change.verify()["notes"]) == is_large


def test_a_tag_with_one_value_in_each_of_many_measurements_takes_few_queries(server, change, monkeypatch):
    """Each query visits every measurement, so the queries by name would take four times as long."""
    server.write("db", [f"m{item},item=i{item} v=1 1" for item in range(300)])
    server.flush()
    monkeypatch.setattr(tag_index, "SMALL_POLICY", 1000)
    queried = []
    monkeypatch.setattr(tag_index, "_foreign_series", lambda *arguments: queried.append(arguments[-1]))
    change.check(workers=1)
    assert 1 < len(queried) <= tag_index.GROUPS
