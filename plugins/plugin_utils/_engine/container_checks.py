# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings about a container. found is the result of node_container."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._container.discovery import shared_state
from ...module_utils._container.reference import parse
from ...module_utils._errors import name_list, split_remedy
from ...module_utils._evidence import not_checked
from ...module_utils._runtime.layout import Layout, is_below
from .._node import container_clients
from .._node.checks import finding, some
from .._node.containers import image_required
from .._node.product import StartNeeds
from .._records import Facts, Finding


def without_package(node: Facts) -> list[Finding]:
    """Return the finding for a host that has its server only in a container."""
    if not node.get("containers") or node["package"]["installed"] or node["processes"] or node["resume"]:
        return []
    return [finding("image-required", "error", *split_remedy(image_required(" or ".join(node["containers"]))))]


def of_state(node: Facts, state_dir: str) -> list[Finding]:
    """The change of a package would replace a container's backup."""
    name = node.get("state", {}).get("container")
    return (
        [finding("container-ambiguous", "error", *split_remedy(shared_state(state_dir, {"name": name})))]
        if name
        else []
    )


def with_container_paths(findings: Sequence[Finding], found: Facts) -> list[Finding]:
    """Write the paths of the view as docker cp takes them."""
    names = found["selection"]["root"] + "/", found["selection"]["name"] + ":/"
    return [
        {**one, "message": one["message"].replace(*names), "remedy": one["remedy"].replace(*names)} for one in findings
    ]


def of_container(found: Facts, kept: StartNeeds, is_clustered: bool) -> list[Finding]:
    """kept: the host paths of what the server writes and reads."""
    obstacle = [finding("container-definition", "error", *split_remedy(found["obstacle"]))] if found["obstacle"] else []
    return [
        *_storage(found, kept),
        *obstacle,
        *_pending(found),
        *_dependents(found),
        *_identity(found, is_clustered),
        *_owners(found),
        *container_clients.findings(found),
    ]


def _storage(found: Facts, kept: StartNeeds) -> Iterator[Finding]:
    selection = found["selection"]
    layout, problems = Layout.of(selection), {}
    for path in map(layout.resolve, [*kept.get("write", ()), *kept.get("read", ())]):
        mount, is_written = layout.mount_of(path), path in map(layout.resolve, kept.get("write", ()))
        problem = mount["problem"] if mount else "the container's own file system, which ends with it"
        problem = problem or ("" if mount["is_writable"] else "a read-only mount")
        if problem and (is_written or "anonymous" in problem):
            problems[mount["target"] if mount else layout.server_path(path)] = problem
    copy = f"{selection['engine']} cp -a {selection['name']}:"
    for problem in dict.fromkeys(problems.values()):
        paths = [path for path in problems if problems[path] == problem]
        remedy = 'do not stop or remove the container yet. Follow "Moving data into a mount" in docs/containers.md'
        yield finding("container-storage", "error", f"The server keeps {name_list(paths)} in {problem}", remedy)
    if edited := [path for path in found["edited"] if not any(is_below(path, top) for top in problems)]:
        remedy = (
            f"copy each file out ({copy}{edited[0]} .), and recreate the container from the same image with it mounted. If the entry"
            " point writes them at each start, add container-edited to fleet_accept"
        )
        yield finding(
            "container-edited", "blocker", f"A new container would lose the changes to {some(edited)}", remedy
        )


def _pending(found: Facts) -> Iterator[Finding]:
    """Yield the findings about the container that the definition would create now."""
    if differences := found["pending"] + found["pending_others"]:
        message = f"The definition would now create another container, with differences in {', '.join(differences)}"
        remedy = f"make the definition match the container, or apply it with the image of {found['running']} and check the server"
        if variables := found["pending_variables"]:
            remedy = f"if a start script sets {', '.join(variables)}, give its values in fleet_container_variables. Otherwise {remedy}"
        if found["pending"]:
            yield finding("container-pending", "error", message, remedy)
        else:
            remedy += "; or add container-pending to fleet_accept"
            yield finding("container-pending", "blocker", message, remedy)
    if found["pending_defaults"]:
        message = f"A new container will differ in {name_list(found['pending_defaults'])}"
        remedy = "to keep these as they are, state them in the definition"
        yield finding("container-defaults", "warning", message, remedy)
    if found["not_compared"]:
        yield not_checked("whether a new container would be the same", found["not_compared"])


def _dependents(found: Facts) -> Iterator[Finding]:
    if found["dependents"]:
        message = (
            f"These containers share its network or are linked to it, and would lose it: {some(found['dependents'])}"
        )
        remedy = "connect them through a user-defined network; or add container-dependents to fleet_accept, and recreate them afterwards"
        yield finding("container-dependents", "blocker", message, remedy)
    networks, neighbors = found["moving_address"]["networks"], found["moving_address"]["neighbors"]
    message = f"A new container gets another IP address on the network {name_list(networks)}"
    if neighbors:
        message += f", and these containers would keep using the old one: {some(neighbors)}"
        remedy = "give it a fixed address; or add container-dependents to fleet_accept, and restart them in fleet_hook_always"
        yield finding("container-dependents", "blocker", message, remedy)
    elif networks:
        remedy = "afterwards, restart any client that knows it by its address, or looks its name up only once"
        yield finding("container-dependents", "warning", message, remedy)
    if ports := found["stranded_udp_ports"]:
        message = f"Podman would keep forwarding any steady sender on UDP port {name_list(ports)} to the old address"
        remedy = "give the container a fixed address; or add container-dependents to fleet_accept, and restart the senders after the change"
        yield finding("container-dependents", "blocker", message, remedy)


def _identity(found: Facts, is_clustered: bool) -> Iterator[Finding]:
    if found["changing"].get("name"):
        message = "The Erlang node name has the container's id, so a new container would not find its shards"
        yield finding(
            "container-identity", "error", message, "recreate the container with its present host name as --hostname"
        )
    if found["changing"].get("cookie") and is_clustered:
        message = "The Erlang cookie exists only in the container, so a new one could not join the cluster"
        remedy = "recreate the container with the content of /opt/couchdb/.erlang.cookie as COUCHDB_ERLANG_COOKIE"
        yield finding("container-identity", "error", message, remedy)


def _owners(found: Facts) -> Iterator[Finding]:
    if found["reference"] and parse(found["reference"]).is_moving:
        who = " or ".join(name for name, _source in found["selection"]["updaters"]) or "the next pull"
        message = (
            f"{found['reference']} is a moving tag, so {who} can change the version without a backup or verification"
        )
        yield finding(
            "image-moving", "warning", message, "name the full version, as an upgrade with this collection does"
        )
