# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which nodes of an upgrade get a full backup, from their surveys. Nothing here calls a module.

A cluster is restored from one backup of all its members. So a run writes one only if it has every member, and none has
begun the upgrade. Otherwise it relies on the newest one of the running versions, which thus stays the newest.
It also does so if a default backup is impossible, or if it has a deadline and an earlier backup has outlasted one.
Relying on an old or a damaged backup is a decision, unless the upgrade has begun. A whole one is preferred.

A requested backup that is impossible is an error. The default one precedes a conversion of the files, so going without
it is a decision of its own. It is left out with a warning once a member has changed, and so is any backup of a cluster
with an interrupted member, which may be out of service. Only mounts of the same name are known to be shared.
"""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence

from ...module_utils._errors import FleetError
from .._node.checks import blocking_findings, finding, some
from .._node.full_backup import FINDING, NO_BACKUP, error_finding
from .._records import Finding, HostVars
from .._records.full_backup import BackupSurvey, FinishedBackup
from .._records.plan import PlannerNode, PlanRecord
from .._report.formatting import seconds, size, timestamp
from .._versions import same

RESTORE = "to undo it, run dbfleet.upgrade.restore, which returns to the full backup without the writes since"
FRESH_SECONDS = 24 * 3600
"""From a backup's end, so that one that has outlasted a nightly window serves in the next."""
DAMAGED = "data-damaged"


def shortages(surveys: Mapping[str, BackupSurvey]) -> dict[str, FleetError]:
    """Return the error of each node whose file system cannot hold all that these nodes write to it."""
    names_by_file_system: dict[str, list[str]] = {}
    for name, survey in surveys.items():
        names_by_file_system.setdefault(survey["file_system"], []).append(name)
    errors = {}
    for names in names_by_file_system.values():
        needed = sum(surveys[name]["bytes"] + surveys[name]["other_bytes"] for name in names)
        free = max(surveys[name]["free_bytes"] for name in names)
        if not free or needed <= free:  # each has passed its own check, so 0 means that the mount reports no size
            continue
        remedy = "free some, or choose another fleet_backup_dir"
        for name in names:
            directory = surveys[name]["directory"]
            problem = f"There is not enough disk space to back up {some(names)}: {directory} has {size(free)} free"
            errors[name] = FleetError(problem, size(needed), remedy)
    return errors


