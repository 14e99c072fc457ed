# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The type of a full backup's manifest, for the node and the controller. manifest.py describes the stored fields."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t

Machine = t.TypedDict("Machine", {"id": str, "addresses": "list[str]"}, total=False)

MachineComparison = t.TypedDict(
    "MachineComparison",
    {
        "has_names": bool,  # this machine has the backup's inventory name and host name
        "is_original": "t.Optional[bool]",  # it has written the backup; None if that cannot be told
        "host": str,  # this and the next two are its own
        "hostname": str,
        "addresses": "list[str]",
        "lost_addresses": "list[str]",  # those of the backup's machine that it lacks
    },
    total=False,
)

Undo = t.TypedDict(
    "Undo",
    {
        "time": float,  # of the stop for the restore, which identifies its point (_host/undo_points.py)
        "backups": "list[str]",  # the names of those that have replaced the server then
        "served": bool,  # the server responded before
        "is_shared": bool,  # an unfinished restore preceded it
        "furthest": str,  # the backup name that counts all restores since, if the point has several
    },
)

Manifest = t.TypedDict(
    "Manifest",
    {
        "format": int,
        "name": str,
        "product": str,
        "version": str,
        "host": str,
        "hostname": str,
        "machine": Machine,
        "began": float,
        "ended": float,
        "rank": float,
        "data": "dict[str, str]",
        "configuration": "list[str]",
        "supporting": "list[str]",
        "placeholders": "list[str]",
        "left_out": "list[dict[str, str]]",
        "groups": "list[dict[str, str]]",
        "absent": "list[str]",
        "links": "dict[str, str]",
        "package": "list[str]",
        "server": "dict[str, t.Any]",  # BackupServer and BackupProof in plugin_utils/_records/full_backup.py
        "proof": "dict[str, t.Any]",
        "bytes": int,
        "allocated_bytes": int,
        "files": int,
        "entries_sha256": str,
        "sha256": str,
        # Only a restore adds these, to its own copy:
        "on_machine": MachineComparison,  # from before the restore
        "given_package": str,  # the path of the package that takes the place of the backup's
        "rebuild": bool,  # see without_data.py
        "undo": Undo,  # the manifest describes the server before a restore
    },
    total=False,
)
"""manifest.read() guarantees the fields of its SHAPE. Read the others with get()."""
