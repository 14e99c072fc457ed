# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the data directory of an InfluxDB 0.7 or 0.8 server.

DATA/raft                          databases, users, shards; without it the server knows none of them
DATA/db/shard_db/00001             a shard of 0.7 (LevelDB)
DATA/db/shard_db/00001/MIGRATED    "done.", once 0.8 has migrated it, or believes so
DATA/db/shard_db/00001/VERIFIED-T  empty; the log has confirmed the marker that was written at the time T
DATA/db/shard_db_v2/00014          a shard of 0.8
DATA/db/shard_db_v2/00014/type     its engine; leveldb where this file is missing
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import platform

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import free_space, list_dir, os_path, path_text, status, unreadable

STORAGE_ARGUMENTS = {
    "data_dir": {"type": "path", "default": "/opt/influxdb/shared/data"},
    "log_file": {"type": "path", "default": "/opt/influxdb/shared/log.txt"},
}

OLD = "shard_db"
NEW = "shard_db_v2"
MARKER = "MIGRATED"
DONE = b"done.\n"
SMALL_FILE_BYTES = 100


class Storage(object):
    """The directories below data_dir."""

    def __init__(self, data_dir):
        # type: (str) -> None
        self._data = os_path(data_dir)

    def has_raft(self):
        # type: () -> bool
        """Return whether the raft directory has any content."""
        return bool(list_dir(os.path.join(self._data, "raft")))

    def require(self):
        # type: () -> None
        """Fail if this is not a data directory, which would otherwise look like one without shards."""
        has_shard_directory = any(os.path.isdir(os.path.join(self._data, "db", name)) for name in (OLD, NEW))
        if has_shard_directory or self.has_raft():
            return
        raise FleetError(
            "There are no shards in {0}/db on {1}".format(path_text(self._data), platform.node()),
            "the server's own files, in the parent of [storage] dir and [raft] dir",
            "run this task on the server's host, not delegated to another. If this is that host, correct data_dir",
            reason="data-dir",
        )

    def warnings(self):
        # type: () -> list[str]
        """Return what require() would fail with."""
        try:
            self.require()
        except FleetError as error:
            return [str(error)]
        return []

    def free_bytes(self):
        # type: () -> int
        """Return the disk space that is left for the 0.8 shards."""
        return free_space(os.path.join(self._data, "db", NEW))["free"]

    def marker_times(self):
        # type: () -> dict[str, float]
        """Return when each marked shard was migrated, by its id."""
        marked = [path for path in self._shards(OLD) if _is_marked(path)]
        return {path_text(os.path.basename(path)): os.path.getmtime(os.path.join(path, MARKER)) for path in marked}

    def old_shards(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the 0.7 shards, sorted by id. marked: the shard has a valid MIGRATED file."""
        return [dict(describe_shard(path), marked=_is_marked(path)) for path in self._shards(OLD)]

    def marks(self):
        # type: () -> dict[str, bool]
        """Return whether each 0.7 shard is marked as migrated."""
        return {path_text(os.path.basename(path)): _is_marked(path) for path in self._shards(OLD)}

    def record_verified(self):
        # type: () -> None
        """Note in each 0.7 shard that the log confirms its marker, because the log may be rotated away.

        Without write access, the log stays the only record.
        """
        for path in self._shards(OLD):
            if not os.access(path, os.W_OK):
                continue
            confirmation = _confirmation_path(path)
            if not os.path.lexists(confirmation):
                os.close(os.open(confirmation, os.O_CREAT | os.O_EXCL, 0o644))

    def is_verified(self):
        # type: () -> bool
        """Return whether every 0.7 shard has a marker that record_verified() has noted. True without such shards."""
        return all(_is_marked(path) and os.path.isfile(_confirmation_path(path)) for path in self._shards(OLD))

    def new_shards(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the 0.8 shards, sorted by id, each with its storage engine."""
        return [dict(describe_shard(path), engine=_engine(path)) for path in self._shards(NEW)]

    def _shards(self, name):
        # type: (str) -> list[str]
        """Return the paths of the directories in db/OLD or db/NEW."""
        directory = os.path.join(self._data, "db", name)
        paths = [os.path.join(directory, entry) for entry in list_dir(directory)]
        return [path for path in paths if os.path.isdir(path)]


def describe_shard(path):
    # type: (str) -> dict[str, t.Any]
    """Return id, path and size of a shard's directory. The id is its name, such as "00001"."""
    return {
        "id": path_text(os.path.basename(path)),
        "path": path_text(path),
        "bytes": sum(size for _name, size in file_sizes(path)),
    }


def _is_marked(path):
    # type: (str) -> bool
    return _content(os.path.join(path, MARKER)) == DONE


def _confirmation_path(path):
    # type: (str) -> str
    """Return the path of the file that confirms a shard's current marker. A newer marker needs another one."""
    marked_at = os.path.getmtime(os.path.join(path, MARKER))
    return os.path.join(path, "VERIFIED-{0:.3f}".format(marked_at))


def _engine(path):
    # type: (str) -> str
    name = _content(os.path.join(path, "type")) or b"leveldb"
    return to_native(name, errors="surrogate_or_replace").strip()


def file_sizes(directory):
    # type: (str) -> t.Iterator[tuple[str, int]]
    """Yield name and size of each file below a directory."""
    for parent, _directories, names in os.walk(directory):
        for name in names:
            file_status = status(os.path.join(parent, name), False)
            # A running server may have removed the file meanwhile.
            if file_status:
                yield path_text(name), file_status.st_size


def _content(path):
    # type: (str) -> t.Optional[bytes]
    """Return a small file's content, or None if it does not exist."""
    if status(path, True) is None:
        return None
    try:
        with io.open(path, "rb") as stream:
            return stream.read(SMALL_FILE_BYTES)
    except EnvironmentError as error:
        raise unreadable(path, error)
