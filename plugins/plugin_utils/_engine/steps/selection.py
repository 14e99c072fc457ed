# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the servers of a host, and selects the role and the container of one. servers.py has the rules.

An upgrade, a rollback and a recovery work on one server of each host. status and backup repeat their tasks for each
product in turn.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._errors import FleetError
from ....module_utils._product_names import (
    AMBIGUOUS,
    COUCHDB,
    HAPROXY,
    INFLUXDB,
    LABELS,
    how_to_choose,
    labels,
    product_of,
)
from ..._inputs import products
from ..._node import containers, restart
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._plan.resolve import role_for
from ..._products.registry import BY_ROLE
from ..._records import Facts, Finding, HostVars
from ..._records.node import Inspection, LockResult, Server
from ..._records.run import NodeInfoOptions
from ..._steps.modules import NODE_CONTAINER, NODE_INFO
from ..._steps.scope import Fact, Scope
from .. import servers
from ..packages import moves
from ..products import INSTALLATIONS, inspection_options
from . import earlier_runs

TURNS = "__fleet_servers_turns"
NOTES = "__fleet_servers_notes"
RESULTS = "__fleet_servers_results"
_CHANGED = "__fleet_servers_changed"
_RIVALS = "__fleet_servers_rivals"
_CONTAINER_ROLES = {INFLUXDB: "influxdb", COUCHDB: "cloudant_db"}
"""With these roles, containers.select() looks for one product."""
_CONTAINER_EXISTS = ("service-not-running", "container-ambiguous")
"""The reasons with which node_container refuses a container that it has found."""


class Servers(Scope):
    """The servers of a host in a playbook for all products. These facts outlast the work on each server."""

    prefix = "__fleet_servers_"

    chosen = Fact[list[Server]]([])
    turns = Fact[list[str]]([])  # their products, over which a task loops
    notes = Fact[list[str]]([])  # about the servers that are left alone
    changed = Fact[list[str]]([])  # the products that any run has changed
    rivals = Fact[list[str]]([])  # those that could be meant too, and only were never changed on this host
    named = Fact("")  # the product that fleet_container is for
    results = Fact[list[Facts]]([])  # of the turns that have ended
    allows_remote = Fact(True)  # without SSH, the run may still mean the product of fleet_remote_role


def select_server(fleet: Fleet) -> None:
    """Select the one server of an upgrade, a rollback or a recovery."""
    if fleet.path == "auto":
        find_servers(fleet)
        _enter(fleet, Servers(fleet.host).chosen[0])
    else:
        containers.select_if_given(fleet)
    if fleet.direction == "upgrade" and not moves(fleet.role):
        fleet.role = role_for(fleet.role, fleet.target_version)
        _require_own_package(fleet)
    if fleet.direction == "restart":
        _require_restart_support(fleet)


def _require_restart_support(fleet: Fleet) -> None:
    product = BY_ROLE[fleet.role]
    if moves(fleet.role):
        raise restart.refuse("a server whose migration is unfinished")
    if not product.restarter:
        raise restart.refuse("InfluxDB 0.7 and 0.8")


def _require_own_package(fleet: Fleet) -> None:
    """Refuse another product's package before any check takes its version for the target."""
    name = fleet.packages["new"].get("name")
    owners = {product_of(row["role"]) for row in INSTALLATIONS if row["product"]["package"] == name}
    if owners and fleet.product not in owners and not fleet.image:
        raise FleetError(
            f"fleet_package is a package of {labels(owners)}, but this run upgrades {LABELS[fleet.product]}",
            remedy="pass the right one with -e fleet_package=PACKAGE. A host in two groups gets only one group's value",
            reason="package-product",
        )


