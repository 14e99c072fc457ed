# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs couchdb_compare in the task's process where possible, and prints its progress."""

from __future__ import annotations

from ..modules import couchdb_compare
from ..plugin_utils._ansible.in_process import ProgressAction
from ..plugin_utils._records import Result
from ..plugin_utils._report.progress import duration


class ActionModule(ProgressAction):
    module = couchdb_compare
    label = "compare"

    def describe(self, progress: Result) -> str:
        """Return rows of both feeds, rate and time left."""
        parts = [f"{progress['rows_done']}/{progress['rows_total']} changes read", f"{progress['rows_per_second']}/s"]
        if progress["seconds_left"]:
            parts.append(f"about {duration(progress['seconds_left'])} left")
        return ", ".join(parts)
