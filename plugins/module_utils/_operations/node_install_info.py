# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks whether a package can be installed: its dependencies, file conflicts, pins, and the files that it replaces.

The package need not be on the node. An empty one with the same relations is built in a temporary directory and tested.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._host.command import run_command
from .._packages import installable

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},  # with the revision, such as 1.8.10-1
    "arch": {"type": "str", "required": True},
    "relations": {"type": "dict", "default": {}},
    "files": {"type": "list", "elements": "path", "default": []},
    "deb_members": {"type": "list", "elements": "str", "default": []},  # what dpkg must be able to decompress
    "replaced": {"type": "list", "elements": "path", "default": []},  # other files that the change replaces
    "directories": {"type": "list", "elements": "path", "default": []},  # searched for unsafe links
    "service": {"type": "str"},  # its unit or init script must still work afterwards
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "keep_unit": {"type": "bool", "default": False},
    "binary": {"type": "path"},  # the server's binary, for an archive install
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    description = installable.describe(params, params["replaced"], run_command)
    return dict(description, changed=False)
