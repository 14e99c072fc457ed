# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Continuous queries as operators write them, their data, and the dashboard that reads their results.

The queries follow the examples in InfluxDB 1.x's manual and the usual ones for Telegraf's data, with seconds in place of
minutes and hours. Nothing here uses code of the collection.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from http.client import HTTPException
from random import Random
from typing import Any

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.shell import LabError

BILLION = 10**9
LEAD = 4
"""Seconds by which points are written early, so that no run depends on when they arrive."""
LONGEST = 20
"""Seconds after which every query has finished an interval, apart from those of hours and more."""
SETTLED = LONGEST + 30 + 10
"""Seconds after which an interval has its final value, also from a task that waits for another."""
SCHEMA = (
    "CREATE DATABASE transportation",
    "CREATE RETENTION POLICY three_weeks ON transportation DURATION 3w REPLICATION 1",
    "CREATE DATABASE downsampled_transportation",
    "CREATE DATABASE telegraf WITH DURATION 2d NAME raw",
    "CREATE RETENTION POLICY month ON telegraf DURATION 30d REPLICATION 1",
    "CREATE RETENTION POLICY year ON telegraf DURATION 52w REPLICATION 1",
    "CREATE RETENTION POLICY peaks ON telegraf DURATION INF REPLICATION 1",
)
BUSES = "SELECT mean(passengers) INTO {} FROM bus_data GROUP BY time({})"
PLAIN = {
    ("transportation", "cq_basic"): ("", BUSES.format("average_passengers", "5s")),
    ("transportation", "cq_basic_rp"): ("", BUSES.format("three_weeks.average_passengers", "5s")),
    ("transportation", "cq_basic_br"): (
        "",
        "SELECT mean(*) INTO downsampled_transportation.autogen.:MEASUREMENT FROM /^bus/ GROUP BY time(5s), *",
    ),
    ("transportation", "cq_basic_offset"): ("", BUSES.format("offset_passengers", "10s, 3s")),
    ("transportation", "cq_advanced_every"): ("RESAMPLE EVERY 5s", BUSES.format("every_passengers", "20s")),
    ("transportation", "cq_advanced_for"): ("RESAMPLE FOR 10s", BUSES.format("for_passengers", "5s")),
    ("transportation", "cq_advanced_every_for"): ("RESAMPLE EVERY 10s FOR 15s", BUSES.format("both_passengers", "5s")),
    ("transportation", "cq_advanced_for_fill"): (
        "RESAMPLE FOR 10s",
        "SELECT mean(passengers) INTO filled_passengers FROM night_bus GROUP BY time(5s) fill(1000)",
    ),
    ("transportation", "cq_seven"): ("", BUSES.format("seven_passengers", "7s")),
    ("transportation", "cq_weekly"): ("", BUSES.format("weekly_passengers", "1w")),
    ("telegraf", "cq_month"): ("", "SELECT mean(*) INTO month.:MEASUREMENT FROM raw./.*/ GROUP BY time(5s), *"),
    ("telegraf", "cq_year"): ("", "SELECT mean(*) INTO year.:MEASUREMENT FROM month./.*/ GROUP BY time(20s), *"),
    ("telegraf", "cq_peaks"): ("", "SELECT max(*), min(*) INTO peaks.:MEASUREMENT FROM cpu, mem GROUP BY time(10s), *"),
    ("telegraf", "cpu total"): (
        "",
        "SELECT mean(usage_user) AS usage_user, max(usage_user) AS peak, last(usage_idle) INTO peaks.cpu_total"
        " FROM cpu WHERE cpu = 'cpu-total' GROUP BY time(5s), host",
    ),
    ("telegraf", "busy cores"): (
        "",
        "SELECT count(usage_user) INTO peaks.busy FROM cpu WHERE cpu != 'cpu-total' AND usage_idle < 40"
        " GROUP BY time(5s), dc fill(0)",
    ),
    ("telegraf", "traffic"): (
        "",
        "SELECT sum(bytes_recv), sum(bytes_sent), spread(drop_in) INTO peaks.traffic FROM net"
        " WHERE interface =~ /^eth/ GROUP BY time(10s), host",
    ),
    ("telegraf", "latency"): (
        "",
        "SELECT percentile(response_time, 95) AS p95, median(response_time), stddev(response_time)"
        " INTO peaks.latency FROM http_response WHERE result_type = 'success' GROUP BY time(10s), server",
    ),
    ("telegraf", "states"): ("", "SELECT first(*), last(*) INTO peaks.states FROM http_response GROUP BY time(10s)"),
    ("telegraf", "peak of peaks"): ("", "SELECT max(peak) INTO peaks.fleet FROM peaks.cpu_total GROUP BY time(20s)"),
    ("telegraf", "daily"): ("", "SELECT mean(used) INTO peaks.daily FROM mem GROUP BY time(1d), host"),
}
"""RESAMPLE and the statement, by database and name. A query follows those whose output it reads."""
NOT_PLAIN = {
    ("telegraf", "rates"): (
        "",
        "SELECT non_negative_derivative(max(bytes_recv), 1s) INTO peaks.rates FROM net GROUP BY time(5s), *",
    ),
    ("telegraf", "local days"): (
        "",
        "SELECT mean(used) INTO peaks.local FROM mem GROUP BY time(1d) tz('Europe/Berlin')",
    ),
}
STOPPED_TARGETS = ("rates", "local")
TARGETS = (
    ("transportation", "autogen./passengers/"),
    ("transportation", "three_weeks./.*/"),
    ("downsampled_transportation", "autogen./.*/"),
    *(("telegraf", f"{policy}./.*/") for policy in ("month", "year", "peaks")),
)


