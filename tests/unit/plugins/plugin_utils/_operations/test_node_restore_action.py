# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import itertools
from types import SimpleNamespace

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations.node_restore import RestoreAction

KILLED = {"failed": True, "reason": "killed"}
RUNNING = {"finished": False, "progress": {"phase": "stopping the service", "steps": 1, "mebibytes": 0}}


class Scripted(RestoreAction):
    task = SimpleNamespace(args={"state": "started", "stall_timeout": 20}, check_mode=False)
    interval = 0

    def __init__(self, results):  # pylint: disable=super-init-not-called
        self.results = iter(results)
        self.runs = set()
        self.clock = itertools.count().__next__

    def _poll_with_reconnect(self, timeout):
        self.runs.add(self._run_id)
        return next(self.results)

    def _print(self, text):
        pass


def test_a_killed_job_is_resumed_but_not_forever():
    action = Scripted([RUNNING, KILLED, RUNNING, {"finished": True}])
    assert (action._run(), len(action.runs)) == ({"finished": True}, 2)
    assert Scripted(itertools.repeat(KILLED))._run() == KILLED


def test_work_without_progress_is_given_up():
    assert Scripted(itertools.repeat(RUNNING))._run()["reason"] == "stalled"
