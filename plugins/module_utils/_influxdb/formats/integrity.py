# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds damage that a running server does not notice, because it read the file when it started."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import json
import os
import re
import stat

from ..._host import procfs
from ..._host.paths import list_dir, path_text
from ..._runtime.current import runtime
from ..api.metadata import INTERNAL
from . import column, keys, tsm_file, wal
from .errors import Damaged, parsing
from .shard import names, unless_removed

try:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERIES_SEGMENT = re.compile(r"^[0-9a-f]{4}$")
TYPES = ("float", "integer", "boolean", "string", "unsigned")
_OPEN = set()  # type: Set[str]


def is_internal(shard):
    # type: (str) -> bool
    """Return whether a shard holds the server's own statistics, which are not verified."""
    return shard.startswith(INTERNAL + os.sep)


def examine(source, whole, state=None, step=tsm_file.unobserved):
    # type: (tsm_file.TsmFile, bool, Optional[Dict[str, Any]], Callable[[int], None]) -> Dict[str, Any]
    """Check a TSM file and return its manifest entry. Unless whole, the blocks are not read. Raises Damaged."""
    if not source.status.st_mode & stat.S_IRUSR:
        raise Damaged(source.path, "its owner may not read it")
    state = {} if state is None else state
    values = source.check(state, step) if whole else None
    return {
        "size": source.status.st_size,
        "mtime": source.status.st_mtime,
        "digest": source.digest(whole, state, step),
        "values": values,
    }


def examine_path(path, whole):
    # type: (str, bool) -> Dict[str, Any]
    with contextlib.closing(tsm_file.TsmFile(path)) as source:
        return examine(source, whole)


def check_size(path, expected):
    # type: (str, Dict[str, Any]) -> None
    """Check a file of a snapshot against its manifest entry. Raises Damaged."""
    if not os.path.isfile(path) or os.path.getsize(path) != expected["size"]:
        raise Damaged(path, "it is missing from the snapshot, or its size has changed")


def check_index(shard_dir):
    # type: (str) -> None
    """Check that each tsi1 partition has the index files that its manifest lists. Raises Damaged."""
    index = os.path.join(shard_dir, "index")
    for partition in [os.path.join(index, name) for name in list_dir(index) if name.isdigit()]:
        manifest, listed = os.path.join(partition, "MANIFEST"), []
        with unless_removed(), io.open(manifest, encoding="utf-8") as stream, parsing(manifest):
            content = json.load(stream)
            if not isinstance(content, dict):
                raise ValueError("it is not a manifest")
            listed = [str(name) for name in content.get("files") or []]
        for name in listed:
            if not os.path.exists(os.path.join(partition, name)):
                raise Damaged(partition, "its file {0} is missing".format(name))
            if name.endswith(".tsi"):
                _check_marks(os.path.join(partition, name), b"TSI1", b"\0\1")


def type_conflicts(shard, suspects):
    # type: (Any, Set[Tuple[bytes, bytes]]) -> List[str]
    """Describe those of some fields that a shard stores in two types. A server that has to rebuild the field index does not open it."""
    mixed = {name: {} for name in suspects}  # type: Dict[Tuple[bytes, bytes], Dict[int, bytes]]
    for key, parts in shard.columns() if mixed else ():
        for part in parts if _field_of(key) in mixed else ():
            if column.first_point([part]):  # a dropped field may be written again with another type
                kind = wal.last_type(part[1]) - 1 if part[0] is None else column.blocks([part])[0].content()[0]
                mixed[_field_of(key)].setdefault(kind, key)
    return [
        " but ".join("{0} is {1}".format(keys.describe(key), TYPES[kind]) for kind, key in sorted(examples.items()))
        for _name, examples in sorted(mixed.items())
        if len(examples) > 1
    ]


def _field_of(key):
    # type: (bytes) -> Tuple[bytes, bytes]
    series, _separator, field = key.partition(keys.SEPARATOR)
    return keys.measurement_of(series), field


def check_series_file(database_dir):
    # type: (str) -> None
    """Check the headers of a database's series file. Raises Damaged."""
    series = os.path.join(database_dir, "_series")
    for partition in [os.path.join(series, name) for name in list_dir(series) if name.isdigit()]:
        for name in list_dir(partition):
            if name == "index" or SERIES_SEGMENT.match(name):
                _check_marks(os.path.join(partition, name), b"SIDX" if name == "index" else b"SSEG", b"")


def _check_marks(path, header, trailer):
    # type: (str, bytes, bytes) -> None
    with unless_removed(), io.open(path, "rb") as stream:
        if stream.read(len(header)) != header:
            raise Damaged(path, "its header is wrong")
        stream.seek(-len(trailer), os.SEEK_END)
        if stream.read(len(trailer)) != trailer:
            raise Damaged(path, "it is truncated")


def unopened(shard_dir):
    # type: (str) -> List[str]
    """Return the TSM files of a shard that no process of their owner has open. That search is slow, so it is repeated only after a miss."""
    paths = {os.path.realpath(os.path.join(shard_dir, name)) for name in names(shard_dir, tsm_file.SUFFIX)}
    for pid in () if paths <= _OPEN else _readers(shard_dir):
        _OPEN.update(runtime().descriptors(pid).values())
    return sorted(paths - _OPEN)


def _readers(shard_dir):
    # type: (str) -> Set[int]
    servers = {one["pid"] for one in runtime().processes("influxd")}  # root serves the files of any owner
    return servers.union(procfs.of_user(os.stat(shard_dir).st_uid)) - {os.getpid()}


def removed_while_open(dirs):
    # type: (Dict[str, str]) -> List[str]
    return [
        "{0} was deleted while the server has it open, and a restart loses it".format(path_text(path))
        for path in _removed(dirs)
    ]


def shards_with_removed_files(dirs):
    # type: (Dict[str, str]) -> List[str]
    return sorted(
        {path_text(os.path.join(*path.split(os.sep)[-4:-1])) for path in _removed(dirs) if not path.endswith(".tsi")}
    )


def _removed(dirs):
    # type: (Dict[str, str]) -> List[str]
    """Return the data files that a server still has open although they are gone from disk. It closes a file before it removes it."""
    roots = tuple(os.path.realpath(dirs[part]) + os.sep for part in ("data", "wal"))
    data_files = []  # type: List[str]
    for paths in _open_files_by_server():
        data_files += [
            path for path in paths if path.startswith(roots) and path.endswith((tsm_file.SUFFIX, ".tsi", wal.SUFFIX))
        ]
    return [path for path in sorted(data_files) if not os.path.exists(path)]


def sees_open_files():
    # type: () -> bool
    """Return whether the open files of any server are visible. If not, a file that was deleted under it goes unnoticed."""
    return bool(_open_files_by_server())


def _open_files_by_server():
    # type: () -> List[List[str]]
    listings = []
    for process in runtime().processes("influxd"):
        try:
            listings.append(runtime().open_files(process["pid"]))
        except EnvironmentError:  # the process ended, or it belongs to someone else
            continue
    return listings
