# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module node_start_info, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .._evidence import sentences_of, subjects_of
from .._host.start_needs import unmet
from .._http.ready import Probe, describe
from .._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "service": {"type": "str", "required": True},
    "user": {"type": "str", "default": "root"},
    "process": {"type": "int"},
    "read": {"type": "list", "elements": "path", "default": []},
    "write": {"type": "list", "elements": "path", "default": []},
    "suffixes": {"type": "list", "elements": "str", "default": []},
    "certificate": {"type": "path"},
    "key": {"type": "path", "no_log": False},
    "hosts": {"type": "list", "elements": "str", "default": []},
    "ready": {"type": "dict"},
}  # type: Dict[str, Dict[str, Any]]
PAUSES = (0.0, 1.0, 3.0)
"""Seconds before each attempt. One reset connection or failed backend must not refuse a node."""
SPEC = {"argument_spec": ARGUMENTS}  # type: Dict[str, Any]


def _failure_of(probe):
    # type: (Probe) -> str
    for pause in PAUSES:
        time.sleep(pause)
        response = probe.request(probe.timeout)
        if probe.passes(response):
            return ""
    return describe(response)


def execute(params, _check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    not_ready = ""
    if params["ready"]:
        not_ready = _failure_of(Probe(**params["ready"]))
    problems = unmet(params)
    return {
        "changed": False,
        "problems": sentences_of(problems),
        "subjects": subjects_of(problems),
        "not_ready": not_ready,
    }
