# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the container of a server, and refuses those that another system manages.

A container is a candidate if a server runs in it, or if it has the version variable of a product's image. A state
directory that belongs to a container selects that one: by its name, by its mounts if it was renamed, or as it was saved
if it is gone. Otherwise a candidate with a running server comes before a stopped one. Exactly one must remain, and its
state directory must not hold the state of another container or package of the same product.

Only root's Docker and Podman are queried. A server in any other container is seen only as a process.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._host.binding import Binding
from .._host.store import read_json
from .._packages.conffiles import staged
from .._product_names import product_of
from .._runtime import view
from .._runtime.container import namespace, pids_named
from .._runtime.engine import Engine, labels, name_of, pid_of, variables
from .._runtime.launcher import MARK
from .products import PRODUCTS

Orchestrator = collections.namedtuple("Orchestrator", ["label", "name", "how_to_update"])
"""label: one that marks its containers."""
KUBERNETES = Orchestrator("io.kubernetes.pod.name", "Kubernetes", "its chart or manifest")
ORCHESTRATORS = (
    Orchestrator("com.docker.swarm.service.name", "Docker Swarm", "docker service update --image"),
    KUBERNETES,
    Orchestrator("com.hashicorp.nomad.alloc_id", "Nomad", "its job"),
)

Discovery = collections.namedtuple("Discovery", ["engine", "container", "program", "others"])
"""container: its description. program: its server's. others: the descriptions of the engine's other containers."""
_Listed = collections.namedtuple("_Listed", ["engine", "container"])
_Candidate = collections.namedtuple("_Candidate", ["engine", "container", "program"])


def find(name, programs, state_dir):
    # type: (t.Optional[str], list[str], str) -> Discovery
    """Return the one container of a server of some programs, or raise FleetError. name: the container's, or None."""
    bindings = {program: Binding(state_dir, product_of(program)).read() for program in programs}
    listed = _list_containers(name, [bound["engine"] for bound in bindings.values() if bound])
    servers = _contained_servers(programs)
    program_by_namespace = {namespace(pid): program for pid, program in servers.items()}
    program_by_namespace.pop(None, None)  # that server has just exited
    candidates = _candidates(listed, name, programs, program_by_namespace)
    unbound = [candidate for candidate in candidates if not bindings[candidate.program]]
    serving = [candidate for candidate in unbound if _namespace_of(candidate.container) in program_by_namespace]
    bound_candidates = []
    for program, bound in sorted(bindings.items()):
        if bound:
            of_program = [candidate for candidate in candidates if candidate.program == program]
            bound_candidates += _bound_candidates(of_program, name, bound, state_dir)
    chosen = bound_candidates or serving or unbound

    # A server that runs where no engine of root's lists it may be the one that was meant.
    is_guess = not (name or bound_candidates or serving)
    if not chosen or is_guess:
        _refuse_unlisted_servers(list(servers), listed)
    _require_exactly_one(chosen, name, programs)
    engine, container, program = chosen[0]
    _refuse_managed(container)
    _refuse_state_of_package(state_dir, program)
    others = [other.container for other in listed if other.engine.name == engine.name]
    return Discovery(engine, container, program, [other for other in others if other is not container])


def _engines(name, bound_engines):
    # type: (t.Optional[str], list[str]) -> list[Engine]
    """Return the engines that are in use, or that the state directory names."""
    # A request would start an idle Docker, or create Podman's storage.
    docker_runs = any(_is_in_own_user_namespace(daemon["pid"]) for daemon in procfs.find("dockerd"))
    may_be_in_podman = bool(pids_named("conmon") or name) and os.path.isdir("/run/libpod")
    engines = []
    if docker_runs or "docker" in bound_engines:
        engines.append(Engine("docker"))
    if may_be_in_podman or "podman" in bound_engines:
        engines.append(Engine("podman"))
    return engines


def _is_in_own_user_namespace(pid):
    # type: (int) -> bool
    return namespace(pid, "user") == namespace("self", "user")


def _list_containers(name, bound_engines):
    # type: (t.Optional[str], list[str]) -> list[_Listed]
    """Return the containers of all engines in use, except our own temporary ones."""
    listed = []
    for engine in _engines(name, bound_engines):
        for container in engine.containers():
            if MARK not in labels(container):
                listed.append(_Listed(engine, container))
    return listed


def _namespace_of(container):
    # type: (dict[str, t.Any]) -> t.Optional[str]
    """Return a container's mount namespace, or None if it does not run."""
    return namespace(pid_of(container))


def _contained_servers(programs):
    # type: (list[str]) -> dict[int, str]
    """Return the program of each server that runs in any container, by its pid."""
    servers = {}
    for program in programs:
        for pid in pids_named(program):
            if _is_contained_server(pid, program):
                servers[pid] = program
    return servers


def _is_contained_server(pid, program):
    # type: (int, str) -> bool
    """Return whether a process of a program has a root directory of its own, and is one of our products."""
    root = view.root_of(pid)
    try:
        if os.path.samefile(root, "/"):
            return False
    except OSError:
        return False
    if program == "influxd":
        return True
    # Other products than CouchDB run on Erlang too.
    return os.path.isdir(root + PRODUCTS[program].configuration[0])


