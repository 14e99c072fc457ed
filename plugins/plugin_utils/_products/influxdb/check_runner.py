# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a table of preflight checks.

Each check names the facts that it needs, as paths in the node's record. A check that lacks one does not run, and never
counts as a pass: the checks that lack the same part of the record share one error, PART-unchecked. That error is left
out only where the caller says that another finding reports the cause.

A check that does not apply to the versions needs no fact, except the version that decides this.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._node.checks import finding
from ..._records import Finding, Severity
from ..._versions import Release, release
from .records import InfluxNode, Server

REASON_ABOVE = "fix the cause shown earlier in this run, and run again"

REPORTED_ELSEWHERE = ""
"""The cause of a missing fact that another finding already reports."""


@dataclass(frozen=True)
class Target:
    """The target of an upgrade."""

    version: str

    @property
    def release(self) -> Release:
        """The numbers of the version."""
        return release(self.version)


def _only_the_node(node: InfluxNode) -> list[str]:
    return []


def _always(node: InfluxNode, target: Target) -> bool:
    return True


@dataclass(frozen=True)
class Check:
    """One row of a table of checks."""

    id: str
    severity: Severity
    description: str
    """Continues "Could not check whether"."""
    needs: tuple[str, ...]
    """The paths of the required facts; see fact()."""
    inspect: Callable[[InfluxNode, Target], str | None] = field(repr=False)
    """Returns the problem, or None if the node passes."""
    remedy: str | Callable[[InfluxNode, Target], str] = field(repr=False)
    applies: Callable[[InfluxNode, Target], bool] = field(default=_always, repr=False)
    subjects: Callable[[InfluxNode], Iterable[str]] = field(default=_only_the_node, repr=False)
    """Returns what a blocker is about."""

    def missing_fact(self, node: InfluxNode, target: Target) -> str | None:
        """Return the path of the first missing fact; None if none is missing or the check does not apply."""
        # The version comes first, because applies() may read it.
        if "version" in self.needs and fact(node, "version") is None:
            return "version"
        if not self.applies(node, target):
            return None
        for path in self.needs:
            if fact(node, path) is None:
                return path
        return None

    def run(self, node: InfluxNode, target: Target) -> Finding | None:
        """Return the finding, or None if the check passes or does not apply."""
        if not self.applies(node, target):
            return None
        problem = self.inspect(node, target)
        if not problem:
            return None
        remedy = self.remedy if isinstance(self.remedy, str) else self.remedy(node, target)
        return finding(self.id, self.severity, problem, remedy, subjects=self.subjects(node))


def run_all(checks: Iterable[Check], node: InfluxNode, target: Target, causes: Mapping[str, str]) -> list[Finding]:
    """Return the findings of the checks that could run, then one error for each missing part of the node's record.

    causes: why a part is missing, or REPORTED_ELSEWHERE, by the part's name.
    """
    findings: list[Finding] = []
    skipped_by_part: dict[str, list[Check]] = {}
    for check in checks:
        missing_path = check.missing_fact(node, target)
        if missing_path:
            part = missing_path.partition(".")[0]
            skipped_by_part.setdefault(part, []).append(check)
        elif failure := check.run(node, target):
            findings.append(failure)

    for part, skipped in skipped_by_part.items():
        cause = causes.get(part)
        if cause != REPORTED_ELSEWHERE:
            findings.append(_unchecked(part, skipped, cause))
    return findings


def _unchecked(part: str, checks: Sequence[Check], cause: str | None) -> Finding:
    """Return the error for the checks that lack a part of the node's record. cause is None if it is unknown."""
    ids = ", ".join(check.id for check in checks)
    subject = f"whether {checks[0].description}" if len(checks) == 1 else f"{len(checks)} conditions"
    remedy = "fix the cause and run again"
    if not cause:
        cause = f"the fact {part} is missing"
        remedy = REASON_ABOVE
    return finding(f"{part}-unchecked", "error", f"Could not check {subject} ({ids}): {cause}", remedy)


def fact(node: Server, path: str) -> Any:
    """Return the fact at a path of keys joined by dots, None where it is missing."""
    value: Any = node
    for key in path.split("."):
        if not isinstance(value, Mapping):
            return None
        value = value.get(key)
    return value
