# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the servers on a host, and decides which of them a playbook for all products works on.

_inputs/products.py says what is requested and what is listed. Only requested servers are candidates. Among several:

- status and backup take all that are listed. If none is, they take the databases that are in use, and an HAProxy in use
  that a run has changed.
- recover and restart take the one with unfinished work. Otherwise restart needs a single one that is listed or in use.
- A rollback takes the one that a run has changed, and an upgrade the one that its package is for. If the inventory
  lists only another, both could be meant.

Where two could be meant, the host is refused. Nothing here calls a module.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from ...module_utils._errors import FleetError
from ...module_utils._product_names import ALL, AMBIGUOUS, HAPROXY, LABELS, concerns, how_to_choose, labels, product_of
from .._inputs.products import GROUPS
from .._node.changes import is_over
from .._records import Facts
from .._records.node import Server
from .detection import is_in_container, role_of
from .products import INSTALLATIONS, installations_of, part_of


def servers_on(info: Facts, direction: str, groups: Sequence[str], contained: Collection[str] = ()) -> list[Server]:
    """Return the servers that are installed, in a container or on record.

    info: node_info's result for INSTALLATIONS. contained: the products that are known to be in a container.
    """
    servers = [describe(info, product, direction, groups, product in contained) for product in ALL]
    return [server for server in servers if server["role"] or server["is_in_container"]]


def describe(info: Facts, product: str, direction: str, groups: Sequence[str], is_contained: bool = False) -> Server:
    """Return what a host has of a product."""
    part = part_of(info, product)
    state = part["node"]["state"]
    if state["lock"] and not concerns(state["lock"].get("path"), product):
        state = {**state, "lock": None}
        part = {**part, "node": {**part["node"], "state": state}}
    role = role_of(part, installations_of(product), direction, groups)
    in_container = is_contained or (product != HAPROXY and is_in_container(part, role))

    entries = [part["node"], *part["others"]]
    packages = [entry["package"] for entry in entries if entry["package"]["installed"]]
    has_work = _has_work(state, product)
    is_running = any(entry["service"]["active"] for entry in entries)
    if in_container:
        is_running = any(entry["containers"] for entry in entries)
    return {
        "product": product,
        "role": role,
        "packages": [package["name"] for package in packages],
        "is_in_container": in_container,
        "is_running": is_running,
        "has_work": has_work,
        "was_changed": has_work or any(product_of(change["id"]) == product for change in state["changes"]),
    }


def _has_work(state: Facts, product: str) -> bool:
    """Return whether a run has left a server locked, out of service, half changed or not verified."""
    if state["lock"] and product_of(state["lock"].get("path")) == product:
        return True
    for kind in ("swap", "installation", "join"):
        if state[kind] and not is_over(state[kind]):
            return True
    return bool(state["open"] or state["unproved"] or state["service_unverified"])


def choose(
    servers: Sequence[Server], requested: Sequence[str], listed: Sequence[str], direction: str, package: str = ""
) -> list[Server]:
    """Return the servers to work on. package: an upgrade's, or its product. Raises FleetError if that is not clear."""
    candidates = candidates_among(servers, requested, listed)
    if direction == "backup":  # HAProxy has none
        candidates = _prefer(candidates, _is_database)
    if len(candidates) == 1:
        return candidates
    if requested:
        listed = requested
    usual = _usual(candidates, listed)
    if direction in ("status", "backup"):
        return usual

    if direction in ("recover", "restart"):
        meant = [server for server in candidates if server["has_work"]]
        evidence = "has unfinished work"
    elif direction == "rollback":
        meant = [server for server in candidates if server["was_changed"]]
        evidence = "was changed by an earlier run"
    else:
        meant = [server for server in candidates if _takes(server, package)]
        evidence = "fits fleet_package"
    if len(meant) > 1:
        raise ambiguous(meant, f"each {evidence}")
    if not meant:
        if direction == "upgrade" and len(usual) > 1:
            raise ambiguous(usual, "fleet_package does not show which one to upgrade")
        if direction == "restart" and len(usual) > 1:
            raise ambiguous(usual, "a run restarts only one server of a host")
        return [any_of(usual, listed)]  # none has anything to undo

    rivals = [server for server in candidates if server["product"] in listed]
    if rivals and meant[0] not in rivals and direction not in ("recover", "restart"):
        label = LABELS[meant[0]["product"]]
        raise ambiguous([*meant, *rivals], f"only {label} {evidence}, but the host is not in its group")
    return meant


