# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Seeded plain continuous queries with odd names, and data for them. Nothing here uses code of the collection."""

from __future__ import annotations

from random import Random

from dbfleet_lab.clients.influxdb_api import Influx

BILLION = 10**9
ODD_NAMES = (
    "plain",
    "with space",
    'quo"te',
    "it's",
    "${x}",
    "$",
    "a\\b",
    "süd ☃",
    "a,b=c",
    "a/b",
    "dot.ted",
    "// note",
    "select",
    "r",
    "table",
    "result",
    "9lives",
    "_own",
    "types.x",
    "{{ 1 }}",
    '") |> to(bucket: "x',
    " END",
)
TYPES = ("float", "float", "integer", "boolean", "string")
NUMERIC = ("mean", "median", "percentile", "spread", "stddev", "sum")
FUNCTIONS = {
    "float": (*NUMERIC, "count", "first", "last", "max", "min"),
    "boolean": ("count", "first", "last", "max", "min"),
    "string": ("count", "first", "last"),
}
FUNCTIONS["integer"] = FUNCTIONS["float"]
INTERVALS = (2, 5, 7, 10, 60, 90, 3600, 86400, 7 * 86400, 30 * 86400)
PATTERNS = ("/^a/", "/./", "/^$/", "/a|ü/", "/\\//", "/(?i)^P/", "/\\s/", "/[[:digit:]]/")


def quote(name: str, mark: str = '"') -> str:
    return mark + name.replace("\\", "\\\\").replace(mark, "\\" + mark).replace("\n", "\\n") + mark


def escaped(name: str, special: str = ", =") -> str:
    return "".join("\\" + character if character in special else character for character in name)


class PlainQueries:
    """One database with two measurements, whose tags and fields have odd names, and queries that read them."""

    def __init__(self, seed: int, has_strings: bool = True) -> None:
        self._random = random = Random(seed)
        names = random.sample(ODD_NAMES, 15)
        self.database, self.policy, self.target_policy = (
            name.replace("/", "-").replace("\\", "-") for name in names[:3]
        )
        self.measurements = names[3:5]
        self.tags = names[5:8]
        self.fields = dict(zip(names[8:13], TYPES, strict=True))
        if not has_strings:
            self.fields.popitem()
        self.texts = random.sample(ODD_NAMES, 3)

    def load(self, influx: Influx, now: int, count: int) -> None:
        """Create the database with points until now, and some queries."""
        database = quote(self.database)
        influx.query(f"CREATE DATABASE {database} WITH SHARD DURATION 52w NAME {quote(self.policy)}")
        influx.query(
            f"CREATE RETENTION POLICY {quote(self.target_policy)} ON {database} DURATION INF REPLICATION 1 SHARD DURATION 52w"
        )
        # A trial reads the runs of the next minutes.
        seconds = [*range(now - 400, now + 300), *(now - self._random.randrange(90 * 86400) for _point in range(400))]
        influx.write(self.database, self.policy, [line for second in seconds for line in self._points(second)])
        for number in range(count):
            influx.query(self._query(number))

    def _points(self, second: int) -> list[str]:
        random = self._random
        lines = []
        for _series in range(random.choice((0, 2, 5))):
            tags = [
                f",{escaped(tag)}={escaped(random.choice(self.texts))}" for tag in self.tags if random.random() < 0.7
            ]
            fields = [field for field in self.fields if random.random() < 0.8] or list(self.fields)
            values = ",".join(f"{escaped(field)}={self._value(self.fields[field])}" for field in fields)
            lines.append(
                f"{escaped(random.choice(self.measurements), ', ')}{''.join(tags)} {values} {second * BILLION}"
            )
        return lines

    def _value(self, kind: str) -> str:
        random = self._random
        if kind == "string":
            return '"' + escaped(random.choice([*self.texts, ""]), '\\"') + '"'
        if kind == "boolean":
            return random.choice(("true", "false"))
        return f"{random.randint(-9, 9)}i" if kind == "integer" else str(random.choice((2, random.uniform(-9, 9))))

    def _query(self, number: int) -> str:
        random = self._random
        interval = random.choice(INTERVALS)
        offset = random.choice(("", "", f", {random.randint(-interval, interval) // 60 * 60 + (interval < 60)}s"))
        resample = random.choice(
            ("", "", f"FOR {3 * interval}s", f"EVERY {2 * interval}s", f"EVERY {interval}s FOR {2 * interval}s")
        )
        if interval in (10, 60, 3600) and random.random() < 0.4:
            resample = f"EVERY {interval // 5}s FOR {random.choice((interval, interval * 5 // 2))}s"
        if interval > 86400:  # the targets of longer ranges take too long to create
            resample = ""
        aliases = random.sample([*ODD_NAMES, "two\nlines"], 3)
        calls = [self._call(f"{alias} {number}") for alias in aliases[: random.randint(1, 3)]]
        source, target = quote(random.choice(self.measurements)), quote(f"{random.choice(ODD_NAMES)} {number}")
        if random.random() < 0.25:
            source = random.choice(("/.*/", "/./", ", ".join(map(quote, self.measurements))))
            target = ":MEASUREMENT"
            calls = [self._call(f"{alias} {number}", needs_alias=True) for alias in aliases[: len(calls)]]
        where = f" WHERE {self._condition(2)}" if random.random() < 0.6 else ""
        tags = random.choice(([], ["*"], ["*"], *([quote(tag) for tag in self.tags[:n]] for n in (1, 2)), ["absent"]))
        grouping = ", ".join([f"time({interval}s{offset})", *tags]) + random.choice(("", " fill(none)", " fill(null)"))
        head = f"CREATE CONTINUOUS QUERY {quote(f'{random.choice(ODD_NAMES)} {number}')} ON {quote(self.database)}"
        select = f"SELECT {', '.join(calls)} INTO {quote(self.target_policy)}.{target} FROM {source}{where}"
        return f"{head} {resample and 'RESAMPLE'} {resample} BEGIN {select} GROUP BY {grouping} END"

    def _call(self, alias: str, needs_alias: bool = False) -> str:
        random = self._random
        field = random.choice(list(self.fields))
        function = random.choice(FUNCTIONS[self.fields[field]])
        argument = quote(field) + random.choice(("", "", "::field"))
        if random.random() < 0.25:
            argument, needs_alias = random.choice(("*", "*", "/./")), True
        if function == "percentile":  # below 50, an interval with few points has none, and 1.x ends its result there
            argument += f", {random.choice((50, 75, 90, 99.9, 100))}"
        return f"{function}({argument})" + (f" AS {quote(alias)}" if needs_alias or random.random() < 0.5 else "")

    def _condition(self, depth: int) -> str:
        random = self._random
        if depth and random.random() < 0.4:
            text = f"{self._condition(depth - 1)} {random.choice(('AND', 'OR', 'OR'))} {self._condition(depth - 1)}"
            return random.choice((text, f"({text})"))
        name = random.choice([*self.tags, *self.fields])
        kind = self.fields.get(name, "string")
        if kind == "boolean":
            return f"{quote(name)} {random.choice(('=', '!='))} {random.choice(('true', 'false'))}"
        if kind != "string":
            operands = random.sample([quote(name), random.choice(("2", "-3", "0.5", "2.0"))], 2)
            return f" {random.choice(('<', '<=', '>', '>=', '!=', '='))} ".join(operands)
        if random.random() < 0.3:
            return f"{quote(name)} {random.choice(('=~', '!~'))} {random.choice(PATTERNS)}"
        text = quote(random.choice([*self.texts, ""]), "'")
        return f"{quote(name)} {random.choice(('=', '!='))} {text}"
