# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import tarfile
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy import leveldb, old_points
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.client import Client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.connection import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.migration import Migration, go_duration
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.storage import Storage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_migrated_shards
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_legacy_info, influxdb_migrate_data
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy import data_directory as real
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.legacy.server import (
    PASSWORD,
    SHARD,
    SHORT_TERM,
    Node,
    Running,
)

RUNS = (403, "{}")
STARTS = (202, "")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("100ms", "100ms"),
        ("0s", "0s"),
        ("0", "0"),
        ("1m30s", "1m30s"),
        ("1.5h", "1.5h"),
        ("500us", "500us"),
        ("7ns", "7ns"),
        ("500u", "500us"),
        ("1u5ms", "1us5ms"),
        (u"5\u00b5s", "5us"),
        (u"5\u03bcs", "5us"),
        (u"1s", "1s"),
    ],
)
def test_pause_is_a_go_duration(text, expected):
    assert go_duration(text) == expected


@pytest.mark.parametrize("text", ["", "banana", "100", "1d", "-1s", "1 s", "ms", "1uu", "1s\n2s"])
def test_other_pauses_are_refused(text):
    with pytest.raises(FleetError) as caught:
        go_duration(text)
    assert caught.value.facts["reason"] == "pause" and "ns, us, ms, s, m and h" in str(caught.value)


class Setting(object):
    """A server, its directories, and a clock that only sleeping moves; each sleep does one of the steps."""

    def __init__(self, running, folders):
        self.running, self.node, self.folders = running, running.node, folders
        self.now = 1000.0
        self.steps = []
        self.node.on_migrate = self.begin

    def begin(self):
        """A request that starts a migration shows in the log; one that meets one does not."""
        if not self.node.migrating or self.node.migrating[0] == STARTS:
            self.folders.log([real.BEGUN])

    def sleep(self, seconds):
        self.now += seconds
        if self.steps:
            self.steps.pop(0)()

    def params(self, **changes):
        options = {
            "data_dir": self.folders.path,
            "log_file": self.folders.log_file,
            "pause": "100ms",
            "start": True,
            "limit": 100,
            "interval": 1.0,
            "databases": [],
        }
        return self.running.params(**dict(options, **changes))

    def migration(self, **changes):
        params = self.params(**changes)
        return Migration(connect(params), params, lambda: self.now, self.sleep)

    def ensure(self, limit=100, check_mode=False, **changes):
        return self.migration(**changes).ensure(limit, check_mode)

    def failure(self, **changes):
        with pytest.raises(FleetError) as caught:
            self.ensure(**changes)
        return caught.value


@pytest.fixture
def setting(tmp_path):
    with Running(Node()) as running:
        yield Setting(running, real.Folders(tmp_path))


def test_a_migration_is_started_and_waited_for(setting):
    migrate = setting.folders.migrate
    setting.steps = [lambda: migrate("00003"), lambda: migrate("00002"), lambda: migrate("00001")]
    result = setting.ensure(pause="500u")
    assert (result["changed"], result["started"], result["seconds"]) == (True, True, 3.0)
    assert result["progress"] == {
        "shards_total": 3,
        "shards_done": 3,
        "bytes_total": 300,
        "bytes_before": 0,
        "bytes_done": 300,
        "bytes_per_second": 100,
        "seconds_left": 0,
        "shard": None,
    }
    # The second request asks whether it still runs.
    assert setting.node.pauses == ["500us", "500us"]


def test_all_marked_is_not_the_end_while_the_server_says_that_it_runs(setting):
    setting.node.migrating = [STARTS, RUNS, RUNS, STARTS]
    setting.steps = [lambda: setting.folders.migrate("00003", "00002", "00001")]
    assert setting.ensure()["seconds"] == 3.0
    assert len(setting.node.pauses) == 4


