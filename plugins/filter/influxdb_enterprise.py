# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role influxdb_enterprise. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: influxdb_enterprise
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role influxdb_enterprise
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Find the configuration that the node's service reads
  ansible.builtin.debug:
    msg: "{{ look.node | combine({'kind': 'meta'}) | dbfleet.upgrade.influxdb_enterprise('config_path') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.influxdb_enterprise": ("is_draining",),
    "_products.influxdb.arguments": ("files_of_service",),
    "_products.influxdb_enterprise.balancers": (
        "balancer_names",
        "leaving=with_drain_list",
        "left=drained_in",
        "of_balancers=balancer_findings",
    ),
    "_products.influxdb_enterprise.checks": (
        "against_the_way_back=joint_rollback_findings",
        "is_uniform",
        "not_drained",
        "not_settled",
        "of_backup=backup_findings",
        "of_key=tls_file_findings",
        "preflight",
    ),
    "_products.influxdb_enterprise.indexes": (
        "index_findings",
        "storage",
    ),
    "_products.influxdb_enterprise.instances": ("instance_findings", "kind_of"),
    "_products.influxdb_enterprise.node": (
        "addresses",
        "config_path",
        "configured",
        "endpoints",
        "folders=owned_directories",
        "in_cluster",
        "kept=rollback_state",
        "left_by_new",
        "member_in",
        "nodes",
        "proved=compare_members",
        "ready",
        "rewrites_metadata",
        "runs",
        "speaks_https=uses_https",
        "started_uniform",
        "summary",
        "to_prove=changes_to_verify",
        "unknown_shards",
        "unproved=unverified_change",
    ),
    "_products.influxdb_enterprise.peers": ("candidates", "peer_findings", "peers"),
    "_node.changes": (
        "downtime",
        "swaps",
    ),
    "_node.checks": ("of_way_back=rollback_package_findings",),
}

FilterModule = filter_module("influxdb_enterprise", FUNCTIONS)
