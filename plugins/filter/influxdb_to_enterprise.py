# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role influxdb_to_enterprise. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: influxdb_to_enterprise
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role influxdb_to_enterprise
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Name the clients that write to the old server only
  ansible.builtin.debug:
    msg: "{{ old | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', new) }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("compared_with",),
    "_products.influxdb_enterprise.inventory": ("addresses", "hosts_of"),
    "_products.influxdb_to_enterprise.checks": ("against_the_move=migration_findings",),
    "_products.influxdb_to_enterprise.migration": (
        "added=added_metadata",
        "comparison_failure",
        "databases",
        "missing_writers",
        "moving=describe_migration",
        "sent=transfer_summary",
        "to_note=state_content",
        "with_metadata",
        "writers",
    ),
    "_products.influxdb_to_enterprise.join_checks": (
        "cluster_findings",
        "data_findings",
        "host_findings",
        "input_findings",
        "package_findings",
        "resume_findings",
        "rollback_findings",
    ),
    "_products.influxdb_to_enterprise.join_config": ("config_facts", "node_config"),
    "_products.influxdb_to_enterprise.join_facts": (
        "free_space",
        "is_member",
        "join_changes",
        "join_endpoints",
        "join_node",
        "join_plan",
        "peers",
        "rebalance_notes",
        "with_data_nodes",
    ),
}

FilterModule = filter_module("influxdb_to_enterprise", FUNCTIONS)
