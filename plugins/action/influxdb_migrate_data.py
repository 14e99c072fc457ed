# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls the migration until it ends, displays its progress, and reconnects if the connection is lost."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ..module_utils._errors import FleetError
from ..module_utils._host.progress import Deadline, speed
from ..module_utils._influxdb.legacy.migration import OPTIONS, timeout_error
from ..plugin_utils._ansible.follower import FollowingAction
from ..plugin_utils._ansible.secret_arguments import secret_arguments
from ..plugin_utils._batches import resumable
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import format_progress

WAIT = 20.0
"""The most seconds that one call waits on the node. The first needs START_LIMIT to notice that nothing has begun."""


class ActionModule(FollowingAction):
    """Also the base class for other modules that start a background job and wait for it up to a limit.

    Only the first call may start the job, so that an interrupted one is reported instead of restarted.
    """

    module = "dbfleet.upgrade.influxdb_migrate_data"
    label = "migrate"
    disconnect_note = "a started migration continues on the server"
    spec = OPTIONS
    start_option = "start"
    wait = WAIT

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        with secret_arguments(self, task_vars or {}):
            return resumable.run_module(self.task.name, task_vars or {}, lambda: self._run_and_clean_up(tmp, task_vars))

    def _run_and_clean_up(self, tmp: str | None, task_vars: dict[str, Any] | None) -> Result:
        result = super().run(tmp, task_vars)
        # Ansible does not know the temporary directory that a background process has made on the node.
        with suppress(AnsibleConnectionFailure):
            self.cleanup()
        return result

    def _run(self) -> Result:
        """Return the result as if a single call had waited."""
        options = self._validate(self.spec)
        # Only a limit that the task sets bounds the total time. Otherwise the wait ends when progress stalls.
        total = None if self.task.args.get("limit") is None else options["limit"]
        stall_timeout = options["stall_timeout"] if "stall_timeout" in options else options["limit"]
        self._deadline = Deadline(stall_timeout, self.clock, total)
        self._may_start = options[self.start_option]
        self._begun = self.clock()
        self._first: Result = {}  # the first result that has progress
        self._shown: tuple[int, int] | None = None  # the shards and bytes in the last progress line
        result = self._follow(options["reconnect_timeout"], self._deadline)
        if result.get("reason") == "limit" and "progress" in result:
            result["msg"] = str(self._timeout_error(result["progress"]))
            # ansible-core 2.19 shows this instead of msg.
            result.pop("exception", None)
        return result

    def _poll(self, reconnecting: bool) -> Result:
        limit = min(self.wait, self._deadline.left())
        start = self._may_start and not self._first
        # Pass the raw arguments: validation expanded the paths for the controller.
        return self._call(self.module, {**self.task.args, "limit": limit, self.start_option: start})

    def _observe(self, result: Result) -> bool:
        if "progress" in result:
            if not self._first:
                self._first = result
            result.update(self._totals(result))
            if "diff" in self._first:
                result["diff"] = self._first["diff"]
            progress = result["progress"]
            counters = (progress["shards_done"], progress["bytes_done"])
            self._deadline.observe(*counters)
            if progress["shards_total"] and counters != self._shown:
                self._shown = counters
                self._show(format_progress(progress))
        return result.get("reason") == "limit"

    def _totals(self, result: Result) -> Result:
        """Return the parts of a result that span all calls, such as the average speed."""
        seconds = self.clock() - self._begun
        bytes_before = self._first["progress"]["bytes_before"]
        latest = result["progress"]
        rate = speed(bytes_before, latest["bytes_done"], latest["bytes_total"], seconds)
        return {
            "changed": self._first["changed"],
            "started": self._first["started"],
            "seconds": round(seconds, 3),
            "progress": dict(latest, bytes_before=bytes_before, **rate),
        }

    def _timeout_error(self, progress: Result) -> FleetError:
        return timeout_error(self._deadline.describe("s"), progress["shards_done"], progress["shards_total"])
