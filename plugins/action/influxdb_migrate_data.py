# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls the migration until it ends, displays its progress, and reconnects if the connection is lost."""

from __future__ import annotations

from ..module_utils._errors import FleetError
from ..module_utils._host.progress import Deadline, speed
from ..module_utils._influxdb.legacy.migration import OPTIONS, timeout_error
from ..plugin_utils._ansible.follower import FollowingAction
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import format_progress

WAIT = 20.0
"""Seconds that one call waits on the node, at most. The first call needs START_LIMIT to notice a migration that never began."""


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

    def _run(self) -> Result:
        """Return the result as if a single call had waited."""
        options = self._validate(self.spec)
        total = None if self.task.args.get("limit") is None else options["limit"]
        self._deadline = Deadline(
            options["stall_timeout" if "stall_timeout" in options else "limit"], self.clock, total
        )
        self._start = options[self.start_option]
        self._begun = self.clock()
        self._first: Result = {}
        self._shown = (-1, -1)
        result = self._follow(options["reconnect_timeout"], self._deadline)
        if result.get("reason") == "limit" and "progress" in result:
            result["msg"] = str(self._timeout_error(result["progress"]))
            # ansible-core 2.19 shows this instead of msg.
            result.pop("exception", None)
        return result

    def _poll(self, reconnecting: bool) -> Result:
        limit, start = min(self.wait, self._deadline.left()), self._start and not self._first
        # Pass the raw arguments: validation expanded the paths for the controller.
        return self._call(self.module, {**self.task.args, "limit": limit, self.start_option: start})

    def _observe(self, result: Result) -> bool:
        if "progress" in result:
            result.update(self._totals(result))
            done = result["progress"]["shards_done"], result["progress"]["bytes_done"]
            self._deadline.observe(*done)
            if result["progress"]["shards_total"] and done != self._shown:
                self._shown = done
                self._show(format_progress(result["progress"]))
        return result.get("reason") == "limit"

    def _totals(self, result: Result) -> Result:
        """Return the parts of a result that span all calls, such as the average speed."""
        first = self._first = self._first or result
        seconds = self.clock() - self._begun
        before, last = first["progress"]["bytes_before"], result["progress"]
        progress = dict(last, bytes_before=before, **speed(before, last["bytes_done"], last["bytes_total"], seconds))
        return {
            "changed": first["changed"],
            "started": first["started"],
            "seconds": round(seconds, 3),
            "progress": progress,
        }

    def _timeout_error(self, progress: Result) -> FleetError:
        return timeout_error(self._deadline.describe("s"), progress["shards_done"], progress["shards_total"])
