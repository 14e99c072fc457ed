# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measures when a server goes down during a package installation, whose scripts may stop it at any point."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import threading

try:
    from typing import Iterator, Optional  # noqa: F401 (read by type comments)

    from .._host.procfs import Process  # noqa: F401
    from .journal import Journal  # noqa: F401
    from .request import Node  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

INTERVAL = 0.2
"""Seconds between requests; downtime is overstated by about this much at most."""


@contextlib.contextmanager
def watch_downtime(node, process, journal):
    # type: (Node, Optional[Process], Journal) -> Iterator[None]
    """Poll the server while the block runs. If its process has ended by then, it was down from its last response."""
    if process is None or not node.processes.alive(process):
        yield
        return
    poller = _Poller(node, process)
    thread = threading.Thread(target=poller.poll)
    thread.start()
    try:
        yield
    finally:
        poller.stop.set()
        thread.join()
        if not node.processes.alive(process):
            journal.was_down_since(poller.last_response_at)


class _Poller(object):
    """Remembers when a process last responded to the probe of either version."""

    def __init__(self, node, process):
        # type: (Node, Process) -> None
        self._node = node
        self._process = process
        self.last_response_at = node.now()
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
