# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Seeded tasks and continuous queries. Each writes the measurement of its name in the database "out".

They read measurements of "raw" with a point per second: "steady" and "purged" are written in advance, and "live" by a
writer that resends. "aging" is a database whose retention can be shortened. Times are in seconds.
"""

from __future__ import annotations

import time
from dataclasses import dataclass
from random import Random

FUNCTIONS = ("sum", "mean", "count", "max", "min", "last", "first", "spread")
HOURS = 4 * 3600
"""What the work on "aging" reads."""
FINAL_AFTER = 10
"""The seconds after its timestamp at which a value gets its last run."""


@dataclass(frozen=True)
class Work:
    """A task or a continuous query."""

    name: str
    text: str
    stamps: range = range(0)
    """The timestamps of the values that a task's run finishes, relative to its scheduled time."""

    @property
    def depends_on_pace(self) -> bool:
        """Whether its values change if a stalled 1.x merges several executions into one."""
        return "cumulative_sum(" in self.text or (" fill(" in self.text and " WHERE " in self.text)


def query(
    name: str,
    source: str = "raw..steady",
    select: str = "sum(v)",
    window: int = 2,
    *,
    shift: int = 0,
    every: int = 0,
    span: int = 0,
    rest: str = ", *",
) -> Work:
    """Return a continuous query."""
    step = max(every, window)
    span = max(span, step)
    resample = f"RESAMPLE EVERY {every or window}s FOR {span}s" if every or span > step else ""
    statement = f"SELECT {select} AS v INTO out..{name} FROM {source} GROUP BY time({window}s, {shift}s){rest}"
    text = f"CREATE CONTINUOUS QUERY {name} ON raw {resample} BEGIN {statement} END"
    return Work(name, text)


def queries(random: Random, daily_at: range) -> list[Work]:
    """Return the work of 1.x. daily_at: the times at which a query on "aging" runs."""
    works = [
        query("ordinary"),
        query("corrected"),
        query("purged", "raw..purged"),
        query("resent", "raw..live"),
        query("chained", "out..resent", window=4),
        query("rate", select="derivative(sum(v))"),
        query("running", window=8, every=2),
        query("cumulative", select="cumulative_sum(sum(v))", span=6),
    ]
    for number in range(12):
        window = random.choice((2, 3, 4))
        works.append(
            query(
                f"random{number}",
                random.choice(("raw..steady", "raw..live", "raw..steady WHERE v > 80", "out..ordinary")),
                random.choice(FUNCTIONS) + "(v)",
                window,
                shift=random.choice((0, 0, 1)),
                every=random.choice((0, 0, 1, 2 * window)),
                span=random.choice((0, 0, 2 * window)),
                rest=random.choice((", *", ", host", ", * fill(0)", ", * fill(previous)", ", * TZ('UTC')")),
            )
        )
    return works + [query(f"aging{moment}", "aging..m", window=HOURS, shift=moment % HOURS) for moment in daily_at]


def task(
    name: str,
    source: str = "raw.steady",
    steps: str = "aggregateWindow(every: 2s, fn: sum)",
    schedule: str = "every: 2s",
    *,
    span: int = 2,
    start: str = "",
    preamble: str = "",
) -> Work:
    """Return a task."""
    bucket, measurement = source.split(".")
    text = f"""{preamble}
option task = {{name: "{name}", {schedule}}}
from(bucket: "{bucket}") |> range(start: {start or f"-{span}s"}) |> filter(fn: (r) => r._measurement == "{measurement}")
    |> {steps} |> set(key: "_measurement", value: "{name}") |> to(bucket: "out")
"""
    return Work(name, text, range(-span, 0) if "_start" in steps else range(1 - span, 1))


def tasks(random: Random, daily_at: range) -> list[Work]:
    """Return the work of 2.x. daily_at: the times at which a task on "aging" runs."""
    last_output = """last = from(bucket: "out") |> range(start: -1d) |> filter(fn: (r) => r._measurement == "resuming")
    |> max(column: "_time") |> findRecord(fn: (key) => true, idx: 0)"""
    works = [
        task("ordinary", start="-task.every"),
        task("corrected"),
        task("purged", "raw.purged"),
        task("resent", "raw.live"),
        task("chained", "out.resent", "aggregateWindow(every: 4s, fn: sum)", "every: 4s, offset: 3s", span=4),
        task(
            "running",
            steps='sum() |> duplicate(column: "_start", as: "_time")',
            start="date.truncate(t: -1s, unit: 10s)",
            preamble='import "date"',
            span=10,
        ),
        task("resuming", steps='filter(fn: (r) => r.host == "a")', start="last._time", preamble=last_output),
    ]
    for number in range(6):
        every = random.choice((3, 4))
        options = random.choice(("", ", createEmpty: false", ', timeSrc: "_start"', ", offset: 1s"))
        steps = (
            f"aggregateWindow(every: {random.choice((1, 2, every, every))}s, fn: {random.choice(FUNCTIONS)}{options})"
        )
        steps = random.choice(("", "", "filter(fn: (r) => r._value > 80.0) |> ")) + steps
        steps += random.choice(("", "", " |> cumulativeSum()", ' |> map(fn: (r) => ({r with site: "x"}))'))
        schedule = random.choice((f"every: {every}s", f"every: {every}s, offset: 1s", f'cron: "*/{every} * * * * *"'))
        source = random.choice(("raw.steady", "raw.live"))
        works.append(task(f"random{number}", source, steps, schedule, span=every * random.choice((1, 1, 2))))
    for moment in daily_at:
        date = time.gmtime(moment)
        schedule = f'cron: "{date.tm_sec} {date.tm_min} {date.tm_hour} * * *"'
        steps = f"aggregateWindow(every: {HOURS}s, offset: {moment % HOURS}s, fn: sum)"
        works.append(task(f"aging{moment}", "aging.m", steps, schedule, span=HOURS))
    return works
