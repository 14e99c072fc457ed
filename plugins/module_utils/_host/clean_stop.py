# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops a server that shuts down cleanly only on SIGINT, as InfluxDB 2 does (kit/signals/context.go).

The service managers keep the server from being restarted, and finish with their usual stop. A server that does not
exit in time gets SIGTERM, as it would in a plain restart. Its shutdown closes the port first, and then waits without
a limit for slow readers and scrapers (cmd/influxd/launcher). So it gets more than GRACE only while SIGTERM would do harm.

systemd sends the SIGINT under a drop-in in /run. In a container, under an init script, and in a unit with its own stop
command or further processes, the swap suspends automatic restarts and signals the server itself. But if that would move
a drain in ExecStop= into the downtime, and SIGTERM does no harm, the unit stops as in a plain restart.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import signal

from .. import _annotations as t  # noqa: F401
from . import procfs
from .job import monotonic, wait_until
from .procfs import send_signal

GRACE = 2.5
"""Seconds after the port has closed. InfluxDB 2 gives the requests under way 2 seconds."""
LIMIT = 30.0
"""Seconds after the signal. InfluxDB's init script allows as much."""
PAUSE = 0.005
INSPECTION_PAUSE = 0.25


class CleanStop(object):
    """The stop of one process. has_unsaved_state: returns whether SIGTERM would do harm at that moment."""

    def __init__(self, process, has_unsaved_state):
        # type: (procfs.Process, t.Callable[[], bool]) -> None
        self.process = process
        self.has_unsaved_state = has_unsaved_state
        self._listeners = self._open_files().intersection(procfs.listeners(process.pid))
        self.has_timed_out = False

    def is_possible(self):
        # type: () -> bool
        """Return whether the process handles SIGINT. A script's background job ignores it early in its start."""
        return procfs.catches(self.process.pid, signal.SIGINT)

    def interrupt(self):
        # type: () -> None
        send_signal(self.process, signal.SIGINT)

    def await_signal(self, is_sent, limit):
        # type: (t.Callable[[], bool], float) -> bool
        """Wait while the server serves, and its manager has not signaled it yet. Return False after limit seconds."""
        deadline = monotonic() + limit
        while not self._exits_soon() and self._listens() and not is_sent():
            if monotonic() >= deadline:
                return False
        return True

    def await_exit(self):
        # type: () -> None
        """After the signal, wait until the process has exited, or send it SIGTERM."""
        deadline = monotonic() + LIMIT
        closed_at = None
        while not self._exits_soon():
            if closed_at is None and not self._listens():
                closed_at = monotonic()
            is_overdue = closed_at is not None and monotonic() >= closed_at + GRACE
            self.has_timed_out = monotonic() >= deadline
            # The state is inspected only now, because the last requests may have changed it.
            if self.has_timed_out or (is_overdue and not self.has_unsaved_state()):
                send_signal(self.process, signal.SIGTERM)
                return

    def _exits_soon(self):
        # type: () -> bool
        return bool(wait_until(lambda: not procfs.alive(self.process), INSPECTION_PAUSE, pause=PAUSE))

    def _listens(self):
        # type: () -> bool
        return self._listeners.issubset(self._open_files())

    def _open_files(self):
        # type: () -> set[str]
        targets = procfs.try_inspect(self.process.pid, "fd", procfs.descriptors) or {}
        return set(targets.values())
