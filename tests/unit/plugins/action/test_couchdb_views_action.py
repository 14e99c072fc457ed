# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.action import couchdb_views as action


def test_progress_message() -> None:
    plugin = action.ActionModule.__new__(action.ActionModule)
    assert plugin.describe({"design": "_design/app", "left": 7}) == "_design/app, 7 changes pending"
    assert plugin.describe({"design": "_design/app", "left": None}) == "_design/app"
