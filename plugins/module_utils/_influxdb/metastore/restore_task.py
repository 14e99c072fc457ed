# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module influxdb_metastore_restore: chooses between the migration of raft.db and the replacement of meta.db.

A playbook may run again after either. It then changes nothing and does not fail, whatever the server has added since.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._host.files import digest_of
from ..._host.paths import os_path, path_text
from ..api.metadata import INTERNAL
from ..formats.meta_file import counts, shards_of
from .backup import META_DB, RAFT, refuse_other_host
from .completeness import shard_name, shard_paths, shards_on_disk, unknown_on_disk
from .process import refuse_running
from .replacement import SET_DATA_DIR, Replacement, drop_shards_setting
from .restore import Restore, refuse_cluster
from .source import Source, find_source  # noqa: F401 (read by type comments)

PENDING = ("no-backup", "metastore-stale")
"""The refusals that the earlier tasks of a playbook remove, but not in check mode."""
MIGRATION_DIFF = {"before": {"metastore": RAFT}, "after": {"metastore": META_DB}}
ALREADY_MIGRATED = (
    "Nothing was restored, because this server's metastore is already migrated and may be newer than the backup. "
    "To replace it, set force: true"
)
ALREADY_RESTORED = (
    "Nothing was restored, because this backup was restored before and the metastore has changed since. "
    "To restore it again, remove {0}"
)


def restore(params, run_command, clock, check_mode=False, proc="/proc"):
    # type: (dict[str, t.Any], t.Callable[..., t.Any], t.Callable[[], float], bool, str) -> dict[str, t.Any]
    """Return the module's result. On a FleetError, the meta directory is unchanged."""
    started = clock()
    refuse_other_host(os_path(params["meta_dir"]))
    source = find_source(params["backup"] or "", params["sha256"])
    task = _Task(_with_directories(params, source), run_command, clock, check_mode, proc)
    try:
        if source:
            task.restore(source)
        else:
            task.without_backup()
    except EnvironmentError as error:
        raise FleetError("The restore failed: {0}".format(error), remedy="run as root, and check the free disk space")
    return dict(task.result, seconds=round(clock() - started, 3))


def _with_directories(params, source):
    # type: (dict[str, t.Any], t.Optional[Source]) -> dict[str, t.Any]
    """Complete data_dir and wal_dir: as recorded with a backup of this meta directory, or else beside that."""
    meta_dir = os.path.normpath(params["meta_dir"])
    recorded = {}  # type: dict[str, str]
    if source and source.record.get("meta_dir") == meta_dir:
        recorded = source.record
    completed = dict(params, is_data_dir_guessed=not params["data_dir"] and not recorded)
    for name in ("data", "wal"):
        option = name + "_dir"
        completed[option] = params[option] or recorded.get(option) or os.path.join(os.path.dirname(meta_dir), name)
    return completed


