# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate.replication import replicate
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate.security import copy
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import (
    ADMINS_ONLY,
    SECRET,
    Couch,
    connector,
    pair,
    server,
)

NAME = "dbfleet http://old:5984 t/one+x new"
SOURCE, TARGET = "http://old:5984/t%2Fone%2Bx/", "http://new:5984/new/"
# What CouchDB 3.5.0 said of jobs in each state.
STATS = {"docs_read": 50, "docs_written": 45, "changes_pending": None, "doc_write_failures": 5}
COMPLETED = {"id": None, "state": "completed", "info": dict(STATS, checkpointed_source_seq="2-g1AAAA")}
RUNNING = {
    "id": "c6dfa8fd8fcb2dcdef3bdb610c986305+create_target",
    "state": "running",
    "info": dict(STATS, doc_write_failures=0, checkpointed_source_seq="0", through_seq="1-g1AAAA"),
}
CRASHING = {
    "id": "65f184ea314258b52a183e162999de21+create_target",
    "state": "crashing",
    "info": {"error": "db_not_found: could not open http://old:5984/t%2Fone%2Bx/"},
}


class Clusters(object):
    def __init__(self, old="3.3.3", new="3.5.0"):
        self.old, self.new = Couch("old", old), Couch("new", new)
        self.source = self.old.add("t/one+x").put("a", "1-a").put("b", "1-a")
        self.jobs = self.new.databases["_replicator"]
        self.time = 0.0
        self.events = []
        self.progress = []

    def ask(self, check_mode=False, **more):
        params = pair(
            database="t/one+x", target_database="new", state="present", continuous=False, since_seq=None, limit=400
        )
        # The recorded jobs have rejected documents.
        params.update({"in_use": [], "former_sources": [], "force": True}, **more)
        return replicate(
            params, connector(self.old, self.new), check_mode, lambda: self.time, self.sleep, self.progress.append
        )

    def sleep(self, seconds):
        """Advance the scheduler to its next state, or keep the current one."""
        self.time += seconds
        if self.events:
            self.events.pop(0)()

    def replaced_by(self, job):
        """Make the scheduler drop the job when its document is removed, and report this one shortly after it is rewritten."""
        remove = self.jobs.remove
        self.jobs.remove = lambda name: self.new.jobs.clear() or remove(name)
        self.events.append(lambda: self.told(job))

    def told(self, job, name=NAME):
        """Register a job with the scheduler."""
        known = {
            "database": "_replicator",
            "doc_id": name,
            "source": SOURCE,
            "target": TARGET,
            "last_updated": "2026-12-22T05:59:34Z",
        }
        self.new.jobs[name] = dict(known, **job)

    def changes(self):
        asked = self.old.asked + self.new.asked
        return [
            (method, path)
            for method, path, _body in asked
            if method != "GET" and ("dbfleet" in path or "_security" in path)
        ]


@pytest.fixture
def clusters():
    return Clusters()


def test_job_is_started_once(clusters):
    found = clusters.ask()
    assert (found["changed"], found["state"], found["document"]) == (True, "initializing", NAME)
    assert clusters.changes() == [("PUT", "_replicator/dbfleet%20http%3A%2F%2Fold%3A5984%20t%2Fone%2Bx%20new")]
    again = clusters.ask()  # the scheduler has not seen the document yet
    assert (again["changed"], again["state"]) == (False, "initializing")
    for job, state in (({"state": None, "id": None}, "initializing"), (RUNNING, "running")):
        clusters.told(job)
        found = clusters.ask()
        assert (found["changed"], found["state"]) == (False, state)
    assert len(clusters.changes()) == 1


def test_passwords_are_in_a_header_that_old_versions_understand_and_nowhere_else(clusters):
    found = clusters.ask()
    document = clusters.jobs.bodies[NAME]
    for end, url in (("source", SOURCE), ("target", TARGET)):
        assert document[end]["url"] == url.rstrip("/")
        kind, _space, token = document[end]["headers"]["Authorization"].partition(" ")
        assert (kind, base64.b64decode(token).decode("utf-8")) == ("Basic", u"admin:" + SECRET)
        assert token not in json.dumps(found)
    clusters.ask(source=server("old", username=None))
    assert clusters.jobs.bodies[NAME]["source"] == {"url": SOURCE.rstrip("/")}


