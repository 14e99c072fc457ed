# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores a backup in place of a meta.db, which is live, damaged or lost, while the server is stopped.

influxd restores into a scratch directory. The verified file then replaces meta.db in one rename, with its owner, so a
failure or a kill leaves the old metastore or the new one. The old directory is copied first.

No shard is moved or deleted. Instead, the new metastore continues after the highest id in use. With the backup's own
counter, the server would write a new shard's points into the files of a dropped one.

A finished restore stays finished while the server keeps that metastore, so a repeated call drops no later user or shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import stat

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError, name_list
from ..._host import files, links
from ..._host.paths import os_path, path_text
from ..._host.store import make_dir, read_json, write_json
from ..api.metadata import INTERNAL
from ..formats.meta_file import content_of, load, parse_metastore, shards_of, with_highest_ids
from .backup import META_DB, RAFT
from .completeness import shard_name, shard_paths
from .effects import Disk, Effects, colliding, is_blank, is_foreign, misplaced
from .influxd_restore import owner_of, run_restore, staged, verify_restore
from .original import KEEP_SUFFIX, OriginalCopy, refuse_nested
from .process import refuse_running
from .source import Source  # noqa: F401 (read by type comments)

Shard = t.Tuple[str, str, int]

NEW_FILE_MODE = 0o644
"""As the server creates meta.db."""
HIDDEN_FILE = "hidden.json"
"""Beside the copies: the shards that the last replacement left hidden, for a time when the metastore is lost."""
FINISHED_FILE = "finished.json"
"""Beside the copies: the backup of the last restore, and the index of the metastore that it made."""
SET_DATA_DIR = "check meta_dir, and set data_dir to the server's data directory. It must exist, but may be empty"
NOTES = "see the notes in ansible-doc dbfleet.upgrade.influxdb_metastore_restore"
KEEP_POINTS = (
    "To keep the points, copy these files first, and afterwards use influx_inspect export and influx -import: " + NOTES
)


def drop_shards_setting(shard_ids):
    # type: (list[int]) -> str
    """Return the option for a remedy. Ansible would split a list with spaces that is pasted after -e."""
    return "drop_shards: [{0}]".format(",".join(str(shard_id) for shard_id in shard_ids))


