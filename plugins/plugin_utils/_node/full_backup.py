# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks and writes one node's full backup, for an upgrade and for the playbook backup.

survey() changes nothing. write() copies and proves, and finish() makes the backup count. Each needs a task of its own:
a member goes on only if the whole cluster has passed the step before, so that a failure leaves no part of a set.

Damage is no such failure: the files may be the last copy. It is in the proof, and the caller fails after finish().
"""

from __future__ import annotations

import posixpath
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ...module_utils._backup.location import IN_STATE_DIR, PACKAGE_BESIDE_BACKUPS, PACKAGE_STAGE, host_directory
from ...module_utils._errors import FleetError, error_in
from ...module_utils._product_names import concerns
from .._records import Facts, Finding
from .._records.full_backup import BackupContents, BackupProof, BackupServer, BackupSurvey, LeftOut, RecordedDamage
from .._steps.modules import NODE_BACKUP
from . import live_process, packages
from .checks import blocking_findings, finding
from .fleet import Fleet
from .gates import fail_on
from .product import FullBackup, Product

FINDING = "full-backup"
NO_BACKUP = "full-backup-none"
"""The blocker of a one-way upgrade without its default backup. Accepting it turns that backup off."""

# The values of fleet_backup_progress.
DUE = "due"
COPIED = "copied"
FINISHED = "finished"

PACKAGE_ROOM = 1 << 30
"""Enough for rebuilding any supported package, and for the server that may share the disk."""


def _support(fleet: Fleet, product: Product[Any]) -> FullBackup[Any]:
    if product.full_backup:
        return product.full_backup
    problem = f"fleet_backup_dir is set, but the role {product.name} has no full backup of {fleet.node['product']}"
    if fleet.direction == "backup":
        raise FleetError(problem, remedy="select only the other hosts, with --limit or fleet_hosts")
    remedy = "set it only for the groups that have one, in their group_vars, and not with -e or for all hosts"
    raise FleetError(problem, remedy=remedy)


def _node(fleet: Fleet) -> Facts:
    return fleet.variables[f"{fleet.role}_node"]


def _contents(fleet: Fleet, product: Product[Any]) -> BackupContents:
    """Return the product's contents, with what all products have."""
    contents = _support(fleet, product).contents(product.scope(fleet.host))
    server: BackupServer = {"role": product.name, "members": [fleet.host.name], "container": fleet.runtime}
    if fleet.binary:
        server["binary"] = fleet.binary
    if fleet.old_package:
        server["package"] = {"name": fleet.old_package["name"], "version": fleet.old_package["version"]}
    server.update(contents["server"])

    if fleet.runtime:
        definition = fleet.runtime["selection"]["files"]
    else:
        service = _node(fleet)["service"]
        server["enabled"] = service["enabled"]
        definition = [*service["unit_files"], *service["environment_files"], *service["scripts"]]
        # Even missing ones, so that a restore removes the package's. That of CouchDB binds epmd to loopback.
        if name := server.get("service", "").removesuffix(".service"):
            definition += [f"/etc/default/{name}", f"/etc/sysconfig/{name}"]
    known = [*contents["configuration"], *contents["supporting"]]
    further = [path for path in dict.fromkeys(definition) if path not in known]
    return {**contents, "supporting": [*contents["supporting"], *further], "server": server}


def _name(fleet: Fleet) -> str:
    return fleet.run.id + fleet.full_backup_suffix


def _location(fleet: Fleet, directory: str) -> Facts:
    return {
        "state_dir": fleet.state_dir,
        "directory": directory,
        "host": fleet.host.name,
        "name": _name(fleet),
        "reconnect_timeout": fleet.reconnect_timeout,
    }


def error_finding(error: FleetError) -> Finding:
    return finding(FINDING, "error", error.description, error.remedy or "fix that, and run again")


