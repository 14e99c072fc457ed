# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops a server that shuts down cleanly only on SIGINT, as InfluxDB 2 does (kit/signals/context.go).

The service managers keep the server from being restarted, and finish with their usual stop. A server that does not
exit in time gets SIGTERM, as it would in a plain restart. Its shutdown closes the port first, and then waits without
a limit for slow readers and scrapers (cmd/influxd/launcher). So it gets more than GRACE only while SIGTERM would do harm.

systemd sends the SIGINT under a drop-in in /run. In a container, under an init script, and in a unit with its own stop
command or further processes, the swap suspends automatic restarts and signals the server itself.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import signal

from . import procfs
from .job import monotonic, wait_until
from .procfs import send_signal

try:
    from typing import Callable, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

GRACE = 2.5
"""Seconds after the port has closed. InfluxDB 2 gives the requests under way 2 seconds."""
LIMIT = 30.0
"""Seconds. InfluxDB's init script allows as much."""
PAUSE = 0.005
INSPECTION_PAUSE = 0.25


class CleanStop(object):
    """The stop of one process. has_unsaved_state: returns whether SIGTERM would do harm at that moment."""

    def __init__(self, process, has_unsaved_state):
        # type: (procfs.Process, Callable[[], bool]) -> None
        self.process = process
        self._has_unsaved_state = has_unsaved_state
        self._listeners = self._open_files().intersection(procfs.listeners(process.pid))
        self.has_timed_out = False

    def is_possible(self):
        # type: () -> bool
        """Return whether the process handles SIGINT. A script's background job ignores it early in its start."""
        return procfs.catches(self.process.pid, signal.SIGINT)

    def interrupt(self):
        # type: () -> None
        send_signal(self.process, signal.SIGINT)

    def await_exit(self):
        # type: () -> None
        """Wait until the process has exited, or send it SIGTERM."""
        deadline = monotonic() + LIMIT
        closed_at = None
        while not wait_until(lambda: not procfs.alive(self.process), INSPECTION_PAUSE, pause=PAUSE):
            # The server still serves while systemd stops the units that depend on it.
            if closed_at is None and not self._listeners.issubset(self._open_files()):
                closed_at = monotonic()
            is_overdue = closed_at is not None and monotonic() >= closed_at + GRACE
            self.has_timed_out = monotonic() >= deadline
            # The state is inspected only now, because the last requests may have changed it.
            if self.has_timed_out or (is_overdue and not self._has_unsaved_state()):
                send_signal(self.process, signal.SIGTERM)
                return

    def _open_files(self):
        # type: () -> Set[str]
        targets = procfs.try_inspect(self.process.pid, "fd", procfs.descriptors) or {}
        return set(targets.values())
