# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the steps of a member's rebuild on scripted modules."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import erlang_names, rebuild, steps
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import CAUSE, NEXT_STEPS, Restore
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_restore_role import (
    BEFORE,
    HOSTS,
    Cluster,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import Modules, scripted

CHANGE = (rebuild.hand_over, rebuild.start_empty, rebuild.join_peers, rebuild.fill, rebuild.release)
BALANCER = {"stats_url": "http://lb/stats", "backend": "couchdbs"}
FAILURE = {"failed": True, "msg": "It broke", "reason": "behind"}


class Rebuilt:
    """The member a, with the peers b and c. events lists what changes or awaits it."""

    def __init__(self):
        self.found = Cluster().inspect("a", "r2")
        self.found["manifest"]["data"] = {"database": "/data"}
        self.found["current"].update(running=False, paths=[])
        self.lost = {"is_member": True, "is_connected": False, "shards": 4, "sole": [], "disputed": []}
        self.lost["has_new_hashes"] = False
        self.survey = {"problems": [], "versions": {"3.2.2": ["b", "c"]}, "nodes": [{"name": "b"}], "lost": self.lost}
        self.cookie = {"b": True}
        self.check = {"check_status": "L7OK", "check_code": 200}
        self.events = []
        self.fails_after = None

    def _event(self, name, result):
        has_failed = self.events[-1:] == [self.fails_after] and name == "sync"
        self.events.append(name)
        return FAILURE if has_failed else result

    def node_restore(self, options):
        if options["state"] == "predicted":
            return {"outlook": {"cookie": self.cookie}}
        if "again" not in options:
            return self.found
        assert options["rebuild"]
        return self._event(options["state"], {"notes": [], "unfinished": {"rebuild": True}})

    def modules(self):
        servers = [{"name": name, "address": None, "status": "UP", **self.check} for name in HOSTS]
        return {
            "node_lock": {},
            "node_restore": self.node_restore,
            "haproxy_info": {"backends": [{"servers": servers}]},
            "cloudant_cluster_info": lambda options: self.survey if "lost" in options else {"problems": []},
            "cloudant_maintenance": lambda options: self._event(options["state"], {"before": {"status": "ok"}}),
            "cloudant_sync": lambda _options: self._event("sync", {}),
            "cloudant_security_sync": lambda _options: self._event("repair", {"differences": []}),
        }

    def run(self, selected=("a",), check_mode=False, **settings):
        """Return the cause of a failure, or else the status."""
        run = {
            "fleet_selected_hosts": list(selected),
            "fleet_settings": {"plan_only": False},
            "fleet_start": {"peers": {}},
        }
        others = {name: {"fleet_cluster": "east"} for name in HOSTS}
        template, _modules = scripted(Restore, direction="restore", run=run, others=others)
        variables = {**template.variables, "fleet_accept": ["restore-replaces"], "groups": {"all": HOSTS}}
        variables.update(cloudant_db_admin_user="admin", cloudant_db_admin_password="pw")
        variables.update(settings)
        self.facts = variables["hostvars"]["a"]
        for step in (*BEFORE, *CHANGE, steps.finish_rebuild):
            if "fleet_outcome" in self.facts:
                break
            host = Host({**variables, **self.facts}, lambda value: value, Modules(self.modules()), check_mode)
            try:
                step(Restore(host))
            except FleetError as error:
                host.set(ansible_failed_result={**error.fields(), **error.facts})
                steps.record_failure(Restore(host))
            self.facts.update(host.facts)
        return self.facts[CAUSE] or self.facts["fleet_outcome"]["status"]

    @property
    def reason(self):
        return self.facts["fleet_outcome"]["reason"]

    @property
    def messages(self):
        return [finding["message"] for finding in self.facts["fleet_findings"]]

    def runs(self):
        self.found["current"].update(running=True, paths=["/data"])
        self.lost["is_connected"] = True


@pytest.fixture
def member():
    return Rebuilt()


def test_it_is_released_only_after_the_sync_and_the_repair(member):
    member.found["damaged"] = {"r2": ["Its shard map is lost"]}
    assert member.run() == "done"
    caught_up = ["joined", "sync", "repair"]
    released = ["nolb", "sync", "repair", "disabled", "rebuilt"]
    assert member.events == ["prepared", "started", "enabled", *caught_up, "indexed", *caught_up, *released]


def test_the_blocker_is_that_of_a_rebuild(member):
    assert member.run(fleet_accept=[]) == "restore-replaces"
    [message] = member.messages
    assert "This is a rebuild of a from its peers b" in message
    assert "_local" in message
    assert "empty purge" in message
    assert "moves aside" not in message
    member.found["current"]["paths"] = ["/data"]
    assert member.run(check_mode=True) == "planned"
    assert "never reached a peer" in member.messages[0]
    assert member.events == []


@pytest.mark.parametrize(
    ("lost", "cause", "named"),
    [
        ({"sole": [{"database": "logs", "range": "00-ff"}]}, "shard-copy-single", "logs 00-ff"),
        ({"disputed": ["orders"]}, "security-changed", "orders"),
        ({"is_member": False}, "member-unknown", "do not list"),
        ({"is_connected": True}, "member-unknown", "does not run on a"),
    ],
)
def test_what_the_peers_show_can_refuse_it(member, lost, cause, named):
    member.lost.update(lost)
    assert member.run() == cause
    assert named in member.reason


def test_a_member_that_a_killed_run_starts_during_the_checks_is_not_its_own_twin(member, monkeypatch):
    modules = member.modules()
    survey = modules["cloudant_cluster_info"]

    def start_and_survey(options):
        member.found = {**member.found, "current": dict(member.found["current"])}
        member.runs()
        return survey(options)

    monkeypatch.setattr(member, "modules", lambda: {**modules, "cloudant_cluster_info": start_and_survey})
    assert member.run(check_mode=True) == "planned"
    assert member.events == []


def test_further_refusals(member):
    assert member.run(cloudant_db_admin_password="") == "credentials"
    assert member.run(fleet_restore_keep="newer") == "member-missing"
    assert member.run(selected=["a", "b"]) == "member-missing"
    assert "select all of a,b,c; or select only one member" in member.reason
    member.check = {"check_status": "L4OK", "check_code": None}
    assert member.run(cloudant_db_balancers=[BALANCER]) == "balancer-check"
    member.survey["problems"] = [{"id": "member-unreached", "message": "c is down."}]
    assert member.run() == "member-unreached"
    member.found["unfinished"] = {"name": "r2", "state": "stopped"}  # of the whole cluster
    assert member.run() == "member-missing"
    assert member.events == []


@pytest.mark.parametrize(
    ("version", "has_new_hashes", "outcome"),
    [("3.3.1", False, "done"), ("3.5.2", True, "version-path"), ("3.1.1", False, "version-path")],
)
def test_another_version_needs_a_decision_or_is_refused(member, version, has_new_hashes, outcome):
    member.survey["versions"] = {version: ["b", "c"]}
    member.lost["has_new_hashes"] = has_new_hashes
    assert member.run() == "version-path"
    assert member.run(fleet_accept=["restore-replaces", "version-path"]) == outcome


def test_a_rejected_cookie_is_named(member):
    member.cookie = {"b": False}
    assert member.run() == "cookie-rejected"
    assert "cookie is rejected by b" in member.messages[1]


@pytest.mark.parametrize("version", ["2.3.1", "3.0.1", "3.1.2"])
def test_a_version_whose_new_shards_would_differ_is_refused(member, version):
    member.found["manifest"]["version"] = version
    member.survey["versions"] = {version: ["b", "c"]}
    assert (member.run(), member.events) == ("member-missing", [])


def test_search_indexes_are_cleared_before_the_member_serves(member):
    member.found["manifest"]["server"]["has_search"] = True
    assert (member.run(), member.events) == ("search-stale", [])


def test_a_peer_that_dies_is_named_in_place_of_the_members_cookie(member, monkeypatch):
    def without_a_peer(_cluster, _mode, **_options):
        member.survey["problems"] = [{"id": "member-unreached", "message": "c does not respond."}]
        raise FleetError("No response", seen={"peers": [{"error": "refused"}]})

    monkeypatch.setattr(rebuild.RebuiltCluster, "set_mode", without_a_peer)
    assert member.run() == "member-unreached"
    assert "c does not respond" in member.reason
    assert "cookie" not in member.reason


def test_a_running_member_hands_over_its_writes_or_serves_again(member):
    member.runs()
    member.fails_after = "enabled"
    assert member.run() == "behind"
    assert member.events == ["prepared", "enabled", "sync", "disabled"]
    member.fails_after = None
    assert member.run() == "done"
    assert member.events[4:8] == ["prepared", "enabled", "sync", "started"]


def test_a_failure_in_the_mode_nolb_returns_it_to_maintenance_mode(member):
    member.fails_after = "nolb"
    assert member.run() == "behind"
    assert member.events[-3:] == ["nolb", "sync", "enabled"]
    assert "The rebuild is unfinished" in member.reason


def test_it_is_resumed_without_a_decision_and_not_repeated(member):
    member.runs()
    member.found["unfinished"] = {"name": "r2", "state": "replaced", "rebuild": True}
    assert member.run(fleet_accept=[]) == "done"
    assert member.events[:2] == ["prepared", "started"]
    member.found.update(unfinished={}, restored=True, earlier={"decision": "restore-repeated:19700101T000009Z"})
    member.events.clear()
    assert member.run() == "nothing"
    assert member.events == []


def move(member, monkeypatch, dns):
    """Put the member on a new machine. dns: what that resolves."""
    addresses = {"addresses": ["192.0.2.9"], "lost_addresses": ["192.0.2.1"]}
    member.found["machine"] = {"has_names": True, "is_original": False, **addresses}
    member.found["manifest"].update(hostname="old")
    member.found["manifest"]["server"]["node"] = "couchdb@a.test"
    member.survey["nodes"] = [{"name": "couchdb@b.test", "host": "192.0.2.2"}]
    monkeypatch.setattr(erlang_names, "resolve", lambda host: [host] if host[0].isdigit() else [])
    monkeypatch.setattr(erlang_names, "_addresses_of", lambda _node, host: dns.get(host, []))


def test_a_new_machine_must_find_itself_and_its_peers(member, monkeypatch):
    move(member, monkeypatch, {"a.test": ["192.0.2.1"]})
    assert member.run() == "member-unknown"
    assert '"192.0.2.9 a.test"' in member.reason
    assert '"192.0.2.2 b.test"' in member.reason
    assert member.events == []


def test_a_load_balancer_with_the_old_address_is_named_and_not_awaited(member, monkeypatch):
    move(member, monkeypatch, {"a.test": ["192.0.2.9"], "b.test": ["192.0.2.2"]})
    member.check["address"] = "192.0.2.1:5984"
    assert member.run(cloudant_db_balancers=[BALANCER]) == "done"
    assert "the server a at 192.0.2.1:5984" in member.messages[-1]
    assert "the server a at 192.0.2.1:5984" in member.facts[NEXT_STEPS][0]
    assert member.events[-1] == "rebuilt"


def test_a_failed_wait_for_the_load_balancers_names_its_cause(member, monkeypatch):
    set_mode = rebuild.RebuiltCluster.set_mode

    def without_statistics(cluster, mode, **options):
        if mode == "disabled" and options.get("with_balancers"):
            raise FleetError("http://lb/stats does not respond")
        return set_mode(cluster, mode, **options)

    monkeypatch.setattr(rebuild.RebuiltCluster, "set_mode", without_statistics)
    assert member.run(cloudant_db_balancers=[BALANCER]) == "done"
    assert "http://lb/stats does not respond" in member.facts[NEXT_STEPS][0]


def test_a_member_under_a_new_name_takes_the_old_ones_place(member, monkeypatch):
    move(member, monkeypatch, {"a.test": ["192.0.2.9"], "b.test": ["192.0.2.2"]})
    member.found["machine"]["has_names"] = False
    member.found["manifest"]["host"] = "dead"
    member.found["manifest"]["server"]["members"] = ["dead", "b", "c"]
    member.run()
    assert member.facts[NEXT_STEPS] == ["Remove dead from the inventory, and take a backup of the whole cluster."]


def test_a_rebuilt_member_that_is_down_is_rebuilt_again_only_by_a_decision(member):
    decision = "restore-repeated:19700101T000009Z"
    member.found["earlier"] = {"name": "r1", "time": 9, "is_same": True, "condition": "down", "decision": decision}
    assert (member.run(), member.events) == ("restore-repeated", [])
    member.found["earlier"]["condition"] = "served"
    member.found["restored"] = True
    assert (member.run(), member.events) == ("nothing", [])
    assert decision in member.reason
