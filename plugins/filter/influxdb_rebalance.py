# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exposes the functions of the role influxdb_rebalance as a filter."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._deprecated.dispatch import dispatcher

DOCUMENTATION = r"""
name: influxdb_rebalance
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Call a helper function of the influxdb_rebalance role
description:
  - Applies one of the pure functions of C(plugin_utils/_products/influxdb_enterprise/rebalancing.py) to module results.
  - Made for the role P(dbfleet.upgrade.influxdb_rebalance#role). The functions may change with any version.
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


class FilterModule:
    """The filter influxdb_rebalance."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter by its name."""
        return {"influxdb_rebalance": dispatcher(FUNCTIONS)}
