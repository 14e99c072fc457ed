# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module within the process of its task where it can, and prints the size of the queues while it waits."""

from __future__ import annotations

from ..modules import influxdb_hinted_handoff_info
from ..plugin_utils._ansible.in_process import ProgressAction
from ..plugin_utils._records import Result


class ActionModule(ProgressAction):
    module = influxdb_hinted_handoff_info
    label = "hinted handoff"

    def describe(self, progress: Result) -> str:
        """Return the size of the queues, or the error that kept it from being read."""
        if progress.get("error"):
            return str(progress["error"])
        return f"{progress['bytes']:,} bytes queued"
