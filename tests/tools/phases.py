# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Makefile targets as phases and print a table of timings.

Usage: phases.py GROUP...

Groups run one after the other. A group is lanes joined by "+", which run in parallel. A lane is phases joined by ",", and
a phase is NAME or NAME:PREREQUISITE. A failure skips only the phases that depend on it, which count as failed. Errors
are repeated below the table, because CI may show only the end of the log.
"""

from __future__ import annotations

import re
import sys
import time
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

import common

FAILURE = re.compile(r"\b(FAILED(?! - RETRYING)|ERROR|fatal:|failed: \[)")
"""Matches the error lines of pytest, Ansible and these tools."""
REPEATED = 5
"""How many of a phase's last error lines are repeated."""
WIDTH = 600
"""How many characters of each are repeated. Ansible prints a whole result on one line."""


@dataclass(frozen=True)
class Phase:
    """A target, and the one that must have passed before it."""

    name: str
    prerequisite: str


@dataclass(frozen=True)
class Row:
    """A phase's result, duration and last error lines."""

    name: str
    result: str
    seconds: float
    failures: tuple[str, ...] = ()


Lane = list[Phase]
Group = list[Lane]


def parse(words: list[str]) -> list[Group]:
    """Return the groups. A prerequisite must be in an earlier one."""
    earlier: set[str] = set()
    groups = []
    for word in words:
        group = [parse_lane(text) for text in word.split("+")]
        for phase in phases_of(group):
            if phase.prerequisite and phase.prerequisite not in earlier:
                raise common.ToolError(
                    f"{phase.name}:{phase.prerequisite} needs a phase {phase.prerequisite} that comes before it"
                )
        earlier.update(phase.name for phase in phases_of(group))
        groups.append(group)
    return groups


def parse_lane(text: str) -> Lane:
    lane = []
    for phase in text.split(","):
        name, _colon, prerequisite = phase.partition(":")
        lane.append(Phase(name, prerequisite))
    return lane


def phases_of(group: Group) -> list[Phase]:
    return [phase for lane in group for phase in lane]


def run_phases(groups: list[Group]) -> list[Row]:
    """Run all phases and return a row for each."""
    rows: list[Row] = []
    for group in groups:
        passed = {row.name for row in rows if row.result == "passed"}
        run = partial(run_lane, passed=passed, mark=len(group) > 1)
        with ThreadPoolExecutor(max_workers=len(group)) as pool:
            for lane_rows in pool.map(run, group):
                rows += lane_rows
    return rows


def run_lane(lane: Lane, passed: set[str], mark: bool) -> list[Row]:
    """Run phases in order. passed: the names of those that have passed in earlier groups."""
    rows = []
    for phase in lane:
        if phase.prerequisite and phase.prerequisite not in passed:
            rows.append(Row(phase.name, f"failed: not run, {phase.prerequisite} did not pass", 0.0))
        else:
            rows.append(run_phase(phase.name, mark))
    return rows


def run_phase(name: str, mark: bool) -> Row:
    """Run one target. With `mark`, prefix each output line with its name."""
    started = time.monotonic()
    failures: deque[str] = deque(maxlen=REPEATED)
    passed = common.attempt(name, lambda: make(name, f"{name:<8} | " if mark else "", failures))
    seconds = time.monotonic() - started
    return Row(name, "passed", seconds) if passed else Row(name, "failed", seconds, tuple(failures))


def make(target: str, mark: str, failures: deque[str]) -> None:
    """Run make, stream its output and collect the error lines."""
    for line in common.lines("make", "--no-print-directory", target, cwd=common.REPOSITORY):
        common.say(mark + line)
        plain = common.without_colors(line).rstrip()
        if FAILURE.search(plain):
            failures.append(plain[:WIDTH])


def summary(rows: list[Row], seconds: float) -> str:
    """Return the table of timings, the errors, and a last line with the counts."""
    lines = [f"{row.name:<19}{row.seconds:>9.1f}  {row.result}" for row in rows]
    failures = [f"{row.name}: {line}" for row in rows for line in row.failures]
    passed = sum(row.result == "passed" for row in rows)
    head = f"{'phase':<19}{'seconds':>9}  result"
    return "\n".join(
        [
            "",
            head,
            *lines,
            f"{'total':<19}{seconds:>9.1f}",
            "",
            *failures,
            f"{passed} passed, {len(rows) - passed} failed",
        ]
    )


def all_phases() -> bool:
    """Run the phases given on the command line."""
    started = time.monotonic()
    rows = run_phases(parse(sys.argv[1:]))
    print(summary(rows, time.monotonic() - started), flush=True)
    return all(row.result == "passed" for row in rows)


if __name__ == "__main__":
    common.main(all_phases)
