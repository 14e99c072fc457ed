# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the running server has written and its files no longer hold. It serves that from memory until it stops.

    links          a database or retention policy is a symbolic link, which a start ignores
    WAL segments   one is missing that this process has written, or is shorter than what it has written
    tsi1 logs      a log has fewer valid bytes than the process has written to it

Missing segments are seen only if the server reports its WAL in SHOW STATS, and logs only if /proc shows the process.
A missing oldest segment is seen only if just one other is left.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import re
import struct
import zlib

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._host import procfs
from ..._host.paths import list_dir, os_path, path_text, status, unless_removed
from ..._runtime.current import runtime
from ..._version_rules.influxdb import SHARD_STATISTICS
from ..api.query import QueryFailed, repeated
from ..api.timestamps import BILLION, parse_time
from ..formats.protobuf import varint
from ..formats.series_file import SERIES
from ..formats.shard import INDEX_DIRECTORY
from ..formats.shards import is_skipped_link
from ..formats.wal import SEGMENT_SIZE

SEGMENT = re.compile(r"_(\d+)\.wal$")
LOG_CHECKSUM = struct.Struct(">I")

SKIPPED_LINK = "{0} is a symbolic link, which the server ignores when it starts; a bind mount works"
MISSING_SEGMENT = "The WAL segment _{0:05d}.wal is missing from {1}; {2}"
FLUSH = "a restart loses its points unless the server writes them to disk first, which influxd backup makes it do"
SHORT_LOG = "{0} lacks series that the server has written to it, and a restart hides them"
SHORT_SEGMENT = "{0} lacks points that the server has written to it; {1}"

Problem = collections.namedtuple("Problem", ["shard", "sentence", "subject"])
Segment = collections.namedtuple("Segment", ["number", "status"])


class Statistics(object):
    """The server's statistics of its WALs. were_missing: a call got none, so that a look has not seen the segments."""

    def __init__(self, api):
        # type: (t.Any) -> None
        self.api = api
        self.were_missing = False
        self._closed_bytes_by_shard = {}  # type: dict[str, int]

    def open_shards(self):
        # type: () -> t.Optional[dict[str, int]]
        """Return the path of each open shard, with the bytes of closed WAL segments that the server has seen.

        Return None if the server reports no shard. A shard that only this response omits keeps its earlier number.
        """
        closed_bytes_by_shard = {}
        for row in self._rows():
            tags = row["_tags"] or {}
            database_policy_and_id = to_native(tags.get("path", "")).split(os.sep)[-3:]
            closed_bytes_by_shard[os.path.join(*database_policy_and_id)] = row.get("oldSegmentsDiskBytes", 0)
        if not closed_bytes_by_shard:
            self.were_missing = True
            return None
        self._closed_bytes_by_shard.update(closed_bytes_by_shard)
        return dict(self._closed_bytes_by_shard)

    def _rows(self):
        # type: () -> t.Any
        if not SHARD_STATISTICS.applies_to(self.api.version):
            return []
        try:
            return repeated(lambda: self.api.query(u"SHOW STATS FOR 'tsm1_wal'"))
        except QueryFailed:
            return []


def problems(statistics, dirs, shards):
    # type: (Statistics, dict[str, str], list[str]) -> list[Problem]
    """Return the problems of those shards that are open. A change in progress can show up too, so callers repeat it."""
    # The statistics are read before and after the segments, because the server may close or remove one meanwhile.
    before = statistics.open_shards()
    wal_dirs = {shard: os.path.join(dirs["wal"], os_path(shard)) for shard in shards}
    segments = {shard: _segments(wal_dirs[shard]) for shard in shards}
    after = statistics.open_shards()
    reported = after or before
    if reported:
        shards = [shard for shard in shards if shard in reported]

    all_problems = []
    for shard in shards:
        for link in _skipped_links(dirs["data"], os_path(shard)):
            all_problems.append(Problem(shard, SKIPPED_LINK.format(path_text(link)), "link|" + path_text(link)))
    if before and after:
        for shard in shards:
            closed_bytes = min(before.get(shard, after[shard]), after[shard])
            for number in _missing_segments(statistics.api, segments[shard], closed_bytes):
                sentence = MISSING_SEGMENT.format(number, path_text(wal_dirs[shard]), FLUSH)
                all_problems.append(Problem(shard, sentence, "segment|{0}|{1}".format(shard, number)))
    return all_problems + short_files(dirs, shards)


def short_files(dirs, shards):
    # type: (dict[str, str], list[str]) -> list[Problem]
    """Return the problems that need no request: the files that have less than a server has written to them."""
    return _short_segments(dirs["wal"], shards) + _short_logs(dirs["data"], shards)


