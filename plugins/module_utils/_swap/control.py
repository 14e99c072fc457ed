# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops and starts the server for a swap or a restore.

From an installation or a stop until the next start, the service is held, so that others do not start it on the other
version's files. A stop succeeds only if the process that served has exited. That process is found by the probe's port
or through the service manager; one that neither shows is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.clean_stop import CleanStop
from .._host.procfs import Process  # noqa: F401
from .._host.service import State  # noqa: F401
from .downtime import watch_downtime
from .hooks import Hooks
from .request import Node  # noqa: F401
from .starting import Starting

SELINUX = ["/sys/fs/selinux/enforce", "/selinux/enforce"]
"""One of these exists if SELinux is enabled; the second on CentOS 6."""


class Control(object):
    """The server of a node, with its product's hooks."""

    def __init__(self, node, hooks=None):
        # type: (Node, t.Optional[Hooks]) -> None
        self.node = node
        self.hooks = hooks or Hooks()
        self.is_stopped = False  # by this process, which holds the service until it starts it
        self.clean_stops = []  # type: list[CleanStop]

    def server_process(self, service):
        # type: (State) -> t.Optional[Process]
        """Return the listening process, or the service's main process while it is still loading."""
        ports = [self.node.old_probe.port]
        if self.node.probe.port not in ports:  # a restart can move the server to another one
            ports.append(self.node.probe.port)
        for port in ports:
            listening = self.node.processes.serving(port)
            if listening:
                return listening
        if service.pid:
            return self.node.processes.process(service.pid)
        return None

    def stop(self, before_stop=lambda: None, served_until=lambda _moment: None):
        # type: (t.Callable[[], None], t.Callable[[float], None]) -> None
        """Hold the service, call before_stop(), stop the service, and verify that its process has exited.

        served_until gets the time (epoch) of the server's last response, if it still served after the stop command.
        """
        service = self.node.service
        service.hold()
        self.is_stopped = True
        process = self.server_process(service.state())
        stop_service = self._prepare_stop(process)
        before_stop()
        try:
            with watch_downtime(self.node, process, served_until):
                stop_service()
        except FleetError:
            # If nothing runs, the stop has failed only because the unit or script has gone with a package.
            state = service.state()
            if process or state.running or state.restarting:
                raise
        if process is None or not self.node.processes.alive(process):
            return

        service.stop_by_script()
        if self.node.processes.alive(process):
            raise FleetError(
                "the service {0} was stopped, and its process {1} is still running".format(service.name, process.pid),
                "no process of the old version",
                "stop the process manually, because this service did not start it, and run again",
            )

    def _prepare_stop(self, process):
        # type: (t.Optional[Process]) -> t.Callable[[], None]
        """Return the function that stops the service: with SIGINT, if the server needs and handles that."""
        if not process:
            return self.node.service.stop
        clean_stop = CleanStop(process, self.hooks.has_unsaved_state)
        if not clean_stop.is_possible() or not self.hooks.needs_sigint():
            return self.node.service.stop
        self.clean_stops.append(clean_stop)
        stop_service = self.node.service.prepare_clean_stop(clean_stop)
        self.hooks.before_sigint()
        return stop_service

    def stop_again(self):
        # type: () -> bool
        """Stop a server that package scripts have started after stop(). Return whether there was one."""
        if not self.is_stopped:
            return False
        if self.node.service.state().running or self.node.processes.serving(self.node.probe.port):
            self.stop()
            return True
        return False

    def relabel(self, paths):
        # type: (list[str]) -> None
        """Give files that came from elsewhere the SELinux labels of their new place."""
        if paths and any(os.path.exists(path) for path in SELINUX):
            self.node.run_command(["restorecon", "-R"] + paths)

    def start(self):
        # type: () -> Starting
        """Start the service, without waiting for it."""
        self.is_stopped = False
        return Starting(self.node, self.node.service.start())
