# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a restored server's documents against the deletions that its peers have.

A live revision wins against a deleted one on every site, whichever arrives first. So a document stays if its restored
revision gets a live child beside the tombstone. The child has the same content, and refers to the same attachments.

Only deleted documents get one: it would conflict with a peer's edit. They are found in two ways. The server that is
about to be replaced lists its deletions, and these are overruled before they return. And a tombstone that arrives all
the same is overruled afterwards, which needs the restored revision's body, and so must precede a compaction.

The API does not show when a revision was written. So a document that was both created and deleted on the restored
server returns too. A document that has been kept once, and is then deleted, stays deleted.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import re

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t
from ..._errors import FleetError
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from . import since

Document = t.Dict[str, t.Any]

MAX_LISTED = 250000
BATCH = 50
"""Documents per request. Each can have several megabytes."""
GENERATIONS = (slice(1, 2), slice(2, 10), slice(10, 100), slice(100, None))
"""The ancestors of a tombstone that are requested together. Most often its parent is the restored revision."""
HALF_HASH = 16
DELETED = ""


def listed(client, replicas, is_late):
    # type: (Client, dict[str, list[since.Replica]], t.Callable[[], bool]) -> dict[str, t.Any]
    """Return the documents that a server has deleted since the backup, by database, and whether that is complete.

    A document maps to DELETED. One with several leaves maps to its winner, because a former winner may be deleted.
    """
    documents = {}  # type: dict[str, dict[str, str]]
    count = 0
    for database in sorted(replicas):
        start = since.at_backup(client, database, replicas[database]) or "0"
        found = documents.setdefault(database, {})
        for rows in since.Feed(client, database, start).pages():
            for row in rows:
                if row.get("deleted"):
                    found[row["id"]] = DELETED
                elif len(row["changes"]) > 1:
                    found[row["id"]] = row["changes"][0]["rev"]
            if count + len(found) > MAX_LISTED or is_late():
                return {"documents": documents, "complete": False}
        count += len(found)
    return {"documents": documents, "complete": True}