def survey(fleet: Fleet, product: Product[Any]) -> None:
    """Set fleet_backup_survey. Its error need not stop a run, which may do without a new backup."""
    default = posixpath.normpath(f"{fleet.state_dir}/{IN_STATE_DIR}")
    if fleet.full_backup_dir == default:
        problem = f"fleet_backup_dir is {default}, which dbfleet.upgrade.cleanup removes"
        raise FleetError(problem, remedy="choose a directory outside the state directory")
    unfinished = fleet.recovery.get("unfinished")
    found: BackupSurvey = {
        "directory": fleet.full_backup_dir or default,
        "is_default": not fleet.full_backup_dir,
        "version": unfinished["source"] if unfinished else fleet.node["version"],
        "members": [fleet.host.name],
        "backups": [],
    }
    try:
        _support(fleet, product)
        _inspect_directory(fleet, found)
        if not unfinished:
            _measure(fleet, product, found)
    except FleetError as error:
        found["error"] = error_finding(error)
    fleet.backup_survey = found


def _inspect_directory(fleet: Fleet, found: BackupSurvey) -> None:
    listing = fleet.host.dry_run.call(NODE_BACKUP, state="inspected", **_location(fleet, found["directory"]))
    found["backups"] = [backup for backup in listing["backups"] if concerns(backup["product"], fleet.product)]
    found["file_system"] = listing["file_system"]
    found["package_stages"] = _package_stages(fleet, found["directory"], listing)
    found["other_bytes"] = 0
    if listing["shares_state_disk"]:
        found["other_bytes"] = fleet.runtime.get("unsaved_bytes", 0)
        if fleet.direction == "upgrade":
            found["other_bytes"] += fleet.node.get("disk_needed", 0)


def _package_stages(fleet: Fleet, directory: str, listing: Facts) -> list[str]:
    """Return where the package can wait for its copy. Among the staged ones, it would look like a planned change."""
    stages = [f"{fleet.state_dir}/{PACKAGE_STAGE}"]
    has_room = listing["state_free_bytes"] >= PACKAGE_ROOM + fleet.runtime.get("unsaved_bytes", 0)
    if not has_room and not listing["shares_state_disk"]:
        stages.insert(0, posixpath.join(host_directory(directory, fleet.host.name), PACKAGE_BESIDE_BACKUPS))
    return stages


def _measure(fleet: Fleet, product: Product[Any], found: BackupSurvey) -> None:
    contents = _contents(fleet, product)
    found["members"] = contents["server"]["members"]
    checked = fleet.host.dry_run.call(NODE_BACKUP, state="copied", **_location(fleet, found["directory"]), **contents)
    name = _node(fleet)["package"]["name"]
    package = packages.find_rollback_package(fleet, name, found["version"])
    if "source" not in package and len(found["package_stages"]) > 1:  # a rebuild may lack only the disk space
        package = packages.find_rollback_package(fleet, name, found["version"], found["package_stages"][0])
    if "source" not in package:
        problem = f"A full backup needs the package of the running version. {error_in(package).problem}"
        raise FleetError(problem, remedy="give it as fleet_rollback_package")
    # A package that is yet to be rebuilt has about the size of the new one. node_backup has counted an image.
    estimate = fleet.packages["new"].get("size") or 0
    found["bytes"] = checked["bytes"] + (package.get("size") or estimate)
    found["free_bytes"] = checked["free_bytes"]


def members_without(fleet: Fleet, progress: Sequence[str]) -> list[str]:
    """Return the members of the node's cluster whose backup is at none of these points."""
    hostvars = fleet.host.hostvars
    members = fleet.backup_survey["members"]
    return [name for name in members if hostvars[name].get("fleet_backup_progress") not in progress]


def write(fleet: Fleet, product: Product[Any]) -> None:
    """Copy the server's files and prove the copy, which is removed after an error."""
    if fleet.old_package:
        _copy_and_prove(fleet, product)
        return
    name = _node(fleet)["package"]["name"]
    version = fleet.backup_survey["version"]
    available = packages.find_rollback_package(fleet, name, version)
    is_staged = not fleet.packages["old"] and "source" in available and not available.get("changed")
    stages = fleet.backup_survey["package_stages"]
    try:
        _stage_package(fleet, name, version, [""] if is_staged else stages)
        _copy_and_prove(fleet, product)
    finally:
        fleet.rollback_staged = {}
        for stage in stages:
            fleet.host.remove(stage)


