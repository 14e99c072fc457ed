# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives InfluxDB 2 the data of a stopped 1.x during a swap, and returns it in a rollback.

A conversion only reads the shards and the meta.db of 1.x. TSM files are linked, or copied while 1.x still serves. Until
every shard is in place, a placeholder instead of the bolt file keeps 2.x from starting; afterwards a guard keeps 1.x
from starting. A rollback moves the files of 2.x aside, and first carries its shards back unless it discards them.
Every step can be repeated after a kill. That 1.x has run since the conversion is seen only from modification times.

BACKUP_DIR/conversion.json records:

    phase      see the constants below
    old, new   the parts of each version: the paths of its data, its WAL and its metadata
    buckets    the database and policy of each bucket, by its id
    objects    the names of the objects that 2.x began with
    time       when 1.x was last stopped
    suffix     what a rollback appends to the parts of 2.x
    mounts     the mount points that hold those parts when the rollback begins
    changed    whether the rollback carried shards back
    discarded  whether it left the directories of 1.x as they were
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._host import files, links, procfs
from ..._host.change_record import CONVERSION, old_copy_was_written
from ..._host.mounts import Mounts
from ..._host.paths import free_space, list_dir, matches, os_path, path_text
from ..._host.store import read_json, write_json
from ..._swap.data import DataChange
from ..._swap.places import free_suffix, require_mounted
from ..._text import plural
from ..formats import meta_file
from ..snapshot import parts, placement, snapshot
from ..snapshot.mirror import RESERVE, Mirror
from ..storage import reindex
from ..v2 import metastore, queues, store
from . import guard, losses, metadata_conversion, shards, upgrade_command

RECORD = CONVERSION
FORMAT = 1
PLACEHOLDER = (
    b"The data of InfluxDB 1.x is not converted yet. This file keeps 2.x from starting empty. Run the upgrade again.\n"
)

# The phases, in order
BEGUN = "begun"
CONVERTED = "converted"
"""Recorded before the shards are placed. The conversion is complete once the bolt file is no placeholder."""
RETURNING = "returning"
"""A rollback is carrying shards back to 1.x."""
CARRIED = "carried"
"""1.x has all that it will get. The files of 2.x are being moved aside."""
MOVED = "moved"
"""The files of 2.x are aside. What is left of them in their old place is being removed."""
RETURNED = "returned"
UNDOING = (RETURNING, CARRIED, MOVED)


def read_record(backup_dir):
    # type: (str) -> dict[str, t.Any]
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
    """Return whether a bolt file is the placeholder, judging by its size."""
    return os.path.isfile(path) and os.path.getsize(path) == len(PLACEHOLDER)


def obstacle(old, new):
    # type: (dict[str, str], dict[str, str]) -> str
    """Return why the parts of 2.x cannot receive the data, or "" if they can."""
    bolt_path = new["bolt"]
    for old_dir in (old["data"], old["wal"]):
        if os.path.realpath(bolt_path).startswith(os.path.realpath(old_dir) + os.sep):
            return "{0} is inside {1}".format(path_text(os.path.dirname(bolt_path)), path_text(old_dir))

    if os.path.exists(bolt_path) and not is_placeholder(bolt_path):
        # A server that was never set up has no organization. What it has left is no obstacle.
        if store.Store(bolt_path, only=[store.ORGANIZATIONS]).root.get(store.ORGANIZATIONS):
            return "{0} belongs to another installation of InfluxDB 2".format(path_text(bolt_path))

    for new_dir in (new["data"], new["wal"]):
        if matches(new_dir, os.path.join("*", "*", "*", "*")):  # BUCKET/POLICY/SHARD/FILE
            return "{0} already holds shards".format(path_text(new_dir))
        # The shards are prepared in the engine's directory, and renamed from there.
        engine_dir = os.path.dirname(new_dir)
        if not Mounts().same(engine_dir, new_dir):
            return "{0} is on another mount than {1}".format(path_text(new_dir), path_text(engine_dir))
    return ""


