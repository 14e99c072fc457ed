# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import jobs


class Scheduler(object):
    """A server with one replication."""

    def __init__(self, entry):
        self.entry = dict(entry, doc_id="copy")

    def all_dbs(self):
        return ["_replicator"]

    def unless_deleted(self, database, read):
        return read(database)

    def api(self):
        return (3, 3)

    def node_name(self):
        return "a"

    def replications(self, _database):
        return {"copy": self.entry}

    def scheduled_jobs(self):
        return []


@pytest.mark.parametrize(
    ("entry", "state", "gaps"),
    [
        ({"state": "running", "info": {"docs_read": 0}}, "runs", 0),
        ({"state": "running", "info": None}, "runs", 1),
        ({"state": "pending"}, "runs", 1),
        ({"state": "crashing", "info": {"error": "unauthorized: no"}}, "crashes: unauthorized", 0),
        ({"state": "crashing", "info": {"error": "session_request_failed"}}, "runs", 1),
        ({"state": "error", "info": None}, "runs", 1),
        ({"state": "initializing"}, "runs", 1),
        ({}, "runs", 1),
    ],
)
def test_a_job_in_an_unknown_state_is_not_checked(monkeypatch, entry, state, gaps):
    monkeypatch.setattr(jobs, "documents", lambda _client, _database: [{"_id": "copy"}])
    observed = jobs.observe(Scheduler(entry))
    assert (list(observed["jobs"].values()), len(observed["unchecked"])) == ([state], gaps)


class Clock(object):
    """Lets the job fail after five seconds."""

    def __init__(self, scheduler):
        self.scheduler = scheduler
        self.now = 0

    def time(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        if self.now >= 5:
            self.scheduler.entry["state"] = "failed"


JOB = "the replication _replicator/copy"


@pytest.mark.parametrize(
    ("baseline", "deadline", "state", "waited"),
    [
        ({"jobs": {JOB: "runs"}}, 90, "has failed", 5),
        ({"jobs": {JOB: "runs"}}, 3, "runs", 3),
        ({"jobs": {JOB: "runs"}, "starting_jobs": [JOB]}, 90, "runs", 0),
        ({}, 90, "runs", 0),
    ],
)
def test_a_comparison_waits_for_the_jobs_that_had_started(monkeypatch, baseline, deadline, state, waited):
    monkeypatch.setattr(jobs, "documents", lambda _client, _database: [{"_id": "copy"}])
    scheduler = Scheduler({"state": "initializing"})
    clock = Clock(scheduler)
    observed = jobs.observe_started(scheduler, baseline, deadline, clock)
    assert (observed["jobs"][JOB], clock.now) == (state, waited)
    assert bool(observed["unchecked"]) is (state == "runs")
