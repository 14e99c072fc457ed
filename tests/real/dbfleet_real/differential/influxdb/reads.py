# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cases that read from InfluxDB: InfluxQL, its parameters and formats, logins, Flux, and the other endpoints."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from dbfleet_real.differential.experiment import Case
from dbfleet_real.differential.influxdb import fixture
from dbfleet_real.differential.influxdb.requests import flux, posted_form, prometheus_read, query, statement
from dbfleet_real.differential.protocol import Request, basic, bearer, json_request

RANGE = "time >= '2020-09-14T00:00:00Z' AND time < '2020-09-14T02:00:00Z'"
HOST_A = f"FROM cpu WHERE host = 'a' AND {RANGE}"
SIMPLE = "SELECT * FROM cpu WHERE host = 'a' LIMIT 3"

SELECTS = {
    "all fields": "SELECT * FROM cpu",
    "by all tags": "SELECT * FROM cpu GROUP BY *",
    "tag and field": 'SELECT host, "load" AS value FROM cpu LIMIT 4',
    "only a tag": "SELECT host FROM cpu",
    "only time": "SELECT time FROM cpu",
    "time alias": "SELECT time AS moment, load FROM cpu LIMIT 2",
    "a field twice": "SELECT load, load FROM cpu LIMIT 2",
    "several measurements": "SELECT * FROM mem, twin",
    "measurement regex": "SELECT * FROM /^me/",
    "field regex": "SELECT /^n/ FROM cpu LIMIT 2",
    "tag regex": "SELECT count(load) FROM cpu GROUP BY /^reg/",
    "casts": "SELECT load::integer, n::float, host::tag FROM cpu LIMIT 3",
    "tag and field of one name": "SELECT * FROM twin",
    "types that differ by shard": "SELECT * FROM mixed",
    "sum of types that differ by shard": "SELECT sum(value), count(value) FROM mixed",
    "extreme numbers": "SELECT * FROM extreme",
    "escaped names": 'SELECT * FROM "odd name,ü" GROUP BY *',
    "before 1970": "SELECT * FROM ancient",
    "other policy": "SELECT * FROM rollup.cpu",
    "tags that differ by policy": "SELECT * FROM disk",
    "by tags that differ by policy": "SELECT * FROM disk GROUP BY *",
    "finite policy": "SELECT * FROM week.recent",
    "two policies": "SELECT * FROM raw.mem, rollup.only_rollup",
    "full name": "SELECT * FROM plant.rollup.cpu",
    "default policy by omission": "SELECT * FROM plant..mem",
    "other database": 'SELECT count(value) FROM "web services-ü".raw.many',
    "two databases": "SELECT * FROM plant.raw.mem, scratch.raw.source",
    "forbidden database": "SELECT * FROM private.raw.secret",
    "forbidden database in a subquery": "SELECT * FROM (SELECT * FROM private.raw.secret)",
    "unknown measurement": "SELECT * FROM absent",
    "unknown field": "SELECT absent FROM cpu",
    "unknown policy": "SELECT * FROM absent.cpu",
    "unknown database": "SELECT * FROM absent.raw.cpu",
    "descending": "SELECT load FROM cpu ORDER BY time DESC LIMIT 3",
    "offset": "SELECT load FROM cpu LIMIT 3 OFFSET 2",
    "series limit": "SELECT load FROM cpu GROUP BY * LIMIT 1 SLIMIT 2 SOFFSET 1",
    "descending by tag": "SELECT load FROM cpu GROUP BY host ORDER BY time DESC LIMIT 1",
    "order by a field": "SELECT load FROM cpu ORDER BY load",
    "arithmetic": "SELECT load * 2 + 1, n / 2, n - load FROM cpu LIMIT 3",
    "modulo and bits": "SELECT n % 3, n & 6, n | 1, n ^ 1 FROM cpu LIMIT 3",
    "division by zero": "SELECT load / 0, n / 0 FROM cpu LIMIT 2",
    "arithmetic with a missing value": "SELECT used + free FROM mem",
    "arithmetic on a string": "SELECT note + 1 FROM cpu LIMIT 1",
    "integer overflow": "SELECT most + 1 FROM extreme",
    "aggregate and field": "SELECT mean(load), n FROM cpu",
    "selector and field": "SELECT max(n), host, load FROM cpu",
    "aggregate of all fields": "SELECT mean(*) FROM cpu",
    "count of all fields": "SELECT count(*) FROM cpu",
    "aggregate of a string": "SELECT mean(note) FROM cpu",
    "selectors of a boolean": "SELECT min(ok), max(ok) FROM cpu",
    "selectors of a string": "SELECT first(note), last(note) FROM cpu",
    "arithmetic on aggregates": "SELECT sum(n) / count(n), max(load) - min(load) FROM cpu",
    "unknown function": "SELECT absent(load) FROM cpu",
    "subquery": "SELECT max(mean) FROM (SELECT mean(load) FROM cpu GROUP BY host)",
    "subquery with windows": f"SELECT sum(m) FROM (SELECT max(n) AS m FROM cpu GROUP BY time(30m), host) WHERE {RANGE} GROUP BY time(1h)",
    "subquery with a condition": "SELECT * FROM (SELECT load, host FROM cpu) WHERE host = 'b' AND load > 5",
    "subquery in another order": "SELECT * FROM (SELECT load FROM cpu ORDER BY time DESC) LIMIT 2",
    "descending subquery": "SELECT load FROM (SELECT load FROM cpu) ORDER BY time DESC LIMIT 2",
    "subquery with top": "SELECT top FROM (SELECT top(n, host, 2) FROM cpu) GROUP BY host",
    "two subqueries": "SELECT * FROM (SELECT count(load) FROM cpu), (SELECT count(used) FROM mem)",
    "time zone": f"SELECT count(n) {HOST_A} GROUP BY time(1d) tz('America/Chicago')",
    "unknown time zone": "SELECT n FROM cpu tz('Absent/Zone')",
    "window offset": f"SELECT count(n) {HOST_A} GROUP BY time(1h, 15m)",
    "windows without a range": "SELECT count(used) FROM mem GROUP BY time(520w) fill(none)",
    "windows without an aggregate": f"SELECT n {HOST_A} GROUP BY time(1h)",
    "descending windows": f"SELECT mean(n) {HOST_A} GROUP BY time(10m) fill(previous) ORDER BY time DESC",
    "unknown tag in GROUP BY": "SELECT count(n) FROM cpu GROUP BY absent",
    "comments": "/* first */ SELECT count(n) FROM cpu -- last",
    "lower case and line breaks": "select count(n)\nfrom cpu\n;",
    "several statements": "SELECT count(n) FROM cpu; SHOW FIELD KEYS FROM mem; SELECT * FROM absent",
    "a failing statement among others": "SELECT count(n) FROM cpu; SELECT mean(note) FROM cpu; SELECT * FROM mem",
    "syntax error": "SELECT FROM",
    "no statement": "",
    "only a semicolon": ";",
}
CONDITIONS = {
    "tag": "host = 'b'",
    "other tag": "host != 'a'",
    "missing tag": "region = ''",
    "regex": "host =~ /^(a|c)$/",
    "negated regex": "region !~ /east/",
    "empty regex": "region =~ /.*/",
    "field": "load > 5 AND n <= 50",
    "string": "note = 's1'",
    "string regex": "note =~ /1/",
    "boolean": "ok = true",
    "tag or field": "host = 'c' OR load > 9",
    "two tags": "host = region",
    "tag order": "host > 'a'",
    "tag inside &": "true & ((1 != 0) AND (region != 'west'))",
    "tag inside |": "(region = '') | (host = 'c')",
    "missing tag or field": "region != 'west' OR load > 9",
    "arithmetic": "load * 2 > n",
    "number for a tag": "host = 1",
    "double quotation marks": 'host = "a"',
    "unknown key": "absent != 'x'",
    "constant": "1 = 1",
    "exact time": "time = '2020-09-14T00:10:00Z'",
    "date": "time >= '2020-09-15'",
    "time with a space": "time >= '2020-09-14 01:00:00'",
    "time with an offset": "time >= '2020-09-14T03:00:00+02:00'",
    "epoch": "time >= 1600045200s AND time <= 1600046400000ms",
    "now": "time < now() - 1d",
    "either time": "time = '2020-09-14T00:10:00Z' OR time = '2020-09-14T00:20:00Z'",
    "time or tag": "time > '2020-09-15' OR host = 'b'",
    "other time": "time != '2020-09-14T00:10:00Z'",
    "invalid time": "time > 'yesterday'",
}
FUNCTIONS = (
    *(f"{name}(load)" for name in ("count", "sum", "mean", "median", "mode", "spread", "stddev", "integral")),
    *(f"{name}(load)" for name in ("first", "last", "min", "max", "distinct")),
    *(f"{name}(n)" for name in ("derivative", "non_negative_derivative", "difference", "non_negative_difference")),
    *(f"{name}(n)" for name in ("cumulative_sum", "elapsed", "abs", "round", "floor", "ceil", "sqrt", "ln", "sin")),
    *(f"{name}(n, 3)" for name in ("top", "bottom", "moving_average", "pow", "log", "exponential_moving_average")),
    *(
        f"{name}(n, 3)"
        for name in ("relative_strength_index", "chande_momentum_oscillator", "kaufmans_efficiency_ratio")
    ),
    "count(distinct(note))",
    "percentile(load, 90)",
    "sample(n, 100)",
    "count_hll(sum_hll(n))",
)
WINDOWED = (
    "mean(load)",
    "last(note)",
    "derivative(max(n), 1m)",
    "moving_average(mean(n), 2)",
    "holt_winters(mean(n), 2, 0)",
)
FILLS = ("null", "none", "0", "previous", "linear")
SHOWS = (
    "DATABASES",
    "RETENTION POLICIES",
    "RETENTION POLICIES ON plant",
    "RETENTION POLICIES ON private",
    "RETENTION POLICIES ON absent",
    "MEASUREMENTS",
    "MEASUREMENTS ON private",
    "MEASUREMENTS ON absent",
    "MEASUREMENTS ON plant.rollup",
    "MEASUREMENTS ON plant.*",
    "MEASUREMENTS WITH MEASUREMENT =~ /m/ LIMIT 2 OFFSET 1",
    "MEASUREMENTS WHERE host = 'b'",
    "SERIES",
    "SERIES FROM cpu WHERE region = 'east' LIMIT 1",
    "SERIES FROM rollup.disk",
    "SERIES WHERE time > '2020-09-21' AND time < '2020-09-27'",
    "SERIES WHERE load > 1",
    "TAG KEYS",
    "TAG KEYS FROM mem",
    "TAG KEYS FROM disk",
    "TAG KEYS FROM rollup.disk",
    "TAG KEYS ON private",
    "TAG KEYS FROM mem WHERE host = 'a' LIMIT 1",
    "TAG VALUES WITH KEY = host",
    "TAG VALUES FROM mem WITH KEY = host",
    "TAG VALUES FROM rollup.cpu WITH KEY = host",
    "TAG VALUES FROM raw.disk WITH KEY = tier",
    "TAG VALUES FROM only_rollup WITH KEY = site",
    "TAG VALUES FROM cpu WITH KEY IN (host, region) WHERE region = 'east'",
    "TAG VALUES FROM cpu WITH KEY =~ /reg/ LIMIT 1 OFFSET 1",
    "TAG VALUES FROM cpu WITH KEY = host WHERE time > '2020-09-21' AND time < '2020-09-27'",
    "FIELD KEYS",
    "FIELD KEYS FROM rollup.cpu",
    "FIELD KEYS FROM mixed",
    "FIELD KEYS ON private",
    *(
        f"{noun} {exact}CARDINALITY"
        for noun in ("SERIES", "MEASUREMENT", "TAG KEY", "FIELD KEY")
        for exact in ("", "EXACT ")
    ),
    "SERIES CARDINALITY FROM cpu",
    "TAG VALUES CARDINALITY WITH KEY = host",
    "TAG VALUES EXACT CARDINALITY WITH KEY = host",
    "USERS",
    "GRANTS FOR nobody",
    "GRANTS FOR absent",
    "CONTINUOUS QUERIES",
    "SUBSCRIPTIONS",
)
SHOWS_OF_STATE = ("SHARDS", "SHARD GROUPS", "QUERIES", "STATS", "STATS FOR 'httpd'", "DIAGNOSTICS", "SERVERS")

