# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clones all files of a running or stopped server of 1.x or 2.x, with every write that it had acknowledged before.

1. The shards are listed, and then the metadata is copied. So it knows each cloned shard, and gives no id out again. Nor
   has a task of 2.x got further than the data. A newer shard has only newer writes, and is left out.
2. Each shard is cloned as it was at one moment (tree.py), with a series file that fits (series.py).
3. The replication queues follow, and so have whatever the shards have and the remotes lack.
4. If a shard or a queue was dropped meanwhile, the metadata is out of date, and all steps are repeated.

Different shards are of slightly different moments: a request that ends after the clone began may be there in part.
The server gets no request. What it has only in memory, because its files were removed or damaged, is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os

from ... import _annotations as t  # noqa: F401
from ..._host.files import remove_entry
from ..._host.paths import list_dir
from ..._host.store import make_dir
from ..formats import shard
from ..formats.series_file import SERIES
from ..snapshot import mirror
from ..trial import field_log
from ..v2 import queues
from . import files
from .series import SeriesClone
from .tree import TreeClone

DATABASE_FILES = (("bolt", files.try_bolt), ("sqlite", files.try_sqlite))


class ServerClone(object):
    """parts: the server's paths. root: where the clone has them. excluded: paths that are not the server's.

    on_progress is called after each shard, and may raise to cancel.
    """

    def __init__(self, parts, root, excluded, on_progress):
        # type: (dict[str, str], str, list[str], t.Callable[[], None]) -> None
        self._parts = parts
        self._root = root
        self._on_progress = on_progress
        self._shard_tops = [parts["data"], parts["wal"]]
        self._shards = {}  # type: dict[str, TreeClone]

        tops = [parts[part] for part in ("meta", "data", "wal") if part in parts]
        self._excluded = set(excluded).union(os.path.join(top, "lost+found") for top in parts.values())
        self._excluded.update(os.path.join(top, "meta.dbtmp") for top in tops)
        self._frame = TreeClone(tops, root, self._is_outside_frame, files.copy_start)
        self._queue_tops = [path for part, path in parts.items() if part == queues.PART]
        self._queues = TreeClone(self._queue_tops, root, self._excluded.__contains__, files.copy_queue_segment)

    def take(self):
        # type: () -> None
        files.repeat(self._try_round, self._parts["data"])
        # A server misreads the log of a field index that has a deletion, and then hides fields. A clean stop leaves none.
        dirs = {part: self._root + self._parts[part] for part in ("data", "wal")}
        field_log.merge_logs(dirs, adds_unlogged=True, on_progress=self._on_progress)

    def release(self):
        # type: () -> None
        """Close the files that the clone holds open."""
        for tree in [self._frame, self._queues] + list(self._shards.values()):
            tree.release()

    def _is_outside_frame(self, path):
        # type: (str) -> bool
        """Return whether a path is excluded, a shard or a series file. The frame is all the rest, such as meta.db."""
        if path in self._excluded:
            return True
        parent, name = os.path.split(path)
        grandparent = os.path.dirname(parent)
        is_series_file = name == SERIES and grandparent == self._parts["data"]
        is_shard = name.isdigit() and os.path.dirname(grandparent) in self._shard_tops
        return (is_series_file or is_shard) and os.path.isdir(path)

    def _shard_paths(self):
        # type: () -> set[str]
        paths = set()  # type: set[str]
        for top in self._shard_tops:
            paths.update(shard.find(top))
        return {path for path in paths if not path.startswith("lost+found/")}

    def _queue_names(self):
        # type: () -> list[list[str]]
        return [list_dir(top) for top in self._queue_tops]

    def _try_round(self):
        # type: () -> bool
        shard_paths = self._shard_paths()
        queue_names = self._queue_names()
        for dropped in set(self._shards) - shard_paths:
            self._shards.pop(dropped).remove()
        self._frame.sync()
        self._copy_database_files()

        names = list_dir(self._root + self._parts["data"])
        databases = {name: [] for name in names}  # type: dict[str, list[TreeClone]]
        for path in sorted(shard_paths):
            if path not in self._shards:
                tops = [os.path.join(top, path) for top in self._shard_tops]
                self._shards[path] = TreeClone(tops, self._root, _is_temporary, files.copy_shard_file)
            database = path.split(os.sep)[0]
            databases.setdefault(database, []).append(self._shards[path])
        for name, shards in sorted(databases.items()):
            self._clone_database(os.path.join(self._parts["data"], name), shards)

        self._queues.sync()
        return shard_paths <= self._shard_paths() and queue_names == self._queue_names()

    def _copy_database_files(self):
        # type: () -> None
        for part, try_copy in DATABASE_FILES:
            path = self._parts.get(part, "")
            if os.path.exists(path):
                make_dir(os.path.dirname(self._root + path))
                files.repeat(functools.partial(try_copy, path, self._root + path), path)

    def _clone_database(self, directory, shards):
        # type: (str, list[TreeClone]) -> None
        path = os.path.join(directory, SERIES)
        if os.path.isdir(self._root + path):  # of an earlier round, and perhaps of an earlier database with this name
            remove_entry(self._root + path)
        series = SeriesClone(path, self._root)
        series.sync()

        def try_pass():
            # type: () -> bool
            for tree in shards:
                tree.sync()
                self._on_progress()
            return series.sync()

        files.repeat(try_pass, directory)


def _is_temporary(path):
    # type: (str) -> bool
    return path.endswith(mirror.IGNORED)
