# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The hooks of node_swap that protect InfluxDB's series files and indexes across a version change.

InfluxDB 2 needs only a clean stop. The rest is for 1.x, and needs the option storage.

From 1.11, the packaged start scripts compact the series files, which can corrupt a tsi1 index. The compaction
guard prevents that. A version needs it if the configuration or any shard has a tsi1 index, unless compaction_guard is
false. An upgrade installs the guard if the new version needs it, and removes it otherwise.

A rollback installs the guard if the old version needs it and is going to start, or if the old version compacts and had
the guard before the swap. Otherwise it removes the guard. It also resets the indexes that the old version cannot use.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import os_path
from ..._release import FORM
from ..._swap.backup import Backup
from ..._swap.hooks import Hooks
from ..._version_rules.influxdb import COMPACTS_SERIES_FILES
from ..formats import shard
from ..storage import field_index
from ..storage.compaction_guard import CompactionGuard
from ..storage.reindex import Reindex
from ..v2.running_tasks import await_pause, is_bolt_file

TASK_PATIENCE = 30
"""Seconds to wait for a pause between task runs. The server still serves."""
LAST_PATIENCE = 5
"""The same for the runs that have begun while the stop was prepared."""


def swap_hooks(parameters, copies_dir, run_command):
    # type: (dict[str, t.Any], str, t.Callable[..., t.Any]) -> Hooks
    """Return the hooks for the parameters of node_swap."""
    if parameters.get("storage"):
        return StorageHooks(parameters["storage"], CompactionGuard(parameters["service"]), copies_dir, run_command)
    snapshot = parameters.get("snapshot") or {}
    if snapshot.get("bolt_path"):
        return Version2Hooks(os_path(snapshot["bolt_path"]), os_path(snapshot["data_dir"]))
    return Hooks()


def reindex_for(params, run_command):
    # type: (dict[str, t.Any], t.Callable[..., t.Any]) -> Reindex
    """Return the index downgrade for the option storage."""
    return Reindex(params, _version(params, "from_version"), _version(params, "to_version"), run_command)


class Version2Hooks(Hooks):
    """The hooks of a change to, from or within 2.x. To 1.x, SIGINT and SIGTERM are the same.

    2.x dies of SIGTERM without saving its field indexes. Their change log lacks the names of deleted measurements
    (marshalFieldChanges in tsdb/shard.go), so the next start would bring back their fields, which hide newer ones.

    But SIGINT cancels the task runs that the server would resume after SIGTERM, and a server that is behind its schedule
    does not exit at all (TreeScheduler.Stop). So a server whose tasks never pause gets SIGINT only to save a deletion.
    """

    def __init__(self, bolt_path, data_dir):
        # type: (str, str) -> None
        self._bolt_path = bolt_path
        self._data_dir = data_dir

    def needs_sigint(self):
        # type: () -> bool
        if os.path.exists(self._bolt_path) and not is_bolt_file(self._bolt_path):  # a placeholder, so 1.x runs
            return False
        return await_pause(self._bolt_path, TASK_PATIENCE) or field_index.may_have_deletion(self._data_dir)

    def has_unsaved_state(self):
        # type: () -> bool
        if not is_bolt_file(self._bolt_path):  # a second signal aborts the shutdown of 1.x, unlike a plain restart
            return True
        return field_index.may_have_deletion(self._data_dir)

    def before_sigint(self):
        # type: () -> None
        await_pause(self._bolt_path, LAST_PATIENCE)


class StorageHooks(Hooks):
    """params: the option storage. copies_dir: where the swap saves the files from before the change."""

    def __init__(self, params, guard, copies_dir, run_command):
        # type: (dict[str, t.Any], CompactionGuard, str, t.Callable[..., t.Any]) -> None
        self.guard = guard
        self.copies_dir = copies_dir
        self._params = params
        self._old_version = _version(params, "from_version")
        self._new_version = _version(params, "to_version")
        self.reindex = reindex_for(params, run_command)

    def configure_service(self, note):
        # type: (t.Callable[[str], None]) -> bool
        was_installed = os.path.exists(self.guard.functions)
        if not self._needs_guard(self._new_version):
            return self.guard.remove()
        changed = self.guard.install()
        if changed and not was_installed:
            message = "series file compaction at startup is disabled by {0}, loaded from {1}"
            note(message.format(self.guard.functions, self.guard.loader))
        return changed

    def restore_service(self, restarts):
        # type: (bool) -> bool
        if restarts and self._needs_guard(self._old_version):
            return self.guard.install()
        if COMPACTS_SERIES_FILES.applies_to(self._old_version) and self._was_guarded():
            return self.guard.install()
        return self.guard.remove()

    def _needs_guard(self, version):
        # type: (tuple[int, ...]) -> bool
        """Return whether the start of a version could corrupt an index, and the operator allows the guard."""
        if not COMPACTS_SERIES_FILES.applies_to(version) or not self._params.get("compaction_guard", True):
            return False
        # An inmem index is rebuilt at each start, so a compaction cannot corrupt it.
        return self._params["index_version"] == "tsi1" or self._has_tsi1_shard()

    def _has_tsi1_shard(self):
        # type: () -> bool
        data_dir = os_path(self._params["data_dir"])
        return any(shard.is_tsi1(os.path.join(data_dir, path)) for path in shard.find(data_dir))

    def _was_guarded(self):
        # type: () -> bool
        """Return whether the guard predates this swap."""
        copies = Backup(self.copies_dir)
        if not copies.before():  # a swap that has saved no copies has not changed anything yet
            return self.guard.is_loaded_by(self.guard.loader)
        former_loader = copies.former(self.guard.loader)
        if not former_loader:
            return False
        return self.guard.is_loaded_by(os.path.join(self.copies_dir, former_loader["copy"]))

    def downgrade_data(self, note):
        # type: (t.Callable[[str], None]) -> bool
        return self.reindex.run(note)


def _version(params, name):
    # type: (dict[str, t.Any], str) -> tuple[int, ...]
    """Return the numbers of the version in an option. Raises FleetError if it is no version."""
    match = FORM.match(params[name])
    if not match:
        raise FleetError("storage.{0} is {1!r}".format(name, params[name]), "a version such as 1.8.10")
    return tuple(int(number) for number in match.group("release").split("."))
