# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a job in the target's replicator, which pulls one database from the source.

The job's document id is derived from both ends, so a repeated call finds the same job.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import calendar
import time
from threading import Lock

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._errors import FleetError, name_list
from ..._host.job import monotonic
from ..._text import plural
from ..api import long_ids, pair, users
from ..api.api import url_path
from ..api.database_api import ALL_REPLICAS, SCHEDULER
from ..api.names import REPLICATOR, USERS, document_name, is_cluster_local
from ..compare import validation
from ..compare.metadata import sequence_number
from . import unreadable
from .metadata_copy import create_target, not_stored

try:
    from urllib.parse import unquote
except ImportError:  # Python 2.7
    from urllib import unquote  # type: ignore[attr-defined, no-redef]

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

SPEC = pair.spec(
    25,
    state={"type": "str", "choices": ["present", "completed", "absent"], "default": "present"},
    continuous={"type": "bool", "default": False},
    since_seq={"type": "str"},
    limit={"type": "int", "default": 600},
    in_use={"type": "list", "elements": "str", "default": []},
    former_sources={"type": "list", "elements": "str", "default": []},
)

STATES = {None: "initializing", "triggered": "running"}
"""Maps a state that the scheduler does not know yet, and the name used before 2.1."""
ACTIVE = ("running", "pending", "crashing")
HEALTHY = (None, "initializing", "triggered", "running", "pending")
"""States worth waiting for. A crashing job backs off exponentially, so it is restarted instead."""
COUNTS = ("docs_read", "docs_written", "doc_write_failures")
CUMULATIVE_STATS = (3, 0)
"""From this version on, a job's doc_write_failures includes those of earlier jobs between the same databases."""
REFUSED_BEFORE = "refused_before"
"""The member of our document that stores that earlier count."""

REMEDIES = (
    (("unauthorized", "forbidden"), "check that both users are server administrators"),
    (("tls_alert", "certificate"), "make the target's replicator trust the certificates of both servers"),
    (
        ("nxdomain", "conn_failed", "econnrefused", "db_not_found"),
        "check that the target reaches both servers at the given addresses",
    ),
    (("too_large", "too_long"), "raise the size limits of the target"),
)
DELETE_ATTEMPTS = 10
STALLED = 10.0
"""Seconds without progress after which the source is searched for ids that the replicator cannot handle, and a job that is crashing
or was overlooked is recreated once."""
PAUSES = (0.3, 5.0)
"""First and longest polling interval. CouchDB delays the start of a job by up to five seconds."""


def wanted(source, target, params):
    # type: (Any, Any, Found) -> Found
    """Return the replication document."""
    here, there = pair.databases(params)
    since = params["since_seq"]
    document = {
        "_id": document_name(source.url, here, there),
        "source": _endpoint(source.address(here), params["source"]),
        "target": _endpoint(target.address(there), params["target"]),
        "create_target": True,
        "continuous": params["continuous"],
    }
    if since is not None:
        # The value is passed on unchanged, and CouchDB 1 accepts only numbers.
        document["since_seq"] = int(since) if since.isdigit() else since
    return document


def _endpoint(url, server):
    # type: (str, Found) -> Found
    """Return an endpoint. Every version accepts this header, and shows it only to administrators and the document's owner."""
    if not server["username"]:
        return {"url": url}
    user = u":".join(to_text(server[name] or "") for name in ("username", "password"))
    return {"url": url, "headers": {"Authorization": "Basic " + to_native(base64.b64encode(to_bytes(user)))}}


def _definition(document):
    # type: (Found) -> Found
    """Return a document without the server's members and our bookkeeping."""
    return {
        name: value
        for name, value in document.items()
        if name == "_id" or not (name.startswith(("_", "owner")) or name == REFUSED_BEFORE)
    }


def _meaning(document):
    # type: (Found) -> Found
    """Return what a replication document copies, from where and to where."""
    meaning = {name: document.get(name) for name in ("continuous", "since_seq", "filter", "selector", "doc_ids")}
    for end in ("source", "target"):
        endpoint = document.get(end)
        meaning[end] = endpoint.get("url") if isinstance(endpoint, dict) else endpoint
    return meaning


class JobList(object):
    """The scheduler's list of all jobs, fetched once because it can be long."""

    def __init__(self):
        # type: () -> None
        self._jobs = None  # type: Optional[List[Found]]
        self._lock = Lock()

    def of(self, target):
        # type: (Any) -> List[Found]
        with self._lock:
            if self._jobs is None:
                self._jobs = target.replications()
            return self._jobs


def _progress(info):
    # type: (Found) -> int
    """Return a number that grows while a job makes progress."""
    counts = [info.get(name) or 0 for name in COUNTS + ("revisions_checked",)]
    return sum(counts) + sequence_number(info.get("through_seq"))


