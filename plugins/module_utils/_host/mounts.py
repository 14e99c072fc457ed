# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells from the mount table where a rename or a hard link is possible. Neither is tried."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from . import procfs
from .paths import free_space, os_path

WITHOUT_LINKS = ("vfat", "exfat", "vboxsf")
"""The types of file systems that have no hard links."""

Mount = collections.namedtuple("Mount", ["point", "device"])


def mount_table():
    # type: () -> dict[str, str]
    """Return the file system type of each mount point, whose path is in the form of the os module."""
    return {os_path(point): file_system for point, file_system in procfs.mounts().items()}


class Mounts(object):
    """The mount table. Hard links cannot cross mount points, not even two bind mounts of one file system."""

    def __init__(self):
        # type: () -> None
        self._type_by_point = mount_table()

    def _mount_of(self, path):
        # type: (str) -> Mount
        real_path = os.path.realpath(path)
        point = real_path
        while point not in self._type_by_point and point != os.sep:
            point = os.path.dirname(point)
        return Mount(point, free_space(real_path)["device"])

    def same(self, first, second):
        # type: (str, str) -> bool
        """Return whether two paths, which need not exist, have the same mount point and device."""
        return self._mount_of(first) == self._mount_of(second)

    def can_link(self, source, target):
        # type: (str, str) -> bool
        if not self.same(source, target):
            return False
        file_system = self._type_by_point.get(self._mount_of(source).point)
        return file_system not in WITHOUT_LINKS