def test_a_running_migration_is_joined(setting):
    setting.folders.log([real.BEGUN])
    setting.folders.migrate("00003")
    setting.folders.log([real.migrating("00002")])
    setting.node.migrating = [RUNS, STARTS]
    setting.steps = [lambda: setting.folders.migrate("00002", "00001")]
    result = setting.ensure()
    assert (result["changed"], result["started"]) == (True, False)


def test_a_joined_migration_that_leaves_shards_out_is_reported(setting):
    setting.folders.log([real.BEGUN, real.migrating("00003"), real.NOT_OPENED])
    setting.node.migrating = [RUNS]
    setting.steps = [lambda: setting.folders.migrate("00002", "00001")]
    assert setting.failure().facts["unmarked"] == ["00003"]


def test_an_interrupted_migration_is_resumed(setting):
    setting.folders.log([real.BEGUN])
    setting.folders.migrate("00003")
    setting.folders.log([real.migrating("00002"), real.WRITE_FAILED, real.STARTED])
    setting.steps = [
        lambda: setting.folders.log([real.skipped("00003")]),
        lambda: setting.folders.migrate("00002", "00001"),
    ]
    result = setting.ensure()
    assert (result["changed"], result["started"], result["progress"]["shards_done"]) == (True, True, 3)


def prove(setting, *shards):
    setting.folders.log([real.BEGUN])
    setting.folders.migrate(*shards)


def test_a_verified_migration_is_unchanged(setting):
    prove(setting, "00003", "00002", "00001")
    result = setting.ensure()
    assert (result["changed"], result["started"]) == (False, None)
    assert setting.node.changes() == []


def test_nothing_to_migrate_needs_no_log(setting, tmp_path):
    setting.folders = real.Folders(tmp_path / "new", shards=())
    assert setting.ensure(log_file=str(tmp_path / "none"))["changed"] is False
    assert setting.node.changes() == []


def test_check_mode_predicts_and_starts_nothing(setting):
    prove(setting, "00003")
    result = setting.ensure(check_mode=True)
    assert (result["changed"], result["started"], result["progress"]["shards_done"]) == (True, None, 1)
    prove(setting, "00002", "00001")
    assert setting.ensure(check_mode=True)["changed"] is False
    assert setting.node.changes() == []


@pytest.mark.parametrize("version", ["0.7.3", "0.8.4", "0.8.8", "0.8.0rc5", "1.4.3"])
def test_other_versions_do_not_migrate(setting, version):
    setting.node.release = version
    error = setting.failure()
    assert (error.facts["reason"], error.facts["version"]) == ("release", version) and "0.8.3" in str(error)


def test_a_whole_playbook_passes_check_mode_before_and_is_unchanged_after(setting):
    setting.node.release = "0.7.3"
    assert setting.ensure(check_mode=True)["changed"]
    for shard in ("00001", "00002", "00003"):
        prove(setting, shard)
    setting.node.release = "0.8.8"
    assert (setting.ensure()["changed"], setting.node.changes()) == (False, [])


@pytest.mark.parametrize("mistake", [{"password": "wrong"}, {"databases": ["tset"]}])
def test_check_mode_finds_a_typing_error_while_0_7_runs(setting, mistake):
    setting.node.release = "0.7.3"
    assert setting.failure(check_mode=True, **mistake).facts["reason"] in ("credentials", "raft-missing")


def test_force_warns_of_a_limited_retention(setting):
    space = {"database": "test", "name": "week", "regex": "/.*/", "retentionPolicy": "7d"}
    setting.node.spaces = [space, dict(space, name="all", retentionPolicy="inf")]
    assert [text.partition(":")[0] for text in setting.ensure(check_mode=True, force=True)["warnings"]] == [
        "The shard space week of test keeps data for 7d"
    ]


