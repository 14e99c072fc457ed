# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings a restored server in step with its replication peers, as far as its own API can.

1. If the restored documents are to stay, their deletions are overruled (deletions.py).
2. If PouchDB replicates with it, the server gets a new uuid. That is a part of the id of PouchDB's checkpoints, so
   each sync starts from the beginning at its next start, whatever it writes until then. Behind a proxy that hides /,
   PouchDB uses the URL instead, so its checkpoints are reset too. A sync that writes before it is restarted can put
   its own back, which only a repetition corrects.
3. The server's own jobs start from the beginning (jobs.py). So do those between its own databases, whose shards were
   saved at different moments.
4. The checkpoints of other CouchDB jobs are reset. Those that are running need at_peer.py too.

No step leaves anything to undo, and each can be repeated.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t
from ..._errors import FleetError
from ..._version_rules.couchdb import SCHEDULER
from ..api.client import Client  # noqa: F401
from . import checkpoints, deletions, job_progress, jobs, since, survey

Json = t.Dict[str, t.Any]

RESTORED = "restored"
MARK_LENGTH = 16
EXAMPLES = 100


def mark_of(restored_at):
    # type: (float) -> str
    """Return the identity of a restore. A second restore of the same backup has another."""
    return hashlib.sha256(to_bytes("{0:.3f}".format(restored_at))).hexdigest()[:MARK_LENGTH]


def _sample_of(names):
    # type: (list[str]) -> Json
    return {"count": len(names), "first": names[:EXAMPLES]}


