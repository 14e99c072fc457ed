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
from ..module_utils._influxdb.verify.checkpoint import EARLIER_RUN
from ..plugin_utils._ansible.follower import ResumingAction
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import format_progress


class ActionModule(ResumingAction):
    module = "dbfleet.upgrade.influxdb_data_check"
    label = "data check"
    disconnect_note = "reading pauses"

    def _run(self) -> Result:
        self._checkpoint = Checkpoint(self.task.args.get("checkpoint"), f"{self.module} {self._host()}")
        self._begun = self.clock()
        self._kept_results: Result = {}  # those that only the first call returns
        result = self._resume(self._checkpoint.arguments())
        return {**self._kept_results, **result}

    def _host(self) -> str:
        return self.task.delegate_to or super()._host()

    def _observe(self, result: Result) -> bool:
        progress = result.get("progress", {})
        is_running = "resume" in result
        if "usage" in result:
            self._kept_results = {"usage": result["usage"]}
        if progress.get("shards_total"):
            self._show(self._status_line(progress, is_running))
        if progress:
            self._checkpoint.save(result.get("resume"))
        return is_running

    def _status_line(self, progress: Result, is_running: bool) -> str:
        seconds = self.clock() - self._begun
        rate = speed(progress.get("bytes_before", 0), progress["bytes_done"], progress["bytes_total"], seconds)
        line = format_progress({**progress, **rate})
        if progress.get("series_done") and is_running:
            line += f"; {progress['series_done']:,} series queried"
        return line


class Checkpoint:
    """The state of unfinished work, in a file on the controller.

    Without a directory, or if the file cannot be used, an interrupted run starts from the beginning.
    """

    def __init__(self, directory: str | None, name: str) -> None:
        self._path: Path | None = None
        if directory:
            file_name = hashlib.sha256(name.encode()).hexdigest()[:32]
            self._path = Path(directory).expanduser() / file_name

    def arguments(self) -> Result:
        """Return the module's arguments that continue the saved work, if there is any."""
        if not self._path:
            return {}
        try:
            state = self._path.read_text("ascii")
        except (OSError, ValueError):
            return {}
        return {"resume": EARLIER_RUN + state}

    def save(self, state: str | None) -> None:
        """Save the state of the work, or remove the file if it has none left."""
        if not self._path:
            return
        with contextlib.suppress(OSError):
            if state:
                self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                replace(str(self._path), state.encode("ascii"))
            else:
                self._path.unlink()
