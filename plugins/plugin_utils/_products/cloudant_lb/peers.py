# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a cluster's load balancers, and decides which of them can take over.

A balancer can take over if its statistics respond, at least one server behind it is up, its node reports its addresses,
and keepalived runs there. A balancer that cannot be asked never counts as serving, nor as holding the virtual address.

Peers come from the inventory, so a balancer that is missing there is not seen. keepalived's configuration and
priorities are not read: only a failover shows that a peer really takes the address.
"""

from __future__ import annotations

import ipaddress
import re
import socket
from collections.abc import Callable, Iterable, Sequence
from typing import Any, TypedDict
from urllib.parse import urlsplit

from ....module_utils._errors import error_in
from ..._node.inventory import read_error
from ..._records import Facts, HostVars

ADDRESS = re.compile(r"\binet6? ([0-9a-fA-F.:]+)")
"""Matches an address in the output of ip -o addr show."""


class BackendServers(TypedDict):
    """The servers behind a balancer, each as BACKEND/SERVER."""

    error: str  # why the balancer could not be inspected, or ""
    servers: list[str]
    up: list[str]


class BalancerState(BackendServers):
    """An item of the fact cloudant_lb_states."""

    name: str
    holds: bool | None  # it has the virtual address; None if its node did not report its addresses
    takes: bool  # keepalived runs, so it can take the virtual address


def peer_names(hostvars: HostVars, name: str, cluster: str, groups: Facts | None = None) -> list[str]:
    """Return the other balancers of a cluster, including those outside the run."""
    groups = groups or {}
    balancer_group = set(groups.get("cloudant_lb", ()))
    database_group = set(groups.get("cloudant_db", ()))

    def may_be_balancer(host: str) -> bool:
        if name in balancer_group:
            return host in balancer_group
        return host in balancer_group or host not in database_group

    def is_peer(host: str) -> bool:
        if read_error(host, hostvars):  # the engine reports it if the host may be a peer
            return False
        variables = hostvars[host]
        if "cloudant_lb_endpoint" in variables:  # a balancer in this run
            endpoint = variables["cloudant_lb_endpoint"]
            return bool(endpoint["stats_url"]) and str(endpoint["cluster"]) == cluster
        # Extra variables give every host a cloudant_lb_stats_url, so the groups decide first.
        if not may_be_balancer(host):
            return False
        # The variable is not evaluated here, because a template may be valid for balancers only.
        if "cloudant_lb_stats_url" not in variables:
            return False
        return str(variables.get("fleet_cluster") or host) == cluster

    return [host for host in hostvars if host != name and is_peer(host)]


def addresses_of(url: str, resolve: Callable[..., Iterable[Any]] = socket.getaddrinfo) -> list[str]:
    """Return the addresses of a URL's host as ip shows them, or [] if there is no URL or its name does not resolve."""
    host = urlsplit(url).hostname
    if not host:
        return []
    try:
        entries = list(resolve(host, None, 0, socket.SOCK_STREAM))
    except OSError:
        return []
    addresses = []
    for _family, _type, _protocol, _name, socket_address in entries:
        address = str(ipaddress.ip_address(str(socket_address[0])))
        if address not in addresses:
            addresses.append(address)
    return addresses


def holds(result: Facts, addresses: Sequence[str]) -> bool:
    """Return whether a node has one of the addresses, given its result of ip -o addr show."""
    return not set(_listed_addresses(result)).isdisjoint(addresses)


def _listed_addresses(result: Facts) -> list[str]:
    return ADDRESS.findall(str(result.get("stdout") or ""))


def balancers(
    names: Sequence[str],
    statistics: Sequence[Facts],
    addresses: Sequence[Facts],
    keepalived: Sequence[Facts],
    virtual: Sequence[str],
) -> list[BalancerState]:
    """Return the state of each balancer.

    The results of haproxy_info (statistics), ip addr (addresses) and pgrep (keepalived) are in the order of names.
    virtual lists what the virtual address resolves to.
    """
    states = []
    for name, page, listing, process in zip(names, statistics, addresses, keepalived, strict=True):
        states.append(_balancer_state(name, page, listing, process, virtual))
    return states


def _balancer_state(name: str, page: Facts, listing: Facts, process: Facts, virtual: Sequence[str]) -> BalancerState:
    backends = backend_servers(page)
    error = backends["error"]
    holds_address = None
    # Every host has an address, so a listing without one has failed.
    if listing.get("rc") == 0 and _listed_addresses(listing):
        holds_address = holds(listing, virtual)
    elif not error:
        cause = listing.get("msg") or "no reason was given"
        error = f"the node itself did not report its addresses: {cause}".rstrip(".")
    return {
        "name": name,
        "error": error,
        "servers": backends["servers"],
        "up": backends["up"],
        "holds": holds_address,
        "takes": process.get("rc") == 0,
    }


def backend_servers(statistics: Facts) -> BackendServers:
    """Return the servers in a result of haproxy_info, or its error."""
    if "backends" not in statistics:
        error = error_in(statistics, "its statistics cannot be read").problem
        return {"error": error, "servers": [], "up": []}
    servers = []
    up = []
    for backend in statistics["backends"] or []:
        for server in backend["servers"]:
            name = f"{backend['name']}/{server['name']}"
            servers.append(name)
            if server["up"]:
                up.append(name)
    return {"error": "", "servers": sorted(servers), "up": sorted(up)}


def serving(states: Sequence[BalancerState]) -> list[str]:
    """Return the names of the balancers that can take over."""
    return [state["name"] for state in states if not takeover_blocker(state)]


def takeover_blocker(state: BalancerState) -> str:
    """Return why a balancer cannot take over, or ""."""
    if state["error"]:
        return str(state["error"])
    if not state["up"]:
        return "no server behind it is up"
    if not state["takes"]:
        return "keepalived does not run there, so it cannot take the virtual address"
    return ""


def holders(states: Sequence[BalancerState]) -> list[str]:
    """Return the names of the balancers that hold the virtual address."""
    return [state["name"] for state in states if state["holds"]]


def holder_names(states: Sequence[BalancerState]) -> str:
    """Say who holds the virtual address, for a message."""
    return " and ".join(holders(states)) or "no reachable balancer"


def server_differences(before: Facts, now: Facts) -> list[str]:
    """Describe the servers that are missing, new or no longer up, after now's error if it has one.

    Both have servers and up, as BackendServers. A server that was down before may stay down.
    """
    differences = []
    if now["error"]:
        differences.append(str(now["error"]))
    differences += [f"{name} is missing" for name in before["servers"] if name not in now["servers"]]
    known = [*before["servers"], *before.get("may_be_new", ())]
    differences += [f"{name} is new" for name in now["servers"] if name not in known]
    down = set(now["servers"]) - set(now["up"])
    differences += [f"{name} is not up" for name in before["up"] if name in down]
    return differences
