# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks common to all products. A check that cannot run is an error, never a pass."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import accepted_ids
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Finding, Severity
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import Release, release

REASON_ABOVE = "fix the cause shown earlier in this run, and run again"


def finding(id_: str, severity: Severity, message: str, remedy: str) -> Finding:
    """Return a finding: severity error stops the run, blocker stops it unless accepted, warning and info are reported."""
    return {"id": id_, "severity": severity, "message": message, "remedy": remedy}


@dataclass(frozen=True)
class Target:
    """The target of an upgrade."""

    version: str

    @property
    def release(self) -> Release:
        """The numbers of the version."""
        return release(self.version)


def _always(node: Facts, target: Target) -> bool:
    return True


@dataclass(frozen=True)
class Check:
    """One check. look returns the problem, or None; needs names the required facts."""

    id: str
    severity: Severity
    description: str
    needs: tuple[str, ...]
    look: Callable[[Facts, Target], str | None] = field(repr=False)
    remedy: str | Callable[[Facts, Target], str] = field(repr=False)
    applies: Callable[[Facts, Target], bool] = field(default=_always, repr=False)

    def missing(self, node: Facts, target: Target) -> str:
        """Return the first missing fact; empty if none is missing or the check does not apply."""
        if "version" in self.needs and fact(node, "version") is None:
            return "version"
        if not self.applies(node, target):
            return ""
        return next((need for need in self.needs if fact(node, need) is None), "")

    def run(self, node: Facts, target: Target) -> Finding | None:
        """Return the finding, None where all is well or the check does not apply."""
        message = self.look(node, target) if self.applies(node, target) else None
        if not message:
            return None
        remedy = self.remedy if isinstance(self.remedy, str) else self.remedy(node, target)
        return finding(self.id, self.severity, message, remedy)


def run_all(checks: Iterable[Check], node: Facts, target: Target, causes: Mapping[str, str]) -> list[Finding]:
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


def fact(node: Facts, path: str) -> Any:
    """Return the fact at a path of keys joined by dots, None where it is missing."""
    value: Any = node
    for part in path.split("."):
        value = value.get(part) if isinstance(value, Mapping) else None
    return value


def some(paths: Iterable[Any]) -> str:
    """Return the first of many, and how many more there are."""
    listed = [str(path) for path in paths]
    more = f" and {len(listed) - 3} more" if len(listed) > 3 else ""
    return ", ".join(listed[:3]) + more


def speaking_against(findings: Sequence[Facts], accept: Sequence[str]) -> list[str]:
    """Return the findings that stop a change, as sentences."""
    stopping = [
        one
        for one in findings
        if one["severity"] == "error" or (one["severity"] == "blocker" and one["id"] not in accepted_ids(accept))
    ]
    return [f"{one['id']}: {one['message']}. What to do: {one['remedy']}" for one in stopping]


def of_way_back(way_back: Facts) -> list[Finding]:
    """Return the finding if there is no rollback package; way_back is the result of node_package or fleet_package for it."""
    if "source" in way_back:
        return []
    why = str(way_back.get("msg") or "No source for the package of the running version is known").partition(
        ". Expected: "
    )[0]
    return [
        finding(
            "rollback-none",
            "blocker",
            why,
            "give the package of the running version as fleet_rollback_package; without it, a failed upgrade cannot be rolled back",
        )
    ]


def of_restart(service: Facts) -> list[Finding]:
    """Return findings if the service cannot restart, or would restart with different settings."""
    found = service["restart"]
    prevented = finding(
        "restart-prevented",
        "error",
        f"The service {service['name']} is running but could not be restarted: {'; '.join(found['prevented'])}",
        "fix that first (systemctl unmask for a masked unit)",
    )
    differs = finding(
        "restart-differs",
        "blocker",
        f"The service {service['name']} would restart with different settings: {'; '.join(found['differs'])}",
        "restart it at a convenient time, check that it serves the same data, and run again",
    )
    return [
        one for one, why in ((prevented, found["prevented"]), (differs, found["differs"])) if why and service["active"]
    ]
