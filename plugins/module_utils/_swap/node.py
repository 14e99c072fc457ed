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

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs, service_info
from .._host.command import PATH, run_command
from .._host.job import Log, finish, launch, monotonic
from .._host.service import Systemd, manager
from .._http.ready import Probe
from .._packages import lock
from .._packages.archive.manager import ArchiveManager
from .._packages.deb.manager import Dpkg
from .._packages.installed import COMMAND_NOT_FOUND
from .._packages.layout import LinkGuard
from .._packages.rpm.manager import Rpm
from .request import Node, Request, file_from, package_from
from .sleep import without_sleep

SAFE_ID = re.compile(r"^[A-Za-z0-9][A-Za-z0-9._+-]*\Z")
INSTALL_LIMIT = 7200.0
"""Seconds. Package scripts chown the whole data directory, which can take long."""


def request_from(parameters):
    # type: (dict[str, t.Any]) -> Request
    """Return the request. Raises FleetError for an invalid id, or a file's invalid owner or mode."""
    if not SAFE_ID.match(parameters["id"]):
        raise FleetError(
            "the id is {0!r}".format(parameters["id"]), "letters, digits and . _ + -, because it names a directory"
        )
    return Request(
        id=parameters["id"],
        state=parameters["state"],
        run=parameters["run"],
        package=package_from(parameters["package"]),
        rollback_package=package_from(parameters["rollback_package"]),
        files=[file_from(option) for option in parameters["files"]],
        keep=parameters["keep"],
        rollback=parameters["rollback"],
        stop_first=parameters["stop_first"],
        serving=parameters["serving"],
        put_back=parameters["put_back"],
        directories=parameters["folders"],
        keep_unit=parameters["keep_unit"],
        left_by_new=parameters["left_by_new"],
        displaced=[package_from(option) for option in parameters["displaced"]],
        preserve=parameters["preserve"],
        rollback_files=[file_from(option) for option in parameters["rollback_files"]],
        roll_forward=parameters["roll_forward"],
    )


def probes_from(ready, rollback_ready):
    # type: (dict[str, t.Any], t.Optional[dict[str, t.Any]]) -> tuple[Probe, Probe]
    """Return the probes of the new and the old version. By default the old one accepts any version at the same URL."""
    if not rollback_ready:
        rollback_ready = dict(ready, version="")
    return Probe(**ready), Probe(**rollback_ready)


def node_from(parameters, log, parts=None):
    # type: (dict[str, t.Any], Log, t.Optional[tuple[t.Any, t.Any, t.Any]]) -> Node
    """Return the access to the node. parts: the service, package manager and processes, if they are not the host's."""
    probe, old_probe = probes_from(parameters["ready"], parameters["rollback_ready"])
    service, packages, processes = parts or _host_parts(parameters, log)

    environ = None
    if parameters.get("binary"):  # the tools of an archive install are beside the server
        environ = {"PATH": PATH + ":" + os.path.dirname(os.path.realpath(parameters["binary"]))}
    log_file = parameters.get("log_file") or ""
    if not os.path.isfile(log_file):  # reading a pipe could block
        log_file = ""
    return Node(
        service=service,
        packages=packages,
        processes=processes,
        probe=probe,
        old_probe=old_probe,
        log=log,
        service_log=Log(log_file),
        run_command=functools.partial(run_command, environ=environ),
        finish=finish,
        now=time.time,
        clock=monotonic,
        sleep=time.sleep,
    )


def _host_parts(parameters, log):
    # type: (dict[str, t.Any], Log) -> tuple[t.Any, t.Any, t.Any]
    """Return the host's own service, package manager and processes."""

    def launch_logged(argv):
        # type: (list[str]) -> t.Any
        return launch(argv, log.path)

    service = manager(parameters["service"], launch_logged, finish)
    if parameters.get("binary"):
        return service, _archive_manager(parameters), procfs

    install = functools.partial(_run_installer, service, log)  # type: t.Callable[[list[str]], t.Any]
    if parameters.get("skip_sleep") and isinstance(service, Systemd):  # an init script does start the service
        install = functools.partial(_install_without_sleep, install, parameters["state_dir"])
    return service, _system_manager(parameters, install), procfs


def _run_installer(service, log, argv):
    # type: (t.Any, Log, list[str]) -> tuple[t.Optional[int], str]
    """Run a package manager, and return its exit code (None after a timeout) and its logged output."""
    position = log.position()
    exit_code = service.run_unblocked(argv, INSTALL_LIMIT)
    return exit_code, log.text(position)


def _install_without_sleep(install, state_dir, argv):
    # type: (t.Callable[[list[str]], t.Any], str, list[str]) -> t.Any
    with without_sleep(state_dir) as prefix:
        return install(prefix + argv)


def _system_manager(parameters, install):
    # type: (dict[str, t.Any], t.Callable[[list[str]], t.Any]) -> t.Union[Dpkg, Rpm]
    """Return dpkg or rpm, with its lock and the guard of the operator's links."""
    if _uses_rpm(parameters):
        packages = Rpm(install, time.sleep)  # type: t.Union[Dpkg, Rpm]
        packages.lock = lock.of_rpm(run_command)
    else:
        packages = Dpkg(install, time.sleep)
        packages.lock = lock.of_dpkg()
    packages.links = LinkGuard(packages, os.path.join(parameters["state_dir"], "links.json"))
    return packages


def _uses_rpm(parameters):
    # type: (dict[str, t.Any]) -> bool
    """Return whether the given packages are rpms or, if none is given, whether the node lacks dpkg."""
    package = parameters["package"] or parameters["rollback_package"]
    if package:
        return package["path"].endswith(".rpm")
    return run_command(["dpkg", "--version"]).rc == COMMAND_NOT_FOUND


def _archive_manager(parameters):
    # type: (dict[str, t.Any]) -> ArchiveManager
    processes = procfs.find(os.path.basename(parameters["binary"]))
    init_system = service_info.init_system(run_command)
    service = service_info.service(parameters["service"], init_system, processes, run_command)
    return ArchiveManager(parameters["binary"], parameters["state_dir"], service=service)