@pytest.mark.parametrize("option", ["data_dir", "log_file", "databases"])
def test_a_typing_error_gets_no_destructive_advice(setting, tmp_path, option):
    prove(setting, "00003")
    remedy = str(
        setting.failure(**{option: ["tset"] if option == "databases" else str(tmp_path / "db" / "x")})
    ).partition("What to do")[2]
    assert option in remedy and "MIGRATED" not in remedy and "restore" not in remedy
    assert setting.node.changes() == []


def test_a_server_that_knows_no_database_has_lost_its_raft_directory(setting):
    setting.node.databases = []
    error = setting.failure()
    assert error.facts["reason"] == "raft-missing" and "no database" in str(error)
    assert setting.node.changes() == []


def test_a_server_that_lacks_a_database_of_0_7_is_reported(setting):
    error = setting.failure(databases=["test", "lost"])
    assert error.facts["reason"] == "raft-missing" and "is missing lost" in str(error)
    assert setting.ensure(databases=["other", "test"], check_mode=True)["changed"] is True


def test_markers_that_were_set_without_any_database_prove_nothing(setting):
    setting.folders.log([real.BEGUN] + [real.migrating(shard) for shard in ("00003", "00002", "00001")])
    setting.folders.mark("00003", "00002", "00001")
    error = setting.failure()
    assert error.facts["reason"] == "raft-missing" and "00001, 00002, 00003" in str(error)


def test_markers_without_a_log_prove_nothing(setting):
    setting.folders.mark("00003", "00002", "00001")
    error = setting.failure()
    assert error.facts["reason"] == "log-missing" and "00001" in str(error)


@pytest.mark.parametrize("lines", [None, [real.WARNING]])
def test_migration_needs_a_usable_log(setting, tmp_path, lines):
    (tmp_path / "log.txt").unlink()
    if lines:
        setting.folders.log(lines)
    assert setting.failure().facts["reason"] == "log-missing"
    assert setting.node.changes() == []


def test_errors_in_the_log_are_no_success(setting):
    def work():
        setting.folders.log([real.migrating("00003"), real.database("test"), real.WRITE_FAILED, real.done("test")])
        setting.folders.mark("00003")
        setting.folders.migrate("00002", "00001")

    setting.steps = [work]
    error = setting.failure()
    assert error.facts["reason"] == "log-errors" and error.facts["lines"] == [real.WRITE_FAILED]
    assert "of 00003" in str(error) and "disk is full" in str(error) and "remove the MIGRATED files" in str(error)
    assert error.facts["changed"] is True
    # They do not go away by themselves, and do when the shard is migrated anew.
    assert setting.failure().facts["reason"] == "log-errors"
    setting.folders.log([real.BEGUN])
    setting.folders.migrate("00003")
    assert setting.ensure()["changed"] is False


def test_shards_that_were_left_out_are_reported(setting):
    def work():
        setting.folders.migrate("00003")
        setting.folders.log([real.migrating("00002"), real.NOT_OPENED])
        setting.folders.migrate("00001")

    setting.steps = [work]
    error = setting.failure()
    assert (error.facts["reason"], error.facts["unmarked"]) == ("unmarked", ["00002"])
    assert error.facts["lines"] == [real.NOT_OPENED] and "Corruption" in str(error)
    assert error.facts["progress"]["shards_done"] == 2
    # The second attempt is not judged by the first.
    setting.steps = [lambda: setting.folders.log([real.skipped("00003")]), lambda: setting.folders.migrate("00002")]
    assert setting.ensure()["changed"] is True


def test_a_marker_with_other_content_is_invalid(setting):
    setting.folders.mark("00001", content=b"")

    def work():
        setting.folders.migrate("00003", "00002")
        setting.folders.log([real.skipped("00001")])

    setting.steps = [work]
    error = setting.failure()
    assert (error.facts["reason"], error.facts["unmarked"]) == ("unmarked", ["00001"])


def test_a_directory_that_cannot_be_read_is_reported(setting):
    setting.steps = [lambda: setting.folders.log([real.NO_FOLDER])]
    error = setting.failure()
    assert error.facts["reason"] == "unmarked" and "no such file" in str(error)


