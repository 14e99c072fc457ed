# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A job of the replicator of the new cluster, which fetches a database from the old one.

Its document has a name made of where the data comes from and goes to, so that whoever asks for the same finds the same job.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import calendar
import re
import time
from threading import Lock

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb import pair
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.client import NODE_PROXY
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.database_api import SCHEDULER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.names import OF_THE_CLUSTER, document_name
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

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
)

JOBS = "_replicator"
STATES = {None: "initializing", "triggered": "running"}
"""What a scheduler does not know for a moment, and what the documents of releases without one (before 2.1) call otherwise."""
AT_WORK = ("running", "pending", "crashing")
GOING = (None, "initializing", "triggered", "running", "pending")
"""A job that crashes waits ever longer before it tries again. It is better begun anew."""
COUNTS = ("docs_read", "docs_written", "doc_write_failures")
ADDS_UP = (3, 0)
"""From this release on a job counts what earlier ones between the two databases were refused, and will do so for ever."""
REFUSED_BEFORE = "refused_before"
"""Where our document keeps that number. CouchDB does not mind."""

PAUSES = (0.3, 5.0)
"""Seconds between two looks at a job, at first and at last. A job begins up to five seconds late, by CouchDB's own wish."""


def wanted(source, target, params):
    # type: (Any, Any, Found) -> Found
    """The document of the job."""
    here, there = pair.databases(params)
    since = params["since_seq"]
    document = {
        "_id": document_name(source.url, here, there),
        "source": _end(source.address(here), params["source"]),
        "target": _end(target.address(there), params["target"]),
        "create_target": True,
        "continuous": params["continuous"],
    }
    if since is not None:
        # A source before 2.0 understands numbers only, and gets what stands here.
        document["since_seq"] = int(since) if since.isdigit() else since
    return document


def _end(url, server):
    # type: (str, Found) -> Found
    """One end of a replication. All releases understand this header, and show it to administrators and the document's owner only."""
    if not server["username"]:
        return {"url": url}
    user = u":".join(to_text(server[name] or "") for name in ("username", "password"))
    return {"url": url, "headers": {"Authorization": "Basic " + to_native(base64.b64encode(to_bytes(user)))}}


def _own(document):
    # type: (Found) -> Found
    """What a document asks for: it without what the server adds, and without what we keep in it."""
    return {
        name: value
        for name, value in document.items()
        if name == "_id" or not (name.startswith(("_", "owner")) or name == REFUSED_BEFORE)
    }


class Others(object):
    """The jobs that others began, asked for once: where there are thousands, the answer is long."""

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


def _reached(info):
    # type: (Found) -> int
    """A number that grows as long as a job gets on. One that crashes begins again at its last checkpoint, and says nothing meanwhile."""
    sequence = re.search(r"\d+", str(info.get("through_seq")))
    counts = [info.get(name) or 0 for name in COUNTS + ("revisions_checked",)]
    return sum(counts) + (int(sequence.group(0)) if sequence else 0)


class Patience(object):
    """Waits for a job. limit: seconds for which it may make no progress; it may crash for a quarter of them, which is two attempts."""

    def __init__(self, limit, clock, sleep):
        # type: (float, Callable[[], float], Callable[[float], Any]) -> None
        self._limit = limit
        self._clock = clock
        self._sleep = sleep
        self._pause = PAUSES[0]
        self._reached = -1
        self._since = clock()

    def has(self, job):
        # type: (Found) -> bool
        """Whether to look again, a while later."""
        reached = _reached(job.get("info") or {})
        if reached > self._reached:
            self._reached, self._since = reached, self._clock()
        if self._clock() - self._since >= self._limit / (1.0 if job["state"] in GOING else 4.0):
            return False
        self._sleep(self._pause)
        self._pause = min(1.5 * self._pause, PAUSES[1])
        return True


