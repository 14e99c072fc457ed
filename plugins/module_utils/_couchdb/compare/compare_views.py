# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the results of every index of two databases, leaving out the rows of documents that differ or are being written."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct
import tempfile

from ..._errors import FleetError, problem_of
from .view_digest import Reader, difference, failure, hashed, summarize

try:
    from typing import IO, Any, Dict, Iterator, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ROW = struct.Struct(">QQQ")


def compare_views(sides, excluded, directory, in_use):
    # type: (List[Any], Optional[Set[int]], str, bool) -> Dict[str, Any]
    """Return the number of indexes, and by name those that differ, were skipped, or are broken in the source.

    excluded holds the hashed ids of differing documents, or is None if there are too many. in_use: applications use the target,
    and may have replaced design documents there.
    """
    readers = [Reader(side.client, side.database) for side in sides]
    indexes = readers[0].indexes()
    result = {"indexes": len(indexes), "different": {}, "skipped": {}, "broken": {}}  # type: Dict[str, Any]
    for name, index in sorted(indexes.items()):
        if excluded is None:
            result["skipped"][name] = "too many documents differ"
            continue
        try:
            before, after = _digests(sides, readers, index, excluded, directory)
        except FleetError as error:
            result["skipped"][name] = problem_of(error)
            continue
        if "error" in before:
            result["broken"][name] = before["error"]
        elif difference(before, after) and not (in_use and hashed(index.design) in excluded):
            result["different"][name] = difference(before, after)
    return result


def _digests(sides, readers, index, excluded, directory):
    # type: (List[Any], List[Reader], Any, Set[int], str) -> List[Dict[str, Any]]
    """Return the rows go to disk first, because only afterwards is it known which documents were written meanwhile."""
    with tempfile.TemporaryFile(dir=directory) as source, tempfile.TemporaryFile(dir=directory) as target:
        totals = [_spool(reader, index, spool) for reader, spool in zip(readers, (source, target))]
        for side in sides:
            excluded.update(hashed(name) for name in side.written_ids())
        if excluded:
            # Totals cannot leave out single documents.
            totals = [one if "error" in one else {} for one in totals]
        return [dict(summarize(_rows(spool, excluded)), **one) for spool, one in zip((source, target), totals)]


def _spool(reader, index, spool):
    # type: (Reader, Any, IO[bytes]) -> Dict[str, Any]
    try:
        for row in reader.rows(index):
            spool.write(ROW.pack(*row))
        return reader.totals(index)
    except FleetError as error:
        return failure(error)


def _rows(spool, excluded):
    # type: (IO[bytes], Set[int]) -> Iterator[Any]
    spool.seek(0)
    rows = (ROW.unpack(record) for record in iter(lambda: spool.read(ROW.size), b""))
    return (row for row in rows if row[0] not in excluded)
