# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The three servers together, and the verdict. A value is right if the undisturbed server holds it."""

from __future__ import annotations

import os
import re
import threading
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import datetime
from random import Random

from dbfleet_lab.influx_twins import work
from dbfleet_lab.influx_twins.twin import Point, Twin
from dbfleet_lab.shell import wait_until

RUNS = re.compile(r"runs? scheduled for (\S+Z)(?: to (\S+Z))?")
RANGES = re.compile(r"for the data from (\S+Z) to (\S+Z)")


def seeds() -> range:
    """Return $SEEDS, which is one seed or a range such as 2-5."""
    first, _dash, last = os.environ.get("SEEDS", "1").partition("-")
    return range(int(first), int(last or first) + 1)


class Trio:
    """One server is undisturbed, one is restarted by hand, and the collection works on ours."""

    def __init__(self, undisturbed: Twin, restarted: Twin, ours: Twin) -> None:
        self.undisturbed = undisturbed
        self.restarted = restarted
        self.ours = ours
        self.twins = (undisturbed, ours, restarted)
        self.works: dict[str, work.Work] = {}
        self.since = 0.0
        self._aged: set[str] = set()

    @contextmanager
    def running(self, random: Random, aging_seconds: int = 0) -> Iterator[None]:
        """Load the servers, and run their clients. aging_seconds: for how long work on "aging" becomes due."""
        now = int(time.time())
        for twin in self.twins:
            twin.load(now)
        now = int(time.time())
        generate = work.tasks if self.ours.org else work.queries
        self.works = {each.name: each for each in generate(random, range(now, now + aging_seconds, 3))}
        done = threading.Event()
        with ThreadPoolExecutor(len(self.twins)) as pool:
            clients = [pool.submit(twin.serve_client, done) for twin in self.twins]
            try:
                wait_until("the first writes", lambda: all(twin.answers for twin in self.twins))
                for each in self.works.values():
                    for twin in self.twins:
                        twin.schedule(each)
                self.since = time.time()
                self.await_results(self.since)
                yield
            finally:
                done.set()
        for client in clients:
            client.result()

    def await_results(self, moment: float, *twins: Twin) -> None:
        """Wait until some servers, or all, have a result that is later than a time."""

        def has_result(twin: Twin) -> bool:
            return any(point.time > moment for point in twin.values("ordinary"))

        wait_until("the scheduled work", lambda: all(map(has_result, twins or self.twins)))

    def resend(self) -> None:
        """End the writers' backoff, ours first, so that the restarted server is never ahead by chance."""
        now = time.time()
        self.ours.backs_off = False
        wait_until("the resent points", lambda: self.ours.written_until >= now)
        self.await_results(time.time() - 2, self.restarted)
        self.restarted.backs_off = False

    def edit(self, stopped: float, up: float) -> None:
        """As a client, correct the results around an outage, and purge half of the points behind others."""
        self.await_results(up + 2)
        seconds = range(int(stopped) // 2 * 2, int(up) + 2, 2)
        for twin in self.twins:
            twin.write("out", [f"corrected,host=a v=-1 {second}000000000" for second in seconds])
            for second in (seconds[0], seconds[len(seconds) // 2], seconds[-1]):
                twin.query(f"DELETE FROM purged WHERE time = {second}s")

    def expire(self) -> None:
        """Let the source of the work on "aging" expire. Only what has run by now is judged."""
        self._aged = {point.name for point in self.undisturbed.values("/^aging/")}
        for twin in self.twins:
            twin.shorten_retention()
        wait_until("the expiry", lambda: not self.ours.query("SELECT v FROM m WHERE time < now() - 3h", "aging"))

    def faults(
        self, report: Mapping[str, list[str]], until: float, untouched: Mapping[Point, float] | None = None
    ) -> list[str]:
        """Judge the values up to a time, the report's lists made_up and missed, and the client's statuses.

        untouched: our values before the collection did anything. It is not to blame for those that it left alone.
        """
        self.await_results(until + work.FINAL_AFTER)
        right, ours, restarted = (twin.values() for twin in self.twins)
        backfilled = self._stamps(report["made_up"])
        faults = []
        for point in sorted({*right, *ours}):
            if not self._is_judged(point, until) or ours.get(point) == right.get(point):
                continue
            difference = f"{point}: {ours.get(point)} instead of {right.get(point)}"
            if (point.name, point.time) in backfilled:
                faults.append(f"reported as backfilled: {difference}")
            elif point.name == "ordinary":
                faults.append(f"not backfilled: {difference}")
            elif untouched is not None and untouched.get(point) == ours.get(point):
                continue
            elif untouched is None and self.works[point.name].depends_on_pace:
                continue
            elif restarted.get(point) == right.get(point):
                faults.append(f"worse than a restart: {difference}")
        alarms = [sentence for sentence in report["missed"] if _name(sentence) in ("ordinary", "resuming")]
        faults += [f"false alarm: {sentence}" for sentence in alarms]
        return faults + [f"a client got {status}" for status in self.ours.statuses if 300 <= status < 500]

    def _is_judged(self, point: Point, until: float) -> bool:
        if point.name.startswith("aging"):
            return point.name in self._aged
        return self.since < point.time <= until

    def _stamps(self, sentences: list[str]) -> set[tuple[str, int]]:
        """Return the measurements and timestamps of the runs that a report names."""
        stamps = set()
        for sentence in sentences:
            if named := self.works.get(_name(sentence)):
                for first, last in RUNS.findall(sentence):
                    period = range(_seconds(first) + named.stamps.start, _seconds(last or first) + named.stamps.stop)
                    stamps.update((named.name, moment) for moment in period)
                for start, end in RANGES.findall(sentence):
                    stamps.update((named.name, moment) for moment in range(_seconds(start), _seconds(end)))
        return stamps


def _name(sentence: str) -> str:
    return sentence.partition('"')[2].partition('"')[0]


def _seconds(text: str) -> int:
    return int(datetime.strptime(text, "%Y-%m-%dT%H:%M:%S%z").timestamp())
