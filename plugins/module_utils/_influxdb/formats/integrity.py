# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds damage that a running server does not notice, because it read the file when it started.

    TSM files         the structure of the index, and optionally the checksum of every block
    tsi1 indexes      that the listed files exist, and the first and last bytes of each .tsi file
    series files      the first bytes of each file
    fields            those that a shard stores in two types
    open data files   those that are gone from disk

Damage inside a tsi1 index or a series file is not seen here. Open files are seen only where /proc shows them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import io
import json
import os
import stat

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..._host import procfs
from ..._host.paths import list_dir, path_text, unless_removed
from ..._runtime.current import runtime
from ..api.metadata import INTERNAL
from . import column, keys, series_file, tsm_file, wal
from .errors import Damaged, parsing
from .shard import INDEX_DIRECTORY, names

TYPE_NAMES = ("float", "integer", "boolean", "string", "unsigned")
"""In the numbering of TSM files."""
TSI_SUFFIX = ".tsi"
_OPEN = set()  # type: set[str]
"""The files that unopened() has ever seen open."""


def is_internal(shard):
    # type: (str) -> bool
    """Return whether a shard holds the server's own statistics, which are not verified."""
    return shard.startswith(INTERNAL + os.sep)


def examine(source, whole, state=None, step=tsm_file.unobserved):
    # type: (tsm_file.TsmFile, bool, t.Optional[dict[str, t.Any]], t.Callable[[int], None]) -> dict[str, t.Any]
    """Check a TSM file and return its manifest entry. Unless whole, the blocks are not read. Raises Damaged."""
    if not source.status.st_mode & stat.S_IRUSR:
        raise Damaged(source.path, "its owner may not read it", kind="unreadable")
    if state is None:
        state = {}
    values = source.check(state, step) if whole else None
    return {
        "size": source.status.st_size,
        "mtime": source.status.st_mtime,
        "digest": source.digest(whole, state, step),
        "values": values,
    }


def examine_path(path, whole):
    # type: (str, bool) -> dict[str, t.Any]
    with contextlib.closing(tsm_file.TsmFile(path)) as source:
        return examine(source, whole)


def check_size(path, expected):
    # type: (str, dict[str, t.Any]) -> None
    """Check a file of a snapshot against its manifest entry. Raises Damaged."""
    if not os.path.isfile(path) or os.path.getsize(path) != expected["size"]:
        raise Damaged(path, "it is missing from the snapshot, or its size has changed", kind="size")


def check_index(shard_dir):
    # type: (str) -> None
    """Check that each tsi1 partition has the index files that its manifest lists. Raises Damaged."""
    for partition in _partitions(os.path.join(shard_dir, INDEX_DIRECTORY)):
        for name in _listed_files(os.path.join(partition, "MANIFEST")):
            path = os.path.join(partition, name)
            if not os.path.exists(path):
                raise Damaged(partition, "its file {0} is missing".format(name), kind="missing|{0}".format(name))
            if name.endswith(TSI_SUFFIX):
                _check_marks(path, header=b"TSI1", trailer=b"\0\1")


def _partitions(directory):
    # type: (str) -> list[str]
    return [os.path.join(directory, name) for name in list_dir(directory) if name.isdigit()]


def _listed_files(manifest_path):
    # type: (str) -> list[str]
    """Return the names in the manifest of a tsi1 partition; none if there is no manifest. Raises Damaged."""
    with unless_removed(), io.open(manifest_path, encoding="utf-8") as stream, parsing(manifest_path):
        manifest = json.load(stream)
        if not isinstance(manifest, dict):
            raise ValueError("it is not a manifest")
        return [str(name) for name in manifest.get("files") or []]
    return []


def check_series_file(database_dir):
    # type: (str) -> None
    """Check the headers of a database's series file. Raises Damaged."""
    for partition in _partitions(os.path.join(database_dir, series_file.SERIES)):
        for name in list_dir(partition):
            if name == "index":
                _check_marks(os.path.join(partition, name), header=b"SIDX", trailer=b"")
            elif series_file.SEGMENT.match(name):
                _check_marks(os.path.join(partition, name), header=b"SSEG", trailer=b"")


