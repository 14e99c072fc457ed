# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import couchdb_replication as action


@pytest.mark.parametrize(
    ("state", "said"),
    [
        ("running", "7 documents read"),
        (None, "7 documents read"),
        ("crashing", "7 documents read, crashing"),
    ],
)
def test_progress_message(state: str | None, said: str) -> None:
    plugin = action.ActionModule.__new__(action.ActionModule)
    assert plugin.describe({"docs_read": 7, "state": state}) == said
