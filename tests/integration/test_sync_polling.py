# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timeout of the role cloudant_db's polling loop, with scripted polls that are 1,000 seconds apart."""

from __future__ import annotations

from itertools import count
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant import copies
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.scope import CloudantDb
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import rejoin
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


@pytest.mark.parametrize(("backlog", "passes"), [([9, 8, 7, 6, 5, 4, 0, 0], True), ([9, 5, 7, 6, 7, 6, 0], False)])
def test_the_sync_limit_counts_from_the_smallest_backlog(
    monkeypatch: pytest.MonkeyPatch, backlog: list[int], passes: bool
) -> None:
    polls = ({"in_sync": not pending, "pending": pending, "pairs": {"done": 0, "total": 1}} for pending in backlog)
    monkeypatch.setattr(copies, "_compared", lambda *_: next(polls))
    monkeypatch.setattr(rejoin, "time", SimpleNamespace(time=count(0, 1000).__next__, sleep=lambda _seconds: None))
    monkeypatch.setattr(rejoin, "sync_error", lambda *_: "timed out")
    db, _modules = scripted(
        CloudantDb,
        cloudant_db_sync_limit=3600,
        cloudant_db_baseline={"replicated": True},
        cloudant_db_members=[{"name": "couchdb@a", "reached": True, "api_version": "2.3.1"}],
        __cloudant_db_checkpoints={"results": [{"copies": {}}]},
    )
    rejoin.catch_up(db)
    error = ""
    try:
        while db.polls:
            rejoin.compare_checkpoints(db)
    except FleetError as failure:
        error = str(failure)
    assert (db.sync["in_sync"], "timed out" in error) == (passes, not passes), error