class Resync(object):
    """request: keep, restored_at, known (a record of survey.py), sequences, and deleted (see deletions.listed).

    pulse() is called between requests.
    """

    def __init__(self, client, request, pulse):
        # type: (Client, Json, t.Callable[[], t.Any]) -> None
        self._client = client
        self._request = request
        self._pulse = pulse
        self._mark = mark_of(request["restored_at"])
        self._keepers = {}  # type: dict[str, deletions.Keeper]

        all_databases = client.all_dbs()
        self._databases = survey.replicable(all_databases)
        self._jobs = jobs.read(client, all_databases)
        self._checkpoints = {}  # type: dict[str, list[checkpoints.Checkpoint]]
        for database in self._databases:
            pulse()
            self._checkpoints[database] = checkpoints.read(client, database)
        self._survey = survey.summary(self._jobs, self._checkpoints, self._databases, request["known"]["own_ids"])
        # Jobs with the mark have begun after the restore.
        self._sound_ids = {job.id for job in self._jobs if job.has_mark(self._mark)}

    def predict(self):
        # type: () -> Json
        """Return whether any replication is still out of step."""
        has_stale_checkpoints = any(self._stale(database) for database in self._databases)
        is_due = self._jobs_to_restart() or has_stale_checkpoints or self._new_uuids()
        return {"changed": bool(is_due), "survey": self._survey}

    def run(self, new_pause):
        # type: (t.Callable[[], t.Callable[[], bool]]) -> Json
        """Do all that is due. new_pause() starts the limited wait for the jobs."""
        is_due = self.predict()["changed"]
        keeps_restored = self._request["keep"] == RESTORED
        if keeps_restored:
            self._keep_documents()
        has_reset_pouchdb = self._reset_pouchdb()
        uuid_error = self._change_uuids()
        restarted = self._restart_jobs()
        self._reset_checkpoints()

        pause = new_pause()

        def revive_and_pause():
            # type: () -> bool
            # At once, because a mass deletion soon causes a compaction.
            self._revive()
            return pause()

        job_problems = job_progress.wait(self._client, self._jobs, keeps_restored, revive_and_pause)
        self._revive()
        kept = sum(len(keeper.kept) for keeper in self._keepers.values())
        not_running = {job["name"] for job in job_problems if not job["has_started"]}
        from_beginning = [job for job in restarted if job.name not in not_running and not job.skips_beginning]
        return {
            "changed": is_due or has_reset_pouchdb or kept > 0,
            "survey": self._survey,
            "is_repeat": not is_due,
            "kept": kept,
            "restarted": len(from_beginning),
            "rejected": self._sample(lambda keeper: sorted(keeper.rejected)),
            "lost": self._sample(lambda keeper: keeper.lost()),
            "unsearched": _sample_of(self._unsearched()),
            "has_scheduler": SCHEDULER.applies_to(self._client.api()),
            "job_problems": job_problems,
            "uuid_error": uuid_error,
        }

    def _replicated(self):
        # type: () -> dict[str, set[str]]
        """Return the kinds of replication by database, from now and from before the restore."""
        kinds = {}
        for database in self._databases:
            records = (self._survey, self._request["known"])
            found = {kind for record in records for kind in record["databases"].get(database, ())}
            if found:
                kinds[database] = found
        return kinds

    def _keep_documents(self):
        # type: () -> None
        replicas = since.replicas_by_database(self._request["sequences"])
        for database in sorted(self._replicated()):
            self._pulse()
            keeper = deletions.Keeper(self._client, database, replicas.get(database, []), self._mark)
            self._keepers[database] = keeper
            keeper.revive()
            keeper.forestall(self._request["deleted"].get(database, {}))

    def _revive(self):
        # type: () -> None
        for keeper in self._keepers.values():
            self._pulse()
            keeper.revive()

    def _sample(self, documents_of):
        # type: (t.Callable[[deletions.Keeper], list[str]]) -> Json
        """Return the number of some documents in all databases, and the first ones as DATABASE/ID."""
        paths = []  # type: list[str]
        for database in sorted(self._keepers):
            paths += [u"{0}/{1}".format(database, name) for name in documents_of(self._keepers[database])]
        return _sample_of(paths)

    def _unsearched(self):
        # type: () -> list[str]
        """Return the databases in which deletions may have arrived unseen."""
        unsearched = [database for database in sorted(self._keepers) if not self._keepers[database].can_revive]
        saved = since.replicas_by_database(self._request["sequences"])
        if not saved:
            return unsearched
        return [database for database in unsearched if database in saved]  # a newer one has nothing to keep

    def _reset_pouchdb(self):
        # type: () -> bool
        """Reset all of PouchDB's checkpoints until the uuid has changed, and later those that were put back.

        The latter are not due: a client that sees the uuid also writes its old checkpoint, and never reads it again.
        """
        is_first_time = bool(self._new_uuids())
        has_changed = False
        for database in self._databases:
            due = [one for one in self._checkpoints[database] if one.kind == checkpoints.POUCHDB]
            if not is_first_time:
                due = [one for one in due if checkpoints.was_put_back(one)]
            if due:
                self._pulse()
                checkpoints.reset(self._client, database, due)
                has_changed = True
        return has_changed

    def _new_uuids(self):
        # type: () -> dict[str, str]
        """Return the uuid that each member is yet to get. Members that shared one still do."""
        if not any(checkpoints.POUCHDB in kinds for kinds in self._replicated().values()):
            return {}
        due = {}
        for node in self._client.membership()["cluster_nodes"]:
            uuid = self._client.config(node, "couchdb", "uuid") or ""
            if not uuid.endswith(self._mark):
                due[node] = uuid[:MARK_LENGTH] + self._mark
        return due

    def _change_uuids(self):
        # type: () -> str
        """Return the error if a member cannot save its configuration, or ""."""
        for node, uuid in sorted(self._new_uuids().items()):
            try:
                self._client.set_config(node, "couchdb", "uuid", uuid)
            except FleetError as error:
                if error.facts["reason"] != "server":
                    raise
                return error.problem
        return ""

    def _jobs_to_restart(self):
        # type: () -> list[jobs.Job]
        return [job for job in self._jobs if not job.has_mark(self._mark)]

    def _restart_jobs(self):
        # type: () -> list[jobs.Job]
        restarted = []
        for job in self._jobs_to_restart():
            self._pulse()
            if job.restart(self._client, self._mark):
                restarted.append(job)
        return restarted

    def _stale(self, database):
        # type: (str) -> list[checkpoints.Checkpoint]
        found = [one for one in self._checkpoints[database] if one.id not in self._sound_ids]
        return [one for one in found if checkpoints.is_stale(one, self._request["restored_at"])]

    def _reset_checkpoints(self):
        # type: () -> None
        """Reset the peers' checkpoints. Those of the replaced jobs are deleted, or they would pass for a peer's."""
        own_ids = set(self._survey["own_ids"])
        for database in self._databases:
            stale = self._stale(database)
            own = [one for one in stale if one.id[: jobs.SHORT_ID] in own_ids]
            foreign = [one for one in stale if one.id[: jobs.SHORT_ID] not in own_ids]
            checkpoints.delete(self._client, database, own)
            checkpoints.reset(self._client, database, foreign)
