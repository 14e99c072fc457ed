# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure when a server goes down during a package installation, whose scripts may stop it at any point."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import threading

try:
    from typing import Any, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

INTERVAL = 0.2
"""Seconds between requests; downtime is overstated by about this much at most."""


@contextlib.contextmanager
def watch_downtime(node, process, journal):
    # type: (Any, Any, Any) -> Iterator[None]
    """Poll the server while the block runs. If its process has ended by then, downtime counts from its last response."""
    if process is None or not node.processes.alive(process):
        yield
        return
    last_response = [node.now()]
    done = threading.Event()

    def poll():
        # type: () -> None
        while not done.wait(INTERVAL):
            sent = node.now()
            if (node.probe.request().status or node.old_probe.request().status) and node.processes.alive(process):
                last_response[0] = sent

    thread = threading.Thread(target=poll)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        if not node.processes.alive(process):
            journal.was_down_since(last_response[0])
