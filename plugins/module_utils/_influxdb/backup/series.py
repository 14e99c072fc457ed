# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones the series file of a database, to which the indexes of all its shards refer.

It must know every series of the cloned shards, so it is copied after them. But a series that was deleted meanwhile would
hide values that those shards still have. So it is also copied before them, and may only have gained series in between.

A segment is allocated in full, and filled from its start. Its size says nothing: its content ends where the zeros begin.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir, unless_removed
from ..formats import series_file
from ..snapshot.mirror import CHUNK_BYTES, IGNORED, ZEROS
from . import files


class SeriesClone(object):
    """The clone of the series file at a path, which need not exist, below a root."""

    def __init__(self, path, root):
        # type: (str, str) -> None
        self._path = path
        self._root = root
        self._lengths = {}  # type: dict[str, int]

    def sync(self):
        # type: () -> bool
        """Copy what is new, and return whether all of that is complete entries that add series."""
        if not os.path.isdir(self._path):
            return True
        with unless_removed():
            return self._sync_directory(self._path)
        return False

    def _sync_directory(self, directory):
        # type: (str) -> bool
        files.make_directory(self._root + directory, os.stat(directory))
        results = []
        # A partition's index must not be newer than its segments. An older one is completed from them at the start.
        for name in list_dir(directory):
            path = os.path.join(directory, name)
            if series_file.SEGMENT.match(name) or name.endswith(IGNORED):
                continue
            if os.path.isdir(path):
                results.append(self._sync_directory(path))
            elif os.path.isfile(path) and not os.path.exists(self._root + path):
                with files.open_live(path) as stream:
                    files.copy_start(stream, self._root + path, files.size_of(stream))
        for name in list_dir(directory):
            if series_file.SEGMENT.match(name):
                results.append(self._sync_segment(os.path.join(directory, name)))
        return all(results)

    def _sync_segment(self, path):
        # type: (str) -> bool
        is_new = path not in self._lengths
        known = self._lengths.get(path, 0)
        with files.open_live(path) as stream:
            # The end is found first, because a reader that overtakes the writer would leave a gap.
            length = _used_length(stream, known)
            if length == known and not is_new:
                return True
            with files.copying(stream, self._root + path, length, start=known) as copy:
                copy.truncate(files.size_of(stream))
        self._lengths[path] = length
        return not is_new and series_file.has_whole_insertions(self._root + path, known, length)


def _used_length(stream, known):
    # type: (t.Any, int) -> int
    """Return the position after a segment's last byte that is not zero. The first reading also looks behind gaps."""
    length = known
    stream.seek(known)
    for chunk in iter(lambda: stream.read(CHUNK_BYTES), b""):
        used = 0 if chunk == ZEROS else len(chunk.rstrip(b"\0"))
        if used:
            length = stream.tell() - len(chunk) + used
        elif known:
            break
    return length
