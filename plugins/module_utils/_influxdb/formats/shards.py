# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Scans the directories of InfluxDB 0.10 to 1.x for shards, formats, sizes, owners and free space.

A shard is data/DATABASE/POLICY/ID: a directory for tsm1, or a single bolt file for b1 and bz1. The scan follows only
the symbolic links that the server follows, and tolerates files that a running server removes meanwhile. It opens no
TSM file, so it says nothing about damage.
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

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import procfs
from ..._host.paths import free_space, list_dir, os_path, path_text, status, unreadable
from ..._host.store import native
from ..._runtime.current import runtime
from . import bolt
from .series_file import SERIES, is_compacted

DIRECTORY_OPTIONS = {
    "meta_dir": {"type": "path", "default": "/var/lib/influxdb/meta"},
    "data_dir": {"type": "path", "default": "/var/lib/influxdb/data"},
    "wal_dir": {"type": "path", "default": "/var/lib/influxdb/wal"},
}  # type: dict[str, dict[str, t.Any]]
"""The options of the documentation fragment influxdb_directories."""

FORMATS = ("tsm1", "wal_only", "b1", "bz1", "unknown")
BOLT_FORMATS = {None: "b1", b"b1": "b1", b"v1": "b1", b"bz1": "bz1"}
"""By the value of the key "format" in a shard's bolt file, which may be absent."""

DATABASE_DEPTH, POLICY_DEPTH, SHARD_DEPTH = 1, 2, 3
FOLLOWED = {"meta": (), "data": (SHARD_DEPTH,), "wal": (DATABASE_DEPTH, POLICY_DEPTH, SHARD_DEPTH)}
"""The depths at which the server follows symbolic links.

It skips linked databases and policies in the data directory, but not in the WAL directory (tsdb/store.go, 0.10 to 1.8).
"""
CLIENT_FILE = "client.json"
"""In a data node's meta directory. It holds the addresses of the meta nodes, and is read only at the start."""
OWN_FILES = ("meta.db", "meta.dbtmp", "raft.db", "node.json", "peers.json", CLIENT_FILE)
"""The server opens no other file at the top of its directories, where operators leave their copies."""


def is_skipped_link(data_dir, path):
    # type: (str, str) -> bool
    """Return whether a relative path is a linked database or policy.

    The server writes through such a link, but ignores it when it starts.
    """
    parts = path.split(os.sep)
    if len(parts) >= SHARD_DEPTH or parts[1:] == [SERIES]:
        return False
    return os.path.islink(os.path.join(data_dir, path))


