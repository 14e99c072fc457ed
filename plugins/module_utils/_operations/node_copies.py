# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_copies, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._host import copies

ARGUMENTS = {
    "paths": {"type": "list", "elements": "path", "required": True},
    "dest": {"type": "path", "required": True},
}
# Only steps may begin a new attempt. That removes the parent of dest, which for them is the backup of an earlier one.
SPEC = {"argument_spec": dict(ARGUMENTS, attempt={"type": "str"})}  # type: dict[str, t.Any]


def keep(paths, dest, attempt, check_mode):
    # type: (list[str], str, t.Optional[str], bool) -> dict[str, t.Any]
    """Copy the files to dest, or verify the copies that are already there. A new attempt always copies afresh."""
    if attempt and not check_mode:
        copies.retire_attempt(os.path.dirname(dest), attempt)

    reuses_copies = bool(copies.read(dest)) and not attempt
    if reuses_copies:
        manifest = copies.verify(dest)
    elif check_mode:
        return {"changed": True, "path": dest}
    else:
        manifest = copies.keep(paths, dest, follow=True)
    size = sum(entry["bytes"] for entry in manifest["files"])
    return dict(manifest, changed=not reuses_copies, path=dest, bytes=size)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return keep(params["paths"], params["dest"], params.get("attempt"), check_mode)
