# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares metadata: its files with their earlier copies, and with what the server shows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import path_text
from ..._host.store import native
from ..api.metadata import INTERNAL, read_metadata, read_shards
from ..formats import meta_file as metastore
from ..v2 import store
from ..v2.metastore import BOUNDS, POLICY, portable_v1, portable_v2

try:
    from typing import Any, Dict, Iterator, List, Sequence, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DATABASE, USER = 'Database "{0}"', 'User "{0}"'
QUERY = 'Continuous query "{1}" of database "{0}"'
SUBSCRIPTION = 'Subscription "{2}" of "{0}"."{1}"'
SHARD = "Shard {0}/{1}/{2}"
PASSWORD = 'The password of user "{0}"'
COUNTED = {
    "buckets": store.BUCKETS,
    "users": store.USERS,
    "authorizations": store.TOKENS,  # reports mask whatever is called a token
    "tasks": store.TASKS,
    "dashboards": store.DASHBOARDS,
}


def files_of(dirs):
    # type: (Dict[str, str]) -> Dict[str, str]
    """Return the paths of a server's metadata by the names that their copies have."""
    return (
        {"meta.db": os.path.join(dirs["meta"], "meta.db")}
        if "meta" in dirs
        else {part: dirs[part] for part in ("bolt", "sqlite")}
    )


def copies_in(directory):
    # type: (str) -> Dict[str, str]
    """Return the parts for a directory with such copies."""
    return {"meta": directory, "bolt": os.path.join(directory, "bolt"), "sqlite": os.path.join(directory, "sqlite")}


def exists(dirs):
    # type: (Dict[str, str]) -> bool
    return os.path.isfile(dirs.get("bolt", "")) or (
        "meta" in dirs and os.path.isfile(os.path.join(dirs["meta"], "meta.db"))
    )


class Catalog(object):
    """The metadata of a server or a snapshot: its meta.db, or its bolt and SQLite files.

    items: the definition of each object, by its name in messages. index: the server's change counter.
    """

    def __init__(self, dirs):
        # type: (Dict[str, str]) -> None
        self.is_v2 = "meta" not in dirs or os.path.isfile(dirs.get("bolt", ""))
        self.path = dirs["bolt"] if self.is_v2 else os.path.join(dirs["meta"], "meta.db")
        if self.is_v2:
            self._read_bolt(dirs["sqlite"])
        else:
            self._read_meta_db()

    def _read_meta_db(self):
        # type: () -> None
        content = metastore.content_of(self.path)
        parsed = metastore.parse_metastore(content, path_text(self.path))
        databases = [one for one in parsed["databases"] if one["name"] != INTERNAL]
        self.index, self.cluster_id = parsed["index"], parsed["cluster_id"]
        self.counts = {"databases": len(databases), "users": len(parsed["users"])}
        self.items = dict(_user_items(parsed["users"]))
        self.items.update(item for database in databases for item in _database_items(database))
        self.visible = list(self.items)
        self.items.update((PASSWORD.format(name), value) for name, value in metastore.password_hashes(content).items())
        self._meta_db = content

    def _read_bolt(self, sqlite_path):
        # type: (str) -> None
        found = store.Store(self.path)
        self.index, self.cluster_id = found.transaction, found.metastore()["cluster_id"]
        self.counts = {name: len(found.root.get(bucket, ())) for name, bucket in COUNTED.items()}
        self.items = dict(found.items())
        self.items.update(store.table_items(store.tables(sqlite_path)))
        self.visible = found.listed()
        self._portable = dict(portable_v2(found))  # the store is too large to keep

    def portable(self):
        # type: () -> Dict[str, Any]
        """Return the items that both 1.x and 2.x can express."""
        return self._portable if self.is_v2 else dict(portable_v1(self._meta_db))

    def changes(self, later, snapshot):
        # type: (Catalog, Any) -> Dict[str, str]
        """Return a sentence for each object that a later catalog lacks or defines differently. snapshot: the one that holds this catalog.

        A rollback to 1.x takes along only the shards.
        """
        old, new = (one.items if self.is_v2 == later.is_v2 else one.portable() for one in (self, later))
        if self.is_v2 and not later.is_v2:
            carried = {BOUNDS.format(os.path.basename(path)) for path in snapshot.manifest["shards"]}
            old, new = ({name: items[name][2:] for name in carried if name in items} for items in (old, new))
        return {
            name: "{0} {1}".format(name, "has changed" if name in new else "is gone")
            for name in old
            if new.get(name) != old[name]
        }


