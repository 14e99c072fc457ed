# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a delegated task the login of its delegate.

Ansible renders a delegate's variables with the inventory_hostname of the task's own host. A password that is looked up
by that name would be sent to the wrong host, and an address would lead back to the task's own.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ansible import constants as C
from ansible.template import Templar


def has_own_login(delegate: str, task_vars: Mapping[str, Any]) -> bool:
    """Return whether a delegate is a host of the inventory, and not the controller."""
    return delegate not in C.LOCALHOST and delegate in task_vars["groups"]["all"]


def use_own_login(
    connection: Any, delegate: str, task_vars: Mapping[str, Any], templar_for: Callable[[dict[str, Any]], Templar]
) -> None:
    """Set the options of a connection and of its become plugin again, as the delegate's own tasks would have them."""
    if not has_own_login(delegate, task_vars):
        return
    variables = task_vars["ansible_delegated_vars"][delegate]
    if variables["inventory_hostname"] == delegate:
        return
    variables["inventory_hostname"] = delegate
    templar = templar_for(variables)
    for plugin in filter(None, (connection, connection.become)):
        for option, definition in plugin.option_definitions.items():
            names = [entry["name"] for entry in definition.get("vars") or () if entry["name"] in variables]
            if names and templar.is_template(variables[names[-1]]):  # the last name takes precedence
                plugin.set_option(option, templar.template(variables[names[-1]]))
