# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds in a backup's files what InfluxDB had lost at its last start. The data check sees only what the server lists.

    the metadata       is missing or unreadable, or is not that of the shards
    a TSM file         is empty, or the server has set it aside
    the whole server   is a new one, although an earlier backup has data
    a shard            has nothing, although an earlier backup has its values and nothing was deleted
    a newer shard      has no directory, although a write has created it

Not seen is the loss of some of a shard's files, which looks like a deletion, or of writes that no backup has.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import os

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._backup import damage
from ..._errors import FleetError, name_list
from ..._host.paths import os_path
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION, format_time
from ..formats import column, meta_file, shard, tsm_file, wal
from ..storage import field_index
from ..v2 import store
from ..verify import rounds
from . import sqlite_losses

SHOWN = 3
SHARD_DEPTH = 3
"""DATABASE/POLICY/ID"""
SET_ASIDE = ".tsm.bad"


class _Files(object):
    """The data in a backup. shards: the entries of each shard's files, by the shard's path and their own below it."""

    def __init__(self, stored):
        # type: (damage.Stored) -> None
        self.stored = stored
        self.live = stored.manifest["data"]
        self.dirs = {part: damage.copy_of(stored, path) for part, path in self.live.items()}
        self.metadata_path = self.live.get("bolt") or os.path.join(self.live["meta"], "meta.db")
        self.shards = {}  # type: dict[str, dict[str, dict[str, t.Any]]]
        for part in ("data", "wal"):
            for path, entry in damage.files_below(stored, self.live[part]).items():
                names = path.split(os.sep, SHARD_DEPTH)
                if len(names) > SHARD_DEPTH and names[0] != INTERNAL and names[2].isdigit():
                    self.shards.setdefault(os.path.join(*names[:SHARD_DEPTH]), {})[names[-1]] = entry

    def metadata(self):
        # type: () -> dict[str, t.Any]
        """Return the parsed metastore. Raises FleetError."""
        return self._parse(damage.copy_of(self.stored, self.metadata_path))

    def bucket_names(self):
        # type: () -> dict[str, str]
        if "bolt" not in self.live:
            return {}
        buckets = store.Store(damage.copy_of(self.stored, self.metadata_path), only=[store.BUCKETS])
        return {key: to_native(bucket["name"]) for key, bucket in buckets.each(store.BUCKETS)}

    def still_listed(self, paths):
        # type: (list[str]) -> list[str]
        """Return the shards that the server's own metadata still has. A drop removes their files first."""
        if not paths:
            return []
        try:
            metadata = rounds.despite_errors(lambda: self._parse(os_path(self.metadata_path)))
        except FleetError:
            return paths
        return sorted(_listed(metadata).intersection(paths))

    def _parse(self, path):
        # type: (str) -> dict[str, t.Any]
        if "bolt" in self.live:
            return store.Store(path, only=[store.METASTORE]).metastore()
        return meta_file.parse_metastore(meta_file.content_of(path))

    def filled_shards(self):
        # type: () -> set[str]
        """Return the shards that have a TSM file, or a WAL segment with content."""
        filled = set()
        for path, entries in self.shards.items():
            for name, entry in entries.items():
                is_log = name.endswith(wal.SUFFIX) and entry["size"]
                if is_log or name.endswith((tsm_file.SUFFIX, SET_ASIDE)):
                    filled.add(path)
        return filled

    def has_values(self, path):
        # type: (str) -> bool
        """Return whether a shard has values that are not deleted."""
        try:
            with shard.Shard(self.dirs, os_path(path)) as content:
                return any(column.value_types(parts) for _key, parts in content.columns())
        except FleetError:
            return False

    def index_checksums(self, path):
        # type: (str) -> dict[str, str]
        """Return those of the files of a shard's tsi1 index, by name."""
        prefix = shard.INDEX_DIRECTORY + os.sep
        return {name: entry["sha256"] for name, entry in self.shards[path].items() if name.startswith(prefix)}


