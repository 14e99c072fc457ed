# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds a swap's request and its access to the node from the module's parameters."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os
import re
import time

from .._errors import FleetError
from .._host import procfs, service_info
from .._host.command import PATH, run_command
from .._host.job import Log, finish, launch, monotonic
from .._host.service import Systemd, manager
from .._http.ready import Probe
from .._packages import lock
from .._packages.archive.manager import ArchiveManager
from .._packages.deb.manager import Dpkg
from .._packages.layout import LinkGuard
from .._packages.rpm.manager import Rpm
from .request import Node, Request, file_from, package_from
from .sleep import without_sleep

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SAFE_ID = re.compile(r"^[A-Za-z0-9][A-Za-z0-9._+-]*\Z")
INSTALL_LIMIT = 7200.0
"""Seconds. Package scripts chown the whole data directory, which can take long."""


def request_from(parameters):
    # type: (Dict[str, Any]) -> Request
    if not SAFE_ID.match(parameters["id"]):
        raise FleetError(
            "the id is {0!r}".format(parameters["id"]), "letters, digits and . _ + -, because it names a directory"
        )
    return Request(
        parameters["id"],
        parameters["state"],
        parameters["run"],
        package_from(parameters["package"]),
        package_from(parameters["rollback_package"]),
        [file_from(value) for value in parameters["files"]],
        parameters["keep"],
        parameters["rollback"],
        parameters["stop_first"],
        parameters["serving"],
        parameters["put_back"],
        parameters["folders"],
        parameters["keep_unit"],
        parameters["left_by_new"],
        [package_from(value) for value in parameters["displaced"]],
        parameters["preserve"],
        [file_from(value) for value in parameters["rollback_files"]],
        parameters["roll_forward"],
    )


def probes_from(ready, rollback_ready):
    # type: (Dict[str, Any], Optional[Dict[str, Any]]) -> Tuple[Probe, Probe]
    """Return the probes of the new and the old version. By default the old one accepts any version at the same URL."""
    return Probe(**ready), Probe(**(rollback_ready or dict(ready, version="")))


def node_from(parameters, log, parts=None):
    # type: (Dict[str, Any], Log, Any) -> Node
    """parts: the service, the package manager and the processes, if they are not the host's."""
    probe, old_probe = probes_from(parameters["ready"], parameters["rollback_ready"])
    service, packages, processes = parts or _host_parts(parameters, log)
    binary = parameters.get("binary")
    # The tools of an archive install are beside the server.
    run = functools.partial(
        run_command, environ={"PATH": PATH + ":" + os.path.dirname(os.path.realpath(binary))} if binary else None
    )
    log_file = parameters.get("log_file") or ""
    service_log = Log(log_file if os.path.isfile(log_file) else "")  # reading a pipe could block
    return Node(
        service, packages, processes, probe, old_probe, log, service_log, run, finish, time.time, monotonic, time.sleep
    )


def _host_parts(parameters, log):
    # type: (Dict[str, Any], Log) -> Tuple[Any, Any, Any]
    def start(argv):
        # type: (List[str]) -> Any
        return launch(argv, log.path)

    service = manager(parameters["service"], start, finish)
    binary = parameters.get("binary")
    install = installer(log, service)
    if parameters.get("skip_sleep") and isinstance(service, Systemd):  # an init script does start the service
        install = functools.partial(_install_without_sleep, install, parameters["state_dir"])
    packages = _archive_manager(parameters) if binary else _system_manager(parameters, install)
    return service, packages, procfs


def _install_without_sleep(install, state_dir, argv):
    # type: (Callable[[List[str]], Any], str, List[str]) -> Any
    with without_sleep(state_dir) as prefix:
        return install(prefix + argv)


def _system_manager(parameters, install):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> Any
    packages = package_manager(parameters)(install, time.sleep)
    packages.lock = lock.of_rpm(run_command) if packages.program == "rpm" else lock.of_dpkg()
    packages.links = LinkGuard(packages, os.path.join(parameters["state_dir"], "links.json"))
    return packages


def _archive_manager(parameters):
    # type: (Dict[str, Any]) -> ArchiveManager
    processes = procfs.find(os.path.basename(parameters["binary"]))
    service = service_info.service(parameters["service"], service_info.init_system(run_command), processes, run_command)
    return ArchiveManager(parameters["binary"], parameters["state_dir"], service=service)


def package_manager(parameters, run=run_command):
    # type: (Dict[str, Any], Callable[[List[str]], Any]) -> Any
    """Return the manager class for the given packages, or the node's own if none is given."""
    given = [one["path"] for one in (parameters["package"], parameters["rollback_package"]) if one]
    is_rpm = given[0].endswith(".rpm") if given else run(["dpkg", "--version"]).rc == 127
    return Rpm if is_rpm else Dpkg


def installer(log, service):
    # type: (Log, Any) -> Callable[[List[str]], Tuple[Optional[int], str]]
    """Return a function that runs a package manager and returns its exit code and logged output."""

    def install(argv):
        # type: (List[str]) -> Tuple[Optional[int], str]
        position = log.position()
        code = service.run_unblocked(argv, INSTALL_LIMIT)
        return code, log.text(position)

    return install