def _user_items(users):
    # type: (List[Dict[str, Any]]) -> Iterator[Tuple[str, Any]]
    for user in users:
        yield USER.format(user["name"]), True
        if user["admin"]:
            yield 'The admin privilege of user "{0}"'.format(user["name"]), True
        for database, privilege in user["grants"].items():
            for part in ("READ", "WRITE"):
                if privilege in (part, "ALL PRIVILEGES"):
                    yield 'Grant {0} on "{1}" to user "{2}"'.format(part, database, user["name"]), True


def _database_items(database):
    # type: (Dict[str, Any]) -> Iterator[Tuple[str, Any]]
    name = database["name"]
    yield DATABASE.format(name), database["default_policy"]
    for query in database["continuous_queries"]:
        yield QUERY.format(name, query["name"]), query
    for policy in database["retention_policies"]:
        yield POLICY.format(name, policy["name"]), dict(policy, shard_groups=None, subscriptions=None)
        for subscription in policy["subscriptions"]:
            yield SUBSCRIPTION.format(name, policy["name"], subscription["name"]), subscription
        for group in policy["shard_groups"]:
            for shard in group["shards"] if group["deleted_ns"] is None else ():
                yield SHARD.format(name, policy["name"], shard), (group["start_ns"], group["end_ns"])


def shown(api):
    # type: (Any) -> Set[str]
    """Return the objects that a server lists, by their names in messages."""
    if api.version >= [2]:
        return set(api.listed())
    metadata = native(read_metadata(api))
    found = set(dict(_user_items(metadata["users"])))
    found.update(
        SHARD.format(one["database"], one["policy"], one["id"])
        for one in native(read_shards(api))
        if one["database"] != INTERNAL
    )
    for database in [one for one in metadata["databases"] if one["name"] != INTERNAL]:
        name = database["name"]
        found.add(DATABASE.format(name))
        found.update(POLICY.format(name, one["name"]) for one in database["retention_policies"])
        found.update(QUERY.format(name, one["name"]) for one in database["continuous_queries"])
        found.update(SUBSCRIPTION.format(name, one["policy"], one["name"]) for one in database["subscriptions"])
    return found


def disagreements(api, dirs):
    # type: (Any, Dict[str, str]) -> List[Tuple[str, str]]
    """Return what only the file or only the server has: the name if it is the file, and a sentence.

    A concurrent change shows up here too, so callers repeat the check.
    """
    before, listed, after = Catalog(dirs), shown(api), Catalog(dirs)
    path, unsaved = path_text(before.path), listed.difference(before.items, after.items)
    hidden = {name for name in before.visible if name not in listed}.intersection(after.visible)
    return sorted(
        [(name, "{0} is in {1}, but the server does not show it".format(name, path)) for name in hidden]
        + [("", "{0} is missing from {1}, and a restart loses it".format(name, path)) for name in unsaved]
    )


def compare(snapshots, dirs):
    # type: (Sequence[Any], Dict[str, str]) -> Tuple[List[str], List[str]]
    """Return what was lost since the snapshots, and what clients or retention changed.

    A change is a loss if it was there before the server accepted connections, or if the server's change counter does not account for it.
    """
    live = Catalog(dirs)
    lost, changed = set(), set()  # type: Set[str], Set[str]
    for position, snapshot in enumerate(snapshots):
        if exists(snapshot.dirs):
            captures = [copies_in(one.activity) for one in snapshots[position:]]
            before, opened = Catalog(snapshot.dirs), next((Catalog(one) for one in captures if exists(one)), live)
            is_successor = live.cluster_id == opened.cluster_id and live.index > opened.index
            changes = before.changes(live, snapshot)
            lost.update(
                changes[name]
                for name in set(changes).intersection(before.changes(opened, snapshot) if is_successor else changes)
            )
            changed.update(changes.values())
    return sorted(lost), sorted(changed - lost)
