# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Looks up upgrade paths and multi-hop routes in the table."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ...module_utils._release import is_open_cluster
from .._versions import Release, Version, dotted, parse, release
from .path import Path
from .paths import (
    DOWNGRADE_ADVICE,
    GAPS,
    KNOWN,
    PATHS,
    PRODUCTS,
)


@dataclass(frozen=True)
class Nothing:
    """The node runs the target already."""


@dataclass(frozen=True)
class Refusal:
    """Why there is no path, and what to do instead."""

    reason: str
    remedy: str


def resolve(
    product: str, from_version: str, to_version: str, role: str = "", paths: Sequence[Path] = PATHS
) -> Path | Nothing | Refusal:
    """Return a node's path, or why it has none. role is a role name or path id that narrows the choice."""
    rows = [path for path in paths if path.product == product and role in ("", path.role, path.id)]
    refusal = _unsupported(product, role, rows)
    if refusal:
        return refusal
    start = _parse_supported(product, from_version, "installed")
    target = _parse_supported(product, to_version, "requested")
    if isinstance(start, Refusal):
        return start
    if isinstance(target, Refusal):
        return target
    if _is_at_target(product, start, target, rows):
        return Nothing()
    for path in rows:
        if path.covers(start, target) and (role or not path.to_product):
            return _usable(path, target)
    return _explain_gap(product, start, target, rows)


def playbook_of(role: str) -> str:
    return next((path.playbook for path in PATHS if path.role == role and path.playbook), role)


def role_for(role: str, target: str) -> str:
    """Return the role that takes the nodes of a role to a target. It is another one if their playbook also leads to that major version."""
    version = parse(target)
    rows = [
        path for path in PATHS if path.playbook == role and version and version.release[0] == path.to_ranges[0].first[0]
    ]
    return rows[0].role if rows else role


def revision_path(product: str, version: str, paths: Sequence[Path] = PATHS) -> Path | None:
    """Return the in-place path that both starts and ends at a version."""
    found = parse(version)
    rows = [
        path
        for path in paths
        if found and path.product == product and not path.to_product and found.release in path.from_range
    ]
    return next((path for path in rows if found and any(found.release in span for span in path.to_ranges)), None)


def _is_at_target(product: str, start: Version, target: Version, rows: Sequence[Path]) -> bool:
    moves = all(path.to_product for path in rows) or (product == "influxdb" and bool(target.enterprise))
    return start.order == target.order and not moves


def _usable(path: Path, target: Version) -> Path | Refusal:
    reason = path.skip.get(dotted(target.release))
    if reason:
        return Refusal(reason, f"Choose {path.best} as the target")
    return path


def _unsupported(product: str, role: str, rows: Sequence[Path]) -> Refusal | None:
    if product not in PRODUCTS:
        return Refusal(
            f"The product {product or '(none)'} is not supported",
            f"Exclude the node; supported products: {', '.join(PRODUCTS)}",
        )
    if not rows:
        return Refusal(
            f"The path {role} does not upgrade {PRODUCTS[product]}",
            "Exclude the node, or run dbfleet.upgrade.fleet, which selects each node's path",
        )
    return None


def _parse_supported(product: str, text: str, what: str) -> Version | Refusal:
    version = parse(text)
    if version is None:
        return Refusal(
            f"The {what} version is {text!r}, which is not a full version number",
            "Give the full version, for example 1.4.3"
            if what == "requested"
            else "Check what is installed on the node",
        )
    if version.candidate and not (what == "installed" and _is_patch(version)):
        return Refusal(
            f"The {what} version, {version}, is a release candidate or another pre-release build",
            f"Choose the release, {dotted(version.release)}"
            if what == "requested"
            else "Its storage format may be incompatible: export the data, and import it into a new server of the target version",
        )
    return _unknown(product, version, what) or version


def _is_patch(version: Version) -> bool:
    """A candidate for a patch version, such as Debian's 1.6.7~rc0, has the storage format of its series."""
    return version.release[-1] > 0


