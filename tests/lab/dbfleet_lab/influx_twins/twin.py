# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One of the three servers, as its clients see it. Times are in seconds."""

from __future__ import annotations

import csv
import json
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import closing
from http.client import HTTPException
from random import Random
from typing import Any, NamedTuple

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.influx_twins.work import HOURS, Work

DAY = 86400
IN_ADVANCE = 2400


class Point(NamedTuple):
    """The identity of a value in "out"."""

    name: str
    tags: str
    time: int


def lines(measurement: str, seconds: Iterable[int]) -> list[str]:
    """Return two series, whose values depend only on the time."""
    return [
        f"{measurement},host={host} v={Random(f'{host}{second}').randint(1, 99)} {second}000000000"
        for second in seconds
        for host in "ab"
    ]


class Twin:
    """A server with a client that writes "live" and reads "door". lead: the seconds by which the writer is ahead."""

    def __init__(self, connect: Callable[[], Influx], lead: int) -> None:
        self.connect = connect
        self.lead = lead
        self.written_until = 0
        self.backs_off = False
        """The client sets this when the server is away, and does not write until it is cleared."""
        self.statuses: set[int] = set()
        self.answers: set[tuple[float, ...]] = set()
        with closing(connect()) as client:
            self.org = influxdb2_fixture.set_up(client) if api.is_v2(client) else ""

    def query(self, statement: str, database: str = "raw") -> list[dict[str, Any]]:
        """Run InfluxQL."""
        with closing(self.connect()) as client:
            return client.query(statement, db=database, epoch="s")

    def write(self, database: str, points: list[str]) -> None:
        """Write line protocol."""
        with closing(self.connect()) as client:
            client.write(database, "", points)

    def call(self, method: str, path: str, body: object = None, **parameters: str) -> dict[str, Any]:
        """Use the API of 2.x."""
        with closing(self.connect()) as client:
            return api.call(client, method, path, body, **parameters)

    def load(self, now: int) -> None:
        """Create the databases and their data. "door" is deleted, and written again with another type."""
        for name, shard_hours in (("raw", 24), ("out", 24), ("aging", 1), ("house", 168)):
            if self.org:
                with closing(self.connect()) as client:
                    api.create_bucket(client, self.org, name, shard_hours=shard_hours)
            else:
                self.query(f"CREATE DATABASE {name} WITH SHARD DURATION {shard_hours}h")
        self.written_until = now - 20
        for measurement in ("steady", "purged"):
            self.write("raw", lines(measurement, range(self.written_until, now + IN_ADVANCE)))
        self.write("aging", lines("m", range(now - HOURS, now + IN_ADVANCE, 60)))
        self.write("out", lines("resuming", [self.written_until])[:1])
        self.write(
            "house", [f"{name} state=1i {day}000000000" for name in ("door", "roof") for day in (now - 8 * DAY, now)]
        )
        self.query("DROP MEASUREMENT door", "house")
        self.write("house", [f"door state=2.5 {now - 1}000000000"])

    def schedule(self, work: Work) -> None:
        """Create a task or a continuous query."""
        if self.org:
            self.call("POST", "tasks", {"orgID": self.org, "flux": work.text})
        else:
            self.query(work.text)

    def shorten_retention(self) -> None:
        """Let most of "aging" expire, as it would within some hours."""
        if self.org:
            [bucket] = self.call("GET", "buckets", name="aging")["buckets"]
            self.call(
                "PATCH", f"buckets/{bucket['id']}", {"retentionRules": [{"type": "expire", "everySeconds": 3600}]}
            )
        else:
            self.query("ALTER RETENTION POLICY autogen ON aging DURATION 1h")

    def values(self, measurement: str = "/.*/") -> dict[Point, float]:
        """Return the results of the scheduled work."""
        values = {}
        for series in self.query(f"SELECT v::float FROM {measurement} GROUP BY *", "out"):
            tags = ",".join(f"{key}={text}" for key, text in sorted(series.get("tags", {}).items()) if text)
            for moment, value in series["values"]:
                values[Point(series["name"], tags, moment)] = round(value, 6)
        return values

    def serve_client(self, done: threading.Event) -> None:
        """Write and read until the event is set."""
        while not done.wait(0.3):
            try:
                with closing(self.connect()) as client:
                    if not self.backs_off:
                        self._write_live(client)
                    self._read_door(client)
            except (OSError, HTTPException):
                self.backs_off = True

    def _write_live(self, client: Influx) -> None:
        seconds = range(self.written_until - 1, int(time.time()) + self.lead)
        response = client.request("POST", "/write", {"db": "raw"}, "\n".join(lines("live", seconds)).encode())
        self.statuses.add(response.status)
        if response.status == 204:
            self.written_until = seconds.stop

    def _read_door(self, client: Influx) -> None:
        if self.org:
            flux = 'from(bucket: "house") |> range(start: -30d) |> filter(fn: (r) => r._measurement == "door")'
            response = client.request(
                "POST", "/api/v2/query", {"orgID": self.org}, json.dumps({"query": flux}).encode()
            )
        else:
            response = client.request("GET", "/query", {"db": "house", "q": "SELECT state FROM door"})
        self.statuses.add(response.status)
        if response.status != 200 or "error" in response.body:
            return
        if self.org:
            self.answers.add(tuple(float(row["_value"]) for row in csv.DictReader(response.body.splitlines())))
        else:
            [result] = json.loads(response.body)["results"]
            self.answers.add(tuple(row[1] for series in result.get("series", ()) for row in series["values"]))
