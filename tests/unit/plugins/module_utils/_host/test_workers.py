# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import workers


def test_items_are_shared_among_at_most_so_many_processes():
    found = list(workers.results(lambda item: (item * 2, os.getpid()), iter(range(20)), 3))
    assert sorted(value for value, _pid in found) == list(range(0, 40, 2))
    assert len({pid for _value, pid in found} - {os.getpid()}) == 3


def test_an_error_keeps_its_reason():
    def fail(_item):
        raise FleetError("It broke", reason="credentials")

    with pytest.raises(FleetError, match=r"^It broke\.$") as caught:
        list(workers.results(fail, iter([1, 2]), 2))
    assert caught.value.facts == {"reason": "credentials"}


def test_a_killed_worker_is_an_error():
    with pytest.raises(FleetError, match="killed"):
        list(workers.results(lambda _item: os.kill(os.getpid(), signal.SIGKILL), iter([1, 2]), 2))


@pytest.mark.parametrize(("idle", "expected"), [(0, 1), (0.2, 2), (5, workers.MOST)])
def test_only_idle_cores_count(monkeypatch, idle, expected):
    samples = [idle, 0]
    monkeypatch.setattr(workers, "_idle_seconds", samples.pop)
    monkeypatch.setattr(os, "sched_getaffinity", lambda _pid: range(64), raising=False)
    assert workers.idle_cores() == expected


def test_a_throttle_sleeps_for_its_share_and_saves_up_one_second(monkeypatch):
    now, slept = [0.0], []
    monkeypatch.setattr(workers.time, "time", lambda: now[0])
    monkeypatch.setattr(workers.time, "sleep", slept.append)
    throttle = workers.Throttle(4, shares=2)
    throttle.add(6 * 10**6)
    now[0] = 100.0
    throttle.add(6 * 10**6)
    workers.Throttle(0).add(10**12)
    assert slept == [3, 2]
