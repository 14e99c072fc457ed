# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module in the task's process if possible, and shows its progress."""

from __future__ import annotations

from ..modules import influxdb_cluster_rebalance
from ..plugin_utils._ansible.in_process import ProgressAction
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import format_progress


class ActionModule(ProgressAction):
    module = influxdb_cluster_rebalance
    label = "rebalance"

    def describe(self, progress: Result) -> str:
        """Return shards, bytes, rate and time left, or what is waited for."""
        if progress["waits"]:
            shards_left = progress["shards_total"] - progress["shards_done"]
            return f"waiting until more shards are cold, {shards_left} left"
        return format_progress(progress)
