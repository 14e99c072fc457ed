# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Looks up upgrade paths and multi-hop routes in the table of paths.py.

Every pair of versions gets one of three results: a Path, Nothing if the target is installed, or a Refusal with a reason
and a remedy. The first matching path wins. A migration to another cluster is returned only if it is selected by name.

Both versions must be full version numbers of a known series, or of a newer minor series that untested() reports.
Pre-releases are refused, except an installed candidate for a patch version.

The look-up sees version numbers only: it does not know whether a version was ever published.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ...module_utils._release import is_open_cluster
from ...module_utils._version_rules.influxdb import MAINTAINED_OLD_MAJOR
from .._versions import Release, Version, dotted, parse, release
from .path import Path
from .paths import (
    DOWNGRADE_ADVICE,
    GAPS,
    KNOWN,
    PATHS,
    PRODUCTS,
)

# Which of a node's two versions a message is about.
_INSTALLED = "installed"
_REQUESTED = "requested"


@dataclass(frozen=True)
class Nothing:
    """The node runs the target already."""


@dataclass(frozen=True)
class Refusal:
    """Why there is no path, and what to do instead."""

    reason: str
    remedy: str


class Hop(NamedTuple):
    """One upgrade of a route."""

    path: Path
    target: str


def resolve(
    product: str, from_version: str, to_version: str, role: str = "", paths: Sequence[Path] = PATHS
) -> Path | Nothing | Refusal:
    """Return a node's path, or why it has none. role is a role name or path id that narrows the choice."""
    if product not in PRODUCTS:
        return Refusal(
            f"The product {product or '(none)'} is not supported",
            f"Exclude the node; supported products: {', '.join(PRODUCTS)}",
        )
    candidates = [path for path in paths if path.product == product and role in ("", path.role, path.id)]
    if not candidates:
        return Refusal(
            f"The path {role} does not upgrade {PRODUCTS[product]}",
            "Exclude the node, or run dbfleet.upgrade.fleet, which selects each node's path",
        )

    start = _parse_supported(product, from_version, _INSTALLED)
    target = _parse_supported(product, to_version, _REQUESTED)
    if isinstance(start, Refusal):
        return start
    if isinstance(target, Refusal):
        return target
    if start.order == target.order and not _needs_migration(product, target, candidates):
        return Nothing()

    for path in candidates:
        if path.is_migration and not role:
            continue
        if path.covers(start, target):
            skip_reason = path.skip.get(dotted(target.release))
            if skip_reason:
                return Refusal(skip_reason, f"Choose {path.best} as the target")
            return path
    return _explain_gap(product, start, target, candidates)


def playbook_of(role: str) -> str:
    """Return the name of the playbook that runs a role."""
    for path in PATHS:
        if path.role == role and path.playbook:
            return path.playbook
    return role


def role_for(role: str, target: str) -> str:
    """Return the role that takes the nodes of a role to a target.

    It is another role if the role's playbook also runs that one, and that one leads to the target's major version.
    """
    version = parse(target)
    if version is None:
        return role
    for path in PATHS:
        lowest_target = path.to_ranges[0].first
        if path.playbook == role and _major(lowest_target) == _major(version.release):
            return path.role
    return role


def revision_path(product: str, version: str, paths: Sequence[Path] = PATHS) -> Path | None:
    """Return the in-place path that both starts and ends at a version."""
    parsed = parse(version)
    if parsed is None:
        return None
    for path in _in_place_paths(product, paths):
        if parsed.release in path.from_range and path.leads_to(parsed.release):
            return path
    return None


def untested(product: str, *versions: str) -> list[str]:
    """Return the versions whose minor series is newer than the table."""
    newer = []
    for text in versions:
        version = parse(text)
        if version and _is_newer_minor(product, version):
            newer.append(text)
    return newer


def route(product: str, version: str, role: str = "") -> list[Hop]:
    """Return the in-place hops to the newest reachable version. Each goes as far as a path's recommended target can."""
    targets = {path.best for path in _in_place_paths(product, PATHS)}
    for target in sorted(targets, key=release, reverse=True):
        path = resolve(product, version, target, role)
        if isinstance(path, Path) and not path.is_migration:
            return [Hop(path, target), *route(product, target, role)]
    return []


def dead_end(product: str, version: str) -> str:
    """Return why no in-place upgrade leads from the end of a route to the newest series; "" if it is in that series."""
    start = parse(version)
    # The paths with a playbook lead to InfluxDB 2. A route that ends in the newest 1.x is no dead end.
    targets = [path.best for path in _in_place_paths(product, PATHS) if not path.playbook]
    newest = max(targets, key=release)
    if start and _series(start.release) >= _series(release(newest)):
        return ""
    resolved = resolve(product, version, newest)
    if isinstance(resolved, Refusal):
        return f"{resolved.reason}. {resolved.remedy}"
    return ""


def _in_place_paths(product: str, paths: Sequence[Path]) -> list[Path]:
    return [path for path in paths if path.product == product and not path.is_migration]