@pytest.mark.parametrize(
    "other",
    [
        {"continuous": True},
        {"since_seq": "0"},
        {"source": server("old", password="new")},
        {"target": server("new", password="new")},
    ],
)
def test_a_job_that_differs_is_replaced(clusters, other):
    clusters.ask()
    clusters.told(RUNNING)
    assert clusters.ask(check_mode=True, **other)["changed"] and len(clusters.changes()) == 1
    assert clusters.ask(**other)["changed"]
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]
    assert not clusters.ask(**other)["changed"]


@pytest.mark.parametrize(("since", "written"), [("0", 0), ("12-g1AAAA", "12-g1AAAA")])
def test_a_sequence_is_a_number_where_it_can_be(clusters, since, written):
    """CouchDB 1 receives the sequence as JSON and rejects a string."""
    clusters.ask(since_seq=since)
    assert clusters.jobs.bodies[NAME]["since_seq"] == written


def test_check_mode_begins_nothing(clusters):
    assert clusters.ask(check_mode=True)["changed"]
    assert clusters.changes() == [] and "new" not in clusters.new.databases


@pytest.mark.parametrize("check_mode", [False, True])
def test_rejected_documents_fail_a_completed_job_without_force(clusters, check_mode):
    clusters.new.add("new")
    clusters.ask(force=False)
    clusters.told(dict(RUNNING, info=STATS))
    assert "new rejected 5 documents" in clusters.ask(check_mode, force=False)["warnings"][0]
    clusters.told(COMPLETED)
    with pytest.raises(FleetError, match="new rejected 5 documents") as caught:
        clusters.ask(check_mode, force=False)
    assert (caught.value.facts["reason"], caught.value.facts["docs_written"]) == ("rejected", 45)


def test_refused_documents_of_a_completed_job_are_reported(clusters):
    clusters.new.add("new")
    clusters.ask()
    clusters.told(COMPLETED)
    clusters.source.put("c", "1-a")
    found = clusters.ask()
    assert not found["changed"]
    assert {
        name: found[name] for name in ("state", "docs_read", "docs_written", "doc_write_failures", "changes_pending")
    } == {
        "state": "completed",
        "docs_read": 50,
        "docs_written": 45,
        "doc_write_failures": 5,
        "changes_pending": 1,
    }
    assert "new rejected 5 documents" in found["warnings"][0] and "since_seq" in found["warnings"][0]


def test_pending_changes_are_queried_from_the_source(clusters):
    clusters.ask()
    clusters.told(RUNNING)
    found = clusters.ask()
    assert found["changes_pending"] == 1 and "warnings" not in found
    old = Clusters(old="1.6.1")
    old.ask()
    old.told(dict(RUNNING, info=dict(RUNNING["info"], through_seq=1)))
    assert old.ask()["changes_pending"] is None
    old.told(dict(RUNNING, info=dict(RUNNING["info"], through_seq=2)))
    assert old.ask()["changes_pending"] == 0


def test_error_text_of_a_2_x_scheduler():
    clusters = Clusters(new="2.3.1")
    clusters.ask()
    clusters.told(dict(CRASHING, info="db_not_found"))
    assert clusters.ask()["error"] == "db_not_found"


def test_a_crashing_job_says_why(clusters):
    clusters.ask()
    clusters.told(CRASHING)
    found = clusters.ask()
    assert (found["state"], found["changed"]) == ("crashing", False)
    assert found["error"] == "db_not_found: could not open http://old:5984/t%2Fone%2Bx/"


@pytest.mark.parametrize(
    ("job", "joined"),
    [
        ({}, True),
        ({"source": "http://old:5984/t%2fone+x"}, True),
        ({"source": "http://old:5984/other/"}, False),
        ({"target": "http://new:5984/other/"}, False),
        ({"id": "c6dfa8fd8fcb2dcdef3bdb610c986305+continuous+create_target"}, False),
        ({"state": "completed", "id": None}, False),
        ({"state": "failed", "id": None}, False),
    ],
)
def test_identical_foreign_job_is_reused(clusters, job, joined):
    clusters.told(dict(RUNNING, **job), "by hand")
    found = clusters.ask()
    assert (found["changed"], found["document"]) == ((False, "by hand") if joined else (True, NAME))
    assert len(clusters.changes()) == (0 if joined else 1)