def disk_space(old, new):
    # type: (dict[str, str], dict[str, str]) -> dict[str, t.Any]
    """Return whether TSM files can be linked, the bytes needed for the copies and a reserve, and the free bytes."""
    can_link = Mounts().can_link(old["data"], new["data"])
    needed = RESERVE
    for part in ("data", "wal"):
        for _directory, immutable_bytes, other_bytes in placement.usage(old[part]):
            needed += other_bytes
            if not can_link:
                needed += immutable_bytes
    return {"links": can_link, "needed": needed, "free": free_space(new["data"])["free"]}


def refuse_return(old, new, record, discards):
    # type: (dict[str, str], dict[str, str], dict[str, t.Any], bool) -> None
    """Raise FleetError unless the files of 2.x can be moved aside, and 1.x has room for those that it gets."""
    needs = []
    for place in parts.places(new).values():
        place.require_movable()
        needs.append((os.path.dirname(place.base), sum(parts.bytes_to_copy(place).values())))
    if not discards:
        mounts = Mounts()
        for old_name, new_name in _policy_names(record).items():
            old_policy = os_path(old_name)
            new_policy = os_path(new_name)
            target = os.path.join(old["data"], old_policy)
            if not mounts.can_link(os.path.join(new["data"], new_policy), target):
                needs.append((target, shards.missing_bytes(new, new_policy, old, old_policy)))

    for path, size in needs:
        disk = free_space(path)
        needed = RESERVE + sum(other for where, other in needs if free_space(where)["device"] == disk["device"])
        if size and needed > disk["free"]:
            problem = "The rollback needs {0} free bytes in {1}".format(needed, path_text(path))
            raise FleetError(problem, remedy="free some")


def _policy_names(record):
    # type: (dict[str, t.Any]) -> dict[str, str]
    return {
        os.path.join(database, policy): os.path.join(bucket_id, store.POLICY)
        for bucket_id, (database, policy) in record["buckets"].items()
    }


