# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Exposes the helper functions of the role cloudant_to_new_cluster."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._deprecated.dispatch import dispatcher

DOCUMENTATION = r"""
name: cloudant_to_new_cluster
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Helper functions of the CouchDB migration
description:
  - Applies a function of C(plugin_utils/_products/cloudant_to_new_cluster) to the input.
  - Internal to the role P(dbfleet.upgrade.cloudant_to_new_cluster#role). The functions can change in any version.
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


class FilterModule:
    """The filter cloudant_to_new_cluster."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter by its name."""
        return {"cloudant_to_new_cluster": dispatcher(FUNCTIONS)}