CPU = 'from(bucket: "plant/raw") |> range(start: 2020-09-14T00:00:00Z, stop: 2020-09-14T02:00:00Z)'
LOAD = CPU + ' |> filter(fn: (r) => r._measurement == "cpu" and r._field == "load")'
FLUX = {
    "filter": LOAD,
    "default policy": LOAD.replace("plant/raw", "plant") + " |> count()",
    "other policy": CPU.replace("plant/raw", "plant/rollup"),
    "forbidden bucket": CPU.replace("plant/raw", "private/raw"),
    "unknown bucket": CPU.replace("plant/raw", "absent/raw"),
    "no range": 'from(bucket: "plant/raw")',
    "syntax error": "from(",
    "type error": LOAD + ' |> map(fn: (r) => ({r with _value: r._value + "x"}))',
    "mean": LOAD + " |> mean()",
    "last": LOAD + " |> last()",
    "windows": LOAD + " |> aggregateWindow(every: 10m, fn: mean)",
    "windows with counts": LOAD + " |> aggregateWindow(every: 1h, fn: count, createEmpty: false)",
    "group": LOAD + ' |> group(columns: ["region"]) |> sum()',
    "pivot": LOAD + ' |> pivot(rowKey: ["_time"], columnKey: ["_field"], valueColumn: "_value") |> limit(n: 2)',
    "map": LOAD + " |> map(fn: (r) => ({r with _value: r._value * 2.0})) |> limit(n: 2)",
    "derivative": LOAD + " |> derivative(unit: 1m, nonNegative: true)",
    "sort": LOAD + ' |> group() |> sort(columns: ["_time"], desc: true) |> limit(n: 3)',
    "quantile": LOAD + ' |> quantile(q: 0.5, method: "exact_mean")',
    "join": f'a = {LOAD} |> last()\nb = {LOAD} |> first()\njoin(tables: {{a: a, b: b}}, on: ["host"])'
    ' |> keep(columns: ["host", "_value_a"])',
    "tag values": 'import "influxdata/influxdb/v1"\nv1.tagValues(bucket: "plant/raw", tag: "region", start: -15000d)',
    "strings": 'import "strings"\n' + LOAD + " |> last() |> map(fn: (r) => ({r with up: strings.toUpper(v: r.host)}))",
    "buckets": 'buckets() |> filter(fn: (r) => r.name =~ /^plant.r/) |> sort(columns: ["name"]) |> keep(columns: ["name"])',
}