class Keeper(object):
    """Keeps the documents of one database. mark: 16 hexadecimal digits that identify the restore."""

    def __init__(self, client, database, replicas, mark):
        # type: (Client, str, list[since.Replica], str) -> None
        self._client = client
        self._database = database
        self._replicas = replicas
        self._mark = mark
        start = since.at_backup(client, database, replicas)
        self._feed = since.Feed(client, database, start) if start else None
        self._without_body = set()  # type: set[str]
        self.kept = set()  # type: set[str]
        self.rejected = set()  # type: set[str]

    @property
    def can_revive(self):
        # type: () -> bool
        """Whether the changes since the backup can be told from earlier ones."""
        return self._feed is not None

    def forestall(self, winners):
        # type: (dict[str, str]) -> None
        """Overrule the deletions that listed() has found, unless they have arrived."""
        names = sorted(winners)
        for start in range(0, len(names), BATCH):
            leaves = self._fetch([{"id": name} for name in names[start : start + BATCH]])
            doomed = []  # type: list[Document]
            for name, revisions in leaves.items():
                if not any(self._is_kept(revision) for revision in revisions):
                    doomed += _deleted_leaves(revisions, winners[name])
            self._keep(doomed)

    def revive(self):
        # type: () -> None
        """Overrule the deletions that have arrived since the backup, or since the last call."""
        if self._feed is None:
            return
        for rows in self._feed.pages():
            names = [row["id"] for row in rows if row.get("deleted")]
            for start in range(0, len(names), BATCH):
                self._revive(names[start : start + BATCH])

    def lost(self):
        # type: () -> list[str]
        """Return the deleted documents whose bodies a compaction may have removed. Others never had one here."""
        if self._without_body and since.was_compacted(self._client, self._replicas):
            return sorted(self._without_body)
        return []

    def _revive(self, names):
        # type: (list[str]) -> None
        tombstones = []  # type: list[Document]
        for leaves in self._fetch([{"id": name} for name in names]).values():
            is_deleted = all(leaf.get("_deleted") for leaf in leaves)
            if is_deleted and not any(self._is_kept(leaf) for leaf in leaves):
                tombstones += leaves
        ancestors = self._stored_ancestors(tombstones)
        self._without_body.update(leaf["_id"] for leaf in tombstones if leaf["_id"] not in ancestors)
        winners = []
        for revisions in ancestors.values():
            # Only the winner: another branch may be a conflict that was resolved before the backup.
            winner = max(revisions, key=_rank)
            if not winner.get("_deleted"):
                winners.append(winner)
        self._keep(winners)

    def _stored_ancestors(self, tombstones):
        # type: (list[Document]) -> dict[str, list[Document]]
        """Return each tombstone's nearest ancestor that has a body here, by document."""
        nearest = {}  # type: dict[str, list[Document]]
        for generations in GENERATIONS:
            wanted = []  # type: list[dict[str, str]]
            for tombstone in tombstones:
                wanted += [{"id": tombstone["_id"], "rev": rev} for rev in _history(tombstone)[generations]]
            stored = self._fetch(wanted)
            unresolved = []
            for tombstone in tombstones:
                history = _history(tombstone)
                found = [revision for revision in stored.get(tombstone["_id"], ()) if revision["_rev"] in history]
                if found:
                    nearest.setdefault(tombstone["_id"], []).append(max(found, key=_rank))
                else:
                    unresolved.append(tombstone)
            tombstones = unresolved
        return nearest

    def _fetch(self, wanted):
        # type: (list[dict[str, str]]) -> dict[str, list[Document]]
        """Return the stored revisions by document, with their histories. An id alone stands for all its leaves."""
        found = {}  # type: dict[str, list[Document]]
        if not wanted:
            return found
        path = url_path(self._database, "_bulk_get") + "?revs=true"
        for result in self._client.request("POST", path, {"docs": wanted})["results"]:
            for entry in result["docs"]:
                if "ok" in entry:
                    found.setdefault(result["id"], []).append(entry["ok"])
                elif entry["error"]["error"] not in ("not_found", "illegal_docid"):
                    problem = "{0} cannot read a document: {1}"
                    address = self._client.address(self._database)
                    raise FleetError(problem.format(address, entry["error"]["error"]), reason="server")
        return found

    def _is_kept(self, revision):
        # type: (Document) -> bool
        return any(digest.endswith(self._mark) for digest in revision["_revisions"]["ids"])

    def _keep(self, revisions):
        # type: (list[Document]) -> None
        if not revisions:
            return
        body = {"docs": [self._child(revision) for revision in revisions], "new_edits": False}
        results = self._client.request("POST", url_path(self._database, "_bulk_docs"), body)
        rejected = {result["id"] for result in results if "error" in result}
        self.rejected |= rejected
        self.kept |= {revision["_id"] for revision in revisions} - rejected

    def _child(self, revision):
        # type: (Document) -> Document
        """Return the next revision. Its hash begins like its parent's, so that conflicts keep their order."""
        generation, parent = _rank(revision)
        if not re.match("[0-9a-f]{32}$", parent):  # a client can choose any text
            parent = hashlib.sha256(to_bytes(parent)).hexdigest()
        digest = parent[:HALF_HASH] + self._mark
        history = {"start": generation + 1, "ids": [digest] + revision["_revisions"]["ids"]}
        return dict(revision, _rev="{0}-{1}".format(generation + 1, digest), _revisions=history)


def _deleted_leaves(leaves, later_winner):
    # type: (list[Document], str) -> list[Document]
    """Return the live leaves that were deleted later. If the later winner is none of them, the document was edited."""
    live = [leaf for leaf in leaves if not leaf.get("_deleted")]
    if later_winner == DELETED:
        return live
    for survivor in live:
        if survivor["_rev"] == later_winner:
            return [leaf for leaf in live if _rank(leaf) > _rank(survivor)]
    return []


def _rank(revision):
    # type: (Document) -> tuple[int, str]
    """Return the key by which CouchDB chooses the winner among live revisions."""
    return revision["_revisions"]["start"], revision["_revisions"]["ids"][0]


def _history(revision):
    # type: (Document) -> list[str]
    """Return the ids of a revision and its ancestors, the newest first."""
    start = revision["_revisions"]["start"]
    return [u"{0}-{1}".format(start - age, digest) for age, digest in enumerate(revision["_revisions"]["ids"])]
