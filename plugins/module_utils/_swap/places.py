# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Moves a server's data aside, to BASE.dbfleet-newer-N, and puts other data in its place.

A place is a file, or the content of a directory. The directory itself stays, and so does each mount point below it.
Entries are renamed, or copied if they are on another mount than BASE.

Each operation can be repeated after a kill, but their order is the caller's to record. A server may have run in between,
so no file is removed or replaced unless another copy has its content. Whatever is in the way goes to a further
directory: BASE.dbfleet-newer-N-2, -3 and so on. The first one thus has the data as the server left it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import duplicates, files, links
from .._host.mounts import Mounts, mount_table
from .._host.paths import list_dir, matches, path_text
from .._host.store import make_dir
from .._runtime.layout import is_below

NEWER = ".dbfleet-newer-{0}"
RESTORE_SUFFIX = ".dbfleet-restore"
"""Of the copy of a full backup that a restore has prepared."""
LOST_AND_FOUND = "lost+found"
COMPANIONS = ("-journal", "-wal", "-shm")
"""SQLite would apply these to any file of their name."""
READ_ONLY = 1
"""ST_RDONLY, which the os module of Python 2.7 lacks."""


def free_suffix(bases):
    # type: (t.Iterable[str]) -> str
    """Return the first suffix for moving data aside that none of these paths has used."""
    paths = list(bases)
    number = 1
    while any(with_further(base + NEWER.format(number)) for base in paths):
        number += 1
    return NEWER.format(number)


def with_further(aside):
    # type: (str) -> list[str]
    """Return a directory of data that was moved aside and its further directories, as far as they exist."""
    parent, name = os.path.split(aside)
    further = [path for path in matches(parent, "*-[0-9]*") if os.path.basename(path).startswith(name + "-")]
    if os.path.lexists(aside):
        return [aside] + further
    return further


def next_further(aside):
    # type: (str) -> str
    """Return the first unused path for a further directory."""
    number = 2
    while os.path.lexists("{0}-{1}".format(aside, number)):
        number += 1
    return "{0}-{1}".format(aside, number)


def require_mounted(mount_points):
    # type: (t.Iterable[str]) -> None
    """Refuse to resume without a disk of the data, as after a reboot. Its place would pass for empty."""
    missing = sorted(set(mount_points) - set(mount_table()))
    if missing:
        problem = "{0} was mounted when the data began to be moved, and is not now".format(path_text(missing[0]))
        raise FleetError(problem, remedy="mount it, and run again", reason="directory")


