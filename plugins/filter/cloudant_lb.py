# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role cloudant_lb. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: cloudant_lb
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role cloudant_lb
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Find the addresses of the virtual URL
  ansible.builtin.debug:
    msg: "{{ cloudant_lb_virtual_url | dbfleet.upgrade.cloudant_lb('addresses_of') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_products.cloudant_lb.detection": (
        "cloudant_release=cloudant_version",
        "configuration",
        "detected",
        "haproxy_release=haproxy_version",
        "kept=rollback_state",
        "last_line",
        "start_error",
        "summary",
    ),
    "_products.cloudant_lb.peers": (
        "addresses_of",
        "balancers",
        "holders",
        "holds",
        "lost=server_differences",
        "others=peer_names",
        "serving",
    ),
    "_products.cloudant_lb.preflight": (
        "going_on=resuming_balancers",
        "last_balancer",
        "of_packages",
        "preflight=upgrade_findings",
    ),
    "_products.cloudant_lb.records": ("compared", "mark", "noted", "swaps", "watched"),
    "_deprecated.cloudant": ("reading",),
    "_node.changes": ("downtime",),
}

FilterModule = filter_module("cloudant_lb", FUNCTIONS)
