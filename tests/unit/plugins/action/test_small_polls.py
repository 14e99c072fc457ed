# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Within a step, only the first call of a swap or a trial is of its large module."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import influxdb_trial
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._operations import node_swap
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action

SWAP = (node_swap.SwapAction, "node_swap", "swap_poll", {"finished": False, "run": "r"}, {"finished": True})
TRIAL = (influxdb_trial.ActionModule, "influxdb_trial", "trial_poll", {"resume": "yes", "phase": "starting"}, {})


@pytest.mark.parametrize(("plugin", "module", "poll", "running", "done"), [SWAP, TRIAL])
def test_the_module_is_called_again_only_if_the_poll_needs_it(monkeypatch, plugin, module, poll, running, done):
    results = [running, running, {"needs_module": True}, running, done]
    calls = []

    def bundled_call(_action, name, arguments):
        calls.append((name.rpartition(".")[2], arguments))
        return dict(results.pop(0))

    monkeypatch.setattr(plugin, "bundled_call", bundled_call)
    arguments = {"state_dir": "/state", "interval": 12, "token": "t", "conversion": {"password": "p"}}
    run_action(plugin, arguments, None, [])
    assert [name for name, _arguments in calls] == [module, poll, poll, module, poll]
    polled = calls[1][1]
    assert (polled["state_dir"], polled["secrets"], "token" in polled) == ("/state", ["t", "p"], False)


def test_a_trial_prints_each_status_once():
    phases = ["start-up", "start-up", "probes", "probes"]
    results = [*({"resume": "yes", "phase": phase} for phase in phases), {}]
    lines = []
    run_action(influxdb_trial.ActionModule, {}, lambda _arguments: results.pop(0), lines)
    assert lines == ["start-up", "probes"]
