# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.connection import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.shard_space import read_spaces
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_shard_space, influxdb_shard_space_info
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy.server import (
    LONG_TERM,
    PASSWORD,
    SHARD,
    SHORT_TERM,
    Node,
    Running,
)


@pytest.fixture
def running():
    with Running(Node()) as found:
        found.node.spaces = [SHORT_TERM]
        yield found


def change(running, check_mode=False, **changes):
    options = {
        "state": "present",
        "database": ["test"],
        "name": "long_term",
        "regex": None,
        "retention_policy": None,
        "shard_duration": None,
        "replication_factor": None,
        "split": None,
        "force": False,
    }
    return influxdb_shard_space.change(running.params(**dict(options, **changes)), check_mode)


def failure(running, **changes):
    with pytest.raises(FleetError) as caught:
        change(running, **changes)
    return caught.value


def test_a_new_space_comes_first_and_has_the_servers_defaults(running):
    result = change(running, regex="/^[A-Z].*/", shard_duration="30d", force=True)
    assert running.node.spaces == [LONG_TERM, SHORT_TERM]
    [space] = result["spaces"]
    assert (result["changed"], result["before"]) == (True, [])
    assert result["diff"] == {"before": {}, "after": {"test": space}}
    assert space["shard_duration"] == "30d" and space["retention_policy"] == "inf"
    assert running.node.changes() == [("POST", "/cluster/shard_spaces/test")]


def test_check_mode_predicts_what_comes_and_sends_nothing(running):
    predicted = change(running, check_mode=True, regex="/^[A-Z].*/")
    assert running.node.changes() == []
    assert predicted == change(running, regex="/^[A-Z].*/")


@pytest.mark.parametrize(
    "changes",
    [{}, {"shard_duration": "168h"}, {"regex": ".*", "retention_policy": "inf"}, {"split": 1, "replication_factor": 1}],
)
def test_an_equivalent_space_is_unchanged(running, changes):
    result = change(running, name="short_term", **changes)
    assert result["changed"] is False and result["spaces"][0]["shard_duration"] == "7d"
    assert running.node.changes() == []


def test_a_change_keeps_what_is_not_given_and_sends_the_whole_space(running):
    result = change(running, name="short_term", retention_policy="30d")
    assert result["changed"] is True
    assert running.node.spaces == [dict(SHORT_TERM, retentionPolicy="30d")]
    assert running.node.changes() == [("POST", "/cluster/shard_spaces/test/short_term")]
    assert result["before"][0]["retention_policy"] == "inf" and result["spaces"][0]["retention_policy"] == "30d"


@pytest.mark.parametrize("version", ["0.8.0", "0.8.1"])
def test_a_version_that_cannot_change_a_space_is_reported(running, version):
    running.node.release = version
    error = failure(running, name="short_term", retention_policy="30d")
    assert error.facts["reason"] == "release" and "0.8.2" in str(error)
    assert change(running, regex="/^a/")["changed"] is True


def test_0_7_has_no_spaces(running):
    running.node.release = "0.7.3"
    assert failure(running, regex="/.*/").facts == {"reason": "release", "version": "0.7.3"}


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, "regex"),
        ({"regex": ""}, "regex"),
        ({"regex": "/[/"}, "regex"),
        ({"regex": "/a/", "shard_duration": "7"}, "duration"),
        ({"regex": "/a/", "shard_duration": "inf"}, "duration"),
        ({"regex": "/a/", "retention_policy": "x"}, "duration"),
        ({"regex": "/a/", "replication_factor": 2}, "replication-factor"),
        ({"regex": "/a/", "replication_factor": 0}, "replication-factor"),
        ({"regex": "/a/", "split": 0}, "split"),
        ({"regex": "/a/", "database": ["nosuchdb"]}, "database"),
        ({"regex": "/a/", "database": ["test", "nosuchdb"]}, "database"),
        ({"regex": "/a/", "database": ["a/b"]}, "name"),
        ({"regex": "/a/", "name": ""}, "name"),
    ],
)
def test_values_that_the_server_misreads_are_refused(running, changes, reason):
    for check_mode in (True, False):
        assert failure(running, check_mode=check_mode, **changes).facts["reason"] == reason
    assert running.node.changes() == []


