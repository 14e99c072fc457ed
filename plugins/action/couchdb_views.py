# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs couchdb_views in the task's process where possible, and prints its progress."""

from __future__ import annotations

from ..modules import couchdb_views
from ..plugin_utils._ansible.in_process import ProgressAction
from ..plugin_utils._records import Result


class ActionModule(ProgressAction):
    module = couchdb_views
    label = "views"

    def describe(self, progress: Result) -> str:
        """Return the design document being indexed and its pending changes."""
        text: str = progress["design"]
        if progress["left"] is not None:
            text += f", {progress['left']} changes pending"
        return text
