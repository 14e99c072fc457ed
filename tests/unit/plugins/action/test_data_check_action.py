# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.action import influxdb_data_check, influxdb_trial
from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_data_check import Checkpoint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.checkpoint import EARLIER_RUN
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action

PROGRESS = {"shards_total": 2, "shards_done": 0, "bytes_total": 4096, "bytes_done": 1024, "series_done": 7}


def complete(checkpoint, *results):
    """Return the arguments of each call, and the lines. A result that is an exception is raised."""
    calls, lines, left = [], [], list(results)

    def call(arguments):
        calls.append({key: value for key, value in arguments.items() if key != "checkpoint"})
        if isinstance(left[0], BaseException):
            raise left[0]
        return left.pop(0)

    run_action(influxdb_data_check.ActionModule, {"checkpoint": checkpoint}, call, lines)
    return calls, lines


def test_an_interrupted_run_leaves_a_checkpoint_for_the_same_task_until_that_ends(tmp_path):
    checkpoint = str(tmp_path / "checkpoints")
    with pytest.raises(KeyboardInterrupt):
        complete(checkpoint, {"resume": "first", "progress": PROGRESS}, KeyboardInterrupt())
    assert Checkpoint(str(tmp_path / "checkpoints"), "check b").arguments() == {}
    complete(checkpoint, {"failed": True})
    calls, lines = complete(checkpoint, {"resume": "second", "progress": PROGRESS}, {"progress": PROGRESS})
    assert calls == [{"resume": EARLIER_RUN + "first"}, {"resume": "second"}]
    assert lines[0] == "0/2 shards, 1.0 of 4.0 KiB; 7 series queried"
    assert list((tmp_path / "checkpoints").iterdir()) == []


def test_a_directory_that_cannot_be_written_only_loses_the_checkpoint(tmp_path):
    (tmp_path / "file").touch()
    calls, _lines = complete(str(tmp_path / "file"), {"resume": "x", "progress": PROGRESS}, {})
    assert calls == [{}, {"resume": "x"}]


def test_the_action_resumes_and_shows_rate_and_time_left():
    calls, lines = [], []

    def call(arguments):
        calls.append(arguments)
        progress = {
            "shards_total": 2,
            "shards_done": len(calls),
            "bytes_total": 40 << 20,
            "bytes_done": len(calls) * 20 << 20,
        }
        return {"progress": progress, **({"damage": []} if arguments else {"resume": "state"})}

    result = run_action(influxdb_data_check.ActionModule, {}, call, lines, lambda: 20.0 * len(calls))
    assert (calls, result["damage"]) == ([{}, {"resume": "state"}], [])
    assert lines[0] == "1/2 shards, 20.0 of 40.0 MiB, 1 MiB/s, about 20 s left"


@pytest.mark.parametrize("plugin", [influxdb_data_check, influxdb_trial])
def test_a_crashed_module_is_not_called_again(plugin):
    results = [{"failed": True, "module_stdout": ""}]
    assert run_action(plugin.ActionModule, {}, lambda _arguments: results.pop(), [])["failed"]


def test_a_trial_shows_its_phases_and_repeats_a_call_that_was_cut_off():
    calls, lines = [], []
    results = [{"resume": "a", "phase": "start"}, None, {"resume": "b", "phase": "verify", "progress": PROGRESS}]
    results.append({"differences": [], "progress": PROGRESS})

    def call(arguments):
        calls.append(arguments.get("resume"))
        if (result := results.pop(0)) is None:
            raise AnsibleConnectionFailure("lost")
        return result

    assert run_action(influxdb_trial.ActionModule, {}, call, lines) == {"differences": []}
    assert calls == [None, "a", "a", "b"]
    assert (lines[0], lines[-1]) == ("start", "verify, 0/2 shards")
