# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import base64
import json
from unittest.mock import Mock

import jinja2
import pytest
import yaml
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import baseline
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_lb import preflight
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_lb.scope import Balancer
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_lb.steps import (
    change,
    failover,
    flavours,
    inspection,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import ROLES, scripted

NODE = {"service": {"pid": 7}, "processes": [], "version": "1", "resume": None}
PLAN = {"from": "1", "to": "2", "backup_id": "id", "state": "upgrade", "one_way": False}
MARK = {"held": True, "servers": ["pool/db"], "up": ["pool/db"], "keepalived": True, "backup_id": "id"}
PACKAGE = {"path": "/stage/p.deb", "name": "haproxy", "version": "1", "sha256": "0"}
SWAP = {"outcome": "swapped", "error": "", "downtime": 1.0, "steps": [], "notes": []}
HOLDS, OTHER, OK = {"rc": 0, "stdout": "inet 10.0.0.10/32"}, {"rc": 0, "stdout": "inet 10.0.0.1/24"}, {"status": 200}
FAILURE = {"status": "failed", "phase": "verify", "reason": "The after_node hook failed."}
CLOUDANT = {"cloudant_db_flavour": "cloudant", "fleet_plan_node": {**PLAN, "one_way": True}}


@pytest.fixture(autouse=True)
def no_sleep(monkeypatch):
    monkeypatch.setattr("time.sleep", lambda _seconds: None)


def statistics(up=True):
    return {"backends": [{"name": "pool", "servers": [{"name": "db", "up": up}]}]}


def balancer(results=None, probed=(HOLDS, OTHER, {"rc": 0}, {"rc": 0}), **variables):
    """Return the balancer a, whose peer is b. probed holds the results of ip on both, then those of pgrep."""
    known = {
        "groups": {"cloudant_lb": ["a", "b"]},
        "others": {"b": {"fleet_cluster": "a", "cloudant_lb_stats_url": "http://b/"}},
        "cloudant_lb_package": "haproxy",
        "cloudant_lb_virtual_url": "http://10.0.0.10/",
        "cloudant_lb_endpoint": {"stats_url": "http://a/"},
        "cloudant_lb_node": NODE,
        "cloudant_lb_mark": MARK,
        "fleet_plan_node": PLAN,
        "fleet_target_version": "2",
        "__cloudant_lb_probed": {"results": list(probed)},
    }
    lb, modules = scripted(Balancer, {"haproxy_info": statistics(), **(results or {})}, **{**known, **variables})
    inspection.find_peers(lb)
    return lb, modules


def test_a_peer_is_queried_with_its_own_login_unless_that_is_undefined():
    class Undefined(dict):
        def items(self):
            raise AnsibleUndefinedVariable("a play variable")

    peer = {"fleet_cluster": "a", "cloudant_lb_stats_url": "http://u:p@b/", "cloudant_lb_stats_user": "peer"}
    others = {"b": {**peer, "cloudant_lb_stats_password": Undefined()}}
    lb, modules = balancer(others=others, cloudant_lb_stats_user="own", cloudant_lb_stats_password="secret")
    inspection.query_balancers(lb)
    assert [(one["url"], one["username"], one["password"]) for one in modules.arguments("haproxy_info")] == [
        ("http://a/", "own", "secret"),
        ("http://***@b/", "peer", "secret"),
    ]
    assert "secret" not in str(lb.host.facts)


def test_a_balancer_whose_peer_lost_keepalived_stays_in_service():
    lb, modules = balancer(probed=(HOLDS, OTHER, {"rc": 0}, {"rc": 1}), cloudant_lb_mark={})
    with pytest.raises(FleetError, match=r"No other balancer serves any more.*b: keepalived does not run"):
        failover.mark_out_of_service(lb)
    assert set(modules.names) == {"haproxy_info"} and not lb.mark and not lb.is_out


@pytest.mark.parametrize(("mark", "baselines"), [({}, 1), (MARK, 0)])
def test_an_existing_record_keeps_the_baseline(mark, baselines):
    lb, modules = balancer({"node_service": {}, "node_record": {}, "node_journal": {}}, cloudant_lb_mark=mark)
    failover.mark_out_of_service(lb)
    assert (modules.names.count("node_service"), lb.mark, lb.is_out) == (baselines, MARK, True)


@pytest.mark.parametrize(
    ("failure", "resume", "is_out", "old_package", "leaves"),
    [
        pytest.param(FAILURE, None, False, PACKAGE, True, id="automatic, back in service"),
        pytest.param(FAILURE, {"id": "id"}, False, PACKAGE, True, id="automatic, back in service after a resume"),
        pytest.param(FAILURE, None, True, PACKAGE, False, id="automatic, still out of service"),
        pytest.param(FAILURE, None, False, {}, False, id="automatic, nothing to restore"),
        pytest.param({}, None, False, PACKAGE, True, id="requested"),
        pytest.param({}, None, True, PACKAGE, True, id="requested, after an interrupted failover"),
        pytest.param({}, {"id": "id"}, True, {}, False, id="recover"),
    ],
)
def test_a_rollback_takes_a_serving_balancer_out_of_service(failure, resume, is_out, old_package, leaves):
    tasks = yaml.safe_load((ROLES / "cloudant_lb/tasks/rollback.yml").read_bytes())
    condition = jinja2.Environment().compile_expression(tasks[1]["block"][0]["block"][0]["when"])
    facts = {"fleet_failure": failure, "fleet_old_package": old_package, "cloudant_lb_is_out": is_out}
    assert condition(cloudant_lb_node={"resume": resume}, **facts) is leaves


@pytest.mark.parametrize(
    ("variables", "fails_over"),
    [
        pytest.param({}, True, id="peer serves"),
        pytest.param({"probed": (HOLDS, OTHER, {"rc": 0}, {"rc": 1})}, False, id="peer lost keepalived"),
        pytest.param({"probed": (HOLDS, {"rc": 1}), "others": {}, "cloudant_lb_alone": True}, False, id="no peer"),
    ],
)
def test_an_automatic_rollback_records_the_state_from_before_the_upgrade(variables, fails_over):
    results = {"haproxy_info": lambda call: statistics(up=call["url"] != "http://a/"), "node_record": {}}
    lb, modules = balancer({**results, "node_journal": {}}, fleet_failure=FAILURE, **variables)
    failover.mark_out_of_service(lb)
    assert modules.arguments("node_record")[0]["open"]["cloudant_lb"] == lb.mark == {**MARK, "keepalived": fails_over}
    assert lb.is_out == fails_over


def test_an_automatic_rollback_continues_after_a_failed_failover():
    failed = FleetError("No response", "a peer", "run again").fields()
    lb, _modules = balancer(fleet_failure=FAILURE, fleet_swap=SWAP, ansible_failed_result=failed)
    change.continue_if_automatic(lb)
    assert lb.fleet.swap["notes"] == ["The rollback continued after an error: No response."]


def test_a_requested_rollback_stops_after_a_failed_failover():
    lb, _modules = balancer(direction="rollback", ansible_failed_result=FleetError("No", remedy="run again").fields())
    with pytest.raises(FleetError, match=r"^No\. What to do: run again\.$"):
        change.continue_if_automatic(lb)


@pytest.mark.parametrize("addresses", [(HOLDS, OTHER), (HOLDS, HOLDS), (OTHER, OTHER)])
def test_failover_requires_that_only_a_peer_holds_the_address(addresses):
    with pytest.raises(FleetError, match="Expected: exactly one other balancer"):
        failover.require_failover(balancer(probed=addresses * 2)[0])


def test_the_record_stays_while_two_balancers_hold_the_address():
    lb, modules = balancer(probed=[HOLDS] * 4)
    with pytest.raises(FleetError, match="held by a and b"):
        failover.mark_in_service(lb)
    assert "node_record" not in modules.names


def test_a_failed_start_quotes_the_alerts():
    alerts = {"stdout": "[ALERT]    (1) : cannot bind\r\n" * 2}
    with pytest.raises(FleetError, match=r"^HAProxy did not start: cannot bind\.$"):
        failover.start_haproxy(balancer({"service": {"failed": True, "msg": "exit 1"}, "shell": alerts})[0])


def test_unpacked_files_are_removed_when_the_old_version_rejects_the_configuration():
    results = {"node_package": PACKAGE, "haproxy_config_info": {"valid": False, "error": "keyword"}, "file": {}}
    lb, modules = balancer(results)
    with pytest.raises(FleetError, match=r"HAProxy 1 does not accept .*: keyword"):
        change.stage_rollback(lb)
    assert modules.arguments("file")[0]["path"] == "/var/lib/dbfleet/stage/unpacked"


def test_a_rollback_is_never_reversed_and_keeps_the_notes():
    results = {"node_package": PACKAGE, "node_swap": {**SWAP, "outcome": "unchanged", "notes": ["note"]}}
    lb, modules = balancer({**results, "node_service": {}}, direction="rollback", fleet_swap=SWAP)
    change.roll_back(lb)
    assert "roll_forward" not in modules.arguments("node_swap")[0] and lb.fleet.swap == {**SWAP, "notes": ["note"]}


@pytest.mark.parametrize(
    ("variables", "stays_out"),
    [
        ({}, True),
        ({"cloudant_lb_is_out": False}, False),
        ({"fleet_swap": SWAP}, False),
        ({"fleet_swap": SWAP, "fleet_rollback": "manual"}, True),
        ({"fleet_safe_state": "The engine appends this."}, False),
    ],
)
def test_a_failed_upgrade_reports_whether_the_balancer_stays_out(variables, stays_out):
    lb, _modules = balancer(**{"cloudant_lb_is_out": True, "ansible_failed_result": {"msg": "No"}, **variables})
    change.record_error(lb)
    change.record_error(lb)
    with pytest.raises(FleetError, match=r"^No\. No\.") as error:
        change.fail_upgrade(lb)
    assert ("stays out of service" in str(error.value)) == stays_out


def test_a_failed_rollback_records_that_the_balancer_is_out():
    lb, _modules = balancer(cloudant_lb_is_out=True, ansible_failed_result={"msg": "No"})
    with pytest.raises(FleetError, match=r"^No\. The balancer stays out of service"):
        change.fail_rollback(lb)
    assert lb.fleet.out_of_service


@pytest.mark.parametrize("stopped", [True, False])
def test_a_failed_installer_leaves_the_balancer_out_only_if_it_stopped_it(stopped):
    lb, _modules = balancer({"cloudant_install": {"failed": True, "msg": "No.", "stopped": stopped}}, **CLOUDANT)
    with pytest.raises(FleetError, match=r"^No\.$"):
        change.install(lb)
    assert bool(lb.fleet.safe_state) == stopped and not lb.fleet.swap


def test_recovery_of_cloudant_local_finishes_only_a_begun_installation():
    results = {"cloudant_install": {"version": "2", "downtime": 1.0, "notes": []}}
    node = {**NODE, "resume": {"id": "id"}, "mark": {"change": {"installer": "/x.bin"}}}
    for one_way, installers in ((True, ["/x.bin"]), (False, [])):
        variables = {**CLOUDANT, "fleet_plan_node": {**PLAN, "one_way": one_way}}
        lb, modules = balancer(results, cloudant_lb_node=node, **variables)
        change.roll_back(lb)
        assert [one["installer"] for one in modules.arguments("cloudant_install")] == installers


def test_cloudant_local_refuses_an_automatic_rollback():
    with pytest.raises(FleetError, match="has no rollback"):
        change.roll_back(balancer(**CLOUDANT)[0])


def test_a_rollback_requires_the_statistics_url():
    lb, _modules = balancer(direction="rollback", fleet_recovery={"unfinished": None, "last": {"id": "haproxy-1-2"}})
    inspection.preflight(lb)
    assert [(one["id"], one["severity"]) for one in lb.fleet.findings] == [("settings", "error")]


def test_a_failover_that_times_out_names_the_remedy():
    lb, modules = balancer({"http_info": {"status": -1, "msg": "refused."}}, cloudant_lb_failover_timeout=4)
    with pytest.raises(FleetError, match=r"does not respond: refused\. Expected: another balancer"):
        failover.wait_for_failover(lb)
    assert len(modules.calls) == 5


def test_a_backend_that_stays_down_is_named_and_recorded():
    lb, _modules = balancer({"http_info": OK, "haproxy_info": statistics(up=False)})
    with pytest.raises(FleetError, match="pool/db is not up"):
        change.verify(lb)
    assert lb.fleet.fingerprint["differences"] == ["pool/db is not up"]


def test_an_address_that_does_not_fail_back_is_only_noted():
    lb, _modules = balancer({"command": OTHER, "node_record": {}}, probed=(OTHER, HOLDS) * 2, fleet_swap=SWAP)
    for step in (failover.wait_for_failback, failover.mark_in_service, change.note_moved_address):
        step(lb)
    assert lb.fleet.swap["notes"][0].startswith("The virtual address is now at b:")


@pytest.mark.parametrize(
    ("state", "mark", "starts"), [("nothing", MARK, ["started"]), ("nothing", {}, []), ("upgrade", MARK, [])]
)
def test_verification_starts_haproxy_only_if_an_interrupted_run_left_it_out(state, mark, starts):
    node = {"service": NODE["service"]}
    results = {"service": {}, "node_info": {"node": node}, "shell": {"stdout": "HAProxy version 2.8.5"}}
    lb, modules = balancer(results, cloudant_lb_mark=mark, fleet_plan_node={**PLAN, "to": "2.8.5", "state": state})
    change.verify_version(lb)
    assert [one["state"] for one in modules.arguments("service")] == starts


@pytest.mark.parametrize(
    ("flavour", "pid", "error"),
    [
        ("couchdb", 7, "HAProxy 2.8.5 runs"),
        ("couchdb", 0, "HAProxy of an unknown version runs"),
        ("cloudant", 7, "Cloudant Local 1.1.0 is installed"),
    ],
)
def test_a_rollback_fails_unless_the_old_version_is_back(flavour, pid, error):
    results = {"node_info": {"node": {"service": {"pid": pid}}}, "shell": {"stdout": "HAProxy version 2.8.5"}}
    results["slurp"] = {"content": base64.b64encode(b"1.1.0\n")}
    lb, _modules = balancer(results, cloudant_db_flavour=flavour, fleet_serving="1.0.0")
    with pytest.raises(FleetError, match=f"{error}. Expected: 1.0.0"):
        change.verify_restored_version(lb)


@pytest.mark.parametrize(
    ("resume", "mark", "attempt"), [(None, {}, "r1"), (None, MARK, None), ({"id": "id"}, {}, None)]
)
def test_a_resumed_backup_preserves_the_first_copies(resume, mark, attempt):
    unit = {"pid": 7, "environment_files": [], "unit_files": [], "scripts": []}
    lb, modules = balancer({"node_copies": {"bytes": 1, "files": []}}, cloudant_lb_mark=mark)
    lb.node = {**NODE, "service": unit, "resume": resume}
    change.back_up(lb)
    assert modules.arguments("node_copies")[0].get("attempt") == attempt


@pytest.mark.parametrize(("resume", "validations"), [(None, 1), ({"id": "id"}, 0)])
def test_staging_validates_the_configuration_unless_the_swap_was_interrupted(resume, validations):
    results = {"node_package": {**PACKAGE, "source": "cache"}, "haproxy_config_info": {"valid": True}, "file": {}}
    lb, modules = balancer(results, cloudant_lb_node={**NODE, "resume": resume})
    change.stage(lb)
    assert modules.names.count("haproxy_config_info") == validations


@pytest.mark.parametrize(("resume", "version", "checks"), [(None, "1", 1), ({"id": "id"}, "1", 0), (None, "2", 0)])
def test_preflight_skips_the_packages_of_a_resumed_or_upgraded_balancer(monkeypatch, resume, version, checks):
    monkeypatch.setattr(inspection, "upgrade_findings", Mock(return_value=[{"id": "last-balancer"}]))
    monkeypatch.setattr(flavours.HAProxy, "check_package", check_package := Mock())
    lb, _modules = balancer({"http_info": OK}, cloudant_lb_stats_url="http://a/")
    lb.node = {**NODE, "resume": resume, "version": version}
    inspection.preflight(lb)
    assert (check_package.call_count, lb.alone, [one["name"] for one in lb.states]) == (checks, True, ["a", "b"])


@pytest.mark.parametrize(("direction", "unfinished"), [("rollback", {"id": "id"}), ("recover", None)])
def test_preflight_does_not_block_the_return_of_a_balancer_that_may_be_down(direction, unfinished):
    lb, _modules = balancer(direction=direction, fleet_recovery={"unfinished": unfinished})
    inspection.preflight(lb)
    assert lb.fleet.findings == []


def test_an_unchanged_balancer_is_compared_with_its_state_in_preflight():
    results = {"http_info": OK, "haproxy_info": statistics(up=False)}
    lb, _modules = balancer(results, fleet_plan_node={**PLAN, "state": "nothing"})
    inspection.query_balancers(lb)
    change.verify(lb)
    assert lb.fleet.phase_detail == "2 serves, 0 servers up through this balancer"


@pytest.mark.parametrize(
    ("url", "swap", "notes"),
    [
        ("http://10.0.0.10/", SWAP, ["The virtual address was not measured: ended"]),
        ("http://10.0.0.10/", {}, None),
        ("", SWAP, []),
    ],
)
def test_a_failed_measurement_is_only_noted_in_an_existing_swap(url, swap, notes):
    results = {"http_watch": {"failed": True, "msg": "ended"}}
    run = {"fleet_settings": {"cache_dir": "/cache"}}
    lb, _modules = balancer(results, run=run, cloudant_lb_virtual_url=url, fleet_swap=swap)
    failover.stop_watch(lb)
    assert lb.fleet.swap.get("notes") == notes


def test_a_balancer_without_a_virtual_address_returns_to_service_at_once():
    lb, modules = balancer({"node_record": {}}, cloudant_lb_virtual_url="", cloudant_lb_is_out=True)
    failover.wait_for_failback(lb)
    failover.mark_in_service(lb)
    assert ([one["open"] for one in modules.arguments("node_record")], lb.is_out) == ([{"cloudant_lb": {}}], False)


def test_the_comparison_is_due_again_before_a_rollback_swaps(tmp_path):
    file = tmp_path / "backup/id/service.json"
    file.parent.mkdir(parents=True)
    file.write_text(json.dumps({"observation": {"time": 1}, "verified": True}))
    results = {"node_package": PACKAGE, "node_swap": {"failed": True, "msg": "killed"}}
    results["node_service"] = lambda call: baseline.STATES[call["state"]](None, call, False)
    with pytest.raises(FleetError, match="killed"):
        change.roll_back(balancer(results, fleet_failure=FAILURE, fleet_state_dir=str(tmp_path))[0])
    assert json.loads(file.read_text()) == {"observation": {"time": 1}, "verified": False}


def test_requests_that_time_out_do_not_multiply_the_wait(monkeypatch):
    lb, modules = balancer({"http_info": {"status": -1, "msg": "timed out"}}, cloudant_lb_ready_timeout=60)
    monkeypatch.setattr("time.monotonic", lambda: 50 * len(modules.calls))
    with pytest.raises(FleetError, match="timed out"):
        change.verify(lb)
    assert len(modules.calls) == 4


def test_an_unchanged_balancer_is_compared_while_a_peer_serves():
    results = {"http_info": OK, "node_service": {"objection": "The service changes."}}
    lb, modules = balancer(results, fleet_plan_node={**PLAN, "backup_id": "", "state": "nothing"})
    with pytest.raises(FleetError, match="The service changes"):
        failover.compare_service(lb)
    [comparison] = modules.arguments("node_service")
    assert (comparison["backup_dir"], comparison["restarted"]) == ("/var/lib/dbfleet/backup/id", True)


@pytest.mark.parametrize(("swap", "comparisons", "gaps"), [({}, 0, ["not-checked"]), (SWAP, 1, [])])
def test_only_an_unchanged_balancer_ends_an_outage_without_a_comparison(swap, comparisons, gaps):
    lb, modules = balancer({"http_info": {"status": -1}, "node_service": {}}, fleet_swap=swap)
    failover.compare_service(lb)
    assert (modules.names.count("node_service"), [gap["id"] for gap in lb.fleet.findings]) == (comparisons, gaps)


def test_a_balancer_whose_servers_cannot_be_recorded_stays_in_service():
    def statistics_of_peer_only(call):
        return statistics() if call["url"] == "http://b/" else {"failed": True, "msg": "refused"}

    lb, _modules = balancer({"haproxy_info": statistics_of_peer_only}, cloudant_lb_mark={})
    with pytest.raises(FleetError, match="cannot be recorded: refused"):
        failover.mark_out_of_service(lb)


@pytest.mark.parametrize("is_up", [True, False])
def test_a_balancer_without_statistics_is_rolled_back_and_returns_if_a_server_is_up(is_up):
    def statistics_of_peer_only(call):
        return statistics() if call["url"] == "http://b/" else {"failed": True, "msg": "refused"}

    results = {"haproxy_info": statistics_of_peer_only, "node_service": {}, "node_record": {}, "node_journal": {}}
    lb, _modules = balancer(results, direction="rollback", cloudant_lb_mark={})
    failover.mark_out_of_service(lb)
    restored, _modules = balancer({"haproxy_info": statistics(is_up), "http_info": OK}, cloudant_lb_ready_timeout=1)
    if is_up:
        failover.verify_backends(restored, lb.mark)
        assert [gap["id"] for gap in restored.fleet.findings] == ["not-checked"]
    else:
        with pytest.raises(FleetError, match="no server is up"):
            failover.verify_backends(restored, lb.mark)


@pytest.mark.parametrize("listing", evidence.spoiled(OTHER), ids=str)
def test_missing_addresses_do_not_show_that_a_balancer_lacks_the_virtual_one(listing):
    with pytest.raises(FleetError, match="did not report its addresses"):
        failover.require_failover(balancer(probed=(listing.sources, HOLDS) * 2)[0])
    lb, _modules = balancer({"node_record": {}}, probed=(HOLDS, listing.sources) * 2)
    failover.mark_in_service(lb)
    assert [gap["id"] for gap in lb.fleet.findings] == ["not-checked"]


@pytest.mark.parametrize("page", evidence.spoiled(statistics())[:2], ids=str)
def test_statistics_without_servers_are_no_pass(page):
    lb, _modules = balancer({"haproxy_info": page.sources, "http_info": OK})
    with pytest.raises(FleetError):
        failover.verify_backends(lb, MARK)
    inspection.query_balancers(lb)
    settings = {"cloudant_lb_virtual_url": ""}
    (finding,) = preflight._endpoint_findings(lb.states, {"own": OK}, settings)
    assert finding["id"] in ("statistics", "servers-unchecked")


@pytest.mark.parametrize(("variables", "url"), [({}, "http://a/_up"), (CLOUDANT, None)])
def test_detection_leaves_the_readiness_probe_for_the_engine(variables, url):
    lb, _modules = balancer(
        {"node_info": {"failed": True, "msg": "enough"}}, cloudant_lb_url="http://a/_up", **variables
    )
    with pytest.raises(FleetError, match="enough"):
        inspection.detect(lb)
    assert lb.ready_probe.get("url") == url


@pytest.mark.parametrize(
    ("variables", "packages"),
    [({}, ["package"]), ({"direction": "rollback"}, ["rollback_package"]), ({"fleet_failure": FAILURE}, [])],
)
def test_a_planned_swap_is_prepared_before_the_failover(monkeypatch, variables, packages):
    monkeypatch.setattr(change, "start_watch", lambda _lb: None)
    results = {"node_swap": {}, "node_package": PACKAGE}
    lb, modules = balancer(results, cloudant_lb_mark={}, fleet_new_package=PACKAGE, **variables)
    change.prepare_change(lb)
    assert [key for call in modules.arguments("node_swap") for key in call if key.endswith("package")] == packages


@pytest.mark.parametrize(("last", "expected"), [(None, []), ({"id": "haproxy-1-2"}, ["last-balancer"])])
def test_a_lone_balancer_needs_a_decision_only_if_it_has_a_rollback(last, expected):
    lb, _modules = balancer(direction="rollback", fleet_recovery={"unfinished": None, "last": last})
    lb.states = [{"name": "a"}]
    assert [finding["id"] for finding in flavours.flavour(lb).rollback_findings()] == expected
