# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The replication jobs of a cluster, as the service comparison sees them.

Every document of a replicator database is a job, unless it is a design document or has completed. So is each continuous
replication without a document that runs on this node. A job counts as running unless it has failed, or crashes with an
error that a retry does not cure. After any other error, and before its start, it counts as running, and is listed as
not checked. A comparison first waits for the jobs to start.

The server's own error text can contain credentials, so a state quotes only a keyword of it. Before 2.1 there is no
scheduler, and only the documents are seen. Whether a running job makes progress is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import time

from ... import _annotations as t
from ..._service import rule
from ..._service.observer import digest
from ..._version_rules.couchdb import JOB_STATISTICS, SCHEDULER
from ..api.paging import documents

Json = t.Dict[str, t.Any]


PREFIX = "the replication "
TRANSIENT = "the replication {0}, which has no document and ends with a restart"
DATABASE_AND_ID = re.compile(r"(?s)^((?:.*?/)??_replicator)/(.*)")
"""Splits a job's name. That of a replicator database ends where "_replicator" first stands as a whole segment."""

UNDECIDED = u"Could not check {0}: it waits to retry after an error. See /_scheduler/docs in a few minutes"
NOT_STARTED = u"Could not check {0}: it has not started yet. See /_scheduler/docs in a few minutes"
START_SECONDS = 90
"""How long a comparison waits for jobs. By default they start at most a minute after a cluster has last changed."""
POLL = 1.0
BACKING_OFF = ("crashing", "error")
"""The scheduler's states for a job that waits to retry."""
REJECTED = re.compile(r"unauthorized|forbidden|tls_alert|bad_cert|compilation_error|invalid_")
"""Errors that a retry does not cure.

After others, such as those that the node's own restart causes, a job backs off for minutes.
"""


def observe_started(client, baseline, deadline, clock=time):
    # type: (t.Any, Json, float, t.Any) -> Json
    """Return observe() once the jobs that had started in the baseline have tried to connect, or at a time of day."""
    awaited = set(baseline.get("jobs", ())).difference(baseline.get("starting_jobs", ()))
    while True:
        observation = observe(client)
        if awaited.isdisjoint(observation["starting_jobs"]) or clock.time() >= deadline:
            return observation
        clock.sleep(POLL)


def observe(client):
    # type: (t.Any) -> Json
    """Return jobs, unchecked, starting_jobs, and job_documents with a digest of what the client wrote into each.

    A job is named after its document, because it moves between the nodes.
    """
    observation = {"jobs": {}, "job_documents": {}, "starting_jobs": [], "unchecked": []}  # type: Json

    def add_jobs(database):
        # type: (str) -> None
        _add_jobs_of_database(observation, client, database)

    replicator_databases = [name for name in client.all_dbs() if name.rpartition("/")[2] == "_replicator"]
    for name in replicator_databases:
        client.unless_deleted(name, add_jobs)
    for job_id in _transient_job_ids(client):
        observation["jobs"][TRANSIENT.format(job_id)] = rule.RUNS
    return observation


def _transient_job_ids(client):
    # type: (t.Any) -> list[str]
    """Return the continuous jobs without a document that run on this node."""
    if not SCHEDULER.applies_to(client.api()):
        return []
    own_name = client.node_name()
    job_ids = []
    for job in client.scheduled_jobs():
        if not job.get("doc_id") and "+continuous" in job["id"] and job["node"] == own_name:
            job_ids.append(job["id"])
    return job_ids


def _add_jobs_of_database(observation, client, database):
    # type: (Json, t.Any, str) -> None
    has_scheduler = SCHEDULER.applies_to(client.api())
    entries = {}  # type: dict[str, Json]
    if has_scheduler:
        entries = client.replications(database)
    for document in documents(client, database):
        if document["_id"].startswith("_design/") or document.get("_replication_state") == "completed":
            continue
        name = u"{0}{1}/{2}".format(PREFIX, database, document["_id"])
        client_fields = {key: value for key, value in document.items() if not key.startswith("_")}
        entry = entries.get(document["_id"]) or {}
        job_state = state(document, entry)
        observation["jobs"][name] = job_state
        observation["job_documents"][name] = digest(json.dumps(client_fields, sort_keys=True))
        if job_state != rule.RUNS or not has_scheduler:
            continue
        if entry.get("state") in BACKING_OFF:
            observation["unchecked"].append(UNDECIDED.format(name))
        elif _is_starting(entry, client.api()):
            observation["starting_jobs"].append(name)
            observation["unchecked"].append(NOT_STARTED.format(name))
        elif entry["state"] == "pending":  # beyond max_jobs, its turn can be many minutes away
            observation["unchecked"].append(NOT_STARTED.format(name))


def _is_starting(entry, version):
    # type: (Json, t.Any) -> bool
    """Return whether a scheduler entry is that of a job that is about to connect."""
    if entry.get("state") == "running":
        # A job is "running" also while it sleeps for startup_jitter. Statistics appear seconds after it connects.
        return JOB_STATISTICS.applies_to(version) and not entry.get("info")
    return entry.get("state") in (None, "initializing")


def state(document, entry):
    # type: (Json, Json) -> str
    """Return rule.RUNS, or why a job does not run. entry is the scheduler's, or {}."""
    if entry.get("state") == "failed" or document.get("_replication_state") == "failed":
        return "has failed"
    if entry.get("state") not in BACKING_OFF:
        return rule.RUNS
    rejection = REJECTED.search(json.dumps(entry.get("info")))
    if not rejection:
        return rule.RUNS
    # Only the keyword is quoted, because the server's own text can contain credentials.
    return "crashes: {0}".format(rejection.group(0).rstrip("_"))


def was_deleted(client, job):
    # type: (t.Any, str) -> bool
    """Return whether there is evidence that a client deleted a job's document, or that the job has completed."""
    database, document_id = DATABASE_AND_ID.findall(job[len(PREFIX) :])[0]
    if client.was_deleted(database, document_id):
        return True
    document = client.document(database, document_id) or {}
    return document.get("_replication_state") == "completed"


def after_restart(now):
    # type: (Json) -> dict[str, str]
    """Return the jobs of an observation that survive a restart: those with a document."""
    return {name: job_state for name, job_state in now["jobs"].items() if name in now["job_documents"]}
