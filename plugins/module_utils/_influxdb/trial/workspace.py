# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates and removes the files of a trial, which files.py lists."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import execution, procfs
from ..._host.files import remove_entry
from ..._host.job import wait_until
from ..._host.paths import list_dir, path_text, unless_removed
from ..._host.store import make_dir, read_json
from ..snapshot import placement
from .files import NAME, Files

EXIT_PAUSE = 0.02
EXIT_SECONDS = 60
"""How long a killed process may take to disappear."""
STOP_SECONDS = 300
"""How long a cancelled trial may take to release the lock."""


def wait_for_exit(pid):
    # type: (t.Optional[int]) -> None
    """Wait until a killed server can no longer create files."""
    if not pid:
        return
    process = procfs.process(pid)
    if process:
        wait_until(lambda: not procfs.alive(process), EXIT_SECONDS, pause=EXIT_PAUSE)


class Workspace(Files):
    """The one trial that a state directory can have."""

    def server_pid(self):
        # type: () -> t.Optional[int]
        """Return the process ID of the server that the worker has started last, or None."""
        return read_json(self.status).get("pid")

    def storage_for(self, data_dir):
        # type: (str) -> str
        """Return where the storage must really be for a data directory."""
        parent = placement.external_parent(data_dir, self.path)
        return os.path.join(parent, NAME) if parent else self.storage

    def create_storage(self, data_dir):
        # type: (str) -> None
        """Create the storage directory, and a link to it if it is outside the workspace."""
        target = self.storage_for(data_dir)
        if target != self.storage:
            # The link comes first, so that the directory can be found after any interruption.
            os.symlink(target, self.storage)
            make_dir(os.path.dirname(target))
            remove_entry(target)
        make_dir(target)

    def remove_data(self):
        # type: () -> None
        """Remove the storage, wherever it is, the unpacked package, and the binaries that killed processes copied."""
        parent = os.path.dirname(os.path.realpath(self.storage))
        if parent.endswith(placement.SNAPSHOTS_SUFFIX) and os.path.isdir(parent):
            remove_entry(os.path.join(parent, NAME))
            if not list_dir(parent):
                os.rmdir(parent)
        remove_entry(self.storage)
        remove_entry(self.package)
        execution.remove_abandoned()

    def cancel(self):
        # type: () -> None
        """Stop any trial, and remove its files."""
        remove_entry(self.lease)
        if not wait_until(self.lock.is_free, STOP_SECONDS):
            raise FleetError(
                "The trial in {0} did not stop within {1} seconds".format(path_text(self.path), STOP_SECONDS)
            )
        self.remove()

    def remove(self):
        # type: () -> None
        """Remove the whole workspace."""
        self.remove_data()
        names = list_dir(self.path)
        # The lock goes last: once it is gone, another process may finish the removal.
        if "lock" in names:
            names.remove("lock")
            names.append("lock")
        for name in names:
            remove_entry(os.path.join(self.path, name))
        with unless_removed():
            os.rmdir(self.path)