def find_servers(fleet: Fleet) -> None:
    """Set the facts of Servers. Raises FleetError if it is not clear which server is meant."""
    requested = products.requested(fleet.variables)
    listed = products.listed(fleet.variables)
    scope = Servers(fleet.host)
    if fleet.container and requested != [HAPROXY]:
        scope.named = containers.named_product(fleet)
        listed = list(dict.fromkeys([*listed, scope.named]))
    wanted = requested or listed
    found = _servers(fleet, wanted)
    if listed:
        found = _of_this_name(fleet, found, [*requested, *listed])

    scope.changed = [server["product"] for server in found if server["was_changed"]]  # also if the host is refused
    run_ids = fleet.run.info.get("undoes")
    if run_ids and len(found) > 1:
        chosen = _changed_by(fleet, found, requested, listed, run_ids)
    else:
        chosen = servers.choose(found, requested, listed, fleet.direction, _package(fleet, found))

    scope.chosen = chosen
    scope.turns = [server["product"] for server in chosen]
    scope.notes = servers.passed_over(found, chosen, requested, listed)
    if fleet.direction == "rollback" and not run_ids and chosen[0]["was_changed"]:
        rivals = [server["product"] for server in found if server not in chosen]
        if wanted:
            rivals = [product for product in rivals if product in wanted]
        scope.rivals = rivals
        if not requested:
            _refuse_subgroup_of_rival(fleet, chosen[0], found)


def _refuse_subgroup_of_rival(fleet: Fleet, changed: Server, found: Sequence[Server]) -> None:
    """Refuse to roll back the only server that was changed, if the selected group may stand for another."""
    subgroups = products.possible_subgroups(fleet.variables)
    for server in found:
        if server is not changed and server["product"] in subgroups:
            cause = f"the group {subgroups[server['product']]} may stand for {LABELS[server['product']]}"
            raise servers.ambiguous([changed, server], f"{cause}, which no run has changed")


def _servers(fleet: Fleet, wanted: Sequence[str]) -> list[Server]:
    """Return the host's servers. node_info sees a container only by its processes, and a package hides it."""
    info = _inspect(fleet)
    groups = fleet.variables["group_names"]
    contained = [Servers(fleet.host).named]
    seen = servers.servers_on(info, fleet.direction, groups, contained)
    if fleet.image:  # only a container can take it
        seen = [server for server in seen if server["is_in_container"]]
        wanted = wanted or list(_CONTAINER_ROLES)
    for product in wanted:
        if product not in [server["product"] for server in seen] and _has_container(fleet, product):
            contained.append(product)
    return servers.servers_on(info, fleet.direction, groups, contained)


def _has_container(fleet: Fleet, product: str) -> bool:
    """Return whether a product has a container, even a stopped one."""
    if product == HAPROXY:
        return False
    programs = containers.PROGRAMS[_CONTAINER_ROLES[product]]
    result = fleet.host.attempt(NODE_CONTAINER, programs=programs, survey=False, state_dir=fleet.state_dir)
    return not result.get("failed") or result.get("reason") in _CONTAINER_EXISTS


def _package(fleet: Fleet, found: Sequence[Server]) -> str:
    """Return the name of an upgrade's package, or the product of its image; "" if that is not known."""
    if not fleet.image:
        return fleet.packages["new"].get("name") or ""
    if product := servers.product_of_image(fleet.image) or Servers(fleet.host).named:
        return product
    contained = [server["product"] for server in found if server["is_in_container"]]
    return contained[0] if len(contained) == 1 else ""


def _of_this_name(fleet: Fleet, found: list[Server], own_products: Sequence[str]) -> list[Server]:
    """Leave out the servers that belong to another inventory name, unless none would remain."""
    remaining = [server for server in found if server["product"] in own_products or not _has_own_entry(fleet, server)]
    return remaining or found


def _has_own_entry(fleet: Fleet, server: Server) -> bool:
    """Return whether the inventory lists a server under another name of the same machine."""
    hostvars = fleet.host.hostvars
    address = _address(fleet.host.name, hostvars)
    return any(_address(name, hostvars) == address for name in products.hosts_of(server["product"], fleet.variables))


def _address(name: str, hostvars: HostVars) -> tuple[str, str]:
    """Return the address and the port of a host's login, as far as they can be read."""
    try:
        variables = hostvars[name]
        return str(variables.get("ansible_host") or name), str(variables.get("ansible_port") or "")
    except Exception:  # another team's template can raise any
        return name, ""


def _inspect(fleet: Fleet) -> Inspection:
    return fleet.host.call(NODE_INFO, survey=False, **node_info_options(fleet, fleet.host.name))


