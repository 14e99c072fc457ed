# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Secures a node before it is drained or stopped outside node_swap.

idle      waits until the package manager is not locked
stopped   takes that lock, stops the service and keeps others from starting it, until the next swap or for 120 seconds
released  ends that earlier
down      only stops the service or the server's container, and always reports a change
deferred  delays each start of a systemd service, also after a reboot, and then starts needed_service before it
allowed   ends that earlier, without starting the service

If the package manager stays locked for 300 seconds, the call fails without a change, and names the process.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools

from .. import _annotations as t  # noqa: F401
from .._host.deferred_start import DeferredStart
from .._host.job import finish, launch
from .._host.service import manager
from .._packages import lock
from .._runtime.current import runtime
from .._swap.lease import Lease

ARGUMENTS = {
    "state": {
        "type": "str",
        "choices": ["idle", "stopped", "released", "down", "deferred", "allowed"],
        "required": True,
    },
    "service": {"type": "str"},
    "delay": {"type": "int"},  # seconds
    "needed_service": {"type": "str"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "binary": {"type": "path"},  # set for an archive install, which has no package manager
}  # type: dict[str, dict[str, t.Any]]
SPEC = {
    "argument_spec": ARGUMENTS,
    "required_if": [
        ("state", "stopped", ["service"]),
        ("state", "down", ["service"]),
        ("state", "deferred", ["service", "delay", "needed_service"]),
        ("state", "allowed", ["service"]),
    ],
}  # type: dict[str, t.Any]


def _stop(service, log):
    # type: (str, str) -> None
    """Stop a service or, if the server runs in a container, that container and its unit."""
    container = runtime()  # type: t.Any
    if container.selection:
        service = container.selection["unit"]
    if service:
        service_manager = manager(service, functools.partial(launch, log=log), finish)
        service_manager.hold()  # which remembers the dependent units for the next start
        try:
            service_manager.stop()
        finally:
            service_manager.release()
    if container.selection and container.server():
        container.engine.call(["stop", container.name])


def _defer(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    deferral = DeferredStart(options["service"])
    is_wanted = options["state"] == "deferred"
    result = {"changed": is_wanted or deferral.exists()}
    if check_mode:
        return result
    if is_wanted:
        deferral.begin(options["delay"], options["needed_service"])
    else:
        deferral.end()
    return result


def execute(options, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Wait for the package manager, stop the service under a lease, or end that lease."""
    state = options["state"]
    if state in ("deferred", "allowed"):
        return _defer(options, check_mode)
    lease = Lease(options["state_dir"])
    if state == "down":
        if not check_mode:
            _stop(options["service"], lease.log)
        return {"changed": True}
    if lease.is_active():
        changed = state == "released"
    else:
        changed = state == "stopped"
    if check_mode:
        return {"changed": changed}

    def service_manager():
        # type: () -> t.Any
        return manager(options["service"], functools.partial(launch, log=lease.log), finish)

    package_lock = lock.PackageLock() if options["binary"] else lock.of_host()
    if state == "released":
        lease.end()
    elif state == "stopped":
        lease.stop(service_manager, package_lock)
    elif not lease.is_active():  # an active lease holds the package lock itself
        package_lock.wait()
    return {"changed": changed}
