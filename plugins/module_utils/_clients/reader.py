# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base of a product's reader of request logs and counters."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError, problem_of
from .._host import procfs
from . import counters, failures
from .comparison import MAX_PAUSE, is_stream
from .log_tail import Tail  # noqa: F401
from .usage import (
    Tally,  # noqa: F401
    is_counter,
    new_usage,
    span,
)

DELAY = 10
"""Seconds after which a log must show the reader's own request."""
LAG = 0.5
"""Seconds that the reader waits once for a log that does not show it yet."""
START_TOLERANCE = 0.1
"""In seconds. The start of a process is known only to a few clock ticks."""

Log = collections.namedtuple("Log", ["tail", "tally", "is_current"])
"""is_current: whether the log has a request from the last DELAY seconds."""


class Reader(object):
    """Reads the usage of one running server. process: the server, as procfs.find() describes it."""

    has_traffic = True
    """False if a load balancer may keep clients away while the node is verified."""
    counts_failures = False
    """Whether failure_totals() reaches back to the server's start."""

    def __init__(self, process):
        # type: (dict[str, t.Any]) -> None
        self.pid = process["pid"]
        running = procfs.process(self.pid)
        self.started = running.started if running else time.time()
        self.read_time = None  # type: t.Optional[float]

    def read(self, since):
        # type: (float) -> dict[str, t.Any]
        """Return the usage since a time, without the collection's own requests. May raise FleetError."""
        raise NotImplementedError

    def counters(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the uses that the server has counted since its start."""
        return []

    def expects(self, use):
        # type: (dict[str, t.Any]) -> bool
        """Return whether the running server may get and serve the requests of an earlier use again."""
        return True

    def hides_failures(self, use):
        # type: (dict[str, t.Any]) -> bool
        """Return whether requests of an earlier use can fail without a refusal in the usage."""
        return False

    def failure_totals(self):
        # type: () -> failures.Totals
        """Return the counters of such failures. May raise FleetError."""
        raise NotImplementedError

    def await_failures(self, seconds, clock):
        # type: (float, t.Any) -> None
        """Let time pass between two calls of failure_totals()."""
        clock.sleep(seconds)

    def since_start(self):
        # type: () -> dict[str, t.Any]
        """Return the usage of the running process. An error becomes its gap."""
        try:
            return self.read(self.first_second())
        except FleetError as error:
            return new_usage(gaps=[problem_of(error)])

    def first_second(self):
        # type: () -> int
        """Return the first time in a log that can only be the running process's."""
        # Logs have whole seconds.
        return int(self.started + START_TOLERANCE) + 1

    def recent(self, period, earlier=None, for_plan=True, read_time=None):
        # type: (float, t.Optional[list[dict[str, t.Any]]], bool, t.Optional[float]) -> dict[str, t.Any]
        """Return the usage of the last period seconds. An error becomes its gap.

        earlier: the uses of an earlier reading, with which the steady writers among the counters are found.
        read_time: the seconds for reading the log. Only a plan gets more than the default.
        """
        self.read_time = read_time if for_plan else None
        since = time.time() - period
        try:
            usage = self.read(since)
            has_counters = any(is_counter(use) for use in usage["uses"])
            # Counters reach back to the start. Watching them limits them to a short period.
            uptime = time.time() - self.started
            if for_plan and has_counters and period <= min(counters.MAX_PERIOD, uptime):
                usage["uses"] = counters.within(usage["uses"], self.counters, period)
                usage["sources"][-1] = "the counters (watched for up to {0})".format(span(period))
            elif earlier is not None and self.has_traffic:
                usage = self._with_streams(usage, earlier)
        except FleetError as error:
            return new_usage(gaps=[problem_of(error)])
        return dict(usage, since=since)

    def _with_streams(self, usage, earlier):
        # type: (dict[str, t.Any], list[dict[str, t.Any]]) -> dict[str, t.Any]
        """Return a usage with the pauses of its counted writers, and with usual_failures if one of them is steady."""
        begun = time.time()
        first_totals = None
        if self.counts_failures and any(self.hides_failures(use) for use in usage["uses"]):
            first_totals = self.failure_totals()
        usage = dict(usage, uses=counters.with_streams(usage["uses"], self.counters, earlier))
        has_stream = any(self.hides_failures(use) and is_stream(use, usage["time"]) for use in usage["uses"])
        if first_totals and has_stream:
            time.sleep(max(0, begun + MAX_PAUSE - time.time()))
            usage["usual_failures"] = failures.between(first_totals, self.failure_totals())
        return usage

    def read_log(self, open_tail, parse, is_filtered):
        # type: (t.Callable[[], t.Optional[Tail]], t.Callable[[Tail], Tally], bool) -> t.Optional[Log]
        """Return what parse finds in the server's log, or None if there is no log.

        The reader must just have sent a request. If the log does not show it, the log is read once more.
        is_filtered: the server's settings may keep that request out of the log.
        """
        requested_at = time.time()
        for pause in (0, LAG):
            time.sleep(pause)
            tail = open_tail()
            if not tail:
                return None
            with contextlib.closing(tail.lines):
                tally = parse(tail)  # also sets tail.newest
            log = Log(tail, tally, is_current=(tail.newest or 0) > requested_at - DELAY)
            if log.is_current or is_filtered:
                break
        return log

    def counter_source(self):
        # type: () -> str
        """Return the last of a usage's sources, if there are counters."""
        return "the counters (last {0})".format(span(time.time() - self.started))


def log_source(tail, since):
    # type: (Tail, float) -> str
    """Return the entry in a usage's sources for a log that has requests."""
    complete_since = max(since, tail.oldest or since)
    return "{0} (last {1})".format(tail.name, span(time.time() - complete_since))
