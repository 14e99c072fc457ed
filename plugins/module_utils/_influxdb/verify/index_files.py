# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognizes that a file of a shard's tsi1 index has lost or changed a byte since an earlier time.

The server appends to these files, so the digest of a file is a length, and the checksum of that many bytes. The series file of the
database counts as a part of the index, which refers to it. Files that have appeared since are not examined.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import zlib

from ..._host.paths import list_dir, os_path
from ..formats.series_file import SERIES
from ..formats.shard import unless_removed
from ..formats.tsm_file import CHUNK

try:
    from typing import Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class IndexFiles(object):
    """The indexes in one data directory. All shards of a database share its series file, so that is read only once."""

    def __init__(self, data_dir):
        # type: (str) -> None
        self._data_dir = data_dir
        self._series_digests = {}  # type: Dict[str, Dict[str, List[int]]]
        self._checksums = {}  # type: Dict[Tuple[str, int], Optional[int]]

    def digests(self, shard):
        # type: (str) -> Dict[str, Dict[str, List[int]]]
        """Return the digests of a shard's "index" and "series" file, by partition and name."""
        return {"index": _digests(self._index(shard)), "series": self.series_digests(shard)}

    def series_digests(self, path):
        # type: (str) -> Dict[str, List[int]]
        """Return the digests of the series file of a shard or a retention policy."""
        directory = self._series_file(path)
        if directory not in self._series_digests:
            self._series_digests[directory] = _digests(directory)
        return self._series_digests[directory]

    def are_unchanged(self, shard, digests):
        # type: (str, Dict[str, Dict[str, List[int]]]) -> bool
        """Return whether the series file, and those of the shard's files that still exist, have kept their content.

        The shard's files may all be gone, because InfluxDB 1.12 compacts the older ones when it starts.
        """
        for name, (length, checksum) in digests["index"].items():
            if self._checksum(os.path.join(self._index(shard), name), length) not in (checksum, None):
                return False
        return self.is_series_file_unchanged(shard, digests["series"])

    def is_series_file_unchanged(self, path, digests):
        # type: (str, Dict[str, List[int]]) -> bool
        directory = self._series_file(path)
        for name, (length, checksum) in digests.items():
            if self._checksum(os.path.join(directory, name), length) != checksum:
                return False
        return bool(digests)

    def _index(self, shard):
        # type: (str) -> str
        return os.path.join(self._data_dir, os_path(shard), "index")

    def _series_file(self, path):
        # type: (str) -> str
        database = os_path(path).split(os.sep)[0]
        return os.path.join(self._data_dir, database, SERIES)

    def _checksum(self, path, length):
        # type: (str, int) -> Optional[int]
        """Return the checksum of the beginning of a file, or None if it does not exist."""
        if (path, length) not in self._checksums:
            self._checksums[path, length] = None
            with unless_removed():
                self._checksums[path, length] = _checksum(path, length)
        return self._checksums[path, length]


def _digests(directory):
    # type: (str) -> Dict[str, List[int]]
    digests = {}
    for partition in list_dir(directory):
        if not partition.isdigit():
            continue
        for name in list_dir(os.path.join(directory, partition)):
            if name == "MANIFEST" or name.endswith((".compacting", ".initializing", ".tmp")):
                continue
            path = os.path.join(directory, partition, name)
            with unless_removed():
                length = _used_length(path)
                digests[os.path.join(partition, name)] = [length, _checksum(path, length)]
    return digests


def _used_length(path):
    # type: (str) -> int
    """Return the position after the last byte that is not zero. The server allocates a segment of the series file ahead of its use."""
    length = 0
    with io.open(path, "rb") as stream:
        for chunk in iter(lambda: stream.read(CHUNK), b""):
            used = len(chunk.rstrip(b"\0"))
            if used:
                length = stream.tell() - len(chunk) + used
    return length


def _checksum(path, length):
    # type: (str, int) -> int
    checksum = 0
    with io.open(path, "rb") as stream:
        for start in range(0, length, CHUNK):
            checksum = zlib.crc32(stream.read(min(CHUNK, length - start)), checksum)
    return checksum & 0xFFFFFFFF