def create(influx: Influx, queries: dict[tuple[str, str], tuple[str, str]]) -> None:
    """Create the databases and some queries."""
    for statement in SCHEMA:
        influx.query(statement)
    for (database, name), (resample, select) in queries.items():
        influx.query(f'CREATE CONTINUOUS QUERY "{name}" ON {database} {resample} BEGIN {select} END')


def points(second: int) -> dict[str, list[str]]:
    """Return by database the points of a second, which are the same for every server."""
    random = Random(second)
    buses = [f"bus_data,route={route} passengers={random.randrange(50)}i,complaints=1.5" for route in "ab"]
    if second % 15 < 5:
        buses.append(f"night_bus passengers={random.randrange(9)}i")
    metrics = []
    for host in ("host=a,dc=east", "host=b,dc=east", "host=c"):
        for cpu in ("cpu-total", "cpu0", "cpu1"):
            metrics.append(f"cpu,{host},cpu={cpu} usage_user={random.random() * 50},usage_idle={random.random() * 99}")
        metrics.append(f"mem,{host} used={random.randrange(1 << 34)}i,swapping={random.random() < 0.2}")
        for interface in ("eth0", "eth1", "lo"):
            counters = ",".join(f"{name}={random.randrange(9999)}i" for name in ("bytes_recv", "bytes_sent", "drop_in"))
            metrics.append(f"net,{host},interface={interface} {counters}")
        result = random.choice(("success", "success", "timeout"))
        fields = f'response_time={random.random()},result_type="{result}",ok={result == "success"}'
        metrics.append(f"http_response,{host},server=shop {fields}")
    stamp = f" {second * BILLION}"
    return {"transportation": [line + stamp for line in buses], "telegraf": [line + stamp for line in metrics]}


def write(influx: Influx, seconds: range) -> None:
    """Write the points of some seconds."""
    by_second = [points(second) for second in seconds]
    for database in ("transportation", "telegraf"):
        influx.write(database, "", [line for lines in by_second for line in lines[database]])


@contextmanager
def writing(connect: Callable[[], Influx], first: int) -> Iterator[None]:
    """Write the points of every second from the first during the block. Those that fail are sent again."""
    ended = threading.Event()

    def run() -> None:
        start = first
        while not ended.wait(0.5):
            seconds = range(start, int(time.time()) + LEAD + 1)
            try:
                if seconds:
                    with closing(connect()) as influx:
                        write(influx, seconds)
                    start = seconds.stop
            except (LabError, OSError, HTTPException):
                continue

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def dashboard(influx: Influx, start: int, end: int) -> dict[tuple[Any, ...], Any]:
    """Return the values of the plain queries in a period, with ten digits, and the types of their fields."""
    values: dict[tuple[Any, ...], Any] = {}
    for database, source in TARGETS:
        statement = f"SELECT * FROM {source} WHERE time >= {start}s AND time < {end}s GROUP BY *"
        for series in influx.query(statement, db=database, epoch="s"):
            tags = tuple(sorted(tag for tag in series.get("tags", {}).items() if tag[1]))
            for second, *row in series["values"]:
                for field, value in zip(series["columns"][1:], row, strict=True):
                    if value is not None and series["name"] not in STOPPED_TARGETS:
                        rounded = float(f"{value:.10g}") if isinstance(value, float) else value
                        values[database, source, series["name"], tags, field, second] = rounded
        names = {key[2] for key in values if key[:2] == (database, source)}
        for series in influx.query(f"SHOW FIELD KEYS FROM {source}", db=database):
            if series["name"] in names:
                values[database, source, series["name"], "types"] = series["values"]
    return values


def differences(ours: Influx, twin: Influx, start: int, end: int) -> list[str]:
    """Return how the dashboards of two servers differ. Every query that runs within LONGEST must have rows."""
    own, expected = dashboard(ours, start, end), dashboard(twin, start, end)
    assert len({key[:3] for key in expected}) >= 24, sorted({key[:3] for key in expected})
    keys = sorted({*own, *expected}, key=str)
    return [f"{key}: {own.get(key)}, not {expected.get(key)}" for key in keys if own.get(key) != expected.get(key)]
