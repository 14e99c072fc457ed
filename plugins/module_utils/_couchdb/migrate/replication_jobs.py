# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the status of the jobs in a server's replicator, in one form for every version."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from threading import Lock

from ... import _annotations as t
from ..._stdlib import unquote
from ..._version_rules.couchdb import SCHEDULER
from ..api.client import Client  # noqa: F401
from ..compare.metadata import sequence_number

Job = t.Dict[str, t.Any]
"""A job as /_scheduler/docs shows it. It has at least doc_id and state."""

STATE_NAMES = {None: "initializing", "triggered": "running"}
"""Maps a state that the scheduler does not know yet, and the name used before 2.1."""
ACTIVE = ("running", "pending", "crashing")
HEALTHY = (None, "initializing", "triggered", "running", "pending")
"""States worth waiting for. A crashing job backs off exponentially, so it is restarted instead."""
COUNTS = ("docs_read", "docs_written", "doc_write_failures")


def job_of(target, document):
    # type: (Client, dict[str, t.Any]) -> Job
    """Return the job of a replication document: from the scheduler, or before 2.1 from the document itself."""
    name = document["_id"]
    if not SCHEDULER.applies_to(target.api()):
        info = dict(document.get("_replication_stats") or {}, error=document.get("_replication_state_reason"))
        return {"doc_id": name, "state": document.get("_replication_state"), "info": info}
    job = target.replication(name)
    if not job:
        return {"doc_id": name, "state": "initializing"}
    # Before 3.0, the info of a failing job is the error text.
    if not isinstance(info_of(job), dict):
        return dict(job, info={"error": job["info"]})
    return job


def info_of(job):
    # type: (Job) -> t.Any
    """Return a job's counters, sequences and error, or {} if it has none."""
    return job.get("info") or {}


def state_name(job):
    # type: (Job) -> str
    """Return a job's state as results and messages name it."""
    if job["state"] in STATE_NAMES:
        return STATE_NAMES[job["state"]]
    return job["state"]


def progress_of(job):
    # type: (Job) -> int
    """Return a number that grows while a job makes progress."""
    info = info_of(job)
    counts = [info.get(name) or 0 for name in COUNTS + ("revisions_checked",)]
    return sum(counts) + sequence_number(info.get("through_seq"))


class JobList(object):
    """The scheduler's list of all jobs. It can be long, so it is fetched once for all databases and threads."""

    def __init__(self):
        # type: () -> None
        self._jobs = None  # type: t.Optional[list[Job]]
        self._lock = Lock()

    def equivalent_job(self, target, document):
        # type: (Client, dict[str, t.Any]) -> t.Optional[Job]
        """Return an active job that does what a replication document asks for, or None."""
        if not SCHEDULER.applies_to(target.api()):
            return None
        for job in self._all_jobs(target):
            if job["state"] in ACTIVE and _is_equivalent(job, document):
                return job
        return None

    def _all_jobs(self, target):
        # type: (Client) -> list[Job]
        with self._lock:
            if self._jobs is None:
                self._jobs = list(target.replications().values())
            return self._jobs


def _is_equivalent(job, document):
    # type: (Job, dict[str, t.Any]) -> bool
    for side in ("source", "target"):
        if _normalized(job[side]) != _normalized(document[side]["url"]):
            return False
    # The id of an active job ends with its options: +continuous+create_target.
    is_continuous = "+continuous" in job["id"]
    return is_continuous == document["continuous"]


def _normalized(url):
    # type: (str) -> str
    """Return a URL without escaping and without a trailing slash."""
    return unquote(url).rstrip("/")
