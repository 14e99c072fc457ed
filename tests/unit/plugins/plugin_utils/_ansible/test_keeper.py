# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import os
import subprocess
from collections import defaultdict
from itertools import pairwise

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.lock import TTL
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import keeper


class Simulation:
    """A clock, and renewals that never end."""

    def __init__(self):
        self.now = 0
        self.times = defaultdict(list)

    def sleep(self, seconds):
        self.now += seconds

    def start(self, entry):
        self.times[entry].append(self.now)

    def reap(self, timeout):
        self.last_timeout = timeout

    def run(self, directory, lifetime):
        keeper.Keeper(directory, self, lambda: self.now < lifetime, self.sleep).run()
        return self


@pytest.fixture
def directory(tmp_path, monkeypatch):
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    return tmp_path / f"{keeper.PREFIX}task"


@pytest.mark.parametrize("hosts", [1, 1000])
def test_one_keeper_renews_every_lock_in_time_until_the_run_ends(directory, hosts):
    assert sum(keeper._register(directory, f"n{number}", "renew") for number in range(hosts)) == 1
    simulation = Simulation().run(directory, lifetime=1500)
    assert len(simulation.times) == hosts
    for times in simulation.times.values():
        assert times[0] >= keeper.INTERVAL
        assert times[1] + keeper.TIMEOUT < TTL
        assert times[3] - times[0] + keeper.TIMEOUT < TTL
    assert simulation.now <= 1501
    assert simulation.last_timeout == 0


def test_only_a_hurried_lock_is_renewed_often(directory):
    for number in range(500):
        keeper._register(directory, f"n{number}", "renew")
    for host in ("n1", "n2", "n3"):
        keeper.hurry(host, "renew")
    keeper.relax("n2", "renew")
    keeper.forget("n3", "renew")
    simulation = Simulation().run(directory, lifetime=keeper.INTERVAL * 2)
    times = simulation.times.pop(keeper._entry(directory, "n1", "renew"))
    assert max(later - earlier for earlier, later in pairwise([0, *times, simulation.now])) <= keeper.PULSE + 1
    assert max(map(len, simulation.times.values())) <= 2


def test_the_keeper_ends_with_the_last_lock_and_a_later_lock_gets_a_new_one(directory):
    keeper._register(directory, "a", "renew")
    keeper.forget("a", "renew")
    assert not directory.exists()
    assert Simulation().run(directory, lifetime=1500).now == 1
    assert keeper._register(directory, "a", "renew")


def test_a_renewal_that_hangs_is_killed_with_its_command(directory):
    keeper._register(directory, "a", "echo started; sleep 60; echo survived")
    reader, writer = os.pipe()
    renewals = keeper.Renewals(lambda _host, command: subprocess.call(["sh", "-c", command], stdout=writer))
    renewals.start(next(directory.iterdir()))
    os.close(writer)
    with open(reader, "rb") as output:
        assert output.readline() == b"started\n"
        renewals.reap(timeout=0)
        assert output.read() == b""


def refuse(_host, _command):
    raise OSError("No route")


@pytest.mark.parametrize(("attempts", "error"), [([refuse], "No route"), ([refuse, print], "")])
def test_the_release_learns_whether_the_last_renewal_failed(directory, attempts, error):
    keeper._register(directory, "a", "renew")
    for attempt in attempts:
        renewals = keeper.Renewals(attempt)
        renewals.start(next(directory.iterdir()))
        [pid] = list(renewals._started_by_pid)
        os.waitpid(pid, 0)
    assert keeper.forget("a", "renew") == error
