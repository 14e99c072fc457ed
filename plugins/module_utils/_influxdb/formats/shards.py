# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Scans the directories of InfluxDB 0.10 to 1.x for shards, formats, sizes, owners and free space.

A shard is data/DATABASE/POLICY/ID: a directory for tsm1, or a single bolt file for b1 and bz1.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import io
import json
import os
import pwd
import stat
import struct

from ..._errors import FleetError
from ..._host import procfs
from ..._host.paths import free_space, list_dir, os_path, path_text, status, unreadable
from ..._host.store import native
from ..._runtime.current import runtime
from . import bolt
from .series_file import SERIES, is_compacted

try:
    from typing import Any, BinaryIO, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DIRECTORY_OPTIONS = {
    "meta_dir": {"type": "path", "default": "/var/lib/influxdb/meta"},
    "data_dir": {"type": "path", "default": "/var/lib/influxdb/data"},
    "wal_dir": {"type": "path", "default": "/var/lib/influxdb/wal"},
}  # type: Dict[str, Dict[str, Any]]
"""The options of the documentation fragment influxdb_directories."""

FORMATS = ("tsm1", "wal_only", "b1", "bz1", "unknown")

FOLLOWED = {"data": (3,), "wal": (1, 2, 3)}
"""The depths at which the server follows symbolic links: database, policy, shard.

It skips linked databases and policies in the data directory, but not in the WAL directory (tsdb/store.go, 0.10 to 1.8).
"""
OWN_FILES = ("meta.db", "meta.dbtmp", "raft.db", "node.json", "peers.json", "client.json")
"""The server opens no other file at the top of its directories, where operators leave their copies."""


def is_skipped_link(data_dir, path):
    # type: (str, str) -> bool
    """Return whether a relative path is a linked database or policy. The server writes through it, but ignores it when it starts."""
    parts = path.split(os.sep)
    return len(parts) < min(FOLLOWED["data"]) and parts[1:] != [SERIES] and os.path.islink(os.path.join(data_dir, path))


