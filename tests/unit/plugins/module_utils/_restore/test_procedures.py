# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each procedure is killed before each of its steps, and is continued from what the releases have stored.

The tests of each procedure also kill it within its steps, at each change of a file.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import itertools
import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import rebuild, restore, states, undo
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.procedure import Work
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.record import Record
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import (
    test_node_restore,
    test_rebuild,
    test_undo,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import Killed, contents, lost

quick = test_node_restore.quick
packages = test_undo.packages
simulated = test_rebuild.simulated
RELEASED = os.path.join(os.path.dirname(__file__), "..", "..", "..", "..", "fixtures", "released")
RELEASES = {"0.6.0": "eaa418e9", "0.7.0": "96a06ce9"}


class Restoring(object):
    procedure = restore.PROCEDURE

    def __init__(self, top):
        self.server = test_node_restore.Server(top)

    def run(self):
        self.server.restore()

    def finish(self):
        self.server.boot()
        self.run()
        self.server.assert_restored()


class Undoing(object):
    procedure = undo.PROCEDURE

    def __init__(self, top):
        self.server = test_undo.restored(top)

    def run(self):
        self.server.undo()

    def finish(self):
        self.server.boot()
        self.server.fails = ""
        self.server.undo()
        self.server.assert_undone()


class Rebuilding(object):
    procedure = rebuild.PROCEDURE

    def __init__(self, top):
        self.server = test_rebuild.Member(top)

    def run(self):
        if not self.server.rebuild("started")["unfinished"]:
            return
        self.server.rebuild("joined")
        self.server.rebuild("indexed")
        self.server.memory[test_rebuild.FLAG] = "false"
        self.server.rebuild("rebuilt")

    def finish(self):
        member = self.server
        self.run()
        assert member.rebuild("started")["restored"]
        assert (member.configured(), member.starts_in_service) == (test_rebuild.AS_IN_BACKUP, 0)
        assert contents(member.root / "data") == {}
        assert lost(test_node_restore.NEW.values(), [member.top]) == []


class Returning(Restoring):
    """A restore whose server does not start."""

    def run(self):
        self.server.fails = "start"
        assert self.server.error()["returned"]

    def finish(self):
        self.server.boot()
        self.run()
        self.server.assert_as_before()


class UndoReturning(Undoing):
    def run(self):
        self.server.fails = "start 2"
        assert self.server.error(name="undo")["returned"]


CASES = {case.__name__: case for case in (Restoring, Undoing, Rebuilding, Returning, UndoReturning)}


@pytest.fixture(autouse=True)
def built_views(monkeypatch):
    monkeypatch.setattr(rebuild.view_builds.ViewBuilds, "wait", lambda *_arguments: [])


def forward_steps(procedure):
    lists = [procedure.preparation, procedure.beginning, procedure.finish] + list(procedure.sequel.values())
    for stage in procedure.change:
        lists += [stage.steps, stage.checks]
    return set(itertools.chain(*lists))


def killed_before(number, case, monkeypatch):
    """Run a case, and return the step before which it was killed, or None if it has fewer."""
    numbers = itertools.count()

    def run(work, steps):
        for step in steps:
            if next(numbers) == number:
                raise Killed(step)
            step(work)

    with monkeypatch.context() as patch:
        patch.setattr(Work, "run", run)
        try:
            case.run()
        except Killed as kill:
            return kill.args[0]
    return None


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(CASES))
def test_killed_before_each_step_it_finishes_with_nothing_lost(tmpdir, monkeypatch, name):
    reached = set()
    for number in itertools.count():
        case = CASES[name](tmpdir.mkdir(str(number)))
        step = killed_before(number, case, monkeypatch)
        if not step:
            break
        reached.add(step)
        case.finish()
    if name.endswith("Returning"):  # test_undo.py has the return from a partial copy
        stages = [stage for stage in case.procedure.way_back.stages if stage.state != states.UNFILLED]
        assert reached >= {step for stage in stages for step in stage.steps}
    else:
        assert reached == forward_steps(case.procedure)


@pytest.mark.parametrize("procedure", [restore.PROCEDURE, undo.PROCEDURE, rebuild.PROCEDURE], ids=lambda one: one[0][0])
def test_the_stages_follow_the_transitions(procedure):
    forward = [states.PREPARED, states.BEGUN] + [stage.state for stage in procedure.change]
    assert forward[:-1] == list(states.FORWARD[:-1])
    if not procedure.way_back:
        return
    for state in states.FORWARD[states.FORWARD.index(states.SAVED) :]:
        for stage in procedure.way_back.stages:
            if stage.state == procedure.way_back.transitions[state]:
                state = stage.state
        assert state == states.RETURNED


def stored_by(release):
    """Return the state directory's records after each state of each case.

    The release's own code has written them, with the simulated server of its own tests. TOP, HOSTNAME and ENTRIES
    stand for what differs in each test.
    """
    with gzip.open(os.path.join(RELEASED, RELEASES[release], "restore-records.json.gz")) as stream:
        return json.loads(stream.read().decode("ascii"))


def kill_after(state, case, monkeypatch):
    add = Record.add

    def add_and_die(record, added):
        add(record, added)
        if added == state:
            raise Killed()

    with monkeypatch.context() as patch:
        patch.setattr(Record, "add", add_and_die)
        with pytest.raises(Killed):
            case.run()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("release", "name"), [(release, name) for release in sorted(RELEASES) for name in stored_by(release)]
)
def test_what_a_release_has_left_at_any_state_is_finished(tmpdir, monkeypatch, release, name):
    for state, records in sorted(stored_by(release)[name].items()):
        top = tmpdir.mkdir(state)
        case = CASES[name](top)
        kill_after(state, case, monkeypatch)
        for path in case.server.state.listdir("*.json"):
            path.remove()
        manifest = json.loads(top.join("backups/db1/first/manifest.json").read())
        for file_name, text in records.items():
            text = text.replace("ENTRIES", manifest["entries_sha256"]).replace("HOSTNAME", manifest["hostname"])
            case.server.state.join(file_name).write(text.replace("TOP", str(top)))
        case.finish()
