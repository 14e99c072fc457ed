# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts on which networks a new container gets another IP address, and finds the neighbors that would keep using the old one.

Docker gives out the lowest free address, and Podman the next one. Most clients look a name up again. nginx and HAProxy do so only when
they start, and a Compose file or a unit can declare that a service needs a restart. Other clients that keep an address
cannot be seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import socket
import struct

from .._host import procfs
from .._host.command import run_command
from .._runtime import view
from .._runtime.engine import labels, name_of, pid_of
from .._runtime.published import borrows_network
from .compose_project import LABEL

try:
    from typing import Any, Dict, List, Sequence, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FLOWS = "/proc/net/nf_conntrack"
UNIT_LABEL = "PODMAN_SYSTEMD_UNIT"
PROXY_DIRECTORIES = ("/etc/nginx", "/usr/local/etc/haproxy", "/etc/haproxy", "/config/nginx", "/data/nginx")
LOOKS_UP_AGAIN = re.compile(r"(?m)^[^#\n]*\s(resolve\s*;|resolvers\s)")


def survey(engine, container, others, files=()):
    # type: (Any, Dict[str, Any], List[Dict[str, Any]], Sequence[str]) -> Dict[str, List[str]]
    """Return the networks with neighbors on which the address will change, and the neighbors that then need a restart.

    files: those of the container's definition.
    """
    networks, stranded = [], set()
    for network, endpoint in sorted(_networks(container).items()):
        neighbors = [other for other in others if pid_of(other) and network in _networks(other)]
        if not (neighbors and endpoint.get("IPAddress") and _changes(engine, container, network, files)):
            continue
        networks.append(network)
        names = [name_of(container), endpoint["IPAddress"]] + list(endpoint.get("Aliases") or ())
        for neighbor in neighbors:
            if (
                _declares_restart(neighbor, container)
                or _requires_unit(neighbor, container)
                or _proxies_to(neighbor, names)
            ):
                stranded.add(name_of(neighbor))
    return {"networks": networks, "neighbors": sorted(stranded)}


def stranded_udp_ports(engine, container, files=()):
    # type: (Any, Dict[str, Any], Sequence[str]) -> List[str]
    """Return the host's UDP ports whose senders would not reach a new container.

    The kernel keeps sending a flow to the old address for as long as its packets keep coming. Docker clears such flows; Podman does not.
    """
    if engine.name != "podman" or borrows_network(container):
        return []
    networks = _networks(container)
    if networks and not any(_changes(engine, container, network, files) for network in networks):
        return []
    ports = set()  # type: Set[str]
    for port, bindings in (container["NetworkSettings"].get("Ports") or {}).items():
        if port.endswith("/udp"):
            ports.update(binding["HostPort"] for binding in bindings or ())
    if ports and os.path.exists(FLOWS):  # without it, any port may have senders
        ports.intersection_update(re.findall(r"(?m)\sudp\s.*?dport=(\d+)", procfs.read_text(FLOWS)))
    return sorted(ports)


def _networks(container):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return container["NetworkSettings"].get("Networks") or {}


def _changes(engine, container, network, files):
    # type: (Any, Dict[str, Any], str, Sequence[str]) -> bool
    endpoint = _networks(container)[network]
    if borrows_network(container) or (endpoint.get("IPAMConfig") or {}).get("IPv4Address"):
        return False
    if engine.name == "podman":  # it does not show whether an address was requested
        texts = [" ".join(container["Config"].get("CreateCommand") or ())] + [procfs.read_text(path) for path in files]
        return not re.search(r"(?<![\d.]){0}\b".format(re.escape(endpoint["IPAddress"])), "\n".join(texts))
    return _has_lower_free_address(engine.inspect("network", network), endpoint["IPAddress"])


def _number(address):
    # type: (str) -> int
    return int(struct.unpack(">I", socket.inet_aton(address.partition("/")[0]))[0])


def _has_lower_free_address(network, address):
    # type: (Dict[str, Any], str) -> bool
    used = {
        _number(member["IPv4Address"])
        for member in (network.get("Containers") or {}).values()
        if member.get("IPv4Address")
    }
    own = _number(address)
    for pool in (network.get("IPAM") or {}).get("Config") or ():
        if ":" in pool["Subnet"]:
            continue
        first = _number(pool["Subnet"]) + 1
        used.add(_number(pool["Gateway"]) if pool.get("Gateway") else first)
        used.update(_number(reserved) for reserved in (pool.get("AuxiliaryAddresses") or {}).values())
        if pool.get("IPRange"):
            first = max(first, _number(pool["IPRange"]))
        return own - first > len([number for number in used if first <= number < own])
    return False


def _requires_unit(neighbor, container):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Return whether systemd would restart a neighbor's unit with a container's."""
    own, theirs = labels(container).get(UNIT_LABEL), labels(neighbor).get(UNIT_LABEL)
    if not (own and theirs):
        return False
    shown = run_command(["systemctl", "show", "--property=Requires,BindsTo,PartOf", theirs]).out
    return own in re.split(r"[=\s]", shown)


def _declares_restart(neighbor, container):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Return whether a neighbor's depends_on has restart: true for a container. Compose records it as SERVICE:CONDITION:true."""
    own, theirs = labels(container), labels(neighbor)
    if own.get(LABEL + "project") != theirs.get(LABEL + "project"):
        return False
    links = [link for endpoint in _networks(neighbor).values() for link in endpoint.get("Links") or ()]
    if any(link.startswith(name_of(container) + ":") for link in links):  # Compose records a link in the same way
        return False
    dependencies = [entry.split(":") for entry in theirs.get(LABEL + "depends_on", "").split(",")]
    return any(parts[0] == own.get(LABEL + "service") and parts[-1] == "true" for parts in dependencies)


def _proxies_to(neighbor, names):
    # type: (Dict[str, Any], List[str]) -> bool
    """Return whether a neighbor has the configuration of a proxy that looks one of some names up only at its start."""
    target = re.compile(
        r"(?m)^\s*[^#\n]*\b(proxy_pass|server)\s[^#\n]*(?<![\w.-])({0}):\d".format("|".join(map(re.escape, names)))
    )
    root = "/proc/{0}/root".format(pid_of(neighbor))
    for top in PROXY_DIRECTORIES:
        for directory, _subdirectories, file_names in os.walk(view.inside(root, top)):
            for file_name in file_names:
                path = view.inside(root, os.path.join(directory[len(root) :], file_name))
                text = (
                    procfs.read_text(path) if os.path.isfile(path) and os.path.getsize(path) <= view.MAX_BYTES else ""
                )
                if target.search(text) and not LOOKS_UP_AGAIN.search(text):
                    return True
    return False
