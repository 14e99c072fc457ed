# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides where a snapshot goes and how much disk space it needs, without writing anything.

A snapshot is cheap where the immutable files of the data directory can be hard-linked. So the data goes into the backup
directory if links are possible there, or else beside the data directory if they are possible there. If neither works,
it is copied into the backup directory. The other parts, such as the WAL, are always copied into the backup directory.

Whether a link is possible is concluded from the mount table and the type of file system; none is tried.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._host.mounts import Mounts
from ..._host.paths import free_space, path_text, unless_removed
from ..._runtime.current import runtime
from ..v2.queues import with_queues
from .mirror import IMMUTABLE, RESERVE, STAT_BLOCK_BYTES

SNAPSHOTS_SUFFIX = ".dbfleet-snapshots"

Usage = collections.namedtuple("Usage", ["directory", "immutable_bytes", "mutable_bytes"])
"""The disk space of the files directly in a directory."""


def external_parent(data_dir, backup_dir):
    # type: (str, str) -> t.Optional[str]
    """Return a directory beside the data directory, if links are possible there but not in the backup directory."""
    mounts = Mounts()
    if mounts.can_link(data_dir, backup_dir):
        return None

    # It cannot be inside the data directory: the server takes every directory there for a database. It is outside a
    # container's mount if possible, because entry points change the owners in there.
    real_data_dir = os.path.realpath(data_dir)
    outside_mount = runtime().layout.mount_of(real_data_dir).get("outside")
    for neighbor in (outside_mount, real_data_dir):
        if neighbor and mounts.can_link(data_dir, neighbor + SNAPSHOTS_SUFFIX):
            return neighbor + SNAPSHOTS_SUFFIX
    return None


def usage(top):
    # type: (str) -> t.Iterator[Usage]
    """Yield the usage of each directory of a tree. A single file counts as a mutable one of its directory."""
    if os.path.isfile(top):
        yield Usage(os.path.dirname(top), 0, os.path.getsize(top))
    for directory, _children, names in os.walk(top, followlinks=True):
        immutable_bytes = 0
        mutable_bytes = 0
        for name in names:
            with unless_removed():
                info = os.stat(os.path.join(directory, name))
                size = min(info.st_size, STAT_BLOCK_BYTES * info.st_blocks)  # without the holes of a sparse file
                if name.endswith(IMMUTABLE):
                    immutable_bytes += size
                else:
                    mutable_bytes += size
        yield Usage(directory, immutable_bytes, mutable_bytes)


def mutable_bytes_in(top):
    # type: (str) -> int
    """Return the disk space of the files of a tree that a snapshot always copies."""
    return sum(used.mutable_bytes for used in usage(top))


def bytes_on_device(needs, device):
    # type: (dict[str, int], int) -> int
    """Return how many of the bytes that some paths need go to one device."""
    return sum(size for path, size in needs.items() if free_space(path)["device"] == device)


def plan(dirs, backup_dir):
    # type: (dict[str, str], str) -> dict[str, t.Any]
    """Describe the snapshot that would be taken now.

    copied_bytes are needed at once. linked_bytes take no space until the server compacts or drops their files.
    spare_bytes is the free space on the data's disk after the copies, less a reserve.
    """
    mounts = Mounts()
    data_target = external_parent(dirs["data"], backup_dir) or backup_dir

    # A directory below the data directory can be on another mount, so each is judged by itself.
    linked_bytes = 0
    unlinkable_bytes = 0
    mutable_bytes = 0
    for used in usage(dirs["data"]):
        mutable_bytes += used.mutable_bytes
        if used.immutable_bytes and mounts.can_link(used.directory, data_target):
            linked_bytes += used.immutable_bytes
        else:
            unlinkable_bytes += used.immutable_bytes

    other_parts = [path for part, path in with_queues(dirs).items() if part != "data"]
    needs = {backup_dir: sum(mutable_bytes_in(path) for path in other_parts)}
    needs[data_target] = needs.get(data_target, 0) + mutable_bytes + unlinkable_bytes
    copied_bytes = sum(needs.values())

    data_disk = free_space(dirs["data"])
    spare_bytes = data_disk["free"] - RESERVE - bytes_on_device(needs, data_disk["device"])
    links_all = not unlinkable_bytes and mounts.can_link(dirs["data"], data_target)
    free_bytes = {path: free_space(path)["free"] for path in needs}
    return {
        "mode": "link" if links_all else "copy",
        "path": path_text(data_target),
        "bytes": linked_bytes + copied_bytes,
        "copied_bytes": copied_bytes,
        "free_bytes": min(free_bytes.values()),
        "linked_bytes": linked_bytes,
        "spare_bytes": max(0, spare_bytes),
        "fits": all(free_bytes[path] >= size + RESERVE for path, size in needs.items()),
    }
