# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings about a container.

An upgrade replaces the container with a new one, so these checks ask what that would lose or change. Data outside a
lasting, writable mount is an error, as is a CouchDB node whose identity would change. Edited files and dependent
containers are blockers. A definition that no longer matches the container is one or the other, by the setting that
differs. These are the severities for a run that changes the node; steps/container.py adapts them to other runs.
Nothing here calls a module, and only the paths that the product names are checked as its data.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from ...module_utils._container.discovery import shared_state
from ...module_utils._container.reference import parse
from ...module_utils._errors import error_in, name_list
from ...module_utils._evidence import not_checked
from ...module_utils._runtime.layout import Layout, is_below
from .._node import container_clients
from .._node.checks import finding, some
from .._node.containers import image_required
from .._node.product import StartNeeds
from .._records import Facts, Finding
from .._records.container import Container

_OF_A_NEW_CONTAINER = ("container-edited", "container-identity", "container-defaults")


def without_package(node: Facts) -> list[Finding]:
    """Return the finding for a host that has its server only in a container."""
    if not node.get("containers"):
        return []
    if node["package"]["installed"] or node["processes"] or node["resume"]:
        return []
    error = image_required(" or ".join(node["containers"]))
    return [finding("image-required", "error", error.description, error.remedy)]


def of_state(node: Facts, state_dir: str) -> list[Finding]:
    """Return an error if the state directory belongs to a container, whose backup a package's change would replace."""
    name = node.get("state", {}).get("container")
    if not name:
        return []
    error = shared_state(state_dir, {"name": name})
    return [finding("container-ambiguous", "error", error.description, error.remedy)]


def with_container_paths(findings: Sequence[Finding], container: Container) -> list[Finding]:
    """Return the findings with NAME:/PATH, as docker cp takes it, in place of the host's copy of a container's file."""
    on_host = container["selection"]["root"] + "/"
    in_container = container["selection"]["name"] + ":/"
    rewritten: list[Finding] = []
    for original in findings:
        message = original["message"].replace(on_host, in_container)
        remedy = original["remedy"].replace(on_host, in_container)
        rewritten.append({**original, "message": message, "remedy": remedy})
    return rewritten


def of_container(container: Container, kept: StartNeeds, is_clustered: bool) -> list[Finding]:
    """Return all findings about replacing a container. kept has the host paths of what the server writes and reads."""
    storage_problems = _storage_problems(Layout.of(dict(container["selection"])), kept)
    return [
        *_check_storage(storage_problems),
        *_check_edited_files(container, storage_problems),
        *_check_definition(container),
        *_check_pending_changes(container),
        *_check_dependents(container),
        *_check_erlang_identity(container, is_clustered),
        *_check_moving_tag(container),
        *container_clients.findings(container),
    ]


def for_restart(container: Container, findings: Sequence[Finding]) -> list[Finding]:
    """Adapt the result of of_container() to a restart, which keeps the image, and the container if it can."""
    adapted = list(findings)
    if container["is_kept"]:
        adapted = [entry for entry in findings if entry["id"] not in _OF_A_NEW_CONTAINER]
    if container["changes_image"]:
        message = f"The next start may run another image than now, because the definition has {container['reference']}"
        remedy = "name the running image by its digest or full version, or change it with an upgrade"
        adapted.append(finding("container-pending", "error", message, remedy))
    return adapted


def _storage_problems(layout: Layout, kept: StartNeeds) -> dict[str, str]:
    """Return the places that cannot keep the server's files: what each is, by its path in the container."""
    written_paths = [layout.resolve(path) for path in kept.get("write", ())]
    read_paths = [layout.resolve(path) for path in kept.get("read", ())]
    problems = {}
    for path in written_paths + read_paths:
        mount = layout.mount_of(path)
        problem = _mount_problem(mount)
        if not problem:
            continue
        # For a file that is only read, only an anonymous volume counts.
        if path in written_paths or mount.get("is_anonymous"):
            place = mount["target"] if mount else layout.server_path(path)
            problems[place] = problem
    return problems


def _mount_problem(mount: Facts) -> str:
    """Describe a place that cannot keep written data, or return "". mount is empty for a path outside all mounts."""
    if not mount:
        return "the container's own file system, which ends with it"
    if mount["problem"]:
        return mount["problem"]
    if not mount["is_writable"]:
        return "a read-only mount"
    return ""


def _check_storage(storage_problems: Mapping[str, str]) -> Iterator[Finding]:
    paths_by_problem: dict[str, list[str]] = {}
    for path, problem in storage_problems.items():
        paths_by_problem.setdefault(problem, []).append(path)
    remedy = 'do not stop or remove the container yet. Follow "Moving data into a mount" in docs/containers.md'
    for problem, paths in paths_by_problem.items():
        yield finding("container-storage", "error", f"The server keeps {name_list(paths)} in {problem}", remedy)