def cases() -> Iterator[Case]:
    yield from _influxql()
    yield from _parameters()
    yield from _logins()
    yield from _flux()
    yield from _endpoints()


def _influxql() -> Iterator[Case]:
    for name, text in SELECTS.items():
        yield Case(f"select: {name}", query(text))
    for name, condition in CONDITIONS.items():
        yield Case(f"where: {name}", query(f"SELECT load FROM cpu WHERE {condition}"))
    for call in FUNCTIONS:
        yield Case(f"function: {call}", query(f"SELECT {call} {HOST_A}"))
    for call in WINDOWED:
        yield Case(f"windows: {call}", query(f"SELECT {call} {HOST_A} GROUP BY time(20m)"))
    for fill in FILLS:
        text = f"SELECT mean(load), count(n) {HOST_A} GROUP BY time(10m) fill({fill})"
        yield Case(f"fill: {fill}", query(text))
    for subject in SHOWS:
        yield Case(f"SHOW {subject}", query(f"SHOW {subject}"))
    for subject in SHOWS_OF_STATE:
        yield Case(f"SHOW {subject}", query(f"SHOW {subject}"), view=_columns)
    for verb in ("EXPLAIN", "EXPLAIN ANALYZE"):
        yield Case(verb, query(f"{verb} SELECT count(n) FROM cpu"), view=_columns)
    yield Case("select: _internal", query("SELECT * FROM absent", "_internal"))


