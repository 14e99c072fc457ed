# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_backup, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._influxdb.storage.backup import KINDS, backup
from .._runtime.current import runtime

ARGUMENTS = {
    "kind": {"type": "str", "choices": list(KINDS), "required": True},
    "dest": {"type": "path"},
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "host": {"type": "str", "default": "127.0.0.1:8088"},
    "databases": {"type": "list", "elements": "str", "default": []},
    "only_database": {"type": "str"},
    "shards": {"type": "list", "elements": "dict", "default": []},
    "data_dir": {"type": "path"},
    "timeout": {"type": "int"},
    "verify_only": {"type": "bool", "default": False},
}
REQUIRED = [("kind", kind, ["dest"]) for kind in KINDS if kind != "none"]
SPEC = {"argument_spec": ARGUMENTS, "required_if": REQUIRED}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    run_tool = runtime().tool(params["dest"])
    return backup(params, run_tool, time.time, check_mode)
