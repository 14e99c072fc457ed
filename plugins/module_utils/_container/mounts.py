# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a container's mounts for a Layout, and says which of them cannot hold a server's data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import stat

from .._host import procfs
from .._runtime import view
from .._runtime.engine import ANONYMOUS, pid_of
from .._runtime.layout import is_below

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VOLATILE = ("tmpfs", "ramfs")
REMOTE = ("nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "fuse.sshfs", "fuse.glusterfs", "fuse.s3fs", "fuse.rclone")


def describe(engine, container):
    # type: (Any, Dict[str, Any]) -> List[Dict[str, Any]]
    """Return the volumes and directories of a container. outside: the path beside which snapshots may go."""
    file_systems = procfs.mounts()
    mounts = [
        _described(engine, container, mount, file_systems)
        for mount in container["Mounts"]
        if mount["Type"] in ("bind", "volume")
    ]
    return sorted(mounts, key=lambda mount: mount["target"])


def _described(engine, container, mount, file_systems):
    # type: (Any, Dict[str, Any], Dict[str, Any], Dict[str, str]) -> Dict[str, Any]
    volume = {}  # type: Dict[str, Any]
    if mount["Type"] == "volume":
        volume = engine.inspect("volume", mount["Name"])
    options = volume.get("Options") or {}
    is_bound = "bind" in options.get("o", "")  # the engine mounts it only while the container runs
    source = os.path.realpath(options["device"] if is_bound else mount["Source"])
    source = os.path.normpath(os.path.join(source, _subpath(container, mount)))
    target = os.path.normpath(mount["Destination"])
    outside = source
    if volume and not is_bound:  # an engine takes every directory among its volumes for one
        outside = os.path.normpath(os.path.join(mount["Source"], "../../..", mount["Name"]))
    mount_point = max((point for point in file_systems if is_below(source, point)), key=len)
    problem = _problem(mount, "" if is_bound else options.get("type", ""), file_systems[mount_point])
    if not problem and _was_replaced(source, target, pid_of(container)):
        problem = "a directory that is no longer at {0}, so a new container would not get it".format(source)
    return {"source": source, "target": target, "is_writable": mount["RW"], "outside": outside, "problem": problem}


def _was_replaced(source, target, pid):
    # type: (str, str, int) -> bool
    """Return whether a running container has another directory than the host now has at the source, as after mv or mount."""
    try:
        mounted = os.stat(view.inside("/proc/{0}/root".format(pid), target))
    except OSError:  # it does not run
        return False
    if not stat.S_ISDIR(mounted.st_mode):  # an editor replaces a file, and the next start reads that
        return False
    return not os.path.isdir(source) or not os.path.samestat(mounted, os.stat(source))


def _subpath(container, mount):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    given = [one for one in container["HostConfig"].get("Mounts") or () if one["Target"] == mount["Destination"]]
    return str(
        mount.get("SubPath") or "".join((one.get("VolumeOptions") or {}).get("Subpath", "") for one in given)
    ).lstrip("/")


def _problem(mount, volume_type, file_system):
    # type: (Dict[str, Any], str, str) -> str
    if ANONYMOUS.match(mount.get("Name", "")):
        return "the anonymous volume {0}, which a stop can delete and a new container does not get".format(
            mount["Name"][:12]
        )
    if volume_type or mount.get("Driver") not in (None, "", "local"):
        return "the {0} volume {1}, which is mounted only while the container runs".format(
            volume_type or mount["Driver"], mount["Name"]
        )
    return (
        "a mount of the type {0}, which is not a local disk".format(file_system)
        if file_system in VOLATILE + REMOTE
        else ""
    )