def _parameters() -> Iterator[Case]:
    for epoch in ("ns", "n", "u", "us", "µ", "ms", "s", "m", "h", "rfc3339", "bad"):
        yield Case(f"query: epoch={epoch}", query("SELECT whole FROM extreme", epoch=epoch))
    for time_format in ("epoch", "rfc3339", "bad"):
        yield Case(f"query: time_format={time_format}", query(SIMPLE, time_format=time_format))
    formats = {
        "csv": "application/csv",
        "text/csv": "text/csv",
        "msgpack": "application/x-msgpack",
        "json": "application/json",
        "anything": "*/*",
        "a list": "text/html, application/x-msgpack;q=0.5, application/json;q=0.9",
        "unknown": "application/xml",
    }
    for name, media_type in formats.items():
        yield Case(f"accept {name}: rows", query(SIMPLE, headers={"Accept": media_type}))
    for name in ("csv", "msgpack"):
        accept = {"Accept": formats[name]}
        yield Case(f"accept {name}: epoch", query(SIMPLE, headers=accept, epoch="s"))
        yield Case(f"accept {name}: chunks", query(SIMPLE, headers=accept, chunked="true", chunk_size="2"))
        for subject in (
            "extreme numbers",
            "escaped names",
            "several statements",
            "aggregate of a string",
            "syntax error",
        ):
            yield Case(f"accept {name}: {subject}", query(SELECTS[subject], headers=accept))
    bound = {
        "values": (
            "SELECT n FROM cpu WHERE host = $host AND load > $load AND ok = $ok",
            {"host": "a", "load": 1.5, "ok": True},
        ),
        "time": ("SELECT n FROM cpu WHERE time > $start", {"start": "2020-09-15T00:00:00Z"}),
        "identifier": ("SELECT $field FROM mem", {"field": {"identifier": "used"}}),
        "duration": (f"SELECT count(n) {HOST_A} GROUP BY time($width)", {"width": {"duration": "1h"}}),
        "missing": ("SELECT n FROM cpu WHERE host = $host", {}),
    }
    for name, (text, values) in bound.items():
        yield Case(f"bound parameter: {name}", query(text, params=json.dumps(values)))
    upload = f'--part\r\nContent-Disposition: form-data; name="q"; filename="q"\r\n\r\n{SIMPLE}\r\n--part--\r\n'
    many = "SELECT value FROM many"
    requests = {
        "invalid params": query(SIMPLE, params="{"),
        "no database": query(SIMPLE, ""),
        "no database, full name": query("SELECT * FROM plant.raw.mem", ""),
        "no database, SHOW DATABASES": query("SHOW DATABASES", ""),
        "no database, SHOW MEASUREMENTS": query("SHOW MEASUREMENTS", ""),
        "unknown database": query(SIMPLE, "absent"),
        "unknown database, full name": query("SELECT * FROM plant.raw.mem", "absent"),
        "forbidden database": query("SELECT * FROM secret", "private"),
        "rp": query("SELECT * FROM cpu LIMIT 1", rp="rollup"),
        "rp, SHOW MEASUREMENTS": query("SHOW MEASUREMENTS", rp="rollup"),
        "rp, SHOW TAG KEYS": query("SHOW TAG KEYS", rp="rollup"),
        "unknown rp": query(SIMPLE, rp="absent"),
        "pretty": query(SIMPLE, pretty="true"),
        "chunks": query(SIMPLE, chunked="true", chunk_size="2"),
        "chunks of several statements": query(SELECTS["several statements"], chunked="true"),
        "invalid chunk size": query(SIMPLE, chunked="true", chunk_size="x"),
        "chunked=false": query(SIMPLE, chunked="false"),
        "gzip": query(SIMPLE, headers={"Accept-Encoding": "gzip"}),
        "origin": query(SIMPLE, headers={"Origin": "http://dashboard.example"}),
        "async": statement(SIMPLE, "plant", **{"async": "true"}),
        "POST": statement(SIMPLE, "plant"),
        "POST with a form": posted_form(SIMPLE, epoch="ms"),
        "POST with the database in the form": Request(
            "POST", "/query", "db=plant&q=SELECT+*+FROM+mem", posted_form("").headers
        ),
        "POST with a file": Request(
            "POST", "/query?db=plant", upload, {"Content-Type": "multipart/form-data; boundary=part"}
        ),
        "POST with a plain body": Request(
            "POST", "/query?db=plant", SIMPLE, {"Content-Type": "application/vnd.influxql"}
        ),
        "unescaped semicolon": Request("GET", "/query?db=plant&q=SELECT+*+FROM+mem;"),
        "trailing slash": Request("GET", "/query/?db=plant&q=SELECT+*+FROM+mem"),
        "double slash": Request("GET", "//query?db=plant&q=SELECT+*+FROM+mem"),
        "PUT": Request("PUT", query(SIMPLE).target),
        "HEAD": Request("HEAD", query(SIMPLE).target),
    }
    for name, request in requests.items():
        yield Case(f"query: {name}", request)
    yield Case("query: over 10,000 rows", query(many, fixture.ODD_DATABASE), view=_row_counts)
    yield Case("query: over 10,000 rows in chunks", query(many, fixture.ODD_DATABASE, chunked="true"), view=_row_counts)