class Poller(object):
    """Polls a job. It may stall for limit seconds, or crash for a quarter of that, which allows two attempts."""

    def __init__(self, limit, clock, sleep):
        # type: (float, Callable[[], float], Callable[[float], Any]) -> None
        self._limit = limit
        self._clock = clock
        self._sleep = sleep
        self._pause = PAUSES[0]
        self._progress = -1
        self._since = clock()

    def idle(self):
        # type: () -> float
        """Return the seconds since the last progress."""
        return self._clock() - self._since

    def reset(self):
        # type: () -> None
        """Start over for a new job, whose counters can be lower."""
        self._progress, self._since, self._pause = -1, self._clock(), PAUSES[0]

    def wait(self, job):
        # type: (Found) -> bool
        """Sleep and return True, or return False once the limit is reached."""
        reached = _progress(job.get("info") or {})
        if reached > self._progress:
            self._progress, self._since = reached, self._clock()
        if self.idle() >= self._limit / (1.0 if job["state"] in HEALTHY else 4.0):
            return False
        self._sleep(self._pause)
        self._pause = min(1.5 * self._pause, PAUSES[1])
        return True


class Replication(object):
    """The job for one database. source and target are clients."""

    def __init__(self, source, target, params, others):
        # type: (Any, Any, Found, JobList) -> None
        self._source = source
        self._target = target
        self._databases = pair.databases(params)
        self._wanted = wanted(source, target, params)
        self._params = params
        self._others = others
        self._refused_before = 0

    def ensure(self, state, check_mode):
        # type: (str, bool) -> Found
        if state == "absent":
            return self._remove(check_mode)
        found, job = self._find()
        is_same = not found or _definition(found) == self._wanted
        if job and is_same and not self._is_obsolete(job):
            return dict(self._status(job), changed=False)
        self._prepare(check_mode)
        return self._begin(check_mode)

    def complete(self, check_mode, poller, report):
        # type: (bool, Poller, pair.Report) -> Found
        """Wait until the target has what the source had at this call, except for rejected documents."""
        try:
            result = self._catch_up(check_mode, poller, report)
        finally:
            restored = self._restore_validation(check_mode)
        is_users = self._databases[1] == USERS and not check_mode
        resolved = is_users and users.resolve_auth_conflict(self._source, self._target, *self._databases)
        return dict(result, changed=result["changed"] or restored or resolved)

    def _catch_up(self, check_mode, poller, report):
        # type: (bool, Poller, pair.Report) -> Found
        found, job = self._find()
        # The starting sequence matters only if the caller names one.
        same = [self._wanted] if "since_seq" in self._wanted else [self._wanted, dict(self._wanted, **_since(found))]
        is_joined = job is not None and job["state"] in HEALTHY and (not found or _definition(found) in same)
        if job and is_joined:
            if check_mode:
                return dict(self._status(job), changed=True)
            job = self._wait(job["doc_id"], poller, report)
        status = {}  # type: Found
        if job:
            status = self._status(job)
        if job and self._is_current(job, status) and ((found and is_joined) or "since_seq" not in self._wanted):
            return dict(status, changed=False)
        if status.get("doc_write_failures"):
            # The replicator never retries rejected documents.
            self._wanted.setdefault("since_seq", 0)
        self._prepare(check_mode)
        if check_mode:
            return self._begin(check_mode)
        is_exempt = validation.exempt(self._source, self._target, self._databases, self._params["target"]["username"])
        status = self._run(poller, report)
        # The server reloads validation functions asynchronously, so the first batch can still have met the old ones.
        # Without an earlier document, only a second job separates new rejections from those in the checkpoint.
        if status["doc_write_failures"] and (
            long_ids.copy(self._source, self._target, self._databases) or is_exempt or not found
        ):
            self._wanted.setdefault("since_seq", 0)
            status = self._run(poller, report)
        return dict(status, changed=True)

    def _run(self, poller, report):
        # type: (Poller, pair.Report) -> Found
        self._start()
        return self._status(self._wait(self._wanted["_id"], poller, report))

    def _restore_validation(self, check_mode):
        # type: (bool) -> bool
        return validation.restore(
            self._target, self._databases[1], self._databases[1] not in self._params["in_use"], check_mode
        )

    def _find(self):
        # type: () -> Tuple[Optional[Found], Optional[Found]]
        """Return our document and its job, or else an equivalent job of another user."""
        found = self._target.document(REPLICATOR, self._wanted["_id"])
        self._refused_before = (found or {}).get(REFUSED_BEFORE, 0)
        return found, self._job(found) if found else self._foreign_job()

    def _is_current(self, job, status):
        # type: (Found, Found) -> bool
        """Return whether a job completed without rejections and the source has not changed since."""
        is_completed = job["state"] == "completed" and not self._is_obsolete(job)
        return is_completed and status["changes_pending"] == 0 and not status["doc_write_failures"]

    def _wait(self, name, poller, report):
        # type: (str, Poller, pair.Report) -> Found
        poller.reset()
        is_ours = name == self._wanted["_id"]
        may_search = may_recreate_overlooked = is_ours
        while True:
            job = self._job(self._target.document(REPLICATOR, name) or {"_id": name})
            if job["state"] == "completed":
                return job
            info = job.get("info") or {}
            report({"docs_read": info.get("docs_read") or 0, "state": job["state"]})
            keep_waiting = job["state"] != "failed" and poller.wait(job)
            is_stalled = poller.idle() >= STALLED or not keep_waiting
            recreate = False
            if is_stalled and may_recreate_overlooked and job["state"] is None:
                # The replicator skips the first documents of a _replicator that was recreated within a second (3.3.1).
                may_recreate_overlooked = False
                recreate = True
            elif is_stalled and may_search and job["state"] in ("running", "crashing"):
                may_search = False
                copied = long_ids.copy(self._source, self._target, self._databases)
                # The scheduler's own restart of a job can keep failing as unauthorized although the credentials are valid (3.2.2).
                recreate = copied > 0 or job["state"] == "crashing"
            if recreate:
                self._start()
                poller.reset()
            elif not keep_waiting:
                raise self._stuck(job)

    def _stuck(self, job):
        # type: (Found) -> FleetError
        error = to_native((job.get("info") or {}).get("error") or "")
        state = STATES.get(job["state"], job["state"])
        found = "The replication of {0} makes no progress. It is {1}".format(to_native(self._databases[0]), state)
        remedy = next((text for words, text in REMEDIES if any(word in error for word in words)), "")
        damaged = [] if remedy else self._unreadable()
        if damaged:
            found += " because the source cannot read {0}".format(name_list([to_native(name) for name in damaged]))
            remedy = "restore these documents in the source from another replica or a backup, or purge them there"
        remedy = (remedy or "look up the job in the target's log") + ". The next call resumes the job"
        return FleetError(found + (error and ": " + error[:400]), remedy=remedy, reason="job")

    def _unreadable(self):
        # type: () -> List[str]
        """A failed search must not hide the job's own error."""
        try:
            return unreadable.find(self._source, self._target, self._databases)
        except FleetError:
            return []

    def _begin(self, check_mode):
        # type: (bool) -> Found
        if not check_mode:
            self._start()
        return dict(self._status({"doc_id": self._wanted["_id"], "state": "initializing"}), changed=True)

    def _remove(self, check_mode):
        # type: (bool) -> Found
        names = {document_name(url, *self._databases) for url in [self._source.url] + self._params["former_sources"]}
        found = [name for name in sorted(names) if self._target.document(REPLICATOR, name)]
        if not check_mode:
            for name in found:
                self._delete(name)
        restored = self._restore_validation(check_mode)
        return dict(self._status({"doc_id": self._wanted["_id"], "state": "absent"}), changed=bool(found) or restored)

    def _delete(self, name):
        # type: (str) -> None
        """Delete every live revision, because each holds the passwords.

        The replicator writes a job's state to one replica only, so a read with the usual quorum can miss a revision.
        """
        for _attempt in range(DELETE_ATTEMPTS):
            current = self._target.find(url_path(REPLICATOR, name) + "?conflicts=true&r={0}".format(ALL_REPLICAS))
            if current is None:
                return
            try:
                for revision in current.get("_conflicts", []) + [current["_rev"]]:
                    self._target.remove(REPLICATOR, dict(current, _rev=revision))
            except FleetError as error:
                if error.facts.get("http_status") not in (404, 409):
                    raise
        raise FleetError(
            "The replication document {0} could not be deleted".format(name), remedy="run again", reason="job"
        )

    def _start(self):
        # type: () -> None
        """Recreate the document, because versions before 2.1 do not allow an update."""
        found = self._target.document(REPLICATOR, self._wanted["_id"])
        counted = 0
        if found:
            counted = self._counted(self._job(found))
            self._delete(found["_id"])
        self._refused_before = counted if self._target.api() >= CUMULATIVE_STATS else 0
        document = dict(self._wanted)
        if self._refused_before:
            document[REFUSED_BEFORE] = self._refused_before
        self._target.save(REPLICATOR, document)
        stored = self._target.document(REPLICATOR, document["_id"]) or {}
        if not stored or _meaning(stored) != _meaning(document):
            raise not_stored(self._target, REPLICATOR, [document["_id"]])

    @staticmethod
    def _counted(job):
        # type: (Found) -> int
        return (job.get("info") or {}).get("doc_write_failures") or 0

    def _prepare(self, check_mode):
        # type: (bool) -> None
        for name in filter(is_cluster_local, self._databases):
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
        create_target(self._source, self._target, self._databases, check_mode)

    def _job(self, document):
        # type: (Found) -> Found
        """Return a job's status from the scheduler, or from its document before 2.1."""
        name = document["_id"]
        if self._target.api() >= SCHEDULER:
            job = self._target.replication(name) or {"doc_id": name, "state": "initializing"}
            # Before 3.0, the info of a failing job is the error text.
            return job if isinstance(job.get("info") or {}, dict) else dict(job, info={"error": job["info"]})
        info = dict(document.get("_replication_stats") or {}, error=document.get("_replication_state_reason"))
        return {"doc_id": name, "state": document.get("_replication_state"), "info": info}

    def _foreign_job(self):
        # type: () -> Optional[Found]
        """Return another user's equivalent job. The server would reject a duplicate."""
        if self._target.api() < SCHEDULER:
            return None
        return next(
            (job for job in self._others.of(self._target) if job["state"] in ACTIVE and self._is_same(job)), None
        )

    def _is_same(self, job):
        # type: (Found) -> bool
        """The id of an active job ends with its options: +continuous+create_target."""
        ends = all(_normalized(job[end]) == _normalized(self._wanted[end]["url"]) for end in ("source", "target"))
        return ends and ("+continuous" in job["id"]) == self._wanted["continuous"]

    def _is_obsolete(self, job):
        # type: (Found) -> bool
        """Return whether a completed job's target was deleted or, from 3.3 on, recreated."""
        if job["state"] != "completed":
            return False
        try:
            made = self._target.database(self._databases[1])["instance_start_time"]
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return True
        if self._target.api() < (3, 0):
            return False
        return int(made) > calendar.timegm(time.strptime(job["last_updated"], "%Y-%m-%dT%H:%M:%SZ"))

    def _status(self, job):
        # type: (Found) -> Found
        info = job.get("info") or {}
        status = {name: info.get(name) for name in COUNTS}
        if status["doc_write_failures"]:
            # A lower count means that the target was recreated.
            refused_now = status["doc_write_failures"] - self._refused_before
            status["doc_write_failures"] = refused_now if refused_now >= 0 else status["doc_write_failures"]
        state = STATES.get(job["state"], job["state"])
        status.update(document=job["doc_id"], state=state, error=info.get("error"), changes_pending=self._pending(info))
        if status["doc_write_failures"]:
            status["warnings"] = [str(refused(self._databases[1], status["doc_write_failures"]))]
        return status

    def _pending(self, info):
        # type: (Found) -> Optional[int]
        """Query the source, because the replicator usually reports null."""
        since = info.get("through_seq") or info.get("checkpointed_source_seq")
        return None if since is None else self._source.pending(self._databases[0], since)


