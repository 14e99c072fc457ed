# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names the containers in which a program runs."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from . import procfs

CONTAINER_CGROUP = r"(docker|libpod)[-/](?:payload-)?([0-9a-f]{64})"
"""The groups are the engine and the container's id."""
SHORT_ID_LENGTH = 12
ERLANG = "beam.smp"


def names(program, run, proc="/proc"):
    # type: (str, t.Callable[[list[str]], t.Any], str) -> list[str]
    """Return the sorted names of the containers that have a process of the program."""
    processes = procfs.find(program, proc, contained=True)
    servers = [process for process in processes if program != ERLANG or _is_couchdb(process["args"])]
    return sorted({_container_name(process["pid"], run, proc) for process in servers})


def _is_couchdb(args):
    # type: (list[str]) -> bool
    """Return whether an Erlang process is CouchDB's, whose paths are among its arguments. It may be RabbitMQ's."""
    return any("couch" in argument for argument in args)


def _container_name(pid, run, proc):
    # type: (int, t.Callable[[list[str]], t.Any], str) -> str
    """Return the name of a process's container, else its short id, else "of process PID"."""
    unknown = "of process {0}".format(pid)
    containers = re.findall(CONTAINER_CGROUP, "/".join(procfs.units(pid, proc)))
    if not containers:
        return unknown
    engine, container_id = containers[-1]
    if container_id in procfs.read_text(proc + "/self/cgroup"):  # the container in which this node itself runs
        return unknown
    # Only the engine that runs the container is queried, because a request would start an idle one.
    client = "docker" if engine == "docker" else "podman"
    result = run(["timeout", "10", client, "inspect", "--format", "{{.Name}}", container_id])
    name = result.out.strip().lstrip("/") if result.rc == 0 else ""
    return name or container_id[:SHORT_ID_LENGTH]
