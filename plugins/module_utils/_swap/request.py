# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of a swap: its request, its access to the node and the observed state."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import grp
import os
import pwd

from .._errors import FleetError

try:
    from typing import Any, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Package = collections.namedtuple("Package", ["path", "name", "version", "sha256"])
FileSpec = collections.namedtuple("FileSpec", ["src", "dest", "uid", "gid", "mode", "replaces"])
"""uid, gid and mode: None for those of the file that is replaced. replaces: the SHA-256 that this file must have, or None."""

Request = collections.namedtuple(
    "Request",
    [
        "id",
        "state",
        "run",
        "package",
        "rollback_package",
        "files",
        "keep",
        "rollback",
        "stop_first",
        "serving",
        "put_back",
        "directories",
        "keep_unit",
        "left_by_new",
        "displaced",
        "preserve",
        "rollback_files",
        "roll_forward",
    ],
)
Node = collections.namedtuple(
    "Node",
    [
        "service",
        "packages",
        "processes",
        "probe",
        "old_probe",
        "log",
        "service_log",
        "run_command",
        "finish",
        "now",
        "clock",
        "sleep",
    ],
)
"""A swap's access to the node. probe and old_probe test the new and the old version; finish waits for a launched process."""

Observation = collections.namedtuple(
    "Observation", ["installed", "placed", "state", "process", "response", "old_response"]
)
"""The node at one moment. placed: all files are as requested; process: the one that serves, None if none was found."""


def package_from(value):
    # type: (Optional[Dict[str, Any]]) -> Optional[Package]
    return Package(**value) if value else None


def file_from(value):
    # type: (Dict[str, Any]) -> FileSpec
    mode = value.get("mode")
    try:
        owner = _uid(value.get("owner")), _gid(value.get("group"))
        return FileSpec(value["src"], value["dest"], owner[0], owner[1], mode and int(mode, 8), value.get("replaces"))
    except ValueError:
        raise FleetError("the mode of {0} is {1!r}".format(value["dest"], mode), "octal digits such as '0640'")


def _uid(owner):
    # type: (Optional[str]) -> Optional[int]
    try:
        return None if owner is None else int(owner) if owner.isdigit() else pwd.getpwnam(owner).pw_uid
    except KeyError:
        raise FleetError("there is no user {0} on this node".format(owner))


def _gid(group):
    # type: (Optional[str]) -> Optional[int]
    try:
        return None if group is None else int(group) if group.isdigit() else grp.getgrnam(group).gr_gid
    except KeyError:
        raise FleetError("there is no group {0} on this node".format(group))


def wanted_properties(spec, former):
    # type: (FileSpec, Dict[str, Any]) -> Dict[str, Any]
    """Return a file's owner and mode: as requested, else those of the file it replaces, else the defaults."""
    return {
        "uid": former.get("uid", os.geteuid()) if spec.uid is None else spec.uid,
        "gid": former.get("gid", os.getegid()) if spec.gid is None else spec.gid,
        "mode": former.get("mode", 0o644) if spec.mode is None else spec.mode,
    }