def _logins() -> Iterator[Case]:
    password = fixture.PASSWORDS["owner"]
    year_2100 = 4_102_444_800
    headers = {
        "Token USER:PASSWORD": {"Authorization": f"Token owner:{password}"},
        "JWT": bearer(fixture.SHARED_SECRET, username="owner", exp=year_2100),
        "expired JWT": bearer(fixture.SHARED_SECRET, username="owner", exp=1),
        "JWT without expiry": bearer(fixture.SHARED_SECRET, username="owner"),
        "JWT with another secret": bearer("another", username="owner", exp=year_2100),
        "short password": basic("short", fixture.PASSWORDS["short"]),
        "special characters": basic("ü ser", fixture.PASSWORDS["ü ser"]),
        "unknown user": basic("absent", password),
        "empty password": basic("owner", ""),
        "lower-case scheme": {"Authorization": basic("owner", password)["Authorization"].replace("Basic", "basic")},
        "invalid header": {"Authorization": "Basic !"},
    }
    requests = {name: query(SIMPLE, headers=header) for name, header in headers.items()}
    requests |= {
        "u and p": query(SIMPLE, u="owner", p=password),
        "u and p with special characters": query(SIMPLE, u="ü ser", p=fixture.PASSWORDS["ü ser"]),
        "u and p in a form": posted_form(SIMPLE, u="owner", p=password),
        "u without p": query(SIMPLE, u="owner"),
        "u and p beside a wrong header": query(SIMPLE, headers=basic("proxy", "its-password"), u="owner", p=password),
        "wrong u and p beside a header": query(SIMPLE, headers=basic("owner", password), u="root", p="root"),
    }
    for name, request in requests.items():
        yield Case(f"login: {name}", request, logins=["none"])


