# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measures when a server goes down during a package installation or a stop.

A package's scripts may stop it at any point. After a stop command, it serves until its dependent units have stopped and
ExecStop= has drained it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import threading

from .. import _annotations as t  # noqa: F401
from .._host.procfs import Process  # noqa: F401
from .request import Node  # noqa: F401

INTERVAL = 0.2
"""Seconds between requests; downtime is overstated by about this much at most."""


@contextlib.contextmanager
def watch_downtime(node, process, report, since=None):
    # type: (Node, t.Optional[Process], t.Callable[[float], None], t.Optional[float]) -> t.Iterator[None]
    """Poll the server while the block runs. If its process has ended by then, report the time of its last response.

    since: the time to report if there was no response. By default, nothing is reported then.
    """
    if process is None or not node.processes.alive(process):
        yield
        return
    poller = _Poller(node, process, since)
    thread = threading.Thread(target=poller.poll)
    thread.daemon = True
    thread.start()
    try:
        yield
    finally:
        poller.stop.set()
        thread.join(INTERVAL)  # a request hangs if a drain has closed the firewall, and this wait is downtime
        if poller.last_response_at is not None and not node.processes.alive(process):
            report(poller.last_response_at)


class _Poller(object):
    """Remembers when a process last responded to the probe of either version."""

    def __init__(self, node, process, since):
        # type: (Node, Process, t.Optional[float]) -> None
        self._node = node
        self._process = process
        self.last_response_at = since
        self.stop = threading.Event()

    def poll(self):
        # type: () -> None
        """Send a request every INTERVAL until stop is set."""
        node = self._node
        while not self.stop.wait(INTERVAL):
            sent_at = node.now()
            has_responded = node.probe.request().status or node.old_probe.request().status
            if has_responded and node.processes.alive(self._process):
                self.last_response_at = sent_at
