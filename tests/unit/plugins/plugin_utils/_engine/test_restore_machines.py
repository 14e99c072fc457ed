# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role restore, for members on other machines."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import choice, erlang_names
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import NEXT_STEPS
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_restore_role import (
    HOSTS,
    Cluster,
)

ADDRESSES = {"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"}
OLD_ADDRESS = "198.51.100.2"
NAT_ADDRESS = "203.0.113.2"


class Moved(Cluster):
    """The members have kept their inventory names, on machines with new addresses."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.erlang_hosts = {name: f"{name}.test" for name in HOSTS}
        self.dns = {f"{name}.test": [address] for name, address in ADDRESSES.items()}
        self.machine = {"has_names": False, "is_original": False, "lost_addresses": [OLD_ADDRESS]}
        self.container = {}
        self.more = {}
        self.sources = {name: name for name in HOSTS}
        monkeypatch.setattr(erlang_names, "resolve", lambda host: [NAT_ADDRESS] if host == "b" else [])
        monkeypatch.setattr(erlang_names, "_addresses_of", lambda _node, host: self.dns.get(host, []))

    def inspect(self, host, name, accept=()):
        found = super().inspect(host, name, accept)
        found["manifest"].update(host=self.sources[host], hostname="old-" + host)
        found["manifest"]["server"]["members"] = list(self.sources.values())
        found["manifest"]["server"].update(node="couchdb@" + self.erlang_hosts[host], container=self.container)
        found["machine"] = {**self.machine, "addresses": [ADDRESSES[host]]}
        return {**found, **self.more}

    def run(self, **settings):
        members = ["couchdb@" + host for host in self.erlang_hosts.values()]
        self.response = {"name": members[0], "membership": {"cluster_nodes": members, "all_nodes": members}}
        return super().run(**settings)

    def kinds(self):
        return {finding.get("kind") or finding["id"]: finding for finding in self.facts["a"]["fleet_findings"]}


@pytest.fixture
def moved(monkeypatch):
    return Moved(monkeypatch)


def test_each_member_goes_to_the_host_that_names_it():
    sources = {"x": "b", "a": "a", "single": "other"}
    assert choice.successors(HOSTS, sources) == ["a", "c", "x"]
    with pytest.raises(FleetError, match="x and b would all get"):
        choice.successors(HOSTS, {**sources, "b": "b"})


@pytest.mark.parametrize("addresses", [[ADDRESSES["b"]], [NAT_ADDRESS]], ids=["own", "nat"])
def test_names_that_lead_to_the_new_machines_fit(moved, addresses):
    moved.dns["b.test"] = addresses
    assert moved.run() == ["done"] * 3


@pytest.mark.parametrize("addresses", [[OLD_ADDRESS], [], [ADDRESSES["c"]]], ids=["old", "unknown", "crossed"])
def test_a_name_that_leads_elsewhere_changes_no_member(moved, addresses):
    moved.dns["b.test"] = addresses
    assert moved.run() == ["member-unknown", "cluster-incomplete", "member-unknown"]
    assert '"192.0.2.2 b.test"' in moved.reason()
    assert moved.changes == []


def test_an_address_as_a_name_does_not_fit_even_on_the_same_machine(moved):
    moved.machine.update(has_names=True, is_original=True)
    moved.erlang_hosts["b"] = OLD_ADDRESS
    assert moved.run()[0] == "member-unknown"
    assert erlang_names.BY_HAND in moved.reason()


def test_a_cluster_that_has_not_moved_is_not_examined(moved):
    moved.machine.update(has_names=True, is_original=True, lost_addresses=[])
    moved.dns = {}
    assert moved.run() == ["done"] * 3
    assert "machine" not in moved.kinds()


@pytest.mark.parametrize(("addresses", "outcome"), [([], "done"), ([OLD_ADDRESS], "member-unknown")])
def test_a_containers_name_need_not_resolve_on_its_host(moved, addresses, outcome):
    moved.container = {"ports": {}}
    moved.dns["b.test"] = addresses
    assert moved.run()[0] == outcome


def test_the_blocker_names_the_old_machine_and_its_settings(moved):
    settings = [{"place": "one", "change": ""}, {"place": "two", "change": "change it"}]
    moved.more = {"files": {"old_settings": settings}, "own_backup": "r9"}
    assert moved.run(fleet_accept=[]) == ["restore-replaces"] * 3
    found = moved.kinds()
    assert "old-a" in found["machine"]["message"]
    assert "r9" in found["backup-foreign"]["message"]
    assert moved.run() == ["backup-foreign"] * 3
    assert moved.run(fleet_accept=["restore-replaces", "backup-foreign", "settings-foreign"]) == ["done"] * 3
    assert "name the old machine: one." in moved.facts["a"][NEXT_STEPS][0]
    assert "Then change it, and run again" in found["settings-foreign"]["remedy"]


def test_a_missing_user_cannot_be_accepted(moved):
    moved.more = {"files": {"missing_users": ["metrics"]}}
    assert moved.run(fleet_accept=["restore-replaces", "user-missing"]) == ["user-missing"] * 3
    assert moved.changes == []


@pytest.mark.parametrize(("originals", "outcome"), [("xyz", "done"), ("abz", "member-unknown")])
def test_the_originals_may_stay_in_the_inventory_unless_one_has_a_restored_peer(moved, originals, outcome):
    moved.sources = dict(zip(HOSTS, originals, strict=True))
    assert moved.run(inventory=sorted({*HOSTS, *originals})) == [outcome] * 3
