# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backups in the status: their verdicts, those of clusters, which servers get an entry, and the table."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import selection, status, status_backups
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.backups import Backups
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.table import backup_table
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

HOUR = 3600
NOW = 1000.0 * HOUR
CLUSTER = {"members": ["a", "b"], "product": "couchdb"}


def part(name, hours, state="whole", **fields):
    return {
        "name": name,
        "path": f"/b/a/{name}",
        "product": "influxdb",
        "version": "1.8.10",
        "began": NOW - hours * HOUR,
        "rank": NOW - hours * HOUR,
        "ended": NOW - hours * HOUR + 60,
        "bytes": 2000,
        "hostname": "old-1",
        "members": ["a"],
        "state": state,
        "causes": ["A shard is gone"] if state == "damaged" else [],
        "is_own": True,
        "state_of_members": {},
        **fields,
    }


def listing(*parts, source="a", error="", hosts=()):
    return {"directory": "/b", "source": source, "error": error, "listed": parts, "hosts": hosts, "now": NOW}


def server(own, product="influxdb", **others):
    return Backups({"a": own, **others}, 24 * HOUR).of_server("a", product)


def outcome(entry):
    return entry["verdict"], (entry["newest_whole"] or {}).get("name")


@pytest.mark.parametrize(
    ("found", "expected", "detail"),
    [
        (listing(part("new", 5), part("old", 29, "damaged")), ("ok", "new"), ""),
        (listing(part("clock-behind", 6, rank=NOW), part("old", 5)), ("ok", "clock-behind"), ""),
        (listing(part("old", 29)), ("old", "old"), "over a day old"),
        (listing(part("slow", 29, ended=NOW - HOUR)), ("ok", "slow"), ""),
        (listing(part("new", 5, "damaged"), part("old", 29)), ("damaged", "old"), "A shard is gone"),
        (listing(part("new", 5, "unfinished", product=""), part("old", 6)), ("unfinished", "old"), "interrupted"),
        (listing(part("new", 5, "damaged")), ("damaged", None), "new"),
        (listing(part("new", 5, "damaged", product="couchdb"), part("old", 6)), ("ok", "old"), ""),
        (listing(part("new", 5, is_own=False)), ("foreign", "new"), "Another machine"),
        (listing(part("new", -48)), ("unknown", "new"), "clock"),
        (listing(part("new", 5, product="couchdb")), ("none", None), "InfluxDB"),
        (listing(), ("none", None), "mounted"),
        (listing(hosts=["db1"]), ("none", None), "db1"),
        (listing(error="It hangs"), ("unknown", None), "It hangs"),
    ],
)
def test_verdicts(found, expected, detail):
    entry = server(found)
    assert outcome(entry) == expected
    assert detail in entry["detail"]
    assert bool(entry["detail"]) == bool(detail)


@pytest.mark.parametrize(
    ("state_on_b", "verdict"),
    [("damaged", "damaged"), ("unfinished", "incomplete"), (None, "incomplete"), ("unchecked", "unconfirmed")],
)
def test_a_clusters_backup_must_be_whole_on_every_member(state_on_b, verdict):
    old = part("old", 9, **CLUSTER)
    on_b = [part("new", 5, state_on_b, **CLUSTER)] if state_on_b else []
    entry = server(listing(part("new", 5, **CLUSTER), old), "couchdb", b=listing(*on_b, old, source="b"))
    assert outcome(entry) == (verdict, "old")
    assert entry["detail"].endswith("on b")


def test_a_member_is_told_of_the_backup_that_only_it_lacks():
    old = part("old", 9, **CLUSTER)
    entry = server(listing(old), "couchdb", b=listing(part("new", 5, **CLUSTER), old, source="b"))
    assert outcome(entry) == ("incomplete", "old")


@pytest.mark.parametrize("others", [{}, {"b": listing(source="b", error="The node cannot be reached")}])
@pytest.mark.parametrize(("seen", "expected"), [({"b": "whole"}, ("ok", "new")), ({}, ("unconfirmed", None))])
def test_a_member_without_a_listing_counts_only_if_its_part_was_seen(others, seen, expected):
    own = listing(part("new", 5, state_of_members=seen, **CLUSTER))
    assert outcome(server(own, "couchdb", **others)) == expected


def test_a_replacement_stands_for_the_member_whose_backups_it_lists():
    own = listing(part("new", 5, **CLUSTER))
    assert outcome(server(own, "couchdb", new_b=listing(part("new", 5, **CLUSTER), source="b"))) == ("ok", "new")


