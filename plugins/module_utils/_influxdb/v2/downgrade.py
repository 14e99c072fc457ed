# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the metadata that a later 2.x has migrated readable for an earlier one, and keeps what clients have changed.

influxd downgrade does not reach every version, and leaves hashed tokens unusable. An earlier copy would lack the newer
shards, and bring back revoked tokens. So the current bolt file gets the earlier schema, and its tokens from that copy.

Two things can be lost, and both are named: a new token of which only the hash is known, and the changes to a migrated
SQLite file, which returns as a whole. If any other object that store.py knows would change, the bolt file stays as it
is and the rollback fails. The replaced files are kept. A migration is recognized only by the number of migrations.

After an upgrade from outside there is no copy, and derived_store() takes its place.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import downgrade_record, files
from ..._host.paths import matches, path_text, status
from ..._host.store import make_dir, read_json, write_json
from ..._release import number
from ..._swap.data import DataChange
from ..._version_rules.influxdb import CAN_HASH_TOKENS
from ..formats import bolt, shard
from ..storage import field_index
from . import queues, store

DIRECTORY = "metadata"
LOSSES = "lost.json"
TOKEN_INDEX = b"authorizationindexv1"
HASH_INDEX = b"authorizationhashedindexv1"
"""Only a version that reads hashed tokens has this bucket."""
FIELD_LOG_MIGRATIONS = 8
"""2.5 added both its eighth SQLite migration and the change log of the field index."""

MIGRATIONS_BEFORE_HASHES = 20
"""The bolt migrations of 2.7. The next one adds HASH_INDEX. The SQLite file has had none since."""
SERVER_BACKUPS = ".pre-*-upgrade.backup"
"""Beside its bolt file, influxd keeps a copy from before each migration (cmd/influxd/launcher/launcher.go)."""

Migrated = collections.namedtuple("Migrated", ["bolt", "sqlite"])
"""For each file, whether it has had more migrations than its saved copy. The earlier version refuses such a file."""


def earlier_store(path):
    # type: (str) -> store.Store
    """Read the part of a bolt file from which revert() decides."""
    return store.Store(path, only=(store.TOKENS, store.MIGRATIONS))


def derived_store(path, version):
    # type: (str, str) -> store.Store
    """Return what earlier_store() would read from a server's bolt file if an earlier version, from 2.7 on, had written it.

    It has the tokens whose plain text is in that file, or in one of influxd's own backups.
    """
    derived = earlier_store(path)
    if CAN_HASH_TOKENS.applies_to([int(part) for part in number(version).split(".")[:2]]):
        return derived
    migrations = derived.root[store.MIGRATIONS]
    for key in sorted(migrations)[MIGRATIONS_BEFORE_HASHES:]:
        del migrations[key]
    derived.root.omitted = tuple(bucket for bucket in derived.root.omitted if bucket != HASH_INDEX)

    tokens_by_hash = {store.hashed(plain): plain for plain in _backed_up_tokens(path)}
    for key, record in derived.each(store.TOKENS):
        plain = record.get("token") or tokens_by_hash.get(record.get("hashedToken", ""))
        if plain:
            derived.put(store.TOKENS, key, dict(record, token=plain))
        else:
            del derived.root[store.TOKENS][to_bytes(key)]
    return derived


def _backed_up_tokens(path):
    # type: (str) -> list[str]
    """Return the plain tokens in influxd's backups of a bolt file. Only those whose hash is still stored are used."""
    tokens = []  # type: list[str]
    for backup in matches(os.path.dirname(path), os.path.basename(path) + SERVER_BACKUPS):
        try:
            tokens += [record.get("token", "") for _key, record in earlier_store(backup).each(store.TOKENS)]
        except FleetError:  # its tokens are then named as lost
            continue
    return [token for token in tokens if token]


def revert(current, saved, token):
    # type: (store.Store, store.Store, str) -> list[str]
    """Give a store the schema of an earlier one, in memory. Return the names of the tokens that this removes.

    token: the operator's token in plain text, or "". It survives even if it is new and stored as a hash.
    """
    if current.migrations() <= saved.migrations():
        return []
    earlier_buckets = set(saved.root).union(saved.root.omitted)
    plain_tokens = [token] + [record.get("token", "") for _key, record in saved.each(store.TOKENS)]
    tokens_by_hash = {store.hashed(plain): plain for plain in plain_tokens if plain}

    for bucket in set(current.root) - earlier_buckets:
        del current.root[bucket]
    current.root[store.MIGRATIONS] = saved.root[store.MIGRATIONS]
    if HASH_INDEX in earlier_buckets:
        return []
    return _restore_plain_tokens(current, saved, tokens_by_hash)


