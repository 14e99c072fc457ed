# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the steps of the role restore task by task, on a model of three members."""

import copy
import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import serving
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import couchdb_peers, steps
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.products.couchdb import CouchDB
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import (
    CAUSE,
    FOUND,
    NEXT_STEPS,
    Restore,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import restored_members
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_restore_outlook import (
    UNREMARKABLE,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import Modules, scripted

HOSTS = ["a", "b", "c"]
STATES = ["", "prepared", "stopped", "replaced", "started"]
BEFORE = (steps.list_backups, steps.choose, steps.approve, steps.prepare)
CHANGE = (steps.stop, steps.replace, steps.start, steps.verify)
INCOMPLETE = "cluster-incomplete"
REPEATED = "restore-repeated"
UNCHECKED = "members-unchecked"
UNCONFIRMED = "connections-unchecked"
DENIED = {"failed": True, "msg": "401", "reason": "credentials"}
DECISION = "restore-repeated:19700102T010000Z"
NO_REPLICATIONS = {"jobs": [], "job_count": 0, "own_ids": [], "peer_ids": [], "databases": {}, "unchecked": 0}


class KilledError(Exception):
    pass


class Cluster:
    def __init__(self):
        self.backups = {name: ["r1", "r2"] for name in HOSTS}
        self.states = dict.fromkeys(HOSTS, "")
        self.restoring = dict.fromkeys(HOSTS, "")
        self.response = {"name": "a", "membership": {"cluster_nodes": HOSTS, "all_nodes": HOSTS}}
        self.running = {}
        self.damaged = {}
        self.searching = []
        self.conditions = {}
        self.restored_at = 90000
        self.restored_from = ""
        self.changes = []
        self.failure = None
        self.kill = None

    def inspect(self, host, name, accept=()):
        state = self.states[host]
        unfinished = {}
        if state in ("stopped", "replaced"):
            unfinished = {"name": self.restoring[host], "state": state}
        name = name or unfinished.get("name") or self.backups[host][-1]
        running = self.running.get(host, not unfinished)
        package = {"version": "3.2.2-1"}
        server = {"role": "cloudant_db", "members": HOSTS, "node": host, "container": {}, "package": package}
        server["replications"] = NO_REPLICATIONS
        server["has_search"] = host in self.searching
        current = {"running": running, "version": "3.3.1", "served_version": "", "paths": ["/data"]}
        manifest = {"version": "3.2.2", "began": 86400 + HOSTS.index(host), "configuration": [], "server": server}
        earlier = {}
        condition = self.conditions.get(host, "served")
        if state == "started" and condition != "gone" and DECISION not in accept:
            earlier = {"name": self.restoring[host], "time": self.restored_at, "decision": DECISION}
            earlier.update(is_same=self.restoring[host] == name, condition=condition, host=self.restored_from or host)
        return {
            "name": name,
            "backups": self.backups[host],
            "manifest": {**manifest, "name": name, "product": "couchdb", "host": host},
            "damaged": self.damaged.get(host, {}),
            "current": {**current, "has_rollback": host == "c"},
            "unfinished": unfinished,
            "stopped_at": 9.0,
            "aside": ["/data.dbfleet-newer-1"] if state == "started" else [],
            "restored": serving.is_restored(earlier),
            "earlier": earlier,
        }

    def node_restore(self, options):
        host = options["host"]
        state = options["state"]
        if state in ("predicted", "reviewed"):
            return {"changed": False, "outlook": UNREMARKABLE}
        if (host, state) == self.failure and (state == "inspected" or "again" in options):
            return {"failed": True, "msg": "It broke", "reason": "altered"}
        if "again" not in options:  # an inspection or a dry run
            return self.inspect(host, options.get("name"), options.get("accept", ()))
        self.changes.append((host, state))
        self.restoring[host] = options["name"]
        if state == "absent":
            self.states[host] = ""
        elif options["again"] and self.states[host] == "started":
            self.states[host] = state
        else:
            self.states[host] = max(self.states[host], state, key=STATES.index)
        if state in ("replaced", "started"):
            assert not {"", "prepared"} & set(self.states.values())
        if (host, state) == self.kill:
            raise KilledError
        return {"changed": True, "stopped_at": 9.0}

    def run(self, selected=None, inventory=None, check_mode=False, **settings):
        """Return each selected node's cause of failure, or else its status."""
        selected = HOSTS if selected is None else selected
        inventory = HOSTS if inventory is None else inventory
        run = {"fleet_selected_hosts": selected, "fleet_settings": {"plan_only": False}}
        others = {name: {"fleet_cluster": "east"} for name in inventory}
        settings = {"fleet_accept": ["restore-replaces"], "groups": {"all": inventory}, **settings}
        run["fleet_start"] = {"peers": {}}
        template, _modules = scripted(Restore, direction="restore", run=run, others=others)
        self.variables = {**template.variables, **settings}
        self.facts = self.variables["hostvars"]
        for step in BEFORE + CHANGE:
            seen = copy.deepcopy(self.facts)
            for name in selected:
                if "fleet_outcome" not in self.facts[name]:
                    self.run_step(step, name, seen, check_mode)
        return [self.facts[name][CAUSE] or self.facts[name]["fleet_outcome"]["status"] for name in selected]

    def run_step(self, step, name, seen, check_mode):
        results = {"node_restore": self.node_restore, "node_lock": {}, "cloudant_node_info": self.response}
        results["couchdb_replication"] = {"restore": {"changed": False, "survey": NO_REPLICATIONS}}
        variables = {**self.variables, **seen[name], "hostvars": seen}
        host = Host(variables, lambda value: value, Modules(results), check_mode)
        try:
            step(Restore(host))
        except FleetError as error:
            host.set(ansible_failed_result={**error.fields(), **error.facts})
            steps.record_failure(Restore(host))
        self.facts[name].update(host.facts)

    def reason(self, name="a"):
        return self.facts[name]["fleet_outcome"]["reason"]

    def kill_after(self, host, state, **settings):
        self.kill = (host, state)
        with pytest.raises(KilledError):
            self.run(**settings)
        self.kill = None


@pytest.fixture
def cluster():
    return Cluster()


def test_the_newest_backup_of_all_members_is_chosen(cluster):
    cluster.backups["b"] = ["r1"]
    assert cluster.run() == ["done"] * 3
    assert set(cluster.restoring.values()) == {"r1"}
    assert "r2 (not finished on b)" in str(cluster.facts["a"]["fleet_findings"])


@pytest.mark.parametrize(("damaged", "is_named"), [({}, True), ({"b": {"r2": ["Its shard map is lost"]}}, False)])
def test_the_choice_of_an_older_backup_names_a_newer_whole_one(cluster, damaged, is_named):
    cluster.damaged = damaged
    cluster.run(fleet_backup_name="r1", fleet_accept=[])
    messages = [finding["message"] for finding in cluster.facts["a"]["fleet_findings"]]
    assert ("r1 is not the newest whole backup. That is r2" in messages) is is_named


def test_the_newest_backup_that_is_whole_on_all_members_is_chosen(cluster):
    cluster.damaged = {"b": {"r2": ["Its shard map is lost"]}}
    assert cluster.run(fleet_accept=[]) == ["restore-replaces"] * 3
    (blocker,) = [found for found in cluster.facts["a"]["fleet_findings"] if "Passed over" in found["message"]]
    assert "r2 (not whole on b: Its shard map is lost)" in blocker["message"]
    assert "fleet_backup_name" in blocker["remedy"]
    assert cluster.run() == ["done"] * 3
    assert set(cluster.restoring.values()) == {"r1"}


@pytest.mark.parametrize(("damaged", "name"), [(["r2"], "r2"), (["r1", "r2"], "")], ids=["named", "none-is-whole"])
def test_a_damaged_backup_is_restored_only_by_a_decision(cluster, damaged, name):
    cluster.damaged = {"b": {backup: ["Its shard map is lost"] for backup in damaged}}
    assert cluster.run(fleet_backup_name=name) == [INCOMPLETE, "data-damaged", INCOMPLETE]
    assert "Its shard map is lost" in cluster.facts["b"]["fleet_findings"][-1]["message"]
    assert cluster.changes == []
    assert cluster.run(fleet_backup_name=name, fleet_accept=["restore-replaces", "data-damaged"]) == ["done"] * 3
    assert set(cluster.restoring.values()) == {"r2"}


def test_a_named_backup_is_restored_only_once(cluster):
    assert cluster.run(fleet_backup_name="r1") == ["done"] * 3
    assert cluster.run(fleet_backup_name="r1", fleet_accept=[]) == ["nothing"] * 3
    assert "/data.dbfleet-newer-1" in cluster.reason()


def test_a_late_choice_replaces_nothing(cluster, monkeypatch):
    monkeypatch.setattr(couchdb_peers, "read_sequences", lambda _node: None)
    monkeypatch.setattr(couchdb_peers, "follow_up", lambda _node: ["applied"])
    cluster.run()
    cluster.changes = []
    assert cluster.run(fleet_accept=[], fleet_restore_keep="newer") == ["nothing"] * 3
    assert (cluster.changes, cluster.facts["a"][NEXT_STEPS]) == ([], ["applied"])


def test_the_same_command_has_nothing_to_do_and_prints_the_decision(cluster):
    cluster.run()
    cluster.changes = []
    assert (cluster.run(), cluster.changes) == (["nothing"] * 3, [])
    assert f"-e fleet_accept=restore-replaces,{DECISION}" in cluster.reason()
    assert cluster.run(fleet_accept=["restore-replaces", DECISION]) == ["done"] * 3


@pytest.mark.parametrize("condition", ["gone", "down", "incomplete", "unknown"])
def test_the_loss_of_one_member_does_not_restore_the_others_again(cluster, condition):
    cluster.run()
    cluster.changes = []
    cluster.conditions["b"] = condition
    assert cluster.run() == [REPEATED, INCOMPLETE if condition == "gone" else REPEATED, REPEATED]
    assert cluster.changes == []
    assert cluster.run(fleet_accept=["restore-replaces", DECISION]) == ["done"] * 3


def test_a_cluster_whose_data_is_gone_again_needs_no_further_decision(cluster):
    cluster.run()
    cluster.conditions = dict.fromkeys(HOSTS, "gone")
    assert cluster.run() == ["done"] * 3


def test_a_backup_that_was_taken_since_the_restore_must_be_named(cluster):
    cluster.restored_at = 9
    cluster.run()
    cluster.backups = {name: ["r1", "r2", "r3"] for name in HOSTS}
    assert cluster.run() == [REPEATED] * 3
    assert cluster.run(fleet_backup_name="r3") == ["done"] * 3


def test_a_new_machine_returns_to_its_own_first_backup_without_naming_it(cluster):
    cluster.restored_at = 9
    cluster.run()
    cluster.restored_from = "the old machine"
    cluster.backups = {name: ["r1", "r2", "r3"] for name in HOSTS}
    assert cluster.run() == ["done"] * 3


def test_members_without_a_common_backup_are_refused(cluster):
    cluster.backups["b"] = ["r3"]
    assert cluster.run() == ["unfinished"] * 3


@pytest.mark.parametrize(
    ("options", "outcomes"),
    [
        ({"selected": ["a", "b"]}, ["member-missing"] * 2),
        ({"inventory": [*HOSTS, "d"]}, ["member-unknown"] * 3),
        ({"fleet_accept": ["restore-replaces@a"]}, [INCOMPLETE, "restore-replaces", "restore-replaces"]),
        ({"check_mode": True, "fleet_accept": []}, ["restore-replaces"] * 3),
        ({"check_mode": True}, ["planned"] * 3),
    ],
)
def test_a_refusal_or_a_dry_run_changes_nothing(cluster, options, outcomes):
    assert cluster.run(**options) == outcomes
    assert cluster.changes == []


def test_an_unknown_choice_of_what_to_keep_changes_nothing(cluster):
    assert cluster.run(fleet_restore_keep="both") == ["refused"] * 3
    assert "restored, newer" in cluster.reason()
    assert cluster.changes == []


def test_a_remedy_is_not_mixed_with_the_notes(cluster):
    cluster.kill_after("a", "stopped")
    cluster.run(inventory=[*HOSTS, "d"])
    description, _remedy = cluster.reason().split("What to do: ")
    assert "does not know" in description and "is unfinished" in description


def test_a_balancer_with_the_clusters_name_is_no_member(cluster):
    assert cluster.run(inventory=[*HOSTS, "lb"], groups={"all": [*HOSTS, "lb"], "couchdb": HOSTS}) == ["done"] * 3


def test_a_new_member_outside_the_inventory_is_refused(cluster):
    cluster.response["membership"]["cluster_nodes"] = [*HOSTS, "d"]
    assert cluster.run() == ["member-unknown"] * 3


def test_a_new_member_that_no_server_could_name(cluster):
    cluster.running = dict.fromkeys(HOSTS, False)
    cluster.response["membership"]["all_nodes"] = [*HOSTS, "d"]
    cluster.run(fleet_accept=[])
    assert "joined later" in cluster.reason()
    assert cluster.run() == ["member-unknown"] * 3


def test_a_member_that_came_up_late_has_writes_to_lose(cluster):
    cluster.run()
    cluster.states.update(a="replaced", b="")
    cluster.running["a"] = True
    assert cluster.run(fleet_accept=[]) == ["restore-replaces"] * 3


def test_the_blocker_says_what_is_lost(cluster):
    cluster.run(fleet_accept=[])
    for part in ("r2", "1970-01-02 00:00:00", "from 3.3.1 to 3.2.2", "/data"):
        assert part in cluster.reason("c")
    assert "rolled back" in cluster.reason("c") and "rolled back" not in cluster.reason("a")


@pytest.mark.parametrize(
    ("failing", "left"),
    [("inspected", ""), ("prepared", ""), ("stopped", ""), ("replaced", "replaced"), ("started", "started")],
)
def test_a_failure_cancels_the_restore_only_before_any_data_is_replaced(cluster, failing, left):
    cluster.failure = ("b", failing)
    assert cluster.run() == [INCOMPLETE, "altered", INCOMPLETE]
    assert [cluster.states["a"], cluster.states["c"]] == [left, left]


@pytest.mark.parametrize("moment", list(itertools.product(["a", "b"], STATES[2:])))
def test_a_killed_restore_resumes_with_the_same_backup(cluster, moment):
    cluster.kill_after(*moment)
    cluster.backups = {name: ["r1", "r2", "r3"] for name in HOSTS}
    assert cluster.run() == ["done"] * 3
    assert set(cluster.restoring.values()) == {"r2"}


def test_a_resumed_restore_needs_no_acceptance_and_is_never_canceled(cluster):
    cluster.kill_after("a", "replaced")
    cluster.failure = ("b", "prepared")
    assert cluster.run(fleet_accept=[]) == [INCOMPLETE, "altered", INCOMPLETE]
    assert list(cluster.states.values()) == ["replaced", "stopped", "stopped"]
    assert "stays stopped" in cluster.reason()


def test_restored_members_start_over_with_one_that_is_not(cluster):
    cluster.run()
    cluster.states["b"] = ""
    assert cluster.run(fleet_accept=[]) == ["restore-replaces"] * 3
    cluster.kill_after("c", "stopped", fleet_accept=["restore-replaces", DECISION])
    assert set(cluster.states.values()) == {"stopped"}


def test_a_member_that_does_not_connect_fails_every_run(cluster, monkeypatch):
    monkeypatch.setattr(restored_members, "CONNECT_SECONDS", -1)
    cluster.response["membership"]["all_nodes"] = ["a"]
    assert cluster.run() == cluster.run() == ["member-down"] * 3


def test_members_that_cannot_be_listed_need_a_decision(cluster):
    cluster.response = DENIED
    assert (cluster.run(), cluster.changes) == ([UNCHECKED] * 3, [])
    assert cluster.run(fleet_accept=["restore-replaces", UNCHECKED, UNCONFIRMED]) == ["done"] * 3
    assert "Could not check that the restored members see each other" in cluster.reason()


@pytest.mark.parametrize(("accepted", "remaining"), [(UNCHECKED, UNCONFIRMED), (UNCONFIRMED, UNCHECKED)])
def test_unknown_members_and_unconfirmed_connections_are_separate_decisions(cluster, accepted, remaining):
    cluster.response = DENIED
    assert cluster.run(fleet_accept=["restore-replaces", accepted]) == [remaining] * 3


def test_a_restored_cluster_fails_every_run_until_its_members_can_be_checked(cluster):
    cluster.running = dict.fromkeys(HOSTS, False)
    membership, cluster.response = cluster.response, DENIED
    assert cluster.run() == cluster.run() == [UNCONFIRMED] * 3
    assert set(cluster.states.values()) == {"started"}
    cluster.response = membership
    assert cluster.run() == ["nothing"] * 3


@pytest.mark.parametrize(("name", "ids"), [("couchdb@127.0.0.1", []), ("couchdb@db1.example.com", [UNCHECKED])])
def test_a_server_that_no_member_can_reach_needs_no_login(name, ids):
    server = {"role": "cloudant_db", "members": ["a"], "node": name, "container": {}}
    found = {"name": "r1", "manifest": {"server": server}, "current": {"running": True}}
    found.update(unfinished={}, restored=False)
    run = {"fleet_start": {"peers": {}}}
    variables = {FOUND: found, "groups": {"all": ["a"]}}
    node, _modules = scripted(Restore, {"cloudant_node_info": DENIED}, direction="restore", run=run, **variables)
    CouchDB(node).require_cluster()
    assert [blocker["id"] for blocker in node.findings] == ids


def test_a_member_with_search_must_clear_its_indexes_first(cluster):
    cluster.searching = ["c"]
    assert (cluster.run(), cluster.changes) == ([INCOMPLETE, INCOMPLETE, "search-stale"], [])
    assert cluster.run(fleet_accept=["restore-replaces", "search-stale"]) == ["done"] * 3


def test_the_order_of_the_backups_is_the_nodes_and_not_that_of_their_names(cluster):
    cluster.backups = {name: ["r2", "r1"] for name in HOSTS}
    cluster.run(fleet_backup_name="r2", fleet_accept=[])
    assert "r2 is not the newest whole backup. That is r1" in str(cluster.facts["a"]["fleet_findings"])


@pytest.mark.parametrize(
    ("groups", "settings", "outcome"),
    [
        (["couchdb", "haproxy"], {}, "done"),
        (["couchdb", "influxdb"], {}, "other-server"),
        (["couchdb", "influxdb"], {"ansible_limit": "couchdb"}, "done"),
        (["couchdb", "influxdb"], {"fleet_backup_name": "r1"}, "done"),
        (["influxdb"], {"fleet_backup_name": "r1"}, "other-server"),
        (["couchdb", "haproxy"], {"ansible_limit": "haproxy"}, "other-server"),
    ],
)
def test_a_backup_is_restored_only_if_its_product_is_meant(cluster, groups, settings, outcome):
    inventory = dict.fromkeys(["all", *groups], HOSTS)
    assert cluster.run(group_names=groups, groups=inventory, **settings) == [outcome] * 3
