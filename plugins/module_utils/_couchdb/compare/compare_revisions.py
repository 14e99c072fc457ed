# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the id, all leaf revisions and the deleted flag of every document, in constant memory.

Each changes feed has its own order, so its rows are spread over files by a checksum of the id, and the files are compared pair by
pair. That takes about 100 bytes of disk per document and side. If a document has several rows, the last one counts.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import heapq
import io
import os
from zlib import crc32

from ..api import users
from ..api.changes import follow
from ..api.names import BUILT_IN
from .validation import REMOVED
from .view_digest import hashed

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PART = 25000
"""Documents per file."""
BUFFERED = 25000
"""Rows of one side that are buffered before they are written."""
TRACKED = 500000
"""Differing documents that the view comparison can leave out."""
BATCH = 20
SHOWN = 10

TARGET_WRITES = ("extra", "newer", "conflicts")
KINDS = ("missing", "revisions", "moving") + TARGET_WRITES
NEW, RECENT = b"new", b"recent"
"""Tags of rows that were written during the comparison, and after a sequence that the caller names."""
DELETED = b" deleted"


def checksum(name):
    # type: (bytes) -> int
    """Return an unsigned CRC, also on Python 2."""
    return crc32(name) & 0xFFFFFFFF


class Side(object):
    """One database and the files with its rows. Not thread-safe."""

    def __init__(self, client, database, retries, directory):
        # type: (Any, str, int, str) -> None
        self.client = client
        self.database = database
        self.rows = 0
        self.parts = 1
        self._retries = retries
        self._directory = directory
        self._since = 0  # type: Any
        os.mkdir(directory)

    def documents(self):
        # type: () -> int
        """Return the database's own count, including deleted documents."""
        info = self.client.database(self.database)
        return info["doc_count"] + info["doc_del_count"]

    def read(self, tag=b""):
        # type: (bytes) -> int
        """Store the rows since the last call, and return their number."""
        before = self.rows
        self._since = self.store(self._since, tag)
        return self.rows - before

    def refresh(self):
        # type: () -> Tuple[int, int]
        """Return the number of new rows and the document count. Without new rows, the count must match the stored rows."""
        new = self.read(NEW)
        documents = self.documents()
        return new + self.read(NEW), documents

    def written_ids(self):
        # type: () -> List[str]
        """Return the ids of the documents written since the last read."""
        names = []  # type: List[str]
        for rows, sequence in follow(self.client, self.database, self._since, self._retries):
            self._since = sequence
            names += [row["id"] for row in rows]
        return names

    def store(self, since, tag):
        # type: (Any, bytes) -> Any
        """Store the rows after a sequence, and return the last sequence."""
        lines = {}  # type: Dict[int, List[bytes]]
        flushed = self.rows
        for rows, sequence in follow(self.client, self.database, since, self._retries):
            since = sequence
            for row in rows:
                name = row["id"].encode("unicode-escape")
                revisions = sorted([change["rev"] for change in row["changes"] if REMOVED not in change["rev"]])
                leaves = " ".join(revisions).encode("unicode-escape") + (DELETED if row.get("deleted") else b"")
                lines.setdefault(checksum(name) % self.parts, []).append(b"\t".join([name, leaves, tag]) + b"\n")
            self.rows += len(rows)
            if self.rows - flushed >= BUFFERED:
                self._write(lines)
                lines, flushed = {}, self.rows
        self._write(lines)
        return since

    def _write(self, lines):
        # type: (Dict[int, List[bytes]]) -> None
        for number, part in lines.items():
            with io.open(self._path(number), "ab") as stream:
                stream.writelines(part)

    def part(self, number):
        # type: (int) -> Dict[bytes, bytes]
        """Return the last row of each document in one file, by id."""
        if not os.path.exists(self._path(number)):
            return {}
        with io.open(self._path(number), "rb") as stream:
            return dict(line.split(b"\t", 1) for line in stream)

    def _path(self, number):
        # type: (int) -> str
        return os.path.join(self._directory, str(number))


