# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares metadata: its files with their earlier copies, and with what the server lists.

Metadata is reduced to items: a definition for each object, under the name that messages use for it. An object that is
gone or has changed since a snapshot is a loss, unless a client or retention can have done that after the start. New
objects are no difference, and _internal is left out.

Between 1.x and 2.x, only what both can express is compared. With the server's lists, only names are compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark
from ..._host.paths import path_text
from ..._host.store import native
from ..._version_rules.influxdb import V2
from ..api.metadata import INTERNAL, read_metadata, read_shards
from ..formats import meta_file as metastore
from ..snapshot.snapshot import ROLLBACK
from ..v2 import store
from ..v2.downgrade import recorded_losses
from ..v2.metastore import BOUNDS, POLICY, portable_v1, portable_v2

DATABASE = 'Database "{0}"'
QUERY = 'Continuous query "{1}" of database "{0}"'
SUBSCRIPTION = 'Subscription "{2}" of "{0}"."{1}"'
SHARD = "Shard {0}/{1}/{2}"
USER = 'User "{0}"'
ADMIN = 'The admin privilege of user "{0}"'
GRANT = 'Grant {0} on "{1}" to user "{2}"'
PASSWORD = 'The password of user "{0}"'
COUNTED = {
    "buckets": store.BUCKETS,
    "users": store.USERS,
    "authorizations": store.TOKENS,  # reports mask whatever is called a token
    "tasks": store.TASKS,
    "dashboards": store.DASHBOARDS,
}

Disagreement = collections.namedtuple("Disagreement", ["unlisted_name", "sentence", "subject"])
"""unlisted_name: the object, if the problem is that the files have it and the server does not list it; otherwise ""."""


def files_of(dirs):
    # type: (dict[str, str]) -> dict[str, str]
    """Return the paths of a server's metadata by the names that their copies have."""
    if "meta" in dirs:
        return {"meta.db": os.path.join(dirs["meta"], "meta.db")}
    return {"bolt": dirs["bolt"], "sqlite": dirs["sqlite"]}


def copies_in(directory):
    # type: (str) -> dict[str, str]
    """Return the dirs by which Catalog finds such copies in a directory."""
    return {"meta": directory, "bolt": os.path.join(directory, "bolt"), "sqlite": os.path.join(directory, "sqlite")}


def exists(dirs):
    # type: (dict[str, str]) -> bool
    """Return whether there is a bolt file or a meta.db."""
    if os.path.isfile(dirs.get("bolt", "")):
        return True
    return "meta" in dirs and os.path.isfile(os.path.join(dirs["meta"], "meta.db"))


class Catalog(object):
    """The metadata of a server or a snapshot: its meta.db, or its bolt and SQLite files.

    items: the definition of each object, by its name in messages.
    visible: the names of the objects that a server lists.
    counts: the numbers of some types of objects, for the report.
    cluster_id: what identifies the server. index: its change counter.
    """

    def __init__(self, dirs):
        # type: (dict[str, str]) -> None
        self.is_v2 = "meta" not in dirs or os.path.isfile(dirs.get("bolt", ""))
        if self.is_v2:
            self.path = dirs["bolt"]
            self._read_bolt(dirs["sqlite"])
        else:
            self.path = os.path.join(dirs["meta"], "meta.db")
            self._read_meta_db()

    def _read_meta_db(self):
        # type: () -> None
        self._meta_db = metastore.content_of(self.path)
        parsed = metastore.parse_metastore(self._meta_db, path_text(self.path))
        databases = [database for database in parsed["databases"] if database["name"] != INTERNAL]
        self.index = parsed["index"]
        self.cluster_id = parsed["cluster_id"]
        self.counts = {"databases": len(databases), "users": len(parsed["users"])}

        self.items = dict(_user_items(parsed["users"]))
        for database in databases:
            self.items.update(_database_items(database))
        self.visible = list(self.items)
        for user, password_hash in metastore.password_hashes(self._meta_db).items():
            self.items[PASSWORD.format(user)] = password_hash

    def _read_bolt(self, sqlite_path):
        # type: (str) -> None
        bolt_store = store.Store(self.path)
        self.index = bolt_store.transaction
        self.cluster_id = bolt_store.metastore()["cluster_id"]
        self.counts = {name: len(bolt_store.root.get(bucket, ())) for name, bucket in COUNTED.items()}

        self.items = dict(bolt_store.items())
        self.items.update(store.table_items(store.tables(sqlite_path)))
        self.visible = bolt_store.listed()
        self._portable = dict(portable_v2(bolt_store))  # the store is too large to keep

    def portable(self):
        # type: () -> dict[str, t.Any]
        """Return the items that both 1.x and 2.x can express."""
        if self.is_v2:
            return self._portable
        return dict(portable_v1(self._meta_db))

    def changes(self, later, snapshot):
        # type: (Catalog, t.Any) -> dict[str, str]
        """Return by name a sentence for each object that a later catalog lacks or defines differently.

        snapshot: the one that holds this catalog.
        """
        if self.is_v2 == later.is_v2:
            old = self.items
            new = later.items
        elif later.is_v2:
            old = self.portable()
            new = later.portable()
        else:
            # A rollback to 1.x takes along only the shards.
            old = _shard_time_ranges(self.portable(), snapshot.manifest["shards"])
            new = _shard_time_ranges(later.portable(), snapshot.manifest["shards"])

        sentences = {}
        for name, definition in old.items():
            if new.get(name) != definition:
                change = "has changed" if name in new else "is gone"
                sentences[name] = "{0} {1}".format(name, change)
        return sentences