@pytest.mark.parametrize(
    ("document", "state", "error"),
    [
        ({}, "initializing", None),
        ({"_replication_state": "triggered"}, "running", None),
        ({"_replication_state": "completed", "_replication_stats": STATS}, "completed", None),
        ({"_replication_state": "error", "_replication_state_reason": "timeout"}, "error", "timeout"),
    ],
)
def test_without_a_scheduler_the_document_reports(document, state, error):
    """Cloudant Local 1.1 has the API of 2.0."""
    clusters = Clusters(old="1.0.0.5-local", new="2.0.0")
    clusters.new.add("new")
    clusters.ask()
    clusters.jobs.bodies[NAME].update(document)
    found = clusters.ask()
    assert (found["changed"], found["state"], found["error"]) == (False, state, error)
    assert found["doc_write_failures"] == (5 if "_replication_stats" in document else None)


@pytest.mark.parametrize(
    ("version", "made", "again"),
    [
        ("3.5.0", 1797919174, False),
        ("3.5.0", 1797919175, True),
        ("3.5.0", None, True),
        ("2.3.1", 0, False),
        ("2.3.1", None, True),
    ],
)
def test_a_job_is_void_whose_target_was_deleted_since(version, made, again):
    """It was completed at 1797919174."""
    clusters = Clusters(new=version)
    clusters.ask()
    clusters.told(COMPLETED)
    del clusters.new.databases["new"]
    if made is not None:
        clusters.new.add("new").made = made
    assert clusters.ask()["changed"] is again


@pytest.mark.parametrize("check_mode", [True, False])
def test_user_who_cannot_write_design_documents_is_refused_early(clusters, check_mode):
    clusters.new.roles = []
    with pytest.raises(FleetError) as caught:
        clusters.ask(check_mode)
    assert caught.value.facts["reason"] == "credentials" and clusters.changes() == []


@pytest.mark.parametrize(
    "more", [{"database": "_replicator"}, {"target_database": "_replicator"}, {"database": "_dbs"}]
)
def test_databases_of_the_cluster_itself_are_refused(clusters, more):
    with pytest.raises(FleetError) as caught:
        clusters.ask(**more)
    assert caught.value.facts["reason"] == "system" and clusters.changes() == []


def test_job_is_removed_once_and_foreign_jobs_are_kept(clusters):
    clusters.ask()
    clusters.told(RUNNING, "by hand")
    assert clusters.ask(check_mode=True, state="absent")["changed"] and NAME in clusters.jobs.bodies
    assert [clusters.ask(state="absent")["changed"] for _time in range(2)] == [True, False]
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE"]


def test_security_is_copied_once(clusters):
    security = {"admins": {"names": ["boss"]}, "cloudant": {"nobody": ["_reader"]}}
    clusters.source.security = security
    target = clusters.new.add("new")

    def ask(check_mode):
        return copy(pair(database="t/one+x", target_database="new"), connector(clusters.old, clusters.new), check_mode)

    assert ask(True) == {"changed": True, "security": security, "diff": {"before": ADMINS_ONLY, "after": security}}
    assert target.security == ADMINS_ONLY
    assert [ask(False)["changed"], ask(False)["changed"]] == [True, False]
    assert target.security == security and clusters.changes() == [("PUT", "new/_security")]


def completed(failures=0, seq="2-g1AAAA"):
    return {
        "id": None,
        "state": "completed",
        "info": dict(STATS, doc_write_failures=failures, checkpointed_source_seq=seq),
    }


def test_waits_for_a_round_and_repeats_only_after_new_writes(clusters):
    clusters.new.add("new")
    clusters.events = [lambda: clusters.told(RUNNING), lambda: None, lambda: clusters.told(completed())]
    found = clusters.ask(state="completed")
    assert (found["changed"], found["state"], found["changes_pending"]) == (True, "completed", 0)
    assert [one["state"] for one in clusters.progress] == ["initializing", "running", "running"]
    assert not clusters.ask(state="completed")["changed"]
    assert [method for method, _path in clusters.changes()] == ["PUT"]
    clusters.source.put("c", "1-a")
    assert clusters.ask(state="completed", check_mode=True)["changed"]
    assert [method for method, _path in clusters.changes()] == ["PUT"]
    clusters.replaced_by(completed(seq="3-g1AAAA"))
    assert clusters.ask(state="completed")["changes_pending"] == 0
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]


def test_a_round_that_began_before_is_joined_and_followed_by_another_where_it_came_too_early(clusters):
    clusters.new.add("new")
    clusters.ask()
    clusters.told(RUNNING)
    clusters.source.put("c", "1-a")
    clusters.events = [lambda: clusters.told(completed())]
    clusters.replaced_by(completed(seq="3-g1AAAA"))
    assert clusters.ask(state="completed")["changes_pending"] == 0
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]


