# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The background process that enforces a trial's limits and removes it, however the worker or the controller ends.

It forks the worker, and stops the trial if the trial server exceeds its memory limit, if the node runs short of memory
or disk space, if the controller stops renewing the lease, if its run loses the node's lock, or on SIGTERM. The worker
and its servers are one process group, which is killed in every case, even if the supervisor is killed itself. A server
for users' queries is expendable: if it takes too much memory, it is killed alone, and only its query stays unfinished.

The result is written only after the servers and their data are gone. It has no comparison if there was a problem,
except for one during the queries, which leaves only those unchecked. A supervisor that is killed leaves its files
behind, for the next call of the module to remove.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal
import subprocess
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import abridged
from ..._host import lock as node_lock
from ..._host import procfs
from ..._host.job import fork
from ..._host.memory import node_memory
from ..._host.paths import os_path, status
from ..._host.store import read_json, write_json
from . import queries, resources
from .backup_worker import BackupWorker
from .outcome import Outcome
from .worker import Worker
from .workspace import wait_for_exit

PAUSE = 0.02
LEASE_MARGIN = 10
"""Seconds that the controller may take between two calls, in addition to its reconnect timeout."""

KILL_SWITCH = ["/bin/sh", "-c", "read line; kill -9 0"]
"""Leads the process group of the worker and the server, and kills it when its input, held by the supervisor, closes."""


