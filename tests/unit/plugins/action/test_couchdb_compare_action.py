# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import sys
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import couchdb_compare as action
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import in_process

PROGRESS = {"rows_done": 4000, "rows_total": 10000, "rows_per_second": 2000, "seconds_left": 3}
ARGUMENTS = {"source": {"host": "old"}, "target": {"host": "new"}, "database": "db"}


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, "4000/10000 changes read, 2000/s, about 3 s left"),
        ({"seconds_left": None}, "4000/10000 changes read, 2000/s"),
    ],
)
def test_progress_message(changes: dict[str, Any], expected: str) -> None:
    plugin = action.ActionModule.__new__(action.ActionModule)
    assert plugin.describe({**PROGRESS, **changes}) == expected


@pytest.mark.parametrize("transport", ["local", "ssh"])
def test_progress_is_shown_where_the_module_runs_beside_it(transport: str, monkeypatch: pytest.MonkeyPatch) -> None:
    said: list[str] = []

    def compare(params: dict[str, Any], _check_mode: bool, tell: Any) -> dict[str, Any]:
        tell(PROGRESS)
        return {"equal": params["target"]["port"] == 5984}

    monkeypatch.setattr(action.couchdb_compare, "execute", compare)
    monkeypatch.setattr(in_process.console, "show", said.append)
    monkeypatch.setattr(in_process.NormalAction, "run", lambda self, tmp, task_vars: {"asked": "elsewhere"})
    task = {"delegate_to": None, "async_val": 0, "environment": [], "args": ARGUMENTS, "check_mode": False}
    plugin = action.ActionModule.__new__(action.ActionModule)
    plugin.__dict__.update(
        _task=SimpleNamespace(**task),
        _connection=SimpleNamespace(transport=transport, become=None),
        _templar=SimpleNamespace(template=lambda value: value),
    )
    found = plugin.run(None, {"inventory_hostname": "db1", "ansible_python_interpreter": sys.executable})
    if transport == "local":
        assert found["equal"] and said == ["db1  compare: db, 4000/10000 changes read, 2000/s, about 3 s left"]
    else:
        assert found == {"asked": "elsewhere"} and not said