def refused(database, count):
    # type: (str, int) -> FleetError
    return FleetError(
        "{0} rejected {1}".format(to_native(database), plural(count, "document")),
        remedy="check the target's validate_doc_update functions and size limits, and that it can compile the design documents. Then"
        " replicate again with since_seq 0, as state=completed does. couchdb_compare names the missing documents",
    )


def _since(document):
    # type: (Optional[Found]) -> Found
    """Return a document's since_seq member, if any."""
    return {"since_seq": document["since_seq"]} if document and "since_seq" in document else {}


def _normalized(url):
    # type: (str) -> str
    """Normalize escaping and the trailing slash."""
    return unquote(url).rstrip("/")


def replicate(params, connect, check_mode, clock=monotonic, sleep=time.sleep, report=pair.silent):
    # type: (Found, Callable[[Found], Any], bool, Callable[[], float], Callable[[float], Any], pair.Report) -> Found
    """Return the result of couchdb_replication."""
    others = JobList()

    def process(one, report):
        # type: (Found, pair.Report) -> Found
        if one["state"] == "completed" and one["continuous"]:
            raise FleetError(
                "A continuous job is never completed", "continuous=false", "use state=present", reason="job"
            )
        job = Replication(connect(one["source"]), connect(one["target"]), one, others)
        if one["state"] == "completed":
            return job.complete(check_mode, Poller(one["limit"], clock, sleep), report)
        return job.ensure(one["state"], check_mode)

    result = pair.for_each(dict(params, in_use=set(params["in_use"])), process, report)
    if params["state"] == "absent" and result["changed"] and not check_mode:
        _compact(connect(params["target"]))
    return result


def _compact(target):
    # type: (Any) -> None
    """Drop the old revisions of deleted replication documents, which still hold the passwords. Cloudant does not allow it."""
    try:
        target.request("POST", url_path(REPLICATOR, "_compact"), {})
    except FleetError as error:
        if "http_status" not in error.facts:
            raise