def _unknown(product: str, version: Version, what: str) -> Refusal | None:
    numbers, name = version.release, PRODUCTS[product]
    if version.release[:2] in _known_series(product, version) or _is_newer(product, version):
        return None
    if product.startswith("influxdb") and numbers[0] > KNOWN[product][-1][0]:
        return Refusal(
            f"InfluxDB {numbers[0]}.x ({version}, {what}) is another product, which this collection does not upgrade",
            f"Choose an earlier target (the last series known is {dotted(KNOWN[product][-1])}), "
            f"or migrate as InfluxData's page for {numbers[0]}.x says",
        )
    if product == "influxdb" and numbers[:2] in KNOWN["influxdb_enterprise"]:
        reason = f"InfluxDB {dotted(numbers[:2])} ({version}, {what}) was released as InfluxDB Enterprise only"
    else:
        reason = f"This collection does not know {name} {version}, the {what} version"
    return Refusal(reason, f"Choose a known version; the nearest series: {_nearest(product, numbers)}")


def _known_series(product: str, version: Version) -> tuple[Release, ...]:
    """The target of a migration is a version of another product."""
    if product == "influxdb" and version.enterprise:
        return KNOWN["influxdb_cluster" if is_open_cluster(str(version)) else "influxdb_enterprise"]
    return KNOWN["couchdb" if product == "cloudant" and version.release[0] > 1 else product]


def _is_newer(product: str, version: Version) -> bool:
    """Return whether a minor version is later than those known of its major version. Of most products, only the last one is developed."""
    known = _known_series(product, version)
    majors = {known[-1][0], *((1,) if product == "influxdb" else ())}
    return any(
        version.release[0] == major and version.release[:2] > max(one for one in known if one[0] == major)
        for major in majors
    )


def _nearest(product: str, numbers: Release) -> str:
    below = [series for series in KNOWN[product] if series < numbers][-1:]
    above = [series for series in KNOWN[product] if series > numbers][:1]
    return " and ".join(dotted(series) for series in (*below, *above))


def _explain_gap(product: str, start: Version, target: Version, rows: Sequence[Path]) -> Refusal:
    if target.release < start.release:
        return Refusal(f"{target} is older than {start}, and downgrades are not supported", DOWNGRADE_ADVICE[product])
    for gap in GAPS:
        if gap.product == product and start.release in gap.from_range and target.release in gap.to_range:
            return Refusal(gap.reason, gap.remedy)
    for path in rows:
        if path.covers(start, target):
            return _by_name_only(path)
    return Refusal(
        f"There is no upgrade path from {PRODUCTS[product]} {start} to {target}",
        f"Choose a target that a path leads to ({'; '.join(map(str, rows))})",
    )


def _by_name_only(path: Path) -> Refusal:
    playbooks = f"{path.id}.yml or {path.role}.yml" if path.product == "couchdb" else f"{path.role}.yml"
    return Refusal(
        f"Only the path {path.id} reaches this target. It migrates the data to another cluster, so it is never chosen automatically",
        f"Run the playbook {playbooks} if that is what you want",
    )


def untested(product: str, *versions: str) -> list[str]:
    """Return the versions whose minor series is newer than the table."""
    return [text for text in versions if (version := parse(text)) and _is_newer(product, version)]


def route(product: str, version: str, role: str = "") -> list[tuple[Path, str]]:
    """Return the in-place hops to the newest reachable version, each as its path and target."""
    targets = {path.best for path in PATHS if path.product == product and not path.to_product}
    for target in sorted(targets, key=release, reverse=True):
        path = resolve(product, version, target, role)
        if isinstance(path, Path) and not path.to_product:
            return [(path, target), *route(product, target, role)]
    return []


def dead_end(product: str, version: str) -> str:
    """Return why no in-place upgrade reaches the newest series from the end of a route; empty if it is in that series."""
    start = parse(version)
    best = max(
        (path.best for path in PATHS if path.product == product and not path.to_product and not path.playbook),
        key=release,
    )
    if start and start.release[:2] >= release(best)[:2]:
        return ""
    found = resolve(product, version, best)
    return f"{found.reason}. {found.remedy}" if isinstance(found, Refusal) else ""
