# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how clients use InfluxDB 2, from /metrics. It has no request log, and does not count failed logins.

Its own log has a line for each rejected token, without the client. wrong_logins.py finds those on the 1.x API.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import io
import re
import time

from ... import _annotations as t  # noqa: F401
from ..._clients import log_tail
from ..._clients.failures import Totals
from ..._clients.reader import Reader
from ..._clients.usage import MAX_USES, PROGRAM_BY_RUNTIME, new_horizon, new_usage, new_use
from ..._errors import FleetError
from ..._evidence import NOT_RECORDED
from ..._http.connection import USER_AGENT
from ..._stdlib import HTTPException
from . import manual, routes
from .wrong_logins import WrongLogins

MAX_BYTES = 32 << 20
"""The metrics are sorted by name, so the many of the storage engine come after all but those of the tasks."""
NEEDED = (b"boltdb_reads_total", b"http_", b"service_", b"task_")
SAMPLE = re.compile(r"(?:http_api_requests_total|http_write_request_count)\{(?P<labels>.*)\} (?P<value>[\d.e+]+)$")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
DISCARDED = "HTTP 200 from the web interface, which discards them"
WRITE_REFUSALS = {
    "403": "HTTP 403",
    "404": "HTTP 404",
    "422": "HTTP 422 (partial write: only valid fields and points are stored)",
}
"""By status. The server counts these without the client's name."""
PROGRAM_BY_LABEL = {"unknown": "", "Sha": "influx", "Date": "influx"}
"""The server counts a request under any word of its agent. The CLI's is "influx/2.7.5 (linux) Sha/... Date/..."."""
LOG_TIME = re.compile(r'\bts"?[=:]"?(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)')
REJECTED_TOKEN = re.compile(r'\bmsg"?[=:]"?Unauthorized\b')
"""The line of AuthenticationHandler.unauthorized(), as logfmt or JSON."""

Counter = collections.namedtuple("Counter", ["endpoint", "program", "refusal"])


