# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the command line from a play's hosts keyword, which no option of ansible-playbook can skip."""

from __future__ import annotations

DOCUMENTATION = r"""
name: fleet_play_hosts
author: dbfleet contributors (@dbfleet)
version_added: 0.3.0
short_description: (internal) Refuse a command that would skip a playbook
description:
  - Fails if the command line names one of this collection's playbooks, but skips its tasks or leaves it no host.
  - Also fails if a playbook for all hosts would take a listed C(localhost) for a node.
  - Has C(ansible-playbook) print the next step after Ctrl-C.
  - For the collection's own playbooks. It may change in any version.
options:
  _terms:
    description: The play's host pattern.
    type: raw
    required: true
  allow_empty:
    description: Whether the play may have no host, because a later one reports that.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Report the status of every node
  hosts: "{{ query('dbfleet.upgrade.fleet_play_hosts', 'all') }}"
  tasks: []
"""

RETURN = r"""
_list:
  description: The same pattern.
  type: list
  elements: str
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..module_utils._errors import FleetError
from ..plugin_utils._ansible.interrupt import advise_on_interrupt
from ..plugin_utils._ansible.invocation import command_line, has_hosts
from ..plugin_utils._engine.usage import check_command, check_selection

RECOVERABLE = ("upgrade", "rollback")


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, allow_empty: bool = False, **_options: Any) -> list[Any]:
        """Return the play's host patterns as a list, unless the command line is refused."""
        hosts = terms[0]
        patterns = list(hosts) if isinstance(hosts, list) else [str(hosts)]
        try:
            check_command(command_line(), lambda: allow_empty or has_hosts(patterns, variables))
            check_selection(command_line(), patterns, variables)
        except FleetError as error:
            raise AnsibleLookupError(str(error)) from None
        # This is the only code of a playbook that runs in the process of ansible-playbook with every callback.
        is_engine = "fleet_path" in variables
        advise_on_interrupt(is_engine and variables.get("fleet_direction", "upgrade") in RECOVERABLE)
        return patterns
