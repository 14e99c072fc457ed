# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role influxdb_rebalance. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: influxdb_rebalance
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role influxdb_rebalance
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Show which shard goes where
  ansible.builtin.debug:
    msg: "{{ plan | dbfleet.upgrade.influxdb_rebalance('planned') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("differences",),
    "_products.influxdb_enterprise.inventory": ("addresses", "data_nodes", "hosts_of", "speaks_https"),
    "_products.influxdb_enterprise.rebalancing": (
        "accepted",
        "endpoints",
        "meta_nodes",
        "outcome",
        "planned",
        "room=usable_space",
    ),
}

FilterModule = filter_module("influxdb_rebalance", FUNCTIONS)
