# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Edits change.json, the record of a node's changes. node_info returns its content."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

from .. import _annotations as t  # noqa: F401
from .._host import change_record, downgrade_record

DOWNGRADE = {
    "id": {"type": "str", "required": True},
    "attempt": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "package": {"type": "dict", "required": True},  # name, and version with the revision
    "service": {"type": "str", "required": True},
    "notes": {"type": "dict", "default": {}},  # the product's further files: text by relative path
}
ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "open": {"type": "dict", "default": {}},  # by role: what returns the node to service; empty removes the entry
    "adopted": {"type": "dict", "default": {}},  # by change: a version to keep that the change did not install
    "downgrade": {"type": "dict", "options": DOWNGRADE},  # creates its backup directory
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Set or clear the open change of each given role, and store the adopted version of each given change."""
    record = change_record.read(params["state_dir"])
    before = copy.deepcopy(record)
    for role, details in params["open"].items():
        record["open"].pop(role, None)
        if details:
            record["open"][role] = details
    for change in record["changes"]:
        if change["id"] in params["adopted"]:
            change["adopted"] = params["adopted"][change["id"]]

    changed = record != before or bool(params.get("downgrade"))
    if changed and not check_mode:
        change_record.save(params["state_dir"], record)
        if params.get("downgrade"):
            downgrade_record.begin(params["state_dir"], params["downgrade"])
    return {"changed": changed}
