# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _node_info as node
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal, lock
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import (
    node_journal,
    node_lock,
    node_note,
    node_package,
)

LOCK = {"run_id": "r1", "target": "1.4.3", "path": "p", "controller": {"pid": 1}, "user": "u"}


def lock_options(tmp_path, **more):
    return dict(dict(LOCK, **more), state_dir=str(tmp_path / "s"), state="held", takeover_from=None, break_lock=False)


def test_node_info_needs_root():
    with pytest.raises(FleetError, match="become"):
        node.inspect_node({}, 1000)


def test_node_lock_holds_and_frees(tmp_path):
    options = lock_options(tmp_path)
    held = node_lock.lock(options, 5.0, False)
    assert held["lock"] == dict(LOCK, acquired=5.0, renewed=5.0)
    assert node_lock.lock(dict(options, state="free"), 6.0, False)["changed"]
    assert lock.read(options["state_dir"]) is None


def test_node_lock_passes_check_mode_on(tmp_path):
    node_lock.lock(lock_options(tmp_path), 5.0, True)
    assert list(tmp_path.iterdir()) == []


def journal_options(tmp_path, write, **more):
    options = {"state_dir": str(tmp_path / "s"), "run_id": "r", "phase": "backup", "state": "ok", "detail": "d"}
    return dict(options, data={"password": "x"}, write=write, former=None, locked=False, **more)


def test_node_journal_writes_one_line(tmp_path):
    result = node_journal.write(journal_options(tmp_path, True), 5.0, False)
    assert result["changed"]
    assert journal.read_journal(str(tmp_path / "s" / "journal.jsonl")) == [result["entry"]]
    assert result["entry"]["data"] == {"password": "***"}


def begun(tmp_path):
    """Begin a phase as the run r does, after another one."""
    options = dict(
        journal_options(tmp_path, True),
        phase="upgrade",
        state="started",
        former={"phase": "backup", "detail": "41 KiB"},
    )
    return node_journal.write(options, 5.0, False)


def test_a_repeated_call_neither_writes_again_nor_stops_the_work_that_has_begun(tmp_path):
    options = dict(journal_options(tmp_path, True), phase="upgrade", state="started", once=True)
    assert node_journal.write(options, 5.0, False)["changed"]
    node_lock.lock(lock_options(tmp_path, run_id="other"), 5.0, False)
    assert not node_journal.write(options, 6.0, False)["changed"]
    with pytest.raises(FleetError, match="taken by"):
        node_journal.write(dict(options, phase="verify"), 7.0, False)


def test_a_repeated_end_of_a_phase_still_needs_the_lock(tmp_path):
    node_lock.lock(lock_options(tmp_path, run_id="r"), 5.0, False)
    options = dict(journal_options(tmp_path, True), phase="verify", state="ok", locked=True, once=True)
    assert node_journal.write(options, 5.0, False)["changed"]
    assert not node_journal.write(options, 6.0, False)["changed"]
    node_lock.lock(dict(lock_options(tmp_path, run_id="other"), takeover_from="r"), 7.0, False)
    with pytest.raises(FleetError, match="taken by"):
        node_journal.write(options, 8.0, False)


def test_one_call_ends_a_phase_and_begins_the_next(tmp_path):
    begun(tmp_path)
    lines = journal.read_journal(str(tmp_path / "s" / "journal.jsonl"))
    assert [(line["phase"], line["event"], line["status"], line["detail"]) for line in lines] == [
        ("backup", "ended", "ok", "41 KiB"),
        ("upgrade", "started", None, "d"),
    ]


@pytest.mark.parametrize("holder, goes_on", [("r", True), ("r2", False)])
def test_a_phase_does_not_begin_where_another_run_took_the_lock(tmp_path, holder, goes_on):
    node_lock.lock(lock_options(tmp_path, run_id=holder), 5.0, False)
    if goes_on:
        assert begun(tmp_path)["changed"]
        return
    with pytest.raises(FleetError, match="was taken by run r2"):
        begun(tmp_path)
    assert journal.read_journal(str(tmp_path / "s" / "journal.jsonl")) == []


def test_a_run_whose_lock_is_gone_writes_nothing(tmp_path):
    with pytest.raises(FleetError, match="was removed") as caught:
        node_journal.write(dict(journal_options(tmp_path, True), locked=True), 5.0, False)
    assert caught.value.facts["reason"] == "lock-lost"
    assert list(tmp_path.iterdir()) == []


def test_a_note_is_written_once_and_for_its_owner_alone(tmp_path):
    path, text = str(tmp_path / "s" / "note.json"), '{"name": "\\u00fc"}'
    assert node_note.note(path, text, True) == {"changed": True, "path": path}
    assert list(tmp_path.iterdir()) == []
    assert [node_note.note(path, text, False)["changed"] for _time in range(2)] == [True, False]
    with open(path) as stream:
        assert stream.read() == text
    assert (os.stat(path).st_mode & 0o777, os.stat(os.path.dirname(path)).st_mode & 0o777) == (0o600, 0o700)
    assert node_note.note(path, text + " ", False)["changed"]


def test_an_encoded_note_is_stored_as_text(tmp_path):
    params = {"path": str(tmp_path / "note"), "content": "w6kK", "encoding": "base64", "preceded_by": {}}
    assert [node_note.execute(params, False)["changed"] for _time in range(2)] == [True, False]
    assert (tmp_path / "note").read_bytes() == b"\xc3\xa9\n"


def test_a_note_is_written_only_after_those_that_precede_it(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    first, last = tmp_path / "z" / "checked.json", tmp_path / "fingerprint.json"
    params = {"path": str(last), "content": "2", "preceded_by": {"~/z/checked.json": "1"}}
    first.parent.write_bytes(b"in the way")
    with pytest.raises((EnvironmentError, FleetError)):
        node_note.execute(params, False)
    assert not last.exists()

    first.parent.unlink()
    assert [node_note.execute(params, False)["changed"] for _time in range(2)] == [True, False]
    assert (first.read_bytes(), last.read_bytes()) == (b"1", b"2")
    first.unlink()
    assert node_note.execute(params, False)["changed"]


@pytest.mark.parametrize(
    "write, check_mode, changed", [(False, False, False), (False, True, False), (True, True, True)]
)
def test_node_journal_leaves_the_node_alone(tmp_path, write, check_mode, changed):
    assert node_journal.write(journal_options(tmp_path, write), 5.0, check_mode) == {"changed": changed}
    assert list(tmp_path.iterdir()) == []


def test_node_package_tries_the_sources_in_order(tmp_path):
    options = {"name": "no-such-package", "version": "1", "arch": "amd64", "sha256": None, "path": None}
    options.update(dest=str(tmp_path / "d"), sources=["cache", "file"])
    with pytest.raises(FleetError) as caught:
        node_package.execute(options, False)
    assert caught.value.facts["reason"] == "no-rollback-package"
    assert list(caught.value.facts["tried"]) == ["cache", "file"]
    assert list(tmp_path.iterdir()) == []