def survey(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the result of influxdb_shard_info."""
    directories = {part: os_path(params[part + "_dir"]) for part in ("meta", "data", "wal")}
    expected = owner_ids(params["user"], params["group"])
    trees = {part: Tree(directories[part], expected, FOLLOWED.get(part, ())) for part in directories}
    shards, others = find_shards(trees["data"], trees["wal"])
    return {
        "changed": False,
        "shards": shards,
        "formats": {name: sum(shard["format"] == name for shard in shards) for name in FORMATS},
        "b1": [shard["path"] for shard in shards if shard["format"] in ("b1", "bz1")],
        "tsi1": [shard["path"] for shard in shards if shard["index"] == "tsi1"],
        "compacted": [
            path_text(name)
            for name in list_dir(directories["data"])
            if is_compacted(os.path.join(directories["data"], name))
        ],
        "others": others,
        "metastore": metastore(trees["meta"].path),
        "misread": [path_text(os.path.join(trees["wal"].path, name)) for name in trees["wal"].series],
        "elsewhere": detached_shards(params["process"], [trees["data"], trees["wal"]]) if params["process"] else [],
        "data_bytes": trees["data"].bytes,
        "wal_bytes": trees["wal"].bytes,
        "meta_bytes": trees["meta"].bytes,
        "owners": {part: tree.owner() for part, tree in trees.items()},
        "disk": {params[name]: free_space(os_path(params[name])) for name in params if name.endswith("_dir")},
    }


def metastore(directory):
    # type: (str) -> Dict[str, Any]
    """Return which metastore files exist, and the raft peers of 0.10 or 0.11. A standalone server may list none."""
    path = os.path.join(directory, "peers.json")
    peers = []  # type: Any
    if os.path.exists(path):
        try:
            with io.open(path, encoding="utf-8") as stream:
                peers = native(json.load(stream))
        except ValueError:
            peers = None
    found = {name: os.path.exists(os.path.join(directory, name + ".db")) for name in ("raft", "meta")}
    return dict(found, peers=peers if isinstance(peers, list) else None)


def detached_shards(pid, trees, proc="/proc"):
    # type: (int, List[Tree], str) -> List[str]
    """Return the open shard directories that a restart would not find: removed, moved, mounted over or no longer configured."""
    found = {os.path.realpath(os.path.join(tree.path, top)) for tree in trees for top, _is_directory in tree.tops}
    below = tuple(os.path.realpath(tree.path) + os.sep for tree in trees)  # covers files created after the scan
    known = {
        os.path.dirname(path)
        for path in runtime().open_files(pid, proc)
        if os.path.splitext(path)[1] in (".tsm", ".wal")
    }
    return sorted(
        path_text(one) for one in known if not os.path.isdir(one) or not (one in found or one.startswith(below))
    )


def owner_ids(user, group):
    # type: (Optional[str], Optional[str]) -> Tuple[Optional[int], Optional[int]]
    """Return the expected uid and gid. None accepts any."""
    try:
        uid = (int(user) if user.isdigit() else pwd.getpwnam(user).pw_uid) if user else None
        return (uid, grp.getgrnam(group).gr_gid if group else None)
    except KeyError as error:
        raise FleetError(
            "Unknown user or group: {0}".format(str(error).strip("'\"")),
            "the user and group of the service",
            "correct user and group",
        )


class Tree(object):
    """One scan of a directory. sizes holds the bytes of each directory at depth 3, which are the shards."""

    def __init__(self, path, expected, followed):
        # type: (str, Tuple[Optional[int], Optional[int]], Tuple[int, ...]) -> None
        """followed holds the depths at which symbolic links are followed."""
        self.path = path
        self.bytes = 0
        self.sizes = {}  # type: Dict[str, int]
        self.tops = []  # type: List[Tuple[str, bool]]
        self.suffixes = {}  # type: Dict[str, Set[str]]
        self.indexed = set()  # type: Set[str]
        self.series = []  # type: List[str]
        self._expected = expected
        self._followed = followed
        self._foreign = []  # type: List[str]
        self._foreign_count = 0
        self._status = status(path, True)
        if self._status:
            self._note(path, self._status)
        if self._status and stat.S_ISDIR(self._status.st_mode):
            self._walk(path, ())

    def _walk(self, directory, parts):
        # type: (str, Tuple[str, ...]) -> None
        for name in list_dir(directory):
            path, below = os.path.join(directory, name), parts + (name,)
            found = status(path, len(below) in self._followed)
            if found is None:
                continue  # a running server removes files at any time
            is_directory = stat.S_ISDIR(found.st_mode)
            if parts or is_directory or name in OWN_FILES:
                self._note(path, found)
            self._count(below, found, is_directory)
            if is_directory:
                self._walk(path, below)

    def _note(self, path, found):
        # type: (str, os.stat_result) -> None
        """Record an entry with an unexpected owner."""
        if any(want is not None and want != is_ for want, is_ in zip(self._expected, (found.st_uid, found.st_gid))):
            self._foreign_count += 1
            self._foreign = self._foreign or [path]

    def _count(self, parts, found, is_directory):
        # type: (Tuple[str, ...], os.stat_result, bool) -> None
        if parts[1:2] == (SERIES,):
            self.series += [os.path.join(*parts)] if len(parts) == 2 else []
            return
        size = 0 if is_directory else found.st_size
        self.bytes += size
        if len(parts) < 3:
            return
        top = os.path.join(*parts[:3])
        self.sizes[top] = self.sizes.get(top, 0) + size
        if len(parts) == 3:
            self.tops.append((top, is_directory))
        elif is_directory and parts[3:] == ("index",):
            self.indexed.add(top)
        elif size:
            self.suffixes.setdefault(top, set()).add(os.path.splitext(parts[-1])[1])

    def owner(self):
        # type: () -> Dict[str, Any]
        found = self._status
        return {
            "path": path_text(self.path),
            "exists": found is not None,
            "user": procfs.user_name(found.st_uid) if found else None,
            "group": procfs.group_name(found.st_gid) if found else None,
            "mode": "{0:04o}".format(stat.S_IMODE(found.st_mode)) if found else None,
            "foreign": None if self._expected == (None, None) else self._foreign_count,
            "first_foreign": path_text(self._foreign[0]) if self._foreign else None,
        }


def subdirectories(path):
    # type: (str) -> List[str]
    """Return the names of the databases in a data directory, or of the policies in a database."""
    return [name for name in list_dir(path) if name != SERIES and os.path.isdir(os.path.join(path, name))]


def find_shards(data, wal):
    # type: (Tree, Tree) -> Tuple[List[Dict[str, Any]], List[str]]
    """Return the shards by id, and the other paths at their level, such as leftovers of influx_tsm."""
    shards, others = [], []
    for top, is_directory in data.tops:
        database, policy, name = top.split(os.sep)
        if not name.isdigit():
            others.append(path_text(os.path.join(data.path, top)))
            continue
        kind, index = shard_format(data, wal, top, is_directory)
        shards.append(
            {
                "database": path_text(database),
                "policy": path_text(policy),
                "id": int(name),
                "path": path_text(os.path.join(data.path, top)),
                "format": kind,
                "index": index,
                "bytes": data.sizes[top],
                "wal_bytes": wal.sizes.get(top, 0),
            }
        )
    return sorted(shards, key=lambda shard: shard["id"]), others


def shard_format(data, wal, top, is_directory):
    # type: (Tree, Tree, str, bool) -> Tuple[str, Optional[str]]
    """Return a shard's format and index type. An empty directory is a tsm1 shard with any data still in the WAL."""
    if not is_directory:
        return file_format(os.path.join(data.path, top)), None
    in_wal = ".wal" in wal.suffixes.get(top, ()) and ".tsm" not in data.suffixes.get(top, ())
    return "wal_only" if in_wal else "tsm1", "tsi1" if top in data.indexed else "inmem"


def file_format(path):
    # type: (str) -> str
    """Return b1, bz1 or unknown, from the key "format" of the bolt bucket "meta". Without that bucket it is b1."""
    try:
        with open(path, "rb") as stream:
            return bolt_format(stream)
    except (ValueError, struct.error):
        return "unknown"
    except EnvironmentError as error:
        raise unreadable(path, error)


def bolt_format(stream):
    # type: (BinaryIO) -> str
    size, root = bolt.newest_meta(stream)[:2]
    bucket = bolt.value_of(stream, size, bolt.read_page(stream, size, root), b"meta")
    if bucket is None:
        return "b1"
    page, _sequence = bolt.BUCKET.unpack_from(bucket)
    body = bolt.read_page(stream, size, page) if page else bucket[bolt.BUCKET.size :]
    value = bolt.value_of(stream, size, body, b"format")
    return {None: "b1", b"b1": "b1", b"v1": "b1", b"bz1": "bz1"}.get(value, "unknown")
