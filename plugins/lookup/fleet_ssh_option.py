# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives the roles their defaults for Ansible's SSH variables."""

from __future__ import annotations

DOCUMENTATION = r"""
name: fleet_ssh_option
author: dbfleet contributors (@dbfleet)
version_added: 0.6.0
short_description: (internal) Add keepalives to the configured SSH options
description:
  - For the collection's own roles. It may change in any version.
options:
  _terms:
    description: An option of the SSH connection plugin.
    type: str
    required: true
"""

EXAMPLES = r"""
ansible_ssh_args: "{{ lookup('dbfleet.upgrade.fleet_ssh_option', 'ssh_args') }}"
"""

RETURN = r"""
_raw:
  description: The option's value.
  type: list
  elements: str
"""

from ..plugin_utils._ansible.keepalive import OptionLookup


class LookupModule(OptionLookup):
    """Each worker compiles this file. It inherits the base class, already compiled, from ansible-playbook."""