class Conversion(DataChange):
    """The conversion of one server, and its rollback.

    new: the parts of 2.x. params: OPTIONS and token. discards: a rollback leaves the directories of 1.x as they are.
    """

    step = "conversion"
    renames_package = True

    def __init__(self, new, params, backup_dir, discards=False):
        # type: (dict[str, str], dict[str, t.Any], str, bool) -> None
        self.old = snapshot.directories(params)
        self.new = new
        self._params = params
        self._backup_dir = backup_dir
        self._discards = discards
        self._engine_dir = os.path.dirname(new["data"])
        self._work_dir = os.path.join(self._engine_dir, "dbfleet-converting")
        self._mirrors = {}  # type: dict[str, Mirror]
        # The last input and output of influxd upgrade
        self._skeleton = None  # type: t.Optional[bytes]
        self._upgraded = None  # type: t.Optional[store.Store]

    # State

    @property
    def record(self):
        # type: () -> dict[str, t.Any]
        """The content of conversion.json, which is read again each time."""
        return read_record(self._backup_dir)

    def _save(self, phase, **facts):
        # type: (str, t.Any) -> None
        """Record a phase and these facts durably. Other facts stay."""
        record = dict(self.record, format=FORMAT, phase=phase)
        record["old"] = {part: path_text(path) for part, path in self.old.items()}
        record["new"] = {part: path_text(path) for part, path in queues.with_queues(self.new).items()}
        record.update(facts)
        write_json(os.path.join(self._backup_dir, RECORD), record, durable=True)

    def has_data(self):
        # type: () -> bool
        """Return whether the parts of 2.x hold the data, and perhaps writes that 1.x lacks."""
        phase = self.record.get("phase")
        if phase == CONVERTED:
            return not is_placeholder(self.new["bolt"])
        return phase in UNDOING

    def names(self):
        # type: () -> dict[str, str]
        """Return the directory BUCKET/autogen of 2.x for each directory DATABASE/POLICY of 1.x."""
        return _policy_names(self.record)

    def aside(self):
        # type: () -> dict[str, str]
        """Return the directory to which a rollback moves each part of 2.x."""
        return {part: path + self.record["suffix"] for part, path in self.new.items()}

    def needs_undo(self):
        # type: () -> bool
        return self.record.get("phase", RETURNED) != RETURNED

    def is_unfinished(self):
        # type: () -> bool
        """Return whether a conversion or its rollback has begun and not ended. A conversion ends with its snapshot."""
        # A reboot can start 2.x before the snapshot that verifies the conversion.
        has_snapshot = any(taken.is_for(self.new) for taken in snapshot.finished(self._backup_dir))
        if not self.needs_undo():
            return False
        is_finished = self.record["phase"] == CONVERTED and self.has_data() and has_snapshot
        return not is_finished

    def replaced_data(self):
        # type: () -> bool
        return bool(self.record.get("discarded")) and not self.needs_undo()

    # Preconditions

    def refuse(self):
        # type: () -> None
        if self.has_data():
            self._require_disks()
            self._refuse_diverged_data()
            return
        space = disk_space(self.old, self.new)
        has_begun = self.needs_undo()
        if not has_begun and space["needed"] > space["free"]:
            problem = "{needed:,} bytes must be copied, and {free:,} are free".format(**space)
            raise FleetError(problem, remedy="free some disk space")
        self._refuse_foreign_data()

    def refuse_undo(self):
        # type: () -> None
        if not self.has_data():
            if self.needs_undo():
                self._refuse_foreign_data()
            return
        self._require_disks()
        if self.record["phase"] != CONVERTED:
            return
        if not self._discards:
            self._refuse_diverged_data()
        refuse_return(self.old, self.new, self.record, self._discards)

    def _require_disks(self):
        # type: () -> None
        if self.record["phase"] in UNDOING:
            require_mounted(self.record.get("mounts", ()))

    def _refuse_foreign_data(self):
        # type: () -> None
        """Fail if the parts of 2.x hold other data. After an interruption, someone may have upgraded by hand."""
        if self.record.get("phase") == CONVERTED:  # any shards there are those of this conversion
            return
        problem = obstacle(self.old, self.new)
        if problem:
            raise FleetError(problem, remedy="move it away, or choose another directory for 2.x")

    def _refuse_diverged_data(self):
        # type: () -> None
        """Fail if 1.x has written to its files since the conversion."""
        if self.record["phase"] == CONVERTED and old_copy_was_written(self.record):
            data_dir = path_text(self.old["data"])
            raise FleetError(
                "1.x has written to {0} since the conversion, so the two versions differ".format(data_dir),
                remedy="roll back with influxdb_rollback_data=snapshot, which keeps the data of 1.x and moves that of"
                " 2.x aside",
            )

    # Conversion

    def before_install(self):
        # type: () -> None
        """Begin the record, and put the placeholder where 2.x expects its bolt file."""
        if self.has_data():
            return
        self._remove_unfinished()
        self._save(BEGUN, changed=False, discarded=False, suffix="")
        owner = files.ownership(self.old["data"])
        shards.make_owned(self._engine_dir, owner)
        files.write_file(io.BytesIO(PLACEHOLDER), self.new["bolt"], (owner["uid"], owner["gid"], 0o600))

    def _remove_unfinished(self):
        # type: () -> None
        """Remove the shards that an interrupted conversion has placed. The placeholder has kept servers from them."""
        self._refuse_foreign_data()
        if self.record.get("phase") == CONVERTED:
            places = parts.places(self.new)
            for path in places["data"].content() + places["wal"].content():
                files.remove_entry(path)

    def before_stop(self):
        # type: () -> None
        if self.has_data():
            return
        self.before_install()
        self._upgraded_metadata(self._old_meta_db())
        self._mirror(live=True)

    def _old_meta_db(self):
        # type: () -> bytes
        return meta_file.content_of(os.path.join(self.old["meta"], "meta.db"))

    def _upgraded_metadata(self, meta_db):
        # type: (bytes) -> store.Store
        """Return what influxd upgrade makes of the skeleton of a meta.db."""
        skeleton = metadata_conversion.skeleton(meta_db)
        # The last result holds unless a client has changed a database, a policy or a user since.
        if self._upgraded is None or skeleton != self._skeleton:
            self._upgraded = upgrade_command.run_upgrade(self._params["program"], skeleton, self._params)
            self._skeleton = skeleton
        return self._upgraded

    def _mirror(self, live):
        # type: (bool) -> None
        """Bring the copy of the shards in the work directory up to date. live: 1.x is still running."""
        if not self._mirrors:
            files.remove_entry(self._work_dir)  # of an interrupted attempt
            for part in ("wal", "data"):
                self._mirrors[part] = Mirror(self.old[part], os.path.join(self._work_dir, part), omit=shards.is_derived)
        for part in ("wal", "data"):
            self._mirrors[part].sync(live)

    def perform(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Convert the data of the stopped 1.x, after finishing an interrupted rollback. False if 2.x has it already."""
        if self.record.get("phase") in UNDOING:
            self.undo(note)
        if self.has_data():
            return False
        self.before_install()
        queues.align(self.new, None, note)  # of an earlier 2.x

        meta_db = self._old_meta_db()
        owner = files.ownership(self.old["data"])
        converted = self._upgraded_metadata(meta_db)
        self._mirror(live=False)
        buckets = metadata_conversion.complete(converted, meta_db)

        self._save(CONVERTED, buckets=buckets, objects=sorted(converted.listed()), time=time.time())
        self._place_shards(meta_db, owner)
        files.remove_entry(self._work_dir)
        files.sync_tree(os.path.realpath(self._engine_dir))

        converted.write(os.path.join(self._backup_dir, losses.FIRST_BOLT), (os.geteuid(), os.getegid(), 0o600))
        guard.place(self.old["meta"])
        # This replaces the placeholder. From here on, 2.x can start.
        converted.write(self.new["bolt"], (owner["uid"], owner["gid"], 0o600))

        self._mirrors = {}
        self._skeleton = None
        self._upgraded = None
        return True

    def _place_shards(self, meta_db, owner):
        # type: (bytes, dict[str, t.Any]) -> None
        """Move each shard that a meta.db lists as not deleted from the work directory to its bucket's directory."""
        new_policies = self.names()
        for database, policy, shard_id in meta_file.shards_of(meta_file.parse_metastore(meta_db)):
            for part in ("data", "wal"):
                source = os.path.join(self._work_dir, part, os_path(database), os_path(policy), str(shard_id))
                if not os.path.isdir(source):
                    continue
                target = os.path.join(self.new[part], new_policies[os.path.join(database, policy)], str(shard_id))
                shards.make_owned(os.path.dirname(target), owner)
                links.rename(source, target)
                if part == "data":  # without an index directory, the server would index every key twice
                    reindex.empty_index(target, self.new["data"])

    # Rollback

    def discard_preparations(self):
        # type: () -> None
        """Remove what an incomplete conversion has made."""
        if not self.needs_undo() or self.has_data():
            return
        self._remove_unfinished()
        # Without the placeholder, the phase CONVERTED would pass for a complete conversion.
        self._save(BEGUN)
        files.remove_entry(self._work_dir)
        files.remove_entry(self.new["bolt"])
        self._finish_rollback()

    def undo(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Return the server to 1.x, continuing from the recorded phase. False if 2.x has never had the data."""
        if not self.has_data():
            self.discard_preparations()
            return False

        phase = self.record["phase"]
        if phase == CONVERTED:
            self._note_losses(note)
        if phase == CONVERTED and self._discards:
            self._save(CARRIED, suffix=free_suffix(self.new.values()), discarded=True, mounts=parts.disks(self.new))
        elif phase in (CONVERTED, RETURNING):  # once begun, carrying back must be finished
            self._save(RETURNING, mounts=parts.disks(self.new))
            suffix = free_suffix(self.new.values())
            has_changed = self._carry_back(note)
            self._save(CARRIED, suffix=suffix, changed=has_changed)

        self._move_2x_aside()
        queues.align(self.new, None, note)
        self._finish_rollback()

        warning = "; later writes, deletes and metadata changes are only there" if self.record["discarded"] else ""
        directories = parts.aside(self.new, self.record["suffix"])
        note("the files of 2.x were moved to {0}{1}".format(", ".join(directories), warning))
        return True

    def _note_losses(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Report the metadata changes that the rollback undoes. An automatic rollback has no plan that names them."""
        try:
            undone = losses.of_rollback(self.record, self.new, self._backup_dir, self._discards)
        except FleetError as error:
            note("the metadata changes under 2.x are unknown: " + problem_of(error))
            return
        if undone["lost"]:
            note("not carried back: " + name_list(undone["lost"], 5))
        if undone["regain_access"]:
            note("valid again as before the upgrade: " + name_list(undone["regain_access"], 5))

    def _carry_back(self, note):
        # type: (t.Callable[[str], None]) -> bool
        """Give 1.x the shards of 2.x. Return whether any shard has changed, also in an interrupted attempt."""
        metadata = store.Store(self.new["bolt"], only=[store.METASTORE])
        changed_count = self._carry_back_shards(metadata)
        self._carry_back_shard_groups(metadata)
        if changed_count:
            message = "the changes of {0} under 2.x were carried back; the replaced files are in {1}"
            note(message.format(plural(changed_count, "shard"), path_text(self.old["data"]) + ".dbfleet-aside"))
        return bool(self.record["changed"])

    def _carry_back_shards(self, metadata):
        # type: (store.Store) -> int
        """Carry back the files of the converted buckets, and return how many shards have changed."""
        buckets = self.record["buckets"]
        is_verified = os.path.exists(os.path.join(self._backup_dir, snapshot.UPGRADE_VERDICT))
        uses_tsi1 = self._params["index_version"] == "tsi1"
        changed_count = 0
        for bucket_id, policy in sorted(metadata.policies().items()):
            if bucket_id not in buckets:  # created under 2.x
                continue
            database, policy_name = buckets[bucket_id]
            for group in policy["shard_groups"]:
                for shard_id in group["shards"]:
                    source = os.path.join(bucket_id, store.POLICY, str(shard_id))
                    target = os.path.join(database, policy_name, str(shard_id))
                    if not shards.carry_back(self.new, source, self.old, target, is_verified, uses_tsi1):
                        continue
                    if changed_count == 0:  # after an interruption, this shard would show no difference
                        self._save(RETURNING, changed=True)
                    changed_count += 1
        return changed_count

    def _carry_back_shard_groups(self, metadata):
        # type: (store.Store) -> None
        """Give the meta.db of 1.x the durations and shard groups of 2.x. If they are the same, it is not written."""
        path = os.path.join(self.old["meta"], "meta.db")
        meta_db = self._old_meta_db()
        merged = metadata_conversion.carried_back(meta_db, metadata.meta_db(), self.record["buckets"])
        if dict(metastore.portable_v1(merged)) != dict(metastore.portable_v1(meta_db)):
            owner = files.ownership(path)
            files.write_file(io.BytesIO(merged), path, (owner["uid"], owner["gid"], owner["mode"]))

    def _move_2x_aside(self):
        # type: () -> None
        suffix = self.record["suffix"]
        places = parts.places(self.new)
        # The bolt file goes before the data, because it must not be served without that.
        ordered = [places[part] for part in reversed(snapshot.parts_of(self.new))]
        if self.record["phase"] == CARRIED:
            for place in ordered:
                place.set_aside(suffix)
            self._save(MOVED)
        for place in ordered:
            place.vacate(suffix)

    def _finish_rollback(self):
        # type: () -> None
        """Remove the empty directories of 2.x, and let 1.x start again."""
        queues_dir = os.path.join(self._engine_dir, queues.PART)
        for path in (self.new["data"], self.new["wal"], queues_dir, self._engine_dir):
            if _is_removable(path):
                files.remove_entry(path)
        guard.remove(self.old["meta"])
        self._save(RETURNED)


def _is_removable(path):
    # type: (str) -> bool
    """Return whether a path is an empty directory, and neither a link nor a mount point."""
    if not os.path.isdir(path) or list_dir(path):
        return False
    return not os.path.islink(path) and os.path.realpath(path) not in procfs.mounts()
