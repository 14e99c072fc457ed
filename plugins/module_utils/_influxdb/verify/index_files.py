# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes that a shard's tsi1 index may no longer find the series that it found at an earlier time.

The digest of a file is a length, and the checksum of that many bytes. The shard's own files must be as they were,
unless the server has compacted them. The database's series file, to which the index refers, may have grown, but only by
new series: one appended tombstone hides a series in every shard, and leaves the server's count as it is.

A file of the shard's index that is gone, or a new .tsi file, is taken for a compaction and does not count as a change.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import json
import os
import zlib

from ..._host.paths import list_dir, os_path, status, unless_removed
from ..formats import series_file
from ..formats.shard import INDEX_DIRECTORY
from ..formats.tsm_file import CHUNK, chunks

LOG = ".tsl"
UNFINISHED = (".compacting", ".initializing", ".tmp")


class IndexFiles(object):
    """The indexes in one data directory. All shards of a database share its series file, so that is read only once."""

    def __init__(self, data_dir):
        # type: (str) -> None
        self._data_dir = data_dir
        self._series_digests = {}  # type: dict[str, dict[str, list[int]]]
        self._verdicts = {}  # type: dict[tuple[str, str], bool]

    def digests(self, shard):
        # type: (str) -> dict[str, dict[str, list[int]]]
        """Return the digests of a shard's "index" and "series" file, by partition and name."""
        return {"index": _digests(self._index(shard)), "series": self.series_digests(shard)}

    def series_digests(self, path):
        # type: (str) -> dict[str, list[int]]
        """Return the digests of the series file of a shard or a retention policy."""
        directory = self._series_file(path)
        if directory not in self._series_digests:
            self._series_digests[directory] = _digests(directory)
        return self._series_digests[directory]

    def is_index_unchanged(self, shard, digests):
        # type: (str, dict[str, list[int]]) -> bool
        """Return whether nothing but compactions has changed a shard's own index."""
        for name, digest in _digests(self._index(shard)).items():
            length, _crc = digest
            if name in digests:
                if digest != digests[name]:
                    return False
            elif name.endswith(LOG) and length > 0:  # a compaction writes a .tsi file, and begins an empty log
                return False
        return True

    def is_index_identical(self, shard, digests):
        # type: (str, dict[str, list[int]]) -> bool
        """Return whether not even a compaction has changed a shard's own index. Empty files do not count."""
        return _with_content(_digests(self._index(shard))) == _with_content(digests)

    def last_write(self, shard):
        # type: (str) -> float
        """Return when a file of a shard's own index was last written, or 0."""
        directory = self._index(shard)
        statuses = [status(os.path.join(directory, name), True) for name in _file_names(directory)]
        return max([0.0] + [info.st_mtime for info in statuses if info])

    def is_series_file_unchanged(self, path, digests):
        # type: (str, dict[str, list[int]]) -> bool
        """Return whether the series file of a shard or a retention policy has only gained series."""
        directory = self._series_file(path)
        if not digests:
            return False
        cache_key = (directory, json.dumps(digests, sort_keys=True))
        if cache_key not in self._verdicts:
            self._verdicts[cache_key] = False  # stays if a file is gone
            with unless_removed():
                self._verdicts[cache_key] = _has_only_gained_series(directory, digests)
        return self._verdicts[cache_key]

    def _index(self, shard):
        # type: (str) -> str
        return os.path.join(self._data_dir, os_path(shard), INDEX_DIRECTORY)

    def _series_file(self, path):
        # type: (str) -> str
        database = os_path(path).split(os.sep)[0]
        return os.path.join(self._data_dir, database, series_file.SERIES)


def _with_content(digests):
    # type: (dict[str, list[int]]) -> dict[str, list[int]]
    return {name: [length, checksum] for name, (length, checksum) in digests.items() if length}


def _has_only_gained_series(directory, digests):
    # type: (str, dict[str, list[int]]) -> bool
    """Return whether the files of a series file begin as they did, and its segments go on with insertions only."""
    for name, (length, checksum) in digests.items():
        if _checksum(os.path.join(directory, name), length) != checksum:
            return False
    for name in _file_names(directory):
        if series_file.SEGMENT.match(os.path.basename(name)):
            known_length, _crc = digests.get(name, (0, 0))
            if not series_file.has_only_insertions(os.path.join(directory, name), known_length):
                return False
    return True


def _file_names(directory):
    # type: (str) -> list[str]
    """Return PARTITION/NAME for each finished file of an index or a series file."""
    names = []
    partitions = [name for name in list_dir(directory) if name.isdigit()]
    for partition in partitions:
        for name in list_dir(os.path.join(directory, partition)):
            if name != "MANIFEST" and not name.endswith(UNFINISHED):
                names.append(os.path.join(partition, name))
    return names


def _digests(directory):
    # type: (str) -> dict[str, list[int]]
    """Return the digest of each finished file of an index or a series file, by PARTITION/NAME."""
    digests = {}
    for name in _file_names(directory):
        path = os.path.join(directory, name)
        with unless_removed():
            length = _used_length(path)
            digests[name] = [length, _checksum(path, length)]
    return digests


def _used_length(path):
    # type: (str) -> int
    """Return the position after the last byte that is not zero."""
    # The server allocates a segment of the series file ahead of its use.
    length = 0
    with io.open(path, "rb") as stream:
        for chunk in chunks(stream):
            used = len(chunk.rstrip(b"\0"))
            if used:
                length = stream.tell() - len(chunk) + used
    return length


def _checksum(path, length):
    # type: (str, int) -> int
    """Return the CRC-32 of the first bytes of a file."""
    checksum = 0
    with io.open(path, "rb") as stream:
        for start in range(0, length, CHUNK):
            checksum = zlib.crc32(stream.read(min(CHUNK, length - start)), checksum)
    return checksum & 0xFFFFFFFF
