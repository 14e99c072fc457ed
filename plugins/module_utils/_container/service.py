# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service interface of _host/service.py for containers: started by their engine, or by a systemd unit.

A stop first makes sure that the definition was compared with the container. A start first replaces the container if its
image has changed, and gives the data to that image's user.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import os
import signal

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._host.clean_stop import CleanStop  # noqa: F401
from .._host.error_output import excerpt
from .._host.job import (
    Log,  # noqa: F401
    finish,
    launch,
)
from .._host.procfs import send_signal
from .._host.service import EXPECTED_EXIT, STOP_LIMIT, TAIL, State, Systemd, Sysv
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import pid_of
from .._runtime.launcher import KILLED
from .manager import ImageManager  # noqa: F401

SIGNAL_SECONDS = 3
"""How long a stop may take before a server behind a shell gets the signal directly."""
RESTART_POLL_SECONDS = 0.5


class _ContainerService(object):
    """What both kinds share. It is mixed in before Sysv or Systemd.

    prepare() returns the work that precedes the start of the defined image.
    """

    def __init__(self, name, container, packages, log, prepare):
        # type: (str, Container, ImageManager, Log, t.Callable[[], t.Callable[[], None]]) -> None
        self._base = super(_ContainerService, self)  # type: t.Any
        self._base.__init__(name, lambda argv: launch(argv, log.path), finish)  # type: ignore[misc]  # Sysv or Systemd
        self._container = container
        self._packages = packages
        self._log = log
        self._prepare = prepare
        self._before_start = lambda: None  # type: t.Callable[[], None]
        self.was_killed = False

    def files(self):
        # type: () -> list[str]
        """Return no files to protect: no package script runs that could change them."""
        return []

    def pids(self, since):
        # type: (float) -> list[int]
        server = self._container.server()
        if not server:
            return []
        return [server.pid]

    def reload(self):
        # type: () -> None
        """Prepare the next start: make the definition name exactly the staged image, and let the manager reload."""
        self._packages.pin()
        self._before_start = self._prepare()
        self._base.reload()

    def last_lines(self, since):
        # type: (float) -> list[str]
        """Return an excerpt of the container's output, or else of the service's, with secrets masked."""
        lines = excerpt(self._container.output(since - 1), TAIL) or self._base.last_lines(since)
        return self._masked(lines)

    def _masked(self, lines):
        # type: (list[str]) -> list[str]
        return [self._container.engine.mask(line) for line in lines]

    def _container_state(self):
        # type: () -> State
        """Return the state that the engine reports. Its pid is the container's first process."""
        described = self._container.inspect()
        pid = pid_of(described)
        is_restarting = bool(described and described["State"].get("Restarting"))
        is_running = bool(pid) and not is_restarting
        return State(running=is_running, failed=False, restarting=is_restarting, pid=pid, starting=False)

    def _prepare_stop(self):
        # type: () -> t.Callable[..., None]
        """Compare the definition with the container, and return the function that stops it."""
        raise NotImplementedError

    def stop(self):
        # type: () -> None
        stop = self._prepare_stop()
        stop()

    def prepare_clean_stop(self, clean_stop):
        # type: (CleanStop) -> t.Callable[[], None]
        """Return the function that stops the server with SIGINT, and then the container as usual."""
        usual_stop = self._prepare_stop()
        if _stops_with_sigint(self._container.inspect(), clean_stop.process.pid):
            return functools.partial(usual_stop, while_stopping=clean_stop.await_exit)
        # Both engines suspend the restart policy of a container that was sent a signal, here a harmless one. SIGINT
        # goes to the server itself, because the first process may drop it or turn it into SIGTERM.
        # If this fails, the container restarts after its clean stop, and the usual stop ends it.
        self._container.engine.attempt(["kill", "--signal", "CONT", self._container.name])

        def stop():
            # type: () -> None
            clean_stop.interrupt()
            clean_stop.await_exit()
            usual_stop()

        return stop

    def _stop_with(self, argv, environ=None, while_stopping=lambda: None):
        # type: (list[str], t.Optional[dict[str, str]], t.Callable[[], None]) -> None
        """Run a stop command, and set was_killed if it kills the server. Raises FleetError if it fails or hangs."""
        server = self._container.server()
        position = self._log.position()
        # A stop command succeeds also if it kills the server, so wait prints the container's exit code into the log.
        waiting = None
        if server:  # otherwise, querying the engine would be downtime
            described = self._container.inspect()
            waiting = launch(self._container.engine.command(["wait", described["Id"]]), self._log.path)

        stopping = launch(argv, self._log.path, environ)
        while_stopping()
        if server and _swallows_stop_signal(pid_of(described), server.pid):
            if finish(stopping, SIGNAL_SECONDS) is None:
                send_signal(server, signal.SIGTERM)
        code = self._await_stop(stopping, server)

        if waiting and finish(waiting, 0) is None:
            waiting.kill()
        if str(KILLED) in self._log.text(position).splitlines():
            self.was_killed = True
        if code != 0:
            log_tail = self._masked(self._log.tail(position))
            raise FleetError("stopping the container {0} failed".format(self._container.name), log_tail=log_tail)

    def _await_stop(self, stopping, server):
        # type: (t.Any, t.Optional[procfs.Process]) -> t.Optional[int]
        """Return the exit code of a stop command, or None if it hangs. server: the process when the command began."""
        for _round in range(int(2 * STOP_LIMIT / RESTART_POLL_SECONDS)):
            code = finish(stopping, RESTART_POLL_SECONDS)
            if code is not None:
                return code
            if server and procfs.alive(server):
                continue
            # A container that has just restarted drops the signal in its entry point. With restart: always and an
            # explicit stop signal, Docker restarts it after a clean stop.
            restarted = self._container.server()
            if restarted:
                send_signal(restarted, signal.SIGTERM)
        return None

    def stop_by_script(self):
        # type: () -> None
        """Stop the container through its engine. A unit may leave it running."""
        self._stop_with(self._container.engine.command(["stop", "-t", str(int(STOP_LIMIT)), self._container.name]))


