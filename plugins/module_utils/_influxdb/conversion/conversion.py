# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives InfluxDB 2 the data of a stopped 1.x during a swap, and returns it in a rollback.

The files of 1.x are only read. TSM files are linked, or copied while 1.x still serves. BACKUP_DIR/conversion.json records:

    phase     begun; converted, once the bolt file is no placeholder; returning; carried; moved; returned
    old, new  the parts of each version
    buckets   the database and policy of each bucket, by its id
    objects   the names of the objects that 2.x began with
    time      when 1.x was last stopped
    suffix    what a rollback appends to the parts of 2.x
    changed   whether it carried shards back; discarded: whether it left the directories of 1.x as they were
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import time

from ..._errors import FleetError, name_list, problem_of
from ..._host import files, links, procfs
from ..._host.change_record import old_copy_was_written
from ..._host.paths import free_space, list_dir, matches, os_path, path_text
from ..._host.store import read_json, write_json
from ..._swap.data import DataChange
from ..._text import plural
from ..formats import meta_file
from ..snapshot import placement, restore, snapshot
from ..snapshot.mirror import RESERVE, Mirror
from ..storage import reindex
from ..v2 import metastore, queues, store
from . import guard, losses, shards, upgrade_command

try:
    from typing import Any, Callable, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RECORD = "conversion.json"
FORMAT = 1
PLACEHOLDER = (
    b"The data of InfluxDB 1.x is not converted yet. This file keeps 2.x from starting empty. Run the upgrade again.\n"
)
BEGUN, CONVERTED, RETURNED = "begun", "converted", "returned"
RETURNING, CARRIED, MOVED = UNDOING = "returning", "carried", "moved"


def read_record(backup_dir):
    # type: (str) -> Dict[str, Any]
    """Return the record of a change's conversion, or {} if none has begun. Raises FleetError if it is lost."""
    path = os.path.join(backup_dir, RECORD)
    record = read_json(path)
    if record.get("format", FORMAT) != FORMAT:
        raise FleetError("{0} has an unknown format".format(path_text(path)), remedy="update the collection")
    has_begun = os.path.exists(path) or os.path.exists(os.path.join(backup_dir, losses.FIRST_BOLT))
    if has_begun and "phase" not in record:
        problem = "{0} cannot be read, so it is unknown which version has the data".format(path_text(path))
        raise FleetError(problem, remedy="restore the file from a backup")
    return record


def is_placeholder(path):
    # type: (str) -> bool
    return os.path.isfile(path) and os.path.getsize(path) == len(PLACEHOLDER)


def obstacle(old, new):
    # type: (Dict[str, str], Dict[str, str]) -> str
    """Return why the parts of 2.x cannot receive the data, or "". What a server has left that was never set up is no obstacle."""
    enclosing = [
        top
        for top in (old["data"], old["wal"])
        if os.path.realpath(new["bolt"]).startswith(os.path.realpath(top) + os.sep)
    ]
    if enclosing:
        return "{0} is inside {1}".format(path_text(os.path.dirname(new["bolt"])), path_text(enclosing[0]))
    has_bolt = os.path.exists(new["bolt"]) and not is_placeholder(new["bolt"])
    if has_bolt and store.Store(new["bolt"], only=[store.ORGANIZATIONS]).root.get(store.ORGANIZATIONS):
        return "{0} belongs to another installation of InfluxDB 2".format(path_text(new["bolt"]))
    occupied = [new[part] for part in ("data", "wal") if matches(new[part], os.path.join("*", "*", "*", "*"))]
    return "{0} already holds shards".format(path_text(occupied[0])) if occupied else ""


def disk_space(old, new):
    # type: (Dict[str, str], Dict[str, str]) -> Dict[str, Any]
    """Return the bytes that must be copied, those that are free, and whether TSM files can be linked."""
    can_link = placement.Mounts().can_link(old["data"], new["data"])
    sizes = [one for part in ("data", "wal") for one in placement.usage(old[part])]
    needed = sum(other + (0 if can_link else immutable) for _path, immutable, other in sizes)
    return {"links": can_link, "needed": needed + RESERVE, "free": free_space(new["data"])["free"]}


