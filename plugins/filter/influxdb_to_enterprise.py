# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The way from the role influxdb_to_enterprise to its own functions."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._dispatch import dispatcher

DOCUMENTATION = r"""
name: influxdb_to_enterprise
author: dbfleet contributors (@dbfleet)
version_added: 0.1.0
short_description: Shape what is known of a server of InfluxDB whose data moves into a cluster
description:
  - Applies one of the pure functions of C(plugin_utils/_influxdb_enterprise/moving.py) to what the modules saw of both sides.
  - Made for the role P(dbfleet.upgrade.influxdb_to_enterprise#role). The functions may change with any release.
positional: function
extends_documentation_fragment:
  - dbfleet.upgrade.dispatch
"""

EXAMPLES = r"""
- name: Name the clients that write to the old server only
  ansible.builtin.debug:
    msg: "{{ old | dbfleet.upgrade.influxdb_to_enterprise('missing_writers', new) }}"
"""

RETURN = r"""
_value:
  description: What the function returns.
  type: raw
"""

FUNCTIONS = {
    "_deprecated": ("compared_with",),
    "_influxdb_enterprise.moving": (
        "added",
        "addresses",
        "against_the_move",
        "comparison_failure",
        "databases",
        "hosts_of",
        "missing_writers",
        "moving",
        "sent",
        "to_note",
        "with_metadata",
        "writers",
    ),
}


class FilterModule:
    """The filter influxdb_to_enterprise."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter by its name."""
        return {"influxdb_to_enterprise": dispatcher(FUNCTIONS)}