def _stage_package(fleet: Fleet, name: str, version: str, stages: list[str]) -> None:
    """Use the first directory that works. Root cannot own one on every storage."""
    for stage in stages[:-1]:
        with suppress(FleetError):
            packages.stage_rollback_package(fleet, name, version, stage)
            return
    packages.stage_rollback_package(fleet, name, version, stages[-1])


def _copy_and_prove(fleet: Fleet, product: Product[Any]) -> None:
    contents = _contents(fleet, product)
    began = time.time()
    copied = fleet.host.call(
        NODE_BACKUP,
        state="copied",
        **_location(fleet, fleet.backup_survey["directory"]),
        **contents,
        package=[fleet.old_package["path"]],
        bandwidth=fleet.bandwidth,
    )
    try:
        proof = _support(fleet, product).prove(product.scope(fleet.host), copied)
        if not proof.get("damage"):  # a damaged server may not survive its check
            fail_on(live_process.check(fleet, "during its full backup"))
    except FleetError:
        discard(fleet)
        raise
    fleet.full_backup = {
        "name": _name(fleet),
        "path": copied["path"],
        "version": contents["version"],
        "began": began,
        "bytes": copied["bytes"],
        "files": copied["files"],
        "proof": _with_left_out(proof, copied.get("left_out", [])),
        "left_out": copied.get("left_out", []),
        "blockers": blocking_findings(proof.get("damage", []), fleet.accept),
        "members": contents["server"]["members"],
    }
    fleet.backup_progress = COPIED


def _with_left_out(proof: BackupProof, left_out: Sequence[LeftOut]) -> BackupProof:
    """Add what the backup lacks to its proof. A trial on this host does not show that another can start it."""
    sentences = [proof.get("detail", "")]
    for file in left_out:
        subject = f"{file['path']} ({file['setting']})" if file["path"] else f"any file named in {file['setting']}"
        sentences.append(f"NOT in the backup, though a start may need it: {subject}, because {file['reason']}")
    return {**proof, "detail": ". ".join(filter(None, sentences))} if left_out else proof


def finish(fleet: Fleet, is_late: bool = False) -> None:
    """Write the manifest, and add the findings for any damage."""
    proof = fleet.full_backup["proof"].copy()
    findings = proof.get("damage", [])
    proof["damage"] = [_recorded(fleet, found) for found in findings]
    if is_late:
        proof["after_deadline"] = True
    location = _location(fleet, fleet.backup_survey["directory"])
    fleet.host.call(NODE_BACKUP, state="finished", **location, proof=proof)
    fleet.backup_progress = FINISHED
    fleet.findings += [_with_acceptance(fleet, found) for found in findings if not _was_shown(fleet, found)]


def _recorded(fleet: Fleet, found: Finding) -> RecordedDamage:
    return {"id": found["id"], "message": found["message"], "accepted": found["id"] in fleet.accept}


def _was_shown(fleet: Fleet, found: Finding) -> bool:
    """Return whether an upgrade's preflight has the same finding."""
    return any(earlier["message"] == found["message"] for earlier in fleet.findings)


def _with_acceptance(fleet: Fleet, found: Finding) -> Finding:
    if found["id"] in fleet.withheld:  # a saved plan cannot show what only a backup finds
        return found
    return {**found, "remedy": f"{found['remedy']}. To accept this loss, add {found['id']} to fleet_accept"}


def unaccepted_damage(facts: Facts) -> list[Finding]:
    """Return the findings for which a host's new backup fails the run."""
    return facts.get("fleet_full_backup", {}).get("blockers", [])


def damage_error(fleet: Fleet) -> str:
    """Return why the node's finished backup fails the run, or ""."""
    blockers = unaccepted_damage(fleet.variables)
    if not blockers:
        return ""
    causes = ". ".join(f"{found['id']}: {found['message']}" for found in blockers)
    return f"The files are saved in {fleet.full_backup['path']}, but that backup is not whole. {causes}"


def discard(fleet: Fleet) -> None:
    """Remove the unfinished backup if possible. Otherwise the next backup does."""
    with suppress(AnsibleConnectionFailure):
        fleet.host.attempt(NODE_BACKUP, state="absent", state_dir=fleet.state_dir, reconnect_timeout=0)
