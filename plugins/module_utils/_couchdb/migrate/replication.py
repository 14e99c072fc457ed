# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a job in the target's replicator, which pulls one database from the source.

The job's document id is derived from both ends, so a repeated call finds the same job. If there is no such document,
an equivalent job of another user is reused. Another user's document is never changed or deleted.

With state=completed, a call returns once a job has completed, and fails if the job makes no progress. The target then
has what the source had at the call, except for the rejected documents in doc_write_failures. The exemption from
validation (see validation.py) is removed after a failure too.

It relies on what the replicator reports, and does not compare the databases: couchdb_compare does.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._host.job import monotonic
from ..._text import plural
from ..._version_rules.couchdb import CUMULATIVE_STATS, TARGET_CREATION_TIME
from ..api import long_ids, pair, users
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.database_api import ALL_REPLICAS
from ..api.names import REPLICATOR, USERS, document_name, is_cluster_local
from ..compare import validation
from . import finish_marker, unreadable
from .metadata_copy import create_target, not_stored
from .replication_document import (
    REFUSED_BEFORE,
    Document,  # noqa: F401
    definition,
    meaning,
    wanted,
)
from .replication_jobs import (
    COUNTS,
    HEALTHY,
    Job,  # noqa: F401
    JobList,
    info_of,
    job_of,
    progress_of,
    state_name,
)

Result = t.Dict[str, t.Any]
"""What couchdb_replication returns for one database."""

SPEC = pair.spec(
    parallel=25,
    state={"type": "str", "choices": ["present", "completed", "absent", "restarted"], "default": "present"},
    continuous={"type": "bool", "default": False},
    since_seq={"type": "str"},
    limit={"type": "int", "default": 600},
    in_use={"type": "list", "elements": "str", "default": []},
    former_sources={"type": "list", "elements": "str", "default": []},
    force=finish_marker.FORCE,
    finished={"type": "dict", "default": {}},
    restart_id={"type": "str"},
    job_ids={"type": "list", "elements": "str", "default": []},
    restore={"type": "dict"},
)
SPEC["required_if"] = [("state", "restarted", ["restart_id"])]


REMEDIES = (
    (("unauthorized", "forbidden"), "check that both users are server administrators"),
    (("tls_alert", "certificate"), "make the target's replicator trust the certificates of both servers"),
    (
        ("nxdomain", "conn_failed", "econnrefused", "db_not_found"),
        "check that the target reaches both servers at the given addresses",
    ),
    (("too_large", "too_long"), "raise the size limits of the target"),
)
"""Words in a job's error, and the remedy if it has any of them."""
LONGEST_ERROR = 400
DELETE_ATTEMPTS = 10
STALLED = 10.0
"""Seconds without progress after which Replication._wait() tries to get a job going."""
PAUSES = (0.3, 5.0)
"""First and longest polling interval. CouchDB delays the start of a job by up to five seconds."""
PAUSE_GROWTH = 1.5


def replicate(params, connect, check_mode, clock=monotonic, sleep=time.sleep, report=pair.silent):
    # type: (dict[str, t.Any], pair.Connect, bool, pair.Clock, pair.Sleep, pair.Report) -> dict[str, t.Any]
    """Return the result of couchdb_replication."""
    job_list = JobList()

    def replicate_database(options, report):
        # type: (dict[str, t.Any], pair.Report) -> Result
        if options["state"] == "completed" and options["continuous"]:
            problem = "A continuous job is never completed"
            raise FleetError(problem, "continuous=false", "use state=present", reason="job")
        replication = Replication(connect(options["source"]), connect(options["target"]), options, job_list)
        if options["state"] == "completed":
            result = replication.complete(check_mode, Poller(options["limit"], clock, sleep), report)
        elif options["state"] == "absent":
            result = replication.remove(check_mode)
        else:
            result = replication.ensure_present(check_mode)
        return _judged(result, pair.databases(options).target, bool(options.get("force")))

    result = pair.for_each(dict(params, in_use=set(params["in_use"])), replicate_database, report)
    if params["state"] == "absent" and result["changed"] and not check_mode:
        _compact_replicator(connect(params["target"]))
    return result