def test_replication_factor_may_equal_the_server_count(running):
    running.node.servers = json.dumps([{"id": 1}, {"id": 2}])
    assert change(running, regex="/a/", replication_factor=2)["changed"] is True
    assert failure(running, name="other", regex="/a/", replication_factor=3).facts["reason"] == "replication-factor"


def test_a_follower_may_show_a_change_late(running, monkeypatch):
    key, pauses = ("GET", "/cluster/shard_spaces"), []

    def sleep(pause):
        pauses.append(pause)
        running.node.answers.pop(key, None)
        if len(pauses) < 3:
            running.node.answers[key] = (200, "[]")

    monkeypatch.setattr(time, "sleep", sleep)
    assert change(running, regex="/a/")["changed"] and len(pauses) == 3


def test_a_change_that_has_no_effect_is_reported(running, monkeypatch):
    monkeypatch.setattr(time, "sleep", lambda _pause: None)
    running.node.answers["POST", "/cluster/shard_spaces/test"] = (200, "")
    assert failure(running, regex="/a/").facts["reason"] == "no-effect"
    running.node.answers["DELETE", "/cluster/shard_spaces/test/short_term"] = (200, "")
    assert failure(running, state="absent", name="short_term").facts["reason"] == "no-effect"


def test_a_space_is_removed(running):
    predicted = change(running, check_mode=True, state="absent", name="short_term")
    assert running.node.changes() == []
    assert predicted == change(running, state="absent", name="short_term")
    assert (predicted["changed"], len(predicted["before"]), predicted["spaces"]) == (True, 1, [])
    assert running.node.spaces == []


@pytest.mark.parametrize("changes", [{}, {"name": "short_term", "database": ["other"]}, {"database": ["nosuchdb"]}])
def test_no_removal_is_sent_for_a_space_that_is_missing(running, changes):
    assert change(running, state="absent", force=True, **changes)["changed"] is False
    assert running.node.changes() == []


BOTH = ["test", "other"]


def test_many_databases_get_the_same_space_and_those_that_have_it_are_left_alone(running):
    predicted = change(running, check_mode=True, name="short_term", database=BOTH, regex="/.*/")
    assert running.node.changes() == []
    assert predicted == change(running, name="short_term", database=BOTH + ["other"], regex="/.*/")
    assert [(space["database"], space["name"]) for space in predicted["spaces"]] == [
        ("other", "short_term"),
        ("test", "short_term"),
    ]
    assert [space["database"] for space in predicted["before"]] == ["test"]
    assert running.node.changes() == [("POST", "/cluster/shard_spaces/other")]
    assert change(running, name="short_term", database=BOTH)["changed"] is False


def test_the_server_is_queried_as_often_for_many_databases_as_for_one(running):
    asked = []
    for databases in (["test"], BOTH):
        already = len(running.node.asked)
        change(running, check_mode=True, database=databases, regex="/^[A-Z].*/")
        asked.append(len(running.node.asked) - already)
    assert asked[0] == asked[1]


def test_a_space_of_many_databases_is_removed_where_it_is(running):
    running.node.shards = [dict(SHARD, spaceName="short_term")]
    error = failure(running, state="absent", name="short_term", database=BOTH)
    assert "short_term of test holds 1 shard" in str(error) and running.node.changes() == []
    assert change(running, state="absent", name="short_term", database=BOTH, force=True)["changed"] is True
    assert running.node.changes() == [("DELETE", "/cluster/shard_spaces/test/short_term")]


def test_data_is_destroyed_by_request_only(running):
    running.node.shards = [dict(SHARD, spaceName="short_term"), dict(SHARD, database="other", spaceName="short_term")]
    error = failure(running, state="absent", name="short_term")
    assert error.facts == {"reason": "data", "shards": 1} and running.node.changes() == []
    assert change(running, state="absent", name="short_term", force=True)["changed"] is True


