# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combines node_info and influxdb_shard_info for InfluxDB 0.10 to 1.x in one call. The server is not queried."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .. import _node_info as node
from .._errors import FleetError
from .._influxdb.formats.shards import DIRECTORY_OPTIONS, survey
from .._influxdb.server.reverted import reverted_settings
from .._product_names import INFLUXDB

ARGUMENTS = dict(
    DIRECTORY_OPTIONS,
    package={"type": "str", "default": "influxdb"},
    program={"type": "str", "default": "influxd"},
    service={"type": "str", "default": "influxdb"},
    files={"type": "list", "elements": "path", "default": []},  # to read, with their secrets masked
    state_dir={"type": "path", "default": "/var/lib/dbfleet"},
    wait={"type": "int", "default": 0},  # seconds to wait for a running swap
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def inspect_node(options, uid):
    # type: (dict[str, t.Any], int) -> dict[str, t.Any]
    """Return the node's facts, the requested files, and a scan of InfluxDB's directories."""
    facts = node.inspect_node(dict(options, product=INFLUXDB, environment_prefix="INFLUXDB_", others=[]), uid)
    facts["node"]["reverted"] = reverted_settings(options["state_dir"])
    return {
        "changed": False,
        "node": facts["node"],
        "files": facts["files"],
        "folders": scan_directories(options, facts["node"]["service"]),
    }


def scan_directories(options, service):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the result of influxdb_shard_info, or {} if it fails."""
    directories = {name: options[name] for name in list(DIRECTORY_OPTIONS) + ["state_dir"]}  # type: dict[str, t.Any]
    try:
        return survey(dict(directories, user=service["user"], group=None, process=service["pid"]))
    except FleetError:
        return {}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return inspect_node(params, os.geteuid())
