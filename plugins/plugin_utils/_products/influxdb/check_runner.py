# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a table of preflight checks. A check that cannot run is an error, never a pass."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._node.checks import finding
from ..._records import Finding, Severity
from ..._versions import Release, release
from .records import InfluxNode, Server

REASON_ABOVE = "fix the cause shown earlier in this run, and run again"


@dataclass(frozen=True)
class Target:
    """The target of an upgrade."""

    version: str

    @property
    def release(self) -> Release:
        """The numbers of the version."""
        return release(self.version)


def _always(node: InfluxNode, target: Target) -> bool:
    return True


@dataclass(frozen=True)
class Check:
    """One check. inspect returns the problem, or None; needs names the required facts."""

    id: str
    severity: Severity
    description: str
    needs: tuple[str, ...]
    inspect: Callable[[InfluxNode, Target], str | None] = field(repr=False)
    remedy: str | Callable[[InfluxNode, Target], str] = field(repr=False)
    applies: Callable[[InfluxNode, Target], bool] = field(default=_always, repr=False)

    def missing(self, node: InfluxNode, target: Target) -> str:
        """Return the first missing fact; empty if none is missing or the check does not apply."""
        if "version" in self.needs and fact(node, "version") is None:
            return "version"
        if not self.applies(node, target):
            return ""
        return next((need for need in self.needs if fact(node, need) is None), "")

    def run(self, node: InfluxNode, target: Target) -> Finding | None:
        """Return the finding, or None if the check passes or does not apply."""
        message = self.inspect(node, target) if self.applies(node, target) else None
        if not message:
            return None
        remedy = self.remedy if isinstance(self.remedy, str) else self.remedy(node, target)
        return finding(self.id, self.severity, message, remedy)


def run_all(checks: Iterable[Check], node: InfluxNode, target: Target, causes: Mapping[str, str]) -> list[Finding]:
    """Return the findings. A missing fact is reported once, however many checks need it.

    causes: why a part of the facts is missing, by its name; empty where another finding says so.
    """
    found: list[Finding] = []
    skipped: dict[str, list[Check]] = {}
    for one in checks:
        if need := one.missing(node, target):
            skipped.setdefault(need.partition(".")[0], []).append(one)
        elif result := one.run(node, target):
            found.append(result)
    return found + [
        _unchecked(part, those, causes.get(part)) for part, those in skipped.items() if causes.get(part) != ""
    ]


def _unchecked(part: str, checks: Sequence[Check], cause: str | None) -> Finding:
    ids = ", ".join(one.id for one in checks)
    what = f"whether {checks[0].description}" if len(checks) == 1 else f"{len(checks)} conditions"
    return finding(
        f"{part}-unchecked",
        "error",
        f"Could not check {what} ({ids}): {cause or f'the fact {part} is missing'}",
        "fix the cause and run again" if cause else REASON_ABOVE,
    )


def fact(node: Server, path: str) -> Any:
    """Return the fact at a path of keys joined by dots, None where it is missing."""
    value: Any = node
    for part in path.split("."):
        value = value.get(part) if isinstance(value, Mapping) else None
    return value
