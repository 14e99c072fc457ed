# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads how clients use InfluxDB 2, from /metrics. It has no request log, and does not count failed logins."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import io
import re

try:
    from http.client import HTTPException
except ImportError:  # Python 2.7
    from httplib import HTTPException  # type: ignore[import-not-found, no-redef]

from ..._clients.reader import Reader
from ..._clients.usage import MAX_USES, new_usage, new_use
from ..._errors import FleetError
from ..._http.connection import USER_AGENT
from . import routes

try:
    from typing import Any, Dict, Iterable, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_BYTES = 32 << 20
"""The metrics are sorted by name, so the many of the storage engine come after those that are needed."""
SAMPLE = re.compile(r"(http_api_requests_total|http_write_request_count)\{(.*)\} ([\d.e+]+)$")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
DISCARDED = "HTTP 200 from the web interface, which discards them"


class V2Reader(Reader):
    def __init__(self, process, probe, timeout):
        # type: (Dict[str, Any], Any, int) -> None
        super(V2Reader, self).__init__(process)
        self._probe, self._timeout = probe, timeout

    def read(self, since):
        # type: (float) -> Dict[str, Any]
        return new_usage(self.counters(), [self.counter_source()])

    def counters(self):
        # type: () -> List[Dict[str, Any]]
        try:
            with contextlib.closing(self._probe.connection(self._timeout)) as connection:
                connection.request("GET", "/metrics", headers={"Connection": "close", "User-Agent": USER_AGENT})
                response = connection.getresponse()
                body = response.read(MAX_BYTES)
        except (EnvironmentError, HTTPException) as error:
            raise FleetError("/metrics does not respond: {0}".format(error))
        if b"\nhttp_api_requests_total{" not in body:
            raise FleetError(
                "/metrics is off (metrics-disabled)" if response.status == 403 else "/metrics has no request counters"
            )
        return uses_of(line.decode("utf-8", "replace") for line in io.BytesIO(body) if line.startswith(b"http_"))


def uses_of(lines):
    # type: (Iterable[str]) -> List[Dict[str, Any]]
    counts = collections.defaultdict(int)  # type: Dict[Tuple[str, str, str], int]
    for sample in filter(None, map(SAMPLE.match, lines)):
        key = _key(collections.defaultdict(str, LABEL.findall(sample.group(2))))
        if key and key[0]:
            counts[key if key in counts or len(counts) < MAX_USES else (key[0], "", key[2])] += int(
                float(sample.group(3))
            )
    counts["/ready", "curl", ""] -= 1  # the package's unit waits for the start
    uses = []
    for (endpoint, program, refusal), count in sorted(one for one in counts.items() if one[1] > 0):
        use = dict(
            new_use(count, endpoint in routes.HTTP_WRITES, endpoint=endpoint, program=program, refusal=refusal),
            volume=count,
        )
        uses.append(dict(use, covers=[routes.PROM_WRITE, routes.PROM_READ]) if refusal == DISCARDED else use)
    return uses


def _key(labels):
    # type: (Dict[str, str]) -> Optional[Tuple[str, str, str]]
    """Return the endpoint, the program and the refusal, or None for a sample that is not about a client."""
    if labels["endpoint"]:  # writes after a successful login
        return (
            (routes.endpoint_of(labels["endpoint"]), "", "HTTP " + labels["status"])
            if labels["status"] in ("403", "404")
            else None
        )
    endpoint, program = (
        routes.endpoint_of(labels["path"]),
        "" if labels["user_agent"] == "unknown" else labels["user_agent"],
    )
    is_own = program == USER_AGENT or (
        not program and labels["method"] == "GET"
    )  # before 0.3.0, the collection had no name
    if is_own or labels["method"] == "OPTIONS":
        return None
    if labels["status"] != "2XX":
        return endpoint, program, "HTTP " + (labels["response_code"] or labels["status"])
    if not endpoint or routes.ROUTES[endpoint].v2 == routes.WEB:  # the web interface hides the path
        return (routes.PROM_WRITE, program, DISCARDED) if labels["method"] == "POST" else None
    return endpoint, program, ""
