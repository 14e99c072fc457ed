# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a node can take the service definition of a new InfluxDB package.

From 1.8.7, the packaged unit forks a wrapper script, which starts the server and waits for its API without a limit.
That works only with a setup like the package's own. A node with any customization that could defeat the wrapper
therefore keeps its present unit, even if that is unedited. The decision does not look at the target version.
"""

from __future__ import annotations

from .records import Server

WRAPPER = "influxd-systemd-start"
PACKAGED_USER = "influxdb"
PACKAGED_CONFIGURATIONS = ("/etc/influxdb/influxdb.conf", "/etc/influxdb/influxdb-meta.conf")


def keeps_unit(node: Server) -> bool:
    """Return whether the unit must stay, because the wrapper would not work with the node's customizations."""
    service = node["service"]
    if not service.get("exec") or WRAPPER in service["exec"]:
        return False

    # A drop-in that starts the server itself would hang in a forking unit. The first file is the unit.
    drop_ins = service.get("unit_files", ())[1:]
    if any("/dbfleet-" not in path for path in drop_ins):
        return True
    if service.get("user") != PACKAGED_USER:
        return True
    # The wrapper takes the address from the default file.
    if node["config_path"] not in PACKAGED_CONFIGURATIONS:
        return True
    # It sends its probe through the service's proxy, and fails on IPv6.
    is_ipv6 = ":" in node["settings"]["http"]["host"]
    if node.get("has_proxy") or is_ipv6:
        return True
    return any(name.startswith("INFLUXDB_HTTP_") for name in node["environment"])
