# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a container's mounts for a Layout, and says which of them cannot hold a server's data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import procfs
from .._runtime.engine import ANONYMOUS
from .._runtime.layout import is_below

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

VOLATILE = ("tmpfs", "ramfs")
REMOTE = ("nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "fuse.sshfs", "fuse.glusterfs", "fuse.s3fs", "fuse.rclone")


def describe(engine, container):
    # type: (Any, Dict[str, Any]) -> List[Dict[str, Any]]
    """outside: the path beside which snapshots may go. An engine takes every directory among its volumes for one."""
    found, types = [], procfs.mounts()
    for one in [mount for mount in container["Mounts"] if mount["Type"] in ("bind", "volume")]:
        volume = engine.inspect("volume", one["Name"]) if one["Type"] == "volume" else {}
        options = volume.get("Options") or {}
        is_bound = "bind" in options.get("o", "")  # the engine mounts it only while the container runs
        source = os.path.realpath(options["device"] if is_bound else one["Source"])
        source = os.path.normpath(os.path.join(source, _subpath(container, one)))
        kind = types[max((point for point in types if is_below(source, point)), key=len)]
        beside_volumes = os.path.normpath(os.path.join(one["Source"], "../../..", one.get("Name", "")))
        found.append(
            {
                "source": source,
                "target": os.path.normpath(one["Destination"]),
                "is_writable": one["RW"],
                "outside": beside_volumes if volume and not is_bound else source,
                "problem": _problem(one, "" if is_bound else options.get("type", ""), kind),
            }
        )
    return sorted(found, key=lambda one: one["target"])


def _subpath(container, mount):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    given = [one for one in container["HostConfig"].get("Mounts") or () if one["Target"] == mount["Destination"]]
    return str(mount.get("SubPath") or "".join((one.get("VolumeOptions") or {}).get("Subpath", "") for one in given)).lstrip("/")


def _problem(mount, volume_type, file_system):
    # type: (Dict[str, Any], str, str) -> str
    if ANONYMOUS.match(mount.get("Name", "")):
        return "the anonymous volume {0}, which a stop can delete and a new container does not get".format(mount["Name"][:12])
    if volume_type or mount.get("Driver") not in (None, "", "local"):
        return "the {0} volume {1}, which is mounted only while the container runs".format(volume_type or mount["Driver"], mount["Name"])
    return "a mount of the type {0}, which is not a local disk".format(file_system) if file_system in VOLATILE + REMOTE else ""
