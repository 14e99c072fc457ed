# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the playbook status prints, writes and publishes."""

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import selection, status
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._status.test_status import status as entry
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


@pytest.mark.parametrize("check_mode", [False, True])
def test_the_status_is_masked_and_written_unless_in_check_mode(check_mode, tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(status.absent_nodes, "for_status", lambda _fleet, _hosts: [])
    node = {**entry("1.3.9"), "health": "down", "health_detail": 'password = "hunter2"'}
    variables = {selection.RESULTS: [node], "ansible_play_hosts": ["a"], "fleet_hops": "1.8.10"}
    fleet, _modules = scripted(Fleet, check_mode=check_mode, fleet_report_dir="~/out", **variables)
    result = status.report_status(fleet)
    shown = capsys.readouterr().out
    assert "1.3.9" in shown
    assert "hunter2" not in shown + json.dumps(result)
    assert list(result["hops"]) == ["a"]
    written = [json.loads(file.read_text()) for file in tmp_path.glob("out/status.json")]
    assert written == ([] if check_mode else [result["status"]])
