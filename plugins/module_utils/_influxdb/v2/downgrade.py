# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the metadata that a later 2.x has migrated readable for an earlier one, and keeps what clients have changed since.

influxd downgrade does not reach every version, and leaves hashed tokens unusable. An earlier copy would lack the newer shards, and bring
back revoked tokens. So the current bolt file gets the earlier schema, and its tokens from that copy.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, name_list
from ..._host import files
from ..._host.paths import matches, path_text, status
from ..._host.store import make_dir
from ..._swap.data import DataChange
from ..formats import bolt
from ..storage import field_index
from . import queues, store

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TOKEN_INDEX = b"authorizationindexv1"
HASH_INDEX = b"authorizationhashedindexv1"
FIELD_LOG_MIGRATIONS = 8
"""2.5 added both its eighth SQLite migration and the change log of the field index."""


def earlier_store(path):
    # type: (str) -> store.Store
    """Read the part of a file from which revert() decides."""
    return store.Store(path, only=(store.TOKENS, store.MIGRATIONS))


def revert(current, saved, token):
    # type: (store.Store, store.Store, str) -> List[str]
    """Give a store the schema of an earlier one. Return the tokens that this removes: only their hash is known, and it is not of token."""
    if current.migrations() <= saved.migrations():
        return []
    lost, schema = [], set(saved.root).union(saved.root.omitted)
    plain_tokens = [token] + [record.get("token", "") for _key, record in saved.each(store.TOKENS)]
    known = {store.hashed(text): text for text in plain_tokens if text}
    for name in set(current.root) - schema:
        del current.root[name]
    current.root[store.MIGRATIONS] = saved.root[store.MIGRATIONS]
    if HASH_INDEX in schema:
        return []
    current.root[TOKEN_INDEX] = bolt.Bucket()
    for key, record in current.each(store.TOKENS):
        earlier = saved.record(store.TOKENS, key)
        text = record.get("token") or known.get(record.get("hashedToken", ""))
        if text:
            record.pop("hashedToken", None)
            current.put(store.TOKENS, key, dict(record, token=text, permissions=(earlier or record)["permissions"]))
            current.root[TOKEN_INDEX][to_bytes(text)] = to_bytes(key)
        elif not earlier:  # otherwise it was unusable before the upgrade too
            del current.root[store.TOKENS][to_bytes(key)]
            lost.append(store.name_of(store.LISTED[store.TOKENS], key, record))
    return lost


def apply_field_logs(data_dir, saved_dir):
    # type: (str, str) -> None
    """Merge the change log of each shard's field index, unless the version whose metadata is in a directory reads it."""
    if len(store.tables(os.path.join(saved_dir, "influxd.sqlite")).get("migrations", ())) < FIELD_LOG_MIGRATIONS:
        for log in matches(data_dir, os.path.join("*", store.POLICY, "*", field_index.LOG)):
            field_index.apply_log(os.path.dirname(log), data_dir)