def node_info_options(fleet: Fleet, name: str) -> NodeInfoOptions:
    """Return the options with which node_info looks for every product on a host."""
    hostvars = fleet.host.hostvars
    options = inspection_options(INSTALLATIONS, hostvars.get(name, {}), hostvars[fleet.host.name], fleet.variables)
    first, *others = options["products"]
    return {
        "package": first["package"],
        "program": first["program"],
        "service": first["service"],
        "product": first["product"],
        "others": others,
        "state_dir": options["state_dir"],
    }


def _changed_by(
    fleet: Fleet, found: Sequence[Server], requested: Sequence[str], listed: Sequence[str], run_ids: Sequence[str]
) -> list[Server]:
    """Return the server that one of the runs to undo has changed. If there is none, the host is a bystander."""
    allowed = servers.candidates_among(found, requested, listed) if requested else found
    changed = [server for server in allowed if earlier_runs.has_changed(fleet, server["product"], run_ids)]
    if not changed:
        return [servers.any_of(allowed, listed)]
    if len(changed) > 1:
        raise servers.ambiguous(changed, "the runs in fleet_rollback_run have changed each")
    return changed


def forget_previous_turn(fleet: Fleet) -> None:
    """Reset the facts about the host's previous server in status or backup, if there is one."""
    if Servers(fleet.host).results:
        request = fleet.request
        fleet.reset()
        fleet.request = request


def enter_turn(fleet: Fleet) -> None:
    """Select the server of the product that is the loop's item."""
    by_product = {server["product"]: server for server in Servers(fleet.host).chosen}
    _enter(fleet, by_product[fleet.variables["__fleet_turn"]])


def _enter(fleet: Fleet, server: Server) -> None:
    """Set a server's role, and select its container if it has one or an image needs one."""
    fleet.role = server["role"]
    if not (server["is_in_container"] or fleet.image):
        return
    product = server["product"]
    fleet.role = _CONTAINER_ROLES.get(product, server["role"])
    is_named = product == Servers(fleet.host).named
    containers.select(fleet, fleet.container if is_named else "")
    # Only now does node_info see the container's version.
    fleet.role = servers.describe(_inspect(fleet), product, fleet.direction, fleet.variables["group_names"])["role"]


def check_remote(fleet: Fleet) -> None:
    """Decide from the inventory alone whether fleet_remote_role applies to a host that cannot be reached."""
    role = fleet.variables.get("fleet_remote_role")
    if role:
        wanted = products.requested(fleet.variables) or products.listed(fleet.variables)
        Servers(fleet.host).allows_remote = not wanted or product_of(role) in wanted


def require_own_lock(product: str, lock: LockResult, break_lock: bool) -> None:
    """Refuse a stale lock that marks another product's change as unfinished. lock: the result of a takeover."""
    other = product_of((lock.get("former") or {}).get("path"))
    is_unfinished = "resumes" in (lock.get("lock") or {})
    if is_unfinished and other not in ("", product) and not break_lock:
        raise FleetError(
            f"An earlier run has left a change of {LABELS[other]} on this host unfinished",
            remedy=f"first repeat that run, or run dbfleet.upgrade.recover on this host with -e fleet_product={other}",
            reason=AMBIGUOUS,
        )


def notes_as_findings(fleet: Fleet) -> list[Finding]:
    return [finding("other-server", "info", note, "") for note in Servers(fleet.host).notes]


def doubts(hosts: Sequence[str], hostvars: HostVars) -> dict[str, Finding]:
    """Return an error for each host whose record points to one product, while other hosts have changed another.

    After a partial upgrade of CouchDB, a rollback must not take InfluxDB on the hosts that the upgrade has not reached.
    """
    changed: set[str] = set()
    for name in hosts:
        changed.update(hostvars[name].get(_CHANGED, ()))
    errors = {}
    for name in hosts:
        rivals = changed.intersection(hostvars[name].get(_RIVALS, ()))
        if rivals:
            own = hostvars[name][TURNS]
            message = f"Only {labels(own)} was changed on this host, but {labels(rivals)} on others of the run"
            errors[name] = finding("other-server", "error", message, how_to_choose([*own, *rivals]))
    return errors