def _stops_with_sigint(described, server_pid):
    # type: (dict[str, t.Any], int) -> bool
    """Return whether a container's own stop signal is SIGINT, and goes straight to the server."""
    if pid_of(described) != server_pid:
        return False
    return str(described["Config"].get("StopSignal")).upper() in ("SIGINT", "INT", "2")


def _swallows_stop_signal(first_pid, server_pid):
    # type: (int, int) -> bool
    """Return whether a container's first process is a shell or an interpreter that does not catch SIGTERM."""
    # The first process gets only the signals that it catches, and so passes no other on.
    if first_pid == server_pid:
        return False
    is_shell = procfs.INTERPRETER.match(procfs.read_text("/proc/{0}/comm".format(first_pid)))
    return bool(is_shell) and not procfs.catches(first_pid, signal.SIGTERM)


class EngineService(_ContainerService, Sysv):
    """A container without a unit. Like an init script, an engine has no start timeout. Nothing can hold it."""

    def state(self):
        # type: () -> State
        """Return the state with the server's pid, or with 0 if no server runs."""
        # The engine is queried only without a server: its client would take the CPU from a starting one.
        server = self._container.server()
        if server:
            return State(running=True, failed=False, restarting=False, pid=server.pid, starting=False)
        return self._container_state()._replace(pid=0)

    def _prepare_stop(self):
        # type: () -> t.Callable[..., None]
        definition = self._packages.definition
        definition.require_compared()
        return functools.partial(self._stop_with, definition.stop_command(int(STOP_LIMIT)), definition.environ)

    def start(self):
        # type: () -> t.Any
        definition = self._packages.definition
        definition.replace()
        self._before_start()
        return launch(definition.start_command(), self._log.path, definition.environ)

    def adopt(self, pid):
        # type: (int) -> None
        """Move a process of ours out of the login session, if the host has systemd."""
        if os.path.isdir("/run/systemd/system"):
            Systemd(self.name, self._launch, finish).adopt(pid)


class UnitService(_ContainerService, Systemd):
    """A container that a unit starts."""

    def state(self):
        # type: () -> State
        """Return the unit's state, or the container's if the unit is active without a main process."""
        state = Systemd.state(self)
        # Such a unit stays active after its container has exited.
        if state.running and not state.pid and not state.starting:
            return self._container_state()
        return state

    def _prepare_stop(self):
        # type: () -> t.Callable[..., None]
        """Return the function that stops the unit. The units that require it keep running."""
        self._packages.definition.require_compared()
        self._unit.allow_stops()
        return functools.partial(self._stop_with, ["systemctl", "stop", "--job-mode=ignore-requirements", self.name])

    def prepare_clean_stop(self, clean_stop):
        # type: (CleanStop) -> t.Callable[[], None]
        if self._is_drained(clean_stop):
            return self._prepare_stop()
        self._unit.add_stop_settings(EXPECTED_EXIT)
        return super(UnitService, self).prepare_clean_stop(clean_stop)

    def start(self):
        # type: () -> t.Any
        self._packages.definition.replace()
        self._before_start()
        return Systemd.start(self)


class Processes(object):
    """The functions of procfs that a swap uses, for a container."""

    process = staticmethod(procfs.process)
    alive = staticmethod(procfs.alive)

    def __init__(self, container):
        # type: (Container) -> None
        self._container = container

    def serving(self, _port):
        # type: (int) -> t.Optional[procfs.Process]
        """Return the container's server, whatever the port."""
        return self._container.server()
