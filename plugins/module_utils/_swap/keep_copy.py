# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The part of a swap's backup that is copied while the service is stopped: the paths of the option keep.

keep.partial/  the copy while it is made; files that no longer change may be copied before the stop
keep/          the complete copy, which appears atomically
keep.json      its digests, which follow later; until then, damage to the copy is not detected
putting-back   keep/ is being restored
aside-N/       the new version's data, if keep/ was restored and that data was not renamed in place
../ahead/      files copied for a later swap, which ../ahead.json describes

A restore first sets the current data aside, by copying or renaming it. An interrupted restore is repeated over its
own partial result, unless a server has written to that meanwhile: then it is set aside too.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import duplicates, files, links
from .._host.store import make_dir, read_json, write_json
from .places import next_further

COMPLETE = "keep"
PARTIAL = "keep.partial"
DIGESTS = "keep.json"
RESTORE_MARKER = "putting-back"

PUT_BACK_ALWAYS = "always"
"""The value of the option put_back for versions whose data the old one cannot read."""

ASIDE = ".dbfleet-aside-{0}"
"""Suffix of the data that a rollback with put_back=always renames."""

SETTLED = 2.0
"""Seconds that a file must be unmodified before its mtime reliably shows later changes."""


def plan_entries(keep):
    # type: (list[str]) -> list[dict[str, t.Any]]
    """Return the entry in before.json of each kept path: its real path, its future copy, and whether it exists."""
    entries = []
    for number, kept_path in enumerate(keep):
        path = links.resolve(kept_path)
        entries.append({"path": path, "copy": os.path.join(COMPLETE, str(number)), "existed": os.path.lexists(path)})
    return entries


