# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What else depends on a container, or changes it: its network, other containers, and updaters."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from .._host.command import run_command
from .._runtime import health, published
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import image_of, labels, name_of, networks_of, pid_of, variables

UPDATERS = (("watchtower", "Watchtower"), ("ouroboros", "Ouroboros"))
"""A word in an updater's image, and its name."""
AUTO_UPDATE = "io.containers.autoupdate"
WATCHTOWER = "com.centurylinklabs.watchtower."


def network(container, others, port):
    # type: (dict[str, t.Any], list[dict[str, t.Any]], int) -> dict[str, t.Any]
    """Return the published TCP ports, and the container's address if a port is not among them; otherwise "".

    Of several addresses, the first in alphabetical order counts. A pod has ports and addresses in another container.
    """
    owner = _network_owner(container, others)
    ports = _published_tcp_ports(owner)
    addresses = [endpoint["IPAddress"] for endpoint in networks_of(owner).values() if endpoint.get("IPAddress")]
    if str(port) in ports or not addresses:
        return {"ports": ports, "address": ""}
    return {"ports": ports, "address": min(addresses)}


def _network_owner(container, others):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> dict[str, t.Any]
    """Return the one of the others whose network a container uses, or else the container itself."""
    for other in others:
        if _uses_network_of(container, other):
            return other
    return container


def _uses_network_of(container, owner):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    return container["HostConfig"]["NetworkMode"] in ("container:" + owner["Id"], "container:" + name_of(owner))


def _published_tcp_ports(container):
    # type: (dict[str, t.Any]) -> dict[str, int]
    """Return the first host port for each of a container's TCP ports; 0 if the engine has yet to choose it."""
    bindings_by_port = container["NetworkSettings"].get("Ports")
    if not bindings_by_port:
        bindings_by_port = container["HostConfig"].get("PortBindings") or {}
    ports = {}
    for port, bindings in bindings_by_port.items():
        if bindings and port.endswith("/tcp"):
            ports[port[: -len("/tcp")]] = int(bindings[0]["HostPort"] or 0)
    return ports


def for_clients(container, described):
    # type: (Container, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the engine's verdict on a container's health, and the published ports that a new one may not keep."""
    owner = published.network_owner(container.engine, described)
    # Another container keeps its ports. Only a unit's pod can end with its last container.
    is_recreated = owner is described or bool(described.get("Pod") and container.selection["unit"])
    moving = {}
    if is_recreated:
        bindings = published.bindings(container.engine, owner, container.selection["files"])
        moving = {binding.port: binding.host_port for binding in bindings if binding.is_chosen}
    return {"health": health.engine_status(described), "moving_ports": moving}


def dependents(container, others):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> list[str]
    """Return the running containers that are tied to this one's id, and would lose it."""
    return sorted(name_of(other) for other in others if pid_of(other) and _is_tied_to(other, container))


def _is_tied_to(other, container):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether another container has a link to a container, uses its network, or has it as a dependency."""
    link_prefix = "/{0}:".format(name_of(container))
    is_linked = any(link.startswith(link_prefix) for link in other["HostConfig"].get("Links") or ())
    dependencies = other.get("Dependencies") or ()
    return is_linked or _uses_network_of(other, container) or container["Id"] in dependencies


def updaters(container, others):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> list[tuple[str, str]]
    """Return the name and the source of each automatic updater that would change a container's image."""
    active = []
    if labels(container).get(AUTO_UPDATE, "disabled") != "disabled":
        active.append(("podman auto-update", "label " + AUTO_UPDATE))
    for other in others:
        if not pid_of(other):
            continue
        for word, name in UPDATERS:
            if word in image_of(other) and _would_update(other, container):
                active.append((name, "container " + name_of(other)))
    return active


def _would_update(updater, container):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether an updater would change a container. Watchtower's switches and labels apply to every updater."""
    own_labels = labels(container)
    if _has_switch(updater, "monitor.only") or own_labels.get(WATCHTOWER + "monitor-only") == "true":
        return False
    if WATCHTOWER + "enable" in own_labels:
        return own_labels[WATCHTOWER + "enable"] == "true"
    return not _has_switch(updater, "label.enable")  # with it, only containers with that label are updated


def _has_switch(updater, pattern):
    # type: (dict[str, t.Any], str) -> bool
    """Return whether an argument or a variable that is true matches a pattern, in which a dot stands for - or _."""
    switches = [name for name, value in variables(updater).items() if value.lower() in ("true", "1")]
    switches += updater.get("Args") or []
    return any(re.search(pattern, switch.lower()) for switch in switches)


def starts_at_boot(engine_name, container, unit):
    # type: (str, dict[str, t.Any], str) -> bool
    """Return whether a container's unit or, if it has none, its restart policy starts it at boot."""
    if unit:
        shown = run_command(["systemctl", "show", "--property=WantedBy,RequiredBy", unit]).out
        return bool(re.search(r"=\S", shown))
    # At boot, Podman applies restart policies only through a service.
    if engine_name != "docker" and run_command(["systemctl", "is-enabled", "podman-restart"]).rc:
        return False
    policy = container["HostConfig"].get("RestartPolicy") or {}
    return policy.get("Name") in ("always", "unless-stopped")
