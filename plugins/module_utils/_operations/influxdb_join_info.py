# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_join_info, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._influxdb.join.directories import PARTS
from .._influxdb.join.inspection import inspect
from .._typing import Any, Dict  # noqa: F401

CHECK = dict(
    {part: {"type": "path", "required": True} for part in PARTS},
    files={"type": "list", "elements": "path", "default": []},
    packages={"type": "list", "elements": "str", "default": []},
    binary={"type": "path"},
    names={"type": "list", "elements": "str", "default": []},
    endpoints={"type": "list", "elements": "str", "default": []},
    addresses={"type": "list", "elements": "str", "default": []},
)
OPTIONS = {"state_dir": {"type": "path", "default": "/var/lib/dbfleet"}, "check": {"type": "dict", "options": CHECK}}
SPEC = {"argument_spec": OPTIONS}  # type: Dict[str, Any]


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return inspect(params)