def _check_marks(path, header, trailer):
    # type: (str, bytes, bytes) -> None
    """Raise Damaged unless a file begins and ends with these bytes, or is gone."""
    with unless_removed(), io.open(path, "rb") as stream:
        if stream.read(len(header)) != header:
            raise Damaged(path, "its header is wrong", kind="header")
        stream.seek(-len(trailer), os.SEEK_END)
        if stream.read(len(trailer)) != trailer:
            raise Damaged(path, "it is truncated", kind="truncated")


def type_conflicts(shard, suspects):
    # type: (t.Any, set[tuple[bytes, bytes]]) -> list[str]
    """Return a sentence for each suspect, a measurement and a field, that a shard stores in two types.

    A server that has to rebuild the field index does not open such a shard.
    """
    if not suspects:
        return []
    first_keys = {suspect: {} for suspect in suspects}  # type: dict[tuple[bytes, bytes], dict[int, bytes]]
    for key, parts in shard.columns():
        series, _separator, field = key.partition(keys.SEPARATOR)
        key_by_type = first_keys.get((keys.measurement_of(series), field))
        if key_by_type is None:
            continue
        # Deleted values do not count, because a dropped field may be written again with another type.
        for value_type in column.value_types(parts):
            key_by_type.setdefault(value_type, key)

    conflicts = []
    for _suspect, key_by_type in sorted(first_keys.items()):
        if len(key_by_type) > 1:
            conflicts.append(_describe_conflict(key_by_type))
    return conflicts


def _describe_conflict(key_by_type):
    # type: (dict[int, bytes]) -> str
    examples = []
    for value_type, key in sorted(key_by_type.items()):
        examples.append("{0} is {1}".format(keys.describe(key), TYPE_NAMES[value_type]))
    return " but ".join(examples)


def unopened(shard_dir):
    # type: (str) -> list[str]
    """Return the TSM files of a shard that neither a server nor any process of the shard's owner has open."""
    paths = {os.path.realpath(os.path.join(shard_dir, name)) for name in names(shard_dir, tsm_file.SUFFIX)}
    # The search is slow, so it is repeated only for a file that no earlier search has seen.
    if not paths.issubset(_OPEN):
        for pid in _possible_readers(shard_dir):
            _OPEN.update(runtime().descriptors(pid).values())
    return sorted(paths - _OPEN)


def _possible_readers(shard_dir):
    # type: (str) -> set[int]
    pids = {process["pid"] for process in runtime().processes("influxd")}  # root serves the files of any owner
    pids.update(procfs.of_user(os.stat(shard_dir).st_uid))
    pids.discard(os.getpid())
    return pids


def removed_while_open(dirs):
    # type: (dict[str, str]) -> list[Remark]
    """Return a remark for each data file that was deleted under a running server."""
    sentence = "{0} was deleted while the server has it open, and a restart loses it"
    paths = [path_text(path) for path in _removed_files(dirs)]
    return [Remark(sentence.format(path), ("deleted|" + path,)) for path in paths]


def shards_with_removed_files(dirs):
    # type: (dict[str, str]) -> list[str]
    """Return DATABASE/POLICY/ID of each shard whose TSM files or WAL segments were deleted under a running server."""
    shards = set()
    for path in _removed_files(dirs):
        if not path.endswith(TSI_SUFFIX):
            database_policy_and_id = path.split(os.sep)[-4:-1]
            shards.add(path_text(os.path.join(*database_policy_and_id)))
    return sorted(shards)


def _removed_files(dirs):
    # type: (dict[str, str]) -> list[str]
    """Return the data files that a server still has open although they are gone from disk.

    The server itself closes a file before it removes it.
    """
    roots = tuple(os.path.realpath(dirs[part]) + os.sep for part in ("data", "wal"))
    suffixes = (tsm_file.SUFFIX, TSI_SUFFIX, wal.SUFFIX)
    data_files = []  # type: list[str]
    for paths in _open_files_by_server():
        data_files += [path for path in paths if path.startswith(roots) and path.endswith(suffixes)]
    return [path for path in sorted(data_files) if not os.path.exists(path)]


def sees_open_files():
    # type: () -> bool
    """Return whether the open files of any server are visible. If not, a file deleted under it goes unnoticed."""
    return bool(_open_files_by_server())


def _open_files_by_server():
    # type: () -> list[list[str]]
    listings = []
    for process in runtime().processes("influxd"):
        try:
            listings.append(runtime().open_files(process["pid"]))
        except EnvironmentError:  # the process ended, or it belongs to someone else
            continue
    return listings
