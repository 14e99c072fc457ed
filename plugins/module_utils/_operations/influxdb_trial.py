# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_trial, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .._influxdb.trial.control import ARGUMENTS, trial

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SPEC = {"argument_spec": ARGUMENTS, "required_if": [("state", "completed", ["run_id"])]}  # type: Dict[str, Any]


def execute(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    return trial(params, check_mode)
