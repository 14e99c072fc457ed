# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.conversion import PLACEHOLDER
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import running_tasks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import Clock


@pytest.fixture
def bolt(tmpdir):
    tmpdir.join("bolt").write("x" * 16384)
    return str(tmpdir / "bolt")


@pytest.mark.parametrize("scheduled,end,expected", [(0, 2.3, 2.3), (0, 2.8, 3.1), (0, 99, 30), (90, 99, 0.1)])
def test_a_stop_waits_for_a_pause_between_runs(bolt, monkeypatch, scheduled, end, expected):
    clock = Clock(0.0)
    monkeypatch.setattr(running_tasks, "unfinished_runs", lambda _path: [("a", scheduled)] if clock.time < end else [])
    assert running_tasks.await_pause(bolt, 30, clock.now, clock.sleep) == (expected < 30)
    assert clock.time == pytest.approx(expected, abs=0.06)


def test_an_unreadable_file_shows_no_pause(bolt):
    clock = Clock(0.0)
    assert not running_tasks.await_pause(bolt, 30, clock.now, clock.sleep)


@pytest.mark.parametrize("name", ["absent", "placeholder"])
def test_nothing_waits_without_a_bolt_file(tmpdir, name):
    tmpdir.join("placeholder").write_binary(PLACEHOLDER)
    clock = Clock(0.0)
    assert running_tasks.await_pause(str(tmpdir / name), 30, clock.now, clock.sleep)
    assert clock.time == 0
