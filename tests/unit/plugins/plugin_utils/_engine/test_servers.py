# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which server of a host each playbook works on, and what it makes of the others."""

import json
from contextlib import suppress

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import backup_role, history
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.products import INSTALLATIONS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import backup, inspection, selection, status
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._status.table import table
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

VERSIONS = {"influxdb": "1.8.10", "couchdb": "3.3.1", "haproxy": "2.6.12"}
INFLUX, COUCH, PROXY = VERSIONS
BOTH = [INFLUX, COUCH]
NO_CONTAINER = {"failed": True, "msg": "No container runs it", "reason": "container-none"}


def node_info(lock=None, **servers):
    """Return the result for a host. Each server is described by words: stopped, changed, unfinished, removed, container."""
    entries = []
    for row in INSTALLATIONS:
        names = row["product"]
        product = names["product"]
        words = servers.get(product, "removed").split()
        is_installed = names["package"] == product and not {"removed", "container"} & set(words)
        is_running = is_installed and "stopped" not in words
        change = {"id": f"{product}-1.0.0-{VERSIONS[product]}", "phase": "applied"}
        state = {
            "lock": lock,
            "changes": [],
            "swap": None,
            "installation": None,
            "join": None,
            "open": {},
            "unproved": [],
            "service_unverified": False,
            "container": None,
        }
        if "changed" in words:
            state["changes"] = [change]
        if "unfinished" in words:
            state["swap"] = {**change, "finished": False}
        entries.append(
            {
                "package": {"name": names["package"], "installed": is_installed, "upstream": VERSIONS[product]},
                "service": {"name": names["service"], "exists": is_installed, "active": is_running},
                "processes": [{}] if is_running else [],
                "containers": ["db"] if "container" in words else [],
                "state": state,
            }
        )
    return {"node": entries[0], "others": entries[1:]}


def host(direction, info, groups=(), results=None, others=None, run=None, **variables):
    results = {"node_info": info, "node_container": NO_CONTAINER, **(results or {})}
    inventory = {"all": ["a"], **{group: ["a"] for group in groups}, **variables.pop("inventory", {})}
    settings = {"fleet_path": "auto", "group_names": list(groups), "groups": inventory, **variables}
    fleet, _modules = scripted(Fleet, results, direction=direction, others=others, run=run, **settings)
    return fleet


def chosen(direction, info, groups=(), **variables):
    fleet = host(direction, info, groups, **variables)
    try:
        selection.find_servers(fleet)
    except FleetError as error:
        assert error.facts["reason"] == "other-server"
        assert "-e fleet_product=" in error.remedy
        return "refused"
    return selection.Servers(fleet.host).turns


@pytest.mark.parametrize(
    ("servers", "groups", "limit", "expected"),
    [
        ({INFLUX: "", COUCH: "changed"}, [COUCH], "a", [COUCH]),
        ({INFLUX: "stopped", COUCH: "changed"}, [], "a", [COUCH]),
        ({INFLUX: "", COUCH: "changed"}, BOTH, "a", [COUCH]),
        ({INFLUX: "changed", COUCH: "changed"}, BOTH, COUCH, [COUCH]),
        ({INFLUX: "changed", COUCH: "changed"}, BOTH, INFLUX, [INFLUX]),
        ({INFLUX: "changed", COUCH: ""}, BOTH, COUCH, [COUCH]),
        ({INFLUX: "changed", COUCH: "changed"}, BOTH, "a", "refused"),
        ({INFLUX: "changed", COUCH: "changed"}, [COUCH], "a", "refused"),
        ({INFLUX: "changed", COUCH: ""}, [COUCH], "a", "refused"),
        ({INFLUX: "changed"}, BOTH, COUCH, "refused"),
        ({INFLUX: "changed", COUCH: ""}, [*BOTH, "documents"], "documents", "refused"),
        ({INFLUX: "", COUCH: "changed"}, [COUCH, "documents"], "documents", [COUCH]),
        ({INFLUX: "changed removed", COUCH: "changed"}, [], "a", [COUCH]),
        ({INFLUX: "stopped", COUCH: ""}, [], "a", [COUCH]),
        ({COUCH: "changed", PROXY: "changed"}, [COUCH, PROXY], PROXY, [PROXY]),
        ({COUCH: "", PROXY: "changed"}, [COUCH, PROXY], "a", [PROXY]),
        ({PROXY: "changed"}, [COUCH], COUCH, [PROXY]),
        ({INFLUX: "changed"}, [PROXY], "a", [INFLUX]),
    ],
)
def test_a_rollback_takes_the_server_that_is_meant(servers, groups, limit, expected):
    assert chosen("rollback", node_info(**servers), groups, ansible_limit=limit) == expected


