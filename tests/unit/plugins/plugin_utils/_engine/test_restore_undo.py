# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role restore says about an undo, and how it takes a model of three members through one."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.undo_points import NO_DATA
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import cleanup_listing
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import undo
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import NEXT_STEPS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine import test_restore_role as role
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

HOSTS = role.HOSTS
INCOMPLETE = role.INCOMPLETE
LAST = {"name": "undo", "backup": "r2", "product": "couchdb", "members": HOSTS, "time": 7200}
EARLIER = {**LAST, "name": "undo-2", "backup": "r1", "time": 3600}
COMMAND = (
    "ansible-playbook dbfleet.upgrade.restore -i '/my fleet.yml'"
    " -e fleet_hosts=a,b,c -e fleet_product=couchdb -e fleet_backup_name=undo"
)


class Cluster(role.Cluster):
    def __init__(self):
        super().__init__()
        self.offers = {name: [LAST] for name in HOSTS}
        self.obstacles = dict.fromkeys(HOSTS, "")
        point = {"time": 7200, "backups": ["r2"], "served": True, "is_shared": False, "furthest": "undo"}
        self.points = {name: dict(point) for name in HOSTS}

    def inspect(self, host, name, accept=()):
        found = super().inspect(host, name, accept)
        if found["name"].startswith("undo"):
            found["manifest"]["undo"] = self.points[host]
        return {**found, "undo": self.offers[host], "undo_obstacle": self.obstacles[host]}

    def node_restore(self, options):
        result = super().node_restore(options)
        if options["state"] == "started" and not result.get("failed"):
            result["undo"] = self.offers[options["host"]]
        return result

    def undo(self, **settings):
        return self.run(fleet_backup_name="undo", **settings)

    def findings(self, name="a"):
        return self.facts[name]["fleet_findings"]


@pytest.fixture(autouse=True)
def command_line(monkeypatch):
    monkeypatch.setattr(undo, "given_options", lambda: {"inventory": ["/my fleet.yml"]})


@pytest.fixture
def cluster():
    return Cluster()


def test_the_blocker_says_what_leaves_and_how_to_go_further_back(cluster):
    cluster.offers["a"].append(EARLIER)
    assert cluster.undo(fleet_accept=[]) == ["restore-replaces"] * 3
    blocker = cluster.findings()[0]
    for part in ("restore of r2", "1970-01-01 02:00:00", "nothing is deleted", "from 3.3.1 to 3.2.2"):
        assert part in blocker["message"]
    assert "earlier restore of r1, use fleet_backup_name=undo-2" in blocker["remedy"]
    assert "undo-2" not in cluster.findings("b")[0]["remedy"]
    assert cluster.undo(check_mode=True) == ["planned"] * 3
    assert cluster.changes == []


def test_it_is_done_once(cluster):
    assert cluster.undo() == ["done"] * 3
    assert "serves the data from before the restore of r2" in cluster.reason()
    assert cluster.undo(fleet_accept=[]) == ["nothing"] * 3
    assert "has undone the restore of r2" in cluster.reason()


@pytest.mark.parametrize(("failing", "left"), [("stopped", ""), ("replaced", ""), ("started", "started")])
def test_a_failure_cancels_it_unless_a_member_may_have_started(cluster, failing, left):
    cluster.failure = ("c", failing)
    assert cluster.undo() == [INCOMPLETE, INCOMPLETE, "altered"]
    assert [cluster.states["a"], cluster.states["b"]] == [left, left]


@pytest.mark.parametrize(
    ("point", "remedy"),
    [
        ({"backups": ["r1"]}, "restore a backup"),
        ({"backups": ["r1", "r2"], "is_shared": True, "furthest": "undo-2"}, "fleet_backup_name=undo-2"),
    ],
)
def test_members_never_return_to_different_moments(cluster, point, remedy):
    cluster.points["b"].update(point)
    assert cluster.undo() == [INCOMPLETE] * 3
    assert remedy in cluster.reason()
    assert cluster.changes == []


def test_the_members_describe_an_earlier_restore_alike(cluster):
    for delay, name in enumerate(HOSTS):
        cluster.offers[name].append({**EARLIER, "time": 3600 + delay})
    cluster.run()
    (step,) = {cluster.facts[name][NEXT_STEPS][-1] for name in HOSTS}
    assert "1970-01-01 01:00:00 UTC, before the restore of r1" in step


def test_a_restore_names_the_commands_that_all_members_can_follow(cluster):
    cluster.offers["a"].append(EARLIER)
    cluster.run()
    commands = [step.split("\n")[1] for step in cluster.facts["a"][NEXT_STEPS] if "fleet_backup_name" in step]
    assert commands == [f"{COMMAND} -e fleet_accept="]  # the inventory's would skip the blocker


@pytest.mark.parametrize(
    ("obstacles", "warned"),
    [({"b": "no package"}, ["b"]), ({"b": NO_DATA}, ["b"]), (dict.fromkeys(HOSTS, NO_DATA), [])],
)
def test_a_restore_says_beforehand_that_it_cannot_be_undone_unless_nothing_is_there(cluster, obstacles, warned):
    cluster.obstacles.update(obstacles)
    cluster.run()
    assert [name for name in HOSTS if "cannot be undone" in str(cluster.findings(name))] == warned
    assert "fleet_backup_name" not in str(cluster.facts["a"][NEXT_STEPS])


@pytest.mark.parametrize(
    ("offers", "recovery", "is_named"),
    [
        ([LAST], {}, True),
        ([LAST], {"last": {"id": "couchdb-3.2.2-3.3.1"}}, False),
        ([{**LAST, "product": "influxdb2"}], {}, False),
        ([EARLIER], {}, False),
    ],
)
def test_a_rollback_names_the_command_if_the_last_change_is_a_restore(offers, recovery, is_named):
    fleet, _modules = scripted(Fleet, direction="rollback")
    fleet.role = "cloudant_db"
    fleet.recovery = recovery
    fleet.host.set(cloudant_db_node={"state": {"undo": offers}})
    findings = undo.rollback_findings(fleet)
    assert [(found["severity"], found["remedy"].endswith(COMMAND)) for found in findings] == [
        ("warning", True)
    ] * is_named


@pytest.mark.parametrize(
    ("removed", "line"),
    [([], "The restore of r2 can still be undone"), (["r2"], "The restore of r2 can no longer be undone.")],
)
def test_cleanup_says_whether_it_ends_the_undo(removed, line):
    result = {"removed": [], "kept": [], "rollback_removed": [], "undo_kept": ["r2"], "undo_removed": removed}
    _total, said = cleanup_listing(result, is_dry_run=False)
    assert said.startswith(line)
