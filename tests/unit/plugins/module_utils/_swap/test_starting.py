# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import activity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Log
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.starting import Starting

FAILED = State(False, True, False, 0, False)
UP = State(True, False, False, 7, False)


class Slow(object):
    """A node whose service answers at the moment `up`, and whose service manager ends the start at `ended` with this exit code.

    Until then the service is what its stop left behind: systemd had to kill it.
    """

    version = "1.4.3"
    url = "http://127.0.0.1:8086/ping"
    timeout = 60.0

    def __init__(self, up, ended, code=0):
        self.up, self.ended, self.code = up, ended, code
        self.time = 0.0
        self.service = self.log = self
        self.service_log = Log("")

    def now(self):
        return self.time

    clock = now

    def sleep(self, seconds):
        self.time += seconds

    def poll(self):
        return self.code if self.time >= self.ended else None

    def state(self):
        return UP if self.time >= self.ended and self.code == 0 and self.up < self.timeout else FAILED

    def request(self):
        return ProbeResult(204, "1.4.3", "") if self.time >= self.up else ProbeResult(0, "", "refused")

    def passes(self, answer):
        return answer.status == 204

    def pids(self, _since):
        return []

    def protect(self, _job):
        pass

    def was_interrupted(self, _job):
        return False

    def position(self):
        return 0

    def last_lines(self, _since):
        return ["its log"]


def test_a_stale_failed_state_is_not_a_start_failure():
    node, answered = Slow(up=5.0, ended=3.0), []
    Starting(node, node).wait(node, lambda: answered.append(node.time))
    assert len(answered) == 1


@pytest.mark.parametrize("code,words", [(1, "starting the service failed (exit code 1)"), (0, "the service failed")])
def test_a_start_that_fails_is_reported_when_it_has_ended(code, words):
    node = Slow(up=1000.0, ended=3.0, code=code)
    with pytest.raises(FleetError) as caught:
        Starting(node, node).wait(node, lambda: None)
    assert words in str(caught.value) and 3.0 <= node.time < 5.0


class Loading(Slow):
    """A forking unit whose start script blocks until the server responds."""

    stopped = False

    def state(self):
        return State(True, False, False, 0, True)

    def daemon_exited(self, _since):
        return False

    def stop(self):
        self.stopped = True


def test_a_start_that_makes_progress_outlasts_the_timeout(monkeypatch):
    node, signs = Loading(up=200.0, ended=200.0), []
    monkeypatch.setattr(activity.StartProgress, "advanced", lambda _self: int(node.time) % 50 == 0)
    Starting(node, node).wait(node, lambda: None, lambda: signs.append(node.time))
    assert signs[-1] > 150 and not node.stopped


def test_a_blocked_start_is_stopped_after_the_timeout():
    node = Loading(up=1000.0, ended=1000.0)
    with pytest.raises(FleetError, match="60 seconds without progress"):
        Starting(node, node).wait(node, lambda: None)
    assert node.stopped and node.time < 61


class Overtaken(Slow):
    """Another's stop command has overtaken every start."""

    starts = 0

    def was_interrupted(self, _job):
        return True

    def start(self):
        self.starts += 1
        return self


def test_a_start_that_was_overtaken_before_its_protection_is_repeated_once():
    node = Overtaken(up=5.0, ended=3.0)
    Starting(node, node).wait(node, lambda: None)
    assert node.starts == 1
