# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the nodes that may be out of service, with their commands, for a report or the status."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from ....module_utils._host import outstanding
from ..._ansible.invocation import given_options
from ..._node import restart
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._records.plan import PlanRecord
from ..._report import earlier, out_of_service
from ..._report.records import OutOfService
from .. import absence
from ..playbook_command import PlaybookCommand
from .handback import node_record


def for_report(fleet: Fleet, plan: PlanRecord, under_way: Collection[str] = ()) -> list[OutOfService]:
    """Return the entries of the next report. The report that it replaces has what was known so far."""
    known = earlier.run_of(Path(fleet.run.settings["report_dir"]).expanduser())["out_of_service"]
    if not plan.get("nodes"):  # no node was inspected
        return known

    hostvars = fleet.host.hostvars
    direction = fleet.direction
    command = PlaybookCommand(given_options(), fleet.variables)
    known_hosts = set(out_of_service.hosts(known))
    settled = set()
    absent = []
    for node in plan["nodes"]:
        name = node["name"]
        is_leaving = name in under_way and absence.can_stay_out(hostvars[name], direction)
        is_out = is_leaving or absence.is_out(hostvars[name], direction)
        # The known command has the hooks of the run that took the node out.
        if is_out and (is_leaving or name not in known_hosts or _has_changed(hostvars[name])):
            absent.append(name)
            settled.add(name)
        elif is_out is False:
            settled.add(name)
    for entry in known:
        if entry["inventory"] == command.inventory:  # no run could ever settle a host that was removed from it
            settled.update(name for name in entry["nodes"] if name not in hostvars)
    carried = out_of_service.narrowed(known, lambda name: name not in settled)
    return carried + _entries(fleet, command, absent, _turns(plan))


def _has_changed(facts: Facts) -> bool:
    return bool(facts.get("fleet_phase_entered"))


def _turns(plan: PlanRecord) -> dict[str, list[str]]:
    """Return the nodes that change together with each node, including itself."""
    members: dict[tuple[str, int | None], list[str]] = {}
    turns = {}
    for node in plan["nodes"]:
        if node.get("wave"):
            turn = members.setdefault((node["cluster"], node["wave"]), [])
            turn.append(node["name"])
            turns[node["name"]] = turn
    return turns


def _entries(
    fleet: Fleet, command: PlaybookCommand, absent: Sequence[str], turns: Mapping[str, list[str]]
) -> list[OutOfService]:
    """Return one entry for all nodes whose hooks need the same settings."""
    hooks = fleet.run.start.get("hooks", {})
    groups: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for name in absent:
        key = (_playbook_for(fleet, name), command.hook_settings(hooks.get(name, {})))
        groups.setdefault(key, []).append(name)
    entries = []
    for (playbook, hook_settings), names in groups.items():
        hosts = dict.fromkeys(member for name in names for member in turns.get(name, [name]))
        entry = command.entry(names, list(hosts), hook_settings, playbook)
        if any(_lacks_hooks(fleet.host.hostvars[name], hooks.get(name, {})) for name in names):
            entry["omitted"].append("fleet_hook_* variables (or remove hooks-pending from the state directory)")
        entries.append(entry)
    return entries


def _playbook_for(fleet: Fleet, name: str) -> str:
    """Return the playbook that returns a node to service."""
    facts = fleet.host.hostvars[name]
    if facts.get("fleet_restart", {}).get("is_unfinished"):
        return "restart"
    if fleet.direction == "restart" and not facts.get("fleet_found_out"):  # this run takes it out
        return "restart"
    return "recover"


def _lacks_hooks(facts: Facts, own_hooks: Collection[str]) -> bool:
    """Return whether a node has pending hooks that this run cannot finish."""
    return bool(facts.get("fleet_found_hooks")) and set(own_hooks) <= {"preflight"}


def inspect_for_status(fleet: Fleet) -> None:
    """Note whether an earlier run may have left the node out of service."""
    found = absence.Found(fleet.host)
    causes = fleet.state_info.get("left_out", ())
    found.hooks = outstanding.DRAIN in causes
    is_out = outstanding.CHANGE in causes or absence.is_left_out(fleet, node_record(fleet))
    if fleet.node and restart.is_unfinished(fleet):
        fleet.restart = {"is_unfinished": True}
    found.out = bool(found.out) or is_out  # for any of the host's servers


def for_status(fleet: Fleet, hosts: Sequence[str]) -> list[OutOfService]:
    """Return the entries for the nodes that inspect_for_status() has found."""
    hooks = fleet.run.start.get("hooks", {})
    absent = []
    for name in hosts:
        facts = fleet.host.hostvars[name]
        own_hooks = hooks.get(name, {})
        may_be_drained = facts["fleet_found_hooks"] and "before_node" in own_hooks
        if facts["fleet_found_out"] or may_be_drained or _lacks_hooks(facts, own_hooks):
            absent.append(name)
    return _entries(fleet, PlaybookCommand(given_options(), fleet.variables), absent, turns={})