class Place(object):
    """source: the path in the backup. live: what it resolves to now. spared: the paths below live that stay."""

    def __init__(self, source, live, base, is_file, spared):
        # type: (str, str, str, bool, list[str]) -> None
        self.source = source
        self.live = live
        self.base = base
        self.is_file = is_file
        self.spared = spared

    @property
    def directory(self):
        # type: () -> str
        """The directory whose entries are replaced."""
        return os.path.dirname(self.live) if self.is_file else self.live

    @property
    def staged(self):
        # type: () -> str
        """The directory with the entries that replace them. Only root can enter its parent."""
        return os.path.join(self.base + RESTORE_SUFFIX, "copy")

    def live_path(self, path):
        # type: (str) -> str
        """Return where a path of the backup belongs, or "" if that is not in this place."""
        if not is_below(path, self.source):
            return ""
        live = self.live + path[len(self.source) :]
        if self._is_spared(live):
            return ""
        return live

    def staged_path(self, live):
        # type: (str) -> str
        return os.path.normpath(os.path.join(self.staged, os.path.relpath(live, self.directory)))

    # Inspection

    def can_rename(self, directory=None):
        # type: (t.Optional[str]) -> bool
        """Return whether the entries of a directory in this place, by default the top one, move without a copy."""
        return Mounts().same(directory or self.directory, self.base + RESTORE_SUFFIX)

    def mount_points(self):
        # type: () -> list[str]
        """Return the mount points at or below the live path, except spared ones."""
        return sorted(point for point in mount_table() if is_below(point, self.live) and not self._is_spared(point))

    def _is_spared(self, live):
        # type: (str) -> bool
        return any(is_below(live, spared) for spared in self.spared)

    def disks(self):
        # type: () -> list[str]
        """Return the mount points that hold the place, or a part of it."""
        above = [point for point in mount_table() if is_below(os.path.dirname(self.live), point)]
        return sorted(above + self.mount_points())

    def require_movable(self):
        # type: () -> None
        """Raise FleetError if a mount would keep the current data from being moved."""
        for point in self.mount_points():
            if not os.path.isdir(point):
                problem = "The file {0} is a mount point, so it cannot be replaced".format(path_text(point))
                remedy = "stop the service, unmount the file, and copy it to that path"
                raise FleetError(problem, remedy=remedy, reason="directory")
            if os.statvfs(point).f_flag & READ_ONLY:
                problem = "{0} is mounted read-only, so its content cannot be replaced".format(path_text(point))
                raise FleetError(problem, remedy="mount it read-write", reason="directory")

    def content(self):
        # type: () -> list[str]
        """Return the paths that make up the current data."""
        return [os.path.join(self.directory, name) for name in self._entries(self.directory)]

    def _entries(self, top):
        # type: (str) -> list[str]
        """Return what moves as a whole, relative to the live directory or to a copy of it."""
        if self.is_file:
            names = [os.path.basename(self.live) + suffix for suffix in ("",) + COMPANIONS]
            return [name for name in names if os.path.lexists(os.path.join(top, name))]
        staying = self.spared + [os.path.join(point, LOST_AND_FOUND) for point in self.mount_points()]
        return self._entries_around(staying, top, "")

    def _entries_around(self, staying, top, below):
        # type: (list[str], str, str) -> list[str]
        """Return the entries below top that neither are nor contain one of the live paths that stay."""
        found = []
        for name in list_dir(os.path.join(top, below)):
            relative = os.path.join(below, name)
            live = os.path.join(self.live, relative)
            if not any(is_below(path, live) for path in staying):
                found.append(relative)
            elif live not in staying:
                found += self._entries_around(staying, top, relative)
        return found

    # Moving. Each suffix is that of the directory to which the caller moves the current data.

    def set_aside(self, suffix):
        # type: (str) -> None
        """Move the current data aside. What had to be copied stays until vacate()."""
        aside = self.base + suffix
        names = []
        recreated = []
        outdated = []
        for name in self._entries(self.directory):
            earlier = os.path.join(aside, name)
            if not os.path.lexists(earlier):
                names.append(name)
            elif self._is_renamed(name):
                recreated.append(name)
            else:  # the original is still in place, and may have changed since it was copied
                duplicates.remove(earlier, os.path.join(self.directory, name))
                outdated.append(name)
                names.append(name)
        further = next_further(aside)
        self._transfer(recreated, self.directory, further)
        for name in outdated:
            if os.path.lexists(os.path.join(aside, name)):
                make_dir(os.path.dirname(os.path.join(further, name)))
                links.rename(os.path.join(aside, name), os.path.join(further, name))
        self._transfer(names, self.directory, aside)

    def undo_set_aside(self, suffix):
        # type: (str) -> None
        """Undo a set_aside() that no vacate() has followed."""
        if self.can_rename():
            self.fill(self.base + suffix, suffix)

    def vacate(self, suffix, copies=()):
        # type: (str, t.Sequence[str]) -> None
        """Empty the place. A file is removed if it is aside already, or in one of these copies of the live path."""
        aside = self.base + suffix
        for name in self._entries(self.directory):
            path = os.path.join(self.directory, name)
            duplicates.remove(path, os.path.join(aside, name))
            for copy in copies:
                duplicates.remove(path, copy + path[len(self.live) :])
        self._evict(self._entries(self.directory), suffix)

    def fill(self, origin, suffix):
        # type: (str, str) -> None
        """Move or copy the entries of a directory into place."""
        names = self._entries(origin)
        for name in names:
            duplicates.remove(os.path.join(self.directory, name), os.path.join(origin, name))
        self._evict([name for name in names if os.path.lexists(os.path.join(self.directory, name))], suffix)
        self._transfer(names, origin, self.directory)

    def _evict(self, names, suffix):
        # type: (list[str], str) -> None
        """Move live entries to a further directory."""
        self._transfer(names, self.directory, next_further(self.base + suffix))
        for name in names:
            files.remove_entry(os.path.join(self.directory, name))

    def _is_renamed(self, name):
        # type: (str) -> bool
        return self.can_rename(os.path.dirname(os.path.join(self.directory, name)))

    def _transfer(self, names, origin, destination):
        # type: (list[str], str, str) -> None
        """Rename or copy entries into or out of the live directory, and flush them. Their new names must be free."""
        changed = set()  # type: set[str]
        for name in names:
            source = os.path.join(origin, name)
            target = os.path.join(destination, name)
            make_dir(os.path.dirname(target))
            if self._is_renamed(name):
                links.rename(source, target)
            else:
                files.copy_entry(source, target)
                if os.path.lexists(target):  # a socket is not copied
                    files.sync_tree(target)
            changed.update(os.path.dirname(path) for path in (source, target, destination))
        for directory in changed:
            files.sync_path(directory)
