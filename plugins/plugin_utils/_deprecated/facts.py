# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Facts that were released under another name.

Steps set both names. Python reads the released one, so that a playbook that sets it, or passes it to a filter, keeps
its effect.
"""

from __future__ import annotations

RELEASED_NAMES = {
    "fleet_request": "fleet_wish",
    "fleet_recovery": "fleet_kept",
    "fleet_safe_state": "fleet_standing",
    "fleet_selected_hosts": "fleet_asked_hosts",
    "influxdb_candidate": "influxdb_offer",
    "influxdb_unverified": "influxdb_unproved",
}
"""By the current name."""
