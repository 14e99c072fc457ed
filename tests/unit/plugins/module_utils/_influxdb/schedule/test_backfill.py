# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.backfill import Backfill
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.job import (
    Job,
    Key,
    Place,
    TimeRange,
    collect,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.losses import NO_SHARD, Loss
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.timetable import Interval
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    Clock,
    ledger,
)


def key(name, seconds):
    return Key("out", name, (), "v", NOON + seconds)


EARLY = "3 runs for 00:20Z to 00:40Z (ran, but may lack points that writers resent later)"


class Sum(Job):
    """Each run computes 10.0. held: what the target holds, by seconds after NOON."""

    def __init__(self, name="a", held=None, every=10, source="raw", **attributes):
        super(Sum, self).__init__(name)
        self.every, self.obstacle, self.executed = every, "", []
        self.sources, self.targets = [Place("db", "rp", [source], "")], [Place("db", "rp", [name], "")]
        self.held = {key(name, seconds): value for seconds, value in (held or {}).items()}
        vars(self).update(attributes)

    def times(self, first, last):
        return Interval(self.every).between(int(first), int(last))

    def time_range(self, moment):
        return TimeRange(moment - self.every, moment)

    def preview(self, moment):
        return {key(self.name, moment - NOON): 10.0}

    def stored(self, moment, keys):
        return self.held

    def execute(self, moment):
        self.executed.append(moment - NOON)
        self.held.update(self.preview(moment))


class Losses(object):
    def __init__(self, certain="", possible=""):
        self.find = lambda *_arguments: Loss(certain, possible)


def backfill(tmpdir, jobs, losses=None, outage=(8, 13), clock=None, **policy):
    """Return what is backfilled and missed. By default the run for 10 is skipped, and writers have resent at 43."""
    account = Account()
    [gap] = ledger(tmpdir, outage).gaps(30, 0)
    Backfill(jobs, gap, (clock or Clock(NOON + 15)).policy(**policy), losses or Losses(), account).run()
    texts = [" ".join(account.sentences()[name]) for name in ("made_up", "missed")]
    return tuple(text.replace("2026-12-29T12:", "").replace("scheduled for", "for") for text in texts)


def test_holes_are_filled_once_after_the_writers_have_resent(tmpdir):
    job, clock = Sum(held={30: 10.0 + 1e-14}), Clock(NOON + 15)
    assert backfill(tmpdir, [job], clock=clock) == ("a: 2 runs for 00:10Z to 00:20Z; 1 run for 00:40Z", "")
    assert backfill(tmpdir, [job]) == ("", "")
    assert (job.executed, clock.time) == ([40, 20, 10], NOON + 43)


def test_a_whole_float_may_differ_by_rounding_too(tmpdir):
    job = Sum(held={0: 10}, preview=lambda _moment: {key("a", 0): 10.0 + 1e-14})
    assert backfill(tmpdir, [job]) == ("", "")


def test_no_stored_value_is_replaced(tmpdir):
    job = Sum(held={10: 60.0, 20: 0.0})
    assert backfill(tmpdir, [job])[1].startswith("a: 2 runs for 00:10Z to 00:20Z (it would replace")
    assert job.executed == [40, 30]


@pytest.mark.parametrize(
    "attributes,options,expected",
    [
        ({"obstacle": "it sends"}, {}, "a: 1 run for 00:10Z (it sends); " + EARLY),
        (
            {"obstacle": "it sends", "outcomes": {NOON: False}},
            {},
            "a: 2 runs for 00:00Z to 00:10Z (it sends); " + EARLY,
        ),
        ({"obstacle": "it sends", "outcomes": {NOON + 10: True}}, {}, "a: " + EARLY),
        ({"obstacle": "unusual", "may_have_input": lambda _moment: False}, {}, ""),
        (
            {"obstacle": "unusual", "may_have_input": lambda _moment: False},
            {"losses": Losses(certain="expired")},
            "a: 1 run for 00:10Z (unusual); " + EARLY,
        ),
        ({"obstacle": "unusual", "fills_own_gaps": True}, {}, ""),
        ({"preview": lambda _moment: {}}, {}, ""),
        ({"preview": lambda _moment: {}}, {"losses": Losses(possible=NO_SHARD)}, ""),
        ({"preview": lambda _moment: {}}, {"losses": Losses(possible="compacted")}, "a: 1 run for 00:10Z (compacted)"),
        (
            {"obstacle": "unusual", "may_have_input": lambda _moment: False},
            {"losses": Losses(possible="compacted")},
            "a: 1 run for 00:10Z (unusual)",
        ),
        ({"source": "a"}, {}, "a: 1 run for 00:10Z (it may read its own output)"),
        ({"every": 3600, "offset": 1800}, {}, "a: 1 run for 00:00Z (its offset has not passed yet)"),
        ({}, {"enabled": False}, "a: 1 run for 00:10Z (influxdb_catch_up is false)"),
        ({}, {"losses": Losses(certain="expired")}, "a: 1 run for 00:10Z (expired)"),
        ({}, {"losses": Losses(possible="compacted")}, "a: 4 runs for 00:10Z to 00:40Z (compacted)"),
    ],
)
def test_other_work_is_left_alone_and_listed_if_it_is_missing(tmpdir, attributes, options, expected):
    job = Sum(**attributes)
    assert (backfill(tmpdir, [job], **options), job.executed) == (("", expected), [])


