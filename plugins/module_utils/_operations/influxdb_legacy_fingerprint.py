# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_legacy_fingerprint, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .._influxdb.legacy.client import ARGUMENTS
from .._influxdb.legacy.connection import connect
from .._influxdb.legacy.fingerprint import LEVELS, fingerprint
from .._typing import Any, Dict  # noqa: F401

OPTIONS = dict(
    ARGUMENTS,
    level={"type": "str", "choices": list(LEVELS), "default": "points"},
    bucket={"type": "str", "default": "7d"},
    row_budget={"type": "int", "default": 0},
    values={"type": "bool", "default": False},
    until={"type": "str", "default": ""},
    since={"type": "str", "default": ""},
    baseline={"type": "dict"},
    max_differences={"type": "int", "default": 20},
)
SPEC = {"argument_spec": OPTIONS}  # type: Dict[str, Any]


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return fingerprint(params, connect(params), time.time)
