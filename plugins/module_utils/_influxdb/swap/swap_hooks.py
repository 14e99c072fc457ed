# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The storage option of node_swap: protect InfluxDB's series files and indexes across a version change."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.paths import matches, os_path
from ..._release import FORM
from ..._swap.backup import Backup
from ..._swap.hooks import Hooks
from ..formats.series_file import COMPACTS_SINCE, SERIES
from ..storage.compaction_guard import CompactionGuard
from ..storage.reindex import Reindex

try:
    from typing import Any, Callable, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def swap_hooks(parameters, copies_dir, run_command):
    # type: (Dict[str, Any], str, Callable[..., Any]) -> Hooks
    """Return the hooks for the parameters of node_swap."""
    if not parameters.get("storage"):
        return Hooks()
    return StorageHooks(parameters["storage"], CompactionGuard(parameters["service"]), copies_dir, run_command)


def reindex_for(params, run_command):
    # type: (Dict[str, Any], Callable[..., Any]) -> Reindex
    """Return the index downgrade for the option storage."""
    return Reindex(params, _version(params, "from_version"), _version(params, "to_version"), run_command)


class StorageHooks(Hooks):
    """Guards the tsi1 indexes of a version that would compact its series files, and resets indexes during a rollback."""

    def __init__(self, params, guard, copies_dir, run_command):
        # type: (Dict[str, Any], CompactionGuard, str, Callable[..., Any]) -> None
        self.old, self.new = _version(params, "from_version"), _version(params, "to_version")
        self.guard = guard
        self._params = params
        self.copies_dir = copies_dir
        self.reindex = reindex_for(params, run_command)

    def configure_service(self, note):
        # type: (Callable[[str], None]) -> bool
        first = not os.path.exists(self.guard.functions)
        if not self._needs_guard(self.new):
            return self.guard.remove()
        changed = self.guard.install()
        if changed and first:
            note(
                "series file compaction at startup is disabled by {0}, loaded from {1}".format(
                    self.guard.functions, self.guard.loader
                )
            )
        return changed

    def restore_service(self, restarts):
        # type: (bool) -> bool
        if (restarts and self._needs_guard(self.old)) or (self.old >= COMPACTS_SINCE and self._was_guarded()):
            return self.guard.install()
        return self.guard.remove()

    def _needs_guard(self, version):
        # type: (Tuple[int, ...]) -> bool
        """An inmem index is rebuilt at each start, so a compaction cannot corrupt it."""
        if version < COMPACTS_SINCE or not self._params.get("compaction_guard", True):
            return False
        policies = [
            path for path in matches(os_path(self._params["data_dir"]), "*/*") if os.path.basename(path) != SERIES
        ]
        return self._params["index_version"] == "tsi1" or any(matches(path, "*/index") for path in policies)

    def _was_guarded(self):
        # type: () -> bool
        """Return whether the guard predates this swap. A swap that has saved no copies has not changed anything yet."""
        copies = Backup(self.copies_dir)
        if not copies.before():
            return self.guard.is_loaded_by(self.guard.loader)
        former = copies.former(self.guard.loader)
        return bool(former) and self.guard.is_loaded_by(os.path.join(self.copies_dir, former["copy"]))

    def downgrade_data(self, note):
        # type: (Callable[[str], None]) -> bool
        return self.reindex.run(note)


def _version(params, name):
    # type: (Dict[str, Any], str) -> Tuple[int, ...]
    found = FORM.match(params[name])
    if not found:
        raise FleetError("storage.{0} is {1!r}".format(name, params[name]), "a version such as 1.8.10")
    return tuple(int(part) for part in found.group("release").split("."))
