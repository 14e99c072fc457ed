# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The addresses at which the host publishes a container's ports, as the engine has bound them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs
from .engine import create_command

SHARED = "container:"
"""Begins the network mode of a container that uses the network of another, as in a pod."""
DEFAULT_EPHEMERAL_PORTS = (32768, 60999)

Binding = collections.namedtuple("Binding", ["port", "address", "host_port", "is_chosen"])
"""A published port.

port is the container's, as in "8086/tcp". is_chosen: the engine chose host_port, and a new container can get another.
"""


def borrows_network(container):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a container's addresses and ports belong to another one, as in a pod."""
    return bool(container["HostConfig"]["NetworkMode"].startswith(SHARED))


def network_owner(engine, container):
    # type: (t.Any, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the container that has this one's addresses, names and published ports; itself if the other is gone."""
    if not borrows_network(container):
        return container
    owner_id = container["HostConfig"]["NetworkMode"][len(SHARED) :]
    return engine.inspect("container", owner_id) or container


def bindings(engine, owner, files):
    # type: (t.Any, dict[str, t.Any], t.Sequence[str]) -> list[Binding]
    """Return the published ports of a running container. files: those that define it."""
    bound = []
    for port, entries in (owner["NetworkSettings"].get("Ports") or {}).items():
        for entry in entries or ():
            if not entry.get("HostPort"):  # a routed network opens the port without a binding
                continue
            host_port = int(entry["HostPort"])
            if engine.name == "docker":
                is_chosen = _docker_chose(owner, port, host_port)
            else:
                is_chosen = _podman_chose(engine, owner, host_port, files)
            bound.append(Binding(port, entry.get("HostIp") or "0.0.0.0", host_port, is_chosen))
    return sorted(bound)


def _docker_chose(owner, port, host_port):
    # type: (dict[str, t.Any], str, int) -> bool
    requests = (owner["HostConfig"].get("PortBindings") or {}).get(port) or ()
    return str(host_port) not in [request.get("HostPort") for request in requests]


def _podman_chose(engine, owner, host_port, files):
    # type: (t.Any, dict[str, t.Any], int, t.Sequence[str]) -> bool
    """Return whether a host port is an ephemeral one that no command or file names, alone or in a range."""
    # Podman shows its own choice as if it had been requested, so its description does not tell.
    first, last = procfs.read_text("/proc/sys/net/ipv4/ip_local_port_range").split() or DEFAULT_EPHEMERAL_PORTS
    if not int(first) <= host_port <= int(last):
        return False
    texts = list(create_command(owner))
    texts += [procfs.read_text(path) for path in files]
    if owner.get("Pod"):
        texts.append(engine.attempt(["pod", "inspect", "--format={{.CreateCommand}}", owner["Pod"]]).out)
    for lowest, highest in re.findall(r"(\d+)(?:-(\d+))?", "\n".join(texts)):
        if int(lowest) <= host_port <= int(highest or lowest):
            return False
    return True
