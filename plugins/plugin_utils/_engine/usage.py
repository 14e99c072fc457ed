# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a call of a playbook or role that would do nothing, or only a part of a run."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from ...module_utils._errors import FleetError
from .._ansible.invocation import CommandLine
from .._node.fleet import Fleet
from .._plan.resolve import playbook_of
from .._products.registry import BY_ROLE

_PREFIX = "dbfleet.upgrade."
_PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
_UNTAGGED = {"all", "untagged"}


def check_command(command: CommandLine, has_hosts: Callable[[], bool]) -> None:
    """Raise FleetError if the command skips a playbook that it names. The user's own playbook may skip one that it imports."""
    is_named = any(name.startswith(_PREFIX) or Path(name).resolve().parent == _PLAYBOOKS for name in command.playbooks)
    if command.start_at_task and (is_named or command.start_at_task.startswith(_PREFIX)):
        raise FleetError(
            "This playbook cannot start at a task",
            remedy="run it without --start-at-task. It resumes an interrupted run by itself",
        )
    if is_named and (_UNTAGGED.isdisjoint(command.tags) or _UNTAGGED.intersection(command.skip_tags)):
        raise FleetError(
            "This playbook has no tags, so the tag selection skips all of it",
            remedy="run it without --tags and --skip-tags. Use --check for a dry run, and --limit to select hosts",
        )
    if is_named and not has_hosts():
        raise FleetError(
            "No host is selected for this playbook",
            remedy="check the inventory (-i) and its group names, fleet_hosts and --limit",
        )


def entry_point_error(full_name: str, entry: str, fleet: Fleet) -> str:
    """Return the usage error of an entry point that lacks the results of the earlier ones, or ""."""
    role = full_name.removeprefix(_PREFIX)
    if role == full_name or _is_prepared(role, entry, fleet):
        return ""
    subject = f"The role {full_name}" if entry == "main" else f"The entry point {entry} of the role {full_name}"
    playbook = "rehearse" if role == "influxdb_rehearse" else playbook_of(role)
    playbook = "rollback" if "rollback" in entry else {"remote": "recover", "status": "status"}.get(entry, playbook)
    return (
        f"{subject} cannot run alone. What to do: use 'ansible-playbook {_PREFIX}{playbook}'"
        f" or 'import_playbook: {_PREFIX}{playbook}', without --start-at-task."
    )


def _is_prepared(role: str, entry: str, fleet: Fleet) -> bool:
    """Only tests for names where it can, because every step calls this, and reading a variable renders it."""
    known = fleet.variables
    if role in BY_ROLE:
        if entry in ("detect", "remote"):
            return "fleet_wish" in known
        return entry != "main" and bool(fleet.node if entry == "preflight" else fleet.plan_node)
    if role == "fleet":
        if entry in ("main", "spelling", "rewrite", "package"):
            return entry != "main"
        if entry in ("settings", "wish", "start", "validate", "ask", "status"):
            return "fleet_path" in known
        if entry in ("installer", "installable", "packages"):
            return "fleet_packages" in known
    return role not in ("fleet", "influxdb_rehearse") or "fleet_run" in fleet.run.variables


def check_usage(_fleet: Fleet) -> None:
    """Do nothing. fleet_step checks the usage before every step, so each entry point must begin with one."""