def product_of_image(image: str) -> str:
    """Return the product that an image's name shows, or ""."""
    return product_of(image.rpartition("/")[2])


def any_of(servers: Sequence[Server], listed: Sequence[str]) -> Server:
    """Return the server that is most likely to pass its inspection, for a run that will change none."""
    known = _prefer(servers, lambda server: server["product"] in listed)
    return _prefer(known, lambda server: server["is_running"])[0]


def candidates_among(servers: Sequence[Server], requested: Sequence[str], listed: Sequence[str]) -> list[Server]:
    """Return the servers that the run may mean. One that is wanted and missing is never replaced by a database."""
    if not servers:
        installations = ", ".join(str(installation["name"]) for installation in INSTALLATIONS)
        raise FleetError(
            f"No supported product was found ({installations})."
            " If its package or service has a custom name, set the role's variable, such as influxdb_service or"
            " influxdb_enterprise_package. Otherwise exclude the host with fleet_hosts"
        )
    present = _products(servers)
    if present == [HAPROXY] and _may_be_load_balancer(requested, listed):
        return list(servers)
    wanted = requested or listed
    wants_database = any(product != HAPROXY for product in wanted)
    if set(present).isdisjoint(wanted) and (requested or wants_database):
        raise FleetError(
            f"{labels(wanted, 'or')} was not found on the host, which has {labels(present)}",
            remedy="leave the host out of the run. If the server is there, start its container, or give a custom package"
            " name in the role's variable, such as cloudant_db_package."
            f" For another server, select the host by its name, and {how_to_choose(present)}",
            reason=AMBIGUOUS,
        )
    if requested:
        return [server for server in servers if server["product"] in requested]
    # A product that was uninstalled stays on record.
    return _prefer(servers, lambda server: _exists(server) or server["product"] in listed)


def _may_be_load_balancer(requested: Sequence[str], listed: Sequence[str]) -> bool:
    """Return whether a run may mean a host's HAProxy, although it has selected a database that the host lacks."""
    if not requested:
        return True
    # A database's group may include its load balancers. One that has its own group is more likely beside a database
    # whose container was removed by its stop.
    return HAPROXY not in listed and set(requested).issubset(listed)


def _usual(servers: Sequence[Server], listed: Sequence[str]) -> list[Server]:
    """Return the servers that the inventory or earlier runs show to be the operator's."""
    if known := [server for server in servers if server["product"] in listed]:
        return known
    in_use = [server for server in servers if server["is_running"] or server["has_work"]]
    return [server for server in in_use if _is_database(server) or server["was_changed"]] or [servers[0]]


def _takes(server: Server, package: str) -> bool:
    return package in server["packages"] or product_of(package) == server["product"]


def _exists(server: Server) -> bool:
    return bool(server["packages"] or server["is_in_container"] or server["has_work"])


def _is_database(server: Server) -> bool:
    return server["product"] != HAPROXY


def _products(servers: Collection[Server]) -> list[str]:
    return [server["product"] for server in servers]


def _prefer(servers: Sequence[Server], is_better: Callable[[Server], bool]) -> list[Server]:
    """Return the better servers, or all if none is."""
    return [server for server in servers if is_better(server)] or list(servers)


def ambiguous(servers: Sequence[Server], cause: str) -> FleetError:
    products = _products(servers)
    return FleetError(f"The host has {labels(products)}, and {cause}", remedy=how_to_choose(products), reason=AMBIGUOUS)


def passed_over(
    servers: Sequence[Server], chosen: Sequence[Server], requested: Sequence[str], listed: Sequence[str]
) -> list[str]:
    """Return a sentence for each server that the run leaves alone, and for each wanted one that is missing."""
    sentences = []
    for server in servers:
        if server in chosen or not _exists(server):
            continue
        sentence = f"{LABELS[server['product']]} is also on the host, and was left alone"
        if server["has_work"]:
            sentence += ". An earlier run has left work on it unfinished"
        if not requested and server["product"] not in listed:
            sentence += f". The host is not in the group {GROUPS[server['product']][0]}"
        sentences.append(sentence)
    missing = [product for product in requested or listed if product not in _products(servers)]
    sentences += [f"{LABELS[product]} was not found on the host" for product in missing]
    return sentences