class Poller(object):
    """Paces the polls of a job.

    The job may stall for limit seconds. In a state that is not HEALTHY it gets a quarter of that, which allows a
    crashing job two attempts.
    """

    def __init__(self, limit, clock, sleep):
        # type: (float, pair.Clock, pair.Sleep) -> None
        self._limit = limit
        self._clock = clock
        self._sleep = sleep
        self._first_pause, self._longest_pause = PAUSES
        self.reset()

    def reset(self):
        # type: () -> None
        """Start over for a new job, whose counters can be lower."""
        self._progress = -1  # the first poll always counts as progress
        self._progress_time = self._clock()
        self._pause = self._first_pause

    def idle_seconds(self):
        # type: () -> float
        """Return the seconds since the last progress."""
        return self._clock() - self._progress_time

    def wait(self, job):
        # type: (Job) -> bool
        """Sleep and return True, or return False once the limit is reached."""
        progress = progress_of(job)
        if progress > self._progress:
            self._progress = progress
            self._progress_time = self._clock()
        limit = self._limit if job["state"] in HEALTHY else self._limit / 4.0
        if self.idle_seconds() >= limit:
            return False
        self._sleep(self._pause)
        self._pause = min(PAUSE_GROWTH * self._pause, self._longest_pause)
        return True