def entries(result, turns=("influxdb",), **variables):
    """Return the entries of a host, and its modules."""
    variables = {"fleet_backup_dir": "/b", selection.TURNS: list(turns), **variables}
    fleet, modules = scripted(Fleet, {"node_backup": result}, direction="status", **variables)
    status_backups.Listed(fleet.host).reset()
    status_backups.list_backups(fleet)
    return status_backups.for_status(fleet, ["a"]), modules


def listed(*parts):
    return {"listed": list(parts), "hosts": [], "now": NOW}


def test_without_a_directory_no_module_is_called():
    found, modules = entries({}, fleet_backup_dir="")
    assert (found, modules.names) == ([], [])


@pytest.mark.parametrize(
    ("turns", "groups", "backed_up", "shown"),
    [
        (["influxdb", "couchdb", "haproxy"], [], [], ["influxdb", "couchdb"]),
        (["haproxy"], ["couchdb"], [], []),
        (["couchdb"], [], ["influxdb"], ["couchdb"]),
        (["couchdb"], ["influxdb", "couchdb"], ["influxdb"], ["influxdb", "couchdb"]),
        ([""], [], ["influxdb", "couchdb"], ["influxdb", "couchdb"]),
        ([""], ["couchdb"], ["influxdb"], ["couchdb"]),
        ([""], [], [], [""]),
    ],
)
def test_each_database_has_an_entry_even_if_it_is_gone(turns, groups, backed_up, shown):
    parts = [part(product, 1, product=product) for product in backed_up]
    found, _modules = entries(listed(*parts), turns, group_names=groups)
    assert [entry["product"] for entry in found] == shown


def test_fleet_backup_host_chooses_the_backups():
    [entry], modules = entries(listed(part("new", 1, is_own=False, members=["old"])), [""], fleet_backup_host="old")
    assert modules.arguments("node_backup")[0]["source"] == "old"
    assert (entry["backup_host"], *outcome(entry)) == ("old", "foreign", "new")


def disconnect(_arguments):
    raise AnsibleConnectionFailure("The connection is lost")


@pytest.mark.parametrize(
    ("result", "variables", "detail"),
    [
        ({"failed": True, "msg": "/b did not respond"}, {}, "did not respond"),
        (disconnect, {}, "connection is lost"),
        ({}, {"fleet_state_info": {"unreachable": True}}, "cannot be reached"),
        ({}, {"fleet_backup_dir": "relative"}, "absolute path"),
    ],
)
def test_an_error_is_shown_and_fails_no_step(result, variables, detail):
    [entry], _modules = entries(result, **variables)
    assert entry["verdict"] == "unknown"
    assert detail in entry["detail"]


def test_a_host_with_two_servers_is_listed_once():
    results = {"node_backup": listed(), "node_state_info": {}}
    fleet, modules = scripted(Fleet, results, direction="status", fleet_backup_dir="/b", __fleet_turn="")
    status.read_state(fleet)
    selection.Servers(fleet.host).results = [{}]
    status.read_state(fleet)
    assert modules.names == ["node_backup", "node_state_info", "node_state_info"]


def test_the_table_has_the_other_backups_only_on_request():
    parts = [part("third", 5.5, "damaged"), part("second", 29.5, is_own=False), part("first", 77, "unfinished")]
    entry = server(listing(*parts))
    short = backup_table([entry], shows_all=False)
    assert " ".join(short.splitlines()[1].split()) == (
        "a influxdb damaged second 29 h 30 min 1.8.10 2.0 kB another machine (old-1)"
    )
    assert "third, is damaged. A shard is gone" in short
    assert "first" not in short
    assert "-v to list 2 other backups" in short
    assert "a influxdb unfinished first 3 days" in " ".join(backup_table([entry], shows_all=True).split())


def require_healthy(*backups):
    variables = {"fleet_status_strict": True, "__fleet_status": {"status": {"backups": backups}}}
    fleet, _modules = scripted(Fleet, {}, direction="status", **variables)
    selection.Servers(fleet.host).results = []
    status.require_healthy(fleet)
    return fleet.host.name


@pytest.mark.parametrize(
    "found",
    [
        listing(part("new", 5, "damaged"), part("old", 6)),
        listing(part("newest", 4, "unfinished"), part("new", 5, "damaged"), part("old", 6)),
        listing(error="It is not mounted"),
    ],
)
def test_a_strict_status_fails_the_host_of_a_bad_backup(found):
    name = require_healthy({**server(found), "name": "another host"})
    with pytest.raises(FleetError, match="influxdb backup"):
        require_healthy({**server(found), "name": name})


@pytest.mark.parametrize("found", [listing(), listing(part("old", 900)), listing(part("new", 0, "unfinished"))])
def test_a_strict_status_does_not_require_a_recent_backup(found):
    require_healthy({**server(found), "name": require_healthy()})
