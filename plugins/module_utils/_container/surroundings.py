# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What else depends on a container, or changes it: its network, other containers, and updaters."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .._host.command import run_command
from .._runtime import health, published
from .._runtime.engine import image_of, labels, name_of, pid_of, variables

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UPDATERS = (("watchtower", "Watchtower"), ("ouroboros", "Ouroboros"))
AUTO_UPDATE = "io.containers.autoupdate"
WATCHTOWER = "com.centurylinklabs.watchtower."


def network(container, others, port):
    # type: (Dict[str, Any], List[Dict[str, Any]], int) -> Dict[str, Any]
    """Return the published TCP ports, and the container's address if a port is not among them. A pod has both in another container."""
    mode = container["HostConfig"]["NetworkMode"]
    owner = next((one for one in others if mode in ("container:" + one["Id"], "container:" + name_of(one))), container)
    bindings = owner["NetworkSettings"].get("Ports") or owner["HostConfig"].get("PortBindings") or {}
    ports = {
        key[: -len("/tcp")]: int(found[0]["HostPort"] or 0)
        for key, found in bindings.items()
        if found and key.endswith("/tcp")
    }
    addresses = sorted(
        one["IPAddress"] for one in (owner["NetworkSettings"].get("Networks") or {}).values() if one.get("IPAddress")
    )
    return {"ports": ports, "address": "" if str(port) in ports else "".join(addresses[:1])}


def for_clients(container, described):
    # type: (Any, Dict[str, Any]) -> Dict[str, Any]
    """Return the engine's verdict on a container's health, and the published ports that a new container may not keep."""
    owner = published.network_owner(container.engine, described)
    # Another container keeps its ports. Only a unit's pod can end with its last container.
    is_recreated = owner is described or bool(described.get("Pod") and container.selection["unit"])
    moving = {}
    if is_recreated:
        bindings = published.bindings(container.engine, owner, container.selection["files"])
        moving = {binding.port: binding.host_port for binding in bindings if binding.is_chosen}
    return {"health": health.engine_status(described), "moving_ports": moving}


def dependents(container, others):
    # type: (Dict[str, Any], List[Dict[str, Any]]) -> List[str]
    """Return the running containers that are tied to this one's id, and would lose it."""
    own = ["container:" + container["Id"], "container:" + name_of(container)]

    def is_tied(other):
        # type: (Dict[str, Any]) -> bool
        config = other["HostConfig"]
        is_linked = any(link.startswith("/{0}:".format(name_of(container))) for link in config.get("Links") or ())
        return is_linked or config["NetworkMode"] in own or container["Id"] in (other.get("Dependencies") or ())

    return sorted(name_of(one) for one in others if pid_of(one) and is_tied(one))


def updaters(container, others):
    # type: (Dict[str, Any], List[Dict[str, Any]]) -> List[Tuple[str, str]]
    """Return the name and the source of each automatic updater."""
    own = labels(container)
    found = [("podman auto-update", "label " + AUTO_UPDATE)] if own.get(AUTO_UPDATE, "disabled") != "disabled" else []
    for other, name in (
        (one, name) for one in others for word, name in UPDATERS if pid_of(one) and word in image_of(one)
    ):
        switches = [key for key, value in variables(other).items() if value.lower() in ("true", "1")] + (
            other.get("Args") or []
        )
        is_opt_in, only_reports = (
            any(re.search(word, one.lower()) for one in switches) for word in ("label.enable", "monitor.only")
        )
        is_enabled = own.get(WATCHTOWER + "enable", str(not is_opt_in).lower()) == "true"
        if is_enabled and not only_reports and own.get(WATCHTOWER + "monitor-only") != "true":
            found.append((name, "container " + name_of(other)))
    return found


def starts_at_boot(engine, container, unit):
    # type: (str, Dict[str, Any], str) -> bool
    if unit:
        shown = run_command(["systemctl", "show", "--property=WantedBy,RequiredBy", unit]).out
        return bool(re.search(r"=\S", shown))
    policy = (container["HostConfig"].get("RestartPolicy") or {}).get("Name")
    is_applied = engine == "docker" or not run_command(["systemctl", "is-enabled", "podman-restart"]).rc
    return is_applied and policy in ("always", "unless-stopped")
