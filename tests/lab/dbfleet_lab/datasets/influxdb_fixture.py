# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small InfluxDB data set with the edge cases that an upgrade or comparison can miss.

Names and values contain spaces, quotes, commas and non-ASCII letters. It has every field type, an empty database, extra
retention policies, about thirty shard groups since 2015, users, grants, a continuous query and a subscription. Series
and values depend on the node's name, so that mixed-up nodes are detected.
"""

from __future__ import annotations

import random
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone

from dbfleet_lab.clients.influxdb_api import Influx

ADMIN = ("admin", "lab-admin-pw")
BATCH = 5000
# The default retention policy, named OLD_AUTO before 1.0.
AUTO, OLD_AUTO = "autogen", "default"

SCHEMA = (
    'CREATE DATABASE "metrics"',
    'CREATE DATABASE "odd name-db"',
    'CREATE DATABASE "datenbank-ü"',
    'CREATE DATABASE "empty"',
    'CREATE RETENTION POLICY "one_week" ON "metrics" DURATION 7d REPLICATION {copies} SHARD DURATION 1d',
    'CREATE RETENTION POLICY "forever" ON "metrics" DURATION INF REPLICATION {copies} SHARD DURATION 30d',
)
USERS = (
    "CREATE USER \"reader\" WITH PASSWORD 'lab-reader-pw'",
    "CREATE USER \"writer\" WITH PASSWORD 'lab-writer-pw'",
    "CREATE USER \"we ird\" WITH PASSWORD 'lab-weird-pw'",
    'GRANT READ ON "metrics" TO "reader"',
    'GRANT WRITE ON "metrics" TO "writer"',
)
# The newest points are hours old, so the continuous query adds nothing during a test. The subscription has no listener
# and is created last, to keep the log quiet while loading.
EXTRAS = (
    'CREATE CONTINUOUS QUERY "cq mean usage" ON "metrics" BEGIN SELECT mean("usage") AS "usage" '
    'INTO "metrics"."forever"."cpu_1h" FROM "metrics"."autogen"."cpu" GROUP BY time(1h), * END',
    'CREATE SUBSCRIPTION "nobody" ON "metrics"."autogen" DESTINATIONS ALL \'http://127.0.0.1:9999\'',
)
NOTES = ("plain", 'say "hello", twice', "a, b and c = d", "back\\slash", "grün • 漢字 • emoji 🙂", "", " padded ")


@dataclass(frozen=True)
class PointRange:
    """Points of one measurement over one span of time."""

    database: str
    policy: str
    measurement: str
    start: datetime
    span: timedelta
    count: int


def load(influx: Influx, node: str, now: datetime, version: str, copies: int = 1, sparse: bool = False) -> int:
    """Load the data into one server, idempotently, with the given replication factor. Return the number of points written."""
    release = tuple(int(number) for number in version.split(".")[:2])
    auto = OLD_AUTO if release < (1, 0) else AUTO
    name, password = ADMIN
    # With authentication on, a server without users accepts exactly this statement, and only as its first.
    influx.query(f"CREATE USER \"{name}\" WITH PASSWORD '{password}' WITH ALL PRIVILEGES", tolerate="already exists")
    for statement in (*SCHEMA, *USERS):
        # Versions before 0.12 choose the durations of shards themselves.
        known = re.sub(" SHARD DURATION .*", "", statement) if release < (0, 12) else statement
        influx.query(known.format(copies=copies), tolerate="already exists")
    total = write_points(influx, node, now, auto, sparse)
    for statement in EXTRAS:
        influx.query(statement.replace(f'"{AUTO}"', f'"{auto}"'), tolerate="already exists")
    return total


def write_points(influx: Influx, node: str, now: datetime, auto: str = AUTO, sparse: bool = False) -> int:
    """Write the points, or a tenth of them, into existing databases, and return their number. auto: the name of the default policy."""
    total = 0
    for point_range in _point_ranges(now):
        lines = list(_lines(replace(point_range, count=point_range.count // 10) if sparse else point_range, node))
        for start in range(0, len(lines), BATCH):
            policy = auto if point_range.policy == AUTO else point_range.policy
            influx.write(point_range.database, policy, lines[start : start + BATCH])
        total += len(lines)
    return total


def _point_ranges(now: datetime) -> Iterator[PointRange]:
    week, day = timedelta(days=7), timedelta(days=1)
    recent = now.replace(minute=0, second=0, microsecond=0) - timedelta(hours=3)
    old = [datetime(year, month, 11, tzinfo=timezone.utc) for year in (2015, 2016, 2017) for month in (2, 6, 10)]
    for start in (*old, recent - 9 * week, recent - 3 * week, recent - week):
        yield PointRange("metrics", AUTO, "cpu", start, day, 1500)
    yield PointRange("metrics", AUTO, "disk io", recent - week, week, 2000)
    yield PointRange("metrics", AUTO, "wetter,außen=°C", datetime(2016, 2, 29, tzinfo=timezone.utc), week, 1000)
    yield PointRange("metrics", "one_week", "cpu", recent - 5 * day, 5 * day, 3000)
    yield PointRange("metrics", "forever", "cpu_1h", recent - 12 * week, 12 * week, 2000)
    yield PointRange(
        "odd name-db", AUTO, 'quo"ted, measurement', datetime(2017, 12, 30, tzinfo=timezone.utc), week, 2000
    )
    yield PointRange("datenbank-ü", AUTO, "温度", recent - 2 * week, 2 * week, 2000)


def _lines(point_range: PointRange, node: str) -> Iterator[str]:
    """Line protocol; the same node and stretch always give the same values."""
    chance = random.Random(f"{node} {point_range.database} {point_range.policy} {point_range.measurement}")
    series = list(_series(point_range.measurement, node))
    first, step = (
        int(point_range.start.timestamp()) * 10**9,
        int(point_range.span.total_seconds()) * 10**9 // point_range.count,
    )
    for number in range(point_range.count):
        usage, count, up = chance.uniform(-5, 100), chance.randrange(-(2**40), 2**40), chance.random() > 0.1
        note = re.sub(r'(["\\])', r"\\\1", chance.choice(NOTES))
        fields = f'usage={usage:.6f},count={count}i,is\\ up={"true" if up else "false"},note="{note}"'
        yield f"{series[number % len(series)]} {fields} {first + number * step}"


def _series(measurement: str, node: str) -> Iterator[str]:
    for core, place in enumerate(("Zürich, West", "a=b", 'quo"te', "plain")):
        tags = (("data center", place), ("host", node), ("core", f"cpu {core}"), ("größe", "µ"))
        pairs = [f"{_escape(key, ', =')}={_escape(value, ', =')}" for key, value in tags]
        yield ",".join([_escape(measurement, ", "), *pairs])


def _escape(text: str, special: str) -> str:
    return "".join(f"\\{letter}" if letter in special else letter for letter in text)