def test_only_the_first_job_of_a_chain_is_backfilled(tmpdir):
    jobs = [Sum("coarse", every=60, source="fine"), Sum("fine")]
    assert backfill(tmpdir, jobs, clock=Clock(NOON + 200)) == (
        "fine: 4 runs for 00:10Z to 00:40Z",
        "coarse: 1 run for 01:00Z (it reads the output of other scheduled work)",
    )


@pytest.mark.parametrize("first_value,is_listed", [(10.0, False), (7.0, True)])
def test_a_run_that_has_read_the_output_of_a_listed_run_is_listed_too(tmpdir, first_value, is_listed):
    complete = dict.fromkeys(range(10, 241, 10), 10.0)
    jobs = [
        Sum("top", complete, every=120, source="coarse"),
        Sum("coarse", complete, every=20, source="fine"),
        Sum("fine", complete),
    ]
    jobs[-1].held[key("fine", 10)] = first_value
    missed = backfill(tmpdir, jobs, clock=Clock(NOON + 200))[1]
    reads = "(it may read the output of a run that was not backfilled)"
    assert ("coarse: 1 run for 00:20Z " + reads in missed, "top: 1 run for 02:00Z " + reads in missed) == (
        is_listed,
    ) * 2
    assert bool(missed) == is_listed


@pytest.mark.parametrize("was_due", [False, True])
def test_a_job_that_may_write_anything_matters_only_if_it_was_due(tmpdir, was_due):
    unknown = Job("unknown")
    unknown.may_run = lambda _first, _last: was_due
    backfilled, _missed = backfill(tmpdir, [Sum(), unknown])
    assert bool(backfilled) != was_due


def test_two_jobs_that_write_one_series_are_left_alone(tmpdir):
    backfilled, missed = backfill(tmpdir, [Sum(), Sum(every=20)])
    assert not backfilled and "the same series" in missed


@pytest.mark.parametrize("offset,executed,end", [(0, [], 15), (120, [0], 122)])
def test_only_a_due_run_is_waited_for(tmpdir, offset, executed, end):
    job, clock = Sum(every=3600, offset=offset), Clock(NOON + 15)
    backfill(tmpdir, [job], clock=clock)
    assert (job.executed, clock.time) == (executed, NOON + end)


def test_a_long_outage_is_bounded_and_the_rest_is_listed(tmpdir):
    job = Sum(every=3600)
    missed = backfill(tmpdir, [job], outage=(-720 * 3600, 13), limit=2)[1]
    assert job.executed == [0, -3600]
    assert missed.startswith("a: any runs for 2026-11-29T12:00:00Z") and "; 22 runs" in missed


def test_a_run_counts_only_if_the_target_holds_its_values(tmpdir):
    backfilled, missed = backfill(tmpdir, [Sum(execute=lambda _moment: None)])
    assert not backfilled and "(not tried after 3 failures); 3 runs" in missed


def test_a_slow_server_ends_the_backfill(tmpdir):
    clock = Clock(NOON + 15)
    assert "limit of 600 seconds" in backfill(tmpdir, [Sum(execute=lambda _moment: clock.sleep(601))], clock=clock)[1]


def test_a_result_with_two_values_for_one_point_is_refused():
    with pytest.raises(FleetError):
        collect([(key("a", 0), 1), (key("a", 0), 2)])


def test_a_clock_that_was_set_back_does_not_prolong_the_wait(tmpdir):
    yesterday = NOON - 86400
    clock = Clock(yesterday)
    backfill(tmpdir, [Sum()], clock=clock)
    assert 0 < clock.time - yesterday < 60
