# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares a backup with the metastore that it would replace, and with the shards on disk.

The server finds a point by the time range of its shard in the metastore, and a shard on disk by its id alone. So a
restore hides a shard that the backup lacks or gives another range. A shorter retention policy makes the server delete
shards. And an id that is on disk under another name makes one database serve the points of another.

The database _internal counts only for its ids, because the server refills it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import container_to_text

from ... import _annotations as t
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION
from ..formats.meta_file import parse_metastore, password_hashes, shards_of
from .completeness import object_name, shard_name
from .stored_metadata import to_api_metadata

MIGRATION_STEP = "metastore"
"""The step of a swap that restores a backup."""

Shard = t.Tuple[str, str, int]
Key = t.Tuple[str, ...]
"""The kind and the names of an object."""

Disk = collections.namedtuple("Disk", ["shards", "is_guessed", "dropped"])
"""The shards that have files, whether nobody has confirmed their directory, and those that a restore has hidden."""
Span = collections.namedtuple("Span", ["time_range", "has_begun", "is_expired"])
Definition = collections.namedtuple("Definition", ["shown", "secret"])
"""The properties of an object that a diff may show, and those that it must not."""


class Effects(object):
    """What a restore changes. Both metastores are bare, and current is None if it is lost. now: seconds since 1970.

    hidden: the shards with data that the server would no longer serve.
    expiring: those that it would delete.
    returning: the shards that only the backup has.
    returning_empty: those of them that have no files although their time has begun, as after DROP DATABASE.
    finds_files: whether any of the backup's shards is on disk.
    """

    def __init__(self, current, backup, disk, now):
        # type: (t.Optional[bytes], bytes, Disk, float) -> None
        self._before = {}  # type: dict[Key, Definition]
        served = {}  # type: dict[Shard, Span]
        if current:
            self._before = _definitions(current)
            served = _spans(current, now)
        self._after = _definitions(backup)
        restored = _spans(backup, now)
        deleted = shards_of(parse_metastore(backup), deleted=True) - set(restored)

        with_data = _with_data(served, disk)
        if not current or is_foreign(current, backup):  # nothing says which shards the lost metastore had
            still_hidden = disk.dropped - set(restored)
            with_data.update(shard for shard in disk.shards - deleted - still_hidden if shard[0] != INTERNAL)

        self.hidden = []  # type: list[Shard]
        self.expiring = []  # type: list[Shard]
        for shard in sorted(with_data):
            old = served.get(shard)
            new = restored.get(shard)
            if shard in deleted or (new and new.is_expired):
                if not old or not old.is_expired:
                    self.expiring.append(shard)
            elif not new or (old and old.time_range != new.time_range):
                self.hidden.append(shard)

        self.returning = sorted(shard for shard in set(restored) - set(served) if not restored[shard].is_expired)
        without_files = [shard for shard in self.returning if shard not in disk.shards]
        self.returning_empty = [shard for shard in without_files if restored[shard].has_begun]
        self.finds_files = not disk.shards.isdisjoint(restored)

    def are_none(self):
        # type: () -> bool
        return self._before == self._after and not (self.hidden or self.expiring or self.returning)

    def dropped_users(self):
        # type: () -> list[str]
        return [key[1] for key in sorted(set(self._before) - set(self._after)) if key[0] == "user"]

    def dropped_objects(self):
        # type: () -> list[str]
        """Name what the backup lacks, except shards. Users come first, because a message lists only a few."""
        keys = sorted(set(self._before) - set(self._after), key=lambda key: (key[0] != "user", key))
        return [_label(key) for key in keys]

    def diff(self):
        # type: () -> dict[str, t.Any]
        """Return the objects that differ, for Ansible's diff."""
        before = {}  # type: dict[str, t.Any]
        after = {}  # type: dict[str, t.Any]
        for key in set(self._before) | set(self._after):
            old = self._before.get(key)
            new = self._after.get(key)
            if old == new:
                continue
            if old:
                before[_label(key)] = old.shown
            if new:
                after[_label(key)] = new.shown
            if old and new and old.secret != new.secret:
                after[_label(key)] = dict(new.shown, credentials="those of the backup")
        for shard in self.hidden + self.expiring:
            before[shard_name(shard)] = "listed"
        for shard in self.expiring:
            after[shard_name(shard)] = "expired"
        for shard in self.returning:
            after[shard_name(shard)] = "listed"
        return {"before": before, "after": after}


