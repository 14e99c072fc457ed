# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.snapshots import ConvertedSnapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.swap import swap_snapshots
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion import servers


class Builder(object):
    """Records from which directories a snapshot is taken, and into which layout."""

    taken = None

    def __init__(self, dirs, _backup_dir, omit=None):
        self.dirs, self.omit = dirs, omit

    def finish(self, _purpose, converted):
        Builder.taken = {"data": self.dirs["data"], "bolt": self.dirs.get("bolt"), "converted": converted}


@pytest.fixture
def server(monkeypatch, tmpdir):
    servers.simulate(monkeypatch, tmpdir)
    monkeypatch.setattr(snapshot, "Builder", Builder)
    monkeypatch.setattr(swap_snapshots.start, "watch", lambda *_arguments: None)
    return servers.Server(tmpdir).convert()


def take(server, is_rollback=False):
    snapshots = ConvertedSnapshots(server.conversion(), str(server.backup), probe=None)
    if is_rollback:
        snapshots.begin_rollback(server.notes.append)
    snapshots.take()
    return Builder.taken


def test_only_the_first_start_of_2_x_gets_the_files_of_1_x(server):
    assert take(server) == {
        "data": str(server.v1 / "data"),
        "bolt": None,
        "converted": (server.new, server.conversion().names()),
    }
    server.take_snapshot()
    assert take(server) == {"data": server.new["data"], "bolt": server.new["bolt"], "converted": None}


def test_a_rollback_without_later_writes_gets_an_ordinary_snapshot(server):
    server.undo()
    assert take(server, is_rollback=True) == {"data": str(server.v1 / "data"), "bolt": None, "converted": None}


def test_a_rollback_with_later_writes_gets_the_files_that_2_x_left(server):
    server.write_under_v2().undo()
    conversion = server.conversion()
    assert take(server, is_rollback=True) == {
        "data": server.new["data"] + ".dbfleet-newer-1",
        "bolt": server.new["bolt"] + ".dbfleet-newer-1/influxd.bolt",
        "converted": (conversion.old, {new: old for old, new in conversion.names().items()}),
    }