class Replication(object):
    """The job for one database."""

    def __init__(self, source, target, params, job_list):
        # type: (Client, Client, dict[str, t.Any], JobList) -> None
        self._source = source
        self._target = target
        self._databases = pair.databases(params)
        self._wanted = wanted(source, target, params)
        self._params = params
        self._job_list = job_list
        # The part of the job's doc_write_failures that comes from earlier jobs.
        self._rejected_before = 0

    def ensure_present(self, check_mode):
        # type: (bool) -> Result
        """Start the job, unless it exists as it is wanted and is not obsolete."""
        document, job = self._find()
        is_as_wanted = not document or definition(document) == self._wanted
        if job and is_as_wanted and not self._is_obsolete(job):
            return dict(self._status(job), changed=False)
        self._prepare_target(check_mode)
        if not check_mode:
            self._start()
        return self._result_without_job("initializing", changed=True)

    def remove(self, check_mode):
        # type: (bool) -> Result
        """Delete our documents for the source's present and former URLs, and any exemption from validation."""
        # The marker comes first: after an interruption, the remaining document makes the role repeat this call.
        is_newly_marked = self._mark_finished(check_mode)
        source_urls = [self._source.url] + self._params["former_sources"]
        names = {document_name(url, self._databases.source, self._databases.target) for url in source_urls}
        existing = [name for name in sorted(names) if self._target.document(REPLICATOR, name)]
        if not check_mode:
            for name in existing:
                self._delete(name)
        had_exemption = self._restore_validation(check_mode)
        return self._result_without_job("absent", changed=bool(existing) or had_exemption or is_newly_marked)

    def _mark_finished(self, check_mode):
        # type: (bool) -> bool
        """Mark the target if the caller lists it as finished, and return whether that changes it."""
        if self._databases.source not in self._params.get("finished", ()):
            return False
        source_seq = self._params["finished"][self._databases.source]
        former_urls = self._params["former_sources"]
        return finish_marker.write(self._source, self._target, self._databases, former_urls, source_seq, check_mode)

    def complete(self, check_mode, poller, report):
        # type: (bool, Poller, pair.Report) -> Result
        """Wait until the target has what the source had at this call, except for rejected documents."""
        try:
            result = self._catch_up(check_mode, poller, report)
        finally:
            had_exemption = self._restore_validation(check_mode)
        had_conflict = False
        if self._databases.target == USERS and not check_mode:
            had_conflict = users.resolve_auth_conflict(
                self._source, self._target, self._databases.source, self._databases.target
            )
        return dict(result, changed=result["changed"] or had_exemption or had_conflict)

    def _catch_up(self, check_mode, poller, report):
        # type: (bool, Poller, pair.Report) -> Result
        """Wait for the existing job if that can help, and run a new one unless the target is then up to date."""
        document, job = self._find()
        if job:
            is_awaited = self._is_worth_awaiting(document, job)
            if is_awaited:
                if check_mode:
                    return dict(self._status(job), changed=True)
                job = self._wait(job["doc_id"], poller, report)
            status = self._status(job)
            # A sequence that the caller names applies to every call. Only our own running job is known to start there.
            honors_since_seq = "since_seq" not in self._wanted or (is_awaited and bool(document))
            if self._is_up_to_date(job, status) and honors_since_seq:
                return dict(status, changed=False)
            if status["doc_write_failures"]:
                self._reread_rejected_documents()
        self._prepare_target(check_mode)
        if check_mode:
            return self._result_without_job("initializing", changed=True)
        return dict(self._run_exempted(poller, report, is_first_job=not document), changed=True)

    def _is_worth_awaiting(self, document, job):
        # type: (t.Optional[Document], Job) -> bool
        """Return whether an existing job is healthy, and defined as it is wanted."""
        if job["state"] not in HEALTHY:
            return False
        if not document:  # an equivalent job of another user
            return True
        existing = definition(document)
        # The starting sequence matters only if the caller names one.
        if "since_seq" not in self._wanted:
            existing.pop("since_seq", None)
        return existing == self._wanted

    def _is_up_to_date(self, job, status):
        # type: (Job, Result) -> bool
        """Return whether a job completed without rejections and the source has not changed since."""
        if job["state"] != "completed" or self._is_obsolete(job):
            return False
        return status["changes_pending"] == 0 and not status["doc_write_failures"]

    def _reread_rejected_documents(self):
        # type: () -> None
        """Make the next job read from the start, unless the caller names a sequence."""
        # The replicator never retries rejected documents.
        self._wanted.setdefault("since_seq", 0)

    def _run_exempted(self, poller, report, is_first_job):
        # type: (Poller, pair.Report, bool) -> Result
        """Run a job with the exemption from validation, and another if that can clear or clarify its rejections."""
        is_exempt = validation.exempt(self._source, self._target, self._databases, self._params["target"]["username"])
        status = self._run(poller, report)
        if not status["doc_write_failures"]:
            return status
        has_copied_long_ids = long_ids.copy(self._source, self._target, self._databases) > 0
        # The server reloads validation functions asynchronously, so the first batch can still have met the old ones.
        # Without an earlier document, only a second job separates new rejections from those in the checkpoint.
        if has_copied_long_ids or is_exempt or is_first_job:
            self._reread_rejected_documents()
            return self._run(poller, report)
        return status

    def _run(self, poller, report):
        # type: (Poller, pair.Report) -> Result
        """Start our job, and return its status once it has completed."""
        self._start()
        return self._status(self._wait(self._wanted["_id"], poller, report))

    def _restore_validation(self, check_mode):
        # type: (bool) -> bool
        """Remove any exemption from validation, and return whether there was one."""
        may_purge = self._databases.target not in self._params["in_use"]
        return validation.restore(self._target, self._databases.target, may_purge, check_mode)

    def _find(self):
        # type: () -> tuple[t.Optional[Document], t.Optional[Job]]
        """Return our document and its job. Without our document, the job is another user's equivalent one, or None."""
        document = self._target.document(REPLICATOR, self._wanted["_id"])
        if not document:
            # The server would reject a duplicate of that job.
            return None, self._job_list.equivalent_job(self._target, self._wanted)
        self._rejected_before = document.get(REFUSED_BEFORE, 0)
        return document, job_of(self._target, document)

    def _wait(self, name, poller, report):
        # type: (str, Poller, pair.Report) -> Job
        """Return the job of a document once it has completed, and fail if it makes no progress.

        If our own job stalls, two remedies are tried, each once: recreating a job that the replicator has overlooked,
        and copying the documents with long ids, on which it stalls.
        """
        poller.reset()
        is_ours = name == self._wanted["_id"]
        may_recreate_overlooked = is_ours
        may_copy_long_ids = is_ours
        while True:
            document = self._target.document(REPLICATOR, name) or {"_id": name}
            job = job_of(self._target, document)
            if job["state"] == "completed":
                return job
            report({"docs_read": info_of(job).get("docs_read") or 0, "state": job["state"]})
            has_time_left = False
            if job["state"] != "failed":
                has_time_left = poller.wait(job)
            is_stalled = poller.idle_seconds() >= STALLED or not has_time_left
            needs_restart = False
            if is_stalled and may_recreate_overlooked and job["state"] is None:
                # The replicator skips the first documents of a _replicator that was recreated within a second (3.3.1).
                may_recreate_overlooked = False
                needs_restart = True
            elif is_stalled and may_copy_long_ids and job["state"] in ("running", "crashing"):
                may_copy_long_ids = False
                copied = long_ids.copy(self._source, self._target, self._databases)
                # The scheduler's own restart of a job can keep failing as unauthorized although the credentials are
                # valid (3.2.2).
                needs_restart = copied > 0 or job["state"] == "crashing"
            if needs_restart:
                self._start()
                poller.reset()
            elif not has_time_left:
                raise self._no_progress_error(job)

    def _no_progress_error(self, job):
        # type: (Job) -> FleetError
        job_error = to_native(info_of(job).get("error") or "")
        database = to_native(self._databases.source)
        problem = "The replication of {0} makes no progress. It is {1}".format(database, state_name(job))
        remedy = _known_remedy(job_error)
        if not remedy:
            damaged = [to_native(name) for name in self._unreadable_documents()]
            if damaged:
                problem += " because the source cannot read {0}".format(name_list(damaged))
                remedy = "restore these documents in the source from another replica or a backup, or purge them there"
            else:
                remedy = "look up the job in the target's log"
        if job_error:
            problem += ": " + job_error[:LONGEST_ERROR]
        return FleetError(problem, remedy=remedy + ". The next call resumes the job", reason="job")

    def _unreadable_documents(self):
        # type: () -> list[str]
        try:
            return unreadable.find(self._source, self._target, self._databases)
        except FleetError:  # a failed search must not hide the job's own error
            return []

    def _prepare_target(self, check_mode):
        # type: (bool) -> None
        """Refuse a replication that must not or cannot run, and create the target database."""
        for name in self._databases:
            if is_cluster_local(name):
                raise FleetError(
                    "{0} is a system database and must stay in its cluster".format(to_native(name)),
                    remedy="leave it out; recreate the documents of a replicator database by hand",
                    reason="system",
                )
        if not self._target.is_admin():
            raise FleetError(
                "The target user is not a server administrator and cannot write design documents",
                remedy="set the target's username and password to those of an administrator",
                reason="credentials",
            )
        if not self._params.get("force"):
            finish_marker.require_unfinished(self._source, self._target, self._databases)
        create_target(self._source, self._target, self._databases, check_mode)

    def _start(self):
        # type: () -> None
        """Write our document in place of any earlier one, and read it back."""
        earlier = self._target.document(REPLICATOR, self._wanted["_id"])
        rejected = 0
        if earlier:
            rejected = info_of(job_of(self._target, earlier)).get("doc_write_failures") or 0
            # Versions before 2.1 do not allow an update.
            self._delete(earlier["_id"])
        self._rejected_before = rejected if CUMULATIVE_STATS.applies_to(self._target.api()) else 0
        document = dict(self._wanted)
        if self._rejected_before:
            document[REFUSED_BEFORE] = self._rejected_before
        self._target.save(REPLICATOR, document)
        stored = self._target.document(REPLICATOR, document["_id"])
        if not stored or meaning(stored) != meaning(document):
            raise not_stored(self._target, REPLICATOR, [document["_id"]])

    def _delete(self, name):
        # type: (str) -> None
        """Delete every live revision of a replication document, because each holds the passwords."""
        # The replicator writes a job's state to one replica only, so a read with the usual quorum can miss a revision.
        path = url_path(REPLICATOR, name) + "?conflicts=true&r={0}".format(ALL_REPLICAS)
        for _attempt in range(DELETE_ATTEMPTS):
            document = self._target.find(path)
            if document is None:
                return
            try:
                for revision in document.get("_conflicts", []) + [document["_rev"]]:
                    self._target.remove(REPLICATOR, dict(document, _rev=revision))
            except FleetError as error:
                has_changed_meanwhile = error.facts.get("http_status") in (404, 409)
                if not has_changed_meanwhile:
                    raise
        problem = "The replication document {0} could not be deleted".format(name)
        raise FleetError(problem, remedy="run again", reason="job")

    def _is_obsolete(self, job):
        # type: (Job) -> bool
        """Return whether a completed job's target was deleted or, from 3.3 on, recreated."""
        if job["state"] != "completed":
            return False
        try:
            created = self._target.database(self._databases.target)["instance_start_time"]
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return True
        if not TARGET_CREATION_TIME.applies_to(self._target.api()):
            return False
        completed = calendar.timegm(time.strptime(job["last_updated"], "%Y-%m-%dT%H:%M:%SZ"))
        return int(created) > completed

    def _result_without_job(self, state, changed):
        # type: (str, bool) -> Result
        """Return the result for our job when the replicator has nothing to report of it."""
        return dict(self._status({"doc_id": self._wanted["_id"], "state": state}), changed=changed)

    def _status(self, job):
        # type: (Job) -> Result
        """Return the result for a job, without changed. doc_write_failures counts only its own rejections."""
        info = info_of(job)
        status = {name: info.get(name) for name in COUNTS}
        rejected = status["doc_write_failures"]
        # A count below the earlier one means that the target was recreated.
        if rejected and rejected >= self._rejected_before:
            status["doc_write_failures"] = rejected - self._rejected_before
        status["document"] = job["doc_id"]
        status["state"] = state_name(job)
        status["error"] = info.get("error")
        status["changes_pending"] = self._pending_changes(info)
        return status

    def _pending_changes(self, info):
        # type: (dict[str, t.Any]) -> t.Optional[int]
        """Return how many documents of the source changed after a job's sequence, or None if that is unknown."""
        since = info.get("through_seq") or info.get("checkpointed_source_seq")
        if since is None:
            return None
        # The replicator's own changes_pending is usually null.
        return self._source.pending(self._databases.source, since)


