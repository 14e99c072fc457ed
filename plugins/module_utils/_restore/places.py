# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces data: the backup's copy waits in BASE.dbfleet-restore, and the current data goes to BASE.dbfleet-newer-N.

A place is a file, or the content of a directory. The directory itself stays, as does each mount point and each link to
another disk below it: those are places of their own. BASE is normally the place's path, so that both moves are renames.
For a mount point, BASE is in its lost+found. If the room or the server does not allow that, its content is copied.

Each operation can be repeated after a kill, but their order is the caller's to record.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._backup.contents import outermost
from .._cleanup.leftovers import RESTORE_SUFFIX
from .._host import files, links, procfs
from .._host.paths import list_dir
from .._host.store import make_dir
from .._influxdb.snapshot.placement import Mounts
from .._runtime.layout import is_below

try:
    from typing import Callable, Dict, List, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOST_AND_FOUND = "lost+found"
COMPANIONS = ("-journal", "-wal", "-shm")
"""SQLite would apply these to any file of their name."""


class Place(object):
    """source: the path in the backup. live: what it resolves to now. spared: the paths below live that stay."""

    def __init__(self, source, live, base, is_file, spared):
        # type: (str, str, str, bool, List[str]) -> None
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
        if any(is_below(live, spared) for spared in self.spared):
            return ""
        return live

    def staged_path(self, live):
        # type: (str) -> str
        return os.path.normpath(os.path.join(self.staged, os.path.relpath(live, self.directory)))

    def can_rename(self):
        # type: () -> bool
        return Mounts().same(self.directory, self.base + RESTORE_SUFFIX)

    def content(self):
        # type: () -> List[str]
        """Return the paths that make up the current data."""
        return [os.path.join(self.directory, name) for name in self._entries(self.directory)]

    def _entries(self, top, below=""):
        # type: (str, str) -> List[str]
        """Return what moves as a whole, relative to the live directory or to a copy of it."""
        if self.is_file:
            names = [os.path.basename(self.live) + suffix for suffix in ("",) + COMPANIONS]
            return [name for name in names if os.path.lexists(os.path.join(top, name))]
        found = []
        for name in list_dir(os.path.join(top, below)):
            relative = os.path.join(below, name)
            live = os.path.join(self.live, relative)
            if not any(is_below(spared, live) for spared in self.spared):
                found.append(relative)
            elif live not in self.spared:
                found += self._entries(top, relative)
        return found

    def set_aside(self, suffix):
        # type: (str) -> None
        """Move the current data aside. If it had to be copied, it stays until remove_copied()."""
        self._transfer(self.directory, self.base + suffix)

    def undo_set_aside(self, suffix):
        # type: (str) -> None
        """Undo a set_aside() that no remove_copied() has followed."""
        if self.can_rename():
            self.fill(self.base + suffix)

    def remove_copied(self):
        # type: () -> None
        """Remove what set_aside() has copied."""
        if not self.can_rename():
            self.clear()

    def clear(self):
        # type: () -> None
        for path in self.content():
            files.remove_entry(path)

    def fill(self, origin):
        # type: (str) -> None
        """Move or copy the entries of a directory into place."""
        self._transfer(origin, self.directory)

    def _transfer(self, origin, destination):
        # type: (str, str) -> None
        can_rename = self.can_rename()
        changed = set()  # type: Set[str]
        for name in self._entries(origin):
            source = os.path.join(origin, name)
            target = os.path.join(destination, name)
            make_dir(os.path.dirname(target))
            if can_rename:
                _keep_namesake(target)
                links.rename(source, target)
            else:
                files.remove_entry(target)
                files.copy_entry(source, target)
                if os.path.lexists(target):  # a socket is not copied
                    files.sync_tree(target)
            changed.update(os.path.dirname(path) for path in (source, target, destination))
        for directory in changed:
            files.sync_path(directory)


def _keep_namesake(path):
    # type: (str) -> None
    """Rename what is in the way, as after someone has run the server by hand between a kill and its resumption."""
    if os.path.lexists(path):
        links.rename(path, "{0}.dbfleet-{1}".format(path, os.lstat(path).st_ino))


class Survey(object):
    """Finds the places on the node as it is now. Read-only.

    types: "directory" or "file" by path, for the backup's directories and the parts of its data.
    untouched: paths that no place may move. may_work_inside(source): whether to use a mount point's lost+found.
    """

    def __init__(self, types, untouched, may_work_inside):
        # type: (Dict[str, str], List[str], Callable[[str], bool]) -> None
        self._types = types
        self._untouched = untouched
        self._may_work_inside = may_work_inside
        self._mount_points = set(procfs.mounts())
        self._tops = []  # type: List[str]

    def places(self, paths):
        # type: (List[str]) -> List[Place]
        """Return the places of these parts of the data."""
        sources = outermost(paths)
        self._tops = [links.resolve(source) for source in sources]
        found = []  # type: List[Place]
        for source in sources:
            live = links.resolve(source)
            found += self._places_at(source, live, base=live)
        return found

    def _places_at(self, source, live, base):
        # type: (str, str, str) -> List[Place]
        if self._types.get(source) == "file" or os.path.isfile(live):
            return [Place(source, live, base, is_file=True, spared=[])]
        if live in self._mount_points and self._may_work_inside(source):
            base = os.path.join(live, LOST_AND_FOUND, os.path.basename(live))

        spared = [os.path.join(live, LOST_AND_FOUND)]
        spared += [path for path in self._untouched + self._tops if path != live and is_below(path, live)]
        nested = []  # type: List[Place]
        for parent, names, _files in os.walk(live):
            for name in sorted(names):
                path = os.path.join(parent, name)
                if path not in spared:
                    inner = self._inner_places(source, live, base, os.path.relpath(path, live))
                    nested += inner
                    if inner:
                        spared.append(path)
            names[:] = sorted(name for name in names if os.path.join(parent, name) not in spared)
        return [Place(source, live, base, is_file=False, spared=spared)] + nested

    def _inner_places(self, source, live, base, relative):
        # type: (str, str, str, str) -> List[Place]
        """Return the places of a directory below live, if it is on a disk of its own."""
        path = os.path.join(live, relative)
        inner_source = os.path.join(source, relative)
        if path in self._mount_points:  # beside it, the server would take our directories for data
            return self._places_at(inner_source, path, base + "-" + relative.replace(os.sep, "-"))
        if not os.path.islink(path) or inner_source not in self._types:
            return []
        target = links.resolve(path)
        if any(is_below(target, top) or is_below(top, target) for top in self._tops):
            return []
        self._tops.append(target)
        return self._places_at(inner_source, target, base=target)
