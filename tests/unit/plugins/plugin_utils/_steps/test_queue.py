# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

NOTE = {"path": "/note", "content": "1"}
FULL = {"failed": True, "msg": "The disk is full"}


def host_with(**results):
    fleet, modules = scripted(Fleet, {"node_note": {}, "node_record": {"changed": True}, **results})
    return fleet.host, modules


def test_queued_calls_precede_the_next_one_in_the_same_bundle():
    host, modules = host_with()
    recorded = host.attempt_later("node_record")
    assert modules.calls == []
    host.call("node_note", **NOTE)
    assert recorded()["changed"]
    assert modules.together == [["node_record", "node_note"]]


def test_asking_for_a_result_runs_its_call():
    host, _modules = host_with()
    assert host.attempt_later("node_record")()["changed"]


def test_a_failed_attempt_does_not_stop_the_next_call():
    host, modules = host_with(node_record=FULL)
    recorded = host.attempt_later("node_record")
    host.call("node_note", **NOTE)
    assert recorded()["failed"] and modules.names == ["node_record", "node_note"]


def test_after_a_failed_required_call_nothing_runs_even_if_the_step_catches_the_error():
    host, modules = host_with(node_record=FULL)
    host.call_later("node_record")
    host.call_later("node_note", **NOTE)
    for action in (lambda: host.attempt("node_note", **NOTE), lambda: host.shell("true"), host.flush):
        with pytest.raises(FleetError, match="The disk is full"):
            action()
    assert modules.names == ["node_record"]


def test_what_a_conclusion_calls_precedes_the_later_calls():
    host, modules = host_with(node_hold={})
    host.queue("node_record", {}, ["changed"], lambda _result: host.call("node_hold", state="idle"))
    host.call("node_note", **NOTE)
    assert modules.names == ["node_record", "node_hold", "node_note"]


@pytest.mark.parametrize(
    ("action", "order"),
    [
        (lambda host: host.shell("true"), ["node_record", "shell"]),
        (lambda host: host.remove("/file"), ["node_record", "file"]),
        (lambda host: host.via("localhost").call("node_note", **NOTE), ["node_record", "node_note"]),
        (lambda host: host.via("localhost").call("influxdb_info"), ["influxdb_info", "node_record"]),
    ],
)
def test_only_a_read_overtakes_the_queue(action, order):
    host, modules = host_with(shell={}, file={}, influxdb_info={})
    host.call_later("node_record")
    action(host)
    host.flush()
    assert modules.names == order