@pytest.mark.parametrize("answer", [STARTS, RUNS])
def test_a_start_that_the_log_does_not_show_is_reported(setting, answer):
    setting.node.migrating = [answer]
    setting.node.on_migrate = None
    error = setting.failure()
    assert error.facts["reason"] == "not-started" and setting.now == 1011.0


def test_a_server_that_was_started_again_is_reported_at_once(setting):
    setting.steps = [lambda: setting.folders.migrate("00003"), lambda: setting.folders.log([real.STARTED])]
    error = setting.failure()
    assert error.facts["reason"] == "interrupted" and "1 of 3" in str(error) and setting.now == 1002.0


def test_a_server_that_died_is_reported_at_once(setting):
    setting.steps = [lambda: setattr(setting.node, "release", "")]
    error = setting.failure()
    assert error.facts["reason"] == "server" and setting.now == 1001.0
    assert error.facts["changed"] is True and error.facts["progress"]["shards_done"] == 0


def test_the_limit_leaves_the_migration_running(setting):
    setting.steps = [lambda: setting.folders.migrate("00003"), lambda: setting.folders.log([real.migrating("00002")])]
    error = setting.failure(limit=4)
    assert error.facts["reason"] == "limit" and "1 of 3" in str(error) and setting.now == 1004.0
    assert (error.facts["changed"], error.facts["started"]) == (True, True)
    assert error.facts["progress"] == {
        "shards_total": 3,
        "shards_done": 1,
        "bytes_total": 300,
        "bytes_before": 0,
        "bytes_done": 100,
        "bytes_per_second": 25,
        "seconds_left": 8,
        "shard": "00002",
    }


def test_waiting_respects_the_limit(setting):
    assert setting.failure(limit=2.5).facts["reason"] == "limit" and setting.now == 1002.5


def test_limit_zero_starts_and_polls_once(setting):
    error = setting.failure(limit=0)
    assert error.facts["reason"] == "limit" and error.facts["progress"]["seconds_left"] is None
    assert setting.now == 1000.0 and len(setting.node.pauses) == 1


def test_waiting_can_span_several_calls(setting):
    migration = setting.migration()
    migration.start()
    for _attempt in range(2):
        with pytest.raises(FleetError, match="0 of 3"):
            migration.wait(2)
    setting.folders.migrate("00003", "00002", "00001")
    migration.wait(2)
    assert migration.progress()["shards_done"] == 3


def test_a_migration_that_must_not_be_started_is_waited_for(setting):
    setting.folders.log([real.BEGUN, real.migrating("00003")])
    setting.steps = [lambda: setting.folders.migrate("00003", "00002", "00001")]
    setting.node.migrating = [RUNS, STARTS]
    result = setting.ensure(start=False)
    assert (result["changed"], result["started"], result["seconds"]) == (True, False, 2.0)
    # Both requests ask whether it still runs, with all shards marked.
    assert len(setting.node.pauses) == 2


@pytest.mark.parametrize("lines", [[], [real.BEGUN, real.STARTED]], ids=["never begun", "server started again"])
def test_start_false_starts_nothing(setting, lines):
    setting.folders.log(lines)
    error = setting.failure(start=False)
    assert error.facts["reason"] == "interrupted" and "0 of 3" in str(error)
    assert setting.node.changes() == [] and setting.now == 1000.0


def test_start_false_does_not_restart_an_incomplete_migration(setting):
    setting.folders.log([real.BEGUN, real.migrating("00003"), real.NOT_OPENED])
    setting.folders.migrate("00002", "00001")
    assert setting.failure(start=False).facts["unmarked"] == ["00003"]
    assert setting.node.changes() == []


