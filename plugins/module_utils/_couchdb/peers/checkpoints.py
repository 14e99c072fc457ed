# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the replication checkpoints in a database, and resets those that a restore has made wrong.

If both sides have the same session, a job resumes from the source's sequence, even if the target's is older
(compare_replication_logs in couch_replicator_scheduler_job.erl, and likewise in PouchDB). Without a common session it
starts from the beginning. A reset therefore helps every job that is not running.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import email.utils

from ... import _annotations as t  # noqa: F401
from ..api.api import url_path
from ..api.client import Client  # noqa: F401

COUCHDB = "couchdb"
POUCHDB = "pouchdb"
PREFIX = "_local/"
RESET = {"session_id": "reset-by-restore", "source_last_seq": 0, "history": []}
"""Unlike a deleted checkpoint, it shows a later run that the database has a peer."""
POUCHDB_RESET = {"session_id": "reset-by-restore", "last_seq": 0, "history": [], "replicator": POUCHDB, "version": 1}
RESET_SESSIONS = "sessions_before_restore"
"""PouchDB keeps this member when it updates a checkpoint (updateCheckpoint in pouchdb-checkpointer)."""
BATCH = 500

Checkpoint = collections.namedtuple("Checkpoint", ["id", "kind", "began", "sessions", "reset_sessions"])
"""began: the Unix time of a CouchDB job's oldest session; 0 if it is unknown, and None after a reset.

sessions: the ids of PouchDB's, which have no times. reset_sessions: those that a reset has removed.
"""


def read(client, database, limit=None):
    # type: (Client, str, t.Optional[int]) -> list[Checkpoint]
    """Return the checkpoints among a database's _local documents, or among the first ones. It may be deleted."""
    path = url_path(database, "_local_docs") + "?include_docs=true"
    if limit:
        path += "&limit={0}".format(limit)
    return client.unless_deleted(database, lambda _name: list(_among(client.rows(path)))) or []


def _among(rows):
    # type: (t.Iterator[dict[str, t.Any]]) -> t.Iterator[Checkpoint]
    for row in rows:
        body = row.get("doc") or {}
        name = row["id"][len(PREFIX) :]
        if "session_id" not in body or not isinstance(body.get("history"), list):
            continue
        if body.get("replicator") == POUCHDB:
            sessions = [entry.get("session_id") for entry in body["history"] if isinstance(entry, dict)]
            yield Checkpoint(name, POUCHDB, 0, sessions, body.get(RESET_SESSIONS, []))
        elif "source_last_seq" in body:
            yield Checkpoint(name, COUCHDB, _began(body["history"]), [], [])


def _began(history):
    # type: (list[t.Any]) -> t.Optional[int]
    if not history:
        return None
    try:
        return email.utils.mktime_tz(email.utils.parsedate_tz(history[-1]["start_time"]))
    except (KeyError, TypeError, ValueError, AttributeError):  # another replicator's format
        return 0


def is_stale(checkpoint, restored_at):
    # type: (Checkpoint, float) -> bool
    """Return whether a CouchDB job's checkpoint continues a session from before the restore."""
    return checkpoint.kind == COUCHDB and checkpoint.began is not None and checkpoint.began < int(restored_at)


def was_put_back(checkpoint):
    # type: (Checkpoint) -> bool
    """Return whether a PouchDB sync that kept running has undone the reset of its checkpoint."""
    return any(session in checkpoint.reset_sessions for session in checkpoint.sessions)


def reset(client, database, checkpoints):
    # type: (Client, str, list[Checkpoint]) -> None
    documents = []  # type: list[dict[str, t.Any]]
    for checkpoint in checkpoints:
        document = dict(RESET)  # type: dict[str, t.Any]
        if checkpoint.kind == POUCHDB:
            document = dict(POUCHDB_RESET)
            document[RESET_SESSIONS] = checkpoint.sessions or checkpoint.reset_sessions
        document["_id"] = PREFIX + checkpoint.id
        documents.append(document)
    _write(client, database, documents)


def delete(client, database, checkpoints):
    # type: (Client, str, list[Checkpoint]) -> None
    _write(client, database, [{"_id": PREFIX + checkpoint.id, "_deleted": True} for checkpoint in checkpoints])


def _write(client, database, documents):
    # type: (Client, str, list[dict[str, t.Any]]) -> None
    """Overwrite checkpoints. The server compares no revisions of _local documents."""
    for start in range(0, len(documents), BATCH):
        client.write(database, documents[start : start + BATCH])
