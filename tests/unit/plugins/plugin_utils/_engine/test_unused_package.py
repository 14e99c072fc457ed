# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback that has fleet_rollback_package, and no fleet_rollback_version."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import detection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import controller
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

OLD, NEW = "1.8.10", "1.12.4"
CHANGE = {"id": f"influxdb-{OLD}-{NEW}", "source": OLD, "target": NEW}
PACKAGE = {"source": "file", "name": "influxdb", "version": OLD}
AFTER_DOWNGRADE = {"fleet_is_rolled_back": True, "fleet_state": {"is_after_downgrade": True}}


@pytest.fixture
def planned(monkeypatch):
    """Return a function that gives the findings that the planner gets for a node, and how often a package was read."""

    def plan(facts, package=PACKAGE, **settings):
        reads = []
        nodes = []
        monkeypatch.setattr(controller.package_files, "read", lambda *_args, **_options: reads.append(1) or package)
        monkeypatch.setattr(controller, "_call_planner", lambda _fleet, given: nodes.extend(given) or {"msg": "no"})
        host = {
            "fleet_request": {"accept": [], "target_version": "", "rollback_package": {"file": "old.deb"}},
            "fleet_node": {"version": NEW, "cluster": "db"},
            "fleet_role": "influxdb",
            "fleet_downgrade_path": "influxdb",
            "influxdb_node": {"package": {"name": "influxdb"}},
            **facts,
        }
        usual = {"rollback_version": "", "rollback_run": [], "plan_only": False, "cache_dir": "/cache"}
        run = {"fleet_settings": {**usual, **settings}, "fleet_selected_hosts": ["db"]}
        monkeypatch.setattr(detection, "footprint", lambda *_args: [])
        controller.plan(scripted(Fleet, direction="rollback", run=run, others={"db": host})[0])
        return nodes[0]["findings"], len(reads)

    return plan


@pytest.mark.parametrize("facts", [{}, AFTER_DOWNGRADE])
def test_an_older_package_is_refused_with_the_version_to_add(planned, facts):
    [error], _reads = planned(facts)
    assert (error["id"], error["severity"]) == ("rollback-version", "error")
    assert f"add fleet_rollback_version={OLD};" in error["remedy"]


@pytest.mark.parametrize(("facts", "version"), [({"fleet_downgrade_path": ""}, OLD), ({}, "1.7.11")])
def test_the_version_is_not_advised_if_the_downgrade_would_be_refused(planned, facts, version):
    [error], _reads = planned(facts, {**PACKAGE, "version": version})
    assert (error["id"], "fleet_rollback_version" in error["remedy"]) == ("downgrade-unsupported", False)


@pytest.mark.parametrize(
    ("facts", "settings"),
    [
        pytest.param({"fleet_recovery": {"last": CHANGE}}, {}, id="our upgrade"),
        pytest.param({"fleet_recovery": {"unfinished": CHANGE}}, {}, id="interrupted"),
        pytest.param({"fleet_is_rolled_back": True}, {}, id="repeated"),
        pytest.param({}, {"rollback_run": ["r0"]}, id="another node's run"),
    ],
)
def test_an_ordinary_rollback_does_not_read_the_package(planned, facts, settings):
    assert planned(facts, **settings) == ([], 0)


@pytest.mark.parametrize(
    "package",
    [
        pytest.param({**PACKAGE, "version": NEW}, id="not upgraded yet"),
        pytest.param({**PACKAGE, "name": "haproxy"}, id="another product"),
        pytest.param({"source": "repository", "name": "influxdb"}, id="repository"),
    ],
)
def test_the_package_of_an_upgrades_inventory_is_no_error(planned, package):
    assert planned({}, package) == ([], 1)


def test_a_package_that_is_gone_is_noted_and_stops_no_rollback(planned):
    [note], _reads = planned({}, {"failed": True, "msg": "old.deb does not exist"})
    assert (note["id"], note["severity"]) == ("not-checked", "info")


def test_an_invalid_setting_is_noted_too(planned):
    [note], _reads = planned({"fleet_request": {"accept": [], "target_version": "", "rollback_package": ["old.deb"]}})
    assert note["id"] == "not-checked"
