# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The copy of a meta directory that a restore keeps.

former/ is the original meta directory; it appears atomically and never changes. For a migration from raft.db,
restore.json holds the step: "changing" means that former/ must be put back first, and "restored" records the result.
interrupted-N/ is what the meta directory held before that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import duplicates, files
from ..._host.paths import path_text
from ..._host.store import make_dir, read_json, write_json
from ..._swap.places import next_further

CHANGING = "changing"
RESTORED = "restored"
FORMER = "former"
KEEP_SUFFIX = ".dbfleet-original"
"""Of the directory beside the meta directory that holds the copies by default."""


class OriginalCopy(object):
    """The copy of the original meta directory, and the progress of the restore."""

    def __init__(self, directory):
        # type: (str) -> None
        self.directory = directory
        self.former = os.path.join(directory, FORMER)
        self._progress_path = os.path.join(directory, "restore.json")

    def progress(self):
        # type: () -> dict[str, t.Any]
        """Return the content of restore.json, or {}."""
        return read_json(self._progress_path)

    def save_progress(self, **progress):
        # type: (**t.Any) -> None
        write_json(self._progress_path, progress, durable=True)

    def is_interrupted(self):
        # type: () -> bool
        return self.progress().get("step") == CHANGING

    def is_other(self, meta):
        # type: (str) -> bool
        """Return whether a copy exists, and differs from the current directory."""
        return os.path.isdir(self.former) and files.tree_listing(self.former) != files.tree_listing(meta)

    def refuse_other(self, meta):
        # type: (str) -> None
        """Fail if an existing copy differs from the current directory. The copy is never replaced."""
        if self.is_other(meta) and not self.is_interrupted():
            raise FleetError(
                "{0} is a copy of an earlier state of {1}".format(path_text(self.former), path_text(meta)),
                "a new directory, or a copy of the current state",
                "set keep to another directory",
            )

    def take(self, meta):
        # type: (str) -> None
        """Copy the meta directory and verify the copy, unless one exists."""
        if os.path.isdir(self.former):
            return
        make_dir(self.directory)
        partial = self.former + ".partial"
        files.remove_entry(partial)
        files.copy_entry(meta, partial)
        copy_times(meta, partial)
        if files.tree_listing(partial) != files.tree_listing(meta):
            raise FleetError(
                "The copy {0} differs from {1}".format(path_text(partial), path_text(meta)),
                "an equal copy",
                "check both disks",
            )
        files.sync_tree(partial)
        os.rename(partial, self.former)
        files.sync_path(self.directory)

    def keep_later_state(self, meta):
        # type: (str) -> None
        """Copy a meta directory that differs from the original. A server may have used it since an interruption."""
        if duplicates.has_unique_file(meta, [self.former]):
            copy = next_further(os.path.join(self.directory, "interrupted"))
            files.copy_entry(meta, copy)
            files.sync_tree(copy)

    def put_back(self, meta):
        # type: (str) -> None
        """Restore the copy. This is resumable, because the progress file is removed last."""
        if self.progress():
            self.save_progress(step=CHANGING)
        files.mirror_entry(self.former, meta)
        copy_times(self.former, meta)
        files.sync_tree(meta)
        files.remove_file(self._progress_path)


def refuse_nested(meta, keep):
    # type: (str, str) -> None
    """Fail if the two directories are the same, or one is inside the other."""
    if (keep + os.sep).startswith(meta + os.sep) or (meta + os.sep).startswith(keep + os.sep):
        raise FleetError(
            "{0} and {1} overlap".format(path_text(keep), path_text(meta)),
            "separate directories",
            "set keep to another directory",
        )


def copy_times(source, target):
    # type: (str, str) -> None
    """Copy the timestamps of a tree, contents first. Python 2.7 lacks nanosecond precision."""
    info = os.lstat(source)
    if stat.S_ISLNK(info.st_mode) or not os.path.lexists(target):
        return
    if stat.S_ISDIR(info.st_mode):
        for name in os.listdir(source):
            copy_times(os.path.join(source, name), os.path.join(target, name))
    if hasattr(info, "st_mtime_ns"):
        os.utime(target, ns=(info.st_atime_ns, info.st_mtime_ns))
    else:
        os.utime(target, (info.st_atime, info.st_mtime))
