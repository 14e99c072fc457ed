# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts the bytes of long work, keeps it within a bandwidth, and reports its progress."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._host.job import monotonic
from .._host.progress import speed
from .._host.workers import Throttle

REPORT_SECONDS = 1.0


class Meter(object):
    """bandwidth: MB per second, or 0. report: receives the progress about once a second, and may raise to cancel."""

    def __init__(self, bandwidth=0, report=lambda _progress: None):
        # type: (float, t.Callable[[dict[str, t.Any]], None]) -> None
        self._bandwidth = bandwidth
        self._throttle = Throttle(bandwidth)
        self._report = report
        self._phase = ""
        self._done = 0
        self._total = 0
        self._steps = 0
        self._begun = monotonic()
        self._reported = self._begun

    def begin(self, phase, total=0):
        # type: (str, int) -> None
        """Start a phase of so many bytes."""
        self._throttle = Throttle(self._bandwidth)  # time before the phase allows no burst
        self._phase = phase
        self._done = 0
        self._total = total
        self._steps += 1
        self._begun = monotonic()
        self._send()

    def add(self, size=0):
        # type: (int) -> None
        """Count a step of the work, and its bytes."""
        self._done += size
        self._steps += 1
        self._throttle.add(size)
        if abs(monotonic() - self._reported) >= REPORT_SECONDS:  # the clock of Python 2.7 can be set back
            self._send()

    def _send(self):
        # type: () -> None
        self._reported = monotonic()
        total = max(self._total, self._done)  # live data grows
        progress = {"phase": self._phase, "steps": self._steps, "bytes_done": self._done, "bytes_total": total}
        progress.update(speed(0, self._done, total, self._reported - self._begun))
        self._report(progress)