def test_the_options_have_the_servers_names_too():
    options = influxdb_shard_space.OPTIONS
    aliases = {name: options[name]["aliases"] for name in ("retention_policy", "shard_duration", "replication_factor")}
    assert aliases == {
        "retention_policy": ["retentionPolicy"],
        "shard_duration": ["shardDuration"],
        "replication_factor": ["replicationFactor"],
    }
    assert influxdb_shard_space_info.OPTIONS["password"]["no_log"] is True


def test_spaces_and_findings_are_shown(running):
    running.node.spaces = [SHORT_TERM, LONG_TERM]
    result = read_spaces(connect(running.params()), None, None)
    assert [space["name"] for space in result["spaces"]] == ["short_term", "long_term"]
    assert [(one["kind"], one["database"]) for one in result["findings"]] == [
        ("no-catch-all", "other"),
        ("unreachable", "test"),
    ]
    assert result["changed"] is False and PASSWORD not in json.dumps(result)
    only = read_spaces(connect(running.params()), "other", None)
    assert (only["spaces"], len(only["findings"])) == ([], 1)


@pytest.mark.parametrize(
    ("database", "data_age", "reason"), [("nosuchdb", None, "database"), ("test", "old", "duration")]
)
def test_invalid_options_are_reported(running, database, data_age, reason):
    with pytest.raises(FleetError) as caught:
        read_spaces(connect(running.params()), database, data_age)
    assert caught.value.facts["reason"] == reason


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"regex": "/^[A-Z].*/"}, None),
        ({"regex": "/.*/"}, "no series ever goes to short_term"),
    ],
)
def test_a_space_that_harms_the_others_is_warned_of(running, check_mode, values, words):
    assert [words in text for text in change(running, check_mode, **values)["warnings"]] == ([True] if words else [])


@pytest.mark.parametrize("check_mode", [False, True])
def test_different_shard_durations_need_force(running, check_mode):
    values = {"regex": "/^[A-Z].*/", "shard_duration": "30d"}
    with pytest.raises(FleetError, match="misses whole shards"):
        change(running, check_mode, **values)
    assert change(running, check_mode, force=True, **values)["changed"]


@pytest.fixture
def with_data(running):
    running.node.spaces = [LONG_TERM, SHORT_TERM]
    running.node.shards = [SHARD, dict(SHARD, spaceName="short_term")]
    running.node.series = ["cpu", "Total"]
    return running


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"name": "short_trem", "regex": "/.*/"}, "points of Total, cpu,"),
        ({"name": "some", "regex": "/^(cpu|mem)/"}, "points of cpu,"),
        ({"regex": "/^[A-Zc]/"}, "points of cpu,"),
        ({"regex": "/^[A-S]/"}, "points of Total,"),
        ({"name": "short_term", "regex": "/^mem/"}, "points of cpu,"),
    ],
)
def test_hiding_points_needs_force(with_data, values, words):
    for check_mode in (True, False):
        error = failure(with_data, check_mode=check_mode, **values)
        assert error.facts["reason"] == "data" and words in str(error)
    assert with_data.node.changes() == []
    assert change(with_data, force=True, **values)["changed"]


@pytest.mark.parametrize(
    "values", [{"retention_policy": "200y"}, {"name": "new", "regex": "/^mem/"}, {"regex": "/^T/"}]
)
def test_a_change_that_keeps_every_point_needs_no_force(with_data, values):
    assert change(with_data, **values)["changed"]


def test_a_retention_policy_that_expires_shards_needs_force(with_data):
    for check_mode in (True, False):
        error = failure(with_data, check_mode=check_mode, retention_policy="1y")
        assert (error.facts["reason"], error.facts["shards"]) == ("data", 1)
    assert with_data.node.changes() == []
    assert "deletes 1 shard" in " ".join(change(with_data, retention_policy="1y", force=True)["warnings"])
    # The shard has expired already, although the server still lists it.
    assert change(with_data, retention_policy="2y")["changed"]


def test_check_mode_predicts_a_change_before_0_8_is_installed(running):
    running.node.release = "0.7.3"
    assert change(running, True, regex="/.*/")["changed"]
    assert failure(running, regex="/.*/").facts["reason"] == "release"
    for mistake in ({"database": ["metrcs"]}, {"retention_policy": "30"}, {"password": "wrong"}):
        with pytest.raises(FleetError):
            change(running, True, **mistake)
