# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts on which networks a new container gets another IP address, and finds the neighbors that keep the old one.

Docker gives out the lowest free address, and Podman the next one. An address that was requested stays. Most clients
look a name up again. nginx and HAProxy do so only when they start, and a Compose file or a unit can declare that a
service needs a restart. A neighbor may also have the address itself in its settings. Other clients that keep an address
cannot be seen, and only IPv4 is predicted.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import socket
import struct

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .._host.command import run_command
from .._runtime import view
from .._runtime.engine import (
    Engine,  # noqa: F401
    create_command,
    labels,
    name_of,
    networks_of,
    pid_of,
)
from .._runtime.published import borrows_network
from .compose_project import LABEL

FLOWS = "/proc/net/nf_conntrack"
KERNEL_FILES = ("/proc/", "/sys/")
UNIT_LABEL = "PODMAN_SYSTEMD_UNIT"
PROXY_DIRECTORIES = ("/etc/nginx", "/usr/local/etc/haproxy", "/etc/haproxy", "/config/nginx", "/data/nginx")
LOOKS_UP_AGAIN = re.compile(r"(?m)^[^#\n]*\s(resolve\s*;|resolvers\s)")


def survey(engine, container, others, files=()):
    # type: (Engine, dict[str, t.Any], list[dict[str, t.Any]], t.Sequence[str]) -> dict[str, list[str]]
    """Return the networks with neighbors on which the address will change, and the neighbors that then need a restart.

    files: those of the container's definition.
    """
    networks = []
    stranded = set()
    for network, endpoint in sorted(networks_of(container).items()):
        neighbors = [other for other in others if pid_of(other) and network in networks_of(other)]
        if not neighbors or not endpoint.get("IPAddress"):
            continue
        if not _address_changes(engine, container, network, files):
            continue
        networks.append(network)
        names = [name_of(container), endpoint["IPAddress"]] + list(endpoint.get("Aliases") or ())
        for neighbor in neighbors:
            if _needs_restart(neighbor, container, names) or _is_given(neighbor, endpoint["IPAddress"]):
                stranded.add(name_of(neighbor))
    return {"networks": networks, "neighbors": sorted(stranded)}


def stranded_udp_ports(engine, container, files=()):
    # type: (Engine, dict[str, t.Any], t.Sequence[str]) -> list[str]
    """Return the host's UDP ports whose senders would not reach a new container.

    The kernel keeps sending a flow to the old address for as long as its packets keep coming. Docker clears such flows;
    Podman does not.
    """
    if engine.name != "podman" or borrows_network(container):
        return []
    networks = networks_of(container)
    if networks and not any(_address_changes(engine, container, network, files) for network in networks):
        return []
    ports = set()  # type: set[str]
    for port, bindings in (container["NetworkSettings"].get("Ports") or {}).items():
        if port.endswith("/udp"):
            ports.update(binding["HostPort"] for binding in bindings or ())
    if ports and os.path.exists(FLOWS):  # without it, any port may have senders
        ports.intersection_update(re.findall(r"(?m)\sudp\s.*?dport=(\d+)", procfs.read_text(FLOWS)))
    return sorted(ports)


def _address_changes(engine, container, network, files):
    # type: (Engine, dict[str, t.Any], str, t.Sequence[str]) -> bool
    """Return whether a new container would get another address on a network."""
    endpoint = networks_of(container)[network]
    requested = endpoint.get("IPAMConfig") or {}
    if borrows_network(container) or requested.get("IPv4Address"):
        return False
    if engine.name == "podman":  # it does not show whether an address was requested
        return not _is_written_down(endpoint["IPAddress"], container, files)
    return _has_lower_free_address(engine.inspect("network", network), endpoint["IPAddress"])


def _is_written_down(address, container, files):
    # type: (str, dict[str, t.Any], t.Sequence[str]) -> bool
    """Return whether an address occurs in a container's recorded command or in the files of its definition."""
    texts = [" ".join(create_command(container))]
    texts += [procfs.read_text(path) for path in files]
    return _occurs_in(texts, address)


