# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role fleet. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: fleet
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role fleet
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Show the order in which the nodes of a plan are changed
  ansible.builtin.debug:
    msg: "{{ plan | dbfleet.upgrade.fleet('queue') }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("package_of", "unproved", "wave_places", "without"),
    "_cleanup": ("cleanup_listing", "cleanup_peers", "cleanup_refusal"),
    "_engine.detection": ("detected", "machine", "plan_nodes", "role_of"),
    "_steps.errors": ("hook_reason", "reason", "unseen=inspection_finding"),
    "_engine.hooks": ("after_hook_failure", "hooks_finished", "succeeded"),
    "_node.inventory": ("members",),
    "_engine.packages": ("moves", "packages"),
    "_node.sources": ("packages_of",),
    "_node.packages": ("swap_package", "way_back=rollback_summary"),
    "_node.gates": ("behind", "plan_node", "turn"),
    "_engine.peers": ("peer_findings", "peer_gate", "peers_to_check"),
    "_engine.products": ("inspection_options",),
    "_engine.results": ("report_nodes", "unfinished_nodes"),
    "_engine.settings": ("settings",),
    "_engine.start": ("refusal", "start"),
    "_engine.waves": ("batch_sizes", "locked", "nothing_to_do", "planned", "to_undo"),
    "_deprecated.waves": ("held", "not_ready", "queue", "wave_timing"),
    "_engine.spelling": ("spelling_warning",),
    "_inputs.values": ("as_dict", "as_list"),
    "_status.node": ("node_status",),
    "_node.checks": ("speaking_against=blocker_messages",),
    "_node.installation": ("of_conffiles", "of_installation"),
    "_engine.outcome": (
        "accepted_ids",
        "coverage",
        "failure",
        "node_objection",
        "objection",
        "rollback_outcome",
        "summary",
    ),
}

FilterModule = filter_module("fleet", FUNCTIONS)
