# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One module call: start a job in a detached process, which survives a lost connection, or join the running one; then wait."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ..._errors import FleetError
from ..._host.job import wait_until
from ..._host.paths import path_text
from ..._host.progress import speed
from ..._host.store import make_dir
from .job import PROGRESS
from .state import State

try:
    from typing import Any, Callable, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

IDENTITY = ("data_nodes", "databases", "retention_policy", "start", "end", "accept", "conflicts")
"""The options in which a call must match a running job to join it."""


def too_late(limit, progress):
    # type: (float, Dict[str, Any]) -> FleetError
    return FleetError(
        "After {0:.0f} seconds {1[shards_done]} of {1[shards_total]} shards are done".format(limit, progress),
        "all of them by then",
        "run again, which joins the running job; or raise limit",
        reason="limit",
    )


class Call(object):
    """kind: a subclass of Job. spawn(action, log) runs action in a process that outlives this one and inherits its lock."""

    def __init__(self, kind, params, check_mode, spawn):
        # type: (Any, Dict[str, Any], bool, Callable[[Callable[[], None], str], None]) -> None
        self._kind, self._params, self._check_mode, self._spawn = kind, params, check_mode, spawn
        self._state = State(params, check_mode)
        self._lock = self._state.lock
        self._identity = dict({name: params.get(name) for name in IDENTITY}, job=kind.NAME)
        self._began = time.time()
        self._started = None  # type: Optional[bool]
        self._has_work = False
        self._before = 0

    def perform(self):
        # type: () -> Dict[str, Any]
        if self._check_mode:
            return self._predict()
        make_dir(self._state.directory)
        self._end_abandoned_comparison()
        if self._lock.take(self._identity):
            try:
                if self._params["begin"]:
                    self._begin()
            finally:
                self._lock.release()
        elif self._lock.holder() == self._identity:
            self._started, self._has_work = False, True
        else:
            found = "Another transfer or comparison runs on this node, with {0}".format(self._lock.holder())
            raise FleetError(
                found, "none, or one with the same options", "wait for its end, and run again", reason="running"
            )
        return self._follow()

    def _predict(self):
        # type: () -> Dict[str, Any]
        job = self._kind(self._params, self._state)
        self._has_work = bool(job.due)
        if not job.WRITES:
            job.run()
        return self._outcome(job.record)

    def _end_abandoned_comparison(self):
        # type: () -> None
        """A comparison that an interrupted run left behind would block the next run, and its result would be out of date."""
        if self._params["begin"] and self._lock.holder().get("job") == "comparison":
            self._state.cancel(self._params["patience"] + self._params["timeout"])

    def _begin(self):
        # type: () -> None
        job = self._kind(self._params, self._state)
        self._has_work, self._before = bool(job.due), job.record["bytes_done"]
        self._state.write("cancel", {})
        self._state.write(job.RECORD, job.record)
        if job.due:
            self._started = True
            self._spawn(job.run, os.path.join(self._state.directory, "log"))
        else:
            job.run()

    def _follow(self):
        # type: () -> Dict[str, Any]
        """Wait until the job's process is gone or the time is over."""
        if not self._started:
            self._before = self._state.read(self._kind.RECORD).get("bytes_done", 0)
        is_over = wait_until(self._lock.is_free, self._began + self._params["limit"] - time.time())
        record = dict(self._kind.empty_record(), **self._state.read(self._kind.RECORD))
        if not is_over:
            record.update(error=str(too_late(self._params["limit"], record)), reason="limit")
        elif not record["finished"]:
            remedy = "see {0}/log, whose disk may be full, and run again to resume".format(
                path_text(self._state.directory)
            )
            record.update(
                error=str(FleetError("The {0} process is gone".format(self._kind.NAME), remedy=remedy)),
                reason="interrupted",
            )
        return self._outcome(record)

    def _outcome(self, record):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        seconds = time.time() - self._began
        progress = {name: record[name] for name in PROGRESS}
        progress.update(
            speed(self._before, record["bytes_done"], record["bytes_total"], seconds), bytes_before=self._before
        )
        result = {name: record[name] for name in self._kind.results()}
        result.update(
            progress=progress,
            started=self._started,
            seconds=round(seconds, 3),
            unsent_dir=path_text(self._state.unsent_dir),
        )
        result["changed"] = (
            self._kind.WRITES and self._has_work and (not record["finished"] or record["stored_values"] > 0)
        )
        if record["error"]:
            raise FleetError(record["error"], reason=record["reason"], **result)
        return result