def _is_given(neighbor, address):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether a neighbor has an address in its arguments, variables, extra hosts or singly mounted files."""
    texts = list(neighbor.get("Args") or ())
    texts += neighbor["Config"].get("Env") or ()
    texts += neighbor["HostConfig"].get("ExtraHosts") or ()
    sources = [mount.get("Source") or "" for mount in neighbor.get("Mounts") or ()]
    # A file of the kernel can block its reader, or lose what is read.
    files = [path for path in sources if not path.startswith(KERNEL_FILES) and view.is_small_file(path)]
    texts += [procfs.read_text(path) for path in files]
    return _occurs_in(texts, address)


def _occurs_in(texts, address):
    # type: (list[str], str) -> bool
    return bool(re.search(r"(?<![\d.]){0}\b".format(re.escape(address)), "\n".join(texts)))


def _as_integer(address):
    # type: (str) -> int
    """Return the number of an IPv4 address. A prefix length after it is ignored."""
    (number,) = struct.unpack(">I", socket.inet_aton(address.partition("/")[0]))
    return int(number)


def _first_ipv4_pool(network):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the first IPv4 pool of a Docker network, or {}."""
    ipam = network.get("IPAM") or {}
    for pool in ipam.get("Config") or ():
        if ":" not in pool["Subnet"]:
            return pool
    return {}


def _has_lower_free_address(network, address):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether the first IPv4 pool of a Docker network has a free address below this one."""
    pool = _first_ipv4_pool(network)
    if not pool:
        return False
    first = _as_integer(pool["Subnet"]) + 1

    used = set()
    for member in (network.get("Containers") or {}).values():
        if member.get("IPv4Address"):
            used.add(_as_integer(member["IPv4Address"]))
    used.add(_as_integer(pool["Gateway"]) if pool.get("Gateway") else first)
    for reserved in (pool.get("AuxiliaryAddresses") or {}).values():
        used.add(_as_integer(reserved))

    if pool.get("IPRange"):
        first = max(first, _as_integer(pool["IPRange"]))
    own = _as_integer(address)
    used_below = [number for number in used if first <= number < own]
    return len(used_below) < own - first


def _needs_restart(neighbor, container, names):
    # type: (dict[str, t.Any], dict[str, t.Any], list[str]) -> bool
    """Return whether a neighbor keeps a container's address until it restarts. names: those of the container."""
    return _declares_restart(neighbor, container) or _requires_unit(neighbor, container) or _proxies_to(neighbor, names)


def _requires_unit(neighbor, container):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether systemd would restart a neighbor's unit with a container's."""
    own_unit = labels(container).get(UNIT_LABEL)
    neighbor_unit = labels(neighbor).get(UNIT_LABEL)
    if not (own_unit and neighbor_unit):
        return False
    shown = run_command(["systemctl", "show", "--property=Requires,BindsTo,PartOf", neighbor_unit]).out
    return own_unit in re.split(r"[=\s]", shown)


def _declares_restart(neighbor, container):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a neighbor in the same Compose project has depends_on with restart: true for a container."""
    own_labels = labels(container)
    neighbor_labels = labels(neighbor)
    if own_labels.get(LABEL + "project") != neighbor_labels.get(LABEL + "project"):
        return False
    if _links_to(neighbor, container):  # Compose records a link like such a dependency
        return False
    for dependency in neighbor_labels.get(LABEL + "depends_on", "").split(","):
        fields = dependency.split(":")  # SERVICE:CONDITION:RESTART
        if fields[0] == own_labels.get(LABEL + "service") and fields[-1] == "true":
            return True
    return False


def _links_to(neighbor, container):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    for endpoint in networks_of(neighbor).values():
        if any(link.startswith(name_of(container) + ":") for link in endpoint.get("Links") or ()):
            return True
    return False


def _proxies_to(neighbor, names):
    # type: (dict[str, t.Any], list[str]) -> bool
    """Return whether a neighbor has the configuration of a proxy that looks one of some names up only at its start."""
    any_name = "|".join(re.escape(name) for name in names)
    target = re.compile(r"(?m)^\s*[^#\n]*\b(proxy_pass|server)\s[^#\n]*(?<![\w.-])({0}):\d".format(any_name))
    for text in _proxy_configurations(neighbor):
        if target.search(text) and not LOOKS_UP_AGAIN.search(text):
            return True
    return False


def _proxy_configurations(container):
    # type: (dict[str, t.Any]) -> t.Iterator[str]
    """Yield the text of each small file in a running container's PROXY_DIRECTORIES."""
    root = view.root_of(pid_of(container))
    for top in PROXY_DIRECTORIES:
        for directory, _subdirectories, file_names in os.walk(view.inside(root, top)):
            for file_name in file_names:
                path = view.inside(root, os.path.join(directory[len(root) :], file_name))
                if view.is_small_file(path):
                    yield procfs.read_text(path)
