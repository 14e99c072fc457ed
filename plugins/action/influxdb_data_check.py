# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls a module that reads all shards until it has finished, shows its progress, and survives a lost connection."""

from __future__ import annotations

import contextlib
import hashlib
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_migrate_data import format_progress
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import speed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import replace
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.job import EARLIER_RUN
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import (
    Answer,
    FollowingAction,
    Reconnecting,
    playbook_alive,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._skipped_alias import with_alias


class ActionModule(FollowingAction):
    module = "dbfleet.upgrade.influxdb_data_check"
    label = "data check"

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        host = self._task.delegate_to or (task_vars or {}).get("inventory_hostname", "")

        def call(arguments: Answer) -> Answer:
            return self._execute_module(self.module, {**self._task.args, **arguments}, task_vars=task_vars)

        def say(text: str) -> None:
            Display().display(f"{host}  {self.label}: {text}")

        patience = float(self._task.args.get("reconnect_timeout", 300))
        resumer = Resumer(self._reset, say, playbook_alive, patience, time.monotonic, time.sleep)
        result.update(resumer.complete(call, Checkpoint(self._task.args.get("checkpoint"), f"{self.module} {host}")))
        return with_alias(result, self._task)


class Checkpoint:
    """The state of unfinished work, in a file on the controller. Without one, an interrupted run starts from the beginning."""

    def __init__(self, directory: str | None, name: str) -> None:
        self._path = (
            Path(directory).expanduser() / hashlib.sha256(name.encode()).hexdigest()[:32] if directory else None
        )

    def arguments(self) -> Answer:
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


class Resumer(Reconnecting):
    """Passes the state that each call returns to the next. A call that is cut off is repeated."""

    disconnect_note = "reading pauses"

    def complete(self, call: Callable[[Answer], Answer], checkpoint: Checkpoint | None = None) -> Answer:
        """Return the result of the last call."""
        checkpoint = checkpoint or Checkpoint(None, "")
        self._call, self._arguments, begun = call, checkpoint.arguments(), self.clock()
        while True:
            result = self._call_with_reconnect()
            progress = result.get("progress", {})
            if progress.get("shards_total"):
                before = progress.get("bytes_before", 0)
                rate = speed(before, progress["bytes_done"], progress["bytes_total"], self.clock() - begun)
                queried = (
                    f"; {progress['series_done']} series queried"
                    if progress.get("series_done") and "resume" in result
                    else ""
                )
                self.show(format_progress({**progress, **rate}) + queried)
            if progress:
                checkpoint.save(result.get("resume"))
            if "resume" not in result:
                return result
            self._arguments = {"resume": result["resume"]}

    def _call_module(self, _was_lost: bool) -> Answer:
        return self._call(self._arguments)
