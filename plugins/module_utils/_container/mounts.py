# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a container's mounts for a Layout, and says which of them cannot hold a server's data.

Data is safe only where the host reaches it while the container is stopped, and where the next container finds it again.
So these have a problem: an anonymous volume, a volume that is mounted only while the container runs, a file system in
memory or on a network, and a directory that was moved or mounted over since the start.

A file system is judged by its type alone. One that the lists here do not have counts as a local disk.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._runtime import view
from .._runtime.engine import (
    ANONYMOUS,
    SHORT_ID_LENGTH,
    Engine,  # noqa: F401
    pid_of,
)
from .._runtime.layout import is_below

VOLATILE = ("tmpfs", "ramfs")
REMOTE = ("nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "fuse.sshfs", "fuse.glusterfs", "fuse.s3fs", "fuse.rclone")


def describe(engine, container):
    # type: (Engine, dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the volumes and bind mounts of a container, sorted by target.

    Each has source, target, is_writable, is_anonymous, outside (the path beside which snapshots may go) and problem (or "").
    """
    file_systems = procfs.mounts()
    mounts = []
    for mount in container["Mounts"]:
        if mount["Type"] in ("bind", "volume"):
            mounts.append(_describe_mount(engine, container, mount, file_systems))
    return sorted(mounts, key=lambda mount: mount["target"])


def _describe_mount(engine, container, mount, file_systems):
    # type: (Engine, dict[str, t.Any], dict[str, t.Any], dict[str, str]) -> dict[str, t.Any]
    volume = {}  # type: dict[str, t.Any]
    if mount["Type"] == "volume":
        volume = engine.inspect("volume", mount["Name"])
    options = volume.get("Options") or {}
    binds_directory = "bind" in options.get("o", "")
    if binds_directory:  # the engine mounts it at the volume's path only while the container runs
        top = options["device"]
        volume_type = ""
    else:
        top = mount["Source"]
        volume_type = options.get("type", "")
    source = os.path.normpath(os.path.join(os.path.realpath(top), _subpath(container, mount)))
    target = os.path.normpath(mount["Destination"])

    outside = source
    if volume and not binds_directory:
        # An engine takes every directory among its volumes for one. The source is ENGINE/volumes/NAME/_data.
        outside = os.path.normpath(os.path.join(mount["Source"], "../../..", mount["Name"]))

    problem = _storage_problem(mount, volume_type, _file_system_of(source, file_systems))
    if not problem and _was_replaced(source, target, pid_of(container)):
        problem = "a directory that is no longer at {0}, so a new container would not get it".format(source)
    return {
        "source": source,
        "target": target,
        "is_writable": mount["RW"],
        "outside": outside,
        "problem": problem,
        "is_anonymous": bool(ANONYMOUS.match(mount.get("Name", ""))),
    }


def _file_system_of(path, file_systems):
    # type: (str, dict[str, str]) -> str
    """Return the type of the file system that has a path. file_systems: the types by mount point."""
    mount_points = [point for point in file_systems if is_below(path, point)]
    return file_systems[max(mount_points, key=len)]


def _was_replaced(source, target, pid):
    # type: (str, str, int) -> bool
    """Return whether a running container has another directory than is now at the source, as after mv or mount."""
    try:
        mounted = os.stat(view.inside(view.root_of(pid), target))
    except OSError:  # it does not run
        return False
    if not stat.S_ISDIR(mounted.st_mode):  # an editor replaces a file, and the next start reads that
        return False
    return not os.path.isdir(source) or not os.path.samestat(mounted, os.stat(source))


def _subpath(container, mount):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> str
    """Return the relative path of the part of a volume that is mounted, or "" for all of it."""
    if mount.get("SubPath"):
        return str(mount["SubPath"]).lstrip("/")
    for request in container["HostConfig"].get("Mounts") or ():
        if request["Target"] == mount["Destination"]:
            volume_options = request.get("VolumeOptions") or {}
            return str(volume_options.get("Subpath", "")).lstrip("/")
    return ""


def _storage_problem(mount, volume_type, file_system):
    # type: (dict[str, t.Any], str, str) -> str
    """Return why a kind of mount cannot hold data, or "". volume_type: a volume's option type, such as nfs."""
    if ANONYMOUS.match(mount.get("Name", "")):
        problem = "the anonymous volume {0}, which a stop can delete and a new container does not get"
        return problem.format(mount["Name"][:SHORT_ID_LENGTH])
    if volume_type or mount.get("Driver") not in (None, "", "local"):
        problem = "the {0} volume {1}, which is mounted only while the container runs"
        return problem.format(volume_type or mount["Driver"], mount["Name"])
    if file_system in VOLATILE + REMOTE:
        return "a mount of the type {0}, which is not a local disk".format(file_system)
    return ""
