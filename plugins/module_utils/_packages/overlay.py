# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts whether a change fills an overlay file system.

A chown or a hard link copies a whole file from a lower layer to the upper one, unless the overlay has metacopy. So the
prediction is the size of all given files that are not in the upper layer yet. Inside a container that layer is hidden:
every file then counts, and the result says that it is not exact.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import procfs

METACOPY = "/sys/module/overlay/parameters/metacopy"
"""The kernel's default for the mount option of that name."""


def shortages(directories, mounts=procfs.MOUNT_TABLE):
    # type: (list[str], str) -> list[dict[str, t.Any]]
    """Return each overlay that has less free space than the files of these directories take up in its lower layers."""
    mount_by_point = {mount.point: mount for mount in procfs.mount_entries(mounts)}
    directories_by_point = {}  # type: dict[str, list[str]]
    for directory in {os.path.realpath(path) for path in directories if os.path.isdir(path)}:
        with_slash = os.path.join(directory, "")
        points_above = [point for point in mount_by_point if with_slash.startswith(os.path.join(point, ""))]
        if points_above:
            nearest = max(points_above, key=len)
            directories_by_point.setdefault(nearest, []).append(directory)

    too_small = []
    for point in sorted(directories_by_point):
        mount = mount_by_point[point]
        if "overlay" in mount.type:
            overlay = _describe(mount, directories_by_point[point])
            if overlay["needed"] > overlay["free"]:
                too_small.append(overlay)
    return too_small


def _describe(mount, directories):
    # type: (procfs.Mount, list[str]) -> dict[str, t.Any]
    """Return an overlay's path, the bytes that are needed and free, and whether the former are exact."""
    options = {}
    for option in mount.options:
        name, _equals, value = option.partition("=")
        options[name] = value
    upper = options.get("upperdir", "")
    disk = os.statvfs(mount.point)
    has_metacopy = options.get("metacopy", procfs.read_text(METACOPY).strip()) in ("on", "Y")

    needed = 0
    if not has_metacopy:
        for path in _files_below(directories):
            is_in_upper = upper and os.path.lexists(os.path.join(upper, os.path.relpath(path, mount.point)))
            if not is_in_upper:
                needed += _size_of(path)
    return {"path": mount.point, "needed": needed, "free": disk.f_bavail * disk.f_frsize, "exact": os.path.isdir(upper)}


def _files_below(directories):
    # type: (list[str]) -> set[str]
    """Return each file once, even if the directories are nested."""
    paths = set()
    for top in directories:
        for directory, _subdirectories, names in os.walk(top):
            for name in names:
                paths.add(os.path.join(directory, name))
    return paths


def _size_of(path):
    # type: (str) -> int
    try:
        return os.lstat(path).st_size
    except OSError:  # the server has removed it
        return 0