class BackupPlan:
    """Adds its findings and side effects to the planner's nodes."""

    def __init__(self, nodes: Sequence[PlannerNode], hostvars: HostVars, has_deadline: bool = False) -> None:
        self._has_deadline = has_deadline
        self._nodes = {node["name"]: node for node in nodes}
        self._hostvars = hostvars
        self._surveys: dict[str, BackupSurvey] = {}
        for name in self._nodes:
            if survey := hostvars[name].get("fleet_backup_survey"):
                self._surveys[name] = survey
        self._to_write: list[list[str]] = []
        self.reused: dict[str, FinishedBackup] = {}

    def decide(self) -> None:
        for members in self._clusters():
            self._decide_cluster(members)
        self._check_space()
        for members in self._to_write:
            self._announce(members)
        for name, node in self._nodes.items():
            if node.get("full_backup"):
                self._offer_restore(name)

    def _offer_restore(self, name: str) -> None:
        """Replace the remedy of the findings that ask for a backup."""
        one_way_ids = [found["id"] for found in self._hostvars[name].get("fleet_one_way_findings", ())]
        findings = self._nodes[name]["findings"]
        for position, found in enumerate(findings):
            if found["id"] in one_way_ids:
                findings[position] = {**found, "remedy": RESTORE}

    def written_in(self, plan: PlanRecord) -> list[str]:
        """Return the nodes that this run backs up. A postponed one is among them if another member changes."""
        changing = {node["name"] for node in plan["nodes"] if node["state"] == "upgrade"}
        postponed = {node["name"] for node in plan["nodes"] if node["state"] == "later"}
        names = []
        for members in self._to_write:
            if changing.intersection(members):
                names += [name for name in members if name in changing or name in postponed]
        return names

    def _clusters(self) -> list[list[str]]:
        """Return the members of each cluster. A node that could not be queried knows only itself."""
        views = [survey["members"] for survey in self._surveys.values()]
        clusters = []
        seen: set[str] = set()
        for members in sorted(views, key=len, reverse=True):
            if not seen.issuperset(members):
                clusters.append(members)
                seen.update(members)
        return clusters

    def _decide_cluster(self, members: list[str]) -> None:
        surveyed = [name for name in members if name in self._surveys]
        others = [name for name in members if name not in self._surveys]
        errors = {name: self._surveys[name]["error"] for name in surveyed if "error" in self._surveys[name]}
        present = [self._nodes[name] for name in members if name in self._nodes]
        is_resumed = any(self._is_resumed(node) for node in present)
        can_write = not others and not is_resumed
        may_be_drained = any(node["hooks_pending"] for node in present)
        prefers_earlier = may_be_drained or self._is_too_slow(surveyed, members) or self._lacks_default(errors)
        has_changed_member = self._has_changed_member(present, surveyed)
        has_begun = is_resumed or may_be_drained or has_changed_member
        is_default = all(self._surveys[name]["is_default"] for name in surveyed)
        if (prefers_earlier or not can_write) and self._reuse(surveyed, members, has_begun):
            return
        if can_write and not errors:
            self._to_write.append(members)
        elif is_resumed:
            problem = "The interrupted upgrade goes first, and there is no full backup from before it"
            error = FleetError(problem, remedy="run dbfleet.upgrade.backup afterwards")
            self._waive({name: errors.get(name, error_finding(error)) for name in surveyed})
        elif is_default and has_changed_member:  # it is too late for a backup of the whole cluster
            self._waive(errors)
        elif errors or any(blocking_findings(node["findings"], node["accept"]) for node in present):
            self._omit(errors)  # a member that is refused has no survey
        else:
            if is_default:
                remedy = "first run dbfleet.upgrade.backup on all members, and give both runs the same fleet_backup_dir"
            else:
                remedy = (
                    "first run dbfleet.upgrade.backup on all members, with this fleet_backup_dir."
                    " To go without a full backup, unset that variable"
                )
            problem = f"A cluster is backed up as a whole, but this run does not back up {some(others)}"
            self._omit(dict.fromkeys(surveyed, error_finding(FleetError(problem, remedy=remedy))))

    def _is_resumed(self, node: PlannerNode) -> bool:
        facts = self._hostvars[node["name"]]
        is_past_swap = node["hooks_pending"] and node["name"] not in self._surveys
        return bool(node["unfinished"] or is_past_swap or facts.get("fleet_found_out"))

    def _has_changed_member(self, present: list[PlannerNode], surveyed: list[str]) -> bool:
        """Return whether a member has another version than all that are still to change."""
        old_versions = [self._surveys[name]["version"] for name in surveyed]
        for node in present:
            version = self._hostvars[node["name"]].get("fleet_node", {}).get("version")
            if version and not any(same(version, old_version) for old_version in old_versions):
                return True
        return False

    def _is_too_slow(self, surveyed: list[str], members: list[str]) -> bool:
        """Return whether a further backup would probably use up this run too."""
        earlier: list[FinishedBackup] = []
        for name in surveyed:
            earlier += _usable_backups(self._surveys[name], members).values()
        return self._has_deadline and any(backup["proof"].get("after_deadline") for backup in earlier)

    def _lacks_default(self, errors: Mapping[str, Finding]) -> bool:
        """Return whether a backup is impossible, and nobody has asked for it."""
        return bool(errors) and all(self._surveys[name]["is_default"] for name in errors)

    def _reuse(self, surveyed: list[str], members: list[str], has_begun: bool) -> bool:
        """Choose the newest backup that all these members have of their versions. Return whether there is one."""
        usable = {name: _usable_backups(self._surveys[name], members) for name in surveyed}
        common = list(usable[surveyed[0]])
        for backups in usable.values():
            common = [backup_name for backup_name in common if backup_name in backups]
        if not common:
            return False
        eligible = [backup_name for backup_name in common if self._is_eligible(backup_name, usable)]
        chosen = (eligible or common)[-1]
        parts = {name: usable[name][chosen] for name in surveyed}
        passed_over = common[common.index(chosen) + 1 :]
        unchecked = [name for name in members if name not in surveyed]
        reliance = _reliance(list(parts.values()), passed_over, unchecked, has_begun)
        for name, part in parts.items():
            self.reused[name] = {**part, "reused": True}
            self._nodes[name]["full_backup"] = self._surveys[name]["directory"]
            self._nodes[name]["findings"] += [reliance, *_damage_findings(part, has_begun)]
        return True

    def _is_eligible(self, backup_name: str, usable: Mapping[str, Mapping[str, FinishedBackup]]) -> bool:
        """Return whether a backup is whole on every member that has not accepted damage."""
        damaged = [name for name, backups in usable.items() if backups[backup_name].get("damage")]
        return all(DAMAGED in self._nodes[name]["accept"] for name in damaged)

    def _omit(self, errors: Mapping[str, Finding]) -> None:
        for name, error in errors.items():
            reported = error
            if self._surveys[name]["is_default"]:
                message = f"The upgrade cannot be rolled back, and no full backup can be taken. {error['message']}"
                remedy = f"{error['remedy']}. To upgrade without a full backup, add {NO_BACKUP} to fleet_accept"
                reported = finding("full-backup-none", "blocker", message, remedy, subjects=[])
            self._nodes[name]["findings"].append(reported)

    def _waive(self, errors: Mapping[str, Finding]) -> None:
        for name, error in errors.items():
            message = f"No full backup is taken. {error['message']}"
            self._nodes[name]["findings"].append({**error, "severity": "warning", "message": message})

    def _check_space(self) -> None:
        surveys = {}
        for members in self._to_write:
            surveys.update({name: self._surveys[name] for name in members})
        short = shortages(surveys)
        for members in self._to_write:
            errors = {name: error_finding(short[name]) for name in members if name in short}
            if not self._lacks_default(errors) or not self._reuse(members, members, has_begun=False):
                self._omit(errors)
        self._to_write = [members for members in self._to_write if short.keys().isdisjoint(members)]

    def _announce(self, members: list[str]) -> None:
        subject = "a full backup of every member" if len(members) > 1 else "a full backup"
        for name in members:
            survey = self._surveys[name]
            effect = f"First writes {subject} to {survey['directory']}, while the server runs"
            if survey["is_default"]:
                effect += ". The playbook cleanup removes it"
            self._nodes[name]["full_backup"] = survey["directory"]
            self._nodes[name]["footprint"].insert(0, effect)


