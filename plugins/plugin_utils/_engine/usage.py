# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a call of a playbook or role that would do nothing, or only a part of a run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils._errors import FleetError
from .._ansible.invocation import CommandLine
from .._node.fleet import Fleet
from .._node.inventory import PRODUCT_GROUPS
from .._plan.resolve import playbook_of
from .._products.registry import BY_ROLE
from .._records import Facts

_PREFIX = "dbfleet.upgrade."
_PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
_UNTAGGED = {"all", "untagged"}


def check_command(command: CommandLine, has_hosts: Callable[[], bool]) -> None:
    """Raise FleetError if the command skips a playbook that it names. A user's playbook may skip one it imports."""
    names_our_playbook = any(_is_our_playbook(playbook) for playbook in command.playbooks)
    if command.start_at_task and (names_our_playbook or command.start_at_task.startswith(_PREFIX)):
        raise FleetError(
            "This playbook cannot start at a task",
            remedy="run it without --start-at-task. It resumes an interrupted run by itself",
        )
    if not names_our_playbook:
        return
    if not _runs_untagged_tasks(command):
        raise FleetError(
            "This playbook has no tags, so the tag selection skips all of it",
            remedy="run it without --tags and --skip-tags. Use --check for a dry run, and --limit to select hosts",
        )
    if not has_hosts():
        raise FleetError(
            "No host is selected for this playbook",
            remedy="check the inventory (-i) and its group names, fleet_hosts and --limit",
        )


def check_selection(command: CommandLine, patterns: Sequence[str], variables: Facts) -> None:
    """Raise FleetError if a playbook for all hosts would take the controller for a node. patterns are the play's.

    Ansible would fail on the controller's login before any of our tasks, because a login is often valid only for nodes.
    """
    if not any(_is_our_playbook(playbook) for playbook in command.playbooks):
        return
    if "all" not in patterns:
        return
    if "fleet_hosts" in variables or variables.get("fleet_rollback_run") or variables.get("ansible_limit"):
        return
    groups = variables["groups"]
    is_listed_among_others = "localhost" in groups["all"] and len(groups["all"]) > 1
    has_database = any("localhost" in groups.get(group, ()) for group in PRODUCT_GROUPS)
    if is_listed_among_others and not has_database:
        raise FleetError(
            "Without a selection, this playbook selects localhost too, because the inventory lists it",
            remedy="select the database nodes with --limit PATTERN or -e fleet_hosts=PATTERN",
        )


def _is_our_playbook(name: str) -> bool:
    return name.startswith(_PREFIX) or Path(name).resolve().parent == _PLAYBOOKS


def _runs_untagged_tasks(command: CommandLine) -> bool:
    is_selected = any(tag in _UNTAGGED for tag in command.tags)
    is_skipped = any(tag in _UNTAGGED for tag in command.skip_tags)
    return is_selected and not is_skipped


def entry_point_error(full_name: str, entry: str, fleet: Fleet) -> str:
    """Return the usage error of an entry point that lacks the results of the earlier ones, or ""."""
    if not full_name.startswith(_PREFIX):  # the user's own role, or none
        return ""
    role = full_name.removeprefix(_PREFIX)
    if _is_prepared(role, entry, fleet):
        return ""
    subject = f"The role {full_name}" if entry == "main" else f"The entry point {entry} of the role {full_name}"
    playbook = _playbook_for(role, entry)
    return (
        f"{subject} cannot run alone. What to do: use 'ansible-playbook {_PREFIX}{playbook}'"
        f" or 'import_playbook: {_PREFIX}{playbook}', without --start-at-task."
    )


def _playbook_for(role: str, entry: str) -> str:
    """Return the playbook that runs an entry point."""
    if "rollback" in entry:
        return "rollback"
    if entry in ("baseline", "restart") and role != "influxdb_legacy":
        return "restart"
    if entry == "remote":
        return "recover"
    if entry == "status":
        return "status"
    if role == "influxdb_rehearse":
        return "rehearse"
    return playbook_of(role)


def _is_prepared(role: str, entry: str, fleet: Fleet) -> bool:
    """Return whether the variables and facts that an entry point needs are there."""
    # Where possible, only names are tested: every step calls this, and reading a variable renders it.
    if role in BY_ROLE:
        return _is_product_prepared(entry, fleet)
    if role == "fleet":
        return _is_engine_prepared(entry, fleet)
    if role == "influxdb_rehearse":
        return "fleet_run" in fleet.run.variables
    if role == "restore":
        return fleet.variables.get("fleet_direction") == role
    return True


def _is_product_prepared(entry: str, fleet: Fleet) -> bool:
    if entry == "main":
        return False
    if entry in ("detect", "remote"):
        return "fleet_request" in fleet.variables
    if entry == "preflight":
        return bool(fleet.node)
    return bool(fleet.plan_node)


def _is_engine_prepared(entry: str, fleet: Fleet) -> bool:
    if entry == "main":
        return False
    if entry in ("spelling", "rewrite"):
        return True
    if entry in ("begin", "settings", "start", "validate", "status"):
        return "fleet_path" in fleet.variables
    if entry in ("installer", "installable", "packages"):
        return "fleet_packages" in fleet.variables
    return "fleet_run" in fleet.run.variables


def check_usage(_fleet: Fleet) -> None:
    """Do nothing. fleet_step checks the usage before every step, so each entry point must begin with one."""
