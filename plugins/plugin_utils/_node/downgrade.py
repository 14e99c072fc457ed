# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a rollback undo an upgrade that this collection did not make.

It takes both fleet_rollback_version and fleet_rollback_package. A node that has a rollback of ours uses that, and
ignores the package. For any other node on a later version, select() presents the outside upgrade as the last change, so
that the product's rollback checks, plans and undoes it. begin() gives that change its backup directory, during staging.

Only the versions and the package are judged here. Each product finds its own losses, and tries the old version.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple, cast

from ...module_utils._errors import error_in
from ...module_utils._release import number
from ...module_utils._version_rules import couchdb, influxdb
from ...module_utils._version_rules.table import Table
from .._platforms import runs_on
from .._records import Facts, Finding
from .._records.packages import PackageInfo, StagedPackage
from .._steps.modules import NODE_RECORD
from .._versions import Release, dotted, is_later, parse, release, same
from . import packages
from .changes import package_facts
from .checks import finding
from .fleet import Fleet
from .installation import of_repositories

UNSUPPORTED = "downgrade-unsupported"
UNTRIED = "downgrade-untried"
OTHER_WAYS = "return to a full backup with dbfleet.upgrade.restore, or copy the data into a new server of that version"


class _Support(NamedTuple):
    label: str
    table: Table
    oldest: Release


SUPPORTED: Mapping[str, _Support] = {
    "influxdb": _Support("InfluxDB 1.x", influxdb.TABLE, influxdb.OLDEST_V1_DOWNGRADE),
    "influxdb2": _Support("InfluxDB 2", influxdb.TABLE, influxdb.OLDEST_V2_DOWNGRADE),
    "couchdb": _Support("CouchDB", couchdb.TABLE, couchdb.OLDEST_DOWNGRADE),
}
"""By the id of the path whose rollback makes the downgrade."""


def version_obstacle(path: str, running: str, wanted: str) -> str:
    """Return why a path's product cannot be downgraded between two versions, or ""."""
    support = SUPPORTED[path]
    if release(wanted) < support.oldest:
        return f"{support.label} can be downgraded only as far as {dotted(support.oldest)}, and not to {wanted}"
    if release(running)[:2] not in support.table.series():
        return f"This collection does not know what {running} changes in the data, so it cannot undo that"
    return ""


def package_errors(package: PackageInfo, installed: Facts, wanted: str) -> list[Finding]:
    """Return why a package cannot replace the installed one with the wanted version."""
    if package.get("source") == "repository" and (errors := of_repositories(package)):
        return errors
    remedy = "correct fleet_rollback_package"
    if "source" not in package:
        error = error_in(package)
        message = f"fleet_rollback_package cannot be used: {error.description}"
        return [finding("package-unchecked", "error", message, error.remedy or remedy)]
    if package["name"] != installed["name"]:
        message = f"fleet_rollback_package is {package['name'] or 'an image'}, not the package {installed['name']}"
        return [finding("package-product", "error", message, remedy)]
    if not same(package["version"], wanted):
        message = f"fleet_rollback_package holds version {package['version']}, and fleet_rollback_version is {wanted}"
        return [finding("package-version", "error", message, "correct one of the two")]
    if not runs_on(package["arch"], installed["arch"]):
        message = f"fleet_rollback_package is built for {package['arch']}, and the node is {installed['arch']}"
        return [finding("package-arch", "error", message, remedy)]
    return []


def _is_needed(fleet: Fleet) -> bool:
    """Return whether the run asks for a version that only fleet_rollback_package can give the node."""
    if not fleet.downgrade_package or fleet.recovery.get("unfinished"):
        return False
    # A backup is out of date once its upgrade was rolled back, and the version was installed again from outside.
    if fleet.recovery.get("last") and fleet.state.get("name") != "bypassed":
        return False
    version = fleet.node.get("version") or ""
    return bool(parse(version)) and is_later(version, fleet.run.info["returns_to"])


def _installation_obstacle(fleet: Fleet, node: Facts) -> Finding | None:
    if fleet.runtime or fleet.binary:
        kind = "a container" if fleet.runtime else "an archive install"
        return _unsupported(f"A downgrade needs a deb or rpm installation, and this server is {kind}")
    installed = node["package"].get("upstream") or ""
    if not same(number(installed), number(fleet.node["version"])):
        message = f"{fleet.node['version']} runs, but {installed or 'no package'} is installed"
        return _unsupported(message, "install the package of the running version again")
    return None


def _unsupported(message: str, remedy: str = OTHER_WAYS) -> Finding:
    return finding(UNSUPPORTED, "error", message, remedy)


def note_support(fleet: Fleet, path: str) -> None:
    """Note that the node's product can be downgraded, and offer that if a newer version was installed from outside."""
    if fleet.runtime or fleet.binary:
        return
    fleet.downgrade_path = path
    state = fleet.state
    if state.get("name") == "bypassed" and not version_obstacle(path, state["installed"], state["expected"]):
        offer = (
            f"to return to {state['expected']}, run dbfleet.upgrade.rollback with"
            f" fleet_rollback_version={state['expected']} and its package as fleet_rollback_package"
        )
        if fleet.run.info.get("undoes"):
            offer += ", and without fleet_rollback_run"
        fleet.state = {**state, "remedy": f"{state['remedy']}; {offer}"}