class KeepCopy(object):
    """The copy of the kept paths in a backup directory. before() returns that backup's before.json."""

    def __init__(self, directory, before):
        # type: (str, t.Callable[[], dict[str, t.Any]]) -> None
        self._directory = directory
        self._before = before
        # It is beside the backup, which the swap may still retire.
        self._ahead = os.path.join(os.path.dirname(directory), "ahead")
        # Once begin() has run: the files that were last modified before this time are in keep.partial/.
        self._settled_before = None  # type: t.Optional[float]

    def _path(self, name):
        # type: (str) -> str
        return os.path.join(self._directory, name)

    def _planned_entries(self):
        # type: () -> list[dict[str, t.Any]]
        return self._before().get("keep", [])

    def _copied_entries(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the entries of the copy; none until it is complete."""
        if not self.exists():
            return []
        return self._planned_entries()

    def exists(self):
        # type: () -> bool
        """Return whether the copy is complete."""
        return os.path.isdir(self._path(COMPLETE))

    def paths(self):
        # type: () -> list[str]
        """Return the paths that the complete copy holds."""
        return [entry["path"] for entry in self._copied_entries() if entry["existed"]]

    # Copying

    def prepare(self, keep, now):
        # type: (list[str], float) -> None
        """Copy the settled files to ahead/, where begin() of a later swap finds them."""
        paths = [links.resolve(path) for path in keep]
        settled_before = now - SETTLED
        files.remove_entry(self._ahead)
        make_dir(self._ahead)
        for number, path in enumerate(paths):
            files.copy_settled(path, os.path.join(self._ahead, str(number)), settled_before)
        write_json(self._ahead + ".json", {"keep": paths, "settled": settled_before})

    def begin(self, now):
        # type: (float) -> None
        """Copy the settled files while the service runs, or adopt a prepared copy of the same paths."""
        prepared = read_json(self._ahead + ".json")
        planned_paths = [entry["path"] for entry in self._planned_entries()]
        if os.path.isdir(self._ahead) and prepared.get("keep") == planned_paths:
            files.remove_entry(self._path(PARTIAL))
            os.rename(self._ahead, self._path(PARTIAL))
            self._settled_before = prepared["settled"]
            return

        settled_before = now - SETTLED
        partial = self._make_empty(PARTIAL)
        for entry in self._entries_to_copy():
            files.copy_settled(entry["path"], _copy_in(partial, entry), settled_before)
        self._settled_before = settled_before

    def finish(self):
        # type: () -> None
        """Copy what begin() has not, or everything. The service is stopped, so this counts as downtime."""
        partial = self._path(PARTIAL)
        if self._settled_before is None:
            self._make_empty(PARTIAL)
            for entry in self._entries_to_copy():
                files.copy_entry(entry["path"], _copy_in(partial, entry))
        else:
            for entry in self._entries_to_copy():
                files.mirror_entry(entry["path"], _copy_in(partial, entry), self._settled_before)
        os.rename(partial, self._path(COMPLETE))

    def _entries_to_copy(self):
        # type: () -> list[dict[str, t.Any]]
        return [entry for entry in self._planned_entries() if entry["existed"]]

    def _make_empty(self, name):
        # type: (str) -> str
        """Create an empty directory in place of what a killed run may have left, and return its path."""
        path = self._path(name)
        files.remove_entry(path)
        os.mkdir(path, 0o700)
        return path

    def seal(self):
        # type: () -> None
        """Flush the copy and record its digests, which can wait until the service is up."""
        if not self.exists() or os.path.exists(self._path(DIGESTS)):
            return
        files.sync_tree(self._path(COMPLETE))
        copies = []
        for entry in self._copied_entries():
            copies.append({"copy": entry["copy"], "survey": files.tree_listing(self._path(entry["copy"]))})
        write_json(self._path(DIGESTS), {"copies": copies}, durable=True)

    # Comparing

    def find_damaged(self):
        # type: () -> t.Optional[str]
        """Return the first copy that has changed since it was sealed, if any."""
        for sealed in read_json(self._path(DIGESTS)).get("copies", []):
            copy = self._path(sealed["copy"])
            if files.tree_listing(copy) != sealed["survey"]:
                return copy
        return None

    def differs(self):
        # type: () -> bool
        """Return whether a kept path differs from its copy."""
        for entry in self._copied_entries():
            if files.tree_listing(entry["path"]) != files.tree_listing(self._path(entry["copy"])):
                return True
        return False

    def has_moved(self, keep):
        # type: (list[str]) -> bool
        """Return whether the service now uses only other paths than those that were copied."""
        if not keep:
            return False
        copied_paths = {entry["path"] for entry in self._copied_entries()}
        if not copied_paths:
            return False
        current_paths = {os.path.realpath(path) for path in keep}
        return current_paths.isdisjoint(copied_paths)

    # Restoring

    def needs_restore(self):
        # type: () -> bool
        """Return whether a copied path is missing or a restore was interrupted."""
        is_path_missing = any(not os.path.exists(path) for path in self.paths())
        return is_path_missing or self.is_partly_restored()

    def is_partly_restored(self):
        # type: () -> bool
        """Return whether a restore was interrupted, which leaves the backup as the only complete copy."""
        return os.path.exists(self._path(RESTORE_MARKER))

    def is_always_restored(self):
        # type: () -> bool
        """Return whether every rollback restores the copy. The current data is then renamed instead of copied."""
        return bool(self._before().get("put_back") == PUT_BACK_ALWAYS)

    def restore(self, note):
        # type: (t.Callable[[str], None]) -> str
        """Set the current data aside and restore the copy. Return the directory, or the suffix, of that data."""
        marker = self._path(RESTORE_MARKER)
        if os.path.exists(marker):
            for path in self._set_later_writes_aside(read_json(marker)["aside"]):
                note("what was written during the interruption of the restore is in {0}".format(path))
        else:
            aside = self._unused_suffix() if self.is_always_restored() else self._copy_current_data_aside()
            write_json(marker, {"aside": aside}, durable=True)
        aside = read_json(marker)["aside"]
        for entry in self._copied_entries():
            if self.is_always_restored():
                _rename_once(entry["path"], entry["path"] + aside)
            if entry["existed"]:
                files.mirror_entry(self._path(entry["copy"]), entry["path"])
        os.unlink(marker)
        return aside

    def _set_later_writes_aside(self, aside):
        # type: (str) -> list[str]
        """Save the kept paths again if they have files that an interrupted restore did not put there. Return where."""
        if not self.is_always_restored():
            for entry in self._copied_entries():
                if duplicates.has_unique_file(entry["path"], [self._path(entry["copy"]), _copy_in(aside, entry)]):
                    return [self._copy_current_data_aside()]
            return []

        moved = []
        for entry in self._copied_entries():
            path = entry["path"]
            if os.path.lexists(path + aside) and duplicates.has_unique_file(path, [self._path(entry["copy"])]):
                further = next_further(path + aside)
                links.rename(path, further)
                moved.append(further)
        return moved

    def _unused_suffix(self):
        # type: () -> str
        number = 1
        while any(os.path.lexists(entry["path"] + ASIDE.format(number)) for entry in self._copied_entries()):
            number += 1
        return ASIDE.format(number)

    def _copy_current_data_aside(self):
        # type: () -> str
        """Copy the kept paths to a new aside-N, which appears atomically, and return its path."""
        number = 1
        while os.path.exists(self._path("aside-{0}".format(number))):
            number += 1
        aside = self._path("aside-{0}".format(number))
        partial = self._make_empty("aside.partial")
        for entry in self._copied_entries():
            if os.path.exists(entry["path"]):
                files.copy_entry(entry["path"], _copy_in(partial, entry))
        files.sync_tree(partial)
        os.rename(partial, aside)
        return aside


def _copy_in(directory, entry):
    # type: (str, dict[str, t.Any]) -> str
    """Return the place of a kept path in a directory that is laid out like keep/."""
    return os.path.join(directory, os.path.basename(entry["copy"]))


def _rename_once(path, aside):
    # type: (str, str) -> None
    """Rename a path unless that was done before; it then holds a possibly partial restore."""
    if os.path.lexists(path) and not os.path.lexists(aside):
        links.rename(path, aside)
