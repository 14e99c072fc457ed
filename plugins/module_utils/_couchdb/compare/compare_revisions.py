# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the id, all leaf revisions and the deleted flag of every document, in constant memory.

Each changes feed has its own order, so its rows are spread over files by a checksum of the id, and the files are
compared pair by pair. That takes about 100 bytes of disk per document and side. If a document has several rows, the
last one counts.

Every document that differs is counted under one of KINDS, with three exceptions: the design document that each server
writes itself, the tombstones that validation.py leaves, and users whose password hash a login has upgraded.

It cannot see two different bodies under one revision, nor a purge after a row was read (but see Tally.is_complete).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import heapq
import io
import os
from zlib import crc32

from ... import _annotations as t
from ..api import users
from ..api.changes import follow
from ..api.client import Client  # noqa: F401
from ..api.names import BUILT_IN
from .validation import REMOVED
from .view_digest import hashed

Difference = t.Dict[str, t.Any]
"""A differing document, as in "first" of couchdb_compare: id, difference (its kind), source and target."""

PART = 25000
"""Documents per file."""
BUFFERED = 25000
"""Rows of one side that are buffered before they are written."""
TRACKED = 500000
"""Differing documents that the view comparison can leave out."""
BATCH = 20
"""Documents whose bodies are requested at once."""
SHOWN = 10
"""Documents that each list in the result names."""

SIDES = ("source", "target")

# The kinds of difference:
#   missing    only the source has the document
#   revisions  the target lacks a leaf revision of the source, or only the deleted flag differs
#   moving     the document was written during the comparison, and writes continue
#   extra      only the target has the document
#   newer      the target has all revisions of the source, and has updated or deleted the document
#   conflicts  the target has all revisions of the source, and an additional live branch
TARGET_WRITES = ("extra", "newer", "conflicts")
KINDS = ("missing", "revisions", "moving") + TARGET_WRITES

# A stored row is a line of three fields, separated by tabs: the escaped id, the leaves, and a tag that may be empty.
DELETED = b" deleted"
"""Follows the leaf revisions of a deleted document."""
NEW = b"new"
"""The tag of a row that was written during the comparison."""
RECENT = b"recent"
"""The tag of a row that was written after a sequence that the caller names."""

Refresh = collections.namedtuple("Refresh", ["new_rows", "document_count"])
"""Without new rows, the database's document count must match the stored rows."""


def checksum(name):
    # type: (bytes) -> int
    """Return an unsigned CRC, also on Python 2."""
    return crc32(name) & 0xFFFFFFFF


class Side(object):
    """One database and the files with its rows. Not thread-safe.

    rows is the number of rows stored so far. parts is the number of files: set it before the first read, and to the
    same value on both sides.
    """

    def __init__(self, client, database, retries, directory):
        # type: (Client, str, int, str) -> None
        self.client = client
        self.database = database
        self.rows = 0
        self.parts = 1
        self._retries = retries
        self._directory = directory
        self._since = 0  # type: t.Any
        os.mkdir(directory)

    def document_count(self):
        # type: () -> int
        """Return the database's own count, including deleted documents."""
        info = self.client.database(self.database)
        return info["doc_count"] + info["doc_del_count"]

    def read(self, tag=b""):
        # type: (bytes) -> int
        """Store the rows since the last call, and return their number."""
        rows_before = self.rows
        self._since = self.store(self._since, tag)
        return self.rows - rows_before

    def refresh(self):
        # type: () -> Refresh
        """Store the rows that were written since the last read, and count the documents."""
        new_rows = self.read(NEW)
        document_count = self.document_count()
        # A write between the first read and the count shows up here.
        new_rows += self.read(NEW)
        return Refresh(new_rows, document_count)

    def written_ids(self):
        # type: () -> list[str]
        """Return the ids of the documents written since the last read. Their rows are not stored."""
        names = []  # type: list[str]
        for rows, sequence in follow(self.client, self.database, self._since, self._retries):
            self._since = sequence
            names += [row["id"] for row in rows]
        return names

    def store(self, since, tag):
        # type: (t.Any, bytes) -> t.Any
        """Store the rows after a sequence, and return the last sequence."""
        lines_by_part = {}  # type: dict[int, list[bytes]]
        rows_written = self.rows
        last_sequence = since
        for rows, sequence in follow(self.client, self.database, since, self._retries):
            last_sequence = sequence
            for row in rows:
                # Escaping removes tabs and line breaks.
                name = row["id"].encode("unicode-escape")
                # The tombstone of an exemption from validation exists only in the target.
                revisions = sorted([change["rev"] for change in row["changes"] if REMOVED not in change["rev"]])
                leaves = " ".join(revisions).encode("unicode-escape")
                if row.get("deleted"):
                    leaves += DELETED
                line = b"\t".join([name, leaves, tag]) + b"\n"
                lines_by_part.setdefault(checksum(name) % self.parts, []).append(line)
            self.rows += len(rows)
            if self.rows - rows_written >= BUFFERED:
                self._write(lines_by_part)
                lines_by_part = {}
                rows_written = self.rows
        self._write(lines_by_part)
        return last_sequence

    def _write(self, lines_by_part):
        # type: (dict[int, list[bytes]]) -> None
        for number, lines in lines_by_part.items():
            with io.open(self._path(number), "ab") as stream:
                stream.writelines(lines)

    def part(self, number):
        # type: (int) -> dict[bytes, bytes]
        """Return the leaves and the tag of each document's last row in one file, by escaped id."""
        if not os.path.exists(self._path(number)):
            return {}
        with io.open(self._path(number), "rb") as stream:
            return dict(line.split(b"\t", 1) for line in stream)

    def _path(self, number):
        # type: (int) -> str
        return os.path.join(self._directory, str(number))


