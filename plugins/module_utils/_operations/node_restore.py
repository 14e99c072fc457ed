# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_restore, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import uuid

from .._product_names import COUCHDB, INFLUXDB
from .._restore.call import Call
from .._restore.container import ContainerHost
from .._restore.host import host_for
from .._typing import Any, Dict  # noqa: F401

STATES = [
    "inspected",
    "prepared",
    "stopped",
    "replaced",
    "started",
    "absent",
    "predicted",
    "reviewed",
    "joined",
    "indexed",
    "rebuilt",
]
CREDENTIALS = {
    "username": {"type": "str"},
    "password": {"type": "str", "no_log": True},
    "token": {"type": "str", "no_log": True},
}
PACKAGE = {"path": {"type": "path", "required": True}, "version": {"type": "str", "required": True}}
ARGUMENTS = {
    "state": {"type": "str", "choices": STATES, "default": "inspected"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "directory": {"type": "path"},
    "host": {"type": "str", "required": True},
    "source": {"type": "str"},
    "name": {"type": "str"},
    "members": {"type": "list", "elements": "str"},
    "package": {"type": "dict", "options": PACKAGE},
    "product": {"type": "str", "choices": [INFLUXDB, COUCHDB]},
    "again": {"type": "bool", "default": False},
    "accept": {"type": "list", "elements": "str", "default": []},
    "keep_expired": {"type": "bool", "default": False},
    "drill": {"type": "bool", "default": False},
    "rebuild": {"type": "bool", "default": False},
    "peers": {"type": "list", "elements": "str", "default": []},
    "credentials": {"type": "dict", "options": CREDENTIALS},
    "bandwidth": {"type": "float", "default": 0},
    "wait": {"type": "float", "default": 8},
    "run": {"type": "str"},
    "timeout": {"type": "int"},
    "stall_timeout": {"type": "int", "default": 1800},
    "reconnect_timeout": {"type": "int", "default": 300},
}
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def _host_of(manifest, state_dir):
    # type: (Dict[str, Any], str) -> Any
    if manifest["server"].get("container"):
        return ContainerHost(manifest, state_dir)
    return host_for(manifest, state_dir)


def execute(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Inspect the node, or start or follow the work. The action plugin handles the timeouts."""
    call = Call(dict(options, run=options["run"] or uuid.uuid4().hex), _host_of)
    if options["state"] in ("predicted", "reviewed"):
        return call.outlook(check_mode)
    if check_mode or options["state"] == "inspected":
        return dict(call.inspect())
    return call.follow()
