# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_install_info, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._host.command import run_command
from .._packages import installable
from .._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "arch": {"type": "str", "required": True},
    "relations": {"type": "dict", "default": {}},
    "files": {"type": "list", "elements": "path", "default": []},
    "deb_members": {"type": "list", "elements": "str", "default": []},
    "replaced": {"type": "list", "elements": "path", "default": []},
    "directories": {"type": "list", "elements": "path", "default": []},
    "service": {"type": "str"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "keep_unit": {"type": "bool", "default": False},
    "binary": {"type": "path"},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    description = installable.describe(params, params["replaced"], run_command)
    return dict(description, changed=False)