@pytest.mark.parametrize(
    ("servers", "groups", "limit", "backed_up", "shown"),
    [
        ({INFLUX: "", COUCH: ""}, BOTH, COUCH, [COUCH], [COUCH]),
        ({INFLUX: "", COUCH: "", PROXY: ""}, [*BOTH, PROXY], "a", BOTH, [*BOTH, PROXY]),
        ({INFLUX: "", COUCH: ""}, [COUCH], "a", [COUCH], [COUCH]),
        ({INFLUX: "changed", COUCH: ""}, [COUCH], "a", [COUCH], [COUCH]),
        ({COUCH: "", PROXY: "changed"}, [], "a", [COUCH], [COUCH, PROXY]),
        ({INFLUX: "", COUCH: "", PROXY: ""}, [], "a", BOTH, BOTH),
        ({INFLUX: "stopped", COUCH: ""}, [], "a", [COUCH], [COUCH]),
        ({INFLUX: "", PROXY: ""}, [PROXY], "a", [INFLUX], [PROXY]),
        ({INFLUX: "container", PROXY: ""}, [], "a", [INFLUX], [INFLUX]),
        ({INFLUX: "", COUCH: "container"}, BOTH, COUCH, [COUCH], [COUCH]),
        ({INFLUX: ""}, [COUCH], "a", "refused", "refused"),
    ],
)
def test_backup_and_status_take_every_server_of_the_operator(servers, groups, limit, backed_up, shown):
    assert chosen("backup", node_info(**servers), groups, ansible_limit=limit) == backed_up
    assert chosen("status", node_info(**servers), groups, ansible_limit=limit) == shown


def test_a_stopped_container_of_a_listed_product_is_found():
    results = {"node_container": {"failed": True, "msg": "No server runs", "reason": "service-not-running"}}
    assert chosen("status", node_info(influxdb=""), BOTH, results=results) == BOTH


def test_a_recovery_takes_the_server_with_unfinished_work():
    assert chosen("recover", node_info(influxdb="changed", couchdb="unfinished"), [INFLUX]) == [COUCH]
    assert chosen("recover", node_info({"path": "cloudant_lb"}, couchdb="changed", haproxy="")) == [PROXY]
    assert chosen("recover", node_info(influxdb="changed", couchdb="changed"), BOTH) == [INFLUX]


def test_the_lock_of_another_product_does_not_decide_the_role():
    fleet = host("rollback", node_info({"path": "influxdb"}, influxdb="", couchdb=""), BOTH, ansible_limit=COUCH)
    selection.select_server(fleet)
    assert fleet.role == "cloudant_db"


@pytest.mark.parametrize(
    ("package", "groups", "expected"),
    [("couchdb", BOTH, [COUCH]), ("influxdb2", [], [INFLUX]), ("influxdb", [COUCH], "refused"), ("", BOTH, "refused")],
)
def test_an_upgrade_takes_the_server_of_its_package(package, groups, expected):
    packages = {"new": {"name": package}, "old": {}}
    assert chosen("upgrade", node_info(influxdb="", couchdb=""), groups, fleet_packages=packages) == expected


def journal_output(*entries):
    lines = [json.dumps(journal.entry(run, phase, "started", "", data, 0)) for run, phase, data in entries]
    return "\n".join([*lines, "clock=1"])


def upgrade_entry(run_id, product):
    return run_id, "upgrade", {"change": f"{product}-1.0.0-2.0.0", "source": "1.0.0", "target": "2.0.0", "package": ""}


