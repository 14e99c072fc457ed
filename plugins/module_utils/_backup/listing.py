# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists a host's finished backups, and identifies their file system."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host.paths import free_space, os_path, path_text
from .._host.procfs import mount_entries, read_text
from . import damage
from .records import Manifest  # noqa: F401

NETWORK_TYPES = ("nfs", "nfs4", "cifs", "smb3", "ceph", "lustre", "fuse.glusterfs", "fuse.sshfs")
LOOPBACK = ("localhost", "127.", "[::1]")
"""Behind such a server, as with a TLS tunnel, each node may have other storage."""


def inspect(directory, host, state_dir, find_losses):
    # type: (str, str, str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of node_backup's state inspected. find_losses: see damage.py, by product."""
    finished = damage.finished(directory, host)
    damaged = damage.of_newest(finished, find_losses)
    backups = [_summary(stored.path, stored.manifest) for stored in finished]
    for backup in backups:
        backup["damage"] = damaged.get(backup["name"], [])
    state_disk = free_space(os_path(state_dir))
    device = free_space(os_path(directory))["device"]
    return {
        "changed": False,
        "backups": backups,
        "file_system": file_system(device),
        "shares_state_disk": device == state_disk["device"],
        "state_free_bytes": state_disk["free"],
    }


def _summary(path, written):
    # type: (str, Manifest) -> dict[str, t.Any]
    return {
        "name": path_text(os.path.basename(path)),
        "path": path_text(path),
        "product": written["product"],
        "version": written["version"],
        "began": written["began"],
        "ended": written["ended"],
        "bytes": written["allocated_bytes"],
        "files": written["files"],
        "proof": written["proof"],
        "members": written["server"].get("members", []),
    }


def file_system(device, proc="/proc"):
    # type: (int, str) -> str
    """Return a name that two nodes have in common only if they share the file system."""
    number = "{0}:{1}".format(os.major(device), os.minor(device))
    for mount in mount_entries(proc + "/self/mountinfo"):
        is_remote = mount.type in NETWORK_TYPES and not mount.source.lstrip("/").startswith(LOOPBACK)
        if is_remote and mount.device == number:
            return str(mount.source)
    return "{0} {1}".format(read_text(proc + "/sys/kernel/random/boot_id").strip(), number)
