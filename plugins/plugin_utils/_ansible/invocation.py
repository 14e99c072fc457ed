# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how the collection was called: the command line, and the entry point of a task."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import PurePath
from typing import Any, NamedTuple

from ansible import context
from ansible.inventory.manager import InventoryManager


class CommandLine(NamedTuple):
    playbooks: Sequence[str]
    tags: Sequence[str] = ("all",)
    skip_tags: Sequence[str] = ()
    start_at_task: str = ""


def command_line() -> CommandLine:
    """Return what ansible-playbook runs, which is nothing if it only lists or checks the syntax."""
    options = context.CLIARGS
    if any(options.get(name) for name in ("syntax", "listhosts", "listtasks", "listtags")):
        return CommandLine(playbooks=())
    return CommandLine(
        playbooks=options.get("args") or (),
        tags=options.get("tags") or ("all",),
        skip_tags=options.get("skip_tags") or (),
        start_at_task=options.get("start_at_task") or "",
    )


def given_options() -> Mapping[str, Any]:
    """Return the options of ansible-playbook. They can hold secrets."""
    return context.CLIARGS


def has_hosts(pattern: Any, variables: Mapping[str, Any]) -> bool:
    """Return whether --limit leaves a host of a pattern."""
    inventory = InventoryManager(None, parse=False)
    for group, hosts in variables["groups"].items():
        inventory.add_group(group)
        for host in hosts:
            inventory.add_host(host, group=group)
    inventory.subset(variables.get("ansible_limit") or None)
    return bool(inventory.get_hosts(pattern))


def entry_point(task: Any) -> tuple[str, str]:
    """Return the full name of a task's role and its tasks_from. Both are empty outside a role."""
    role = task._role
    if not role:
        return "", ""
    tasks_file = role._from_files.get("tasks") or "main"
    return role.get_name(), PurePath(tasks_file).stem