@pytest.mark.parametrize(
    ("run_ids", "limit", "expected"),
    [(["r2"], "", [COUCH]), (["r1"], "", [INFLUX]), (["r1"], COUCH, [COUCH]), (["r1", "r2"], "", "refused")],
)
def test_the_run_to_undo_names_its_server(run_ids, limit, expected):
    results = {"shell": {"stdout": journal_output(upgrade_entry("r1", INFLUX), upgrade_entry("r2", COUCH))}}
    run = {"fleet_run": {"id": "r3", "direction": "rollback", "undoes": run_ids}}
    settings = {"results": results, "run": run, "fleet_journal_size": 1, "ansible_limit": limit}
    assert chosen("rollback", node_info(influxdb="changed", couchdb="changed"), BOTH, **settings) == expected


def test_the_rollback_of_one_product_leaves_the_history_of_another():
    output = journal_output(
        upgrade_entry("r1", INFLUX), upgrade_entry("r2", COUCH), ("r3", "rollback", {"product": COUCH})
    )
    assert [(attempt.run_id, attempt.stands) for attempt in history.read_attempts(output, INFLUX)] == [("r1", True)]
    assert [(attempt.run_id, attempt.stands) for attempt in history.read_attempts(output, COUCH)] == [("r2", False)]


def test_a_run_does_not_stand_in_for_a_selected_product_that_is_missing():
    results = {"shell": {"stdout": journal_output(upgrade_entry("r1", INFLUX))}}
    run = {"fleet_run": {"id": "r3", "direction": "rollback", "undoes": ["r1"]}}
    settings = {"results": results, "run": run, "fleet_journal_size": 1, "ansible_limit": COUCH}
    assert chosen("rollback", node_info(influxdb="changed", haproxy=""), BOTH, **settings) == "refused"


@pytest.mark.parametrize(("address", "expected"), [("10.0.0.1", [COUCH]), ("10.0.0.2", "refused")])
def test_a_server_with_an_inventory_name_of_its_own_is_not_meant(address, expected):
    settings = {"others": {"b": {"ansible_host": address}}, "inventory": {INFLUX: ["b"]}, "ansible_host": "10.0.0.1"}
    assert chosen("rollback", node_info(influxdb="changed", couchdb="changed"), [COUCH], **settings) == expected


def test_a_rollback_does_not_take_another_product_where_a_partial_upgrade_has_not_arrived():
    facts = {}
    for name, couchdb in (("reached", "changed"), ("spared", "")):
        fleet = host("rollback", node_info(influxdb="changed", couchdb=couchdb), BOTH)
        with suppress(FleetError):
            selection.find_servers(fleet)
        facts[name] = fleet.host.facts
    assert selection.doubts(["spared"], facts) == {}
    assert "fleet_product=couchdb" in selection.doubts(["reached", "spared"], facts)["spared"]["remedy"]


def test_no_server_is_passed_over_in_silence():
    fleet = host("backup", node_info(influxdb="", couchdb=""), [COUCH, PROXY])
    selection.find_servers(fleet)
    left_alone, missing = (finding["message"] for finding in selection.notes_as_findings(fleet))
    assert "InfluxDB" in left_alone and "group influxdb" in left_alone
    assert "HAProxy was not found" in missing


def test_an_unfinished_change_of_another_product_keeps_its_lock():
    takeover = {"former": {"path": "influxdb2"}, "lock": {"resumes": True}}
    with pytest.raises(FleetError, match="InfluxDB"):
        selection.require_own_lock(COUCH, takeover, break_lock=False)
    selection.require_own_lock(INFLUX, takeover, break_lock=False)
    selection.require_own_lock(COUCH, takeover, break_lock=True)
    selection.require_own_lock(COUCH, {**takeover, "lock": {}}, break_lock=False)


@pytest.mark.parametrize(("limit", "is_allowed"), [("a", True), (COUCH, True), (INFLUX, False)])
def test_an_unreachable_host_leaves_maintenance_mode_only_if_couchdb_is_meant(limit, is_allowed):
    fleet = host("recover", {}, BOTH, ansible_limit=limit, fleet_remote_role="cloudant_db")
    selection.check_remote(fleet)
    assert selection.Servers(fleet.host).allows_remote is is_allowed


