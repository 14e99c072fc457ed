# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role influxdb. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: influxdb
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role influxdb
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Find the configuration that the node's service reads
  ansible.builtin.debug:
    msg: "{{ look.node | dbfleet.upgrade.influxdb('config_path') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("asked_again", "copies_id"),
    "_products.influxdb.indexes": (
        "rollback_index_findings",
        "storage",
    ),
    "_products.influxdb.arguments": (
        "conversion",
        "databases",
        "expected_shards",
        "files_of_service",
        "folders",
        "left_by_new",
        "metastore",
        "ready",
    ),
    "_products.influxdb.node": (
        "asked=add_server_info",
        "asked_for_names=extra_queries",
        "config_path",
        "configured",
        "has_raft",
        "served_from",
        "why_not=version_mismatch",
    ),
    "_products.influxdb.preflight": ("preflight=node_findings", "rehearsed", "with_copies"),
    "_products.influxdb.rollback": (
        "kept=rollback_state",
        "lost_on_the_way_back=metadata_loss_findings",
        "unproved=unverified_change",
    ),
    "_products.influxdb.summaries": ("config_summary", "summary"),
    "_node.query_record": ("compared=query_record",),
    "_products.influxdb.verification": (
        "combined",
        "data_findings",
        "local_url",
        "missing",
        "restore_findings",
        "snapshot_obstacle",
        "snapshot_option",
        "stale_baseline",
    ),
    "_products.influxdb.trial": ("trial_lines", "trial_outcome", "trial_refusal", "trial_report"),
    "_node.changes": (
        "downtime",
        "swaps",
    ),
}

FilterModule = filter_module("influxdb", FUNCTIONS)
