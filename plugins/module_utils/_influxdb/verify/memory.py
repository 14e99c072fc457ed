# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the running server has written and its files no longer hold. It serves that from memory until it stops."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import struct
import zlib

from ansible.module_utils.common.text.converters import to_native

from ..._host import procfs
from ..._host.paths import list_dir, os_path, path_text, status
from ..._runtime.current import runtime
from ..api.query import QueryFailed
from ..api.timestamps import BILLION, parse_time
from ..formats.meta_file import varint
from ..formats.shard import unless_removed
from ..formats.shards import is_skipped_link

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SEGMENT = re.compile(r"_(\d+)\.wal$")
SEGMENT_SIZE = 10 << 20
"""The server closes a WAL segment when it exceeds this size."""
FLUSH = "a restart loses its points unless the server writes them to disk first, which influxd backup makes it do"


def open_shards(api):
    # type: (Any) -> Optional[Dict[str, int]]
    """Return the path of each open shard, with the bytes of closed WAL segments that the server has seen; None if it does not say."""
    try:
        rows = api.query(u"SHOW STATS FOR 'tsm1_wal'") if api.version >= [1, 0] else []
    except QueryFailed:
        return None
    paths = [to_native((row["_tags"] or {}).get("path", "")).split(os.sep)[-3:] for row in rows]
    return {os.path.join(*path): row.get("oldSegmentsDiskBytes", 0) for path, row in zip(paths, rows)} or None


def problems(api, dirs, shards):
    # type: (Any, Dict[str, str], List[str]) -> List[Tuple[str, str]]
    """Return pairs of a shard and a sentence. A change in progress can show up here too, so callers repeat the check."""
    before = open_shards(api)
    opened = [shard for shard in shards if before is None or shard in before]
    segments = {shard: _segments(os.path.join(dirs["wal"], os_path(shard))) for shard in opened}
    after = open_shards(api) or {}
    found = [(shard, sentence) for shard in opened for sentence in _links(dirs["data"], os_path(shard))]
    for shard in opened if before and after else ():
        closed = min((before or {})[shard], after.get(shard, 0))
        directory = path_text(os.path.join(dirs["wal"], os_path(shard)))
        found += [
            (shard, "The WAL segment _{0:05d}.wal is missing from {1}; {2}".format(number, directory, FLUSH))
            for number in _missing_segments(api, segments[shard], closed)
        ]
    return found + list(_damaged_logs(dirs["data"], opened))


def _links(data_dir, shard):
    # type: (str, str) -> List[str]
    policy = os.path.dirname(shard)
    return [
        "{0} is a symbolic link, which the server ignores when it starts; a bind mount works".format(
            path_text(os.path.join(data_dir, path))
        )
        for path in (os.path.dirname(policy), policy)
        if is_skipped_link(data_dir, path)
    ]


def _segments(directory):
    # type: (str) -> List[Tuple[int, os.stat_result]]
    matches = [match for match in map(SEGMENT.match, list_dir(directory)) if match]
    found = [(int(match.group(1)), status(os.path.join(directory, match.group()), True)) for match in matches]
    return sorted((number, info) for number, info in found if info)


def _missing_segments(api, segments, closed_bytes):
    # type: (Any, List[Tuple[int, os.stat_result]], int) -> List[int]
    """A start skips the number of an empty last segment, so a gap counts only after a segment that this process has written."""
    if len(segments) == 1 and closed_bytes > max(SEGMENT_SIZE, segments[0][1].st_size):
        return [segments[0][0] - 1]
    gaps = [
        (number + 1, info)
        for (number, info), (following, _info) in zip(segments, segments[1:])
        if following > number + 1
    ]
    started = [parse_time(row["started"]) for row in (api.query(u"SHOW DIAGNOSTICS FOR 'system'") if gaps else ())]
    return [number for number, info in gaps if started and info.st_mtime * BILLION > started[0]]


def _damaged_logs(data_dir, shards):
    # type: (str, List[str]) -> Iterator[Tuple[str, str]]
    """A start reads the log of a tsi1 index up to its first invalid entry, and silently forgets the series after it."""
    indexed = [
        shard for shard in shards if os.path.isdir(os.path.join(data_dir, os_path(shard).split(os.sep)[0], "_series"))
    ]
    owners = {os.path.realpath(os.path.join(data_dir, os_path(shard), "index")): shard for shard in indexed}
    for process in runtime().processes("influxd"):
        for path, written in _write_positions(process["pid"], ".tsl"):
            shard = owners.get(os.path.dirname(os.path.dirname(path)))
            if shard and _valid_bytes(path) < written:
                yield shard, "{0} lacks series that the server has written to it, and a restart hides them".format(
                    path_text(path)
                )


def _write_positions(pid, suffix):
    # type: (int, str) -> List[Tuple[str, int]]
    targets = runtime().descriptors(pid)
    paths = {name: procfs.original_path(target) for name, target in targets.items()}
    details = [
        (path, procfs.try_inspect(pid, "fdinfo/" + name, procfs.read))
        for name, path in paths.items()
        if path.endswith(suffix)
    ]
    return [(path, procfs.numbers(text)["pos"]) for path, text in details if text]


def _valid_bytes(path):
    # type: (str) -> int
    """An entry is a flag, a series ID, three strings and a CRC-32 (tsdb/index/tsi1/log_file.go, from 1.5)."""
    content, end = b"", 0
    with unless_removed(), io.open(path, "rb") as stream:
        content = stream.read()
    try:
        while end < len(content):
            at = varint(content, end + 1)[1]
            for _string in range(3):
                length, at = varint(content, at) if content[at : at + 1] != b"\0" else (0, at + 1)
                at += length
            if content[at : at + 4] != struct.pack(">I", zlib.crc32(content[end:at]) & 0xFFFFFFFF):
                break
            end = at + 4
    except (ValueError, OverflowError):
        pass
    return end
