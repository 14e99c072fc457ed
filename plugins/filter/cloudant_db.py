# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Deprecated: the released functions of the role cloudant_db. Add none."""

from __future__ import annotations

from ..plugin_utils._deprecated.dispatch import filter_module

DOCUMENTATION = r"""
name: cloudant_db
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: (deprecated) Apply a function of the role cloudant_db
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: List the nodes' addresses
  ansible.builtin.debug:
    msg: "{{ groups['cloudant_db'] | dbfleet.upgrade.cloudant_db('addresses', hostvars, 5984) }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated.functions": ("chain",),
    "_node.inventory": ("members",),
    "_products.cloudant_db.balancers": (
        "of_checks=health_check_findings",
        "of_leaving=drain_findings",
        "without_login",
    ),
    "_products.cloudant_db.compatibility": ("behavior_findings", "engine_findings", "of_start=start_findings"),
    "_products.cloudant_db.configuration": (
        "listens_at",
        "of_configuration=configuration_findings",
        "of_defaults=edited_default_findings",
        "ready=ready_probe",
        "setting",
    ),
    "_products.cloudant_db.detection": (
        "addresses",
        "hides_name",
        "kept=recovery_state",
        "looked_at=node_record",
        "summary",
    ),
    "_products.cloudant_db.formats": (
        "of_format=format_findings",
        "of_new_formats=conversion_findings",
        "of_written_formats=written_format_findings",
        "record",
    ),
    "_products.cloudant_db.health": (
        "excused",
        "not_as_wanted=restart_error",
        "not_serving",
        "of_cluster",
        "own_name",
        "rejoin_errors",
        "stranded",
        "tells_all=exposes_shards",
    ),
    "_products.cloudant_db.preflight": ("preflight",),
    "_products.cloudant_db.verification": (
        "difference_message",
        "fingerprint",
        "proved=verified_summary",
        "unaccepted",
    ),
    "_products.cloudant_db.weatherreport": ("of_weather=weatherreport_findings",),
    "_node.changes": ("read_note",),
    "_node.checks": ("of_way_back=rollback_package_findings",),
    "_products.cloudant.copies": ("compared",),
    "_deprecated.cloudant": (
        "changed_security",
        "counted",
        "former_formats",
        "gone_back",
        "loop_items",
        "placed",
        "shares",
        "without_baseline",
    ),
    "_products.cloudant.local": (
        "cut_off",
        "erlang_names",
        "not_in_sync=sync_error",
        "not_shown=balancer_error",
        "of_installer",
        "of_servers=server_findings",
        "of_traffic=traffic_findings",
        "one_way",
    ),
}

FilterModule = filter_module("cloudant_db", FUNCTIONS)
