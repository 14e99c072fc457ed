# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a server's container in preflight, and its new image after staging."""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ..._node import containers, images
from ..._node.checks import blocking_findings
from ..._node.fleet import Fleet
from ..._products.registry import BY_ROLE
from .. import container_checks as checks


def check(fleet: Fleet) -> None:
    """Add the findings about the container to those of its product."""
    node = fleet.variables.get(f"{fleet.role}_node", {}) if fleet.node else {}
    if not node:
        return
    if not fleet.runtime:
        fleet.findings = checks.without_package(node) or fleet.findings
        if (
            fleet.direction == "upgrade"
            and fleet.role in containers.PROGRAMS
            and not fleet.has_finding("image-required")
        ):
            fleet.findings += checks.of_state(node, fleet.state_dir)
        return
    fleet.findings = checks.with_container_paths(fleet.findings, fleet.runtime)
    if fleet.recovery.get("unfinished"):  # it must be able to end
        return
    product = BY_ROLE[fleet.role]
    is_clustered = len(node.get("nodes", ())) > 1
    found = checks.of_container(fleet.runtime, product.kept_paths(product.scope(fleet.host)), is_clustered)
    if fleet.direction == "status":
        found = [one for one in found if one["id"] not in ("container-definition", "container-dependents")]
    elif not _has_change(fleet):
        found = [{**one, "severity": "warning"} if blocking_findings([one], []) else one for one in found]
    elif fleet.direction == "upgrade" and fleet.image and fleet.runtime["reference"]:
        found += images.variant_findings(fleet.runtime["reference"], fleet.image)
    # Without the data on the host, the product's checks only show symptoms.
    is_cause = any((one["id"], one["severity"]) == ("container-storage", "error") for one in found)
    fleet.findings = found + ([] if is_cause else fleet.findings)


def _has_change(fleet: Fleet) -> bool:
    if fleet.direction == "upgrade":
        return not fleet.is_at_target(fleet.node["version"])
    return fleet.direction == "rollback" and bool(fleet.recovery.get("last"))


def check_image(fleet: Fleet) -> None:
    if fleet.runtime and not fleet.recovery.get("unfinished"):
        product = BY_ROLE[fleet.role]
        fleet.findings += images.owner_findings(fleet, product.kept_paths(product.scope(fleet.host)))
    require_same_image(fleet)


def require_same_image(fleet: Fleet) -> None:
    """Require that a node has the first node's image: a digest in common, that of the registry or that of the content.

    A tag can differ between mirrors, and move between two pulls.
    """
    if not (own := fleet.new_package.get("digests")):
        return
    hosts = (fleet.host.hostvars[name] for name in fleet.run.planned)
    first = next(
        one
        for one in hosts
        if one.get("fleet_new_package") and one["fleet_packages"]["new"].get("image") == fleet.image
    )
    if not set(own).intersection(other := first["fleet_new_package"]["digests"]):
        raise FleetError(
            f"{fleet.image} is {own[0]} here, but {other[0]} on {first['inventory_hostname']}",
            remedy=f"give the one that you want as {fleet.image}@DIGEST, or load the same image on all nodes",
        )
