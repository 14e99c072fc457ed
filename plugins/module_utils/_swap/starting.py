# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Watches a service from its start until it responds and stays up.

The wait ends early if the start command fails, the service manager reports a failure or a crash loop, or the daemon
of a forking unit exits. Otherwise it lasts until the probe has seen no progress for its timeout. A response is not
enough: the service manager must then report the same process as started for STABLE_SECONDS. A later crash is not seen.

Either failure raises FleetError, with the last lines of the service's log as log_tail.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.activity import StartProgress
from .._host.error_output import error_line
from .._host.service import (
    State,  # noqa: F401
    failure,
)
from .._host.store import native
from .._http.ready import (
    Probe,  # noqa: F401
    wait_ready,
)
from .request import Node  # noqa: F401

WATCH_PAUSE = 1.0
"""Seconds between queries of the service manager, which take CPU from the starting server."""

EXIT_LIMIT = 60.0
"""Seconds after the first response in which the service manager must report the service as started."""

STABLE_SECONDS = 1.0
"""Seconds that the service must then keep running."""

SEARCHED_LOG_LINES = 1000


class Starting(object):
    """A service between its start and its first response. job: the start command, or None if it was already running."""

    def __init__(self, node, job):
        # type: (Node, t.Any) -> None
        self._node = node
        self._job = job
        self._started_at = node.now()
        self._started_on_clock = node.clock()
        self._seconds_until_ready = 0.0
        self._log_position = node.log.position()
        self._service_log_position = node.service_log.position()
        self._next_query = node.clock() + WATCH_PAUSE
        self._states = []  # type: list[State]
        self._was_daemon_gone = False
        self.has_exited = False  # the start failed because the process ended, and not because it was slow

    def wait(self, probe, answered, on_progress=lambda: None):
        # type: (Probe, t.Callable[[], None], t.Callable[[], None]) -> None
        """Wait until the probe passes, then call answered()."""
        node = self._node

        def service_pids():
            # type: () -> list[int]
            return node.service.pids(self._started_at)

        progress = StartProgress(service_pids, self._started_at, probe.timeout, node.clock)

        def has_advanced():
            # type: () -> bool
            if not progress.advanced():
                return False
            on_progress()
            return True

        def start_failure():
            # type: () -> str
            problem = self._start_failure()
            self.has_exited = bool(problem)
            return problem

        try:
            wait_ready(probe, node.clock, node.sleep, start_failure, has_advanced)
        except FleetError as error:
            log_tail = self._log_tail()
            if node.service.state().starting:
                node.service.stop()  # its start script would wait forever, and block the next start
            raise error.with_facts(log_tail=log_tail)
        self._seconds_until_ready = node.clock() - self._started_on_clock
        answered()

    def stay(self):
        # type: () -> str
        """Require that the service manager reports the service as up, and that it stays up.

        Return the path of the drop-in that raises the start timeout after a slow start, or "" if none was needed.
        """
        service = self._node.service
        if self._job is not None:
            self._node.finish(self._job, EXIT_LIMIT)
            service.protect(self._job)
        first = service.state()
        self._node.sleep(STABLE_SECONDS)
        last = service.state()
        problem = _instability(first, last)
        if problem:
            self.has_exited = not last.starting
            raise FleetError("the server responded, but {0}".format(problem), log_tail=self._log_tail())
        return str(service.reset_start_timeout(self._seconds_until_ready))

    def _start_failure(self):
        # type: () -> str
        """Return why the start has failed, or ""."""
        if self._node.clock() < self._next_query:
            return ""
        self._next_query = self._node.clock() + WATCH_PAUSE

        exit_code = self._poll_start_command()
        if exit_code:
            return "starting the service failed (exit code {0})".format(exit_code)

        state = self._node.service.state()
        is_daemon_gone = state.starting and self._node.service.daemon_exited(self._started_at)
        # It must be seen twice, because a daemon may write its PID file again after it forks.
        has_exited = is_daemon_gone and self._was_daemon_gone
        self._was_daemon_gone = is_daemon_gone
        if has_exited:
            return "the server process exited during startup"

        if exit_code is None:
            # While the start command runs, "failed" may be left over from the stop.
            state = state._replace(running=True, failed=False)
        self._states.append(state)
        return failure(self._states)

    def _poll_start_command(self):
        # type: () -> t.Optional[int]
        """Protect the start from others. Return its exit code: None while it runs, and 0 if there is no command."""
        if self._job is None:
            return 0
        service = self._node.service
        service.protect(self._job)
        # Until the first query, the start was not protected, and another's stop may have overtaken it.
        is_first_query = not self._states
        if is_first_query and service.was_interrupted(self._job):
            self._job = service.start()
        return self._job.poll()

    def _log_tail(self):
        # type: () -> list[str]
        """Return the first new error in the service's log file, else its output, else that of our commands."""
        logged_error = error_line(self._node.service_log.tail(self._service_log_position, SEARCHED_LOG_LINES))
        if logged_error:
            return [logged_error]
        service_output = native(self._node.service.last_lines(self._started_at))
        if service_output:
            return service_output
        return self._node.log.tail(self._log_position)


def _instability(first, last):
    # type: (State, State) -> str
    """Return why two successive states of a responding service are not stable, or ""."""
    # systemd would later kill or restart a unit that it considers failed or still starting.
    if last.starting:
        return "the service manager still reports it as starting"
    problem = failure([first, last])
    if problem:
        return problem
    if first.pid != last.pid:
        return "the service restarted immediately"
    return ""
