# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns the progress of a join. With check, it also tests whether an InfluxDB OSS server can become a data node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.join.directories import PARTS
from .._influxdb.join.inspection import inspect

CHECK = dict(
    {part: {"type": "path", "required": True} for part in PARTS},
    files={"type": "list", "elements": "path", "default": []},  # must exist outside the directories
    packages={"type": "list", "elements": "str", "default": []},  # must be removable; the server's first
    binary={"type": "path"},
    names={"type": "list", "elements": "str", "default": []},  # must resolve
    endpoints={"type": "list", "elements": "str", "default": []},  # HOST:PORT; must accept a connection
    addresses={"type": "list", "elements": "str", "default": []},  # must belong to this host
)
OPTIONS = {"state_dir": {"type": "path", "default": "/var/lib/dbfleet"}, "check": {"type": "dict", "options": CHECK}}
SPEC = {"argument_spec": OPTIONS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return inspect(params)
