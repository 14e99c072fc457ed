# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The copies of the metadata that are taken while a server starts."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe, ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import options, snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import start
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.formats.test_bolt import large

FIRST, LATER = bolt.encode(large(60, b"old"), 1), bolt.encode(large(60, b"new"), 3)


@pytest.fixture
def taken(tmpdir):
    tmpdir.join("bolt").write_binary(FIRST)
    found = snapshot.Snapshot(str(tmpdir), 1)
    found.manifest = {"dirs": {part: str(tmpdir / part) for part in options.FILES}}
    return found


def test_commits_during_the_copy_of_the_bolt_file_give_no_mixture(taken, tmpdir, monkeypatch):
    class Committing(io.FileIO):
        def read(self, size=-1):
            if size >= 0:
                return io.FileIO.read(self, size)
            beginning = io.FileIO.read(self, len(FIRST) // 2)
            with io.FileIO(str(tmpdir / "bolt"), "r+") as server:
                server.write(LATER)
            return beginning + self.readall()

    with monkeypatch.context() as patch:
        patch.setattr(io, "open", lambda path, *_mode, **_options: Committing(path))
        found = start._read_metadata(taken, {})
    assert found["bolt"][1] == LATER


def test_a_commit_within_one_tick_of_the_clock_is_noticed(taken, tmpdir):
    found = {}
    for content in (FIRST, LATER):
        tmpdir.join("bolt").write_binary(content)
        tmpdir.join("bolt").setmtime(1000)
        found = start._read_metadata(taken, found)
        assert found["bolt"][1] == content


def test_the_copy_of_the_sqlite_file_waits_for_the_end_of_a_transaction(taken, tmpdir, monkeypatch):
    def commit(_seconds):
        tmpdir.join("sqlite").write("committed")
        for journal in tmpdir.listdir("*-journal"):
            journal.remove()

    tmpdir.join("sqlite").write("half")
    tmpdir.join("sqlite-journal").write("pages")
    monkeypatch.setattr(store.time, "sleep", commit)
    assert start._read_metadata(taken, {})["sqlite"][1] == b"committed"


def test_a_damaged_bolt_file_gives_no_copy(taken, tmpdir):
    tmpdir.join("bolt").write("damaged")
    assert start._read_metadata(taken, {}) == {}


@pytest.mark.parametrize("status, serves", [(503, False), (204, True), (0, True)])
def test_an_open_port_of_2x_counts_unless_the_server_says_that_it_is_starting(monkeypatch, status, serves):
    monkeypatch.setattr(start, "_accepts_connections", lambda _address: True)
    monkeypatch.setattr(Probe, "request", lambda _probe, _limit: ProbeResult(status, "", ""))
    assert start._serves_clients(Probe("http://127.0.0.1/ping"), is_v2=True) == serves