class Conversion(DataChange):
    """new: the parts of 2.x. params: OPTIONS and token. discards: a rollback leaves the directories of 1.x as they are."""

    step = "conversion"
    renames_package = True

    def __init__(self, new, params, backup_dir, discards=False):
        # type: (Dict[str, str], Dict[str, Any], str, bool) -> None
        self.old, self.new = snapshot.directories(params), new
        self._params = params
        self._backup_dir = backup_dir
        self._discards = discards
        self._work = os.path.join(os.path.dirname(new["data"]), "dbfleet-converting")
        self._mirrors = {}  # type: Dict[str, Mirror]
        self._prepared = None  # type: Optional[Tuple[bytes, store.Store]]

    @property
    def record(self):
        # type: () -> Dict[str, Any]
        return read_record(self._backup_dir)

    def _save(self, phase, **facts):
        # type: (str, Any) -> None
        sides = ("old", self.old), ("new", queues.with_queues(self.new))
        parts = {side: {part: path_text(path) for part, path in dirs.items()} for side, dirs in sides}
        write_json(
            os.path.join(self._backup_dir, RECORD),
            dict(self.record, format=FORMAT, phase=phase, **dict(parts, **facts)),
            True,
        )

    def has_data(self):
        # type: () -> bool
        """Return whether the parts of 2.x hold the data, and perhaps writes that 1.x lacks."""
        phase = self.record.get("phase")
        return phase in UNDOING or (phase == CONVERTED and not is_placeholder(self.new["bolt"]))

    def names(self):
        # type: () -> Dict[str, str]
        """Return BUCKET/autogen for each DATABASE/POLICY."""
        return {
            os.path.join(*names): os.path.join(bucket, store.POLICY) for bucket, names in self.record["buckets"].items()
        }

    def needs_undo(self):
        # type: () -> bool
        return self.record.get("phase", RETURNED) != RETURNED

    def is_unfinished(self):
        # type: () -> bool
        """A reboot can start 2.x before the snapshot that verifies the conversion."""
        has_snapshot = any(one.is_for(self.new) for one in snapshot.finished(self._backup_dir))
        return self.needs_undo() and not (self.record["phase"] == CONVERTED and self.has_data() and has_snapshot)

    def replaced_data(self):
        # type: () -> bool
        return bool(self.record.get("discarded")) and not self.needs_undo()

    def refuse(self):
        # type: () -> None
        if self.has_data():
            self._refuse_two_histories()
            return
        space = disk_space(self.old, self.new)
        if not self.needs_undo() and space["needed"] > space["free"]:
            raise FleetError(
                "{needed} bytes must be copied, and {free} are free".format(**space), remedy="free some disk space"
            )
        self._refuse_foreign_data()

    def refuse_undo(self):
        # type: () -> None
        if not self.has_data():
            if self.needs_undo():
                self._refuse_foreign_data()
        elif not self._discards and self.record["phase"] == CONVERTED:
            self._refuse_two_histories()
            self._require_space_to_return()

    def _refuse_foreign_data(self):
        # type: () -> None
        """After an interruption, someone may have finished the upgrade by hand."""
        if self.record.get("phase") == CONVERTED:
            return
        problem = obstacle(self.old, self.new)
        if problem:
            raise FleetError(problem, remedy="move it away, or choose another directory for 2.x")

    def _refuse_two_histories(self):
        # type: () -> None
        if self.record["phase"] == CONVERTED and old_copy_was_written(self.record):
            raise FleetError(
                "1.x has written to {0} since the conversion, so the two versions differ".format(
                    path_text(self.old["data"])
                ),
                remedy="roll back with influxdb_rollback_data=snapshot, which keeps the data of 1.x and moves that of 2.x aside",
            )

    def _require_space_to_return(self):
        # type: () -> None
        """Without hard links, the files that 1.x lacks are copied."""
        if not placement.Mounts().can_link(self.new["data"], self.old["data"]):
            policies = [(os_path(old), os_path(new)) for old, new in self.names().items()]
            needed = RESERVE + sum(shards.missing_bytes(self.new, new, self.old, old) for old, new in policies)
            if needed > free_space(self.old["data"])["free"]:
                raise FleetError(
                    "The rollback needs {0} free bytes in {1}".format(needed, path_text(self.old["data"])),
                    remedy="free some",
                )

    def before_install(self):
        # type: () -> None
        if self.has_data():
            return
        self._remove_unfinished()
        self._save(BEGUN, changed=False, discarded=False, suffix="")
        owner = files.ownership(self.old["data"])
        shards.make_owned(os.path.dirname(self._work), owner)
        files.write_file(io.BytesIO(PLACEHOLDER), self.new["bolt"], (owner["uid"], owner["gid"], 0o600))

    def _remove_unfinished(self):
        # type: () -> None
        """Remove the shards that an interrupted conversion has placed. No server has opened them, because of the placeholder."""
        self._refuse_foreign_data()
        if self.record.get("phase") == CONVERTED:
            for part in ("data", "wal"):
                restore.remove_content(part, self.new[part])

    def before_stop(self):
        # type: () -> None
        if not self.has_data():
            self.before_install()
            self._metadata(self._meta_db())
            self._mirror(live=True)

    def _meta_db(self):
        # type: () -> bytes
        return meta_file.content_of(os.path.join(self.old["meta"], "meta.db"))

    def _metadata(self, meta_db):
        # type: (bytes) -> store.Store
        """The prepared result holds unless a client has changed a database, a policy or a user since."""
        skeleton = metastore.skeleton(meta_db)
        if not self._prepared or self._prepared[0] != skeleton:
            self._prepared = skeleton, upgrade_command.run_upgrade(self._params["program"], skeleton, self._params)
        return self._prepared[1]

    def _mirror(self, live):
        # type: (bool) -> None
        if not self._mirrors:
            files.remove_entry(self._work)  # of an interrupted attempt
            for part in ("wal", "data"):
                self._mirrors[part] = Mirror(self.old[part], os.path.join(self._work, part), omit=shards.is_derived)
        for part in ("wal", "data"):
            self._mirrors[part].sync(live)

    def perform(self, note):
        # type: (Callable[[str], None]) -> bool
        if self.record.get("phase") in UNDOING:
            self.undo(note)
        if self.has_data():
            return False
        self.before_install()
        queues.align(self.new, None, note)  # of an earlier 2.x
        meta_db, owner = self._meta_db(), files.ownership(self.old["data"])
        converted = self._metadata(meta_db)
        self._mirror(live=False)
        buckets = metastore.complete(converted, meta_db)
        self._save(CONVERTED, buckets=buckets, objects=sorted(converted.listed()), time=time.time())
        names = self.names()
        for database, policy, number in meta_file.shards_of(meta_file.parse_metastore(meta_db)):
            for part in ("data", "wal"):
                source = os.path.join(self._work, part, os_path(database), os_path(policy), str(number))
                if os.path.isdir(source):
                    target = os.path.join(self.new[part], names[os.path.join(database, policy)], str(number))
                    shards.make_owned(os.path.dirname(target), owner)
                    links.rename(source, target)
                    if part == "data":  # without an index directory, the server would index every key twice
                        reindex.empty_index(target, self.new["data"])
        files.remove_entry(self._work)
        files.sync_tree(os.path.realpath(os.path.dirname(self._work)))
        converted.write(os.path.join(self._backup_dir, losses.FIRST_BOLT), (os.geteuid(), os.getegid(), 0o600))
        guard.place(self.old["meta"])
        converted.write(self.new["bolt"], (owner["uid"], owner["gid"], 0o600))
        self._mirrors, self._prepared = {}, None
        return True

    def discard_preparations(self):
        # type: () -> None
        if self.needs_undo() and not self.has_data():
            self._remove_unfinished()
            self._save(BEGUN)
            for path in (self._work, self.new["bolt"]):
                files.remove_entry(path)
            self._end()

    def undo(self, note):
        # type: (Callable[[str], None]) -> bool
        if not self.has_data():
            self.discard_preparations()
            return False
        if self.record["phase"] == CONVERTED:
            self._note_losses(note)
        if self.record["phase"] == CONVERTED and self._discards:
            self._save(CARRIED, suffix=restore.free_suffix(self.new), discarded=True)
        elif self.record["phase"] in (CONVERTED, RETURNING):  # once begun, it must be finished
            self._save(RETURNING)
            self._save(CARRIED, suffix=restore.free_suffix(self.new), changed=self._carry_back(note))
        parts = snapshot.parts_of(self.new)[::-1]  # the bolt file must not be served without its data
        if self.record["phase"] == CARRIED:
            for part in parts:
                restore.move_content(part, self.new[part], self.aside()[part])
            self._save(MOVED)
        for part in parts:
            restore.remove_content(part, self.new[part])
        queues.align(self.new, None, note)
        self._end()
        left = "; later writes, deletes and metadata changes are only there" if self.record["discarded"] else ""
        note(
            "the files of 2.x were moved to {0}{1}".format(
                ", ".join(sorted(map(path_text, self.aside().values()))), left
            )
        )
        return True

    def _note_losses(self, note):
        # type: (Callable[[str], None]) -> None
        """An automatic rollback has no plan that names them."""
        try:
            found = losses.of_rollback(self.record, self.new, self._backup_dir, self._discards)
        except FleetError as error:
            note("the metadata changes under 2.x are unknown: " + problem_of(error))
            return
        for key, lead in (("lost", "not carried back: "), ("regain_access", "valid again as before the upgrade: ")):
            if found[key]:
                note(lead + name_list(found[key], 5))

    def aside(self):
        # type: () -> Dict[str, str]
        """Return the directory to which a rollback moves each part of 2.x."""
        return {part: path + self.record["suffix"] for part, path in self.new.items()}

    def _end(self):
        # type: () -> None
        engine = os.path.dirname(self._work)
        for path in (self.new["data"], self.new["wal"], os.path.join(engine, queues.PART), engine):
            if os.path.isdir(path) and not (
                list_dir(path) or os.path.islink(path) or os.path.realpath(path) in procfs.mounts()
            ):
                files.remove_entry(path)
        guard.remove(self.old["meta"])
        self._save(RETURNED)

    def _carry_back(self, note):
        # type: (Callable[[str], None]) -> bool
        """Return whether any shard has changed, also in an interrupted attempt."""
        newer, buckets, count = store.Store(self.new["bolt"], only=[store.METASTORE]), self.record["buckets"], 0
        is_verified = os.path.exists(os.path.join(self._backup_dir, snapshot.UPGRADE_VERDICT))
        uses_tsi1 = self._params["index_version"] == "tsi1"
        for bucket, policy in sorted(newer.policies().items()):
            if bucket not in buckets:  # created under 2.x
                continue
            database, policy_name = buckets[bucket]
            for number in [str(shard) for group in policy["shard_groups"] for shard in group["shards"]]:
                source = os.path.join(bucket, store.POLICY, number)
                target = os.path.join(database, policy_name, number)
                if shards.carry_back(self.new, source, self.old, target, is_verified, uses_tsi1):
                    count += 1
                    if count == 1:
                        self._save(RETURNING, changed=True)
        path, meta_db = os.path.join(self.old["meta"], "meta.db"), self._meta_db()
        merged = metastore.carried_back(meta_db, newer.meta_db(), buckets)
        if dict(metastore.portable_v1(merged)) != dict(metastore.portable_v1(meta_db)):
            owner = files.ownership(path)
            files.write_file(io.BytesIO(merged), path, (owner["uid"], owner["gid"], owner["mode"]))
        if count:
            aside = path_text(self.old["data"]) + ".dbfleet-aside"
            note(
                "the changes of {0} under 2.x were carried back; the replaced files are in {1}".format(
                    plural(count, "shard"), aside
                )
            )
        return bool(self.record["changed"])
