# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the files and addresses that a service needs at its next start, as its user. It starts no server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._evidence import sentences_of, subjects_of
from .._host.start_needs import unmet
from .._http.ready import Probe, describe

ARGUMENTS = {
    "service": {"type": "str", "required": True},
    "user": {"type": "str", "default": "root"},
    "process": {"type": "int"},  # the running server, whose capabilities count
    "read": {"type": "list", "elements": "path", "default": []},
    "write": {"type": "list", "elements": "path", "default": []},  # must be writable, or possible to create
    "suffixes": {"type": "list", "elements": "str", "default": []},  # of files below write that must be writable too
    "certificate": {"type": "path"},
    "key": {"type": "path", "no_log": False},  # a path; not needed if certificate contains the key
    "hosts": {"type": "list", "elements": "str", "default": []},  # the addresses and names that the server listens on
    "ready": {"type": "dict"},  # a probe as for node_swap, to try on the running server
}  # type: dict[str, dict[str, t.Any]]
PAUSES = (0.0, 1.0, 3.0)
"""Seconds before each attempt. One reset connection or failed backend must not refuse a node."""
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def _failure_of(probe):
    # type: (Probe) -> str
    for pause in PAUSES:
        time.sleep(pause)
        response = probe.request(probe.timeout)
        if probe.passes(response):
            return ""
    return describe(response)


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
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
