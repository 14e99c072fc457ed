# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released functions of the filter influxdb_legacy that the role no longer uses."""

from __future__ import annotations

from .._products.influxdb_legacy import preflight as current
from .._products.influxdb_legacy.node import LegacyNode
from .._records import Facts, Finding

CURRENT_KEYS = {"room": "df", "proofs": "records", "way_back": "rollback_package"}
"""By the released key."""


def preflight(node: LegacyNode, target: str, requested: Facts) -> list[Finding]:
    """Return the role's preflight findings. requested may have the released keys."""
    renamed = {CURRENT_KEYS.get(key, key): value for key, value in requested.items()}
    return current.preflight(node, target, renamed)
