# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the configuration file of InfluxDB 0.10 to 1.x with the running server, to show what a restart would change.

It compares the settings that the server reports, its ports, and its access without credentials. Secrets are masked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._evidence import sentences_of, subjects_of
from .._http.connection import LOGIN
from .._influxdb.observe import pending

ARGUMENTS = {
    "product": {"type": "str", "choices": ["influxdb", "influxdb_data", "influxdb_meta"], "default": "influxdb"},
    "service": {"type": "str", "required": True},
    "program": {"type": "str", "required": True},
    "config": {"type": "path", "required": True},
    "url": {"type": "str", "required": True},
    "certificate": {"type": "path"},
    "username": LOGIN["username"],
    "password": LOGIN["password"],
    "timeout": {"type": "int", "default": 30},
}  # type: dict[str, dict[str, t.Any]]
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    changes = pending.of_v1(params)
    return {"changed": False, "differs": sentences_of(changes), "subjects": subjects_of(changes)}
