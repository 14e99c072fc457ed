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
        return str(progress.get("error") or f"{progress['bytes']:,} bytes queued")