def _shard_time_ranges(portable_items, shard_paths):
    # type: (dict[str, t.Any], t.Iterable[str]) -> dict[str, t.Any]
    """Return the items for the bounds of some shards, without the names of their databases and policies."""
    time_ranges = {}
    for path in shard_paths:
        name = BOUNDS.format(os.path.basename(path))
        if name in portable_items:
            _database, _policy, start, end = portable_items[name]
            time_ranges[name] = (start, end)
    return time_ranges


def _user_items(users):
    # type: (list[dict[str, t.Any]]) -> t.Iterator[tuple[str, t.Any]]
    """Yield each user of 1.x and each single privilege, so that a wider grant is no loss."""
    for user in users:
        yield USER.format(user["name"]), True
        if user["admin"]:
            yield ADMIN.format(user["name"]), True
        for database, granted in user["grants"].items():
            for privilege in ("READ", "WRITE"):
                if granted in (privilege, "ALL PRIVILEGES"):
                    yield GRANT.format(privilege, database, user["name"]), True


def _database_items(database):
    # type: (dict[str, t.Any]) -> t.Iterator[tuple[str, t.Any]]
    """Yield the name and the definition of a database of 1.x, and of each object in it."""
    name = database["name"]
    yield DATABASE.format(name), database["default_policy"]
    for query in database["continuous_queries"]:
        yield QUERY.format(name, query["name"]), query
    for policy in database["retention_policies"]:
        yield POLICY.format(name, policy["name"]), dict(policy, shard_groups=None, subscriptions=None)
        for subscription in policy["subscriptions"]:
            yield SUBSCRIPTION.format(name, policy["name"], subscription["name"]), subscription
        for group in policy["shard_groups"]:
            if group["deleted_ns"] is not None:
                continue
            for shard_id in group["shards"]:
                yield SHARD.format(name, policy["name"], shard_id), (group["start_ns"], group["end_ns"])


def shown(api):
    # type: (t.Any) -> set[str]
    """Return the objects that a server lists, by their names in messages."""
    if V2.applies_to(api.version):
        return set(api.listed())
    metadata = native(read_metadata(api))
    names = {name for name, _definition in _user_items(metadata["users"])}
    for shard in native(read_shards(api)):
        if shard["database"] != INTERNAL:
            names.add(SHARD.format(shard["database"], shard["policy"], shard["id"]))
    for database in metadata["databases"]:
        if database["name"] == INTERNAL:
            continue
        names.add(DATABASE.format(database["name"]))
        for policy in database["retention_policies"]:
            names.add(POLICY.format(database["name"], policy["name"]))
        for query in database["continuous_queries"]:
            names.add(QUERY.format(database["name"], query["name"]))
        for subscription in database["subscriptions"]:
            names.add(SUBSCRIPTION.format(database["name"], subscription["policy"], subscription["name"]))
    return names


def disagreements(api, dirs):
    # type: (t.Any, dict[str, str]) -> list[Disagreement]
    """Return what only the files or only the server has.

    The files are read before and after the server's lists, and both reads must disagree with those. A concurrent change
    can still show up, so callers repeat the check.
    """
    before = Catalog(dirs)
    listed = shown(api)
    after = Catalog(dirs)
    path = path_text(before.path)

    problems = []
    always_stored = set(before.visible).intersection(after.visible)
    for name in always_stored - listed:
        sentence = "{0} is in {1}, but the server does not show it".format(name, path)
        problems.append(Disagreement(name, sentence, "unlisted|" + name))
    for name in listed.difference(before.items, after.items):
        sentence = "{0} is missing from {1}, and a restart loses it".format(name, path)
        problems.append(Disagreement("", sentence, "unstored|" + name))
    return sorted(problems)


def compare(snapshots, dirs):
    # type: (t.Sequence[t.Any], dict[str, str]) -> tuple[list[Remark], list[str]]
    """Return remarks on what was lost since the snapshots, and sentences for what clients or retention changed.

    A change is a loss if it was there before the server accepted connections, or if the server's change counter does
    not account for it. Without a capture of that moment, every change is a loss.
    """
    live = Catalog(dirs)
    lost = set()  # type: set[str]
    changed = set()  # type: set[str]
    subjects = {}
    for position, snapshot in enumerate(snapshots):
        if not exists(snapshot.dirs):
            continue
        at_stop = Catalog(snapshot.dirs)
        at_start = _first_capture(snapshots[position:]) or live
        changes = at_stop.changes(live, snapshot)
        if snapshot.manifest["purpose"] == ROLLBACK:
            for name in recorded_losses(snapshot.backup_dir):
                changes.pop(name, None)
        changed.update(changes.values())
        for name, sentence in changes.items():
            kind = "changed" if name in live.items else "gone"
            subjects[sentence] = ["{0}|{1}".format(kind, name)]

        has_changed_since_start = live.cluster_id == at_start.cluster_id and live.index > at_start.index
        if has_changed_since_start:
            changes_at_start = at_stop.changes(at_start, snapshot)
            lost.update(sentence for name, sentence in changes.items() if name in changes_at_start)
        else:
            lost.update(changes.values())
    return [Remark(sentence, subjects[sentence]) for sentence in sorted(lost)], sorted(changed - lost)


def _first_capture(snapshots):
    # type: (t.Sequence[t.Any]) -> t.Optional[Catalog]
    """Return the metadata at the first start after one of these snapshots that was captured, if any was."""
    for snapshot in snapshots:
        copies = copies_in(snapshot.activity)
        if exists(copies):
            return Catalog(copies)
    return None
