# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The row types of the table of upgrade paths."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from .._versions import Release, Version, dotted, parse


@dataclass(frozen=True)
class Span:
    """An inclusive version range. A last of 1.8 includes every 1.8.x, and a last of 1 every 1.x."""

    first: Release
    last: Release

    def __contains__(self, release: Release) -> bool:
        return self.first <= release and release[: len(self.last)] <= self.last

    def __str__(self) -> str:
        last = dotted(self.last) + (".x" if len(self.last) == 1 else "")
        return last if self.first == self.last else f"{dotted(self.first)} to {last}"


@dataclass(frozen=True)
class Step:
    """One step of a path."""

    name: str
    reversible: bool = True


@dataclass(frozen=True)
class Note:
    """A notice for upgrades that cross a version (None: for all)."""

    text: str
    crosses: Release | None = None
    packages_only: bool = False


@dataclass(frozen=True)
class Path:
    """One row of the table.

    packages: the valid package names; empty if the product has its own installer.
    best: the recommended target.
    to_product: set if the data migrates to another, existing cluster. Such a path must be selected by name.
    one_way: why rollback is impossible; empty if it is possible.
    whole_cluster: all nodes of a cluster change at once, because the versions are incompatible.
    whole_rollback: the same, but only in a rollback.
    playbook: the playbook that runs the path, if it is not named after the role. It selects the role by the target's major version.
    skip: versions in the range that are refused as targets, each with its reason.
    """

    id: str
    product: str
    role: str
    packages: tuple[str, ...]
    from_range: Span
    to_ranges: tuple[Span, ...]
    best: str
    steps: tuple[Step, ...]
    to_product: str = ""
    playbook: str = ""
    one_way: str = ""
    whole_cluster: bool = False
    whole_rollback: bool = False
    skip: Mapping[str, str] = field(default_factory=dict)
    notes: tuple[Note, ...] = ()

    def covers(self, start: Version, target: Version) -> bool:
        """Return whether the path covers these versions, ignoring skip. A migration's target may be older."""
        if self.product == "influxdb" and target.enterprise and not self.to_product:
            return False
        return (
            (bool(self.to_product) or start.order < target.order)
            and start.release in self.from_range
            and any(target.release in span for span in self.to_ranges)
        )

    def notes_for(self, from_version: str, to_version: str, is_image: bool = False) -> list[str]:
        """List the notes that concern this upgrade."""
        start, target = parse(from_version), parse(to_version)
        if start is None or target is None:
            return []
        notes = [note for note in self.notes if not (is_image and note.packages_only)]
        return [note.text for note in notes if note.crosses is None or start.release < note.crosses <= target.release]

    def __str__(self) -> str:
        return f"{self.id}: {self.from_range} to {' or '.join(map(str, self.to_ranges))}"


@dataclass(frozen=True)
class Gap:
    """Version ranges without a path, and the reason."""

    product: str
    from_range: Span
    to_range: Span
    reason: str
    remedy: str
