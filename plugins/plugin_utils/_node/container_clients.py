# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about how clients find a container."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._errors import name_list
from ...module_utils._runtime.health import UNHEALTHY
from .._records import Finding
from .._records.container import Container
from .checks import finding

CHECK_FAILS = "container-unhealthy"


def unhealthy_message(container: Container) -> str:
    return f"The engine reports the container {container['selection']['name']} as unhealthy"


def findings(container: Container) -> Iterator[Finding]:
    """Yield the findings about a failing health check, and about host ports that the engine chose."""
    selection = container["selection"]
    if container.get("health") == UNHEALTHY:
        remedy = (
            f"read the check's output under State.Health in {selection['engine']} inspect {selection['name']},"
            " and correct the server or the check; or add container-unhealthy to fleet_accept"
        )
        yield finding(CHECK_FAILS, "blocker", unhealthy_message(container), remedy, subjects=[selection["name"]])
    if moving_ports := container.get("moving_ports"):
        ports = name_list([f"{port} (now {host_port})" for port, host_port in sorted(moving_ports.items())])
        message = (
            f"The engine chose the host's port for {ports}."
            " A new container can get another, which clients must then look up"
        )
        yield finding("container-port-moves", "warning", message, "name the host's port in the container's definition")
