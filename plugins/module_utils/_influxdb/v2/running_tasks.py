# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The task runs that InfluxDB 2 is working on, as its bolt file shows them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.timestamps import BILLION, parse_time
from . import store

RUNS = b"taskRunsv1"
POLL = 0.05
PAGE_BYTES = 4096
"""A smaller file is no bolt file, but the placeholder of a conversion from 1.x."""


def unfinished_runs(bolt_path):
    # type: (str) -> set[tuple[str, int]]
    """Return the task id and the scheduled time of each run that is queued or running. Raises FleetError."""
    runs = set()
    metadata = store.Store(bolt_path, only=[RUNS])
    for key in metadata.root.get(RUNS, ()):
        task_id, _slash, run_id = to_native(key).partition("/")
        if len(run_id) == store.ID_LENGTH:  # other keys hold the task's progress
            scheduled = metadata.record(RUNS, key).get("scheduledFor", "")
            runs.add((task_id, parse_time(scheduled) // BILLION))
    return runs


def is_bolt_file(bolt_path):
    # type: (str) -> bool
    """Return whether 2.x has its metadata at a path, which it has not before a conversion."""
    return os.path.isfile(bolt_path) and os.path.getsize(bolt_path) >= PAGE_BYTES


def await_pause(bolt_path, seconds, now=time.time, sleep=time.sleep):
    # type: (str, float, t.Callable[[], float], t.Callable[[float], None]) -> bool
    """Wait until no run is under way or about to start. Return False if the time is up before."""
    if not is_bolt_file(bolt_path):  # 1.x has no tasks
        return True
    deadline = now() + seconds
    while now() < deadline:
        # The clock is read twice, because a large file takes time.
        if _is_between_starts(now()) and _is_idle(bolt_path, now()) and _is_between_starts(now()):
            return True
        sleep(POLL)
    return False


def _is_between_starts(moment):
    # type: (float) -> bool
    """Runs start at whole seconds, and the signal needs some time to arrive."""
    return 0.1 < moment % 1 < 0.6


def _is_idle(bolt_path, moment):
    # type: (str, float) -> bool
    try:
        return all(scheduled > moment for _task_id, scheduled in unfinished_runs(bolt_path))
    except FleetError:  # a busy server can reuse a page while it is read
        return False
