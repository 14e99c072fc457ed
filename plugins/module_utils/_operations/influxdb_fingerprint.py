# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_fingerprint, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .._influxdb.api.client import ARGUMENTS, connect
from .._influxdb.fingerprint.fingerprint import LEVELS, fingerprint
from .._typing import Any, Dict  # noqa: F401

OPTIONS = {
    "level": {"type": "str", "choices": list(LEVELS), "default": "points"},
    "row_budget": {"type": "int", "default": 0},
    "values": {"type": "bool", "default": False},
    "until": {"type": "str", "default": ""},
    "baseline": {"type": "dict"},
    "databases": {"type": "list", "elements": "str"},
    "compare_metadata": {"type": "bool", "default": True},
    "samples": {"type": "int", "default": 0},
    "max_differences": {"type": "int", "default": 20},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return fingerprint(params, connect(params), time.time)
