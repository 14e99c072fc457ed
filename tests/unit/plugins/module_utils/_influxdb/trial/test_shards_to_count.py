# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A shard goes uncounted only with evidence that the live server serves what its files hold."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.timestamps import BILLION, format_time
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import shards_to_count
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

SHARD = "db/autogen/1"
ANSWERS = {"files": {"1": 4}, "started": [format_time(int(time.time() + 86400) * BILLION)]}
CACHES = {"before": {"1": 10}, "trial": {"1": 10}, "after": {"1": 10}}


class Api(object):
    def __init__(self, answers):
        self.answers = answers

    def shard_sizes(self, name):
        return self.answers.get(name, {})

    def started(self):
        return self.answers.get("started", [])


@pytest.fixture
def plan(tmpdir, monkeypatch):
    monkeypatch.setattr(shards_to_count, "ALWAYS_COUNTED", 0)
    monkeypatch.setattr(shards_to_count.rounds, "ROUNDS", 1)
    tmpdir.join("data", SHARD, "1.tsm").write("data", ensure=True)
    dirs = {"data": str(tmpdir.join("data")), "wal": str(tmpdir.join("wal"))}

    def plan_counts(answers, series=1, **options):
        params = {"full_census": False, "process": None, "unserved": {}, "served_shards": {SHARD: {"series": series}}}
        return shards_to_count.plan_counts(Api(answers), dirs, [SHARD], dict(params, **options))

    return plan_counts


def test_a_shard_that_is_unchanged_since_the_start_is_not_counted(plan):
    assert (plan(ANSWERS).shards(), plan(ANSWERS).over_budget) == (set(), set())


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS), ids=str)
def test_missing_evidence_means_a_count(plan, variant):
    try:
        is_counted = plan(variant.sources).is_counted_whole(SHARD)
    except FleetError as error:  # the trial fails
        is_counted = "is not a time" in str(error)
    assert is_counted


def test_an_old_modification_time_does_not_hide_a_change(plan, tmpdir):
    tmpdir.join("data", SHARD).setmtime(1000)
    assert plan(dict(ANSWERS, started=["2001-01-01T00:00:00Z"])).is_counted_whole(SHARD)


@pytest.mark.parametrize("doubt", [None, "lost file", "write", "tsi1", "long after the start"])
def test_the_field_index_that_a_start_saves_is_no_change(plan, tmpdir, monkeypatch, doubt):
    monkeypatch.setattr(shards_to_count, "SAME_RENAME", 20)
    now = time.time()
    directory = tmpdir.join("data", SHARD)
    directory.join("1.tsm").setmtime(1000)
    directory.join("fields.idx").write("")
    if doubt == "lost file":
        directory.setmtime(now + 60)
    if doubt == "write":
        tmpdir.join("wal", SHARD, "_00001.wal").write("entry", ensure=True)
    if doubt == "tsi1":
        directory.join("index").mkdir()
    started = now - (3600 if doubt == "long after the start" else 5)
    answers = dict(ANSWERS, started=[format_time(int(started) * BILLION)])
    assert plan(answers).is_counted_whole(SHARD) == bool(doubt)


def test_a_changed_shard_beyond_the_budget_is_named(plan, monkeypatch):
    monkeypatch.setattr(shards_to_count, "BUDGET_SECONDS", 0)
    assert plan(dict(ANSWERS, started=["2001-01-01T00:00:00Z"])).over_budget == {SHARD}


def test_many_series_exceed_the_budget_although_their_files_are_small(plan):
    assert plan(dict(ANSWERS, started=["2001-01-01T00:00:00Z"]), series=200000).over_budget == {SHARD}


def test_twins_are_left_out_only_of_a_costly_count_for_deletes(plan):
    changed = dict(ANSWERS, started=["2001-01-01T00:00:00Z"])
    assert plan(changed, series=20000).without_twins == {SHARD}
    assert not plan(changed, series=1).without_twins
    assert not plan(changed, series=20000, full_census=True).without_twins
    assert not plan(changed, series=20000, unserved={SHARD: ["m"]}).without_twins
    assert not plan(dict(changed, files={"1": 5}), series=20000).without_twins


def differing(tmpdir, sizes):
    live = Api({"cache": sizes.get("before", {})})
    caches = shards_to_count.Caches(live, str(tmpdir), [SHARD])
    with caches.measured():
        live.answers = {"cache": sizes.get("after", {})}
    caches.read_trial(Api({"cache": sizes.get("trial", {})}))
    return caches.differing()


@pytest.mark.parametrize("variant", evidence.spoiled(CACHES), ids=str)
def test_a_cache_of_unknown_size_differs(tmpdir, monkeypatch, variant):
    monkeypatch.setattr(shards_to_count, "WRITE_SECONDS", 0)
    assert (differing(tmpdir, CACHES), differing(tmpdir, variant.sources)) == ([], [SHARD])


@pytest.mark.parametrize(
    ("closed_bytes", "after", "expected"),
    [(wal.SEGMENT_SIZE, 30, [SHARD]), (wal.SEGMENT_SIZE + 1, 30, []), (wal.SEGMENT_SIZE, 10, [])],
)
def test_writes_during_the_copy_hide_no_cut_in_a_closed_segment(tmpdir, monkeypatch, closed_bytes, after, expected):
    monkeypatch.setattr(shards_to_count, "WRITE_SECONDS", 0)
    monkeypatch.setattr(shards_to_count, "FLUSH_SECONDS", 0)
    with tmpdir.join(SHARD, "_00001.wal").open("wb", ensure=True) as closed:
        closed.truncate(closed_bytes)
    tmpdir.join(SHARD, "_00002.wal").write("entry")
    assert differing(tmpdir, dict(CACHES, after={"1": after})) == expected