def test_errors_are_reported_after_the_migration_finishes(setting):
    setting.folders.log(
        [real.BEGUN, real.migrating("00003"), real.database("test"), real.WRITE_FAILED, real.done("test")]
    )
    setting.folders.mark("00003")
    assert setting.failure(start=False, limit=3).facts["reason"] == "limit"
    setting.folders.migrate("00002", "00001")
    assert setting.failure(start=False).facts["reason"] == "log-errors"


def put_away(setting, number, age=0):
    """As the server does at midnight."""
    path = "{0}.{1:03d}".format(setting.folders.log_file, number)
    os.rename(setting.folders.log_file, path)
    if age:
        os.utime(path, (time.time() - age, time.time() - age))
    setting.folders.log([])


def test_the_log_of_yesterday_counts_too(setting):
    setting.folders.log([real.BEGUN])
    setting.folders.migrate("00003")
    put_away(setting, 2, 7200)
    setting.folders.log([real.migrating("00002"), real.database("test")])
    put_away(setting, 1, 3600)
    setting.folders.log([real.done("test")])
    setting.folders.mark("00002")
    setting.steps = [lambda: setting.folders.migrate("00001")]
    assert setting.ensure(start=False)["progress"]["shards_done"] == 3


def test_the_log_may_rotate_while_waiting(setting):
    def midnight():
        setting.folders.log([real.done("test"), real.migrating("00002"), real.database("test")])
        put_away(setting, 1)
        setting.folders.log([real.done("test")])
        setting.folders.mark("00003", "00002")
        setting.folders.log([real.OTHER_ERROR] * 20)

    setting.folders.log([real.BEGUN, real.migrating("00003"), real.database("test")])
    setting.steps = [midnight, lambda: setting.folders.migrate("00001")]
    error = setting.failure(start=False)
    assert error.facts["reason"] == "log-errors" and error.facts["lines"] == [real.OTHER_ERROR] * 20


def test_the_module_hides_the_password(setting):
    prove(setting, "00003", "00002", "00001")
    result = influxdb_migrate_data.migrate(setting.params(), False)
    assert result["changed"] is False and PASSWORD not in json.dumps(result)
    assert influxdb_migrate_data.OPTIONS["password"]["no_log"] is True
    assert influxdb_migrate_data.OPTIONS["data_dir"]["default"] == "/opt/influxdb/shared/data"


def test_series_that_would_be_left_behind_are_refused_or_skipped(setting, tmp_path):
    with tarfile.open(os.path.join(real.FIXTURES, "shard-0.7.3.tar.gz")) as archive:
        archive.extractall(str(tmp_path / "db" / "shard_db"))
    setting.node.databases = ["metrics"]
    assert "a~b (database metrics)" in str(setting.failure()) and setting.node.changes() == []
    setting.folders.log([real.BEGUN])
    setting.folders.migrate("00003", "00002")
    setting.folders.mark("00001")

    def log(*problems):
        lines = [real.WRITE_FAILED.replace("Writing Series data: disk is full", problem) for problem in problems]
        setting.folders.log([real.migrating("00001"), real.database("test")] + lines + [real.done("test")])

    log(
        'Problem migrating series say "hi"',
        "Error looking up fields for wincpu: Coulnd't look up columns for series: wincpu",
    )
    assert not setting.ensure(skip_unmigratable=True)["changed"]
    log("Error looking up fields for cpu: Coulnd't look up columns for series: cpu")
    assert "fields for cpu" in str(setting.failure(skip_unmigratable=True))


def test_a_verified_migration_outlasts_the_log_but_not_a_new_marker(setting):
    setting.steps = [lambda: setting.folders.migrate("00003", "00002", "00001")]
    assert setting.ensure()["changed"]
    os.remove(setting.folders.log_file)
    setting.folders.log([real.STARTED])
    assert not setting.ensure()["changed"]
    os.utime(os.path.join(setting.folders.path, "db", "shard_db", "00002", "MIGRATED"), (1, 1))
    assert setting.failure().facts["reason"] == "log-missing"


