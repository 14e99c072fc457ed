# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies the data of a running CouchDB node as it was at the start, however long the copying takes.

Databases and views only grow at their ends, and CouchDB opens a file at its last complete header. So all files are
first held open, and then copied up to the sizes that they had. The order of holding them matters:

1. Indexes, because one may be older than its database, but never newer.
2. Shards, then _dbs, then the shards again. A shard is created before its entry in _dbs and deleted after it
   (fabric_db_create.erl, fabric_db_delete.erl), and the same is true of a split. The server ignores a surplus one.

Only a database that is both created and deleted between those two passes could have an entry without shards. They are
repeated a few times if _dbs changes. A search index that never rests is left out, and the server rebuilds it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import re
import stat
import time

from ... import _annotations as t  # noqa: F401
from ..._backup.disk_watch import giving_way
from ..._host.paths import free_space, list_dir, os_path, status
from .held_files import HeldFiles

COMMIT_SECONDS = 2
"""With batch=ok, or the delayed commits of 2.x, a write reaches its file a second after it was acknowledged."""
ATTEMPTS = 4
DISK_RESERVE = 512 << 20

DATABASE = re.compile(r"(.*\.couch)(\.compact(\.data|\.meta)?)?$")
"""A database, or a file of its compaction."""
OMITTED = re.compile(r"^\.delete$|\.compact\.view$|\.dbfleet-")
"""No name of a database has a dot."""
LUCENE_COMMIT = "segments_"
SHARD_DIRECTORIES = ("shards", ".shards")


def copy_data(data, writer, _state_dir, sleep=time.sleep):
    # type: (dict[str, str], t.Any, str, t.Callable[[float], t.Any]) -> None
    """Add the directories in data to a backup. The part "database" is database_dir."""
    sleep(COMMIT_SECONDS)
    tops = sorted(os_path(path) for path in data.values())
    with contextlib.closing(HeldFiles(on_file=writer.meter.add)) as held:
        for top in tops:
            _hold_indexes(held, top)
        hold_databases(held, os_path(data["database"]))
        reserves = {top: min(DISK_RESERVE, free_space(top)["free"] // 2) for top in tops}
        with giving_way(reserves, held.close):
            for top in tops:
                _write(held, top, writer)


def databases(top):
    # type: (str) -> list[str]
    """Return the files of the shards and of the node's own databases, without those that were deleted."""
    paths = []
    for directory, names in _walk(top, lambda: None):
        paths += [os.path.join(directory, name) for name in names if is_database(name)]
    return sorted(paths)


def is_database(path):
    # type: (str) -> bool
    return path.endswith(".couch") and not path.endswith(".deleted.couch")


def _walk(directory, on_file, parents=()):
    # type: (str, t.Callable[[], None], tuple[str, ...]) -> t.Iterator[tuple[str, list[str]]]
    """Yield each directory with the names of its files, including those that have just gone. Links are followed."""
    real_path = os.path.realpath(directory)
    if real_path in parents:
        return
    names = []
    subdirectories = []
    for name in list_dir(directory):
        on_file()
        if OMITTED.search(name) or (name == "lost+found" and not parents):
            continue
        path = os.path.join(directory, name)
        info = status(path, follow=True)
        if info and stat.S_ISDIR(info.st_mode):
            subdirectories.append(path)
        else:
            names.append(name)
    yield directory, names
    for path in subdirectories:
        # Python 2.7 has no yield from, and older versions of pylint lack the rule.
        # pylint: disable-next=unknown-option-value,use-yield-from
        for entry in _walk(path, on_file, parents + (real_path,)):
            yield entry


def _hold_indexes(held, top):
    # type: (HeldFiles, str) -> None
    """Hold every file that is not a database's."""
    for directory, names in _walk(top, held.on_file):
        others = [name for name in names if not DATABASE.match(name)]
        if _commits(others):
            _hold_search_index(held, directory)
        else:
            _hold_all(held, directory, others)


def _hold_all(held, directory, names):
    # type: (HeldFiles, str, list[str]) -> None
    for name in names:
        path = os.path.join(directory, name)
        held.hold(path, path)


def _commits(names):
    # type: (list[str]) -> list[str]
    return [name for name in names if name.startswith(LUCENE_COMMIT)]


def _hold_search_index(held, directory):
    # type: (HeldFiles, str) -> None
    """Hold a Lucene index whole, or not at all. A commit's files are complete before it, and stay until the next."""
    for _attempt in range(ATTEMPTS):
        commits = _commits(list_dir(directory))
        names = list_dir(directory)
        _hold_all(held, directory, names)
        if commits == _commits(list_dir(directory)):
            return
        for name in names:
            held.release(os.path.join(directory, name))


def hold_databases(held, top):
    # type: (HeldFiles, str) -> None
    """Hold the shards, and the node's own databases, such as _dbs, which are directly in top."""
    _hold_directory(held, top, list_dir(top))
    _hold_shards(held, top)
    for _attempt in range(ATTEMPTS):
        own_databases = _hold_directory(held, top, list_dir(top))
        _hold_shards(held, top)
        if all(_is_current(held, path) for path in own_databases):
            return


def _is_current(held, path):
    # type: (HeldFiles, str) -> bool
    info = status(path, follow=True)
    return info is not None and info.st_size == held.files[path].size


def _hold_shards(held, top):
    # type: (HeldFiles, str) -> None
    for directory, names in _walk(top, held.on_file):
        if directory != top:
            _hold_directory(held, directory, names)


def _hold_directory(held, directory, names):
    # type: (HeldFiles, str, list[str]) -> list[str]
    """Hold the databases among some names, and return their paths."""
    # A listing can miss a database that is being replaced, but then has another file of the compaction.
    matches = [DATABASE.match(name) for name in names]
    paths = {os.path.join(directory, match.group(1)) for match in matches if match}
    return [path for path in sorted(paths) if _hold_database(held, path)]


def _hold_database(held, path):
    # type: (HeldFiles, str) -> bool
    """Hold a database, or return False if it was deleted."""
    # A compaction names its complete result PATH.compact, deletes PATH, and then renames the result
    # (couch_bt_engine.erl, finish_compaction_int). After a crash in between, the server takes that file too.
    return any(held.hold(path, source) for source in (path, path + ".compact", path))


def _write(held, top, writer):
    # type: (HeldFiles, str, t.Any) -> None
    """Copy and release the held files below top."""
    writer.add_directory(top)
    for directory, _names in _walk(top, held.on_file):
        # Even an empty one, such as Nouveau's, whose service may be unable to create it.
        if os.path.relpath(directory, top).partition(os.sep)[0] not in SHARD_DIRECTORIES:
            _add_directory(writer, directory, top)
    for path in sorted(path for path in held.files if path.startswith(top + os.sep)):
        _add_directory(writer, os.path.dirname(path), top)
        with held.open(path) as reader:
            size = held.files[path].size
            is_truncated = os.fstat(reader.fileno()).st_size < size
            if DATABASE.match(path) or not is_truncated:  # the server truncates a view in order to rebuild it
                writer.add_open_file(path, reader, size)
        held.release(path)


def _add_directory(writer, directory, top):
    # type: (t.Any, str, str) -> None
    """Add a directory below top, and its parents. One that has been deleted gets the owner and mode of top."""
    if directory != top and not writer.add_directory(directory):
        _add_directory(writer, os.path.dirname(directory), top)
        writer.add_directory(directory, source=top)
