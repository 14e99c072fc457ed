# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The background process that enforces a trial's limits and removes it, however the worker or the controller ends."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal
import subprocess
import time

from ..._host import procfs
from ..._host.job import fork
from ..._host.paths import status
from ..._host.store import read_json, write_json
from . import resources
from .worker import Worker
from .workspace import wait_for_exit

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PAUSE = 0.02
LEASE_MARGIN = 10
"""Seconds that the controller may take between two calls, in addition to its reconnect timeout."""

KILL_SWITCH = ["/bin/sh", "-c", "read line; kill -9 0"]
"""Leads the process group of the worker and the server, and kills it when its input closes: also if the supervisor is killed."""


class Supervisor(object):
    """plan: the limits, which become part of the result."""

    def __init__(self, params, workspace, plan):
        # type: (Dict[str, Any], Any, Dict[str, Any]) -> None
        self._params = params
        self._workspace = workspace
        self._plan = plan
        self._limit = plan["memory_limit_bytes"]
        self._peak = 0
        self._reason = ""
        self._begun = time.time()
        self._is_terminated = False

    def run(self):
        # type: () -> None
        """The result stays available until the lease ends, because a response can get lost."""
        signal.signal(signal.SIGTERM, self._terminate)
        try:
            problem = self._supervise()
            self._workspace.remove_data()
            write_json(self._workspace.result, self._result(problem))
            while self._is_wanted():
                time.sleep(PAUSE)
        finally:
            self._workspace.remove()

    def _terminate(self, *_signal):
        # type: (*Any) -> None
        self._is_terminated = True

    def _is_wanted(self):
        # type: () -> bool
        lease = status(self._workspace.lease, True)
        is_current = (
            lease is not None and time.time() < lease.st_mtime + self._params["reconnect_timeout"] + LEASE_MARGIN
        )
        return is_current and not self._is_terminated

    def _supervise(self):
        # type: () -> str
        # pylint: disable-next=ansible-bad-function
        switch = subprocess.Popen(KILL_SWITCH, stdin=subprocess.PIPE, preexec_fn=os.setpgrp)
        worker = fork(lambda: self._work(switch))
        try:
            os.setpgid(worker, switch.pid)
            return self._watch(worker)
        finally:
            os.killpg(switch.pid, signal.SIGKILL)
            switch.wait()
            wait_for_exit(worker)
            wait_for_exit(read_json(self._workspace.status).get("pid"))

    def _work(self, switch):
        # type: (Any) -> None
        os.setpgid(0, switch.pid)
        switch.stdin.close()
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        Worker(self._params, self._workspace, self._limit).run()

    def _watch(self, worker):
        # type: (int) -> str
        """Return why the trial must be stopped, or "" when the worker has ended.

        RLIMIT_DATA alone is not enough: before Linux 4.7 it ignores mmap, and later it admits the one allocation that crosses it.
        """
        problem = ""
        while not problem and not os.waitpid(worker, os.WNOHANG)[0]:
            time.sleep(PAUSE)
            self._peak = max(self._peak, resources.process_memory(read_json(self._workspace.status).get("pid")))
            if self._peak > self._limit:
                problem, self._reason = resources.over_limit(self._limit), "memory"
            elif not self._is_wanted():
                problem = "The trial was cancelled."
            else:
                problem, self._reason = resources.shortage(
                    self._workspace.path, self._workspace.storage, self._params["data_dir"]
                )
        return problem

    def _result(self, problem):
        # type: (str) -> Dict[str, Any]
        """Return the result of influxdb_trial. problem: why the supervisor stopped the trial, or ""."""
        reported = read_json(self._workspace.status)
        problem = problem or reported.get("problem", "")
        if not problem and "comparison" not in reported:
            problem = "The trial ended unexpectedly: {0}.".format(self._last_words())
        return dict(
            self._plan,
            problem=problem,
            comparison={} if problem else reported["comparison"],
            served={} if problem else reported["served"],
            probes_passed=[] if problem else reported.get("probes_passed", []),
            tags_passed=[] if problem else reported.get("tags_passed", []),
            queries=reported.get("queries", []),
            findings=reported.get("findings", []),
            passed=reported.get("passed", []),
            reason=self._reason or reported.get("reason"),
            seconds=round(time.time() - self._begun, 1),
            version=reported.get("version"),
            startup_seconds=reported.get("startup_seconds"),
            peak_memory_bytes=self._peak or None,
        )

    def _last_words(self):
        # type: () -> str
        """Return the last line of the worker's traceback."""
        lines = procfs.read_text(self._workspace.log).splitlines()
        if len(lines) > 1 and lines[-1]:
            return lines[-1]
        return "its worker was killed"