def _candidates(listed, name, programs, program_by_namespace):
    # type: (list[_Listed], t.Optional[str], list[str], dict[t.Optional[str], str]) -> list[_Candidate]
    """Return the containers that run a server or have a product's image; with a name, only those of that name."""
    candidates = []
    for engine, container in listed:
        program = program_by_namespace.get(_namespace_of(container)) or _program_of_image(container, programs)
        if program and name in (None, name_of(container)):
            candidates.append(_Candidate(engine, container, program))
    return candidates


def _program_of_image(container, programs):
    # type: (dict[str, t.Any], list[str]) -> str
    """Return the first of some programs whose version variable a container has, or ""."""
    for program in programs:
        if PRODUCTS[program].version_variable in variables(container):
            return program
    return ""


def _bound_candidates(candidates, name, bound, state_dir):
    # type: (list[_Candidate], t.Optional[str], dict[str, t.Any], str) -> list[_Candidate]
    """Return the candidates that the state directory belongs to. Raises FleetError if there are only others."""
    matches = [candidate for candidate in candidates if name_of(candidate.container) == bound["name"]]
    if not matches:  # a renamed container is known by its mounts
        matches = [candidate for candidate in candidates if _runs_on_mounts(candidate.container, bound["mounts"])]
    if matches:
        return matches

    saved = read_json(Binding(state_dir, product_of(bound["program"])).saved_path)
    if saved and name in (None, bound["name"]):  # with --rm or Quadlet, a stop removes the container
        stopped = dict(saved["container"], State={"Running": False})
        return [_Candidate(Engine(bound["engine"]), stopped, bound["program"])]
    if candidates:
        raise shared_state(state_dir, bound)
    return []


def _runs_on_mounts(container, mounts):
    # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> bool
    """Return whether a container runs, and has the source of each of some mounts that can hold data."""
    if not pid_of(container):
        return False
    needed = {mount["source"] for mount in mounts if mount["is_writable"] and not mount["problem"]}
    mounted = {os.path.realpath(mount["Source"]) for mount in container["Mounts"]}
    return needed.issubset(mounted)


def _require_exactly_one(chosen, name, programs):
    # type: (list[_Candidate], t.Optional[str], list[str]) -> None
    if not chosen:
        named = " named " + name if name else ""
        products = " or ".join(PRODUCTS[program].name for program in programs)
        remedy = "start it, or correct fleet_container. A server on the host needs a package as fleet_package"
        if name:
            remedy += ". If the name is meant for another server, pass -e fleet_container=''"
        raise FleetError("No container{0} runs {1}".format(named, products), remedy=remedy, reason="container-none")
    if len(chosen) > 1:
        names = sorted(name_of(candidate.container) for candidate in chosen)
        problem = "Several containers have a server: " + ", ".join(names)
        remedy = "set fleet_container, and give each its own fleet_state_dir"
        raise FleetError(problem, remedy=remedy, reason="container-ambiguous")


def _refuse_state_of_package(state_dir, program):
    # type: (str, str) -> None
    """Raise FleetError if a package of the same product is staged. One change would replace the other's backup."""
    for package in staged(os.path.join(state_dir, "stage")):
        if package["source"] != "image" and package["name"].startswith(PRODUCTS[program].name):
            raise shared_state(state_dir, {})


def shared_state(state_dir, bound):
    # type: (str, dict[str, t.Any]) -> FleetError
    """Return the error for a state directory of another server. bound: its container's selection; {} for a package."""
    owner = "the container " + bound["name"] if bound else "a server from a package"
    problem = "{0} holds the state of {1}".format(state_dir, owner)
    return FleetError(problem, remedy="give each server its own fleet_state_dir", reason="container-ambiguous")


def _unsupported(where, how_to_update):
    # type: (str, str) -> FleetError
    remedy = (
        "back up the data, and change the image through {0};"
        " or move the server to a plain Docker or Podman container of root"
    )
    return FleetError("The server runs " + where, remedy=remedy.format(how_to_update), reason="container-unsupported")


def _refuse_unlisted_servers(pids, listed):
    # type: (list[int], list[_Listed]) -> None
    """Raise FleetError if a server outside the listed containers runs under Kubernetes or as another user."""
    listed_namespaces = [_namespace_of(entry.container) for entry in listed]
    for pid in pids:
        if namespace(pid) not in listed_namespaces:
            _refuse_foreign(pid)


def _refuse_managed(container):
    # type: (dict[str, t.Any]) -> None
    """Raise FleetError if an orchestrator manages a container, or its user ids are not the host's."""
    for orchestrator in ORCHESTRATORS:
        if orchestrator.label in labels(container):
            raise _unsupported("under " + orchestrator.name, orchestrator.how_to_update)
    _refuse_foreign(pid_of(container))


def _refuse_foreign(pid):
    # type: (int) -> None
    """Raise FleetError if a process runs under Kubernetes, or in another user namespace. One that is gone passes."""
    if "kubepods" in "".join(procfs.units(pid)):
        raise _unsupported("under Kubernetes", KUBERNETES.how_to_update)
    if namespace(pid, "user") not in (None, namespace("self", "user")):
        where = "in a rootless container, or with remapped user ids (process {0})".format(pid)
        raise _unsupported(where, "its own engine")
