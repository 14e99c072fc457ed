# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plays the walkthrough of docs/backup.md. The output that it shows must be what the playbooks print.

A block of the type text below a command is an excerpt of its output, in which "..." leaves lines out. Numbers and
layout may differ. After a change of the wording, copy the new lines from the failure into the page.
"""

from __future__ import annotations

import os
import re
from contextlib import closing

import pytest
import transcript
from conftest import TESTS, lab
from influxdb2_fleet import V1
from new_machine import empty_machines
from reader import Controller, share_backups

from dbfleet_lab.clients.influxdb_api import Influx

pytestmark = pytest.mark.skipif("DBFLEET_LAB_PACKAGES" in os.environ, reason="recorded with the lab's own packages")

PAGE = TESTS.parent / "docs" / "backup.md"
STEP = re.compile(r"```sh\n([^`]*)```\n+```text\n(.*?)```", re.DOTALL)
OMISSION = re.compile(r"^ *\.\.\.\n", re.MULTILINE)


def words(output):
    return " ".join(transcript.wording(output))


def missing_passages(excerpt, output):
    """Return the passages of an excerpt that the output lacks, or has in another order."""
    passages = [words(passage) for passage in OMISSION.split(excerpt) if passage.strip()]
    assert passages
    missing = []
    rest = words(output)
    for passage in passages:
        if passage in rest:
            rest = rest.partition(passage)[2]
        else:
            missing.append(passage)
    return missing


class Walkthrough:
    """The page's steps. Outdated excerpts are collected, so that one run shows them all."""

    def __init__(self, controller):
        self.controller = controller
        self.page = PAGE.read_text(encoding="utf-8")
        self.unplayed = STEP.findall(self.page)
        self.outdated = []

    def steps(self, heading):
        """Return each command below a heading, with its excerpt."""
        section = self.page.split(f"# {heading}\n")[1].split("\n#")[0]
        return STEP.findall(section)

    def play(self, heading, *exit_codes):
        """Run the commands below a heading, which must end with these codes."""
        for (command, excerpt), code in zip(self.steps(heading), exit_codes, strict=True):
            self.unplayed.remove((command, excerpt))
            done = self.controller.attempt(command)
            printed = transcript.of_runs({command: done.stdout}, [self.controller.directory])
            print(printed)
            assert done.returncode == code
            self.outdated += missing_passages(excerpt, printed)


def write(address, order):
    with closing(Influx(address)) as client:
        client.write("sales", "autogen", [f'orders id="{order}"'])


def orders(address):
    with closing(Influx(address)) as client:
        [series] = client.query("SELECT id FROM orders", db="sales")
    return [order for _time, order in series["values"]]


def test_the_walkthrough_shows_what_the_playbooks_print(fleet):
    old = fleet("--version", V1, "--prefix", "tsdb", "--tidy")
    new = empty_machines(fleet, "--nodes", "2", "--tidy")
    new.variables.clear()  # the page passes the directory itself
    machines = {"tsdb1": (old, "tsdb1"), "tsdb2": (new, "new1"), "spare": (new, "new2")}
    walkthrough = Walkthrough(Controller(machines))
    replacement, spare = new.address("new1"), new.address("new2")
    with closing(Influx(old.address("tsdb1"))) as client:
        client.query("CREATE DATABASE sales")
    write(old.address("tsdb1"), "saved")

    walkthrough.play("Back up", 0)
    [(backup_command, _excerpt)] = walkthrough.steps("Back up")
    walkthrough.controller.run(backup_command)
    walkthrough.play("List the backups", 0, 0)
    share_backups(old, "tsdb1", new, "new1")
    lab("down", old.name)
    walkthrough.play("Lose the machine", 0)
    walkthrough.play("Restore on another machine", 2, 0, 0)
    assert orders(replacement) == ["saved"]

    share_backups(new, "new1", new, "new2")
    walkthrough.play("Run a drill", 0)
    assert orders(spare) == ["saved"]

    write(replacement, "newer")
    walkthrough.play("Go back in time", 0)
    assert orders(replacement) == ["saved"]
    walkthrough.play("Undo a restore", 0)
    assert orders(replacement) == ["saved", "newer"]

    assert walkthrough.unplayed == []
    assert walkthrough.outdated == []
