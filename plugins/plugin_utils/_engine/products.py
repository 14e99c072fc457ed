# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the options with which node_info looks for every supported product on a host."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._products.registry import PRODUCTS
from .._records import Facts

INSTALLATIONS = [
    {
        "name": one.label,
        "role": product.name,
        "before": one.before,
        "product": {"package": one.package, "program": one.program, "service": one.service},
    }
    for product in PRODUCTS
    for one in product.installations
]


def inspection_options(products: Sequence[Facts], host: Facts, own: Facts, effective: Facts) -> dict[str, Any]:
    """Return products and state_dir for a host, with its custom package and service names.

    host and own are the hostvars of the inspected host and of the task's host. effective holds the variables as the task sees them.
    A value that is not from the inventory, such as a play variable, applies to every host.
    """

    def value(name: str, default: str) -> str:
        shared = effective.get(name) if effective.get(name) != own.get(name) else None
        return str((shared if name in own else None) or host.get(name) or shared or default)

    return {
        "products": [
            {
                **row["product"],
                **{key: value(f"{row['role']}_{key}", row["product"][key]) for key in ("package", "service")},
            }
            for row in products
        ],
        "state_dir": value("fleet_state_dir", "/var/lib/dbfleet"),
    }
