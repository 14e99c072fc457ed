# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the wrong logins on the 1.x API of InfluxDB 2, which the server neither logs nor counts.

Each costs two reads of the bolt file: the user's authorization, and its password or the token that it may be instead
(v1/authorization/authorizer.go). /metrics counts those reads. Whatever else reads that file repeatedly also moves
another counter: a login that succeeds looks up its user, and a task has counters of its own. So in a second in which
only the reads have risen, each pair of them is a wrong login.

Not seen: a request without any login, and everything on a server that is never idle for a second.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t  # noqa: F401
from ..._clients.comparison import POLL
from ..._errors import FleetError
from ..._evidence import NOT_RECORDED
from ..._http.connection import USER_AGENT

READS_PER_LOGIN = 2
"""The scheduler of scrapers reads the file too, but only once in ten seconds."""
CALIBRATIONS = 3
READS = "boltdb_reads_total "
WORK = re.compile(r"(http_api_requests_total|service_\w+_call_total|task_\w+_total_\w+)[{ ]")
HARMLESS = re.compile(r'path="/(ping|health|ready)"|user_agent="{0}"'.format(re.escape(USER_AGENT)))
"""Health checks read nothing, and the cost of the collection's own requests is measured."""

Sample = collections.namedtuple("Sample", ["reads", "work"])
"""work: the lines of the counters that explain reads."""


class WrongLogins(object):
    """count: the wrong logins that watch() has seen. read_metrics returns the lines of /metrics."""

    def __init__(self, read_metrics):
        # type: (t.Callable[[], list[str]]) -> None
        self.count = 0
        self._read_metrics = read_metrics

    def watch(self, seconds, clock):
        # type: (float, t.Any) -> None
        """Count for so many seconds."""
        end = clock.time() + seconds
        own_reads = self._reads_per_sample()
        previous = self._sample()
        while clock.time() < end:
            clock.sleep(POLL)
            current = self._sample()
            if current.work == previous.work:
                unexplained = max(0, current.reads - previous.reads - own_reads)
                self.count += unexplained // READS_PER_LOGIN
            previous = current

    def _reads_per_sample(self):
        # type: () -> int
        """Return how often /metrics itself reads the file, from requests without a pause."""
        totals = [self._sample().reads for _request in range(CALIBRATIONS + 1)]
        return int(min(later - earlier for earlier, later in zip(totals, totals[1:])))

    def _sample(self):
        # type: () -> Sample
        reads = None  # type: t.Optional[int]
        work = set()
        for line in self._read_metrics():
            if line.startswith(READS):
                reads = int(float(line[len(READS) :]))
            elif WORK.match(line) and not HARMLESS.search(line):
                work.add(line)
        if reads is None:
            raise FleetError("/metrics does not count the reads that show a wrong password", reason=NOT_RECORDED)
        return Sample(reads, work)
