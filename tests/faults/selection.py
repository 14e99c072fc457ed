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
SELECTED = pytest.StashKey[int]()
"""How many tests the options select, including those that have passed."""


def shard(text):
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError(f"expected i/n with i from 1 to n, found {text!r}")
    return slice(int(found[1]) - 1, None, int(found[2]))


def pytest_addoption(parser):
    parser.addoption("--shard", type=shard, default="1/1", metavar="i/n", help="run the i-th of every n tests")
    parser.addoption("--slice", metavar="SEED", help=f"run the smoke tests, and {SLICE} others that this text chooses")
    parser.addoption("--record", type=Path, metavar="FILE", help="record the outcomes, and leave out what has passed")
    parser.addoption("--inputs", type=Path, metavar="FILE", help="for --record: a digest for each test file, as JSON")


def pytest_configure(config):
    if config.option.record and not hasattr(config, "workerinput"):
        config.pluginmanager.register(Record(config.option))


def pytest_itemcollected(item):
    """Mark a test that is skipped without the vendors' packages, because "make real" selects by that mark."""
    for skip in item.iter_markers("skipif"):
        if skip.kwargs["reason"].endswith(" in DBFLEET_LAB_PACKAGES"):
            item.add_marker("vendor")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    chosen = items[config.option.shard]
    if seed := config.option.slice:
        others = [item for item in chosen if not item.get_closest_marker("smoke")]
        others.sort(key=lambda item: hashlib.sha256(f"{seed} {item.nodeid}".encode()).digest())
        chosen = [item for item in chosen if item not in others[SLICE:]]
    config.stash[SELECTED] = len(chosen)
    if hasattr(config, "workeroutput"):  # with xdist, only the workers collect
        config.workeroutput["selected"] = len(chosen)
    if config.option.record:
        earlier = Record(config.option).outcomes()
        chosen = [item for item in chosen if earlier.get(item.nodeid) != "passed"]
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


def pytest_terminal_summary(terminalreporter, exitstatus, config):
    if seed := config.option.slice:
        terminalreporter.write_line(f"{'FAILED. ' if exitstatus else ''}To repeat this slice: make smoke SLICE={seed}")


class Record:
    """A file with a line for each outcome. An outcome counts while the digest of its test's inputs is the same."""

    def __init__(self, options):
        self.file = options.record
        self.digests = json.loads(options.inputs.read_text())
        self.problems = {}

    def digest(self, test):
        file = test.partition("::")[0]
        return self.digests.get(file)

    def outcomes(self):
        """Return each test's latest outcome."""
        if not self.file.exists():
            return {}
        latest = {}
        for line in self.file.read_text().splitlines():
            try:
                test, digest, outcome = json.loads(line)
            except ValueError:  # a killed run may have left half a line
                continue
            if digest and digest == self.digest(test):
                latest[test] = outcome
        return latest

    def pytest_runtest_logreport(self, report):
        if not report.passed:
            self.problems[report.nodeid] = report.outcome
        if report.failed or report.when == "teardown":
            outcome = self.problems.get(report.nodeid, "passed")
            with self.file.open("a") as stream:
                stream.write("\n" + json.dumps([report.nodeid, self.digest(report.nodeid), outcome]))

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node, error):
        if not error:
            node.config.stash[SELECTED] = node.workeroutput.get("selected", 0)

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.stash.get(SELECTED, 0):
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter):
        counts = Counter(self.outcomes().values())
        totals = ", ".join(f"{counts[name]} {name}" for name in ("passed", "failed", "skipped"))
        terminalreporter.write_line(f"All runs of this code: {totals}. To start again, remove {self.file}")
