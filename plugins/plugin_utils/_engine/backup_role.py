# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role backup, which writes a full backup without an upgrade. It records no change on the node.

The steps from begin_turn to end_turn run once for each server of a host.
"""

from __future__ import annotations

from ...module_utils._errors import FleetError
from .._ansible.invocation import given_options
from .._node import full_backup
from .._node.checks import some
from .._node.fleet import Fleet
from .._node.full_backup import COPIED, DUE, FINISHED
from .._node.gates import fail_on
from .._node.sources import packages_of
from .._products.registry import BY_ROLE
from .._records import Facts, Result
from .._report import interruptions
from .._report.formatting import names, size, timestamp
from .._report.full_backup import restore_settings, verification
from .._steps.errors import reason
from .._steps.modules import NODE_LOCK
from .._steps.scope import Role
from .._versions import same
from . import utility
from .backup_plan import shortages
from .playbook_command import PlaybookCommand
from .results import finished_backup, marked_findings
from .steps import container, inspection, selection
from .steps.locks import lost_lock
from .steps.selection import Servers


def _interrupted() -> FleetError:
    remedy = "finish it with its playbook, or run dbfleet.upgrade.recover"
    return FleetError("An earlier run has left a change of the node unfinished", remedy=remedy)


def connect(fleet: Fleet) -> None:
    """Find the host's servers."""
    Servers(fleet.host).reset()
    if not fleet.full_backup_dir:
        remedy = "pass -e fleet_backup_dir=DIRECTORY, which must exist on the node, or leave out the host with --limit"
        raise FleetError("fleet_backup_dir is not set", remedy=remedy)
    _probe(fleet)
    selection.find_servers(fleet)


def _probe(fleet: Fleet) -> str:
    probe = inspection.probe_node(fleet)
    if not probe["stdout"]:
        raise FleetError(f"The node cannot be reached: {reason(probe)}")
    return str(probe["stdout"])


def begin_turn(fleet: Fleet) -> None:
    """Lock the node, and select the server's role, its container and any given package."""
    selection.forget_previous_turn(fleet)
    probe = _probe(fleet)
    fleet.packages = packages_of(fleet.run.packages_read["results"], {**fleet.request, "package": {}}, probe)
    if "locked" in probe:
        takeover = fleet.host.dry_run.call(
            NODE_LOCK, state_dir=fleet.state_dir, run_id=fleet.run.id, break_lock=fleet.break_lock
        )
        selection.require_own_lock(fleet.variables["__fleet_turn"], takeover, fleet.break_lock)
        if "resumes" in (takeover["lock"] or {}):  # the run that resumes the change must find that lock
            raise _interrupted()
    selection.enter_turn(fleet)
    utility.lock(fleet)


def check(fleet: Fleet) -> None:
    if fleet.recovery.get("unfinished"):
        raise _interrupted()
    if not fleet.state.get("is_sound", True):  # the package would not be the one that serves the data
        raise FleetError(fleet.state["message"], remedy=fleet.state["remedy"])
    if not same(fleet.packages["old"].get("version", ""), fleet.node["version"]):  # left from an earlier upgrade
        fleet.packages = {"new": {}, "old": {}}
    container.require_restorable(fleet)
    full_backup.survey(fleet, BY_ROLE[fleet.role])
    if error := fleet.backup_survey.get("error"):
        raise FleetError(error["message"], remedy=error["remedy"])
    selected = fleet.run.selected_hosts
    if absent := [name for name in fleet.backup_survey["members"] if name not in selected]:
        raise FleetError(
            f"A cluster is backed up as a whole, but this run lacks {some(absent)}", remedy="select all members"
        )
    # A cluster's members need the same name for their backups, and a host's servers different ones.
    hostvars = fleet.host.hostvars
    if any(len(hostvars[name].get(selection.TURNS, ())) > 1 for name in fleet.backup_survey["members"]):
        fleet.full_backup_suffix = f"-{fleet.product}"
    fleet.backup_progress = DUE


def check_shared_space(fleet: Fleet) -> Facts:
    """Return the errors of the nodes whose backups do not fit together."""
    surveys = {}
    for name in fleet.run.selected_hosts:
        facts = fleet.host.hostvars[name]
        if facts.get("fleet_backup_progress") == DUE:
            surveys[name] = facts["fleet_backup_survey"]
        for earlier in facts.get(selection.RESULTS, ()):
            if earlier["unwritten"]:
                surveys[f"{name} ({earlier['product']})"] = earlier["unwritten"]
    return {"shortages": {name: str(error) for name, error in shortages(surveys).items()}}


def _without_members(names: list[str]) -> FleetError:
    return FleetError(f"A cluster is backed up as a whole, and {some(names)} could not be backed up")


