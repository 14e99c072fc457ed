# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps what the undo of a restore needs: its point, the former package, and a list of the files that were moved aside.

The last two are in the saved configuration, in STATE_DIR/configuration.dbfleet-newer-N/undo. So cleanup removes them
only together with the data. The list has names and sizes, which reveal a removal, but not every edit.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._backup.records import Manifest  # noqa: F401
from .._host import files, latest
from .._host.paths import list_dir, os_path, path_text, status
from .._host.store import make_dir, read_json, write_json
from .._host.undo_points import UNDO, Points
from .._product_names import product_of
from .._swap.places import Place  # noqa: F401
from .record import Record  # noqa: F401
from .records import Installation  # noqa: F401


def keep_point(record):
    # type: (Record) -> None
    """Store the point of a record, before that record or its workspace goes."""
    if not record.fields.get("former"):
        return
    points = Points(record.state_dir, latest.restored_product(record.fields))
    for point in points.points:
        moved = MovedFiles(record, point)
        if point["is_listed"] or point["is_undone"] or point["obstacle"] or moved.missing():
            continue
        try:
            moved.keep_package()
            moved.write_list()
        except EnvironmentError:  # a full disk must not stop a restore. The undo then checks what it can
            continue
        point["is_listed"] = True
    points.save()


def point_of(manifest, record):
    # type: (Manifest, Record) -> dict[str, t.Any]
    """Return the point to which an undo returns."""
    return Points(record.state_dir, product_of(manifest["product"])).stopped_at(manifest[UNDO]["time"])


class MovedFiles(object):
    """The files of a point. saved: the directory with its configuration."""

    def __init__(self, record, point):
        # type: (Record, dict[str, t.Any]) -> None
        self.point = point
        self.suffix = point["suffix"]  # type: str
        self.former = point["former"]  # type: Installation
        self.saved = record.base + self.suffix
        self._own = os.path.join(self.saved, "undo")
        self._list = os.path.join(self._own, "files.json")
        self.package_directory = os.path.join(self._own, "package")

    def origin_of(self, place):
        # type: (Place) -> str
        """Return the directory with a place's former data, or "" if it had none."""
        origin = place.base + self.suffix
        return origin if path_text(origin) in self.point["aside"] else ""

    def links(self):
        # type: () -> list[str]
        """Return the paths at which the restore has put a link in the place of something else."""
        links = sorted(self.point["manifest"]["links"])
        return [os_path(link) for link in links if link + self.suffix in self.point["aside"]]

    def package(self):
        # type: () -> str
        """Return the file with the former package or image, or ""."""
        kept = [os.path.join(self.package_directory, name) for name in list_dir(self.package_directory)]
        if not self.point["is_listed"]:
            kept.append(self.former["package_path"])
        complete = [path for path in kept if os.path.isfile(path) and not path.endswith(files.NEW)]
        return complete[0] if complete else ""

    def keep_package(self):
        # type: () -> None
        original = self.former["package_path"]
        if os.path.isfile(original) and not list_dir(self.package_directory):
            link_or_copy(original, os.path.join(self.package_directory, os.path.basename(original)))

    def write_list(self):
        # type: () -> None
        sizes = {top: dict(self._sizes(os_path(top), "")) for top in self.point["aside"]}
        make_dir(self._own)
        write_json(self._list, {"stopped_at": self.point["stopped_at"], "sizes": sizes}, durable=True)

    def _sizes(self, top, relative):
        # type: (str, str) -> t.Iterator[t.Any]
        """Yield the relative path and the size of each file and link."""
        path = _joined(top, relative)
        if files.is_directory(path) and path != self._own:
            for name in list_dir(path):
                for inner_path, size in self._sizes(top, os.path.join(relative, name)):
                    yield inner_path, size
        elif os.path.isfile(path) or os.path.islink(path):
            yield path_text(relative), os.lstat(path).st_size

    def missing(self):
        # type: () -> str
        """Return a path that was removed or has another size, or ""."""
        for top in self.point["aside"]:
            if not os.path.lexists(os_path(top)):
                return str(top)
        if not self.point["is_listed"]:
            data = [top for top in self.point["aside"] if os_path(top) != self.saved]
            emptied = [top for top in data if files.is_directory(os_path(top)) and not list_dir(os_path(top))]
            return emptied[0] if emptied else ""
        if read_json(self._list).get("stopped_at") != self.point["stopped_at"]:
            return path_text(self._list)
        for top in self.point["aside"]:
            missing = self.missing_in(os_path(top), os_path(top))
            if missing:
                return missing
        return ""

    def missing_in(self, directory, top):
        # type: (str, str) -> str
        """Return a path that a directory lacks of those that were moved to top, or ""."""
        sizes = read_json(self._list).get("sizes", {}).get(path_text(top), {})
        for relative, size in sorted(sizes.items()):
            path = _joined(directory, os_path(relative))
            info = status(path, follow=False)
            if info is None or info.st_size != size:
                return path_text(path)
        return ""

    def forget(self):
        # type: () -> None
        """Remove the package and the list."""
        files.remove_entry(self._own)


def link_or_copy(source, target):
    # type: (str, str) -> None
    make_dir(os.path.dirname(target))
    try:
        os.link(source, target)
    except OSError:  # another file system
        files.mirror_entry(source, target)
    files.sync_tree(os.path.dirname(target))


def _joined(top, relative):
    # type: (str, str) -> str
    return os.path.join(top, relative) if relative else top
