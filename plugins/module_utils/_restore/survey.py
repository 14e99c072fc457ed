# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Divides the data of a full backup into places (see _swap/places.py).

Each mount point and each link to another disk below a place is a place of its own, so that its copy can wait on that
disk. BASE is normally the place's path. For a mount point, BASE is in its lost+found, if the server allows that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.contents import outermost
from .._host import links
from .._host.mounts import mount_table
from .._runtime.layout import is_below
from .._swap.places import LOST_AND_FOUND, Place


class Survey(object):
    """Finds the places on the node as it is now. Read-only.

    types: "directory" or "file" by path, for the backup's directories and the parts of its data.
    untouched: paths that no place may move. may_work_inside(source): whether to use a mount point's lost+found.
    """

    def __init__(self, types, untouched, may_work_inside):
        # type: (dict[str, str], list[str], t.Callable[[str], bool]) -> None
        self._types = types
        self._untouched = untouched
        self._may_work_inside = may_work_inside
        self._mount_points = set(mount_table())
        self._tops = []  # type: list[str]

    def places(self, paths):
        # type: (list[str]) -> list[Place]
        """Return the places of these parts of the data."""
        sources = outermost(paths)
        self._tops = [links.resolve(source) for source in sources]
        found = []  # type: list[Place]
        for source in sources:
            live = links.resolve(source)
            found += self._places_at(source, live, base=live)
        return found

    def _places_at(self, source, live, base):
        # type: (str, str, str) -> list[Place]
        if self._types.get(source) == "file" or os.path.isfile(live):
            return [Place(source, live, base, is_file=True, spared=[])]
        if live in self._mount_points and self._may_work_inside(source):
            base = os.path.join(live, LOST_AND_FOUND, os.path.basename(live))

        spared = [os.path.join(live, LOST_AND_FOUND)]
        spared += [path for path in self._untouched + self._tops if path != live and is_below(path, live)]
        nested = []  # type: list[Place]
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
        # type: (str, str, str, str) -> list[Place]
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
