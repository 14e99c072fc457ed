# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects an InfluxDB 2 node, its service, its data and its API in one call. It changes nothing.

The paths and the address are those of the next start: influxd print-config runs with the service's user, flags and
environment.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .. import _annotations as t  # noqa: F401
from .. import _node_info
from .._host.command import run_command
from .._host.run_state import wait_for_swap
from .._influxdb.conversion import inspection
from .._packages import installed
from .._product_names import INFLUXDB
from .._runtime.current import runtime

PACKAGE = "influxdb2"
ARGUMENTS = {
    "previous_package": {"type": "str", "default": "influxdb"},  # described if influxdb2 is not installed
    "program": {"type": "path", "default": "/usr/bin/influxd"},
    "service": {"type": "str", "default": "influxdb"},
    "token": {"type": "str", "no_log": True},
    "timeout": {"type": "int", "default": 30},
    "locates_api": {"type": "bool", "default": False},  # also if the configuration has changed since the start
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "wait": {"type": "int", "default": 0},  # seconds to wait for a running swap
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def _is_v2_installed():
    # type: () -> bool
    """Return whether the selected container's image, or else the host, has InfluxDB 2."""
    image_package = runtime().selection.get("package")
    if image_package:
        return image_package == PACKAGE
    return installed.package(PACKAGE, run_command)["installed"]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the node's facts and recorded changes, and the server's facts if InfluxDB 2 is installed."""
    # Wait first, because a running swap may replace the package.
    wait_for_swap(params["state_dir"], params["wait"], time.sleep)
    is_v2 = _is_v2_installed()
    node_options = dict(
        params,
        wait=0,
        product=INFLUXDB,
        environment_prefix="",
        others=[],
        files=[],
        package=PACKAGE if is_v2 else params["previous_package"],
        program=os.path.basename(params["program"]),
    )  # type: dict[str, t.Any]
    node = _node_info.inspect_node(node_options, os.geteuid())["node"]
    result = {
        "changed": False,
        "node": node,
        "changes": inspection.changes(params["state_dir"], node["state"]["backups"]),
        "custom_start_files": inspection.custom_start_files(node["service"], node["package"]),
        "v2": {},
    }
    if is_v2:
        processes = node["processes"] if params["locates_api"] else []
        result["v2"] = inspection.describe_server(params, node["service"], processes)
    return result
