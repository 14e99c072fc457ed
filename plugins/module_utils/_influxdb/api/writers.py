# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects current writers: HTTP clients by address, and points from other protocols by count."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import socket

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.threads import thread_pool
from ..._http import connection

INPUTS = ("collectd", "graphite", "opentsdb", "udp")
"""The services that take points by another protocol (influxdata/influxdb v1.8.10 services/)."""
HTTP = "httpd"
QUERY = u"; ".join(u"SHOW STATS FOR '{0}'".format(name) for name in INPUTS + (HTTP,))
"""Returns no row for a disabled service."""

Sample = collections.namedtuple("Sample", ["writes_by_client", "points_by_service", "total_points"])
"""What one server received during the sampling period. total_points: all points since its start."""


def read_writers(params, connect):
    # type: (dict[str, t.Any], t.Callable[[dict[str, t.Any]], t.Any]) -> dict[str, t.Any]
    """Return the result of influxdb_writers_info. connect builds the client for one server."""
    seconds = params["seconds"]
    # The server responds only after the sampling period.
    targets = [dict(target, timeout=target["timeout"] + seconds) for target in connection.targets(params, "data_nodes")]
    pool = thread_pool(len(targets))
    try:
        samples = pool.map(lambda target: _sample(connect(target), seconds), targets)
    finally:
        pool.terminate()

    writes_by_writer = {}  # type: dict[tuple[str, str], int]
    points_by_service = {}  # type: dict[str, int]
    for sample in samples:
        for client_name, writes in sample.writes_by_client.items():
            writer = address_and_user(client_name)
            writes_by_writer[writer] = writes_by_writer.get(writer, 0) + writes
        for service, points in sample.points_by_service.items():
            points_by_service[service] = points_by_service.get(service, 0) + points

    http_points = points_by_service.pop(HTTP, 0)
    writers = [
        {"address": address, "user": user or None, "writes": count}
        for (address, user), count in sorted(writes_by_writer.items())
    ]
    return {
        "http_points": http_points,
        "total_points": sum(sample.total_points for sample in samples),
        "writers": writers,
        "inputs": points_by_service,
    }


def _sample(client, seconds):
    # type: (t.Any, int) -> Sample
    """Watch one server for some seconds."""
    before = _point_counters(client)
    writes_by_client = client.writes(seconds)
    after = _point_counters(client)
    points_by_service = {service: max(0, after[service] - before.get(service, 0)) for service in after}
    return Sample(writes_by_client, points_by_service, total_points=sum(after.values()))


def _point_counters(client):
    # type: (t.Any) -> dict[str, int]
    """Return the points that each service of a server has received since its start."""
    points = {}  # type: dict[str, int]
    for row in client.query(QUERY):
        service = row["_name"]
        if service == HTTP:
            # After a failed write, some of its points may be stored.
            count = row["pointsWrittenOK"] + row["pointsWrittenFail"]
        else:
            count = row["pointsTx"]
        points[service] = points.get(service, 0) + count
    if HTTP not in points:  # the service that has just responded always has counters, so the response is incomplete
        message = "{0} returned no statistics of its HTTP service, so its writers are unknown".format(client.url)
        raise FleetError(message, remedy="check that SHOW STATS reaches the server, and run again", reason="server")
    return points


def address_and_user(name):
    # type: (str) -> tuple[str, str]
    """Split "user:address" or "address". Both may contain colons, so the longest valid address wins."""
    parts = name.split(u":")
    for address_start in range(len(parts)):
        address = u":".join(parts[address_start:])
        if _is_address(address):
            return address, u":".join(parts[:address_start])
    return name, u""


def _is_address(text):
    # type: (str) -> bool
    """Return whether a text is an IPv4 or IPv6 address, with or without a zone."""
    address, _percent, _zone = text.partition(u"%")
    for family in (socket.AF_INET, socket.AF_INET6):
        try:
            socket.inet_pton(family, address)
        except (socket.error, UnicodeError):
            continue
        return True
    return False