def _major(numbers: Release) -> int:
    return numbers[0]


def _series(numbers: Release) -> Release:
    """Return the major and the minor component."""
    return numbers[:2]


def _needs_migration(product: str, target: Version, candidates: Sequence[Path]) -> bool:
    """Return whether the data is to move to another cluster, which is work even between equal versions."""
    if product == "influxdb" and target.enterprise:
        return True
    return all(path.is_migration for path in candidates)


def _parse_supported(product: str, text: str, which: str) -> Version | Refusal:
    """Parse the installed or the requested version, and refuse it if no path could apply to it."""
    version = parse(text)
    if version is None:
        reason = f"The {which} version is {text!r}, which is not a full version number"
        if which == _REQUESTED:
            return Refusal(reason, "Give the full version, for example 1.4.3")
        return Refusal(reason, "Check what is installed on the node")

    if version.candidate:
        reason = f"The {which} version, {version}, is a release candidate or another pre-release build"
        if which == _REQUESTED:
            return Refusal(reason, f"Choose the release, {dotted(version.release)}")
        # A candidate for a patch version, such as Debian's 1.6.7~rc0, has the storage format of its series.
        is_patch = version.release[-1] > 0
        if not is_patch:
            return Refusal(
                reason,
                "Its storage format may be incompatible: export the data, and import it into a new server of the target version",
            )

    if _series(version.release) in _known_series(product, version) or _is_newer_minor(product, version):
        return version
    return _explain_unknown_series(product, version, which)


def _known_series(product: str, version: Version) -> tuple[Release, ...]:
    """Return the known series of the product to which a version belongs."""
    # The target of a migration is a version of another product than the installed one.
    if product == "influxdb" and version.enterprise:
        return KNOWN["influxdb_cluster" if is_open_cluster(str(version)) else "influxdb_enterprise"]
    if product == "cloudant" and _major(version.release) > _major(KNOWN["cloudant"][-1]):
        return KNOWN["couchdb"]
    return KNOWN[product]


def _is_newer_minor(product: str, version: Version) -> bool:
    """Return whether a minor version is later than those known, of a major version that is still developed."""
    known = _known_series(product, version)
    major = _major(version.release)
    # Of most products, only the last major version is developed.
    is_developed = major == _major(known[-1]) or (product == "influxdb" and major == MAINTAINED_OLD_MAJOR)
    if not is_developed:
        return False
    newest_known = max(series for series in known if _major(series) == major)
    return _series(version.release) > newest_known


def _explain_unknown_series(product: str, version: Version, which: str) -> Refusal:
    major = _major(version.release)
    series = _series(version.release)
    last_known = KNOWN[product][-1]
    if product.startswith("influxdb") and major > _major(last_known):
        return Refusal(
            f"InfluxDB {major}.x ({version}, {which}) is another product, which this collection does not upgrade",
            f"Choose an earlier target (the last series known is {dotted(last_known)}), "
            f"or migrate as InfluxData's page for {major}.x says",
        )
    if product == "influxdb" and series in KNOWN["influxdb_enterprise"]:
        reason = f"InfluxDB {dotted(series)} ({version}, {which}) was released as InfluxDB Enterprise only"
    else:
        reason = f"This collection does not know {PRODUCTS[product]} {version}, the {which} version"
    return Refusal(reason, f"Choose a known version; the nearest series: {_nearest_series(product, version.release)}")


def _nearest_series(product: str, numbers: Release) -> str:
    """Name the known series just below and just above a version."""
    older = [series for series in KNOWN[product] if series < numbers]
    newer = [series for series in KNOWN[product] if series > numbers]
    nearest = []
    if older:
        nearest.append(dotted(older[-1]))
    if newer:
        nearest.append(dotted(newer[0]))
    return " and ".join(nearest)


def _explain_gap(product: str, start: Version, target: Version, candidates: Sequence[Path]) -> Refusal:
    """Return the most specific reason why no path was chosen for two supported versions."""
    if target.release < start.release:
        return Refusal(f"{target} is older than {start}, and an upgrade never downgrades", DOWNGRADE_ADVICE[product])
    for gap in GAPS:
        if gap.product == product and start.release in gap.from_range and target.release in gap.to_range:
            return Refusal(gap.reason, gap.remedy)
    for path in candidates:
        # A path that covers the versions, and was not chosen, is a migration.
        if path.covers(start, target):
            return _explain_unselected_migration(path)
    ranges = "; ".join(str(path) for path in candidates)
    return Refusal(
        f"There is no upgrade path from {PRODUCTS[product]} {start} to {target}",
        f"Choose a target that a path leads to ({ranges})",
    )


def _explain_unselected_migration(path: Path) -> Refusal:
    playbooks = f"{path.id}.yml or {path.role}.yml" if path.product == "couchdb" else f"{path.role}.yml"
    return Refusal(
        f"Only the path {path.id} reaches this target. It migrates the data to another cluster, so it is never chosen automatically",
        f"Run the playbook {playbooks} if that is what you want",
    )