def _short_segments(wal_dir, shards):
    # type: (str, list[str]) -> list[Problem]
    shard_by_directory = {os.path.realpath(os.path.join(wal_dir, os_path(shard))): shard for shard in shards}
    short = []
    for process in runtime().processes("influxd"):
        for path, written_bytes in _write_positions(process["pid"], ".wal"):
            shard = shard_by_directory.get(os.path.dirname(path))
            info = status(path, True)
            if shard and info and info.st_size < written_bytes:
                sentence = SHORT_SEGMENT.format(path_text(path), FLUSH)
                short.append(Problem(shard, sentence, "short|" + path_text(path)))
    return short


def _skipped_links(data_dir, shard):
    # type: (str, str) -> list[str]
    """Return the directories of a shard's database and policy that are symbolic links."""
    policy = os.path.dirname(shard)
    database = os.path.dirname(policy)
    return [os.path.join(data_dir, path) for path in (database, policy) if is_skipped_link(data_dir, path)]


def _segments(directory):
    # type: (str) -> list[Segment]
    """Return the WAL segments in a directory, in the order of their numbers."""
    segments = []
    for name in list_dir(directory):
        match = SEGMENT.match(name)
        if not match:
            continue
        info = status(os.path.join(directory, match.group()), True)
        if info:
            segments.append(Segment(int(match.group(1)), info))
    return sorted(segments)


def _missing_segments(api, segments, closed_bytes):
    # type: (t.Any, list[Segment], int) -> list[int]
    """Return the first number of each gap in the segments. closed_bytes: what the server reports for closed ones."""
    # The server knows of a closed segment, and the only one on disk is too small to be that.
    if len(segments) == 1 and closed_bytes > max(SEGMENT_SIZE, segments[0].status.st_size):
        return [segments[0].number - 1]

    before_gaps = []
    for segment, following in zip(segments, segments[1:]):
        if following.number > segment.number + 1:
            before_gaps.append(segment)
    if not before_gaps:
        return []
    # A start skips the number of an empty last segment, so a gap counts only after one that this process has written.
    started = [parse_time(row["started"]) for row in api.query(u"SHOW DIAGNOSTICS FOR 'system'")]
    if not started:
        return []
    return [segment.number + 1 for segment in before_gaps if segment.status.st_mtime * BILLION > started[0]]


def _short_logs(data_dir, shards):
    # type: (str, list[str]) -> list[Problem]
    """Return a problem for each log of a tsi1 index that is not valid as far as a server has written it.

    A start reads such a log up to its first invalid entry, and silently forgets the series after it.
    """
    shard_by_index_dir = {}
    for shard in shards:
        database = os_path(shard).split(os.sep)[0]
        if os.path.isdir(os.path.join(data_dir, database, SERIES)):
            shard_by_index_dir[os.path.realpath(os.path.join(data_dir, os_path(shard), INDEX_DIRECTORY))] = shard

    short_logs = []
    for process in runtime().processes("influxd"):
        for path, written_bytes in _write_positions(process["pid"], ".tsl"):
            partition_dir = os.path.dirname(path)
            log_shard = shard_by_index_dir.get(os.path.dirname(partition_dir))
            if log_shard and _valid_bytes(path) < written_bytes:
                short_logs.append(Problem(log_shard, SHORT_LOG.format(path_text(path)), "short|" + path_text(path)))
    return short_logs


def _write_positions(pid, suffix):
    # type: (int, str) -> list[tuple[str, int]]
    """Return the path of each file with a suffix that a process has open, and the process's position in it."""
    positions = []
    for descriptor, target in runtime().descriptors(pid).items():
        path = procfs.original_path(target)
        if not path.endswith(suffix):
            continue
        fdinfo = procfs.try_inspect(pid, "fdinfo/" + descriptor, procfs.read)
        if fdinfo:
            positions.append((path, procfs.numbers(fdinfo)["pos"]))
    return positions


def _valid_bytes(path):
    # type: (str) -> int
    """Return the position after the last of the valid entries with which a tsi1 log begins; 0 if the log is gone.

    An entry is a flag, a series ID, three strings and a CRC-32 (tsdb/index/tsi1/log_file.go, from 1.5).
    """
    content = b""
    with unless_removed(), io.open(path, "rb") as stream:
        content = stream.read()
    entry_start = 0
    try:
        while entry_start < len(content):
            _series_id, position = varint(content, entry_start + 1)
            for _string in range(3):
                # This loop runs for every series. Most strings are empty, and skipping those needs no call.
                if content[position : position + 1] == b"\0":
                    position += 1
                else:
                    length, position = varint(content, position)
                    position += length
            checksum = LOG_CHECKSUM.pack(zlib.crc32(content[entry_start:position]) & 0xFFFFFFFF)
            entry_end = position + LOG_CHECKSUM.size
            if content[position:entry_end] != checksum:
                break
            entry_start = entry_end
    except (ValueError, OverflowError):  # a length is truncated or absurd, so the valid entries end here
        pass
    return entry_start
