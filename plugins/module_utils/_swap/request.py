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

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError

# The states that can be requested. Each is also the outcome of a swap that ends in it.
SWAPPED = "swapped"
RESTORED = "restored"
# The other outcomes.
UNCHANGED = "unchanged"
FAILED = "failed"

MANUAL_ROLLBACK = "manual"
"""The value of the option rollback that leaves a failed upgrade as it is."""

DEFAULT_MODE = 0o644

Package = collections.namedtuple("Package", ["path", "name", "version", "sha256"])
"""A staged package file. sha256: None if it is not to be verified."""

FileSpec = collections.namedtuple("FileSpec", ["src", "dest", "uid", "gid", "mode", "replaces"])
"""A staged file and its destination.

uid, gid and mode: None for those of the file that is replaced. replaces: the SHA-256 that this file must have, or None.
"""

Request = collections.namedtuple(
    "Request",
    [
        "id",
        "state",  # SWAPPED or RESTORED
        "run",  # shared by the calls that expect the same result
        "package",  # the new version; a rollback may have None
        "rollback_package",  # the old version, or None
        "files",  # the FileSpecs of an upgrade
        "keep",  # paths to copy while the service is stopped
        "rollback",  # "auto" or MANUAL_ROLLBACK
        "stop_first",  # install after the stop, because the package's scripts would start the service
        "serving",  # require a healthy service before an upgrade
        "put_back",  # when a rollback restores the copy of keep: "if_needed" or "always"
        "directories",  # data directories, whose owner and mode no installation may change
        "keep_unit",  # preserve the service's files even if they are unedited
        "left_by_new",  # folder and pattern of files that the old version would misread
        "displaced",  # the Packages whose files conflict with the new one
        "preserve",  # paths that no installation may change
        "rollback_files",  # the FileSpecs of a rollback
        "roll_forward",  # return to the new version if a requested rollback fails
    ],
)
"""The options of node_swap."""

Node = collections.namedtuple(
    "Node",
    [
        "service",
        "packages",
        "processes",
        "probe",  # of the new version
        "old_probe",
        "log",  # the output of the swap's own commands
        "service_log",
        "run_command",
        "finish",  # waits for a launched process
        "now",  # the wall clock
        "clock",  # monotonic
        "sleep",
    ],
)
"""A swap's access to the node."""

Observation = collections.namedtuple(
    "Observation",
    [
        "installed",  # the product's package
        "are_files_placed",  # all of the upgrade's files are as requested
        "service",  # its State according to the service manager
        "process",  # the one that serves, or None if none was found
        "response",  # to the new version's probe
        "old_response",
    ],
)
"""The node at one moment."""


def package_from(option):
    # type: (t.Optional[dict[str, t.Any]]) -> t.Optional[Package]
    return Package(**option) if option else None


def file_from(option):
    # type: (dict[str, t.Any]) -> FileSpec
    """Convert an element of the option files. Raises FleetError for an unknown owner or group, or an invalid mode."""
    mode = option.get("mode")
    try:
        uid = _uid(option.get("owner"))
        gid = _gid(option.get("group"))
        if mode is not None:
            mode = int(mode, 8)
    except ValueError:
        raise FleetError("the mode of {0} is {1!r}".format(option["dest"], mode), "octal digits such as '0640'")
    return FileSpec(option["src"], option["dest"], uid, gid, mode, option.get("replaces"))


def _uid(owner):
    # type: (t.Optional[str]) -> t.Optional[int]
    if owner is None:
        return None
    if owner.isdigit():
        return int(owner)
    try:
        return pwd.getpwnam(owner).pw_uid
    except KeyError:
        raise FleetError("there is no user {0} on this node".format(owner))


def _gid(group):
    # type: (t.Optional[str]) -> t.Optional[int]
    if group is None:
        return None
    if group.isdigit():
        return int(group)
    try:
        return grp.getgrnam(group).gr_gid
    except KeyError:
        raise FleetError("there is no group {0} on this node".format(group))


def wanted_properties(spec, former):
    # type: (FileSpec, dict[str, t.Any]) -> dict[str, t.Any]
    """Return a file's owner and mode: as requested, else those of the file it replaces, else the defaults."""
    return {
        "uid": former.get("uid", os.geteuid()) if spec.uid is None else spec.uid,
        "gid": former.get("gid", os.getegid()) if spec.gid is None else spec.gid,
        "mode": former.get("mode", DEFAULT_MODE) if spec.mode is None else spec.mode,
    }