def test_the_migration_ends_when_its_points_are_written(setting, monkeypatch):
    answers = [False, False, True]
    monkeypatch.setattr(Client, "is_in_sync", lambda _self: answers.pop(0))
    setting.steps = [lambda: setting.folders.migrate("00003", "00002", "00001")] + [lambda: None] * 2
    assert (setting.ensure()["changed"], answers) == (True, [])


def test_a_migration_that_ends_between_two_polls_is_recorded(setting):
    prove(setting, "00003", "00002", "00001")
    setting.ensure(start=False)
    assert Storage(setting.folders.path).is_verified()


def test_a_delegated_task_is_told_where_to_run(setting, tmp_path):
    elsewhere = str(tmp_path / "none")
    params = setting.params(data_dir=elsewhere, gather=["storage"], state="present")
    [of_info] = influxdb_legacy_info.execute(params, False)["warnings"]
    [of_shards] = influxdb_migrated_shards.execute(params, False)["warnings"]
    setting.node.release = ""  # the delegate has no server either
    assert str(setting.failure(data_dir=elsewhere)) == of_info == of_shards
    assert "on the server's host" in of_info


def test_only_shards_that_were_not_begun_need_disk_space(setting, monkeypatch):
    monkeypatch.setattr(Storage, "free_bytes", lambda _self: 300)
    assert (setting.failure().facts["reason"], setting.node.changes()) == ("disk-space", [])
    assert setting.ensure(check_mode=True, force=True)["changed"]
    setting.folders.log([real.BEGUN, real.migrating("00003"), real.STARTED])
    assert setting.ensure(check_mode=True)["changed"]


WRITTEN = 1400112000
"""The time of the first points in the recorded shard."""
DAY = 86400


@pytest.fixture
def recorded(setting, tmp_path):
    """The database app has the series events in a real shard, 100 days after its first point."""
    with tarfile.open(os.path.join(real.FIXTURES, "shard-0.7.3.tar.gz")) as archive:
        archive.extractall(str(tmp_path / "db" / "shard_db"))
    setting.node.databases = ["app"]
    setting.now = WRITTEN + 100 * DAY
    setting.steps = [lambda: setting.folders.migrate("00003", "00002", "00001")]
    return setting


def space(regex, retention="inf", **fields):
    return dict(dict(SHORT_TERM, database="app", name=regex, regex=regex, retentionPolicy=retention), **fields)


def shard_in(name):
    return dict(SHARD, database="app", spaceName=name, startTime=WRITTEN, endTime=WRITTEN + 7 * DAY)


@pytest.mark.parametrize(
    ("spaces", "shards"),
    [
        ([space("/.*/", "90d")], []),
        ([space("/^EV/i", "90d"), space("/.*/")], []),
        ([space("/[[:alpha:]]/", "90d"), space("/.*/")], []),
        ([space("/^cpu/")], [shard_in("/^cpu/")]),
        ([space("/^cpu/", name="default")], []),
    ],
)
def test_spaces_that_would_lose_points_need_force(recorded, spaces, shards):
    recorded.node.spaces = spaces
    recorded.node.shards = shards
    for check_mode in (True, False):
        assert recorded.failure(check_mode=check_mode).facts["reason"] == "shard-spaces"
    assert recorded.node.changes() == []
    assert recorded.ensure(force=True)["changed"]
    assert not recorded.ensure()["changed"]


@pytest.mark.parametrize(
    "spaces",
    [
        [],
        [space("/.*/", "95d")],  # the point is older, but not the end of its shard
        [space("/^cpu/", "1d"), space("/.*/")],
        [space("/^ev/"), space("/.*/", "1d")],
        [space("/^[[:upper:]]/", "7d"), space("/.*/")],
        [space(r"/\p{Lu}/"), space("/.*/")],
    ],
)
def test_spaces_that_keep_every_point_are_accepted(recorded, spaces):
    recorded.node.spaces = spaces
    assert recorded.ensure(check_mode=True)["warnings"] == []


