# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module in the task's process if possible, and shows its progress."""

from __future__ import annotations

from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_migrate_data import format_progress
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_cluster_rebalance
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._in_process import ProgressAction


class ActionModule(ProgressAction):
    module = influxdb_cluster_rebalance
    what = "rebalance"

    def words(self, progress: dict[str, Any]) -> str:
        """Return shards, bytes, rate and time left, or what is waited for."""
        left = progress["shards_total"] - progress["shards_done"]
        return f"waiting until more shards are cold, {left} left" if progress["waits"] else format_progress(progress)