class _Task(object):
    """One call of the module, which fills in result."""

    def __init__(self, params, run_command, clock, check_mode, proc):
        # type: (dict[str, t.Any], t.Callable[..., t.Any], t.Callable[[], float], bool, str) -> None
        self.params = params
        self.run_command = run_command
        self.clock = clock
        self.check_mode = check_mode
        self.proc = proc
        self.meta = os_path(params["meta_dir"])
        self.raft = os.path.join(self.meta, RAFT)
        self.meta_db = os.path.join(self.meta, META_DB)
        self.shard_dirs = [os_path(params["data_dir"]), os_path(params["wal_dir"])]
        self.result = {
            "changed": False,
            "path": path_text(os.path.realpath(self.meta_db)),
            "sha256": None,
            "kept": None,
            "counts": None,
            "restored_at": None,
            "dropped": {"users": [], "shards": []},
            "warnings": [],
        }  # type: dict[str, t.Any]

    def without_backup(self):
        # type: () -> None
        problem = "{0} holds no backup of the metastore".format(path_text(self.params["backup"] or "The option backup"))
        error = FleetError(
            problem,
            "a directory on this host that influxdb_metastore_backup or influxd backup wrote",
            "correct backup, or take one while the server runs",
            reason="no-backup",
        )
        if not os.path.exists(self.raft):
            raise error
        self._refuse_bolt_shards()
        self._raise_unless_pending(error)
        self.result.update(changed=True, diff=MIGRATION_DIFF)

    def restore(self, source):
        # type: (Source) -> None
        self.result["counts"] = counts(source.metastore)
        migration = Restore(self.params, source, self.run_command, self.clock)
        if os.path.exists(self.raft) or (source.is_of_raft() and migration.is_interrupted()):
            self._migrate(migration)
        elif self.params["force"]:
            self._replace(source)
        elif migration.is_restored():
            self.result.update(migration.result())
        elif source.is_of_raft() and migration.has_reached(source.metastore["index"]):
            self.result["warnings"].append(ALREADY_MIGRATED)
        else:
            self._replace(source)

    def _migrate(self, migration):
        # type: (Restore) -> None
        source = migration.source
        if not source.is_of_raft():
            raise FleetError(
                "{0} is a backup of 0.12 or later, but this server has a raft.db".format(path_text(source.path)),
                "a backup that was taken while 0.10 or 0.11 served",
                "correct backup or meta_dir",
            )
        refuse_cluster(source.metastore)
        self._refuse_bolt_shards()
        is_stale = False
        try:
            migration.refuse(self.proc)
        except FleetError as error:
            self._raise_unless_pending(error)
            is_stale = error.facts["reason"] == "metastore-stale"
        if not is_stale:  # the next backup may have the newer shards
            self._check_data_dir(source)
            self._refuse_unknown_shards(source)
        if not self.check_mode:
            migration.perform()
            if self.params["force"]:  # the same call would next replace meta.db
                Replacement(self.params, source, self.clock()).record_finished()
        diff = dict(MIGRATION_DIFF, after=dict(self.result["counts"], metastore=META_DB))
        self.result.update(migration.result(), changed=True, diff=diff)

    def _replace(self, source):
        # type: (Source) -> None
        replacement = Replacement(self.params, source, self.clock())
        if not replacement.is_needed():
            self.result["sha256"] = digest_of(self.meta_db)
            return
        if replacement.is_finished():
            self.result["sha256"] = digest_of(self.meta_db)
            self.result["warnings"].append(ALREADY_RESTORED.format(path_text(replacement.finished_path)))
            return
        if source.is_of_raft():
            refuse_cluster(source.metastore)
            self._refuse_bolt_shards()
        replacement.refuse()
        if not self.check_mode:
            refuse_running(self.meta, self.raft, self.proc)

        self.result.update(
            changed=True,
            kept=path_text(replacement.original().former),
            dropped=replacement.dropped(),
            diff=dict(
                replacement.effects.diff(), before_header=self.result["path"], after_header=path_text(source.path)
            ),
        )
        self.result["warnings"] += replacement.warnings()
        if not self.check_mode:
            replacement.perform(self.run_command, self.proc)
            self.result.update(sha256=digest_of(self.meta_db), restored_at=int(self.clock()))

    def _raise_unless_pending(self, error):
        # type: (FleetError) -> None
        if self.check_mode and error.facts.get("reason") == "running":  # a preview comes before the stop
            return
        if not self.check_mode or error.facts.get("reason") not in PENDING:
            raise error
        self.result["warnings"].append(problem_of(error) + ". Check mode assumes that another task changes that")

    def _check_data_dir(self, source):
        # type: (Source) -> None
        """The checks of the shards prove nothing in a directory that is not the server's."""
        data_dir = os_path(self.params["data_dir"])
        exists = os.path.isdir(data_dir)
        listed = {shard for shard in shards_of(source.metastore) if shard[0] != INTERNAL}
        if exists and (not listed or listed & shards_on_disk([data_dir])):
            return
        problem = "None of the backup's shards is in {0}, so b1, bz1 and newer shards would go unnoticed"
        error = FleetError(problem.format(path_text(data_dir)), remedy=SET_DATA_DIR)
        if self.params["is_data_dir_guessed"] or not exists:
            raise error
        self.result["warnings"].append(str(error))

    def _refuse_bolt_shards(self):
        # type: () -> None
        """Refuse shards in the formats b1 and bz1, which are single files. The new version would skip them."""
        shards = []
        for shard, paths in sorted(shard_paths([os_path(self.params["data_dir"])]).items()):
            if shard[0] != INTERNAL and os.path.isfile(paths[0]):
                shards.append(shard)
        shard_ids = sorted(shard_id for _database, _policy, shard_id in shards)
        if not set(shard_ids) <= set(self.params["drop_shards"]):
            names = name_list([shard_name(shard) for shard in shards])
            raise FleetError(
                "The new version cannot read the formats b1 and bz1, so it would hide the points in " + names,
                remedy="convert them first with influx_tsm, or set " + drop_shards_setting(shard_ids),
                reason="drops-shards",
            )

    def _refuse_unknown_shards(self, source):
        # type: (Source) -> None
        """Refuse shards whose ids the new version would reuse. influxd backup does not look for them."""
        highest = source.metastore["max_shard_id"]
        newer = {shard for shard in shards_on_disk(self.shard_dirs) if shard[2] > highest}
        if newer:
            raise FleetError(
                "The new version would reuse the ids of shards: " + name_list(unknown_on_disk(newer, source.metastore)),
                remedy="correct data_dir and wal_dir, or move these shards away",
            )