class Downgrade(DataChange):
    """dirs: the server's bolt, sqlite and data. The earlier metadata is saved in BACKUP_DIR/metadata, and so is what undo() replaces."""

    step = "metadata"
    is_reversible = True

    def __init__(self, dirs, backup_dir, token):
        # type: (Dict[str, str], str, str) -> None
        self._dirs = dirs
        self._token = token
        self._directory = os.path.join(backup_dir, "metadata")
        self._saved = {part: os.path.join(self._directory, "influxd." + part) for part in ("bolt", "sqlite")}
        self._saved_state = None  # type: Any

    def before_install(self):
        # type: () -> None
        """Once the package is installed, any restart migrates the metadata."""
        self._save()

    def before_stop(self):
        # type: () -> None
        state = self._state()
        self._saved_state = state if self._save() else None

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        """This is downtime. If the old version ran until now, a file that it has changed since before_stop() is only copied."""
        if not self._saved_state:
            return self._save()
        changed = [part for part, state in sorted(self._state().items()) if state != self._saved_state.get(part)]
        for part in changed:
            files.replace_file(self._dirs[part], self._saved[part], *_private())
        return bool(changed)

    def _state(self):
        # type: () -> Dict[str, Any]
        found = {part: status(self._dirs[part], True) for part in self._saved}
        return {part: (info.st_size, info.st_mtime) for part, info in found.items() if info}

    def _save(self):
        # type: () -> bool
        """The bolt file comes last, and marks the copy as complete."""
        if os.path.exists(self._saved["bolt"]) and any(self._migrated()):
            return False
        make_dir(self._directory)
        if os.path.exists(self._dirs["sqlite"]):
            files.replace_file(self._dirs["sqlite"], self._saved["sqlite"], *_private())
        store.Store(self._dirs["bolt"], whole=True).write(self._saved["bolt"], _private())
        return True

    def _migrated(self):
        # type: () -> Tuple[bool, bool]
        """Return for the bolt and the SQLite file whether the earlier version would refuse it."""
        saved, current = self._sqlite_migrations(self._saved), self._sqlite_migrations(self._dirs)
        then, now = (
            store.Store(paths["bolt"], only=[store.MIGRATIONS]).migrations() for paths in (self._saved, self._dirs)
        )
        return then < now, saved < current

    @staticmethod
    def _sqlite_migrations(paths):
        # type: (Dict[str, str]) -> int
        return len(store.tables(paths["sqlite"]).get("migrations", ()))

    def is_migrated(self):
        # type: () -> bool
        """Return whether the earlier version would refuse the metadata. Raises FleetError if it or its earlier copy cannot be read."""
        return any(self._migrated())

    def needs_undo(self):
        # type: () -> bool
        try:
            return self.is_migrated()
        except FleetError:  # not saved yet, or damaged; preflight then asks for the snapshot
            return False

    def losses(self):
        # type: () -> List[str]
        """Return the objects that undo() would remove or revert. The earlier SQLite file returns as a whole."""
        found = revert(earlier_store(self._dirs["bolt"]), earlier_store(self._saved["bolt"]), self._token)
        saved, current = (store.tables(paths["sqlite"]) for paths in (self._saved, self._dirs))
        if len(saved.get("migrations", ())) < len(current.get("migrations", ())):
            then, now = store.table_items(saved), store.table_items(current)
            found += sorted(name for name in set(then).union(now) if then.get(name) != now.get(name))
        return found

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        if os.path.exists(self._saved["bolt"]):
            apply_field_logs(self._dirs["data"], self._directory)
        if not self.needs_undo():
            return False
        lost, (has_new_bolt, has_new_sqlite) = self.losses(), self._migrated()
        if has_new_sqlite:
            owner = self._set_aside("sqlite")
            queues.align(self._dirs, self._saved["sqlite"], note)
            files.remove_file(self._dirs["sqlite"] + "-journal")
            if os.path.exists(self._saved["sqlite"]):
                files.replace_file(self._saved["sqlite"], self._dirs["sqlite"], *owner)
            else:  # 2.0 has none
                files.remove_file(self._dirs["sqlite"])
        if has_new_bolt:
            self._revert_bolt()
        without = "; not carried back: " + name_list(lost, 5) if lost else ""
        note(
            "the metadata has its earlier schema again{0}; the replaced files are in {1}".format(
                without, path_text(self._directory)
            )
        )
        return True

    def _revert_bolt(self):
        # type: () -> None
        current = store.Store(self._dirs["bolt"], whole=True)
        expected = dict(current.items())
        lost = revert(current, earlier_store(self._saved["bolt"]), self._token)
        found = dict(current.items())
        changed = sorted(name for name in set(expected).difference(lost) if found.get(name) != expected[name])
        if changed:
            raise FleetError(
                "The earlier schema cannot hold " + name_list(changed, 5),
                remedy="set influxdb_rollback_data to snapshot",
            )
        current.write(self._dirs["bolt"], self._set_aside("bolt"))

    def _set_aside(self, part):
        # type: (str) -> Any
        """Copy a file that is about to be replaced, and return its uid, gid and mode."""
        number = len(matches(self._directory, "influxd.{0}.newer-*".format(part))) + 1
        files.replace_file(self._dirs[part], "{0}.newer-{1}".format(self._saved[part], number), *_private())
        owner = files.ownership(self._dirs[part])
        return owner["uid"], owner["gid"], owner["mode"]


def _private():
    # type: () -> Tuple[int, int, int]
    return os.geteuid(), os.getegid(), 0o600