class Supervisor(object):
    """Supervises one trial. plan: its limits, which become part of the result."""

    def __init__(self, params, workspace, plan):
        # type: (dict[str, t.Any], t.Any, dict[str, t.Any]) -> None
        self._params = params
        self._workspace = workspace
        self._plan = plan
        self._state_dir = os_path(params["state_dir"])
        self._own_run = node_lock.holding_run(self._state_dir)
        self._memory_limit = plan["memory_limit_bytes"]
        self._peak_memory = 0
        self._servers = {}  # type: dict[int, t.Any]
        self._begun = time.time()
        self._is_terminated = False

    def run(self):
        # type: () -> None
        """Run the trial, publish its result, and remove the workspace when the lease ends."""
        signal.signal(signal.SIGTERM, self._terminate)
        try:
            abort = self._supervise()
            self._workspace.remove_data()
            write_json(self._workspace.result, self._result(abort))
            # The result stays available, because a response can get lost.
            while self._is_wanted():
                time.sleep(PAUSE)
        finally:
            self._workspace.remove()

    def _terminate(self, *_signal):
        # type: (*t.Any) -> None
        self._is_terminated = True

    def _is_wanted(self):
        # type: () -> bool
        """Return whether the controller has renewed the lease in time and still has its lock, and no SIGTERM has come."""
        lease = status(self._workspace.lease, True)
        if lease is None or self._is_terminated:
            return False
        if node_lock.is_lost(self._state_dir, self._own_run):
            return False
        expiry = lease.st_mtime + self._params["reconnect_timeout"] + LEASE_MARGIN  # type: float
        return time.time() < expiry

    def _supervise(self):
        # type: () -> t.Optional[resources.Abort]
        """Run the worker, and leave none of its processes. Return why it was stopped, or None if it ended by itself."""
        # pylint: disable-next=ansible-bad-function
        switch = subprocess.Popen(KILL_SWITCH, stdin=subprocess.PIPE, preexec_fn=os.setpgrp)
        worker_pid = fork(lambda: self._work(switch))
        try:
            os.setpgid(worker_pid, switch.pid)
            return self._watch(worker_pid)
        finally:
            os.killpg(switch.pid, signal.SIGKILL)
            switch.wait()
            wait_for_exit(worker_pid)
            wait_for_exit(self._workspace.server_pid())

    def _work(self, switch):
        # type: (t.Any) -> None
        """Be the worker, in the forked process."""
        os.setpgid(0, switch.pid)
        switch.stdin.close()
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        worker_class = BackupWorker if self._params["backup"] else Worker
        worker_class(self._params, self._workspace, self._memory_limit).run()

    def _watch(self, worker_pid):
        # type: (int) -> t.Optional[resources.Abort]
        """Wait until the trial must be stopped, and return why; or until the worker has ended, and return None."""
        while not _has_exited(worker_pid):
            time.sleep(PAUSE)
            self._watch_server()
            if self._peak_memory > self._memory_limit:
                return resources.Abort(resources.over_limit(self._memory_limit), "memory")
            if not self._is_wanted():
                return resources.Abort("The trial was cancelled.", None)
            shortage = resources.shortage(self._workspace.path, self._workspace.storage, self._params["data_dir"])
            if shortage:
                return shortage
        return None

    def _watch_server(self):
        # type: () -> None
        """Note the memory of the current server, or kill an expendable one that takes too much."""
        # RLIMIT_DATA alone is not enough: before Linux 4.7 it ignores mmap, and later it admits the one allocation that
        # crosses it.
        reported = read_json(self._workspace.status)
        server_memory = resources.process_memory(reported.get("pid"))
        if not reported.get("is_expendable"):
            self._peak_memory = max(self._peak_memory, server_memory)
            return
        if not server_memory or not self._is_still_the_server(reported["pid"]):
            return
        node = node_memory()
        if server_memory > self._memory_limit or node.available < node.reserve:
            procfs.send_signal(self._servers[reported["pid"]], signal.SIGKILL)
            wait_for_exit(reported["pid"])  # until then, its memory would stop the whole trial

    def _is_still_the_server(self, pid):
        # type: (int) -> bool
        """Return whether an ID names the same process as when the worker reported it. IDs are reused."""
        if pid not in self._servers:
            self._servers[pid] = procfs.process(pid)
        return bool(self._servers[pid]) and procfs.alive(self._servers[pid])

    def _result(self, abort):
        # type: (t.Optional[resources.Abort]) -> dict[str, t.Any]
        """Return the result of influxdb_trial. abort: why the supervisor stopped the trial, if it did."""
        reported = read_json(self._workspace.status)
        problem = reported.get("problem", "")
        reason = reported.get("reason")
        if abort:
            problem = abort.message
            reason = abort.reason or reason
        is_complete = "comparison" in reported and not any(reported["pending_queries"].values())
        if not problem and not is_complete:
            problem = "The trial ended unexpectedly: {0}.".format(self._last_error())
        cause = abridged(problem or "The trial ended unexpectedly: {0}.".format(self._last_error())).rstrip(".")
        unanswered = Outcome()
        if "comparison" in reported:  # whatever has ended the worker, only its pending queries are lost
            queries.give_up(reported["pending_queries"], abridged(problem), unanswered)
            problem = ""
            reason = None

        result = dict(
            self._plan,
            problem=problem,
            queries=reported.get("queries", []),
            tasks=reported.get("tasks", []) + _undecided_tasks(self._params["tasks"], reported, cause),
            findings=reported.get("findings", []) + unanswered.findings,
            passed=reported.get("passed", []),
            reason=reason,
            seconds=round(time.time() - self._begun, 1),
            version=reported.get("version"),
            startup_seconds=reported.get("startup_seconds"),
            peak_memory_bytes=self._peak_memory or None,
        )
        if problem:
            return dict(result, comparison={}, served={}, probes_passed=[], tags_passed=[])
        return dict(
            result,
            comparison=reported["comparison"],
            served=reported["served"],
            probes_passed=reported.get("probes_passed", []),
            tags_passed=reported.get("tags_passed", []),
        )

    def _last_error(self):
        # type: () -> str
        """Return the last line of the worker's traceback."""
        lines = procfs.read_text(self._workspace.log).splitlines()
        if len(lines) > 1 and lines[-1]:
            return lines[-1]
        return "its worker was killed"


def _undecided_tasks(tasks, reported, cause):
    # type: (list[dict[str, t.Any]], dict[str, t.Any], str) -> list[dict[str, str]]
    """Return a result for each task that the worker has not reached."""
    decided = {result["query"] for result in reported.get("tasks", [])}
    return [{"query": task["query"], "reason": cause} for task in tasks if to_native(task["query"]) not in decided]


def _has_exited(child_pid):
    # type: (int) -> bool
    """Return whether a child process has ended, and reap it if so."""
    reaped_pid, _status = os.waitpid(child_pid, os.WNOHANG)
    return reaped_pid != 0