class Replication(object):
    """The job for one database. source and target are clients."""

    def __init__(self, source, target, params, others):
        # type: (Any, Any, Found, Others) -> None
        self._source = source
        self._target = target
        self._databases = pair.databases(params)
        self._wanted = wanted(source, target, params)
        self._others = others
        self._refused_before = 0

    def ensure(self, state, check_mode):
        # type: (str, bool) -> Found
        found, job = self._look()
        if state == "absent":
            return self._remove(found, check_mode)
        is_same = not found or _own(found) == self._wanted
        if job and is_same and not self._is_void(job):
            return dict(self._told(job), changed=False)
        return self._begin(found, check_mode)

    def complete(self, check_mode, patience, tell):
        # type: (bool, Patience, pair.Tell) -> Found
        """Has the target hold what the source held when this was called, but for what it refuses."""
        found, job = self._look()
        # From where it began does not matter, unless this is asked for.
        same = [self._wanted] if "since_seq" in self._wanted else [self._wanted, dict(self._wanted, **_since(found))]
        is_joined = job is not None and job["state"] in GOING and (not found or _own(found) in same)
        if job and is_joined:
            if check_mode:
                return dict(self._told(job), changed=True)
            job = self._wait(job["doc_id"], patience, tell)
        told = self._told(job) if job else {}
        if job and self._has_all(job, told) and ((found and is_joined) or "since_seq" not in self._wanted):
            return dict(told, changed=False)
        if told.get("doc_write_failures"):
            # Nobody comes back to them otherwise.
            self._wanted.setdefault("since_seq", 0)
        begun = self._begin(found, check_mode)
        return begun if check_mode else dict(self._told(self._wait(begun["document"], patience, tell)), changed=True)

    def _look(self):
        # type: () -> Tuple[Optional[Found], Optional[Found]]
        """Our document, and what is known of its job, or of one of others that does the same."""
        found = self._target.document(JOBS, self._wanted["_id"])
        self._refused_before = (found or {}).get(REFUSED_BEFORE, 0)
        return found, self._job(found) if found else self._of_others()

    def _has_all(self, job, told):
        # type: (Found, Found) -> bool
        """Whether a job is completed, nothing was refused, and the source has not changed since."""
        is_completed = job["state"] == "completed" and not self._is_void(job)
        return is_completed and told["changes_pending"] == 0 and not told["doc_write_failures"]

    def _wait(self, name, patience, tell):
        # type: (str, Patience, pair.Tell) -> Found
        while True:
            job = self._job(self._target.document(JOBS, name) or {"_id": name})
            if job["state"] == "completed":
                return job
            info = job.get("info") or {}
            tell({"docs_read": info.get("docs_read") or 0, "state": job["state"]})
            if job["state"] == "failed" or not patience.has(job):
                raise _stuck(self._databases[0], job)

    def _begin(self, found, check_mode):
        # type: (Optional[Found], bool) -> Found
        self._check()
        if not check_mode:
            self._start(found)
        return dict(self._told({"doc_id": self._wanted["_id"], "state": "initializing"}), changed=True)

    def _remove(self, found, check_mode):
        # type: (Optional[Found], bool) -> Found
        if found and not check_mode:
            self._target.remove(JOBS, found)
        return dict(self._told({"doc_id": self._wanted["_id"], "state": "absent"}), changed=bool(found))

    def _start(self, found):
        # type: (Optional[Found]) -> None
        """Releases without a scheduler refuse to change the document of a job, and so it is made anew."""
        counted = self._counted(self._job(found)) if found else 0
        if found:
            self._target.remove(JOBS, found)
        self._refused_before = counted if self._target.api() >= ADDS_UP else 0
        kept = {REFUSED_BEFORE: self._refused_before} if self._refused_before else {}
        self._target.save(JOBS, dict(self._wanted, **kept))

    @staticmethod
    def _counted(job):
        # type: (Found) -> int
        return (job.get("info") or {}).get("doc_write_failures") or 0

    def _check(self):
        # type: () -> None
        if set(self._databases) & set(OF_THE_CLUSTER):
            raise FleetError(
                "{0} belongs to its own cluster".format(to_native(self._databases[0])),
                "a database with data",
                "leave it out, and write the documents of its jobs anew where it is _replicator",
                reason="system",
            )
        if not self._target.is_admin():
            raise FleetError(
                "The user of the target is no server administrator, so that it would refuse all design documents",
                "the right to write them",
                "set username and password of target to those of an administrator",
                reason="credentials",
            )

    def _job(self, document):
        # type: (Found) -> Found
        """What the scheduler says of a document, or the document itself where there is none."""
        name = document["_id"]
        if self._target.api() >= SCHEDULER:
            return self._target.replication(name) or {"doc_id": name, "state": "initializing"}
        info = dict(document.get("_replication_stats") or {}, error=document.get("_replication_state_reason"))
        return {"doc_id": name, "state": document.get("_replication_state"), "info": info}

    def _of_others(self):
        # type: () -> Optional[Found]
        """A job that somebody else began, and that does the same. A second one would be refused."""
        if self._target.api() < SCHEDULER:
            return None
        return next((job for job in self._others.of(self._target) if job["state"] in AT_WORK and self._is_same(job)), None)

    def _is_same(self, job):
        # type: (Found) -> bool
        """The name of a job at work ends with its options: +continuous+create_target."""
        ends = all(_plain(job[end]) == _plain(self._wanted[end]["url"]) for end in ("source", "target"))
        return ends and ("+continuous" in job["id"]) == self._wanted["continuous"]

    def _is_void(self, job):
        # type: (Found) -> bool
        """Whether a job is completed whose target was deleted since, and maybe made anew (from 3.0 on, databases know when)."""
        if job["state"] != "completed":
            return False
        try:
            made = self._target.database(self._databases[1])["instance_start_time"]
        except FleetError as error:
            if error.facts["reason"] != "not-found":
                raise
            return True
        if self._target.api() < NODE_PROXY:
            return False
        return int(made) > calendar.timegm(time.strptime(job["last_updated"], "%Y-%m-%dT%H:%M:%SZ"))

    def _told(self, job):
        # type: (Found) -> Found
        info = job.get("info") or {}
        told = {name: info.get(name) for name in COUNTS}
        if told["doc_write_failures"]:
            # Fewer than before: the target was made anew, and nobody remembers.
            refused_now = told["doc_write_failures"] - self._refused_before
            told["doc_write_failures"] = refused_now if refused_now >= 0 else told["doc_write_failures"]
        state = STATES.get(job["state"], job["state"])
        told.update(document=job["doc_id"], state=state, error=info.get("error"), changes_pending=self._pending(info))
        if told["doc_write_failures"]:
            told["warnings"] = [str(refused(self._databases[1], told["doc_write_failures"]))]
        return told

    def _pending(self, info):
        # type: (Found) -> Optional[int]
        """The replicator itself mostly says null."""
        since = info.get("through_seq") or info.get("checkpointed_source_seq")
        return None if since is None else self._source.pending(self._databases[0], since)


