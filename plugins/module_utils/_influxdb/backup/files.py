# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies single files into a clone while the server writes them, so that no copy ends inside a write.

A file that stays incomplete was left so by a crash or is damaged. It is copied as it is.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import os
import stat
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.job import wait_until
from ..._host.paths import free_space, path_text, unless_removed
from ..formats import bolt, wal
from ..formats.tsm_file import chunks
from ..snapshot.mirror import copy_sparsely
from ..trial.resources import disk_reserve
from ..v2.queues import FOOTER

WRITE_SECONDS = 5
"""How long the server may take to finish a write that it has begun."""
SETTLE_SECONDS = 120
"""How long a step is repeated that the server's changes keep spoiling."""
PAUSE = 0.005
JOURNAL = "-journal"


def repeat(attempt, path):
    # type: (t.Callable[[], bool], str) -> None
    """Call attempt() until it returns True. The time of the first call, which has the most to copy, does not count."""
    if attempt() or wait_until(attempt, SETTLE_SECONDS, pause=PAUSE):
        return
    raise FleetError(
        "{0} changed too often for a consistent copy within {1} seconds".format(path_text(path), SETTLE_SECONDS),
        remedy="run again when clients delete and change less",
    )


def open_live(path):
    # type: (str) -> t.Any
    """Open a file of the server. A buffer would hide its changes."""
    with links.held(path) as safe:
        return io.open(safe, "rb", buffering=0)


def set_attributes(path, info):
    # type: (str, os.stat_result) -> None
    os.chown(path, info.st_uid, info.st_gid)
    os.chmod(path, stat.S_IMODE(info.st_mode))
    os.utime(path, (info.st_atime, info.st_mtime))


def make_directory(path, info):
    # type: (str, os.stat_result) -> None
    if not os.path.isdir(path):
        os.makedirs(path)
    set_attributes(path, info)


@contextlib.contextmanager
def copying(stream, target, end, start=0):
    # type: (t.Any, str, int, int) -> t.Iterator[t.Any]
    """Copy a file up to a position, and yield the open copy. With a start, the target has the earlier bytes already."""
    disk = free_space(target)
    if disk["free"] - disk_reserve(disk) < end - start:
        raise FleetError(
            "There is not enough disk space for the temporary copy {0}".format(path_text(target)),
            remedy="free some",
            reason="space",
        )
    with io.open(target, "r+b" if start else "wb") as copy:
        stream.seek(start)
        copy.seek(start)
        copy_sparsely(stream, copy, end - start)
        yield copy
    set_attributes(target, os.fstat(stream.fileno()))


def copy_start(stream, target, length):
    # type: (t.Any, str, int) -> None
    """Copy the first bytes of a file."""
    with copying(stream, target, length):
        pass


def size_of(stream):
    # type: (t.Any) -> int
    return os.fstat(stream.fileno()).st_size


def _read_at(stream, position, length):
    # type: (t.Any, int, int) -> bytes
    stream.seek(position)
    return bytes(stream.read(length))


def copy_shard_file(stream, target, size):
    # type: (t.Any, str, int) -> None
    """Copy a file as it was at a size, without the WAL entry that was being written, and so not acknowledged."""
    copy_start(stream, target, size)
    if not target.endswith(wal.SUFFIX):
        return
    complete = 0
    try:
        with io.open(target, "rb") as copy:
            for _type, _content, end in wal.entries(copy):
                complete = end
        if complete < size and wait_until(lambda: any(wal.entries(stream, complete)), WRITE_SECONDS, pause=PAUSE):
            copy_start(stream, target, complete)
    except ValueError:  # damage
        return


def copy_queue_segment(stream, target, size):
    # type: (t.Any, str, int) -> None
    """Copy a segment of a replication queue. Each write to it overwrites its footer, and nothing before that."""
    ending = wait_until(lambda: _queue_ending(stream), WRITE_SECONDS, pause=PAUSE)
    if not ending:
        copy_start(stream, target, size)
        return
    end, footer = ending
    with copying(stream, target, end) as copy:
        copy.write(footer)


def _queue_ending(stream):
    # type: (t.Any) -> t.Optional[tuple[int, bytes]]
    """Return the position and content of a segment's footer, if the unsent writes that it names end there."""
    size = size_of(stream)
    end = size - FOOTER.size
    if end < 0:
        return None
    footer = _read_at(stream, end, FOOTER.size)
    if size_of(stream) != size:
        return None
    (position,) = FOOTER.unpack(footer)
    while position < end:
        (length,) = FOOTER.unpack(_read_at(stream, position, FOOTER.size))  # each write begins with its length
        position += FOOTER.size + length
    return (end, footer) if position == end else None


def try_bolt(source, target):
    # type: (str, str) -> bool
    """Copy a bolt file, and return whether no commit came between. Later ones reuse the pages of earlier ones."""
    with open_live(source) as stream:
        try:
            commit = bolt.newest_meta(stream)
            copy_start(stream, target, size_of(stream))
            return bolt.newest_meta(stream) == commit
        except ValueError:  # damage
            copy_start(stream, target, size_of(stream))
            return True


def try_sqlite(source, target):
    # type: (str, str) -> bool
    """Copy an SQLite file, and return whether it was unchanged around a moment without a transaction."""
    with open_live(source) as stream:
        copy_start(stream, target, size_of(stream))
        if _is_in_transaction(source):
            return False
        stream.seek(0)
        with io.open(target, "rb") as copy:
            is_same = all(chunk == copy.read(len(chunk)) for chunk in chunks(stream))
            return is_same and not copy.read(1)


def _is_in_transaction(path):
    # type: (str) -> bool
    """Return whether an SQLite file may be half written. Until then, its journal is missing or begins with a zero."""
    with unless_removed(), open_live(path + JOURNAL) as journal:
        if journal.read(1) in (b"", b"\0"):
            return False
        if time.time() - os.fstat(journal.fileno()).st_mtime < SETTLE_SECONDS / 2:
            return True
        raise FleetError(
            "{0} has an unfinished transaction".format(path_text(path)),
            remedy="start the server, which rolls it back, and run again",
        )
    return False
