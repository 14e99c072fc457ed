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
from collections.abc import Mapping, Sequence

from ....module_utils._errors import FleetError
from ....module_utils._http.addresses import resolve
from ....module_utils._restore.records import Found
from ..._records import Facts
from ..._report.formatting import names
from .scope import Restore

LOOKUP_SECONDS = 20
BY_HAND = "docs/restore_by_hand.md#a-cluster-at-new-addresses"


def require_fit(node: Restore) -> None:
    """Require that this member finds each of the others under its Erlang name."""
    cluster = node.found_by_member
    if all(_is_unmoved(found.get("machine")) for found in cluster.values()):
        return
    peers = {member: found for member, found in cluster.items() if member != node.host.name}
    resolved = look_up(node, [_host_part(found) for found in peers.values()])
    misfits = [member for member, found in peers.items() if not _fits(node, member, resolved[_host_part(found)])]
    if misfits:
        raise _refusal(node, misfits, resolved)


def require_own_fit(node: Restore, peers: Sequence[Facts]) -> None:
    """Require that a rebuilt member's Erlang name leads to its machine, and that it finds its peers, which have not moved.

    peers: the Erlang name and the host of each.
    """
    if _is_unmoved(node.found.get("machine")):
        return
    problems = []
    remedies = []
    host = _host_part(node.found)
    addresses = look_up(node, [host])[host]
    if not _fits(node, node.host.name, addresses):
        destination = f"leads to {names(addresses)}" if addresses else "does not resolve"
        name = node.server["node"]
        problems.append(f"The member's Erlang name {name} {destination}, but it is rebuilt on {node.host.name}")
        remedies.append(_remedy_for_own(node, host))
    if lines := _lines_for_unknown(node, peers):
        problems.append(f"The Erlang names of its peers do not resolve on {node.host.name}")
        remedies.append(f"add the peers to this machine's DNS, or to its /etc/hosts: {', '.join(lines)}")
    if problems:
        raise FleetError(". ".join(problems), remedy="; and ".join(remedies), reason="member-unknown")


def _remedy_for_own(node: Restore, host: str) -> str:
    if _is_address(host):
        return f"give this machine the address {host}, or add it as a new member, as CouchDB's manual describes"
    line = f"{_peer_address(node, node.host.name)} {host}"
    return (
        "point that name at this machine in DNS, or in /etc/hosts of this machine and of each peer,"
        f' in place of any old line: "{line}"'
    )


def _lines_for_unknown(node: Restore, peers: Sequence[Facts]) -> list[str]:
    """Return a line of /etc/hosts for each peer whose Erlang name this machine cannot resolve."""
    if node.server.get("container"):  # its network may have names that the host lacks
        return []
    lines = []
    for peer in peers:
        host = peer["name"].partition("@")[2]
        if not look_up(node, [host])[host]:
            addresses = resolve(peer["host"]) or ["ADDRESS"]
            lines.append(f'"{addresses[0]} {host}"')
    return lines


def _is_unmoved(machine: Facts | None) -> bool:
    return not machine or (bool(machine["is_original"]) and not machine["lost_addresses"])


def _host_part(found: Found) -> str:
    return str(found["manifest"]["server"]["node"].partition("@")[2])


def _is_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def look_up(node: Restore, hosts: Sequence[str]) -> dict[str, list[str]]:
    """Return the addresses of some names, as this node resolves them."""
    return {host: [host] if _is_address(host) else _addresses_of(node, host) for host in hosts}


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


def _refusal(node: Restore, misfits: Sequence[str], resolved: Mapping[str, Sequence[str]]) -> FleetError:
    cluster = node.found_by_member
    described = []
    for member in misfits:
        addresses = resolved[_host_part(cluster[member])]
        destination = f"leads to {names(addresses)}" if addresses else "does not resolve"
        described.append(f"{cluster[member]['manifest']['server']['node']} {destination}, but is restored on {member}")
    problem = f"The cluster's Erlang names do not fit these machines: {'; '.join(described)}"

    if any(_is_address(_host_part(cluster[member])) for member in misfits):
        remedy = (
            f"give each machine the address in its Erlang name; or restore and rename the cluster by hand: {BY_HAND}"
        )
        return FleetError(problem, remedy=remedy, reason="member-unknown")
    lines = [f'"{_peer_address(node, member)} {_host_part(found)}"' for member, found in cluster.items()]
    remedy = f"point those names at the new machines in DNS, or in /etc/hosts of each new machine: {', '.join(lines)}"
    return FleetError(problem, remedy=remedy, reason="member-unknown")


def _peer_address(node: Restore, member: str) -> str:
    """Return the address at which the others probably reach a member."""
    own = node.found_by_member[member]["machine"]["addresses"]
    in_inventory = [address for address in resolve(_inventory_address(node, member)) if address in own]
    return str([*in_inventory, *own, "ADDRESS"][0])
