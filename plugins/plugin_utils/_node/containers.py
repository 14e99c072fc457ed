# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the container of a node's server. From then on, the node's modules work on that container."""

from __future__ import annotations

import re
from collections.abc import Mapping

from ...module_utils._errors import FleetError
from .._versions import release
from . import images
from .fleet import Fleet

PROGRAMS = {"": ["beam.smp", "influxd"], "influxdb": ["influxd"], "influxdb2": ["influxd"], "cloudant_db": ["beam.smp"]}
"""The servers that each role can change in a container. A run without a role looks for all."""


def select(fleet: Fleet) -> None:
    if fleet.role not in PROGRAMS:
        problem = f"The path {fleet.role} does not support containers"
        raise FleetError(problem, remedy="install the server from a package", reason="container-unsupported")
    fleet.runtime = fleet.host.call(
        "node_container",
        programs=PROGRAMS[fleet.role],
        state_dir=fleet.state_dir,
        name=fleet.container or None,
        image=fleet.image,
        variables=_start_variables(fleet),
        wait=fleet.swap_timeout,
        **images.comparison_options(fleet),
    )
    fleet.runtime = {**fleet.runtime, "first_account": fleet.runtime["account"]}
    if fleet.machine:
        fleet.machine += "/" + fleet.runtime["selection"]["name"]
    if fleet.direction == "upgrade":
        _require_path(fleet)


def _start_variables(fleet: Fleet) -> dict[str, str]:
    """Return fleet_container_variables as text."""
    if not isinstance(fleet.container_variables, Mapping):
        raise FleetError("fleet_container_variables is not a dictionary", remedy="give it as {NAME: VALUE}")
    variables = {}
    for name, value in fleet.container_variables.items():
        is_text_or_number = isinstance(value, (str, int)) and not isinstance(value, bool)
        if not is_text_or_number or not re.fullmatch(r"[A-Za-z_]\w*", str(name)):
            raise FleetError(
                f"fleet_container_variables has the invalid entry {name}",
                remedy="give each variable a name as in a shell, and put its value in quotes",
            )
        variables[name] = str(value)
    return variables


def refresh(fleet: Fleet) -> None:
    """A new container can have another address and user."""
    if fleet.runtime:
        found = fleet.host.attempt(
            "node_container", name=fleet.runtime["selection"]["name"], survey=False, state_dir=fleet.state_dir
        )
        fleet.runtime = {
            **fleet.runtime,
            **{key: found[key] for key in ("address", "ports", "account", "reference") if key in found},
        }


def image_required(name: str) -> FleetError:
    remedy = """pass -e '{"fleet_package": {"image": "NAME:VERSION"}}', and no fleet_rollback_package"""
    return FleetError(
        f"The server runs in the container {name}, which takes no package", remedy=remedy, reason="image-required"
    )


def _require_path(fleet: Fleet) -> None:
    found, selection = fleet.runtime, fleet.runtime["selection"]
    if not fleet.image or fleet.packages["old"]:
        raise image_required(selection["name"])
    old, new = release(found["running"]), release(fleet.target_version)
    if old[0] != new[0] and old < new:
        remedy = (
            "do not just change the tag, which starts an empty server or converts the data one way. Stay within the major"
            " version, or move the data to a server from a package, which this collection can convert"
        )
        problem = f"A container cannot be changed from {found['running']} to {fleet.target_version}"
        raise FleetError(problem, remedy=remedy, reason="container-path")
    if old < ((3,) if selection["package"] == "couchdb" else (1,)):
        problem = f"{found['running']} is too old to be changed in a container"
        raise FleetError(problem, remedy="move the data to a server from a package", reason="container-path")