def find(stored, earlier):
    # type: (damage.Stored, t.Optional[damage.Stored]) -> list[t.Any]
    """Return the findings for a backup. earlier: one of the same product to compare it with."""
    files = _Files(stored)
    if not os.path.isfile(damage.copy_of(stored, files.metadata_path)):
        return [_without_metadata(files, "does not exist")]
    try:
        metadata = files.metadata()
    except FleetError:
        return [_without_metadata(files, "is damaged")]

    findings = _foreign_shards(files, metadata)
    if stored.is_new and not findings:
        findings += _lost_shards(files, metadata, earlier and _Files(earlier))
    findings += _unusable_files(files, metadata)
    return findings + sqlite_losses.find(stored, earlier)


def _without_metadata(files, problem):
    # type: (_Files, str) -> t.Any
    message = "{0} {1}, so no server can serve the backup's shards".format(files.metadata_path, problem)
    remedy = "if the server runs, do not stop it yet, because it may have the only copy: "
    if "bolt" in files.live:
        remedy += "copy the deleted file from /proc/PID/fd back to its path, and restart the server"
    else:
        remedy += "save that with influxdb_metastore_backup"
    return damage.loss(message, remedy + ". Otherwise " + damage.RESTORE)


def _listed(metadata, deleted=False):
    # type: (dict[str, t.Any], bool) -> set[str]
    shards = meta_file.shards_of(metadata, deleted)
    return {os.path.join(database, policy, str(number)) for database, policy, number in shards}


def _foreign_shards(files, metadata):
    # type: (_Files, dict[str, t.Any]) -> list[t.Any]
    """Report shards whose id the metadata has not given out, or has given to another shard.

    A drop or an expiry can leave a shard's files behind too. But its id was given out, and only once.
    """
    listed = _listed(metadata, deleted=True)
    taken_ids = {int(os.path.basename(path)) for path in listed}
    foreign = []
    for path in sorted(files.filled_shards() - listed):
        number = int(os.path.basename(path))
        if number > metadata["max_shard_id"] or number in taken_ids:
            foreign.append(path)
    if not foreign:
        return []
    message = "{0} was lost or replaced: it does not know these shards in {1}, so they are not served: {2}"
    remedy = damage.RESTORE + ". If these shards are not wanted, move them out of the data and WAL directories"
    return [damage.loss(message.format(files.metadata_path, files.live["data"], name_list(foreign, SHOWN)), remedy)]


def _unusable_files(files, metadata):
    # type: (_Files, dict[str, t.Any]) -> list[t.Any]
    empty = []
    set_aside = []
    for path in sorted(_listed(metadata).intersection(files.shards)):
        for name, entry in sorted(files.shards[path].items()):
            live_path = os.path.join(files.live["data"], path, name)
            if name.endswith(SET_ASIDE):
                set_aside.append(live_path)
            elif name.endswith(tsm_file.SUFFIX) and not entry["size"]:
                empty.append(live_path)
    remedy = damage.RESTORE + ". To give up the data of these files, stop the server, move them away, and start it"
    findings = []
    if empty:
        findings.append(damage.loss("These TSM files are empty: " + name_list(empty, SHOWN), remedy))
    if set_aside:
        message = "The server has set these files aside as corrupt: " + name_list(set_aside, SHOWN)
        findings.append(damage.loss(message, remedy))
    return findings


def _lost_shards(files, metadata, earlier):
    # type: (_Files, dict[str, t.Any], t.Any) -> list[t.Any]
    """earlier: the _Files of the backup to compare with, or None."""
    try:
        earlier_metadata = earlier.metadata() if earlier else None
    except FleetError:  # that damage was accepted
        earlier_metadata = None

    lost = _written_shards_without_directory(files, metadata)
    doubtful = []
    if earlier_metadata:
        listed_before = _listed(earlier_metadata)
        had_data = earlier.filled_shards() & listed_before
        if had_data and metadata["cluster_id"] != earlier_metadata["cluster_id"]:
            message = "{0} is that of a new server, but the backup {1} has the data of an earlier one"
            message = message.format(files.metadata_path, earlier.stored.manifest["name"])
            return [damage.loss(message, damage.MOUNT_OR_RESTORE)]
        lost -= listed_before
        for path in (had_data & _listed(metadata)) - files.filled_shards():
            if not earlier.has_values(path):
                continue
            if not _had_deletion(path, earlier, files):
                lost.add(path)
            elif path not in files.shards or not files.index_checksums(path):
                doubtful.append(path)

    paths = rounds.persistent(lambda: files.still_listed(sorted(lost)))
    if not paths and doubtful:
        question = "whether it was a deletion that has emptied these shards since the backup {0}: {1}"
        described = name_list(_described(sorted(doubtful), files, metadata), SHOWN)
        return [damage.doubt(question.format(earlier.stored.manifest["name"], described))]
    if not paths:
        return []
    message = "These shards in {0} have lost their directory or all their values: {1}"
    described = name_list(_described(paths, files, metadata), SHOWN)
    return [damage.loss(message.format(files.live["data"], described), damage.MOUNT_OR_RESTORE)]


