# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what a node needs a controller for. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os

from .._product_names import concerns
from . import change_record, journal
from .store import read_json

HOOKS = "hooks"
DRAIN = "drain"
"""The pending hooks began with before_node, or an earlier release did not say."""
CHANGE = "change"


def left_out(state_dir, product=""):
    # type: (str, str) -> list[str]
    """Return what may keep the node out of service until a run ends it: any of CHANGE, HOOKS and DRAIN."""
    causes = []
    join_path = os.path.join(state_dir, "join.json")
    is_joining = os.path.exists(join_path) and not read_json(join_path).get("finished")
    roles = list(change_record.read(state_dir)["open"])
    if is_joining:
        roles.append("influxdb_to_enterprise")
    if any(concerns(role, product) for role in roles):
        causes.append(CHANGE)
    try:
        with open(os.path.join(state_dir, "hooks-pending"), "rb") as stream:
            marker = stream.read()
    except EnvironmentError as error:  # a live run may remove the file at any moment
        if error.errno not in (errno.ENOENT, errno.ENOTDIR):
            raise
        return causes
    causes.append(HOOKS)
    if b"undrained" not in marker:
        causes.append(DRAIN)
    return causes


def is_at_work(state_dir, run_id):
    # type: (str, str) -> bool
    """Return whether a run has begun a phase or a hook, and not ended it successfully."""
    entry = journal.last_of_change(state_dir, run_id)
    return bool(entry) and entry.get("status") != "ok"
