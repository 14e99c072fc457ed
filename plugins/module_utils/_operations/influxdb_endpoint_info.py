# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the HTTP API of a running InfluxDB 0.10 to 1.x, where that differs from its configuration."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.observe import endpoint

ARGUMENTS = {
    "processes": {"type": "list", "elements": "dict", "required": True},  # pid and service, as from node_info
    "http": {"type": "dict", "required": True},  # host, port, address, https and certificate, as configured
}  # type: dict[str, dict[str, t.Any]]
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return {"changed": False, "running_http": endpoint.running_http(params["processes"], params["http"])}
