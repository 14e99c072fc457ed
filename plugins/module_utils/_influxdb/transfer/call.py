# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One module call: starts a job, or joins the running one, and waits for it.

The job runs in a detached process, which survives a lost connection. It holds the lock of the state directory for as
long as it lives, so only one job runs on a node, and a free lock without a finished record means that it has died.
A job ends when the run that started it loses the node's lock. The next run continues from the saved state.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, error_in
from ..._host.job import wait_until
from ..._host.paths import path_text
from ..._host.progress import speed
from ..._host.store import make_dir
from .job import PROGRESS, Job  # noqa: F401 (read by type comments)
from .state import CANCEL, State

IDENTITY = ("data_nodes", "databases", "retention_policy", "start", "end", "accept", "conflicts")
"""The options in which a call must match a running job to join it."""
NEXT_RUN = {"transfer": "continues the transfer", "comparison": "restarts the comparison"}
"""What another run does with an unfinished job, by the job's name."""


def too_late(job_name, limit, progress):
    # type: (str, float, dict[str, t.Any]) -> FleetError
    """Return the error for a job that has not ended within limit seconds."""
    return FleetError(
        "After {0:.0f} seconds {1[shards_done]} of {1[shards_total]} shards are done".format(limit, progress),
        "all of them by then",
        "raise limit and run again, which {0}".format(NEXT_RUN[job_name]),
        reason="limit",
    )


class Call(object):
    """spawn(action, log) runs the action in a process that outlives this one and inherits its lock."""

    def __init__(self, job_class, params, check_mode, spawn):
        # type: (type[Job], dict[str, t.Any], bool, t.Callable[[t.Callable[[], None], str], None]) -> None
        self._job_class = job_class
        self._params = params
        self._check_mode = check_mode
        self._spawn = spawn
        self._state = State(params, check_mode)
        self._lock = self._state.lock
        self._identity = {name: params.get(name) for name in IDENTITY}
        self._identity["job"] = job_class.NAME
        self._began = time.time()
        # The result "started": True if this call spawned the process, False if it joined one, None if there is none.
        self._started = None  # type: t.Optional[bool]
        self._has_work = False
        self._bytes_before = 0

    def perform(self):
        # type: () -> dict[str, t.Any]
        """Return the module's result, or raise the job's error with that result as its facts."""
        if self._check_mode:
            return self._predict()
        make_dir(self._state.directory)
        if self._params["begin"] and self._is_running_job_abandoned():
            self._state.cancel(self._params["patience"] + self._params["timeout"])
        if self._lock.take(dict(self._identity, run=self._state.own_run)):
            try:
                if self._params["begin"]:
                    self._begin()
            finally:
                self._lock.release()  # a spawned process still holds it
        elif self._running_identity() == self._identity:
            self._started = False
            self._has_work = True
        else:
            raise FleetError(
                "Another transfer or comparison runs on this node, with {0}".format(self._running_identity()),
                "none, or one with the same options",
                "wait for its end, and run again",
                reason="running",
            )
        return self._follow()

    def _predict(self):
        # type: () -> dict[str, t.Any]
        """Return the result in check mode: a transfer is only planned, and a comparison runs in this process."""
        job = self._job_class(self._params, self._state)
        self._has_work = bool(job.due)
        if not job.WRITES:
            job.run()
        return self._outcome(job.record)

    def _is_running_job_abandoned(self):
        # type: () -> bool
        """Return whether a job that an interrupted run has left must end first, instead of being joined."""
        holder = self._lock.holder()
        if holder.get("job") == "comparison":  # it would be out of date
            return True
        return self._state.has_lost_lock(holder.get("run", ""))

    def _running_identity(self):
        # type: () -> dict[str, t.Any]
        identity = self._lock.holder()
        identity.pop("run", None)
        return identity

    def _begin(self):
        # type: () -> None
        """Start a new job. One without work runs in this process."""
        job = self._job_class(self._params, self._state)
        self._has_work = bool(job.due)
        self._bytes_before = job.record["bytes_done"]
        self._state.write(CANCEL, {})  # withdraws an earlier request to cancel
        self._state.write(job.RECORD, job.record)
        if job.due:
            self._started = True
            self._spawn(job.run, os.path.join(self._state.directory, "log"))
        else:
            job.run()

    def _follow(self):
        # type: () -> dict[str, t.Any]
        """Wait until the job's process is gone or the time is over, and return the outcome."""
        if not self._started:
            self._bytes_before = self._state.read(self._job_class.RECORD).get("bytes_done", 0)
        seconds_left = self._began + self._params["limit"] - time.time()
        has_ended = wait_until(self._lock.is_free, seconds_left)

        record = self._job_class.empty_record()
        record.update(self._state.read(self._job_class.RECORD))
        if not has_ended:
            error = too_late(self._job_class.NAME, self._params["limit"], record)
            record.update(error.fields("error"), reason="limit")
        elif not record["finished"]:
            directory = path_text(self._state.directory)
            error = FleetError(
                "The {0} process is gone".format(self._job_class.NAME),
                remedy="see {0}/log, whose disk may be full, and run again to resume".format(directory),
            )
            record.update(error.fields("error"), reason="interrupted")
        return self._outcome(record)

    def _outcome(self, record):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the module's result for a job's record, or raise its error."""
        seconds = time.time() - self._began
        progress = {name: record[name] for name in PROGRESS}
        progress.update(speed(self._bytes_before, record["bytes_done"], record["bytes_total"], seconds))
        progress["bytes_before"] = self._bytes_before

        result = {name: record[name] for name in self._job_class.results()}
        result.update(
            progress=progress,
            started=self._started,
            seconds=round(seconds, 3),
            unsent_dir=path_text(self._state.unsent_dir),
            changed=self._is_change(record),
        )
        if record["error"]:
            error = error_in(record, key="error")
            raise error.with_facts(reason=record["reason"], acceptable=record.get("acceptable", []), **result)
        return result

    def _is_change(self, record):
        # type: (dict[str, t.Any]) -> bool
        """Return whether the job has stored values, or may still do so."""
        if not self._job_class.WRITES or not self._has_work:
            return False
        return not record["finished"] or record["stored_values"] > 0