def _restore_plain_tokens(current, saved, tokens_by_hash):
    # type: (store.Store, store.Store, dict[str, str]) -> list[str]
    """Store and index each token in plain text. Remove the new ones whose text is unknown, and return their names."""
    lost = []
    current.root[TOKEN_INDEX] = bolt.Bucket()
    for key, record in current.each(store.TOKENS):
        earlier = saved.record(store.TOKENS, key)
        plain = record.get("token") or tokens_by_hash.get(record.get("hashedToken", ""))
        if plain:
            # Migrations add permissions, so those of the earlier record count.
            permissions = earlier["permissions"] if earlier else record["permissions"]
            record.pop("hashedToken", None)
            current.put(store.TOKENS, key, dict(record, token=plain, permissions=permissions))
            current.root[TOKEN_INDEX][to_bytes(plain)] = to_bytes(key)
        elif not earlier:  # otherwise it was unusable before the upgrade too
            del current.root[store.TOKENS][to_bytes(key)]
            lost.append(store.name_of(store.LISTED[store.TOKENS], key, record))
    return lost


def recorded_losses(backup_dir):
    # type: (str) -> list[str]
    """Return the names of the objects that the rollback of a change has removed or reverted on purpose."""
    return list(read_json(os.path.join(backup_dir, DIRECTORY, LOSSES)).get("lost", ()))


