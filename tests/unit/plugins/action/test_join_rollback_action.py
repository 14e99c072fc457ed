# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action of influxdb_join_rollback: which modules it calls, and with which configuration."""

from __future__ import annotations

import base64
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import influxdb_join_rollback
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

JOIN = {"configs": {"saved": "/saved.conf"}, "context": {"source": "1.8.10"}}


class Node(influxdb_join_rollback.ActionModule):
    def __init__(self, join, check_mode=False):
        self._task = SimpleNamespace(check_mode=check_mode)
        self.calls = {}
        self.results = {
            "influxdb_join_info": {"join": join},
            "slurp": {"content": base64.b64encode(b"saved").decode()},
            "influxdb_join": {"changed": True, "config": "/staged.conf"},
        }

    def _validate(self, spec, **rules):
        return {"state_dir": "/state"}

    def _call(self, module, arguments):
        name = module.rpartition(".")[2]
        self.calls[name] = arguments
        return self.results[name]


def run(monkeypatch, node, text="saved"):
    planned = {"findings": [], "rollback": {"context": {"port": 8086}}}
    monkeypatch.setattr(influxdb_join_rollback, "plan", lambda *_arguments: (text, planned))
    return node._run()


@pytest.mark.parametrize(("text", "config"), [("saved", None), ("edited", "edited")])
def test_only_a_configuration_that_differs_from_the_saved_one_is_sent(monkeypatch, text, config):
    node = Node(JOIN)
    assert run(monkeypatch, node, text) == {
        "findings": [],
        "config": "/staged.conf",
        "changed": True,
        "join": {**JOIN, "context": {"source": "1.8.10", "port": 8086}},
    }
    rollback = {"context": {"port": 8086}, "config": config}
    assert node.calls["influxdb_join"] == {"state": "prepared", "state_dir": "/state", "rollback": rollback}


@pytest.mark.parametrize(("join", "check_mode"), [(JOIN, True), ({}, False)])
def test_nothing_is_prepared_in_check_mode_or_without_a_join(monkeypatch, join, check_mode):
    node = Node(join, check_mode)
    assert run(monkeypatch, node)["changed"] is False
    assert "influxdb_join" not in node.calls


def test_a_failed_module_fails_the_task(monkeypatch):
    node = Node(JOIN)
    node.results["slurp"] = {"failed": True, "msg": "no such file"}
    with pytest.raises(FleetError, match="no such file"):
        run(monkeypatch, node)