def survey(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of influxdb_shard_info."""
    directories = {part: os_path(params[part + "_dir"]) for part in ("meta", "data", "wal")}
    expected_ids = owner_ids(params["user"], params["group"])
    trees = {part: Tree(path, expected_ids, FOLLOWED[part]) for part, path in directories.items()}
    data = trees["data"]
    wal = trees["wal"]
    meta = trees["meta"]
    shards, other_paths = find_shards(data, wal)

    shard_formats = [shard["format"] for shard in shards]
    count_by_format = {name: shard_formats.count(name) for name in FORMATS}
    bolt_paths = [shard["path"] for shard in shards if shard["format"] in ("b1", "bz1")]
    tsi1_paths = [shard["path"] for shard in shards if shard["index"] == "tsi1"]
    measured_dirs = [path for option, path in params.items() if option.endswith("_dir")]
    series_files_in_wal = [path_text(os.path.join(wal.path, path)) for path in wal.series_files]
    return {
        "changed": False,
        "shards": shards,
        "formats": count_by_format,
        "b1": bolt_paths,
        "tsi1": tsi1_paths,
        "compacted": _compacted_databases(data.path),
        "others": other_paths,
        "metastore": metastore(meta.path),
        "misread": series_files_in_wal,
        "elsewhere": detached_shards(params["process"], [data, wal]),
        "data_bytes": data.bytes,
        "wal_bytes": wal.bytes,
        "meta_bytes": meta.bytes,
        "owners": {part: tree.owner() for part, tree in trees.items()},
        "disk": {path: free_space(os_path(path)) for path in measured_dirs},
    }


def _compacted_databases(data_dir):
    # type: (str) -> list[str]
    return [path_text(name) for name in list_dir(data_dir) if is_compacted(os.path.join(data_dir, name))]


def metastore(directory):
    # type: (str) -> dict[str, t.Any]
    """Return which metastore files exist, and the raft peers."""
    peers = _raft_peers(os.path.join(directory, "peers.json"))
    return {
        "raft": os.path.exists(os.path.join(directory, "raft.db")),
        "meta": os.path.exists(os.path.join(directory, "meta.db")),
        "peers": peers,
    }


def _raft_peers(path):
    # type: (str) -> t.Optional[list[t.Any]]
    """Return the peers of 0.10 or 0.11, or None if the file is not a JSON list. A standalone server may list none."""
    if not os.path.exists(path):
        return []
    try:
        with io.open(path, encoding="utf-8") as stream:
            peers = native(json.load(stream))
    except ValueError:
        return None
    return peers if isinstance(peers, list) else None


def detached_shards(pid, trees, proc="/proc"):
    # type: (t.Optional[int], list[Tree], str) -> list[str]
    """Return the shard directories that a process has open and a restart would not find; none without a process.

    Such a directory was removed, moved or mounted over, or is no longer configured.
    """
    if not pid:
        return []
    scanned = set()  # type: set[str]
    for tree in trees:
        scanned.update(os.path.realpath(os.path.join(tree.path, path)) for path, _is_directory in tree.shard_entries)
    # Being below one of these covers shards that were created after the scan.
    roots = tuple(os.path.realpath(tree.path) + os.sep for tree in trees)

    open_directories = set()
    for path in runtime().open_files(pid, proc):
        if os.path.splitext(path)[1] in (".tsm", ".wal"):
            open_directories.add(os.path.dirname(path))

    detached = []
    for directory in open_directories:
        is_configured = directory in scanned or directory.startswith(roots)
        if not os.path.isdir(directory) or not is_configured:
            detached.append(path_text(directory))
    return sorted(detached)


def owner_ids(user, group):
    # type: (t.Optional[str], t.Optional[str]) -> tuple[t.Optional[int], t.Optional[int]]
    """Return the expected uid and gid. None accepts any."""
    uid = None
    gid = None
    try:
        if user:
            uid = int(user) if user.isdigit() else pwd.getpwnam(user).pw_uid
        if group:
            gid = grp.getgrnam(group).gr_gid
    except KeyError as error:
        raise FleetError(
            "Unknown user or group: {0}".format(str(error).strip("'\"")),
            "the user and group of the service",
            "correct user and group",
        )
    return uid, gid


class Tree(object):
    """One scan of a directory. Its results have relative paths; a shard here is any entry at SHARD_DEPTH.

    bytes: the size of all files outside the series files.
    shard_entries: the path of each shard, and whether it is a directory.
    shard_bytes: the size of each shard.
    shard_suffixes: for each shard, the suffixes of its files that are not empty.
    tsi1_shards: the shards that have an index directory.
    series_files: the paths DATABASE/_series.
    """

    def __init__(self, path, expected_ids, followed_depths):
        # type: (str, tuple[t.Optional[int], t.Optional[int]], tuple[int, ...]) -> None
        """expected_ids: a result of owner_ids(). followed_depths: where symbolic links are followed."""
        self.path = path
        self.bytes = 0
        self.shard_entries = []  # type: list[tuple[str, bool]]
        self.shard_bytes = {}  # type: dict[str, int]
        self.shard_suffixes = {}  # type: dict[str, set[str]]
        self.tsi1_shards = set()  # type: set[str]
        self.series_files = []  # type: list[str]
        self._uid, self._gid = expected_ids
        self._followed_depths = followed_depths
        self._foreign_count = 0
        self._first_foreign = None  # type: t.Optional[str]
        self._status = status(path, True)
        if self._status:
            self._check_owner(path, self._status)
            if stat.S_ISDIR(self._status.st_mode):
                self._walk(path, ())

    def _walk(self, directory, parent_parts):
        # type: (str, tuple[str, ...]) -> None
        """Scan a directory. parent_parts: the names that lead to it from the top."""
        for name in list_dir(directory):
            path = os.path.join(directory, name)
            parts = parent_parts + (name,)
            info = status(path, len(parts) in self._followed_depths)
            if info is None:
                continue  # a running server removes files at any time
            is_directory = stat.S_ISDIR(info.st_mode)
            is_file_at_top = not parent_parts and not is_directory
            if not is_file_at_top or name in OWN_FILES:
                self._check_owner(path, info)
            self._add_entry(parts, info, is_directory)
            if is_directory:
                self._walk(path, parts)

    def _check_owner(self, path, info):
        # type: (str, os.stat_result) -> None
        """Record an entry if it has an unexpected owner or group."""
        has_other_user = self._uid is not None and info.st_uid != self._uid
        has_other_group = self._gid is not None and info.st_gid != self._gid
        if has_other_user or has_other_group:
            self._foreign_count += 1
            if self._first_foreign is None:
                self._first_foreign = path

    def _add_entry(self, parts, info, is_directory):
        # type: (tuple[str, ...], os.stat_result, bool) -> None
        """Add a file or directory to the results."""
        depth = len(parts)
        if depth >= POLICY_DEPTH and parts[1] == SERIES:
            if depth == POLICY_DEPTH:
                self.series_files.append(os.path.join(*parts))
            return
        size = 0 if is_directory else info.st_size
        self.bytes += size
        if depth < SHARD_DEPTH:
            return

        shard = os.path.join(*parts[:SHARD_DEPTH])
        self.shard_bytes[shard] = self.shard_bytes.get(shard, 0) + size
        if depth == SHARD_DEPTH:
            self.shard_entries.append((shard, is_directory))
        elif is_directory and parts[SHARD_DEPTH:] == ("index",):
            self.tsi1_shards.add(shard)
        elif size:
            suffix = os.path.splitext(parts[-1])[1]
            self.shard_suffixes.setdefault(shard, set()).add(suffix)

    def owner(self):
        # type: () -> dict[str, t.Any]
        """Return the owner and mode of the directory, and its entries with unexpected owners. None means unknown."""
        owner = {
            "path": path_text(self.path),
            "exists": self._status is not None,
            "user": None,
            "group": None,
            "mode": None,
            "foreign": None,
            "first_foreign": None,
        }  # type: dict[str, t.Any]
        if self._status:
            owner["user"] = procfs.user_name(self._status.st_uid)
            owner["group"] = procfs.group_name(self._status.st_gid)
            owner["mode"] = "{0:04o}".format(stat.S_IMODE(self._status.st_mode))
        if self._uid is not None or self._gid is not None:
            owner["foreign"] = self._foreign_count
        if self._first_foreign is not None:
            owner["first_foreign"] = path_text(self._first_foreign)
        return owner


def subdirectories(path):
    # type: (str) -> list[str]
    """Return the names of the databases in a data directory, or of the policies in a database."""
    return [name for name in list_dir(path) if name != SERIES and os.path.isdir(os.path.join(path, name))]


def find_shards(data, wal):
    # type: (Tree, Tree) -> tuple[list[dict[str, t.Any]], list[str]]
    """Return the shards in the order of their ids, and other paths at their depth, such as leftovers of influx_tsm."""
    shards = []  # type: list[dict[str, t.Any]]
    other_paths = []
    for path, is_directory in data.shard_entries:
        database, policy, name = path.split(os.sep)
        full_path = os.path.join(data.path, path)
        if not name.isdigit():
            other_paths.append(path_text(full_path))
            continue
        if is_directory:
            shard_format = _directory_format(data, wal, path)
            index = "tsi1" if path in data.tsi1_shards else "inmem"  # type: t.Optional[str]
        else:
            shard_format = file_format(full_path)
            index = None
        shard = {
            "database": path_text(database),
            "policy": path_text(policy),
            "id": int(name),
            "path": path_text(full_path),
            "format": shard_format,
            "index": index,
            "bytes": data.shard_bytes[path],
            "wal_bytes": wal.shard_bytes.get(path, 0),
        }
        shards.append(shard)
    return sorted(shards, key=lambda shard: shard["id"]), other_paths


def _directory_format(data, wal, path):
    # type: (Tree, Tree, str) -> str
    """Return wal_only for a shard whose data is all still in the WAL, and otherwise tsm1, also for an empty one."""
    has_wal = ".wal" in wal.shard_suffixes.get(path, ())
    has_tsm = ".tsm" in data.shard_suffixes.get(path, ())
    return "wal_only" if has_wal and not has_tsm else "tsm1"


def file_format(path):
    # type: (str) -> str
    """Return b1, bz1 or unknown for a shard that is a single file."""
    try:
        with open(path, "rb") as stream:
            return bolt_format(stream)
    except (ValueError, struct.error):
        return "unknown"
    except EnvironmentError as error:
        raise unreadable(path, error)


def bolt_format(stream):
    # type: (t.BinaryIO) -> str
    """Return the format that the key "format" of the bucket "meta" names. Without that bucket or key it is b1."""
    meta = bolt.newest_meta(stream)
    root_page = bolt.read_page(stream, meta.page_size, meta.root_page)
    bucket = bolt.value_of(stream, meta.page_size, root_page, b"meta")
    if bucket is None:
        return "b1"
    page_number, _sequence = bolt.BUCKET.unpack_from(bucket)
    if page_number:
        bucket_page = bolt.read_page(stream, meta.page_size, page_number)
    else:
        bucket_page = bucket[bolt.BUCKET.size :]
    stored_format = bolt.value_of(stream, meta.page_size, bucket_page, b"format")
    return BOLT_FORMATS.get(stored_format, "unknown")