def _described(paths, files, metadata):
    # type: (list[str], _Files, dict[str, t.Any]) -> list[str]
    """Return each shard with its time range, and in 2.x with its bucket, whose directory is named after its id."""
    bucket_names = files.bucket_names()
    descriptions = {}
    for database in metadata["databases"]:
        for policy in database["retention_policies"]:
            for group in policy["shard_groups"]:
                text = "{0} to {1}".format(format_time(group["start_ns"]), format_time(group["end_ns"]))
                if database["name"] in bucket_names:
                    text = 'bucket "{0}", {1}'.format(bucket_names[database["name"]], text)
                for number in group["shards"]:
                    descriptions[os.path.join(database["name"], policy["name"], str(number))] = text
    return ["{0} ({1})".format(path, descriptions[path]) for path in paths]


def _written_shards_without_directory(files, metadata):
    # type: (_Files, dict[str, t.Any]) -> set[str]
    paths = set()  # type: set[str]
    for database in metadata["databases"]:
        if database["name"] == INTERNAL:
            continue
        for policy in database["retention_policies"]:
            for group in _groups_created_by_writes(policy, files.stored.manifest["ended"]):
                paths.update(os.path.join(database["name"], policy["name"], str(id_)) for id_ in group["shards"])
    return {path for path in paths if not os.path.isdir(os_path(os.path.join(files.live["data"], path)))}


def _groups_created_by_writes(policy, now):
    # type: (dict[str, t.Any], float) -> list[dict[str, t.Any]]
    """Return the shard groups that the server cannot have created in advance, without a directory.

    It creates such a group for the moment at which an existing one ends (PrecreateShardGroups in
    services/meta/client.go). After a change of the shard duration, the two can overlap.
    """
    earlier_ends = []  # type: list[int]
    groups = []
    for group in policy["shard_groups"]:  # in the order of their creation
        predecessor_may_have_expired = 0 < policy["duration_ns"] <= now * BILLION - group["start_ns"]
        ends_before = bisect.bisect_left(earlier_ends, group["start_ns"])
        continues_another = bisect.bisect_left(earlier_ends, group["end_ns"]) > ends_before
        may_be_in_advance = continues_another or predecessor_may_have_expired
        if not may_be_in_advance and group["deleted_ns"] is None:
            groups.append(group)
        bisect.insort(earlier_ends, group["end_ns"])
    return groups


def _had_deletion(path, earlier, files):
    # type: (str, _Files, _Files) -> bool
    """Return whether a deletion can explain that a shard has no values."""
    live_directory = os_path(os.path.join(files.live["data"], path))
    if not os.path.isdir(os.path.join(files.dirs["data"], os_path(path))):
        return False
    entries = files.shards.get(path, {})
    if entries and files.index_checksums(path):  # a deletion writes to a tsi1 index
        return files.index_checksums(path) != earlier.index_checksums(path)
    # Without a tsi1 index, a deletion from a TSM file can leave no trace (observed with 1.6.7). So only a WAL counts
    # that was never flushed, which would have begun a new segment.
    had_tsm = any(name.endswith(tsm_file.SUFFIX) for name in earlier.shards[path])
    has_new_segment = any(name.endswith(wal.SUFFIX) and name not in earlier.shards[path] for name in entries)
    if had_tsm or has_new_segment:
        return True
    has_fields = entries.get(field_index.INDEX, {}).get("size", 0) > len(field_index.MAGIC)
    return not has_fields or field_index.has_deletion(live_directory)