class Tally(object):
    """One pass over the stored rows of both sides. It also picks sample documents that both have."""

    def __init__(self, sides, sample):
        # type: (List[Side], int) -> None
        # The source goes first, so that its latest writes can have reached the target.
        new, counted = zip(*[side.refresh() for side in sides])
        self.is_moving = any(new)
        self.counted = list(counted)
        self.documents = [0, 0]
        self.counts = dict.fromkeys(KINDS, 0)
        self.recent = dict.fromkeys(TARGET_WRITES, 0)
        self.rehashed = {"documents": 0, "first": []}  # type: Dict[str, Any]
        self.first = []  # type: List[Dict[str, Any]]
        self.examples = {}  # type: Dict[str, List[str]]
        self.differing = set()  # type: Optional[Set[int]]
        self.sample = []  # type: List[str]
        self._sides = sides
        self._built_in = BUILT_IN.get(sides[0].database, "").encode("ascii")
        self._sample_size = sample
        for number in range(sides[0].parts):
            self.add(sides[0].part(number), sides[1].part(number))

    @property
    def equal(self):
        # type: () -> bool
        return not any(self.counts.values())

    @property
    def is_complete(self):
        # type: () -> bool
        """Check that the rows match the counts. A feed shows neither a purge nor that the database was recreated."""
        return self.documents == self.counted

    def add(self, source, target):
        # type: (Dict[bytes, bytes], Dict[bytes, bytes]) -> None
        self.documents[0] += len(source)
        self.documents[1] += len(target)
        if len(self.sample) < self._sample_size:
            # Choosing by checksum is unbiased and repeatable.
            self.sample += map(
                _text, heapq.nsmallest(self._sample_size - len(self.sample), set(source) & set(target), key=checksum)
            )
        if source != target:
            found = (
                self._classify(name, source.get(name, b""), target.get(name, b""))
                for name in sorted(set(source) | set(target))
            )
            self._count([one for one in found if one])

    def _classify(self, name, source, target):
        # type: (bytes, bytes, bytes) -> Optional[Dict[str, Any]]
        (old, old_tag), (new, new_tag) = [row.rstrip(b"\n").partition(b"\t")[::2] for row in (source, target)]
        if old == new or name == self._built_in:
            return None
        if self.differing is not None:
            self.differing.add(hashed(_text(name)))
            if len(self.differing) > TRACKED:
                self.differing = None
        if self.is_moving and NEW in (old_tag, new_tag):
            self.counts["moving"] += 1
            return None
        kind = "revisions" if old and new else "missing" if old else "extra"
        return {
            "id": _text(name),
            "difference": kind,
            "source": _leaves(old),
            "target": _leaves(new),
            "recent": bool(new_tag),
        }

    def _count(self, found):
        # type: (List[Dict[str, Any]]) -> None
        common = [one for one in found if one["difference"] == "revisions"]
        self._refine([one for one in common if one["source"]["revisions"] != one["target"]["revisions"]])
        rehashed = self._rehashed(
            [one for one in common if one["difference"] == "newer" and one["id"].startswith(users.PREFIX)]
        )
        self.rehashed["documents"] += len(rehashed)
        self.rehashed["first"] += sorted(rehashed)[: SHOWN - len(self.rehashed["first"])]
        found = [one for one in found if one["id"] not in rehashed]
        for one in found:
            kind = one["difference"]
            self.counts[kind] += 1
            if one.pop("recent") and kind in self.recent:
                self.recent[kind] += 1
                kind = "recent_" + kind
            if len(self.examples.setdefault(kind, [])) < SHOWN:
                self.examples[kind].append(one["id"])
        self.first += found[: SHOWN - len(self.first)]

    def _rehashed(self, newer):
        # type: (List[Dict[str, Any]]) -> Set[str]
        """Return the users whose only new revision is the winning one, and has only an upgraded hash."""
        added = {one["id"]: set(one["target"]["revisions"]) - set(one["source"]["revisions"]) for one in newer}
        names, found = sorted(added), set()  # type: List[str], Set[str]
        for start in range(0, len(names), BATCH):
            old, new = [side.client.documents(side.database, names[start : start + BATCH]) for side in self._sides]
            winners = [name for name in set(old) & set(new) if added[name] == {new[name]["_rev"]}]
            found.update(name for name in winners if users.is_rehashed(old[name], new[name]))
        return found

    def _refine(self, found):
        # type: (List[Dict[str, Any]]) -> None
        """If the target has all revisions of the source, it either continued them or has a competing branch."""
        target = self._sides[1]
        lacking = set(target.client.unknown(target.database, {one["id"]: one["source"]["revisions"] for one in found}))
        newer = [one for one in found if one["id"] not in lacking]
        for one in newer:
            one["difference"] = "newer"
        branched = [one for one in newer if len(one["target"]["revisions"]) > len(one["source"]["revisions"])]
        for start in range(0, len(branched), BATCH):
            batch = {one["id"]: one for one in branched[start : start + BATCH]}
            before, after = [_live_leaves(side, list(batch)) for side in self._sides]
            for name, count in after.items():
                if count > before.get(name, 0):
                    batch[name]["difference"] = "conflicts"


def _live_leaves(side, names):
    # type: (Side, List[str]) -> Dict[str, int]
    return {
        name: 1 + len(body.get("_conflicts", ()))
        for name, body in side.client.documents(side.database, names, "conflicts").items()
    }


def _leaves(row):
    # type: (bytes) -> Optional[Dict[str, Any]]
    if not row:
        return None
    deleted = row.endswith(DELETED)
    return {"revisions": _text(row[: -len(DELETED)] if deleted else row).split(" "), "deleted": deleted}


def _text(escaped):
    # type: (bytes) -> Any
    return escaped.decode("unicode-escape")
