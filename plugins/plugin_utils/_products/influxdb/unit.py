# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a node can take the service definition of a new InfluxDB package."""

from __future__ import annotations

from .records import Server

WRAPPER = "influxd-systemd-start"
"""From 1.8.7, the unit forks this script, which waits for the API without a limit."""
PACKAGED_USER = "influxdb"
PACKAGED_CONFIGURATIONS = ("/etc/influxdb/influxdb.conf", "/etc/influxdb/influxdb-meta.conf")


def keeps_unit(node: Server) -> bool:
    """Return whether the unit must stay even if it is unedited, because the wrapper would not work with the node's customizations.

    The wrapper takes the address from the default file, fails on IPv6, and sends its probe through the service's proxy. A drop-in that
    starts the server itself would hang in a forking unit.
    """
    service = node["service"]
    if not service.get("exec") or WRAPPER in service["exec"]:
        return False
    drop_ins = [path for path in service.get("unit_files", ())[1:] if "/dbfleet-" not in path]
    http = node["settings"]["http"]
    return bool(
        drop_ins
        or service.get("user") != PACKAGED_USER
        or node["config_path"] not in PACKAGED_CONFIGURATIONS
        or node.get("has_proxy")
        or ":" in http["host"]
        or any(name.startswith("INFLUXDB_HTTP_") for name in node["environment"])
    )