def peer_findings(info, lock=None, peer_groups=(COUCH,)):
    """Return the ids of what an upgrade of CouchDB finds on its peer b."""
    inventory = {group: ["a", "b"] if group == COUCH else ["b"] for group in peer_groups}
    settings = {"fleet_role": "cloudant_db", "fleet_node": {"version": "3.2.2"}, "fleet_target_version": "3.3.1"}
    fleet = host("upgrade", {}, [COUCH], others={"b": {}}, inventory=inventory, **settings)
    fleet.peers = [{"name": "b", "required": True}]
    inspection.select_peers(fleet)
    locks = [{**(lock or {"lock": None}), "item": peer} for peer in fleet.checked_peers]
    fleet.host.set(__fleet_peer_locks={"results": locks}, __fleet_peer_states={"results": [info] * len(locks)})
    inspection.judge_peers(fleet)
    return [finding["id"] for finding in fleet.findings]


def test_a_peer_is_judged_by_its_own_server():
    assert peer_findings(node_info(influxdb="", couchdb="stopped")) == ["peer-unhealthy"]
    assert peer_findings(node_info(influxdb="")) == ["peer-unhealthy"]
    assert peer_findings(node_info(influxdb="stopped unfinished", couchdb="")) == []
    assert peer_findings(node_info(influxdb="stopped"), peer_groups=[INFLUX]) == []


@pytest.mark.parametrize(("path", "expected"), [("cloudant_db", ["cluster-busy"]), ("influxdb", [])])
def test_a_peer_is_busy_only_with_its_own_server(path, expected):
    lock = {"reason": "lock-held", "held_by": {"run_id": "r0", "path": path}, "unfinished": True, "age": 0}
    assert peer_findings(node_info(influxdb="", couchdb=""), lock) == expected


@pytest.mark.parametrize(("groups", "is_refused"), [([PROXY], True), ([PROXY, COUCH], False)])
def test_haproxy_ignores_the_backup_directory_of_the_database_beside_it(groups, is_refused):
    node = {"version": "2.6.12", "product": "haproxy"}
    settings = {"fleet_role": "cloudant_lb", "fleet_node": node, "fleet_target_version": "2.6.13"}
    fleet = host("upgrade", {}, groups, fleet_backup_dir="/mnt/backups", **settings)
    backup.survey_backup(fleet)
    assert ("error" in fleet.backup_survey) is is_refused


def test_a_package_ignores_the_container_of_the_server_beside_it():
    results = {"node_container": {"selection": {"package": "influxdb"}}}
    settings = {"fleet_path": "cloudant_lb", "fleet_role": "cloudant_lb", "fleet_target_version": "2.6.13"}
    fleet = host("upgrade", {}, [PROXY, INFLUX], results, fleet_container="db", **settings)
    selection.select_server(fleet)
    assert (fleet.role, fleet.runtime) == ("cloudant_lb", {})


def test_a_backup_fails_unless_every_server_of_the_host_has_one():
    fleet = host("backup", {}, run={"fleet_selected_hosts": ["a"]})
    fleet.outcome = {"status": "done"}
    selection.Servers(fleet.host).results = [{"outcome": {"status": "failed"}}, {"outcome": fleet.outcome}]
    with pytest.raises(FleetError):
        backup_role.require_success(fleet)


def test_a_strict_status_covers_every_server_of_the_host():
    fleet = host("status", {}, fleet_status_strict=True, __fleet_status={"status": {"backups": []}})
    healthy = {"product": INFLUX, "health": "ok", "unfinished": [], "drift": []}
    selection.Servers(fleet.host).results = [healthy, {**healthy, "product": COUCH, "health": "down"}]
    with pytest.raises(FleetError, match="couchdb down"):
        status.require_healthy(fleet)


def test_the_status_names_the_product_of_a_note_unless_all_servers_have_it():
    usual = dict.fromkeys(["cluster", "version", "health", "route_detail", "space"], "")
    row = {**usual, "name": "a", "product": INFLUX, "health_detail": "", "unfinished": ["locked"]}
    text = table([row, {**row, "product": COUCH, "health_detail": "It is down"}])
    assert text.splitlines()[-2:] == ["a: locked", "a (couchdb): It is down"]


def test_the_package_of_the_server_beside_it_is_refused_before_any_check():
    settings = {"fleet_path": "cloudant_db", "fleet_role": "cloudant_db", "fleet_target_version": "1.12.4"}
    fleet = host("upgrade", {}, BOTH, fleet_packages={"new": {"name": "influxdb"}, "old": {}}, **settings)
    with pytest.raises(FleetError, match="package of InfluxDB") as error:
        selection.select_server(fleet)
    assert error.value.facts["reason"] == "package-product"