class Replacement(object):
    """One replacement. current is the bare metastore in use, or None if that is lost or damaged."""

    def __init__(self, params, source, now):
        # type: (dict[str, t.Any], Source, float) -> None
        self.params = params
        self.source = source
        self.meta = links.resolve(os_path(params["meta_dir"]))
        self.meta_db = os.path.join(self.meta, META_DB)
        self.found = self._read()
        self.is_damaged = False
        self.current = None  # type: t.Optional[bytes]
        if self.found:  # an empty file holds nothing to lose
            self._classify(self.found)
        self.on_disk = shard_paths([os_path(params["data_dir"]), os_path(params["wal_dir"])])
        self.keep = links.resolve(os_path(params["keep"] or self.meta + KEEP_SUFFIX))
        self.finished_path = os.path.join(self.keep, FINISHED_FILE)
        self.disk = Disk(set(self.on_disk), params["is_data_dir_guessed"], self._hidden_earlier())
        self.effects = Effects(self.current, source.message, self.disk, now)
        self.misplaced = {}  # type: dict[Shard, Shard]
        if self.found and not self.is_damaged:
            self.misplaced = misplaced(shards_of(parse_metastore(self.found), deleted=True), self.disk.shards)
        self.owner = owner_of(params, self.meta if self.found is None else self.meta_db)

    def _read(self):
        # type: () -> t.Optional[bytes]
        return content_of(self.meta_db) if os.path.exists(self.meta_db) else None

    def _classify(self, found):
        # type: (bytes) -> None
        try:
            metastore = parse_metastore(found)
        except FleetError:
            self.is_damaged = True
            return
        # A server that starts without its metastore creates a blank one, with a new id.
        if not is_blank(metastore) or not is_foreign(found, self.source.message):
            self.current = found

    def _hidden_earlier(self):
        # type: () -> set[Shard]
        record = read_json(os.path.join(self.keep, HIDDEN_FILE))
        if record.get("cluster_id") != self.source.metastore["cluster_id"]:
            return set()
        return {(to_native(database), to_native(policy), shard_id) for database, policy, shard_id in record["shards"]}

    def _record_hidden(self):
        # type: () -> None
        hidden = self.disk.shards - shards_of(self.source.metastore)
        record = {"cluster_id": self.source.metastore["cluster_id"], "shards": sorted(hidden)}
        write_json(os.path.join(self.keep, HIDDEN_FILE), record, durable=True)

    def is_needed(self):
        # type: () -> bool
        return self.current is None or not self.effects.are_none()

    def is_finished(self):
        # type: () -> bool
        """Return whether the last restore was of this backup, and the current metastore descends from it."""
        record = read_json(self.finished_path)
        if record.get("backup") != self.source.sha256 or not self.current:
            return False
        current = parse_metastore(self.current)
        if is_blank(current) or is_foreign(self.current, self.source.message):  # it is gone again
            return False
        return bool(current["index"] >= record["index"])

    def record_finished(self):
        # type: () -> None
        """Record that meta.db has just been restored from this backup."""
        make_dir(self.keep)
        record = {"backup": self.source.sha256, "index": load(self.meta_db)["index"]}
        write_json(self.finished_path, record, durable=True)

    def dropped(self):
        # type: () -> dict[str, t.Any]
        """Return the module's result of that name."""
        shards = []
        for database, policy, shard_id in self.effects.hidden + self.effects.expiring:
            shards.append({"database": database, "policy": policy, "id": shard_id})
        return {"users": self.effects.dropped_users(), "shards": shards}

    def warnings(self):
        # type: () -> list[str]
        """Return the losses, the points that do not return, and the harm of a start without the metastore."""
        return self._losses() + self._mixed_points() + self._missing_points()

    def _missing_points(self):
        # type: () -> list[str]
        names = [shard_name(shard) for shard in self.effects.returning_empty]
        if not names:
            return []
        message = (
            "{0} has no files for {1}. The backup of a metastore has no points, so the restore returns none of theirs"
        )
        return [message.format(path_text(self.params["data_dir"]), name_list(names))]

    def _mixed_points(self):
        # type: () -> list[str]
        """Say where a server that reused ids has put its points."""
        places = []
        for shard, holder in sorted(self.misplaced.items()):
            if shard[0] != INTERNAL or holder[0] != INTERNAL:
                places.append("those for {0} are in {1}".format(shard_name(shard), path_text(self.on_disk[holder][0])))
        if not places:
            return []
        message = (
            "The server reused shard ids, so any new points went into other shards' files: {0}. After the restore they belong"
            " to that directory's database, and expire with its shard. To separate them, {1}"
        )
        return [message.format(name_list(places, len(places)), NOTES)]

    def _losses(self):
        # type: () -> list[str]
        """Return a sentence for each kind of loss."""
        losses = []
        objects = self.effects.dropped_objects()
        if objects:
            losses.append("The restore drops {0}".format(name_list(objects)))
        hidden = [shard_name(shard) for shard in self.effects.hidden if shard not in self.misplaced]
        if hidden:
            losses.append("The restore hides the points in {0}; the files stay on disk".format(name_list(hidden)))
        mixed = [shard_name(shard) for shard in self.effects.hidden if shard in self.misplaced]
        if mixed:
            losses.append("The restore drops {0}".format(name_list(mixed)))
        if self.effects.expiring:
            names = name_list([shard_name(shard) for shard in self.effects.expiring])
            losses.append("The backup's retention policies make the server delete {0}".format(names))
        return losses

    def refuse(self):
        # type: () -> None
        """Raise FleetError unless the options allow all effects."""
        refuse_nested(self.meta, self.keep)
        self._refuse_unknown_data_dir()
        problems = []
        settings = []
        doubt = self._doubt()
        if doubt and not self.params["force"]:
            problems.append(doubt)
            settings.append("force: true")
        shard_ids = sorted(shard["id"] for shard in self.dropped()["shards"])
        if not set(shard_ids) <= set(self.params["drop_shards"]):
            settings.append(drop_shards_setting(shard_ids))
        if settings:
            losses = self._losses()
            if not losses and not self.is_damaged:
                losses.append("The restore drops no shard and no user")
            ids_on_disk = {shard_id for _database, _policy, shard_id in self.on_disk}
            if self.disk.is_guessed and not ids_on_disk.issuperset(shard_ids):
                doubt = "Some of these have no files in {0}. To leave out empty shards, set data_dir"
                losses.append(doubt.format(path_text(self.params["data_dir"])))
            remedy = "to restore this backup, set {0}. Preview that with --check --diff".format(" and ".join(settings))
            if self.effects.hidden:
                remedy += ". " + KEEP_POINTS
            raise FleetError(
                ". ".join(problems + losses + self._mixed_points()),
                remedy=remedy,
                reason="needs-force" if problems else "drops-shards",
                dropped=self.dropped(),
            )
        self._refuse_collisions()

    def _doubt(self):
        # type: () -> str
        """Return why the restore needs the option force, or ""."""
        meta_db = path_text(self.meta_db)
        if self.is_damaged:
            return "{0} is damaged, so its users are unknown".format(meta_db)
        if self.current and is_foreign(self.current, self.source.message):
            return "{0} is a live metastore, and the backup is of another one".format(meta_db)
        if self.current:
            return "{0} is a live metastore, and differs from the backup".format(meta_db)
        return ""

    def _refuse_unknown_data_dir(self):
        # type: () -> None
        """Without the server's own metastore, only the data directory shows the newer shards and the ids in use."""
        if self.effects.finds_files or (self.current and not is_foreign(self.current, self.source.message)):
            return
        data_dir = self.params["data_dir"]
        if self.disk.is_guessed or not os.path.isdir(os_path(data_dir)):
            raise FleetError(
                "None of the backup's shards is in {0}".format(path_text(data_dir)),
                remedy=SET_DATA_DIR,
            )

    def _refuse_collisions(self):
        # type: () -> None
        paths = []
        for shard in colliding(self.disk.shards, self.source.metastore):
            paths += [path_text(path) for path in self.on_disk[shard]]
        if paths:
            raise FleetError(
                "The backup gives the ids of these shards to others, which mixes up databases: " + name_list(paths),
                "a backup of this server",
                "correct backup, or move these directories out of the data and WAL directories",
            )

    def original(self):
        # type: () -> OriginalCopy
        """Return the place for a copy of the current directory. Earlier copies stay."""
        number = 1
        while True:
            original = OriginalCopy(os.path.join(self.keep, "replaced-{0}".format(number)))
            if not original.is_other(self.meta):
                return original
            number += 1

    def perform(self, run_command, proc):
        # type: (t.Callable[..., t.Any], str) -> None
        message = self._with_unused_ids()
        with staged(message) as directory:
            scratch = os.path.join(directory, "restored")
            run_restore(self.params, run_command, directory, scratch)
            verify_restore(scratch, message)
            restored = content_of(os.path.join(scratch, META_DB))

        self.original().take(self.meta)
        # A watchdog may have started the server meanwhile.
        refuse_running(self.meta, os.path.join(self.meta, RAFT), proc)
        if self._read() != self.found:
            raise FleetError("{0} changed during the restore".format(path_text(self.meta_db)), remedy="run again")

        self._record_hidden()
        mode = NEW_FILE_MODE if self.found is None else stat.S_IMODE(os.stat(self.meta_db).st_mode)
        uid, gid = self.owner
        if self.params["owner"] or self.params["group"]:
            links.chown_tree(self.meta, uid, gid)
        files.write_file(io.BytesIO(restored), self.meta_db, (uid, gid, mode))
        files.sync_path(self.meta)
        self.record_finished()

    def _with_unused_ids(self):
        # type: () -> bytes
        """Return the backup's metastore, whose next ids neither the current one nor a shard on disk has."""
        metastores = [self.source.metastore]
        if self.current:
            metastores.append(parse_metastore(self.current))
        group_ids = [metastore["max_shard_group_id"] for metastore in metastores]
        shard_ids = [metastore["max_shard_id"] for metastore in metastores]
        shard_ids += [shard_id for _database, _policy, shard_id in self.on_disk]
        return with_highest_ids(self.source.message, max(group_ids), max(shard_ids))
