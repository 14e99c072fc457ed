# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a server's container in preflight, and its new image after staging.

The findings about a container stop only a run that begins a change on it. Without one they are warnings, except in a
status, and an unfinished change is not checked at all, because it must be able to end. After staging, nodes that name
the same image must have got the same one.
"""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ..._node import containers, images
from ..._node.container_clients import CHECK_FAILS
from ..._node.fleet import Fleet
from ..._node.product import StartNeeds
from ..._products.registry import BY_ROLE
from ..._records import Facts, Finding
from ..._records.packages import NodePackages, StagedPackage
from .. import container_checks as checks
from ..absence import Found

_ONLY_FOR_A_CHANGE = ("container-definition", "container-dependents")
"""The findings that a status leaves out."""


def check(fleet: Fleet) -> None:
    """Add the findings about the container to those of its product."""
    if not fleet.node:  # detection has failed
        return
    node = fleet.variables.get(f"{fleet.role}_node")
    if not node:
        return
    if not fleet.runtime:
        _check_server_on_host(fleet, node)
        return
    fleet.findings = checks.with_container_paths(fleet.findings, fleet.runtime)
    if fleet.recovery.get("unfinished"):  # it must be able to end
        return

    findings = _container_findings(fleet, node)
    if any(_is_storage_error(finding) for finding in findings):
        # Without the data on the host, the product's checks only show symptoms.
        fleet.findings = findings
    else:
        fleet.findings = findings + fleet.findings


def require_restorable(fleet: Fleet) -> None:
    """Refuse the backup of a container that a restore could not create again, with its data and its identity."""
    if not fleet.runtime:
        return
    is_clustered = len(fleet.variables[f"{fleet.role}_node"].get("nodes", ())) > 1
    for finding in checks.of_container(fleet.runtime, _kept_paths(fleet), is_clustered):
        loses_edits = finding["id"] == "container-edited" and finding["id"] not in fleet.accept
        if finding["severity"] == "error" or loses_edits:
            problem = f"A backup of the container could not be restored. {finding['message']}"
            raise FleetError(problem, remedy=finding["remedy"], reason=finding["id"])


def _check_server_on_host(fleet: Fleet, node: Facts) -> None:
    """Check a node without a selected container: neither its server nor its state directory may belong to one."""
    image_required = checks.without_package(node)
    fleet.findings = image_required or fleet.findings  # it replaces the product's findings
    if fleet.direction == "upgrade" and fleet.role in containers.PROGRAMS and not fleet.has_finding("image-required"):
        fleet.findings += checks.of_state(node, fleet.state_dir)


def _container_findings(fleet: Fleet, node: Facts) -> list[Finding]:
    """Return the findings about the container, as they apply to this run."""
    is_clustered = len(node.get("nodes", ())) > 1
    findings = checks.of_container(fleet.runtime, _kept_paths(fleet), is_clustered)
    if _is_failing_check_expected(fleet):
        findings = [_at_most_warning(finding) if finding["id"] == CHECK_FAILS else finding for finding in findings]
    if fleet.direction == "status":
        return [finding for finding in findings if finding["id"] not in _ONLY_FOR_A_CHANGE]
    if fleet.direction == "restart":
        findings = checks.for_restart(fleet.runtime, findings)
    if not _begins_change(fleet):
        return [_at_most_warning(finding) for finding in findings]
    if fleet.direction == "upgrade" and fleet.image and fleet.runtime["reference"]:
        findings += images.variant_findings(fleet.runtime["reference"], fleet.image)
    return findings


def _is_failing_check_expected(fleet: Fleet) -> bool:
    """Return whether the run may be the cure: it is no upgrade, or an earlier one has left the node out of service."""
    found = Found(fleet.host)
    return fleet.direction != "upgrade" or bool(found.out) or found.hooks


def _kept_paths(fleet: Fleet) -> StartNeeds:
    product = BY_ROLE[fleet.role]
    return product.kept_paths(product.scope(fleet.host))


def _begins_change(fleet: Fleet) -> bool:
    if fleet.direction == "restart" and fleet.is_interrupted:  # it must be able to end
        return False
    if fleet.is_forward:
        return not fleet.is_at_target(fleet.node["version"])
    return fleet.direction == "rollback" and bool(fleet.recovery.get("last"))


def _at_most_warning(finding: Finding) -> Finding:
    if finding["severity"] in ("error", "blocker"):
        return {**finding, "severity": "warning"}
    return finding


def _is_storage_error(finding: Finding) -> bool:
    return finding["id"] == "container-storage" and finding["severity"] == "error"


def check_image(fleet: Fleet) -> None:
    """Check a staged image: whether its user can write to the mounts, and that the other nodes have the same one."""
    if fleet.runtime and not fleet.recovery.get("unfinished"):
        fleet.findings += images.owner_findings(fleet, _kept_paths(fleet))
    require_same_image(fleet)


def require_same_image(fleet: Fleet) -> None:
    """Require that a node has the same image as the first one that has staged this reference.

    A tag can differ between mirrors, and move between two pulls.
    """
    own_digests = fleet.new_package.get("digests")
    if not own_digests:
        return
    planned_hosts = (fleet.host.hostvars[name] for name in fleet.run.planned)
    first = next(facts for facts in planned_hosts if _has_staged(facts, fleet.image))
    first_package: StagedPackage = first["fleet_new_package"]
    first_digests = first_package["digests"]
    # One digest in common is enough: that of the registry, or that of the content.
    if set(own_digests).isdisjoint(first_digests):
        raise FleetError(
            f"{fleet.image} is {own_digests[0]} here, but {first_digests[0]} on {first['inventory_hostname']}",
            remedy=f"give the one that you want as {fleet.image}@DIGEST, or load the same image on all nodes",
        )


def _has_staged(facts: Facts, image: str | None) -> bool:
    if not facts.get("fleet_new_package"):
        return False
    packages: NodePackages = facts["fleet_packages"]
    return packages["new"].get("image") == image
