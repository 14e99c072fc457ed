# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds findings, decides which of them stop a run, and has the preflight checks common to all products.

An error always stops a run. A blocker stops it unless its id is in fleet_accept. Warnings and infos never do.
The checks here call no module: they judge the results that they are given.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from ...module_utils import _evidence
from ...module_utils._errors import error_in, name_list
from ...module_utils._verdict import accepted_ids
from .._records import Facts, Finding, Severity
from .._records.packages import PackageInfo, StagedPackage

_START_FAILS = ("restart-fails", "restart-prevented", "start-prevented")
"""The findings that say that the service would not start again."""


def finding(
    id_: str,
    severity: Severity,
    message: str,
    remedy: str,
    *,
    subjects: Iterable[str] | None = None,
    kind: str = "",
    amount: int | None = None,
) -> Finding:
    """Return a finding. A saved plan approves a blocker by its subjects, kind and amount: see FindingDetails."""
    record: Finding = _evidence.finding(id_, severity, message, remedy, subjects, kind)
    if amount is not None:
        record["amount"] = amount
    return record


def some(items: Iterable[object]) -> str:
    """Join the first three items, and count the rest."""
    return name_list([str(item) for item in items], 3)


def blocking_findings(findings: Sequence[Finding], accept: Any) -> list[Finding]:
    """Return the errors, and the blockers that are not in fleet_accept."""
    accepted = accepted_ids(accept)
    return [finding for finding in findings if _blocks(finding, accepted)]


def _blocks(finding: Finding, accepted: Sequence[str]) -> bool:
    if finding["severity"] == "blocker":
        return finding["id"] not in accepted
    return finding["severity"] == "error"


def blocker_messages(findings: Sequence[Finding], accept: Sequence[str]) -> list[str]:
    """Return the findings that stop a change, as sentences."""
    blockers = blocking_findings(findings, accept)
    return [f"{blocker['id']}: {blocker['message']}. What to do: {blocker['remedy']}" for blocker in blockers]


def rollback_package_findings(package: PackageInfo | StagedPackage) -> list[Finding]:
    """Return a blocker if there is no rollback package."""
    if "source" in package:
        return []
    message = error_in(package, "No source for the package of the running version is known").problem
    remedy = (
        "give the package of the running version as fleet_rollback_package;"
        " without it, a failed upgrade cannot be rolled back"
    )
    return [finding("rollback-none", "blocker", message, remedy, subjects=[])]


def of_signatures(packages: Iterable[PackageInfo]) -> list[Finding]:
    """Return a blocker for each result of fleet_package whose signing key has expired since it signed."""
    remedy = (
        "set signing_key to the vendor's current key file. If the key has expired there too, and was not revoked, add"
        " signature-expired to fleet_accept"
    )
    findings = []
    for package in packages:
        if message := package.get("key_expired"):
            findings.append(finding("signature-expired", "blocker", message, remedy, subjects=[package["sha256"]]))
    return findings


def of_unit(service: Facts) -> list[Finding]:
    """Return a finding if the service manager cannot start the service."""
    reasons = service["restart"]["prevented"]
    if not reasons:
        return []
    problem = "is running but could not be restarted" if service["active"] else "cannot start"
    message = f"The service {service['name']} {problem}: {'; '.join(reasons)}"
    remedy = "fix that first: systemctl unmask for a masked unit; or correct the unit, or restore the file and its mode"
    return [finding("restart-prevented", "error", message, remedy)]


def of_restart(service: Facts, settings: Sequence[str] = (), setting_subjects: Sequence[str] = ()) -> list[Finding]:
    """Return findings if a running service cannot restart, or would restart differently.

    settings describes the differences that the product has found in its own configuration, and setting_subjects
    has their keys.
    """
    if not service["active"]:
        return []
    findings = of_unit(service)
    changes = [*service["restart"]["differs"], *settings]
    if changes:
        message = f"A restart of {service['name']} would apply changes made since its start: {'; '.join(changes)}"
        remedy = (
            "review them, and undo any that you do not want; then apply them with the playbook"
            " dbfleet.upgrade.restart, or add restart-differs to fleet_accept to let an upgrade or rollback apply them"
        )
        subjects = [*service["restart"].get("subjects", ()), *setting_subjects]
        findings.append(finding("restart-differs", "blocker", message, remedy, subjects=subjects or None))
    return findings


def without_restart_advice(findings: list[Finding], omit: bool = False) -> list[Finding]:
    """Return the findings, without advice to restart a service that would not start again.

    That advice is the remedy of restart-differs. It gets a caution, or with omit the finding is dropped. A plan cannot
    omit it.
    """
    if not any(finding["id"] in _START_FAILS for finding in findings):
        return list(findings)
    caution = "do not restart the service before its next start can succeed. Then: "
    revised: list[Finding] = []
    for original in findings:
        if original["id"] != "restart-differs":
            revised.append(original)
        elif not omit:
            revised.append({**original, "remedy": caution + original["remedy"]})
    return revised
