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
  - For the collection's own playbooks. It may change in any version.
options:
  _terms:
    description: The play's host pattern.
    type: raw
    required: true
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
from ..plugin_utils._ansible.invocation import command_line, has_hosts
from ..plugin_utils._engine.usage import check_command


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **_options: Any) -> list[Any]:
        """Return the play's host patterns as a list, unless the command line is refused."""
        hosts = terms[0]
        patterns = list(hosts) if isinstance(hosts, list) else [str(hosts)]
        try:
            check_command(command_line(), lambda: has_hosts(patterns, variables))
        except FleetError as error:
            raise AnsibleLookupError(str(error)) from None
        return patterns
