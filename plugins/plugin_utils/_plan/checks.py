# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks that need the whole fleet or a resolved path. The roles' preflight has all others.

They compare what detection has reported, and inspect nothing themselves. A package's name, version or architecture
that detection left empty passes. A machine without an id is not recognized under a second name.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ...module_utils._errors import FleetError
from .._platforms import NO_32_BIT_BUILD, lacks_32_bit_build, runs_on
from .._versions import same
from .catalogue import finding_ids
from .model import (
    Finding,
    Node,
)
from .path import Path
from .resolve import untested
from .verdict import names

_PACKAGE_MANAGERS = ("dpkg", "rpm", "archive", "image")


def check_names(nodes: Iterable[Node]) -> None:
    """Reject duplicate node names."""
    seen: set[str] = set()
    for node in nodes:
        if node.name in seen:
            raise FleetError(f"The node {node.name} is given twice", "each node once", "Remove the duplicate")
        seen.add(node.name)


def flag_duplicate_machines(nodes: Sequence[Node]) -> list[Node]:
    """Return the nodes, with an error on those that are the same machine under different names."""
    # The machine's lock would not stop one run from changing it twice at once.
    names_by_machine: dict[str, list[str]] = {}
    for node in nodes:
        names_by_machine.setdefault(_machine_of(node), []).append(node.name)
    return [_flag_other_names(node, names_by_machine[_machine_of(node)]) for node in nodes]


def _machine_of(node: Node) -> str:
    return node.machine or node.name


def _flag_other_names(node: Node, machine_names: Sequence[str]) -> Node:
    others = [name for name in machine_names if name != node.name]
    if not others:
        return node
    finding = Finding(
        node.name,
        "machine-twice",
        "error",
        f"It is the same machine as {names(others)}",
        "Select one of the names with fleet_hosts or --limit; upgrade other products on the machine in separate runs",
    )
    return replace(node, findings=(finding, *node.findings))


def path_findings(node: Node, path: Path) -> Iterable[Finding]:
    """Yield the blockers of an untested version or a one-way path."""
    newer = untested(node.product, node.version, node.target_version)
    if newer:
        yield Finding(
            node.name,
            "version-untested",
            "blocker",
            f"This collection predates {node.product} {' and '.join(newer)} and has no checks for its changes",
            "Update the collection, or read the release notes and add version-untested to fleet_accept",
            subjects=tuple(newer),
        )
    if path.one_way:
        yield Finding(
            node.name,
            "one-way",
            "blocker",
            f"Rollback is impossible: {path.one_way}",
            "If that is acceptable, add one-way to fleet_accept",
            subjects=(path.id,),
        )


def node_findings(node: Node, path: Path) -> Iterable[Finding]:
    """Yield the errors of an unsupported package manager or too little disk space."""
    if path.packages and node.package_manager not in _PACKAGE_MANAGERS:
        yield Finding(
            node.name,
            "package-manager",
            "error",
            f"The node's package manager is {node.package_manager or 'unknown'}, and neither dpkg nor rpm",
            "Exclude the node with --limit",
        )
    if node.disk_needed > node.disk_free:
        yield Finding(
            node.name,
            "disk-space",
            "error",
            f"The backup and the staged package need {node.disk_needed:,} bytes, and {node.disk_free:,} are free in the state directory",
            "Free disk space, or set fleet_state_dir to a directory on a larger file system",
        )


def package_findings(node: Node, path: Path) -> Iterable[Finding]:
    """Yield the errors of a package with the wrong product, version or architecture."""
    if lacks_32_bit_build(node.product, node.target_version, node.arch) and _lacks_package(node):
        message = f"The node is {node.arch}, and has no package of {node.target_version}"
        yield Finding(node.name, "package-arch", "error", message, NO_32_BIT_BUILD)
        return
    package = node.package
    if package is None:
        return
    is_package_file = bool(package.name) and not package.image
    if is_package_file and path.packages and package.name not in path.packages:
        expected = " or ".join(path.packages)
        yield _package_error(node, "package-product", f"The package is {package.name}, not {expected}")
    if package.version and not same(package.version, node.target_version):
        message = f"The package holds version {package.version}, and the target is {node.target_version}"
        yield _package_error(node, "package-version", message)
    if package.arch and node.arch and not runs_on(package.arch, node.arch):
        message = f"The package is built for {package.arch}, and the node is {node.arch}"
        remedy = "Give fleet_package a package for each architecture: {amd64: PACKAGE, arm64: PACKAGE}"
        yield Finding(node.name, "package-arch", "error", message, remedy)


def _lacks_package(node: Node) -> bool:
    """Return whether a node is known to have no package of its target version that runs on it."""
    if any(finding.id == "package-repository" for finding in node.findings):
        return True
    package = node.package
    if package is None or not package.arch:
        return False
    return not runs_on(package.arch, node.arch)


def _package_error(node: Node, finding_id: str, message: str) -> Finding:
    return Finding(node.name, finding_id, "error", message, "Set fleet_package to the correct package")


def unknown_accepts(nodes: Sequence[Node], findings: Sequence[Finding]) -> list[Finding]:
    """Return a warning for each id in fleet_accept that matches no finding."""
    # A finding of the catalogue may still be raised after the plan.
    known = finding_ids() | {finding.id for finding in findings}
    accepted: list[str] = []
    for node in nodes:
        accepted += [entry.partition(":")[0] for entry in node.accept]  # without the time of node-relapsed
    return [_unknown_accept(finding_id) for finding_id in dict.fromkeys(accepted) if finding_id not in known]


def _unknown_accept(finding_id: str) -> Finding:
    return Finding(
        "",
        "accept-unknown",
        "warning",
        f"fleet_accept names {finding_id}, but no finding has this id",
        "Check the spelling, or remove it from fleet_accept",
    )
