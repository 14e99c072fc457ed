# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads which products the operator means on a host. Nothing here looks at the host.

A product is *listed* if the host is in one of its groups. It is *requested* if fleet_product names it, or if the run
selects the host only through its groups. Ansible does not show a group's parents, so a subgroup is recognized by its
name and its hosts: couchdb_east counts as CouchDB's if all of them are in the group couchdb.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase

from ansible.inventory.manager import split_host_pattern

from ...module_utils._errors import FleetError
from ...module_utils._product_names import ALL, COUCHDB, HAPROXY, INFLUXDB, labels
from .._records import Facts
from .values import as_list

GROUPS = {
    INFLUXDB: ("influxdb", "influxdb_legacy", "influxdb_enterprise"),
    COUCHDB: ("couchdb", "couchdb_new", "cloudant_db", "cloudant_new"),
    HAPROXY: ("haproxy", "cloudant_lb"),
}
"""The inventory groups of the playbooks."""
_PATTERNS = {"fleet_hosts": "fleet_hosts", "--limit": "ansible_limit"}
"""The variable of each option that selects hosts."""
_SUBSCRIPT = re.compile(r"\[-?\d+(?:[:-]\d*)?\]$")
"""As in couchdb[0:2]."""


def hosts_of(product: str, variables: Facts) -> list[str]:
    """Return the hosts in a product's groups."""
    hosts: list[str] = []
    for group in GROUPS.get(product, ()):
        hosts += variables["groups"].get(group, ())
    return list(dict.fromkeys(hosts))


def listed(variables: Facts) -> list[str]:
    """Return the products whose groups have the host."""
    own_groups = set(variables["group_names"])
    return [product for product in ALL if own_groups.intersection(GROUPS[product])]


def lists_other(product: str, variables: Facts) -> bool:
    """Return whether the inventory lists the host for another product, whose variables it then has."""
    return any(other != product for other in listed(variables))


def requested(variables: Facts) -> list[str]:
    """Return the products to which the run is limited on the host, or [] if it is not."""
    limiting = {}
    if named := _named(variables.get("fleet_product")):
        limiting["fleet_product"] = named
    for source, variable in _PATTERNS.items():
        selected = _selected_by(variables.get(variable), variables)
        if selected != set(ALL):
            limiting[source] = selected
    if not limiting:
        return []
    common = set.intersection(*limiting.values())
    if not common:
        claims = [f"{source} selects {labels(products)}" for source, products in limiting.items()]
        raise FleetError(
            f"The run has no product for this host: {', and '.join(claims)}",
            remedy="make these agree. If the inventory sets fleet_product, remove it there, or override it with -e",
        )
    return [product for product in ALL if product in common]


def possible_subgroups(variables: Facts) -> dict[str, str]:
    """Return, by product, a group that selects the host and may be a subgroup of that product's despite its name."""
    selecting = []
    for variable in _PATTERNS.values():
        for term in split_host_pattern(variables.get(variable) or "all"):
            name = _SUBSCRIPT.sub("", str(term).removeprefix("&"))
            if not _matching(name, ["all", variables["inventory_hostname"]]):
                selecting += _matching(name, variables["group_names"])
    subgroups = {}
    for product in listed(variables):
        for group in selecting:
            if set(variables["groups"][group]).issubset(hosts_of(product, variables)):
                subgroups[product] = group
    return subgroups


def _named(value: object) -> set[str]:
    """Return the products in fleet_product."""
    names = [str(name) for name in as_list(value)]
    if not set(names).issubset(ALL):
        raise FleetError(f"fleet_product is {','.join(names)!r}", f"one or more of {', '.join(ALL)}")
    return set(names)


def _selected_by(pattern: object, variables: Facts) -> set[str]:
    """Return the products for which a host pattern selects the host."""
    terms = [str(term) for term in split_host_pattern(pattern or "all")]
    included: set[str] = set()
    required: set[str] = set()
    for term in terms:
        if term.startswith("&"):
            products = _products_of_term(term[1:], variables)
            if products != set(ALL):
                required.update(products)
        elif not term.startswith("!"):
            included.update(_products_of_term(term, variables))
    if included in (set(), set(ALL)):
        return required or set(ALL)
    return included | required  # influxdb:&couchdb may mean either


def _products_of_term(term: str, variables: Facts) -> set[str]:
    """Return the products for which one term of a pattern selects the host. A host's name stands for all."""
    name = _SUBSCRIPT.sub("", term)
    if term.startswith("@") or _matching(name, ["all", variables["inventory_hostname"]]):  # @ is a file of names
        return set(ALL)
    products: set[str] = set()
    for group in _matching(name, variables["group_names"]):
        products.update(_products_of_group(group, variables))
    return products


def _matching(term: str, names: Iterable[str]) -> list[str]:
    if term.startswith("~"):
        return [name for name in names if re.match(term[1:], name)]
    return [name for name in names if fnmatchcase(name, term)]


def _products_of_group(group: str, variables: Facts) -> set[str]:
    """Return the product of a playbook's group or of its subgroup. Any other group stands for all."""
    for product, names in GROUPS.items():
        if group in names:
            return {product}
    members = set(variables["groups"][group])
    products = set()
    for product, names in GROUPS.items():
        if any(name in group for name in names) and members.issubset(hosts_of(product, variables)):
            products.add(product)
    return products or set(ALL)
