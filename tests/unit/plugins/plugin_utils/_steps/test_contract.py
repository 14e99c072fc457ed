# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import re

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps import contract
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

COPY = {"paths": ["/a"], "dest": "/b"}
PACKAGE = {"name": "influxdb", "version": "1.8.10", "dest": "/b"}


def test_a_renamed_option_fails_the_test_of_its_caller(monkeypatch):
    fleet, _modules = scripted(Fleet, {"node_record": {}})
    fleet.record_open("influxdb", {})
    options = contract.step_specification("node_record")["argument_spec"]
    monkeypatch.setitem(options, "pending", options["open"])
    monkeypatch.delitem(options, "open")
    with pytest.raises(pytest.fail.Exception, match=r"node_record: open\. Supported parameters"):
        fleet.record_open("influxdb", {})


@pytest.mark.parametrize(
    ("module", "arguments", "result", "error"),
    [
        ("node_hold", {}, {}, "missing required arguments: state"),
        ("node_hold", {"state": "stopped"}, {}, "missing: service"),
        ("node_hold", {"state": "paused"}, {}, "must be one of"),
        ("node_lock", {"run_id": "r", "ttl": "long"}, {}, "convert to int"),
        ("node_copies", COPY, {"size": 1}, "node_copies.size is not documented"),
        ("node_copies", COPY, {"bytes": "1"}, "node_copies.bytes is documented as int"),
        ("node_copies", COPY, {"files": ["/a"]}, "files[] is documented as dict"),
        ("influxdb_shard_info", {}, {"owners": {"wal": {"uid": 0}}}, "owners.wal.uid is not documented"),
        ("node_package", {**PACKAGE, "src": "/a.deb"}, {}, "required by 'src': sha256"),
        ("node_record", {}, {"open": {}}, "node_record.open is not declared"),
        ("node_cleanup", {}, {"bytes": "1"}, "node_cleanup.bytes is declared as int"),
        ("node_cleanup", {}, {"bytes": None}, "node_cleanup.bytes is declared as int"),
        ("node_cleanup", {}, {"blockers": "locked"}, "node_cleanup.blockers is declared as list"),
        ("node_cleanup", {}, {"kept": ["/a"]}, "node_cleanup.kept[] is declared as CleanupEntry"),
        ("node_cleanup", {}, {"kept": [{"size": 1}]}, "node_cleanup.kept[].size is not declared"),
        ("node_state_info", {}, {"space": {"free": 1}}, "node_state_info.space.free is not declared"),
        ("node_backup", {"state": "absent"}, {"proof": {"method": "seen"}}, "which is not among"),
        ("node_restore", {"state": "absent"}, {"outlook": {"hold": {"gaps": [1]}}}, "gaps[] is declared as str"),
        ("cloudant_copies_info", {}, {"copies": {"shards": {"a": {"seq": 1}}}}, "shards.a.seq is not declared"),
    ],
)
def test_a_call_that_does_not_fit_the_module_fails(module, arguments, result, error):
    fleet, _modules = scripted(Fleet, {module: result})
    with pytest.raises(pytest.fail.Exception, match=re.escape(error)):
        fleet.host.attempt(module, **arguments)
