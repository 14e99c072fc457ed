# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Removes the backups, snapshots and packages of a node's verified changes, which then cannot be rolled back.

It removes nothing if the node is locked, or a change is unfinished or unverified. It never removes live data, migration
state, full backups outside the state directory, mount points or files in use. Check mode only measures.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._cleanup import former_formats, removal
from .._couchdb.config import live_formats
from .._errors import FleetError, problem_of
from .._host.binding import Binding
from .._host.paths import os_path
from .._product_names import ALL, COUCHDB

ARGUMENTS = {
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "products": {"type": "list", "elements": "str", "choices": ALL, "default": []},  # empty is all
    "data_dirs": {"type": "list", "elements": "path", "default": []},  # searched in addition to the recorded ones
    "remove_newer_data": {"type": "bool", "default": False},  # what a rollback moved aside; it may exist nowhere else
    "former_formats_needed_by": {"type": "list", "elements": "str", "default": []},  # other CouchDB members
    "username": {"type": "str"},  # a CouchDB administrator, to end the former formats in the running server
    "password": {"type": "str", "no_log": True},
    "accept": {"type": "list", "elements": "str", "default": []},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Clean the node, and end the former formats in its CouchDB, also if an earlier cleanup has emptied their file."""
    result = removal.clean(params, check_mode)
    if check_mode or "couchdb" not in result:
        return result
    state_dir = os_path(params["state_dir"])
    try:
        for path in former_formats.emptied(state_dir):
            if live_formats.end(_connect(state_dir, path, params)):
                result["changed"] = True
    except FleetError as error:  # the server may be stopped, and a cleanup needs no login
        result["former_formats_error"] = problem_of(error)
    return result


def _connect(state_dir, formats_file, params):
    # type: (str, str, dict[str, t.Any]) -> t.Any
    if Binding(state_dir, COUCHDB).read():
        raise FleetError("it runs in a container")
    if not params["username"] or not params["password"]:
        raise FleetError("cloudant_db_admin_user and cloudant_db_admin_password are not set")
    return live_formats.connect(formats_file, {"username": params["username"], "password": params["password"]})
