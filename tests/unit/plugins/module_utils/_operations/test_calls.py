# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import subprocess
import sys

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import scratch
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import calls, node_note

SECRET = "s3cret-content"


def note(path, stops_at=(), check_mode=False, **more):
    arguments = dict({"path": str(path), "content": SECRET}, **more)
    return {"module": "node_note", "arguments": arguments, "check_mode": check_mode, "stops_at": stops_at}


def test_each_call_has_its_own_check_mode(tmp_path):
    responses = calls.run_calls([note(tmp_path / "a", check_mode=True), note(tmp_path / "b")], False)
    assert [response["changed"] for response in responses] == [True, True]
    assert os.listdir(str(tmp_path)) == ["b"]


def test_the_modules_check_mode_applies_to_all(tmp_path):
    baseline = {"module": "cloudant_baseline", "arguments": {}, "check_mode": False, "stops_at": []}
    responses = calls.run_calls([note(tmp_path / "a"), baseline], True)
    assert responses[1]["skipped"] and os.listdir(str(tmp_path)) == []


def test_the_calls_end_only_at_a_result_that_says_so(tmp_path):
    invalid = dict(note(tmp_path / "a", unknown=1), stops_at=["changed"])
    responses = calls.run_calls([invalid, note(tmp_path / "b", ["changed"]), note(tmp_path / "c")], False)
    assert responses[0]["failed"] and "unknown" in responses[0]["msg"]
    assert len(responses) == 2 and os.listdir(str(tmp_path)) == ["b"]


def test_an_error_and_a_crash_are_masked_and_keep_the_other_results(tmp_path, monkeypatch):
    errors = [FleetError("Cannot write " + SECRET, reason="full"), ValueError(SECRET)]

    def fail(_params, _check_mode):
        raise errors.pop(0)

    monkeypatch.setattr(node_note, "execute", fail)
    error, crash = calls.run_calls([note(tmp_path / "a"), note(tmp_path / "b")], False)
    assert (error["failed"], error["reason"], error["msg"]) == (True, "full", "Cannot write ********.")
    assert "module_stdout" in crash and crash["module_stderr"].endswith("ValueError: ********\n")


def test_the_module_returns_no_arguments(tmp_path):
    module = "ansible_collections.dbfleet.upgrade.plugins.modules.fleet_calls"
    arguments = {"ANSIBLE_MODULE_ARGS": {"calls": json.dumps([note(tmp_path / "a")])}}
    process = subprocess.Popen([sys.executable, "-m", module], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    result = json.loads(process.communicate(json.dumps(arguments).encode())[0].decode())
    assert result["responses"] == [{"changed": True, "path": str(tmp_path / "a")}]
    assert not result.get("invocation")


def test_a_shared_directory_is_filled_once_and_removed_by_the_outermost_block(tmp_path):
    directory = str(tmp_path / "unpacked")
    with scratch.sharing():
        for _user in range(2):
            with scratch.sharing():
                scratch.fill(directory, lambda: os.mkdir(directory))
            assert os.path.isdir(directory)
    assert not os.path.exists(directory)