def answer_queries(monkeypatch, names, answer):
    """Let the server list names, and return a point of the series in answer(statement). Return the statements."""
    statements = []

    def query(_client, _database, statement):
        statements.append(statement)
        if statement.startswith("list series"):
            return [{"columns": ["name"], "points": [[name] for name in names]}]
        return [{"name": name, "points": [[1]]} for name in answer(statement)]

    monkeypatch.setattr(Client, "query", query)
    return statements


def migrated_on(setting, day, *shards):
    prove(setting, *shards)
    moment = WRITTEN + day * DAY
    for shard in shards:
        os.utime(os.path.join(setting.folders.path, "db/shard_db", shard, "MIGRATED"), (moment, moment))


def test_a_space_that_appears_during_the_migration_fails_it_until_the_points_are_back(recorded, monkeypatch):
    node = recorded.node
    node.spaces = [space("/^ev/")]
    node.shards = [shard_in("/^ev/")]
    recorded.steps.insert(0, lambda: node.spaces.insert(0, space("/.*/")))
    assert "migrated shards 00001 " in str(recorded.failure())
    node.shards.append(shard_in("/.*/"))
    answer_queries(monkeypatch, ["events"], lambda _statement: [])
    assert recorded.failure().facts["reason"] == "shard-spaces"
    answer_queries(monkeypatch, ["events"], lambda _statement: ["events"])
    assert not recorded.ensure()["changed"]


def test_points_behind_a_narrower_space_are_told_from_deleted_ones(recorded, monkeypatch):
    migrated_on(recorded, 99, "00003", "00002", "00001")
    recorded.node.spaces = [space("/^ev/"), space("/.*/")]
    recorded.node.shards = [shard_in("/^ev/"), shard_in("/.*/")]
    answer_queries(monkeypatch, ["cpu", "events"], lambda statement: ["events"] if "cpu" in statement else [])
    assert "Points of events" in str(recorded.failure())
    for names in ([], ["cpu", "events"]):
        answer_queries(monkeypatch, names, lambda statement: ["cpu"] if "cpu" in statement else [])
        assert recorded.ensure()["warnings"] == []
    recorded.node.spaces[0]["shardDuration"] = "1h"
    assert "Unless a client deleted" in str(recorded.failure())


def test_few_of_many_series_are_queried(recorded, monkeypatch):
    migrated_on(recorded, 99, "00003", "00002", "00001")
    recorded.node.databases = ["metrics"]
    recorded.node.spaces = [space(regex, database="metrics") for regex in ("/.+/", "/.*/")]
    recorded.node.shards = [dict(shard_in(name), database="metrics") for name in ("/.+/", "/.*/")]
    statements = answer_queries(monkeypatch, [], lambda _statement: [])
    recorded.ensure()
    assert len(statements) == 6


def test_points_that_aged_out_after_their_migration_are_no_loss(recorded):
    migrated_on(recorded, 1, "00001")
    recorded.node.spaces = [space("/.*/", "30d")]
    assert recorded.ensure(check_mode=True)["warnings"] == []


def test_each_shard_is_judged_at_the_time_of_its_own_migration(recorded):
    migrated_on(recorded, 1, "00003", "00002")
    recorded.node.spaces = [space("/.*/", "30d")]
    assert (recorded.failure().facts["reason"], recorded.node.changes()) == ("shard-spaces", [])
    migrated_on(recorded, 100, "00001")
    assert recorded.failure(start=False).facts["reason"] == "shard-spaces"


@pytest.mark.parametrize("start", [True, False])
def test_a_retention_that_was_shortened_later_only_warns(recorded, start):
    migrated_on(recorded, 70, "00003", "00002", "00001")
    recorded.node.spaces = [space("/.*/", "7d")]
    result = recorded.ensure(start=start)
    assert not result["changed"] and "deletes old points of events" in result["warnings"][0]


