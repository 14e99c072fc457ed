# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released functions of the filter influxdb_enterprise that no step uses."""

from __future__ import annotations

from .._products.influxdb_enterprise.checks import all_members_up
from .._records import Facts


def is_draining(handoff: Facts, cluster: Facts) -> bool:
    """Return whether non-empty queues are worth waiting for, because all members are up."""
    return all_members_up(cluster) and not handoff.get("drained", False)
