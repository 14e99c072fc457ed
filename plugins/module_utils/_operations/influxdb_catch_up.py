# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_catch_up, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._influxdb.schedule.catch_up import ARGUMENTS, catch_up
from .._typing import Any, Dict  # noqa: F401

SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return catch_up(params, check_mode)