class Tally(object):
    """One pass over the stored rows of both sides, after their new rows were added.

    is_moving  whether either side had new rows
    counted    by side, the database's own number of documents
    listed     by side, the number of documents in the stored rows
    counts     by kind, the number of differing documents
    recent     by kind, how many of the target's own writes have the tag NEW or RECENT
    first      the first differing documents, without those that are moving
    examples   by kind, the first ids. The recent ones are apart, under recent_KIND
    rehashed   the number and the first ids of the users who differ only in an upgraded password hash
    differing  the hashed ids of all differing documents, or None if there are more than TRACKED
    sample     up to sample_size ids that both sides have
    """

    def __init__(self, sides, sample_size):
        # type: (list[Side], int) -> None
        self._source, self._target = sides
        self._sample_size = sample_size
        # The source goes first, so that its latest writes can have reached the target.
        source_refresh = self._source.refresh()
        target_refresh = self._target.refresh()
        self.is_moving = bool(source_refresh.new_rows or target_refresh.new_rows)
        self.counted = {"source": source_refresh.document_count, "target": target_refresh.document_count}
        self.listed = {"source": 0, "target": 0}
        self.counts = dict.fromkeys(KINDS, 0)
        self.recent = dict.fromkeys(TARGET_WRITES, 0)
        self.first = []  # type: list[Difference]
        self.examples = {}  # type: dict[str, list[str]]
        self.rehashed = {"documents": 0, "first": []}  # type: dict[str, t.Any]
        self.differing = set()  # type: t.Optional[set[int]]
        self.sample = []  # type: list[str]
        self._built_in = BUILT_IN.get(self._source.database, "").encode("ascii")
        for number in range(self._source.parts):
            self.add(self._source.part(number), self._target.part(number))

    @property
    def equal(self):
        # type: () -> bool
        return not any(self.counts.values())

    @property
    def is_complete(self):
        # type: () -> bool
        """Whether the rows match the counts. A feed shows neither a purge nor that the database was recreated."""
        return self.listed == self.counted

    def add(self, source_rows, target_rows):
        # type: (dict[bytes, bytes], dict[bytes, bytes]) -> None
        """Compare one pair of files."""
        self.listed["source"] += len(source_rows)
        self.listed["target"] += len(target_rows)
        vacancies = self._sample_size - len(self.sample)
        if vacancies > 0:
            # Choosing by checksum is unbiased and repeatable.
            chosen = heapq.nsmallest(vacancies, set(source_rows) & set(target_rows), key=checksum)
            self.sample += [_unescaped(name) for name in chosen]
        if source_rows == target_rows:
            return
        differences = []
        for name in sorted(set(source_rows) | set(target_rows)):
            difference = self._compare_rows(name, source_rows.get(name, b""), target_rows.get(name, b""))
            if difference:
                differences.append(difference)
        self._mark_target_updates(differences)
        self._count(self._without_rehashed_users(differences))

    def _compare_rows(self, name, source_row, target_row):
        # type: (bytes, bytes, bytes) -> t.Optional[Difference]
        """Return how a document differs, or None if it does not or is moving. A side that lacks it has an empty row."""
        source_leaves, _tab, source_tag = source_row.rstrip(b"\n").partition(b"\t")
        target_leaves, _tab, target_tag = target_row.rstrip(b"\n").partition(b"\t")
        if source_leaves == target_leaves or name == self._built_in:
            return None
        if self.differing is not None:
            self.differing.add(hashed(_unescaped(name)))
            if len(self.differing) > TRACKED:
                self.differing = None
        if self.is_moving and NEW in (source_tag, target_tag):
            self.counts["moving"] += 1
            return None
        if not source_leaves:
            kind = "extra"
        elif not target_leaves:
            kind = "missing"
        else:
            kind = "revisions"
        return {
            "id": _unescaped(name),
            "difference": kind,
            "source": _parse_leaves(source_leaves),
            "target": _parse_leaves(target_leaves),
            "recent": bool(target_tag),  # _count() removes it
        }

    def _mark_target_updates(self, differences):
        # type: (list[Difference]) -> None
        """Change the kind "revisions" to "newer" or "conflicts" where the target has all revisions of the source."""
        source_revisions = {}
        for difference in differences:
            if difference["difference"] != "revisions":
                continue
            if difference["source"]["revisions"] != difference["target"]["revisions"]:
                source_revisions[difference["id"]] = difference["source"]["revisions"]
        lacking = set(self._target.client.unknown(self._target.database, source_revisions))
        branched = []
        for difference in differences:
            if difference["id"] not in source_revisions or difference["id"] in lacking:
                continue
            difference["difference"] = "newer"
            if len(difference["target"]["revisions"]) > len(difference["source"]["revisions"]):
                branched.append(difference)
        self._mark_conflicts(branched)

    def _mark_conflicts(self, branched):
        # type: (list[Difference]) -> None
        """Set the kind "conflicts" where the target has more live leaves. A feed does not say which leaves are live."""
        for start in range(0, len(branched), BATCH):
            batch = {difference["id"]: difference for difference in branched[start : start + BATCH]}
            live_in_source = _live_leaf_counts(self._source, list(batch))
            live_in_target = _live_leaf_counts(self._target, list(batch))
            for name, count in live_in_target.items():
                if count > live_in_source.get(name, 0):
                    batch[name]["difference"] = "conflicts"

    def _without_rehashed_users(self, differences):
        # type: (list[Difference]) -> list[Difference]
        """Record the users who differ only in an upgraded password hash, and return the other differences."""
        added_revisions = {}
        for difference in differences:
            if difference["difference"] == "newer" and difference["id"].startswith(users.PREFIX):
                added = set(difference["target"]["revisions"]) - set(difference["source"]["revisions"])
                added_revisions[difference["id"]] = added
        rehashed = self._rehashed_users(added_revisions)
        self.rehashed["documents"] += len(rehashed)
        self.rehashed["first"] += sorted(rehashed)[: SHOWN - len(self.rehashed["first"])]
        return [difference for difference in differences if difference["id"] not in rehashed]

    def _rehashed_users(self, added_revisions):
        # type: (dict[str, set[str]]) -> set[str]
        """Return the users whose only new revision is the winning one, and has only an upgraded hash."""
        names = sorted(added_revisions)
        rehashed = set()
        for start in range(0, len(names), BATCH):
            batch = names[start : start + BATCH]
            in_source = self._source.client.documents(self._source.database, batch)
            in_target = self._target.client.documents(self._target.database, batch)
            for name in set(in_source) & set(in_target):
                is_only_winner_new = added_revisions[name] == {in_target[name]["_rev"]}
                if is_only_winner_new and users.is_rehashed(in_source[name], in_target[name]):
                    rehashed.add(name)
        return rehashed

    def _count(self, differences):
        # type: (list[Difference]) -> None
        """Add differences to counts, recent, examples and first."""
        for difference in differences:
            kind = difference["difference"]
            is_recent = difference.pop("recent")
            self.counts[kind] += 1
            heading = kind
            if is_recent and kind in TARGET_WRITES:
                self.recent[kind] += 1
                heading = "recent_" + kind
            examples = self.examples.setdefault(heading, [])
            if len(examples) < SHOWN:
                examples.append(difference["id"])
        self.first += differences[: SHOWN - len(self.first)]


def _live_leaf_counts(side, names):
    # type: (Side, list[str]) -> dict[str, int]
    """Return by id the number of leaves that are not deleted. Deleted documents are left out."""
    documents = side.client.documents(side.database, names, "conflicts")
    return {name: 1 + len(document.get("_conflicts", ())) for name, document in documents.items()}


def _parse_leaves(leaves):
    # type: (bytes) -> t.Optional[dict[str, t.Any]]
    """Return the revisions and the deleted flag of a stored row, or None for a document that the side lacks."""
    if not leaves:
        return None
    is_deleted = leaves.endswith(DELETED)
    if is_deleted:
        leaves = leaves[: -len(DELETED)]
    return {"revisions": _unescaped(leaves).split(" "), "deleted": is_deleted}


def _unescaped(field):
    # type: (bytes) -> str
    return field.decode("unicode-escape")