def _usable_backups(survey: BackupSurvey, members: list[str]) -> dict[str, FinishedBackup]:
    """Return a node's backups of its version and its whole cluster, by name, oldest first."""
    usable = {}
    for backup in survey["backups"]:
        if same(backup["version"], survey["version"]) and set(backup["members"]).issuperset(members):
            usable[backup["name"]] = backup
    return usable


def _reliance(parts: list[FinishedBackup], passed_over: list[str], unchecked: list[str], has_begun: bool) -> Finding:
    """Return the finding for relying on a backup. parts: those of its members."""
    name = parts[0]["name"]
    began = min(part["began"] for part in parts)
    age = seconds(max(0, time.time() - began))
    message = (
        f"This run writes no full backup, and relies on {name}, which has the writes until {timestamp(began)}"
        f" ({age} ago)"
    )
    if passed_over:
        message += f". Newer, but not whole: {some(reversed(passed_over))}"
    if unchecked:
        message += f". A restore needs it on every member, which was not checked on {some(unchecked)}"
    is_fresh = time.time() - max(part["ended"] for part in parts) <= FRESH_SECONDS
    if has_begun or (is_fresh and not passed_over):
        remedy = "if that is too old and no member has changed yet, first run dbfleet.upgrade.backup on all members"
        return finding(FINDING, "warning", message, remedy)
    remedy = (
        "if no member has changed yet, first run dbfleet.upgrade.backup on all members."
        f" To rely on this backup, add {FINDING} to fleet_accept"
    )
    return finding("full-backup", "blocker", message, remedy, subjects=[name])


def _damage_findings(backup: FinishedBackup, has_begun: bool) -> list[Finding]:
    if not backup.get("damage"):
        return []
    message = f"The backup {backup['name']}, on which this run relies, is not whole: {'. '.join(backup['damage'])}"
    remedy = "repair the server, and run dbfleet.upgrade.backup on all members"
    if has_begun:
        return [finding("data-damaged", "warning", message, f"after the upgrade, {remedy}")]
    remedy += f". To rely on this backup, add {DAMAGED} to fleet_accept"
    return [finding("data-damaged", "blocker", message, remedy, subjects=[backup["name"]])]
