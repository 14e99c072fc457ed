# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role cloudant_to_new_cluster. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: cloudant_to_new_cluster
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role cloudant_to_new_cluster
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: List the addresses of the new nodes
  ansible.builtin.debug:
    msg: "{{ groups['cloudant_new'] | dbfleet.upgrade.cloudant_to_new_cluster('nodes', hostvars, 'cloudant_new') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_products.cloudant_to_new_cluster.batch": ("baselines", "target_since"),
    "_deprecated.cloudant_to_new_cluster": (
        "copied",
        "differing",
        "final_comparison",
        "fingerprint",
        "note",
        "preflight",
        "same",
        "scene",
        "summary",
        "without",
    ),
    "_products.cloudant_to_new_cluster.disk": ("data_directory", "disk_findings"),
    "_products.cloudant_to_new_cluster.hosts": ("mates=cluster_hosts", "new_server", "nodes", "url"),
    "_products.cloudant_to_new_cluster.results": (
        "assess",
        "changed",
        "lacking=incomplete",
        "losses",
        "refused=rejected",
        "verdict",
    ),
    "_products.cloudant_to_new_cluster.state": ("finished", "load", "sequences"),
    "_node.changes": ("read_note",),
    "_node.checks": ("some",),
}

FilterModule = filter_module("cloudant_to_new_cluster", FUNCTIONS)
