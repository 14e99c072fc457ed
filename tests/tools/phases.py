# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Makefile targets as phases and print a table of timings.

Usage: phases.py GROUP...

Groups run one after the other. A group is lanes joined by "+", which run in parallel. A lane is phases joined by ",", and
a phase is NAME or NAME:PREREQUISITE. A failure skips only the phases that depend on it, which count as failed. The
skipped tests and the errors are repeated below the table, because CI may show only the end of the log.
"""

import re
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial

import common

FAILURE = re.compile(r"\b(FAILED(?! - RETRYING)|ERROR|fatal:|failed: \[)|^lab: (?!building)")
"""Matches the error lines of pytest, Ansible, the lab and these tools."""
SKIPPED = re.compile(r"\bSkipped (\d+): (.+)")
"""Matches the lines of pytest_plugins/skips.py."""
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
    """A phase's result, duration, last error lines and skipped tests by reason."""

    name: str
    result: str
    seconds: float
    failures: tuple[str, ...] = ()
    skips: Counter[str] = field(default_factory=Counter)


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


class Progress:
    """Tells after each phase what is left, and what its failure prevents."""

    def __init__(self, groups: list[Group]) -> None:
        self.left = [phase for group in groups for phase in phases_of(group)]
        self.started = time.monotonic()

    def finish(self, phase: Phase, result: str) -> None:
        self.left.remove(phase)
        minutes, seconds = divmod(int(time.monotonic() - self.started), 60)
        left = ", ".join(other.name for other in self.left) or "nothing"
        common.say(f"=== {minutes}:{seconds:02} {phase.name} {result}. Left: {left}\n")
        dependents = [other.name for other in self.left if other.prerequisite == phase.name]
        if dependents and result != "passed":
            common.say(f"=== Cannot run: {', '.join(dependents)}. The other phases continue.\n")


def run_phases(groups: list[Group]) -> list[Row]:
    """Run all phases and return a row for each."""
    rows: list[Row] = []
    progress = Progress(groups)
    for group in groups:
        passed = {row.name for row in rows if row.result == "passed"}
        run = partial(run_lane, passed=passed, mark=len(group) > 1, progress=progress)
        with ThreadPoolExecutor(max_workers=len(group)) as pool:
            for lane_rows in pool.map(run, group):
                rows += lane_rows
    return rows


def run_lane(lane: Lane, passed: set[str], mark: bool, progress: Progress) -> list[Row]:
    """Run phases in order. passed: the names of those that have passed in earlier groups."""
    rows = []
    for phase in lane:
        if phase.prerequisite and phase.prerequisite not in passed:
            row = Row(phase.name, f"failed: not run, {phase.prerequisite} did not pass", 0.0)
        else:
            row = run_phase(phase.name, mark)
        progress.finish(phase, row.result)
        rows.append(row)
    return rows


def run_phase(name: str, mark: bool) -> Row:
    """Run one target. With `mark`, prefix each output line with its name."""
    started = time.monotonic()
    output: list[str] = []
    passed = common.attempt(name, lambda: make(name, f"{name:<8} | " if mark else "", output))
    seconds = time.monotonic() - started
    skips: Counter[str] = Counter()
    for count, reason in SKIPPED.findall("\n".join(output)):
        skips[reason] += int(count)
    if passed:
        return Row(name, "passed", seconds, skips=skips)
    failures = [line[:WIDTH] for line in output if FAILURE.search(line)]
    return Row(name, "failed", seconds, tuple(failures[-REPEATED:]), skips)


def make(target: str, mark: str, output: list[str]) -> None:
    """Run make, show its lines as they arrive, and add them to `output`."""
    for line in common.lines("make", "--no-print-directory", target, cwd=common.REPOSITORY):
        common.say(mark + line)
        output.append(common.without_colors(line).rstrip())


def summary(rows: list[Row], seconds: float) -> str:
    """Return the table of timings, the skipped tests, the errors, and a last line with the counts."""
    lines = ["", f"{'phase':<19}{'seconds':>9}  result"]
    lines += [f"{row.name:<19}{row.seconds:>9.1f}  {row.result}" for row in rows]
    lines += [f"{'total':<19}{seconds:>9.1f}", ""]
    skips = sum((row.skips for row in rows), Counter())
    lines.append(f"Skipped tests: {skips.total()}")
    lines += [f"{count:>6}  {reason}" for reason, count in skips.most_common()]
    lines.append("")
    lines += [f"{row.name}: {line}" for row in rows for line in row.failures]
    passed = sum(row.result == "passed" for row in rows)
    lines.append(f"{passed} passed, {len(rows) - passed} failed")
    return "\n".join(lines)


def all_phases() -> bool:
    """Run the phases given on the command line."""
    started = time.monotonic()
    rows = run_phases(parse(sys.argv[1:]))
    print(summary(rows, time.monotonic() - started), flush=True)
    return all(row.result == "passed" for row in rows)


if __name__ == "__main__":
    common.main(all_phases)
