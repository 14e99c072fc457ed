# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses to restore a CouchDB cluster whose Erlang names do not lead to the machines that get its members.

The shard map has those names, and a restore does not change them. Members that cannot reach each other would each serve
and accept writes alone. Those that reach the original cluster would join it.
"""

from __future__ import annotations

import ipaddress
import shlex
from collections.abc import Sequence

from ....module_utils._backup.records import MachineComparison
from ....module_utils._errors import FleetError
from ....module_utils._http.addresses import resolve
from ....module_utils._restore.records import Found
from ..._records import Facts
from ..._report.formatting import names
from .scope import Restore

LOOKUP_SECONDS = 20
BY_HAND = "restore and rename the cluster by hand: docs/restore_by_hand.md#a-cluster-at-new-addresses"


def require_fit(node: Restore) -> None:
    """Require that this member finds each of the others under its Erlang name."""
    cluster = node.found_by_member
    if all(_is_unmoved(found.get("machine")) for found in cluster.values()):
        return
    misfits = {member: _misfit(node, member, "is restored") for member in cluster if member != node.host.name}
    misfits = {member: text for member, text in misfits.items() if text}
    if not misfits:
        return
    problem = f"The cluster's Erlang names do not fit these machines: {'; '.join(misfits.values())}"
    lines = [_hosts_line(node, member) for member in cluster]
    remedy = f"point those names at the new machines in DNS, or in /etc/hosts of each new machine: {', '.join(lines)}"
    if any(_is_address(_host_part(cluster[member])) for member in misfits):
        remedy = f"give each machine the address in its Erlang name; or {BY_HAND}"
    raise FleetError(problem, remedy=remedy, reason="member-unknown")


def require_own_fit(node: Restore, peers: Sequence[Facts]) -> None:
    """Require that a rebuilt member's Erlang name leads to its machine, and that it finds its peers, which have not moved.

    peers: the Erlang name and the host of each.
    """
    if _is_unmoved(node.found.get("machine")):
        return
    problems = []
    remedies = []
    if misfit := _misfit(node, node.host.name, "it is rebuilt"):
        problems.append(f"The member's Erlang name {misfit}")
        remedies.append(_remedy_for_own(node, _host_part(node.found)))
    if lines := _lines_for_unknown(node, peers):
        problems.append(f"The Erlang names of its peers do not resolve on {node.host.name}")
        remedies.append(f"add the peers to this machine's DNS, or to its /etc/hosts: {', '.join(lines)}")
    if problems:
        raise FleetError(". ".join(problems), remedy="; and ".join(remedies), reason="member-unknown")


def _remedy_for_own(node: Restore, host: str) -> str:
    if _is_address(host):
        return f"give this machine the address {host}, or add it as a new member, as CouchDB's manual describes"
    return (
        "point that name at this machine in DNS, or in /etc/hosts of this machine and of each peer,"
        f" in place of any old line: {_hosts_line(node, node.host.name)}"
    )


def _lines_for_unknown(node: Restore, peers: Sequence[Facts]) -> list[str]:
    """Return a line of /etc/hosts for each peer whose Erlang name this machine cannot resolve."""
    if node.server.get("container"):  # its network may have names that the host lacks
        return []
    lines = []
    for peer in peers:
        host = peer["name"].partition("@")[2]
        if not look_up(node, host):
            addresses = resolve(peer["host"]) or ["ADDRESS"]
            lines.append(f'"{addresses[0]} {host}"')
    return lines


def _is_unmoved(machine: MachineComparison | None) -> bool:
    return not machine or (bool(machine["is_original"]) and not machine["lost_addresses"])


def _host_part(found: Found) -> str:
    return str(found["manifest"]["server"]["node"].partition("@")[2])


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def look_up(node: Restore, name: str) -> list[str]:
    """Return the addresses of a name, as this node resolves it."""
    if _is_address(name):
        return [name]
    return _addresses_of(node, name)


def _addresses_of(node: Restore, name: str) -> list[str]:
    output = node.host.shell(f"timeout {LOOKUP_SECONDS} getent ahosts -- {shlex.quote(name)}")["stdout"]
    return sorted({line.split()[0] for line in output.splitlines() if line.strip()})


def _inventory_address(node: Restore, member: str) -> str:
    return str(node.host.hostvars[member].get("ansible_host") or member)


def _fits(node: Restore, member: str, addresses: Sequence[str]) -> bool:
    found = node.found_by_member[member]
    machine = found["machine"]
    if found["manifest"]["server"].get("container"):  # its network may have names and addresses that the host lacks
        return not set(addresses) & set(machine["lost_addresses"])
    if set(addresses) & set(machine["addresses"]):
        return True
    return bool(set(addresses) & set(resolve(_inventory_address(node, member))))  # as behind NAT


def _misfit(node: Restore, member: str, verb: str) -> str:
    """Describe where a member's Erlang name leads, or return "" if that is its machine."""
    found = node.found_by_member[member]
    addresses = look_up(node, _host_part(found))
    if _fits(node, member, addresses):
        return ""
    destination = f"leads to {names(addresses)}" if addresses else "does not resolve"
    return f"{found['manifest']['server']['node']} {destination}, but {verb} on {member}"


def _hosts_line(node: Restore, member: str) -> str:
    """Return a member's line of /etc/hosts, with the address at which the others probably reach it."""
    found = node.found_by_member[member]
    own = found["machine"]["addresses"]
    in_inventory = [address for address in resolve(_inventory_address(node, member)) if address in own]
    address = [*in_inventory, *own, "ADDRESS"][0]
    return f'"{address} {_host_part(found)}"'
