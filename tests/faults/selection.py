# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that runs a part of the fault tests: a shard, a slice, or what has not yet passed."""

from __future__ import annotations

import argparse
import hashlib
import json
import re
from collections import Counter
from pathlib import Path

import pytest

SLICE = 2


def shard(text):
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError(f"expected i/n with i from 1 to n, found {text!r}")
    return slice(int(found[1]) - 1, None, int(found[2]))


def pytest_addoption(parser):
    parser.addoption("--shard", type=shard, default="1/1", metavar="i/n", help="run the i-th of every n tests")
    parser.addoption("--slice", metavar="SEED", help=f"run the smoke tests, and {SLICE} others that this text chooses")
    parser.addoption("--record", type=Path, metavar="FILE", help="record the outcomes, and leave out what has passed")


def pytest_configure(config):
    if config.option.record and not hasattr(config, "workerinput"):
        config.pluginmanager.register(Recorder(config.option.record))


def outcomes(record):
    """Return each test's latest outcome. A killed run may have left half a line."""
    lines = record.read_text().splitlines() if record and record.exists() else []
    return dict(json.loads(line) for line in lines if line.endswith('ed"]'))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    chosen = items[config.option.shard]
    if seed := config.option.slice:
        others = [item for item in chosen if not item.get_closest_marker("smoke")]
        others.sort(key=lambda item: hashlib.sha256(f"{seed} {item.nodeid}".encode()).digest())
        chosen = [item for item in chosen if item not in others[SLICE:]]
    earlier = outcomes(config.option.record)
    chosen = [item for item in chosen if earlier.get(item.nodeid) != "passed"]
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


def pytest_terminal_summary(terminalreporter, exitstatus, config):
    if seed := config.option.slice:
        terminalreporter.write_line(f"{'FAILED. ' if exitstatus else ''}To repeat this slice: make smoke SLICE={seed}")


class Recorder:
    def __init__(self, file):
        self.file = file
        self.problems = {}

    def pytest_runtest_logreport(self, report):
        if not report.passed:
            self.problems[report.nodeid] = report.outcome
        if report.failed or report.when == "teardown":
            with self.file.open("a") as stream:
                stream.write("\n" + json.dumps([report.nodeid, self.problems.get(report.nodeid, "passed")]))

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and outcomes(self.file):
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter):
        counts = Counter(outcomes(self.file).values())
        totals = ", ".join(f"{counts[name]} {name}" for name in ("passed", "failed", "skipped"))
        terminalreporter.write_line(f"All runs of this code: {totals}. To start again, remove {self.file}")
