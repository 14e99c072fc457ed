# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls a module that reads all shards until it has finished, shows its progress, and survives a lost connection."""

from __future__ import annotations

import contextlib
import hashlib
from pathlib import Path

from ..module_utils._host.progress import speed
from ..module_utils._host.store import replace
from ..module_utils._influxdb.verify.job import EARLIER_RUN
from ..plugin_utils._ansible.follower import ResumingAction
from ..plugin_utils._ansible.skipped_alias import with_alias
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import format_progress


class ActionModule(ResumingAction):
    module = "dbfleet.upgrade.influxdb_data_check"
    label = "data check"
    disconnect_note = "reading pauses"

    def _run(self) -> Result:
        self._checkpoint = Checkpoint(self.task.args.get("checkpoint"), f"{self.module} {self._host()}")
        self._begun = self.clock()
        self._first_only: Result = {}
        result = self._resume(self._checkpoint.arguments())
        return with_alias({**self._first_only, **result}, self.task)

    def _host(self) -> str:
        return self.task.delegate_to or super()._host()

    def _observe(self, result: Result) -> bool:
        progress, is_running = result.get("progress", {}), "resume" in result
        if "usage" in result:
            self._first_only = {"usage": result["usage"]}
        if progress.get("shards_total"):
            before = progress.get("bytes_before", 0)
            rate = speed(before, progress["bytes_done"], progress["bytes_total"], self.clock() - self._begun)
            queried = (
                f"; {progress['series_done']} series queried" if progress.get("series_done") and is_running else ""
            )
            self._show(format_progress({**progress, **rate}) + queried)
        if progress:
            self._checkpoint.save(result.get("resume"))
        return is_running


class Checkpoint:
    """The state of unfinished work, in a file on the controller. Without one, an interrupted run starts from the beginning."""

    def __init__(self, directory: str | None, name: str) -> None:
        self._path = (
            Path(directory).expanduser() / hashlib.sha256(name.encode()).hexdigest()[:32] if directory else None
        )

    def arguments(self) -> Result:
        with contextlib.suppress(OSError, ValueError):
            return {"resume": EARLIER_RUN + self._path.read_text("ascii")} if self._path else {}
        return {}

    def save(self, state: str | None) -> None:
        with contextlib.suppress(OSError):
            if self._path and state:
                self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                replace(str(self._path), state.encode("ascii"))
            elif self._path:
                self._path.unlink()
