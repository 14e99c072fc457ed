# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service interface for containers: started by their engine, or by a systemd unit."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import signal

from .._errors import FleetError
from .._host import procfs
from .._host.error_output import excerpt
from .._host.job import finish, launch
from .._host.service import STOP_LIMIT, TAIL, State, Systemd, Sysv
from .._runtime.engine import pid_of

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

KILLED = str(128 + signal.SIGKILL)


class _Common(object):
    """packages: the ImageManager. prepare() returns the work that precedes the start of the defined image."""

    def __init__(self, name, container, packages, log, prepare):
        # type: (str, Any, Any, Any, Callable[[], Callable[[], None]]) -> None
        self._base = super(_Common, self)  # type: Any
        self._base.__init__(name, lambda argv: launch(argv, log.path), finish)  # type: ignore[misc]  # Sysv or Systemd
        self._container = container
        self._packages = packages
        self._log = log
        self._prepare = prepare
        self._before_start = lambda: None  # type: Callable[[], None]
        self.was_killed = False

    def files(self):
        # type: () -> List[str]
        """No package script can change them."""
        return []

    def pids(self, since):
        # type: (float) -> List[int]
        return [one.pid for one in [self._container.server()] if one]

    def reload(self):
        # type: () -> None
        self._packages.pin()
        self._before_start = self._prepare()
        self._base.reload()

    def last_lines(self, since):
        # type: (float) -> List[str]
        lines = excerpt(self._container.output(since - 1), TAIL) or self._base.last_lines(since)
        return [self._container.engine.mask(line) for line in lines]

    def _container_state(self):
        # type: () -> State
        found = self._container.inspect()
        is_restarting = bool(found and found["State"].get("Restarting"))
        return State(bool(pid_of(found)) and not is_restarting, False, is_restarting, pid_of(found), False)

    def _stop_with(self, argv, environ=None):
        # type: (List[str], Optional[Dict[str, str]]) -> None
        """The stop commands succeed also if they kill the server, so its exit code is read."""
        found, server, position = self._container.inspect(), self._container.server(), self._log.position()
        waiting = launch(self._container.engine.command(["wait", found["Id"]]), self._log.path) if server else None
        job = launch(argv, self._log.path, environ)
        if server and _ignores_stop(pid_of(found), server.pid) and finish(job, 3) is None and procfs.alive(server):
            os.kill(server.pid, signal.SIGTERM)
        code = finish(job, 2 * STOP_LIMIT)
        if waiting and finish(waiting, 0) is None:
            waiting.kill()
        self.was_killed |= KILLED in self._log.text(position).splitlines()
        if code != 0:
            lines = [self._container.engine.mask(line) for line in self._log.tail(position)]
            raise FleetError("stopping the container {0} failed".format(self._container.name), log_tail=lines)

    def stop_by_script(self):
        # type: () -> None
        """A unit may leave its container running."""
        self._stop_with(self._container.engine.command(["stop", "-t", str(int(STOP_LIMIT)), self._container.name]))


def _ignores_stop(first, server):
    # type: (int, int) -> bool
    """A shell as the first process gets only the signals that it catches, and so passes none on."""
    caught = re.search(r"SigCgt:\s*(\w+)", procfs.read_text("/proc/{0}/status".format(first)))
    is_shell = procfs.INTERPRETER.match(procfs.read_text("/proc/{0}/comm".format(first)))
    return bool(first != server and is_shell and caught and not int(caught.group(1), 16) >> (signal.SIGTERM - 1) & 1)


class EngineService(_Common, Sysv):
    """Like an init script, an engine has no start timeout. Nothing can hold it."""

    def state(self):
        # type: () -> State
        """The engine's client would take the CPU from a starting server."""
        server = self._container.server()
        return State(True, False, False, server.pid, False) if server else self._container_state()._replace(pid=0)

    def stop(self):
        # type: () -> None
        definition = self._packages.definition
        definition.require_compared()
        self._stop_with(definition.stop_command(int(STOP_LIMIT)), definition.environ)

    def start(self):
        # type: () -> Any
        definition = self._packages.definition
        definition.replace()
        self._before_start()
        return launch(definition.start_command(), self._log.path, definition.environ)

    def adopt(self, pid):
        # type: (int) -> None
        if os.path.isdir("/run/systemd/system"):
            Systemd(self.name, self._launch, finish).adopt(pid)


class UnitService(_Common, Systemd):
    def state(self):
        # type: () -> State
        """A unit without a main process stays active after its container has exited."""
        found = Systemd.state(self)
        return self._container_state() if found.running and not (found.pid or found.starting) else found

    def stop(self):
        # type: () -> None
        """The units that require this one keep running."""
        self._packages.definition.require_compared()
        self._unit.allow_stops()
        self._stop_with(["systemctl", "stop", "--job-mode=ignore-requirements", self.name])

    def start(self):
        # type: () -> Any
        self._packages.definition.replace()
        self._before_start()
        return Systemd.start(self)


class Processes(object):
    """What a swap uses of procfs."""

    process, alive = staticmethod(procfs.process), staticmethod(procfs.alive)

    def __init__(self, container):
        # type: (Any) -> None
        self.serving = lambda _port: container.server()
