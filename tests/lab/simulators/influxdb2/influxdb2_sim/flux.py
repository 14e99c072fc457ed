# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Answers one kind of Flux query through InfluxQL: the last point of each series that has a field and some tags."""

from __future__ import annotations

import csv
import io
import json
import re

from influxdb2_sim.engine import Engine

STRING = r'"(?:[^"\\]|\\.)*"'
LAST_POINT = re.compile(
    r'from\(bucketID: "(?P<bucket>\w+)"\) \|> range\(start: (?P<start>\S+), stop: (?P<stop>\S+)\)'
    r" \|> filter\(fn: \(r\) => (?P<filter>.*)\) \|> (?:last\(\)|tail\(n: 1\))",
    re.DOTALL,
)


def last_points(engine: Engine, query: re.Match[str]) -> bytes:
    """Return the CSV for a match of LAST_POINT."""
    pairs = re.findall(rf"r\[({STRING})\] == ({STRING})", query["filter"])
    wanted = {_unquote(key): _unquote(value) for key, value in pairs}
    measurement, field = wanted.pop("_measurement"), wanted.pop("_field")
    conditions = [f"time >= '{query['start']}'", f"time < '{query['stop']}'"]
    conditions += [_quote(key) + "::tag = " + _quote(value, "'") for key, value in wanted.items()]
    source = f"FROM {_quote(measurement)} WHERE {' AND '.join(conditions)}"
    statement = f"SELECT {_quote(field)}::field {source} GROUP BY * ORDER BY time DESC LIMIT 1"
    [result] = json.load(engine.query({"q": statement, "db": query["bucket"]}, {}))["results"]

    text = io.StringIO()
    writer = csv.writer(text)
    if "error" in result:
        writer.writerows([["", "error", "reference"], ["", result["error"], ""]])
    for number, series in enumerate(result.get("series", ())):
        tags = {key: value for key, value in series.get("tags", {}).items() if value}
        writer.writerow(["", "result", "table", "_time", "_value", "_field", "_measurement", *tags])
        writer.writerow(["", "_result", number, *series["values"][0], field, measurement, *tags.values()])
        writer.writerow([])
    return text.getvalue().encode() or b"\r\n"


def _unquote(literal: str) -> str:
    return re.sub(r"\\(.)", r"\1", literal[1:-1])


def _quote(text: str, mark: str = '"') -> str:
    return mark + text.replace("\\", "\\\\").replace(mark, "\\" + mark) + mark