def refused(database, count):
    # type: (str, int) -> FleetError
    return FleetError(
        "{0} refused {1} documents".format(to_native(database), count),
        "all to be written",
        "look for a validate_doc_update that forbids them, and for documents larger than max_document_size. The replicator does not come"
        " back to them by itself: replicate again with since_seq 0, as state=completed does. couchdb_compare names what is missing",
    )


def _stuck(database, job):
    # type: (str, Found) -> FleetError
    error = (job.get("info") or {}).get("error")
    return FleetError(
        "The replication of {0} does not get on. It is {1}{2}".format(
            to_native(database), job["state"], ": {0}".format(to_native(error)) if error else ""
        ),
        "a job that is completed",
        "see that the new cluster reaches both servers by the names that it was given, and its log. The job stays, and is joined next time",
        reason="job",
    )


def _since(document):
    # type: (Optional[Found]) -> Found
    """From where the job of a document began: wherever it was, it gets to the end."""
    return {"since_seq": document["since_seq"]} if document and "since_seq" in document else {}


def _plain(url):
    # type: (str) -> str
    """A URL as it can be compared: with a slash at the end or without, and whatever is escaped."""
    return unquote(url).rstrip("/")


def replicate(params, connect, check_mode, clock=pair.CLOCK, sleep=time.sleep, tell=pair.silent):
    # type: (Found, Callable[[Found], Any], bool, Callable[[], float], Callable[[float], Any], pair.Tell) -> Found
    """What couchdb_replication returns. connect makes a client out of the options of a server."""
    others = Others()

    def answer(one, tell):
        # type: (Found, pair.Tell) -> Found
        if one["state"] == "completed" and one["continuous"]:
            raise FleetError("A continuous job is never completed", "continuous=false", "use state=present", reason="job")
        job = Replication(connect(one["source"]), connect(one["target"]), one, others)
        if one["state"] == "completed":
            return job.complete(check_mode, Patience(one["limit"], clock, sleep), tell)
        return job.ensure(one["state"], check_mode)

    return pair.for_each(params, answer, tell)
