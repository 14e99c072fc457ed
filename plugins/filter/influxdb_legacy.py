# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role influxdb_legacy. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: influxdb_legacy
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role influxdb_legacy
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: List the hosts of the same cluster
  ansible.builtin.debug:
    msg: "{{ inventory_hostname | dbfleet.upgrade.influxdb_legacy('cluster_of', hostvars, groups['all']) }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("behind", "turn"),
    "_deprecated.influxdb_legacy": ("preflight",),
    "_products.influxdb_legacy.node": (
        "address",
        "asked=add_server_info",
        "cluster_of",
        "kept=rollback_state",
        "kept_paths=backup_paths",
        "looked_at=configured",
        "quiet_config",
        "ready",
        "summary",
        "swap_due",
        "timed=with_downtime",
    ),
    "_products.influxdb_legacy.rollback": ("absent=resume_findings", "lost_on_the_way_back=rollback_findings"),
    "_products.influxdb_legacy.verification": (
        "compared=comparison",
        "is_proved=has_verified_migration",
        "not_all_migrated",
        "valid_proofs=valid_records",
    ),
    "_node.changes": ("downtime", "read_note", "swaps"),
    "_products.influxdb_legacy.spaces": (
        "in_order_of_creation",
        "not_as_wished=space_differences",
        "wished=planned_spaces",
    ),
}

FilterModule = filter_module("influxdb_legacy", FUNCTIONS)