def _flux() -> Iterator[Case]:
    for name, script in FLUX.items():
        yield Case(f"flux: {name}", flux(script), view=_records)
    script = Request("POST", "/api/v2/query?org=acme", FLUX["filter"], {"Content-Type": "application/vnd.flux"})
    yield Case("flux: plain script", script)
    dialect = {"annotations": ["datatype"], "delimiter": ";", "header": True}
    bodies = {
        "no dialect": {"query": FLUX["filter"], "type": "flux"},
        "dialect": {"query": FLUX["mean"], "dialect": dialect},
        "invalid JSON": "{",
    }
    for name, body in bodies.items():
        yield Case(f"flux: {name}", json_request("POST", "/api/v2/query?org=acme", body))


def _endpoints() -> Iterator[Case]:
    for line in (
        "GET /ping",
        "HEAD /ping",
        "POST /ping",
        "GET /ping?verbose=true",
        "GET /ping?wait_for_leader=1s",
        "GET /status",
        "HEAD /status",
        "GET /health",
        "HEAD /health",
        "GET /",
        "GET /absent",
        "GET /write",
        "GET /api/v2/absent",
    ):
        yield Case(line, Request(*line.split()))
    # Repeated calls block 0.11.
    trigger = Request("POST", "/data/process_continuous_queries")
    yield Case("POST /data/process_continuous_queries", trigger, logins=["admin"])
    preflight = {"Origin": "http://dashboard.example", "Access-Control-Request-Method": "POST"}
    for path in ("/query", "/write", "/api/v2/write", "/api/v2/query", "/health"):
        yield Case(f"OPTIONS {path}", Request("OPTIONS", path, headers=preflight))
    yield Case("GET /ready", Request("GET", "/ready"), view=_keys)
    yield Case("GET /metrics", Request("GET", "/metrics"), view=_metric_names, logins=["none", "admin"])
    yield Case("GET /debug/vars", Request("GET", "/debug/vars"), view=_statistic_names)
    yield Case("GET /debug/requests", Request("GET", "/debug/requests?seconds=0"), view=_is_present, logins=["none"])
    yield Case("GET /debug/pprof/cmdline", Request("GET", "/debug/pprof/cmdline"), view=_is_present)
    yield Case("GET /api/v2/buckets", Request("GET", "/api/v2/buckets?name=plant/raw"))
    yield Case("Prometheus remote read", prometheus_read("up", fixture.START // 10**6 + 1000))


def _series(body: Any) -> Iterator[dict[str, Any]]:
    for chunk in body.get("chunks", [body]):
        for result in chunk.get("results", []):
            yield from result.get("series", [])


def _columns(body: Any) -> dict[str, dict[str, bool]]:
    """Return the names of the columns, by the name of their series."""
    return {series.get("name", "rows"): dict.fromkeys(series.get("columns", []), True) for series in _series(body)}


def _records(rows: Any) -> list[dict[str, Any]]:
    """Return annotated CSV as records of values and their annotations, because clients find a column by its name."""
    records = []
    annotations: list[list[str]] = []
    names: list[str] = []
    for row in rows:
        if not row:
            annotations, names = [], []
        elif row[0].startswith("#"):
            annotations.append(row)
        elif not names:
            names = row
        else:
            records.append(dict(zip(names, zip(row, *annotations, strict=True), strict=True)))
    return records


def _row_counts(body: Any) -> list[int]:
    return [len(series["values"]) for series in _series(body)]


def _keys(body: Any) -> Any:
    return sorted(body) if isinstance(body, dict) else body


def _is_present(body: Any) -> bool:
    return body != ""


def _metric_names(body: Any) -> dict[str, str]:
    return dict(re.findall(r"(?m)^# TYPE (\S+) (\S+)$", body))


def _statistic_names(body: Any) -> Any:
    if not isinstance(body, dict):
        return body
    statistics = [entry for entry in body.values() if isinstance(entry, dict) and "values" in entry]
    return {entry["name"]: dict.fromkeys(entry["values"], True) for entry in statistics}