def _check_edited_files(container: Container, reported_paths: Collection[str]) -> Iterator[Finding]:
    """Yield a blocker for the files that were edited in the container, except those below a path already reported."""
    edited = []
    for path in container["edited"]:
        if not any(is_below(path, directory) for directory in reported_paths):
            edited.append(path)
    if not edited:
        return
    selection = container["selection"]
    command = f"{selection['engine']} cp -a {selection['name']}:{edited[0]} ."
    remedy = (
        f"copy each file out ({command}), and recreate the container from the same image with it mounted. If the entry"
        " point writes them at each start, add container-edited to fleet_accept"
    )
    yield finding(
        "container-edited",
        "blocker",
        f"A new container would lose the changes to {some(edited)}",
        remedy,
        subjects=edited,
    )


def _check_definition(container: Container) -> Iterator[Finding]:
    if container["obstacle"]:
        error = error_in(container, key="obstacle")
        yield finding("container-definition", "error", error.description, error.remedy)


def _check_pending_changes(container: Container) -> Iterator[Finding]:
    """Yield the findings about the container that the definition would create now."""
    vital_differences = container["pending"]
    if differences := vital_differences + container["pending_others"]:
        message = f"The definition would now create another container, with differences in {', '.join(differences)}"
        remedy = (
            "make the definition match the container,"
            f" or apply it with the image of {container['running']} and check the server"
        )
        if variables := container["pending_variables"]:
            remedy = (
                f"if a start script sets {', '.join(variables)}, give its values in fleet_container_variables."
                f" Otherwise {remedy}"
            )
        if vital_differences:
            yield finding("container-pending", "error", message, remedy)
        else:
            remedy += "; or add container-pending to fleet_accept"
            yield finding("container-pending", "blocker", message, remedy, subjects=differences)
    if container["pending_defaults"]:
        message = f"A new container will differ in {name_list(container['pending_defaults'])}"
        remedy = "to keep these as they are, state them in the definition"
        yield finding("container-defaults", "warning", message, remedy)
    if container["not_compared"]:
        yield not_checked("whether a new container would be the same", container["not_compared"])


def _check_dependents(container: Container) -> Iterator[Finding]:
    """Yield the findings about containers and clients that would not reach a new container."""
    if dependents := container["dependents"]:
        message = f"These containers share its network or are linked to it, and would lose it: {some(dependents)}"
        remedy = (
            "connect them through a user-defined network;"
            " or add container-dependents to fleet_accept, and recreate them afterwards"
        )
        yield finding("container-dependents", "blocker", message, remedy, subjects=dependents, kind="linked")

    networks = container["moving_address"]["networks"]
    neighbors = container["moving_address"]["neighbors"]
    message = f"A new container gets another IP address on the network {name_list(networks)}"
    if neighbors:
        message += f", and these containers would keep using the old one: {some(neighbors)}"
        remedy = (
            "give it a fixed address;"
            " or add container-dependents to fleet_accept, and restart or reconfigure them in fleet_hook_always"
        )
        yield finding(
            "container-dependents", "blocker", message, remedy, subjects=[*networks, *neighbors], kind="address"
        )
    elif networks:
        remedy = "afterwards, restart any client that knows it by its address, or looks its name up only once"
        yield finding("container-dependents", "warning", message, remedy)

    if ports := container["stranded_udp_ports"]:
        message = f"Podman would keep forwarding any steady sender on UDP port {name_list(ports)} to the old address"
        remedy = (
            "give the container a fixed address;"
            " or add container-dependents to fleet_accept, and restart the senders after the change"
        )
        yield finding("container-dependents", "blocker", message, remedy, subjects=ports, kind="udp")


def _check_erlang_identity(container: Container, is_clustered: bool) -> Iterator[Finding]:
    if container["changing"].get("name"):
        message = "The Erlang node name has the container's id, so a new container would not find its shards"
        remedy = "recreate the container with its present host name as --hostname"
        yield finding("container-identity", "error", message, remedy)
    if container["changing"].get("cookie") and is_clustered:
        message = "The Erlang cookie exists only in the container, so a new one could not join the cluster"
        remedy = "recreate the container with the content of /opt/couchdb/.erlang.cookie as COUCHDB_ERLANG_COOKIE"
        yield finding("container-identity", "error", message, remedy)


def _check_moving_tag(container: Container) -> Iterator[Finding]:
    reference = container["reference"]
    if not reference or not parse(reference).is_moving:
        return
    updaters = [name for name, _source in container["selection"]["updaters"]]
    updater = " or ".join(updaters) or "the next pull"
    message = f"{reference} is a moving tag, so {updater} can change the version without a backup or verification"
    yield finding("image-moving", "warning", message, "name the full version, as an upgrade with this collection does")
