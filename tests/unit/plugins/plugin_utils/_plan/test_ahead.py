# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.packages import describe_target
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import ids, node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


@pytest.mark.parametrize(
    ("product", "old", "target", "later"),
    [
        ("influxdb", "1.7.11", "1.8.9", "1.8.10"),
        ("influxdb", "2.7.1", "2.7.11", "2.7.12"),
        ("influxdb_enterprise", "1.8.2-c1.8.2", "1.8.9-c1.8.9", "1.8.10-c1.8.10"),
        ("couchdb", "3.3.1", "3.5.1", "3.5.2"),
        ("haproxy", "2.6.1", "2.6.11", "2.6.12"),
    ],
)
def test_a_member_that_is_a_patch_ahead_keeps_its_version(product, old, target, later):
    shared = {"product": product, "target_version": target, "package": None}
    made = plan(node("a", "c", version=later, **shared), node("b", "c", version=old, **shared))
    assert (ids(made), made.waves) == ([("a", "version-path", "warning")], (("b",),))
    assert (made.nodes[0].state, made.nodes[0].to_version) == ("nothing", later)


@pytest.mark.parametrize(
    ("version", "other", "verdict"),
    [
        ("1.8.10", node("b", "other"), "go"),
        ("1.8.10", node("b", "other", version="1.4.3"), "nothing"),
        ("1.8.10", node("b", "c"), "refused"),
        ("1.8.10", node("b", "other", version="1.8.10"), "refused"),
        ("2.7.12", node("b", "other"), "refused"),
    ],
)
def test_a_downgrade_and_a_mixed_cluster_are_still_refused(version, other, verdict):
    assert plan(node("a", "c", version=version), other).verdict == verdict


def test_such_a_node_is_checked_for_its_own_version_and_needs_no_package():
    packages = {"new": {"source": "repository", "name": "influxdb"}, "old": {}}
    facts = {"fleet_target_version": "1.8.9", "fleet_node": {"version": "1.8.10"}, "fleet_packages": packages}
    fleet, modules = scripted(Fleet, {}, **facts)
    describe_target(fleet, "1.8.10")
    assert fleet.is_at_target("1.8.10") and not modules.names
    fleet.recovery = {"unfinished": {"target": "1.8.10"}}
    assert fleet.target_version == "1.8.9"
