# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exposes the functions of the role influxdb_legacy as a filter."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._deprecated.dispatch import dispatcher

DOCUMENTATION = r"""
name: influxdb_legacy
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Process the facts of an InfluxDB 0.7 or 0.8 node
description:
  - Applies one of the pure functions of C(plugin_utils/_products/influxdb_legacy) to module results.
  - Made for the role P(dbfleet.upgrade.influxdb_legacy#role). The functions may change with any release.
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


class FilterModule:
    """The filter influxdb_legacy."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter by its name."""
        return {"influxdb_legacy": dispatcher(FUNCTIONS)}
