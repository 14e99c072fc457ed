# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares metadata: meta.db with its earlier copies, and with what the server shows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import native
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import (
    INTERNAL,
    read_metadata,
    read_shards,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metastore import parser as metastore

try:
    from typing import Any, Dict, Iterator, List, Sequence, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

DATABASE, USER = 'Database "{0}"', 'User "{0}"'
POLICY = 'Retention policy "{1}" of database "{0}"'
QUERY = 'Continuous query "{1}" of database "{0}"'
SUBSCRIPTION = 'Subscription "{2}" of "{0}"."{1}"'
SHARD = "Shard {0}/{1}/{2}"
PASSWORD = 'The password of user "{0}"'


def exists(directory):
    # type: (str) -> bool
    return os.path.isfile(os.path.join(directory, "meta.db"))


class Catalog(object):
    """The meta.db of a directory. items: the definition of each object, by its name in messages. index: the server's change counter."""

    def __init__(self, directory):
        # type: (str) -> None
        path = os.path.join(directory, "meta.db")
        content = metastore.content_of(path)
        parsed = metastore.parse_metastore(content, path_text(path))
        databases = [one for one in parsed["databases"] if one["name"] != INTERNAL]
        self.index, self.cluster_id = parsed["index"], parsed["cluster_id"]
        self.counts = {"databases": len(databases), "users": len(parsed["users"])}
        self.items = dict(_user_items(parsed["users"]))
        self.items.update(item for database in databases for item in _database_items(database))
        self.visible = set(self.items)
        self.items.update((PASSWORD.format(name), value) for name, value in metastore.password_hashes(content).items())

    def changes(self, later):
        # type: (Catalog) -> List[str]
        """Return the objects that a later catalog lacks or defines differently."""
        return sorted(name for name in self.items if later.items.get(name) != self.items[name])

    def fate(self, name):
        # type: (str) -> str
        return "{0} {1}".format(name, "has changed" if name in self.items else "is gone")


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
    metadata = native(read_metadata(api))
    found = set(dict(_user_items(metadata["users"])))
    found.update(SHARD.format(one["database"], one["policy"], one["id"]) for one in native(read_shards(api)) if one["database"] != INTERNAL)
    for database in [one for one in metadata["databases"] if one["name"] != INTERNAL]:
        name = database["name"]
        found.add(DATABASE.format(name))
        found.update(POLICY.format(name, one["name"]) for one in database["retention_policies"])
        found.update(QUERY.format(name, one["name"]) for one in database["continuous_queries"])
        found.update(SUBSCRIPTION.format(name, one["policy"], one["name"]) for one in database["subscriptions"])
    return found


def disagreements(api, meta_dir):
    # type: (Any, str) -> List[str]
    """Return what only meta.db or only the server has. A concurrent change shows up here too, so callers repeat the check."""
    before, listed, after = Catalog(meta_dir).visible, shown(api), Catalog(meta_dir).visible
    path = path_text(os.path.join(meta_dir, "meta.db"))
    return sorted(
        ["{0} is in {1}, but the server does not show it".format(name, path) for name in (before & after) - listed]
        + ["{0} is missing from {1}, and a restart loses it".format(name, path) for name in listed - before - after]
    )


def compare(snapshots, meta_dir):
    # type: (Sequence[Any], str) -> Tuple[List[str], List[str]]
    """Return what was lost since the snapshots, and what clients or retention changed.

    A change is a loss if it was there before the server accepted connections, or if the server's change counter does not account for it.
    """
    live = Catalog(meta_dir)
    lost, changed = set(), set()  # type: Set[str], Set[str]
    for position, snapshot in enumerate(snapshots):
        if exists(snapshot.dirs["meta"]):
            before = Catalog(snapshot.dirs["meta"])
            opened = next((Catalog(one.activity) for one in snapshots[position:] if exists(one.activity)), live)
            is_successor = live.cluster_id == opened.cluster_id and live.index > opened.index
            changes = set(before.changes(live))
            lost |= changes.intersection(before.changes(opened)) if is_successor else changes
            changed |= changes
    return [live.fate(name) for name in sorted(lost)], [live.fate(name) for name in sorted(changed - lost)]