def _label(key):
    # type: (Key) -> str
    return object_name(container_to_text(key))


def is_foreign(message, backup):
    # type: (bytes, bytes) -> bool
    """Return whether two bare metastores have different origins. A server that lost its own starts a new one."""
    return bool(parse_metastore(message)["cluster_id"] != parse_metastore(backup)["cluster_id"])


def colliding(on_disk, metastore):
    # type: (set[Shard], dict[str, t.Any]) -> list[Shard]
    """Return the shards on disk whose ids mean other shards in a metastore."""
    known = shards_of(metastore, deleted=True)
    used_ids = {shard_id for _database, _policy, shard_id in known}
    return sorted(shard for shard in on_disk - known if shard[2] in used_ids)


def misplaced(listed, on_disk):
    # type: (set[Shard], set[Shard]) -> dict[Shard, Shard]
    """Map each listed shard whose id is on disk under another name to that shard, whose files got its points."""
    by_id = {shard[2]: shard for shard in sorted(on_disk - listed)}
    return {shard: by_id[shard[2]] for shard in listed if shard[2] in by_id}


def _with_data(served, disk):
    # type: (dict[Shard, Span], Disk) -> set[Shard]
    """Return the shards that may hold data. The server lists a shard ahead of its time, and before it has files."""
    with_data = disk.shards & set(served)
    if not with_data:  # the data is elsewhere, so missing files prove nothing
        return set(served)
    with_data.update(misplaced(set(served), disk.shards))
    if disk.is_guessed:  # it may be an old copy, which lacks the newest shards
        highest = max(shard_id for _database, _policy, shard_id in disk.shards)
        with_data.update(shard for shard, span in served.items() if span.has_begun and shard[2] > highest)
    return with_data


def _spans(message, now):
    # type: (bytes, float) -> dict[Shard, Span]
    """Describe each shard that is not deleted."""
    now_ns = now * BILLION
    spans = {}
    for database in _user_databases(parse_metastore(message)):
        for policy in database["retention_policies"]:
            for group in policy["shard_groups"]:
                if group["deleted_ns"] is not None:
                    continue
                # services/meta/data.go, ExpiredShardGroups
                is_expired = policy["duration_ns"] != 0 and group["end_ns"] + policy["duration_ns"] < now_ns
                has_begun = group["start_ns"] <= now_ns
                span = Span((group["start_ns"], group["end_ns"]), has_begun, is_expired)
                for shard_id in group["shards"]:
                    spans[database["name"], policy["name"], shard_id] = span
    return spans


def _definitions(message):
    # type: (bytes) -> dict[Key, Definition]
    """Return everything in a metastore that a user has defined."""
    metastore = parse_metastore(message)
    shown = to_api_metadata(metastore)
    destinations = _destinations(metastore)
    definitions = {}  # type: dict[Key, Definition]
    for database in _user_databases(shown):
        name = database["name"]
        definitions["database", name] = Definition({}, None)
        for policy in database["retention_policies"]:
            definitions["policy", name, policy["name"]] = Definition(policy, None)
    for database in shown["databases"]:
        name = database["name"]
        for query in database["continuous_queries"]:
            definitions["continuous query", name, query["name"]] = Definition(query, None)
        for subscription in database["subscriptions"]:
            key = ("subscription", name, subscription["policy"], subscription["name"])
            definitions[key] = Definition(subscription, destinations[key])
    hashes = password_hashes(message)
    for user in shown["users"]:
        definitions["user", user["name"]] = Definition(user, hashes[user["name"]])
    return definitions


def _destinations(metastore):
    # type: (dict[str, t.Any]) -> dict[Key, list[str]]
    """Return the URLs of each subscription, with their secrets."""
    destinations = {}  # type: dict[Key, list[str]]
    for database in metastore["databases"]:
        for policy in database["retention_policies"]:
            for subscription in policy["subscriptions"]:
                key = ("subscription", database["name"], policy["name"], subscription["name"])
                destinations[key] = subscription["destinations"]
    return destinations


def is_blank(metastore):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a metastore has only what a server creates at its first start."""
    return not metastore["users"] and not _user_databases(metastore)


def _user_databases(metastore):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    return [database for database in metastore["databases"] if database["name"] != INTERNAL]