def test_a_loss_that_force_has_accepted_stays_accepted(recorded):
    migrated_on(recorded, 70, "00003", "00002", "00001")
    recorded.node.spaces = [space("/.*/")]
    recorded.ensure(force=True, check_mode=True)
    assert recorded.failure().facts["reason"] == "shard-spaces"
    recorded.ensure(force=True)
    assert not recorded.ensure()["changed"]


def test_spaces_without_a_catch_all_are_warned_of(recorded):
    recorded.node.spaces = [space("/^ev/")]
    recorded.node.shards = [shard_in("/^ev/")]
    for check_mode in (True, False):
        [warning] = recorded.ensure(check_mode=check_mode)["warnings"]
        assert "No shard space of app is for /.*/" in warning


@pytest.mark.parametrize("spaces", [[space(r"/\pL/", "7d"), space("/.*/")], [space(r"/\pL/")]])
def test_a_deciding_expression_that_only_go_reads_is_named(recorded, spaces):
    recorded.node.spaces = spaces
    assert r"/\pL/ cannot be evaluated" in str(recorded.failure())


def test_a_slow_scan_reads_each_shard_once_and_uses_up_no_limit(recorded, monkeypatch):
    read = leveldb.read
    parsed = []

    def slow_read(directory, function, logged=b""):
        recorded.now += 3600
        if not logged and not recorded.node.changes():
            parsed.append(directory)
        return read(directory, function, logged)

    monkeypatch.setattr(leveldb, "read", slow_read)
    recorded.node.spaces = [space("/.*/")]
    recorded.node.shards = [shard_in("/.*/")]
    assert recorded.ensure(limit=5)["changed"]
    assert len(parsed) == 3


def test_a_sample_of_old_points_rules_out_future_ones(recorded, monkeypatch):
    between = leveldb.Reader.between
    lookups = []

    def counted(reader, *keys):
        lookups.append(keys)
        return between(reader, *keys)

    monkeypatch.setattr(leveldb.Reader, "between", counted)
    monkeypatch.setattr(old_points, "SAMPLE", 2)
    monkeypatch.setattr(Migration, "_unmigratable", lambda _self, _shards: [])
    recorded.node.databases = ["metrics"]
    recorded.now = WRITTEN + 400 * DAY
    recorded.ensure(check_mode=True)
    assert len(lookups) < 20


def test_a_shard_of_many_years_is_searched_although_its_first_series_has_ended(tmpdir, monkeypatch):
    entries = []
    for name, moment in ((b"ended", WRITTEN), (b"later", WRITTEN + 900 * DAY)):
        stored = old_points.TIME.pack(old_points.EPOCH + moment * old_points.SECOND)
        entries.append(leveldb.Entry(old_points.COLUMN_PREFIX + b"app~" + name + b"~value", 0, name))
        entries.append(leveldb.Entry(name + stored, 0, b"1"))
    tmpdir.ensure("000001.log")
    monkeypatch.setattr(leveldb, "_log_entries", lambda _stream, _logged: entries)
    points = old_points.read_points({"path": str(tmpdir)}, ["app"], None, WRITTEN + 800 * DAY)
    assert points.future == {("app", "later")}


def test_future_points_are_refused_or_skipped(recorded):
    recorded.now = WRITTEN - DAY
    assert (recorded.failure().facts["reason"], recorded.node.changes()) == ("future-points", [])
    assert recorded.ensure(skip_unmigratable=True)["changed"]


def test_every_series_of_an_expiring_space_is_read(recorded):
    recorded.node.databases = ["metrics"]
    recorded.node.spaces = [space("/.*/", "1d", database="metrics")]
    assert " and 142 more." in str(recorded.failure(skip_unmigratable=True))