def test_rejected_documents_are_reread_and_counted_once(clusters):
    """Since 3.0 a job's count includes the rejections of earlier jobs, so it stays the same after a round that fixes them."""
    clusters.new.add("new")
    clusters.ask()
    clusters.told(completed(failures=2))
    assert clusters.ask()["doc_write_failures"] == 2
    clusters.replaced_by(completed(failures=4))
    found = clusters.ask(state="completed")
    assert found["doc_write_failures"] == 2 and clusters.jobs.bodies[NAME]["since_seq"] == 0
    clusters.replaced_by(completed(failures=4))
    found = clusters.ask(state="completed")
    assert (found["changed"], found["doc_write_failures"]) == (True, 0)
    assert not clusters.ask(state="completed")["changed"]


def test_a_sequence_that_is_given_is_read_from_each_time(clusters):
    clusters.new.add("new")
    clusters.ask(since_seq="0")
    clusters.told(completed())
    assert clusters.ask(state="completed", since_seq="0", check_mode=True)["changed"]
    assert not clusters.ask(state="completed", check_mode=True)["changed"]


@pytest.mark.parametrize(("job", "seconds"), [(RUNNING, 400), (CRASHING, 110)])
def test_a_job_that_stalls_is_a_failure_and_stays(clusters, job, seconds):
    clusters.events = [lambda: clusters.told(job)]
    with pytest.raises(FleetError) as caught:
        clusters.ask(state="completed")
    assert caught.value.facts["reason"] == "job" and job["state"] in str(caught.value)
    assert seconds <= clusters.time < seconds + 10 and NAME in clusters.jobs.bodies


def test_a_job_that_crashes_again_and_again_stalls(clusters):
    """It runs for a moment each time, from its last checkpoint, and its numbers come and go."""
    clusters.events = [lambda job=job: clusters.told(job) for _time in range(200) for job in (RUNNING, CRASHING)]
    with pytest.raises(FleetError):
        clusters.ask(state="completed")
    assert clusters.time < 420


def test_a_job_that_progresses_may_take_as_long_as_it_needs(clusters):
    clusters.new.add("new")

    def at(number):
        info = dict(RUNNING["info"], through_seq="{0}-g1AAAA".format(number))
        return lambda: clusters.told(dict(RUNNING, info=info))

    clusters.events = [at(number) for number in range(500)] + [lambda: clusters.told(completed())]
    assert clusters.ask(state="completed")["state"] == "completed" and clusters.time > 2000


def test_crashed_job_is_restarted_to_avoid_hours_of_backoff(clusters):
    clusters.new.add("new")
    clusters.ask()
    clusters.told(CRASHING)
    clusters.events = [lambda: clusters.told(completed())]
    assert clusters.ask(state="completed")["state"] == "completed"
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]


def test_a_continuous_job_is_never_completed(clusters):
    with pytest.raises(FleetError):
        clusters.ask(state="completed", continuous=True)


def test_the_jobs_of_others_are_requested_once(clusters):
    for name in ("a", "b", "c"):
        clusters.old.add(name)
    found = clusters.ask(database=None, target_database=None, databases=["a", "b", "c"])
    assert sorted(found["databases"]) == ["a", "b", "c"] and found["changed"]
    assert [path for _method, path, _body in clusters.new.asked].count("_scheduler/docs/_replicator") == 1


def test_a_job_that_keeps_crashing_is_recreated_once(clusters):
    clusters.events.append(lambda: clusters.told(CRASHING))
    with pytest.raises(FleetError, match="crashing"):
        clusters.ask(state="completed")
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]


def test_a_job_that_the_replicator_overlooks_is_recreated_once(clusters):
    clusters.events.append(lambda: clusters.told({"state": None, "id": None}))
    with pytest.raises(FleetError, match="It is initializing"):
        clusters.ask(state="completed")
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]


def test_a_first_job_with_rejections_is_repeated_from_the_start(clusters):
    """Its count may come from the checkpoint of an earlier job."""
    clusters.new.add("new")
    clusters.events = [lambda: clusters.told(completed(failures=2))]
    clusters.replaced_by(completed(failures=2))
    result = clusters.ask(state="completed")
    assert (result["doc_write_failures"], clusters.jobs.bodies[NAME]["since_seq"]) == (0, 0)
    assert [method for method, _path in clusters.changes()] == ["PUT", "DELETE", "PUT"]
