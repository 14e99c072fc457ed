# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs couchdb_replication in the task's process where possible, and prints its progress."""

from __future__ import annotations

from ..modules import couchdb_replication
from ..plugin_utils._ansible.in_process import ProgressAction
from ..plugin_utils._records import Result


class ActionModule(ProgressAction):
    module = couchdb_replication
    label = "replicate"

    def describe(self, progress: Result) -> str:
        """Return the job's cumulative document count, and its state unless it is running."""
        if "requests" in progress:  # around a restore, which concerns many jobs
            return f"{progress['requests']:,} requests sent"
        state = progress["state"] or "running"
        text = f"{progress['docs_read']:,} documents read"
        if state != "running":
            text += f", {state}"
        return text
