# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds and removes the settings that a CouchDB node needs during a version change. Check mode only lists the files.

prepared  configures the start of version, which replaces source
settled   restores the maintenance flag, and removes the file of the former formats if version is before 3.4
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._couchdb.config.own_settings import OwnSettings
from .._errors import FleetError

ARGUMENTS = {
    "state": {"type": "str", "choices": ["prepared", "settled"], "required": True},
    "version": {"type": "str", "required": True},
    "source": {"type": "str"},
    "members": {"type": "list", "elements": "str", "default": []},  # the versions in the cluster
    "maintenance": {"type": "bool", "default": True},  # whether version starts in maintenance mode
    "etc_dir": {"type": "path", "default": "/opt/couchdb/etc"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
}
SPEC = {"argument_spec": ARGUMENTS, "required_if": [("state", "prepared", ["source"])]}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Prepare or settle the configuration for a version, and return the files that changed."""
    should_write = not check_mode
    try:
        settings = OwnSettings(params["etc_dir"], params["state_dir"])
        if params["state"] == "prepared":
            changed_files = settings.prepare(
                params["source"],
                params["version"],
                params["members"],
                should_write,
                in_maintenance=params["maintenance"],
            )
        else:
            changed_files = settings.settle(params["version"], should_write)
        return {"changed": bool(changed_files), "files": changed_files, "preserve": settings.preserved()}
    except EnvironmentError as error:
        raise FleetError(
            "Cannot edit the configuration: {0}".format(error),
            remedy="check etc_dir, its free space and its attributes",
        )
