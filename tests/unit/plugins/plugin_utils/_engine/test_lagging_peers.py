# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An upgrade of a part of a cluster names the other members, and suggests no cleanup."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.peers import lagging_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import inspection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_run_steps import node
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_servers import node_info
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report.test_model import RUN, done, plan, row

PEER = {"name": "b", "required": True, "server": "couchdb", "is_listed": True}
UNREACHABLE = {"unreachable": True, "msg": "No route to host"}


def findings(info, target):
    return lagging_findings([{**info, "item": PEER}], [PEER], target)


@pytest.mark.parametrize(
    ("info", "target", "members"),
    [
        (node_info(couchdb=""), "3.5.2", ["b (3.3.1)"]),
        (node_info(couchdb="", influxdb=""), "3.3.1", []),
        (node_info(couchdb="container changed"), "3.5.2", ["b (3.3.1)"]),
        (node_info(couchdb="container changed"), "3.3.1", []),
        (UNREACHABLE, "3.3.1", ["b (version unknown)"]),
    ],
)
def test_a_member_lags_unless_it_is_known_to_have_the_target(info, target, members):
    assert [finding["message"].partition(": ")[2] for finding in findings(info, target)] == members


@pytest.mark.parametrize(("names", "is_partial"), [("a", True), ("ab", False)])
def test_no_cleanup_is_suggested_while_a_member_lags(names, is_partial):
    nodes = [{**done(name), "findings": findings(node_info(couchdb=""), "3.5.2")} for name in names]
    steps = str(build(RUN, plan(*map(row, names)), nodes)["next"])
    assert ("b (3.3.1)" in steps, "cleanup" in steps) == (is_partial, not is_partial)


@pytest.mark.parametrize(("version", "ids"), [("3.3.1", ["peer-unhealthy"]), ("3.5.2", [])])
def test_a_peer_does_not_stop_a_node_that_keeps_its_version(version, ids):
    results = {"results": [{**UNREACHABLE, "item": PEER}]}
    registered = {"__fleet_peer_locks": results, "__fleet_peer_states": results}
    fleet, _modules = node(fleet_node={"version": version}, fleet_target_version="3.5.2", **registered)
    inspection.judge_peers(fleet)
    assert [finding["id"] for finding in fleet.findings] == ids
