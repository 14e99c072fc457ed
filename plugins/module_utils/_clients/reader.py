# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The base of a product's reader of request logs and counters."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .._errors import FleetError, problem_of
from .._host import procfs
from . import counters
from .usage import new_usage, span

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Reader(object):
    """process: the server, as procfs.find() describes it."""

    has_traffic = True
    """False if a load balancer may keep clients away while the node is verified."""

    def __init__(self, process):
        # type: (Dict[str, Any]) -> None
        self.pid = process["pid"]
        exact = procfs.process(self.pid)
        self.started = exact.started if exact else time.time()

    def read(self, since):
        # type: (float) -> Dict[str, Any]
        """Return the usage since a time, without the collection's own requests. May raise FleetError."""
        raise NotImplementedError

    def counters(self):
        # type: () -> List[Dict[str, Any]]
        """Return the uses that the server has counted since its start."""
        return []

    def since_start(self):
        # type: () -> Dict[str, Any]
        """Logs have whole seconds, and that of the start may have requests to the previous process."""
        try:
            return self.read(int(self.started) + 1)
        except FleetError as error:
            return new_usage(gaps=[problem_of(error)])

    def recent(self, period, earlier=None, for_plan=True):
        # type: (float, Optional[List[Dict[str, Any]]], bool) -> Dict[str, Any]
        """Return the usage of the last seconds. With the uses of an earlier reading, also find the steady writers among the counters."""
        try:
            usage = self.read(time.time() - period)
            has_counters = any("volume" in use for use in usage["uses"])
            if for_plan and has_counters and period <= min(counters.MAX_PERIOD, time.time() - self.started):
                usage["uses"] = counters.within(usage["uses"], self.counters, period)
                usage["sources"][-1] = "the counters (watched for up to {0})".format(span(period))
            elif earlier is not None and self.has_traffic:
                usage["uses"] = counters.with_streams(usage["uses"], self.counters, earlier)
        except FleetError as error:
            return new_usage(gaps=[problem_of(error)])
        return usage

    def counter_source(self):
        # type: () -> str
        """Return the last of a usage's sources, if there are counters."""
        return "the counters (last {0})".format(span(time.time() - self.started))
