# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The way from the role cloudant_to_new_cluster to its own functions."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._dispatch import dispatcher

DOCUMENTATION = r"""
name: cloudant_to_new_cluster
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Shape what is known of two clusters of CouchDB or Cloudant Local, of which one gets the other's databases
description:
  - Applies one of the pure functions of C(plugin_utils/_cloudant) to what the modules saw of the two clusters.
  - Made for the role P(dbfleet.upgrade.cloudant_to_new_cluster#role). The functions may change with any release.
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: See where the nodes of the new cluster answer
  ansible.builtin.debug:
    msg: "{{ groups['cloudant_new'] | dbfleet.upgrade.cloudant_to_new_cluster('nodes', hostvars, 'cloudant_new') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_cloudant.new_cluster": (
        "changed",
        "differing",
        "final_comparison",
        "fingerprint",
        "copied",
        "lacking",
        "mates",
        "new_server",
        "nodes",
        "note",
        "preflight",
        "refused",
        "same",
        "scene",
        "summary",
        "url",
        "without",
    ),
    "_node.changes": ("read_note",),
    "_node.checks": ("some",),
}


class FilterModule:
    """The filter cloudant_to_new_cluster."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter by its name."""
        return {"cloudant_to_new_cluster": dispatcher(FUNCTIONS)}
