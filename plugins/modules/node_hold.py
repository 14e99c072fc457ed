#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: node_hold
short_description: (internal) Wait for the package manager, or keep a service stopped until its swap
version_added: 0.3.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Secures a node before it is drained or stopped outside M(dbfleet.upgrade.node_swap).
  - Fails without a change if the package manager stays locked for 300 seconds, and names the process.
extends_documentation_fragment:
  - dbfleet.upgrade.attributes
  - dbfleet.upgrade.node
  - dbfleet.upgrade.node.state_dir
  - dbfleet.upgrade.node.binary
attributes:
  check_mode:
    description: Predicts RV(ignore:changed) without waiting.
    support: full
options:
  state:
    description:
      - V(idle) waits until the package manager is not locked.
      - V(stopped) takes its lock, stops O(service) and keeps others from starting it. That lasts until the next swap, or for 120 seconds.
      - V(released) ends it earlier.
      - V(down) only stops O(service), or the server's container. It always reports a change.
    type: str
    choices: [idle, stopped, released, down]
    required: true
  service:
    description: Name of the service. Required with O(state=stopped) and O(state=down).
    type: str
"""

EXAMPLES = r"""
- name: Stop every member before the first swap
  dbfleet.upgrade.node_hold:
    service: influxdb
    state: stopped
"""

RETURN = r""" # """

import functools

from ..module_utils._errors import run_module
from ..module_utils._host.job import finish, launch
from ..module_utils._host.service import manager
from ..module_utils._packages import lock
from ..module_utils._runtime.current import runtime
from ..module_utils._swap.lease import Lease
from ..module_utils._typing import Any, Dict  # noqa: F401

ARGUMENTS = {
    "state": {"type": "str", "choices": ["idle", "stopped", "released", "down"], "required": True},
    "service": {"type": "str"},
    "state_dir": {"type": "path", "default": "/var/lib/dbfleet"},
    "binary": {"type": "path"},
}  # type: Dict[str, Dict[str, Any]]


def _stop(service, log):
    # type: (str, str) -> None
    """Stop a service or, if the server runs in a container, that container and its unit."""
    container = runtime()  # type: Any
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


def hold(options, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Wait for the package manager, stop the service under a lease, or end that lease."""
    lease = Lease(options["state_dir"])
    state = options["state"]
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
        # type: () -> Any
        return manager(options["service"], functools.partial(launch, log=lease.log), finish)

    package_lock = lock.PackageLock() if options["binary"] else lock.of_host()
    if state == "released":
        lease.end()
    elif state == "stopped":
        lease.stop(service_manager, package_lock)
    elif not lease.is_active():  # an active lease holds the package lock itself
        package_lock.wait()
    return {"changed": changed}


if __name__ == "__main__":
    run_module(hold, ARGUMENTS, required_if=[("state", "stopped", ["service"]), ("state", "down", ["service"])])
