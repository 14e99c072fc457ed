# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides where a snapshot goes and how much disk space it needs, without writing anything."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host import procfs
from ..._host.paths import free_space, path_text
from ..._runtime.current import runtime
from ..formats.shard import unless_removed
from ..v2.queues import with_queues
from .mirror import IMMUTABLE, RESERVE

try:
    from typing import Any, Dict, Iterator, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SNAPSHOTS_SUFFIX = ".dbfleet-snapshots"
WITHOUT_LINKS = ("vfat", "exfat", "vboxsf")


class Mounts(object):
    """Hard links cannot cross mount points, not even two bind mounts of one file system."""

    def __init__(self):
        # type: () -> None
        self._types = procfs.mounts()

    def _of(self, path):
        # type: (str) -> Tuple[str, int]
        point = path = os.path.realpath(path)
        while point not in self._types and point != os.sep:
            point = os.path.dirname(point)
        return point, free_space(path)["device"]

    def same(self, first, second):
        # type: (str, str) -> bool
        return self._of(first) == self._of(second)

    def can_link(self, source, target):
        # type: (str, str) -> bool
        return self.same(source, target) and self._types.get(self._of(source)[0]) not in WITHOUT_LINKS


def external_parent(data_dir, backup_dir):
    # type: (str, str) -> Optional[str]
    """Return the directory beside the data directory, if links are possible there but not in the backup directory.

    It cannot be inside the data directory: the server takes every directory there for a database. It is outside a container's mount if
    possible, because entry points change the owners in there.
    """
    mounts, real = Mounts(), os.path.realpath(data_dir)
    places = [path + SNAPSHOTS_SUFFIX for path in (runtime().layout.mount_of(real).get("outside"), real) if path]
    return (
        None
        if mounts.can_link(data_dir, backup_dir)
        else next((path for path in places if mounts.can_link(data_dir, path)), None)
    )


def usage(top):
    # type: (str) -> Iterator[Tuple[str, int, int]]
    """Yield each directory with the bytes that its immutable and its other files take on disk."""
    if os.path.isfile(top):
        yield os.path.dirname(top), 0, os.path.getsize(top)
    for directory, _children, names in os.walk(top, followlinks=True):
        sizes = {True: 0, False: 0}
        for name in names:
            with unless_removed():
                info = os.stat(os.path.join(directory, name))
                sizes[name.endswith(IMMUTABLE)] += min(info.st_size, 512 * info.st_blocks)
        yield directory, sizes[True], sizes[False]


def plan(dirs, backup_dir):
    # type: (Dict[str, str], str) -> Dict[str, Any]
    """Describe the snapshot that would be taken now, as influxdb_snapshot_info documents it."""
    mounts, target = Mounts(), external_parent(dirs["data"], backup_dir) or backup_dir
    linked = unlinkable = mutable = 0
    for directory, immutable, other in usage(dirs["data"]):
        mutable += other
        if immutable and mounts.can_link(directory, target):
            linked += immutable
        else:
            unlinkable += immutable
    in_backup = sum(
        size for part, top in with_queues(dirs).items() if part != "data" for _directory, _immutable, size in usage(top)
    )
    needs = {backup_dir: in_backup}
    needs[target] = needs.get(target, 0) + mutable + unlinkable
    disk = free_space(dirs["data"])
    beside = sum(size for path, size in needs.items() if free_space(path)["device"] == disk["device"])
    return {
        "mode": "copy" if unlinkable or not mounts.can_link(dirs["data"], target) else "link",
        "path": path_text(target),
        "bytes": linked + sum(needs.values()),
        "copied_bytes": sum(needs.values()),
        "free_bytes": min(free_space(path)["free"] for path in needs),
        "linked_bytes": linked,
        "spare_bytes": max(0, disk["free"] - RESERVE - beside),
        "fits": all(free_space(path)["free"] >= size + RESERVE for path, size in needs.items()),
    }