class Downgrade(DataChange):
    """Saves the metadata during an upgrade, and gives it the earlier schema in a rollback.

    dirs: the server's bolt, sqlite, data and wal.
    BACKUP_DIR/metadata holds the saved files, and those that undo() replaces.
    version: the target of a downgrade that has no backup directory yet.
    """

    step = "metadata"
    is_reversible = True
    edits_in_place = True

    def __init__(self, dirs, backup_dir, token, version=""):
        # type: (dict[str, str], str, str, str) -> None
        self._downgrades_to = version or downgrade_record.version_of(backup_dir)
        self._dirs = dirs
        self._token = token
        self._backup_dir = backup_dir
        self._directory = os.path.join(backup_dir, DIRECTORY)
        self._saved = {part: os.path.join(self._directory, "influxd." + part) for part in ("bolt", "sqlite")}
        # The result of _file_states() just before before_stop() saved the files. None if it has not.
        self._states_when_saved = None  # type: t.Optional[dict[str, tuple[int, float]]]

    # Upgrade

    def before_install(self):
        # type: () -> None
        # Once the package is installed, any restart migrates the metadata.
        self._save()

    def before_stop(self):
        # type: () -> None
        states = self._file_states()
        is_saved = self._save()
        self._states_when_saved = states if is_saved else None

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Bring the saved files up to date after the stop; return whether any was written."""
        if not self._states_when_saved:
            return self._save()
        # This is downtime. The old version ran until now, so a file that it has changed since is only copied.
        states = sorted(self._file_states().items())
        changed_parts = [part for part, state in states if state != self._states_when_saved.get(part)]
        for part in changed_parts:
            files.replace_file(self._dirs[part], self._saved[part], *_private())
        return bool(changed_parts)

    def _file_states(self):
        # type: () -> dict[str, tuple[int, float]]
        """Return the size and modification time of the bolt and the SQLite file, if they exist."""
        states = {}
        for part in self._saved:
            info = status(self._dirs[part], True)
            if info:
                states[part] = (info.st_size, info.st_mtime)
        return states

    def _save(self):
        # type: () -> bool
        """Copy both files, unless the server has migrated one since the last copy. Return whether they were copied."""
        if os.path.exists(self._saved["bolt"]) and self.is_migrated():
            return False
        make_dir(self._directory)
        if os.path.exists(self._dirs["sqlite"]):
            files.replace_file(self._dirs["sqlite"], self._saved["sqlite"], *_private())
        # The bolt file comes last, and marks the copy as complete.
        store.Store(self._dirs["bolt"], whole=True).write(self._saved["bolt"], _private())
        return True

    # Rollback

    def _earlier_store(self):
        # type: () -> store.Store
        if self._downgrades_to:
            return derived_store(self._dirs["bolt"], self._downgrades_to)
        return earlier_store(self._saved["bolt"])

    def _migrated(self):
        # type: () -> Migrated
        if self._downgrades_to:
            has_new_bolt = self._earlier_store().migrations() < _bolt_migrations(self._dirs["bolt"])
            return Migrated(bolt=has_new_bolt, sqlite=False)
        has_new_sqlite = _sqlite_migrations(self._saved["sqlite"]) < _sqlite_migrations(self._dirs["sqlite"])
        has_new_bolt = _bolt_migrations(self._saved["bolt"]) < _bolt_migrations(self._dirs["bolt"])
        return Migrated(bolt=has_new_bolt, sqlite=has_new_sqlite)

    def is_migrated(self):
        # type: () -> bool
        """Return whether the earlier version would refuse the metadata.

        Raises FleetError if the metadata or its saved copy cannot be read.
        """
        return any(self._migrated())

    def needs_undo(self):
        # type: () -> bool
        try:
            return self.is_migrated()
        except FleetError:  # not saved yet, or damaged; preflight then asks for the snapshot
            return False

    def losses(self):
        # type: () -> list[str]
        """Return the names of the objects that undo() would remove or revert."""
        lost = revert(earlier_store(self._dirs["bolt"]), self._earlier_store(), self._token)
        if self._downgrades_to:
            return lost
        saved_tables = store.tables(self._saved["sqlite"])
        current_tables = store.tables(self._dirs["sqlite"])
        if len(saved_tables.get("migrations", ())) < len(current_tables.get("migrations", ())):
            # The earlier SQLite file returns as a whole.
            saved = store.table_items(saved_tables)
            current = store.table_items(current_tables)
            lost += sorted(name for name in set(saved).union(current) if saved.get(name) != current.get(name))
        return lost

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        if os.path.exists(self._saved["bolt"]):
            self._remove_unmerged_field_indexes(note)
        if not self.needs_undo():
            return False

        make_dir(self._directory)
        lost = self.losses()
        if lost:
            # The snapshot still has these objects, and the verification must not take them for lost by accident.
            all_lost = sorted(set(lost + recorded_losses(self._backup_dir)))
            write_json(os.path.join(self._directory, LOSSES), {"lost": all_lost}, durable=True)
        migrated = self._migrated()
        if migrated.sqlite:
            self._restore_sqlite(note)
        if migrated.bolt:
            self._revert_bolt()

        lost_text = "; not carried back: " + name_list(lost, 5) if lost else ""
        message = "the metadata has its earlier schema again{0}; the replaced files are in {1}"
        note(message.format(lost_text, path_text(self._directory)))
        return True

    def _remove_unmerged_field_indexes(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Move aside the field indexes with a log that the earlier version would ignore."""
        if _sqlite_migrations(self._saved["sqlite"]) >= FIELD_LOG_MIGRATIONS:
            return
        data_dir = self._dirs["data"]
        rebuilt = []
        for path in shard.find(data_dir):
            if field_index.remove_if_unmerged(os.path.join(data_dir, path), data_dir):
                rebuilt.append(path_text(path))
        if rebuilt:
            note("field index rebuilt after an unclean stop: " + name_list(rebuilt, 5))

    def _restore_sqlite(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Put the saved SQLite file in place, with the replication queues that it needs."""
        owner = self._set_aside("sqlite")
        queues.align(self._dirs, self._saved["sqlite"], note)
        files.remove_file(self._dirs["sqlite"] + "-journal")
        if os.path.exists(self._saved["sqlite"]):
            files.replace_file(self._saved["sqlite"], self._dirs["sqlite"], *owner)
        else:  # 2.0 has none
            files.remove_file(self._dirs["sqlite"])

    def _revert_bolt(self):
        # type: () -> None
        """Give the bolt file the earlier schema. Fail instead if that changes more than the lost tokens."""
        current = store.Store(self._dirs["bolt"], whole=True)
        before = dict(current.items())
        lost_tokens = revert(current, self._earlier_store(), self._token)
        after = dict(current.items())
        changed = sorted(name for name in set(before).difference(lost_tokens) if after.get(name) != before[name])
        if changed:
            raise FleetError(
                "The earlier schema cannot hold " + name_list(changed, 5),
                remedy="set influxdb_rollback_data to snapshot",
            )
        owner = self._set_aside("bolt")
        current.write(self._dirs["bolt"], owner)

    def _set_aside(self, part):
        # type: (str) -> tuple[int, int, int]
        """Copy a file that is about to be replaced, and return its uid, gid and mode."""
        earlier_copies = matches(self._directory, "influxd.{0}.newer-*".format(part))
        copy = "{0}.newer-{1}".format(self._saved[part], len(earlier_copies) + 1)
        files.replace_file(self._dirs[part], copy, *_private())
        owner = files.ownership(self._dirs[part])
        return owner["uid"], owner["gid"], owner["mode"]


def _bolt_migrations(path):
    # type: (str) -> int
    return store.Store(path, only=[store.MIGRATIONS]).migrations()


def _sqlite_migrations(path):
    # type: (str) -> int
    return len(store.tables(path).get("migrations", ()))


def _private():
    # type: () -> tuple[int, int, int]
    """Return the uid, gid and mode of a file that only this process's user can read."""
    return os.geteuid(), os.getegid(), 0o600