class V2Reader(Reader):
    """probe: connects to the server's HTTP API. Reading the metrics needs no token."""

    def __init__(self, process, probe, timeout):
        # type: (dict[str, t.Any], t.Any, int) -> None
        super(V2Reader, self).__init__(process)
        self._probe = probe
        self._timeout = timeout
        self._created = time.time()
        self._wrong_logins = WrongLogins(self._metrics)

    def read(self, since):
        # type: (float) -> dict[str, t.Any]
        """Return the usage since the server's start, with a horizon if that is within the period."""
        horizons = []
        if self.started > since:
            cause = "2.x has no request log, and its counters begin with the server's start"
            horizons.append(new_horizon(self.started, cause))
        return new_usage(self.counters(), [self.counter_source()], horizons=horizons)

    def expects(self, use):
        # type: (dict[str, t.Any]) -> bool
        # 2.x lacks these statements. The plan has named their clients.
        return use["endpoint"] not in routes.STATEMENTS and manual.may_return(use)

    def hides_failures(self, use):
        # type: (dict[str, t.Any]) -> bool
        return use["endpoint"] in routes.HTTP_WRITES

    def failure_totals(self):
        # type: () -> Totals
        """Count the rejected tokens since this reader was created, and the wrong logins that it has waited for."""
        tail = log_tail.of_process(self.pid, self._created)
        if not tail:
            raise FleetError("the server's log goes to neither a file nor the journal", reason=NOT_RECORDED)
        with contextlib.closing(tail.lines):
            count = rejected_tokens(tail.lines, self._created)
        count += self._wrong_logins.count
        return Totals(errors=count, possible_writes=count, unread=count)

    def await_failures(self, seconds, clock):
        # type: (float, t.Any) -> None
        self._wrong_logins.watch(seconds, clock)

    def counters(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the uses that /metrics counts."""
        return uses_of(self._metrics())

    def _metrics(self):
        # type: () -> list[str]
        """Return the lines of /metrics that matter. Raises FleetError if it has no counters of requests."""
        try:
            with contextlib.closing(self._probe.connection(self._timeout)) as connection:
                connection.request("GET", "/metrics", headers={"Connection": "close", "User-Agent": USER_AGENT})
                response = connection.getresponse()
                body = response.read(MAX_BYTES)
        except (EnvironmentError, HTTPException) as error:
            raise FleetError("/metrics does not respond: {0}".format(error))
        if response.status == 403:
            raise FleetError("/metrics is off (metrics-disabled)", reason=NOT_RECORDED)
        if response.status >= 500:
            raise FleetError("/metrics responds with HTTP {0}".format(response.status))
        lines = [line.decode("utf-8", "replace") for line in io.BytesIO(body) if line.startswith(NEEDED)]
        # The collection's own requests are counted, so there is always a sample.
        if not any(line.startswith("http_api_requests_total{") and SAMPLE.match(line) for line in lines):
            raise FleetError("/metrics has no request counters", reason=NOT_RECORDED)
        return lines


def rejected_tokens(lines, since):
    # type: (t.Iterable[str], float) -> int
    """Count the rejected tokens since a time, in a log whose newest line comes first."""
    earliest = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(since))
    count = 0
    for line in lines:
        logged = LOG_TIME.search(line)
        if not logged:
            continue
        if logged.group(1) < earliest:
            break
        if REJECTED_TOKEN.search(line):
            count += 1
    return count


def uses_of(lines):
    # type: (t.Iterable[str]) -> list[dict[str, t.Any]]
    """Return the uses that the lines of /metrics count."""
    counts = collections.defaultdict(int)  # type: dict[Counter, int]
    for line in lines:
        sample = SAMPLE.match(line)
        if not sample:
            continue
        labels = collections.defaultdict(str, LABEL.findall(sample.group("labels")))  # type: dict[str, str]
        counter = _counter(labels)
        if not counter or not counter.endpoint:
            continue
        if counter not in counts and len(counts) >= MAX_USES:
            counter = counter._replace(program="")
        counts[counter] += int(float(sample.group("value")))
    _merge_runtimes(counts)
    counts[Counter("/ready", "curl", refusal="")] -= 1  # the package's unit waits for the start
    return [_use(counter, count) for counter, count in sorted(counts.items()) if count > 0]


def _merge_runtimes(counts):
    # type: (dict[Counter, int]) -> None
    """Move the requests that were counted under a runtime's name to its program, if that is a client."""
    programs = {counter.program for counter in counts}
    for counter in list(counts):
        program = PROGRAM_BY_RUNTIME.get(counter.program)
        if program in programs:
            counts[counter._replace(program=program)] += counts.pop(counter)


def _use(counter, count):
    # type: (Counter, int) -> dict[str, t.Any]
    use = new_use(count, writes=counter.endpoint in routes.HTTP_WRITES, **counter._asdict())
    use["volume"] = count
    if counter.refusal == DISCARDED:
        use["covers"] = [routes.PROM_WRITE, routes.PROM_READ]
    return use


def _counter(labels):
    # type: (dict[str, str]) -> t.Optional[Counter]
    """Return what a sample counts, or None if it is not about a client."""
    if labels["endpoint"]:  # writes after a successful login
        if labels["status"] not in WRITE_REFUSALS:
            return None
        return Counter(routes.endpoint_of(labels["endpoint"]), "", WRITE_REFUSALS[labels["status"]])

    endpoint = routes.endpoint_of(labels["path"])
    program = PROGRAM_BY_LABEL.get(labels["user_agent"], labels["user_agent"])
    if program == USER_AGENT or labels["method"] == "OPTIONS":
        return None
    if not program and labels["method"] == "GET":  # before 0.3.0, the collection had no name
        return None
    if labels["status"] != "2XX":
        return Counter(endpoint, program, "HTTP " + (labels["response_code"] or labels["status"]))
    if not endpoint or routes.ROUTES[endpoint].v2 == routes.WEB:  # the web interface hides the path
        if labels["method"] == "POST":
            return Counter(routes.PROM_WRITE, program, DISCARDED)
        return None
    return Counter(endpoint, program, "")