def write(fleet: Fleet) -> None:
    survey = fleet.backup_survey
    if refused := full_backup.members_without(fleet, [DUE, COPIED]):
        raise _without_members(refused)
    for member in survey["members"]:
        fail_on(fleet.variables["__backup_space"]["shortages"].get(member))
    if utility.is_dry_run(fleet):
        fleet.outcome = {"status": "planned", "reason": f"at least {size(survey['bytes'])} to {survey['directory']}."}
        return
    fleet.entered = True
    full_backup.write(fleet, BY_ROLE[fleet.role])
    if interrupted := interruptions.among(fleet.findings):  # its files may be from before and after a restart
        full_backup.discard(fleet)
        fleet.backup_progress = ""
        raise FleetError(interrupted[0]["message"], remedy=interrupted[0]["remedy"])


def finish(fleet: Fleet) -> None:
    if utility.is_dry_run(fleet):
        return
    fail_on(lost_lock(fleet))
    if failed := full_backup.members_without(fleet, [COPIED, FINISHED]):
        full_backup.discard(fleet)
        raise _without_members(failed)
    full_backup.finish(fleet)
    fail_on(full_backup.damage_error(fleet))
    backup = fleet.full_backup
    text = f"{backup['path']}, {size(backup['bytes'])}. {verification(backup['proof'])}"
    fleet.outcome = {"status": "done", "reason": text}


def end_turn(fleet: Fleet) -> None:
    """Unlock the node, and keep the server's result."""
    utility.unlock(fleet)
    is_planned = fleet.outcome.get("status") == "planned"
    result = {
        "product": fleet.variables["__fleet_turn"],
        "outcome": fleet.outcome,
        "full_backup": finished_backup(fleet.variables) or None,
        "findings": [found for found in marked_findings(fleet.variables) if found["severity"] == "blocker"],
        "next_steps": _after_damage(fleet),
        "unwritten": fleet.backup_survey if is_planned else None,  # a dry run leaves its space free
    }
    Servers(fleet.host).results += [result]
    fleet.backup_progress = ""  # which the next turn would take for that of its own product


def _after_damage(fleet: Fleet) -> list[str]:
    """Return the step that restores the newest whole backup, if the new one is damaged."""
    if not finished_backup(fleet.variables) or not full_backup.unaccepted_damage(fleet.variables):
        return []
    survey = fleet.backup_survey
    whole = [backup for backup in survey["backups"] if not backup["damage"]]
    if not whole:
        return []
    choice = {
        "fleet_hosts": ",".join(survey["members"]),
        "fleet_product": fleet.product,
        "fleet_backup_dir": survey["directory"],
    }
    purpose = f"To return to the newest whole backup, of {timestamp(whole[-1]['began'])}"
    return [_restore_step(fleet, purpose, choice)]


def _restore_step(fleet: Fleet, purpose: str, choice: dict[str, str]) -> str:
    """Return the step that restores a host's own backup, even if the inventory still names its predecessor."""
    if any(fleet.host.hostvars[name].get("fleet_backup_host") for name in choice["fleet_hosts"].split(",")):
        choice = {**choice, "fleet_backup_host": ""}
    return PlaybookCommand(given_options(), fleet.variables).restore_step(purpose, choice)


def report(fleet: Fleet) -> None:
    entries = []
    for name in fleet.run.selected_hosts:
        facts = fleet.host.hostvars[name]
        notes = facts.get(selection.NOTES, [])
        for result in facts.get(selection.RESULTS) or [_without_turn(facts)]:
            details = {"product": result["product"], "full_backup": result["full_backup"], "notes": notes}
            details["findings"] = result.get("findings", [])
            details["next_steps"] = result.get("next_steps", [])
            entries.append(utility.entry(name, result["outcome"], details))
    utility.conclude(fleet, "backed up", entries, _how_to_restore(fleet, entries))


def _how_to_restore(fleet: Fleet, entries: list[Result]) -> list[str]:
    """Return the step with the restore's command. The first good backup is the example."""
    for entry in entries:
        if entry["status"] == "done":
            backup = entry["full_backup"]
            purpose = f"To return {names(backup['members'])} to this backup, if that is ever needed"
            return [_restore_step(fleet, purpose, restore_settings(backup))]
    return []


def _without_turn(facts: Facts) -> Facts:
    """Return the result of a host whose servers are unknown."""
    return {"product": None, "outcome": facts.get("fleet_outcome"), "full_backup": None}


def require_success(fleet: Fleet) -> None:
    """Set the exit code."""
    outcomes = [result["outcome"] for result in Servers(fleet.host).results]
    utility.require_outcomes(fleet, outcomes or [fleet.outcome])


BACKUP = Role(
    name="backup",
    scope=Fleet,
    steps=(
        utility.begin,
        connect,
        begin_turn,
        check,
        check_shared_space,
        write,
        finish,
        utility.record_failure,
        end_turn,
        report,
        require_success,
    ),
)
