# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of a server as places (see _swap/places.py), which a rollback moves aside. dirs: the path of each part."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.paths import path_text
from ..._swap.places import LOST_AND_FOUND, Place, with_further
from . import placement
from .mirror import SHARD_DEPTH
from .options import FILES


def places(dirs):
    # type: (dict[str, str]) -> dict[str, Place]
    """Return the place of each part."""
    found = {}
    for part, path in dirs.items():
        if part in FILES:
            found[part] = Place(path, path, path, is_file=True, spared=[])
        else:
            live = os.path.realpath(path)
            found[part] = Place(path, live, path, is_file=False, spared=[os.path.join(live, LOST_AND_FOUND)])
    return found


def disks(dirs):
    # type: (dict[str, str]) -> list[str]
    """Return the mount points that hold the parts."""
    points = set()  # type: set[str]
    for place in places(dirs).values():
        points.update(place.disks())
    return sorted(points)


def aside(dirs, suffix):
    # type: (dict[str, str], str) -> list[str]
    """Return the directories to which the parts were moved, as text."""
    paths = []  # type: list[str]
    for path in dirs.values():
        paths += with_further(path + suffix)
    return sorted(path_text(path) for path in paths)


def bytes_to_copy(place):
    # type: (Place) -> dict[str, int]
    """Return the bytes that moving a place aside must copy, by the directory that has them now."""
    if place.is_file:
        return {}
    sizes = {}
    # A link moves without its target.
    for used in placement.usage(place.live):
        is_behind_link = os.path.realpath(used.directory) != used.directory
        if not is_behind_link and not place.can_rename(used.directory):
            sizes[used.directory] = used.immutable_bytes + used.mutable_bytes
    return sizes


def refuse_empty_shard(mount_point, data_dir):
    # type: (str, str) -> None
    """Raise FleetError if a mount point, which a restore would leave empty, is the directory of a shard.

    The server would open it as a shard, and could later give its id to a shard of another database.
    """
    names = os.path.relpath(mount_point, data_dir).split(os.sep)
    if len(names) == SHARD_DEPTH and names[0] != os.pardir and names[-1].isdigit():
        problem = "The shard {0} is a mount point, and the data to restore lacks it".format(path_text(mount_point))
        remedy = "stop the service, and unmount the shard for good; its files stay on that disk"
        raise FleetError(problem, remedy=remedy, reason="directory")
