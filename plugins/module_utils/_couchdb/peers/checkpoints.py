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

from ..api.api import url_path

try:
    from typing import Any, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)

    from ..api.client import Client  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

COUCHDB = "couchdb"
POUCHDB = "pouchdb"
PREFIX = "_local/"
RESET = {"session_id": "reset-by-restore", "source_last_seq": 0, "history": []}
"""Unlike a deleted checkpoint, it shows a later run that the database has a peer."""
BATCH = 500

Checkpoint = collections.namedtuple("Checkpoint", ["id", "kind", "began"])
"""began: the Unix time of a CouchDB job's oldest session; 0 if it is unknown, and None after a reset."""


def read(client, database, limit=None):
    # type: (Client, str, Optional[int]) -> List[Checkpoint]
    """Return the checkpoints among a database's _local documents, or among the first ones. It may be deleted."""
    path = url_path(database, "_local_docs") + "?include_docs=true"
    if limit:
        path += "&limit={0}".format(limit)
    return client.unless_deleted(database, lambda _name: list(_among(client.rows(path)))) or []


def _among(rows):
    # type: (Iterator[Dict[str, Any]]) -> Iterator[Checkpoint]
    for row in rows:
        body = row.get("doc") or {}
        name = row["id"][len(PREFIX) :]
        if "session_id" not in body or not isinstance(body.get("history"), list):
            continue
        if body.get("replicator") == POUCHDB:
            yield Checkpoint(name, POUCHDB, 0)
        elif "source_last_seq" in body:
            yield Checkpoint(name, COUCHDB, _began(body["history"]))


def _began(history):
    # type: (List[Any]) -> Optional[int]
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


def replace(client, database, checkpoints, body):
    # type: (Client, str, List[Checkpoint], Dict[str, Any]) -> None
    """Overwrite checkpoints. The server compares no revisions of _local documents."""
    documents = [dict(body, _id=PREFIX + checkpoint.id) for checkpoint in checkpoints]
    for start in range(0, len(documents), BATCH):
        client.write(database, documents[start : start + BATCH])
