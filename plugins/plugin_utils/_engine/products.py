# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the options with which node_info looks for every supported product on a host."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...module_utils._product_names import product_of
from .._products.registry import PRODUCTS
from .._records import Facts


def _installations() -> list[Facts]:
    rows: list[Facts] = []
    for product in PRODUCTS:
        for installation in product.installations:
            names = {
                "package": installation.package,
                "program": installation.program,
                "service": installation.service,
                "product": product_of(product.name),
            }
            rows.append(
                {"name": installation.label, "role": product.name, "before": installation.before, "product": names}
            )
    return rows


INSTALLATIONS = _installations()
"""Every way in which a product can be installed, in the order of the registry."""


def installations_of(product: str) -> list[Facts]:
    return [row for row in INSTALLATIONS if product_of(row["role"]) == product]


def part_of(info: Facts, product: str) -> Facts:
    """Reduce the result of node_info for INSTALLATIONS to that for installations_of() a product."""
    entries = zip(INSTALLATIONS, [info["node"], *info["others"]], strict=True)
    first, *others = (entry for row, entry in entries if product_of(row["role"]) == product)
    return {"node": first, "others": others}


def inspection_options(products: Sequence[Facts], host: Facts, own: Facts, effective: Facts) -> dict[str, Any]:
    """Return products and state_dir for a host, with its custom package and service names.

    host and own are the hostvars of the inspected host and of the task's host. effective holds the variables as the
    task sees them.
    """

    def value_for_host(name: str, default: str) -> str:
        # A value that is not from the inventory, such as a play variable, applies to every host.
        shared = effective.get(name) if effective.get(name) != own.get(name) else None
        if shared and name in own:  # it has outranked the inventory, so it is more than a role's default
            return str(shared)
        if host.get(name):
            return str(host[name])
        return str(shared or default)

    options = []
    for row in products:
        names = dict(row["product"])
        names["package"] = value_for_host(f"{row['role']}_package", names["package"])
        names["service"] = value_for_host(f"{row['role']}_service", names["service"])
        options.append(names)
    return {"products": options, "state_dir": value_for_host("fleet_state_dir", "/var/lib/dbfleet")}
