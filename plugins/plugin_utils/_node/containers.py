# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the container of a node's server. From then on, the node's modules work on that container."""

from __future__ import annotations

import re
from collections.abc import Mapping

from ...module_utils._errors import FleetError
from ...module_utils._product_names import HAPROXY, product_of
from ...module_utils._version_rules import couchdb, influxdb
from .._inputs.products import lists_other
from .._steps.errors import require_success
from .._steps.modules import NODE_CONTAINER
from .._versions import release
from . import images
from .fleet import Fleet

PROGRAMS = {"influxdb": ["influxd"], "influxdb2": ["influxd"], "cloudant_db": ["beam.smp"]}
"""The servers that each role can change in a container."""


_OLDEST_COUCHDB = couchdb.CONTAINER_SUPPORT.at
_OLDEST_INFLUXDB = influxdb.CONTAINER_SUPPORT.at
"""The first versions that can be changed in a container."""


def select_if_given(fleet: Fleet) -> None:
    """In a product's own playbook, select a container if the run has an image, or the name of that product's container."""
    name = "" if _names_other_server(fleet) else fleet.container
    if name or fleet.image:
        select(fleet, name)


def _names_other_server(fleet: Fleet) -> bool:
    """Return whether fleet_container is meant for another server of the host."""
    if not fleet.container or not lists_other(fleet.product, fleet.variables):
        return False
    return fleet.product == HAPROXY or named_product(fleet) != fleet.product


def named_product(fleet: Fleet) -> str:
    """Return the product in the container that fleet_container names. Raises FleetError if there is none."""
    result = fleet.host.attempt(
        NODE_CONTAINER, name=fleet.container, survey=False, state_dir=fleet.state_dir, wait=fleet.swap_timeout
    )
    if "program" in result:  # it is stopped, which must not hold up the other servers
        return product_of(result["program"])
    require_success(result)
    return product_of(result["selection"]["package"])


def select(fleet: Fleet, name: str = "") -> None:
    """Find the role's container, and set fleet_runtime. Refuse an upgrade that a container does not permit."""
    if fleet.role not in PROGRAMS:
        problem = f"The path {fleet.role} does not support containers"
        raise FleetError(problem, remedy="install the server from a package", reason="container-unsupported")
    container = fleet.host.call(
        NODE_CONTAINER,
        programs=PROGRAMS[fleet.role],
        state_dir=fleet.state_dir,
        name=name or None,
        image=fleet.image,
        variables=_start_variables(fleet),
        wait=fleet.swap_timeout,
        **images.comparison_options(fleet),
    )
    fleet.runtime = {**container, "first_account": container["account"]}
    if fleet.machine:  # to the planner, each container of a host is a machine of its own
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
    """Update fleet_runtime after a swap: a new container can have another address and user. A failure is ignored."""
    if not fleet.runtime:
        return
    name = fleet.runtime["selection"]["name"]
    container = fleet.host.attempt(NODE_CONTAINER, name=name, survey=False, state_dir=fleet.state_dir)
    runtime = fleet.runtime.copy()
    if "address" in container:
        runtime["address"] = container["address"]
    if "ports" in container:
        runtime["ports"] = container["ports"]
    if "account" in container:
        runtime["account"] = container["account"]
    if "reference" in container:
        runtime["reference"] = container["reference"]
    fleet.runtime = runtime


def image_required(name: str) -> FleetError:
    """Return the error for a package that was given for a container."""
    problem = f"The server runs in the container {name}, which takes no package"
    remedy = """pass -e '{"fleet_package": {"image": "NAME:VERSION"}}', and no fleet_rollback_package"""
    return FleetError(problem, remedy=remedy, reason="image-required")


def _require_path(fleet: Fleet) -> None:
    """Require an image as the only package, a target within the major version, and a server that is recent enough."""
    selection = fleet.runtime["selection"]
    if not fleet.image or fleet.packages["old"]:
        raise image_required(selection["name"])

    running = fleet.runtime["running"]
    old_major = release(running)[0]
    new_major = release(fleet.target_version)[0]
    if new_major > old_major:
        problem = f"A container cannot be changed from {running} to {fleet.target_version}"
        remedy = (
            "do not just change the tag, which starts an empty server or converts the data one way. Stay within the major"
            " version, or move the data to a server from a package, which this collection can convert"
        )
        raise FleetError(problem, remedy=remedy, reason="container-path")

    oldest = _OLDEST_COUCHDB if selection["package"] == "couchdb" else _OLDEST_INFLUXDB
    if release(running) < oldest:
        problem = f"{running} is too old to be changed in a container"
        raise FleetError(problem, remedy="move the data to a server from a package", reason="container-path")
