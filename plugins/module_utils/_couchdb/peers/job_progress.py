# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits until replication jobs have connected, or have caught up with their sources.

A source may be a server that we cannot reach, so only the replicator's own statistics are evidence. Its count of
pending changes begins as null, and is refreshed at most every connection_timeout (couch_replicator_scheduler_job.erl).
It stays null for an idle job that has resumed from a checkpoint, or that writes none. Such a job counts as caught up
once it has made no progress for QUIET_SECONDS. On a busy source the count is hardly ever 0, so it is enough that a job
has worked off a small one. A filter can hide even that, because the count includes the changes that it drops. After
QUIET_SECONDS, such a job is reported as uncertain.

The server's error texts can contain credentials. Only keywords leave this file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

from ... import _annotations as t
from ..._host.job import monotonic
from ..._version_rules.couchdb import JOB_STATISTICS, SCHEDULER
from ..api.client import Client  # noqa: F401
from .jobs import (
    Job,  # noqa: F401
    base_id,
)

Json = t.Dict[str, t.Any]

ERROR = re.compile(r"db_not_found|unauthorized|forbidden|nxdomain|econnrefused|conn_failed|tls_alert|timeout")
NO_SCHEDULER = "no_scheduler"
POLL = 1.0
QUIET_SECONDS = 65
"""With the default connection_timeout and checkpoint_interval, a job that has a count reports it within a minute."""
SMALL_COUNT = 500
"""One batch. A large count cannot be followed, because the job counts revisions, and a change may have several."""
START = (None, 0, "0")
"""A sequence before the first batch."""
PROGRESS_KEYS = ("through_seq", "source_seq", "revisions_checked", "docs_written")


class Progress(object):
    """Judges one job by its successive statistics. Once it has caught up, later changes do not count against it."""

    def __init__(self, is_filtered=False, clock=monotonic):
        # type: (bool, t.Callable[[], float]) -> None
        self._is_filtered = is_filtered
        self._clock = clock
        self._has_caught_up = False
        self._began_at = None  # type: t.Optional[float]
        self._position = None  # type: t.Optional[list[t.Any]]
        self._moved_at = 0.0
        self._goal = float("inf")  # the revisions_checked at which a small count is worked off

    def has_caught_up(self, info):
        # type: (Json) -> bool
        if self._began_at is None:
            self._began_at = self._clock()
        if not self._has_caught_up:
            self._has_caught_up = self._is_at_end(info)
        return self._has_caught_up

    def is_uncertain(self):
        # type: () -> bool
        """Return whether it is pointless to wait any longer for a job that has not shown that it has caught up."""
        if not self._is_filtered or self._began_at is None:
            return False
        return self._clock() - self._began_at >= QUIET_SECONDS

    def _is_at_end(self, info):
        # type: (Json) -> bool
        position = [info.get(key) for key in PROGRESS_KEYS]
        if position != self._position:
            self._position = position
            self._moved_at = self._clock()

        # Batches finish in any order: source_seq ends the newest one, and through_seq the last before a gap.
        has_resumed_only = info.get("source_seq") in START
        if info.get("through_seq") != info.get("source_seq") and not has_resumed_only:
            return False

        pending = info.get("changes_pending")
        if pending is None:
            has_position = info.get("through_seq") not in START
            return has_position and self._clock() - self._moved_at >= QUIET_SECONDS
        checked = info.get("revisions_checked", 0)
        if pending <= SMALL_COUNT:
            self._goal = min(self._goal, checked + pending)
        return bool(checked >= self._goal)


def wait(client, jobs, until_caught_up, pause):
    # type: (Client, list[Job], bool, t.Callable[[], bool]) -> list[Json]
    """Wait until the jobs have connected or caught up, or until pause() returns False. Return those with a problem."""
    if not SCHEDULER.applies_to(client.api()):
        unchecked = _unfinished("cannot be checked, because this CouchDB has no scheduler", NO_SCHEDULER)
        return [dict(job.describe(), **unchecked) for job in jobs]
    progress = {job.name: Progress(job.is_filtered) for job in jobs}
    while True:
        entries = _entries(client, jobs)
        problems = []
        for job in jobs:
            outcome = _outcome(entries[job.name], progress[job.name] if until_caught_up else None)
            if outcome["problem"]:
                problems.append(dict(job.describe(), **outcome))
        is_waiting = any(not job["is_done"] and not job["error"] for job in problems)
        if not is_waiting or not pause():
            return problems


def _entries(client, jobs):
    # type: (Client, list[Job]) -> dict[str, Json]
    """Return the scheduler's entries by job name. An entry is empty until the scheduler has noticed a restart."""
    by_database = {database: client.replications(database) for database in {job.database for job in jobs}}
    entries = {}
    for job in jobs:
        entry = by_database[job.database].get(job.document_id, {})
        if job.replaced_id and base_id(entry) == job.replaced_id:
            entry = {}
        entries[job.name] = entry
    if jobs and not JOB_STATISTICS.applies_to(client.api()):
        _add_statistics(client, list(entries.values()))
    return entries


def _add_statistics(client, entries):
    # type: (Client, list[Json]) -> None
    """Give the running jobs of CouchDB 2 the statistics that only their active tasks have."""
    tasks = {task.get("replication_id"): task for task in client.request("GET", "/_active_tasks")}
    for entry in entries:
        if entry.get("state") == "running":
            entry["info"] = tasks.get(entry["id"])


def _outcome(entry, progress):
    # type: (Json, t.Optional[Progress]) -> Json
    """Return a job's problem or "", the keyword of its error or "", and whether it has come as far as required.

    Without progress, the job need only have started.
    """
    state = entry.get("state")
    info = entry.get("info") or {}
    if state in ("crashing", "error", "failed"):
        keyword = ERROR.search(json.dumps(info))
        error = keyword.group() if keyword else "an error"
        return _unfinished("fails with " + error, error)
    has_started = state == "completed" or (state == "running" and info)
    if not has_started:
        return _unfinished("has not started yet")

    may_lag = False
    problems = []
    if progress and state == "running" and not progress.has_caught_up(info):
        if not progress.is_uncertain():
            return _unfinished("is still catching up", has_started=True)
        may_lag = True
        problems.append("has a filter, and may still be catching up")
    write_failures = info.get("doc_write_failures") or 0
    if write_failures:
        problems.append("had {0} of its documents rejected by the target".format(write_failures))
    return {
        "problem": ", and ".join(problems),
        "error": "",
        "has_started": True,
        "is_done": True,
        "may_lag": may_lag,
        "write_failures": write_failures,
    }


def _unfinished(problem, error="", has_started=False):
    # type: (str, str, bool) -> Json
    return {
        "problem": problem,
        "error": error,
        "has_started": has_started,
        "is_done": False,
        "may_lag": True,
        "write_failures": 0,
    }