def select(fleet: Fleet, node: Facts, path: str, obstacle: tuple[str, str] | None = None) -> None:
    """End a product's detection: if the node needs a downgrade and can have one, make that its last change.

    node: the role's record. obstacle: the product's own reason against a downgrade, and its remedy.
    """
    if not _is_needed(fleet):
        return
    running = fleet.node["version"]
    wanted = fleet.run.info["returns_to"]
    fleet.recovery = {**fleet.recovery, "last": None}
    if reason := version_obstacle(path, running, wanted):
        fleet.downgrade_errors = [_unsupported(reason)]
    elif error := _installation_obstacle(fleet, node):
        fleet.downgrade_errors = [error]
    elif obstacle:
        fleet.downgrade_errors = [_unsupported(*obstacle)]
    else:
        package = _described(fleet, wanted)
        fleet.downgrade_errors = package_errors(package, node["package"], wanted)
        if not fleet.downgrade_errors:
            _present_as_change(fleet, path, package)


def _described(fleet: Fleet, version: str) -> PackageInfo:
    """Return the package, completed by the node if only its repositories have it."""
    package = fleet.downgrade_package
    if package.get("source") == "repository":
        return packages.from_repositories(fleet, package["name"], version)
    return package


def _present_as_change(fleet: Fleet, path: str, package: PackageInfo) -> None:
    source = number(package["version"])
    target = number(fleet.node["version"])
    fleet.is_downgrade = True
    fleet.packages = {**fleet.packages, "old": package}
    fleet.recovery = {**fleet.recovery, "last": {"id": f"{path}-{source}-{target}", "source": source, "target": target}}
    fleet.node = {**fleet.node, "package": package_facts(package), "stages_rollback": True}
    if fleet.state.get("name") == "bypassed":
        fleet.state = {**fleet.state, "is_resolved": True}


def check(fleet: Fleet, node: Facts) -> None:
    """End the preflight of a rollback, for any product: add the findings about its downgrade."""
    if fleet.is_downgrade:
        _check_packages(fleet, node)
        if not fleet.hold_state and not node["managed_by"].get("held"):
            message = f"The package is not held, so the next system update can install {fleet.node['version']} again"
            remedy = "set fleet_hold=true, and correct the version in whatever manages this host"
            fleet.findings += [finding("downgrade-unheld", "warning", message, remedy)]
        return
    if _is_needed(fleet) and not fleet.downgrade_errors:  # its detection has not called select()
        message = "Only a single InfluxDB OSS and Apache CouchDB can be downgraded after an upgrade from outside"
        fleet.downgrade_errors = [_unsupported(message)]
    fleet.findings = [*fleet.downgrade_errors, *fleet.findings]


def _check_packages(fleet: Fleet, node: Facts) -> None:
    """Check that the old package can be installed, and that the installed one can return."""
    installed = node["package"]
    earlier_findings = fleet.findings
    fleet.findings = []
    packages.check_installation(fleet, fleet.packages["old"], service=node["service"]["name"])
    # A rollback removes no package, and an apt hold needs no mention here.
    survey_findings = [entry for entry in fleet.findings if entry["id"] not in ("package-displaces", "package-held")]
    fleet.findings = earlier_findings + survey_findings
    for other in fleet.displaced:
        message = f"fleet_rollback_package has files of the installed package {other['name']}"
        fleet.findings += [finding("package-displaces", "error", message, f"remove {other['name']} first")]
    fleet.displaced = []
    newer = packages.find_installed(fleet, installed["name"], installed["version"])
    if "source" not in newer:
        message = f"A failed downgrade could not return to {installed['version']}: {error_in(newer).problem}"
        remedy = "put that package into the package manager's cache, or reinstall it"
        fleet.findings += [finding("downgrade-no-return", "error", message, remedy)]


def untried(version: str, cause: str) -> Finding:
    """Return the blocker for a downgrade whose old version is not first tried on a clone."""
    message = (
        f"{version} cannot be tried on a clone of the data, so a loss would show only after the downgrade: {cause}"
    )
    remedy = f"fix that; or take a full backup, and add {UNTRIED} to fleet_accept"
    return finding(UNTRIED, "blocker", message, remedy, subjects=[])


def begin(fleet: Fleet, node: Facts, notes: Mapping[str, str]) -> None:
    """Stage both packages of a downgrade, and create its backup directory. notes: the product's files in it."""
    installed = node["package"]
    fleet.newer_package = packages.stage_installed(fleet, installed["name"], installed["version"])
    packages.stage_rollback_package(fleet, installed["name"], fleet.plan_node["from"])
    downgrade = {
        "id": fleet.plan_node["backup_id"],
        "attempt": fleet.run.id,
        "version": fleet.plan_node["from"],
        "package": {"name": installed["name"], "version": fleet.old_package["version"]},
        "service": node["service"]["name"],
        "notes": notes,
    }
    fleet.host.call(NODE_RECORD, state_dir=fleet.state_dir, downgrade=downgrade)


def can_reverse(fleet: Fleet) -> bool:
    """Return whether a failed verification returns the node to its newer version. A failed start does so in the swap."""
    return fleet.is_downgrade and fleet.rollback == "auto"


def reverse(fleet: Fleet, **options: Any) -> None:
    """Install and start the newer version again. options go to node_swap."""
    fleet.new_package = cast(StagedPackage, fleet.newer_package)
    packages.swap_to_new(fleet, **options, rollback="manual", serving=False)
    fleet.serving = fleet.plan_node["to"]
