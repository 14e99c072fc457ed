# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the container of a server, and refuses those that another system manages."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError
from .._host import procfs
from .._host.store import read_json
from .._packages.conffiles import staged
from .._runtime.container import SAVED, named, namespace
from .._runtime.engine import Engine, labels, name_of, pid_of, variables
from .._runtime.launcher import MARK
from .products import PRODUCTS

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BINDING = "container.json"
"""In the state directory: the selection of the container whose changes it records."""
ORCHESTRATORS = (
    ("com.docker.swarm.service.name", "Docker Swarm", "docker service update --image"),
    ("io.kubernetes.pod.name", "Kubernetes", "its chart or manifest"),
    ("com.hashicorp.nomad.alloc_id", "Nomad", "its job"),
)


def find(name, programs, state_dir):
    # type: (Optional[str], List[str], str) -> Tuple[Engine, Dict[str, Any], str, List[Dict[str, Any]]]
    """Return the engine, the container, its server's program, and the engine's other containers."""
    bound = read_json(os.path.join(state_dir, BINDING))
    if bound and bound["program"] not in programs:
        raise shared_state(state_dir, bound)
    listed = [
        (engine, one) for engine in _engines(name, bound) for one in engine.containers() if MARK not in labels(one)
    ]
    servers = {pid: program for program in programs for pid in named(program) if _is_contained_server(pid, program)}
    running = {namespace(pid): program for pid, program in servers.items()}
    running.pop(None, None)  # it has just exited
    found = [(engine, one, running.get(namespace(pid_of(one))) or _program_of(one, programs)) for engine, one in listed]
    found = [one for one in found if one[2] and name in (None, name_of(one[1]))]
    serving = [one for one in found if namespace(pid_of(one[1])) in running]
    chosen = _bound_one(found, name, bound, state_dir) if bound else serving or found
    if not chosen or not (name or bound or serving):
        _refuse_foreign(
            [pid for pid in servers if namespace(pid) not in [namespace(pid_of(one)) for _engine, one in listed]]
        )
    if not chosen:
        problem = "No container{0} runs {1}".format(
            " named " + name if name else "", " or ".join(PRODUCTS[one].name for one in programs)
        )
        remedy = "start it, or correct fleet_container. A server on the host needs a package as fleet_package"
        raise FleetError(problem, remedy=remedy, reason="container-none")
    if len(chosen) > 1:
        problem = "Several containers have a server: " + ", ".join(sorted(name_of(one[1]) for one in chosen))
        raise FleetError(
            problem, remedy="set fleet_container, and give each its own fleet_state_dir", reason="container-ambiguous"
        )
    engine, container, program = chosen[0]
    _refuse_managed(container)
    if any(
        one["source"] != "image" and one["name"].startswith(PRODUCTS[program].name)
        for one in staged(os.path.join(state_dir, "stage"))
    ):
        raise shared_state(state_dir, {})
    return (
        engine,
        container,
        program,
        [one for owner, one in listed if owner.name == engine.name and one is not container],
    )


def _engines(name, bound):
    # type: (Optional[str], Dict[str, Any]) -> List[Engine]
    """A request would start an idle Docker, or create Podman's storage."""
    is_used = {
        "docker": any(namespace(one["pid"], "user") == namespace("self", "user") for one in procfs.find("dockerd")),
        "podman": bool(named("conmon") or name) and os.path.isdir("/run/libpod"),
    }
    return [Engine(one) for one in sorted(is_used) if is_used[one] or bound.get("engine") == one]


def _is_contained_server(pid, program):
    # type: (int, str) -> bool
    """Other products run on Erlang too."""
    root = "/proc/{0}/root".format(pid)
    try:
        return not os.path.samefile(root, "/") and (
            program == "influxd" or os.path.isdir(root + PRODUCTS[program].configuration[0])
        )
    except OSError:
        return False


def _program_of(container, programs):
    # type: (Dict[str, Any], List[str]) -> str
    return next((one for one in programs if PRODUCTS[one].variable in variables(container)), "")


def _bound_one(found, name, bound, state_dir):
    # type: (List[Any], Optional[str], Dict[str, Any], str) -> List[Any]
    """A renamed container is known by its mounts."""
    sources = {one["source"] for one in bound["mounts"] if one["is_writable"] and not one["problem"]}
    same = [one for one in found if name_of(one[1]) == bound["name"]] or [
        one
        for one in found
        if pid_of(one[1]) and sources <= {os.path.realpath(mount["Source"]) for mount in one[1]["Mounts"]}
    ]
    saved = read_json(os.path.join(state_dir, SAVED))
    if not same and saved and name in (None, bound["name"]):
        return [(Engine(bound["engine"]), dict(saved["container"], State={"Running": False}), bound["program"])]
    if found and not same:
        raise shared_state(state_dir, bound)
    return same


def shared_state(state_dir, bound):
    # type: (str, Dict[str, Any]) -> FleetError
    problem = "{0} holds the state of {1}".format(
        state_dir, "the container " + bound["name"] if bound else "a server from a package"
    )
    return FleetError(problem, remedy="give each server its own fleet_state_dir", reason="container-ambiguous")


def _unsupported(what, how):
    # type: (str, str) -> FleetError
    remedy = "back up the data, and change the image through {0}; or move the server to a plain Docker or Podman container of root"
    return FleetError("The server runs " + what, remedy=remedy.format(how), reason="container-unsupported")


def _refuse_foreign(pids):
    # type: (List[int]) -> None
    for pid in pids:
        if "kubepods" in "".join(procfs.units(pid)):
            raise _unsupported("under Kubernetes", ORCHESTRATORS[1][2])
        if namespace(pid, "user") not in (None, namespace("self", "user")):
            raise _unsupported(
                "in a rootless container, or with remapped user ids (process {0})".format(pid), "its own engine"
            )


def _refuse_managed(container):
    # type: (Dict[str, Any]) -> None
    for label, system, how in ORCHESTRATORS:
        if label in labels(container):
            raise _unsupported("under " + system, how)
    _refuse_foreign([pid_of(container)])