def _known_remedy(job_error):
    # type: (str) -> str
    """Return the remedy for a job's error, or "" if REMEDIES has none."""
    for words, remedy in REMEDIES:
        if any(word in job_error for word in words):
            return remedy
    return ""


def _judged(result, database, force):
    # type: (Result, str, bool) -> Result
    """Fail if a completed job has left out documents. With force, or while the job runs, only add a warning."""
    if not result["doc_write_failures"]:
        return result
    problem = "{0} rejected {1}".format(to_native(database), plural(result["doc_write_failures"], "document"))
    remedy = (
        "check the target's validate_doc_update functions and size limits,"
        " and that it can compile the design documents."
        " Then replicate again with since_seq 0, as state=completed does. couchdb_compare names the missing documents"
    )
    if result["state"] == "completed" and not force:
        raise FleetError(problem, remedy=remedy + ". To do without them, set force=true", reason="rejected", **result)
    return dict(result, warnings=[str(FleetError(problem, remedy=remedy))])


def _compact_replicator(target):
    # type: (Client) -> None
    """Drop the old revisions of deleted replication documents, which still hold the passwords."""
    try:
        target.request("POST", url_path(REPLICATOR, "_compact"), {})
    except FleetError as error:
        # A refusal is tolerated, because Cloudant does not allow the request.
        if "http_status" not in error.facts:
            raise
