# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults during rolling upgrades of CouchDB under load."""

from __future__ import annotations

from contextlib import suppress
from threading import Event, Thread

import couchdb_fleet
import pytest
import yaml
from conftest import refused, wait_for_workers
from couchdb_fleet import (
    INSTALL,
    MAINTENANCE,
    NEW,
    NODES,
    OK,
    OLD,
    Cluster,
    Start,
    Watch,
    documents,
    done,
    is_whole,
    noticed_nothing,
    package,
)
from swaps import SwapStep, kill_run_and_swap, kill_run_in_swap
from triggers import kill_at, step

from dbfleet_lab.clients.couch_load import FAILED
from dbfleet_lab.clients.couchdb_api import PORT
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

cluster = couchdb_fleet.cluster


@pytest.fixture
def three(cluster: Start) -> Cluster:
    """Three nodes behind a balancer."""
    return cluster()


def test_node_is_rolled_back_when_the_new_version_fails(three: Cluster) -> None:
    """One package does not start, and the other starts the old version."""
    before = {node: three.installed(node) for node in NODES[1:]}
    with three.load() as load:
        for folder in ("bad", "same"):
            run = three.run(fleet_package=package(NEW, folder))
            assert run.code != 0, folder
            assert run.statuses() == {"db1": "rolled_back", "db2": "held", "db3": "held"}, run.text
            is_whole(three, OLD)
            assert {node: three.installed(node) for node in NODES[1:]} == before, folder
        done(three, three.run())
    noticed_nothing(load, three.couches())


@pytest.fixture
def one(cluster: Start) -> Cluster:
    """A single node, as in most installations."""
    return cluster("--nodes", "1", "--balancers", "0")


@pytest.mark.sample
def test_a_single_node_is_upgraded_and_reports_downtime(one: Cluster) -> None:
    before = documents(one.couch("db1"))
    with Watch(one.couch("db1")) as watch:
        run = one.run()
    done(one, run)
    assert watch.seen == [OK]
    assert run.findings("node-alone")
    assert documents(one.couch("db1")) == before
    assert run.nodes["db1"]["fingerprint"]["before"]["sole_copies"] > 0


@pytest.mark.sample
def test_single_node_is_rolled_back_when_the_new_version_fails(one: Cluster) -> None:
    before = documents(one.couch("db1"))
    run = one.run(fleet_package=package(NEW, "bad"))
    assert run.code != 0 and run.statuses() == {"db1": "rolled_back"}
    is_whole(one, OLD)
    assert documents(one.couch("db1")) == before
    assert run.nodes["db1"]["downtime"] > 0 and not run.nodes["db1"]["outcome"]["downtime_at_least"]


def test_a_single_node_that_a_killed_run_left_is_recovered(one: Cluster) -> None:
    kill_run_in_swap(one, one.start(), INSTALL)
    wait_for_workers(one)
    wait_until("the swap admits clients", lambda: (one.versions(), one.up()) == ([NEW], [OK]))
    run = one.run(playbook="recover")
    assert run.code == 0, run.text
    is_whole(one, OLD)


def test_read_only_configuration_is_preserved(one: Cluster) -> None:
    """The file belongs to root, already has the flag, and requires credentials for every request."""
    ini = "/opt/couchdb/etc/local.ini"
    one.sh(
        "db1",
        f"printf '[couchdb]\\nmaintenance_mode = false\\n[chttpd]\\nrequire_valid_user = true\\n' >> {ini}; systemctl restart couchdb",
    )
    wait_until("CouchDB responds", lambda: one.up() == [OK])
    one.sh("db1", f"chown root:couchdb {ini}; chmod 640 {ini}")
    text, owner = f"cat {ini}", f"stat -c '%U %G %a' {ini}"
    before = one.sh("db1", text), one.sh("db1", owner)
    done(one, one.run())
    assert (one.sh("db1", text), one.sh("db1", owner)) == before
    back = one.run(playbook="rollback", fleet_hosts="db1")
    assert back.code == 0, back.text
    is_whole(one, OLD)
    assert (one.sh("db1", text), one.sh("db1", owner)) == before


def rebalance(one: Cluster, change: str) -> None:
    """Edit the original haproxy.cfg, and wait for the health checks to run."""
    cfg = "/etc/haproxy/haproxy.cfg"
    one.sh("lb1", f"cp -n {cfg} {cfg}.first; sed '{change}' {cfg}.first > {cfg}; systemctl restart haproxy; sleep 5")


def test_a_balancer_that_checks_only_the_port_or_another_page_takes_no_node_out_of_service(three: Cluster) -> None:
    rebalance(three, "/httpchk/d; /http-check/d")
    refused(three, "balancer-check")

    rebalance(three, "s,GET /_up,GET /,")
    with Watch(three.couch("db1")) as watch:
        run = three.run(cloudant_db_maintenance_wait=5)
    assert run.code != 0 and "option httpchk GET /_up" in run.nodes["db1"]["reason"]
    assert watch.seen == [OK, "nolb", OK]
    is_whole(three, OLD)


def test_a_node_that_an_operator_took_out_keeps_all_others_in_service(three: Cluster) -> None:
    three.set("db1", "couchdb", "maintenance_mode", "true")
    assert "couchdb@db1" in refused(three, "in-maintenance").message("in-maintenance")
    assert three.up() == [MAINTENANCE, OK, OK]
    three.set("db1", "couchdb", "maintenance_mode", "false")

    three.sh("db2", "systemctl stop couchdb")
    assert "couchdb@db2" in refused(three, "service-not-running", "member-down").message("member-down")
    assert three.couch("db1").up()["status"] == three.couch("db3").up()["status"] == OK


def test_a_controller_that_is_killed_in_one_phase_after_the_other(three: Cluster) -> None:
    with three.load() as load:
        kill_at(three.start(), step("cloudant_db.enable_maintenance"))
        kill_at(three.start(), INSTALL)
        kill_run_in_swap(three, three.start(), INSTALL)
        kill_at(three.start(), step("cloudant_db.catch_up"))
        kill_at(three.start(), step("cloudant_db.clear_records"))
        again = three.run()
    done(three, again)
    noticed_nothing(load, three.couches())
    assert [three.sh(node, "grep -c ' upgrade couchdb:amd64 ' /var/log/dpkg.log") for node in NODES] == ["1"] * 3


def test_recover_during_and_after_the_swap(three: Cluster) -> None:
    with three.load() as load:
        kill_run_and_swap(three, three.start, SwapStep("install"), "db1")
        back = three.run(playbook="recover")
        assert (back.code, back.statuses()["db1"]) == (0, "done"), back.text
        is_whole(three, OLD)

        kill_at(three.start(), step("cloudant_db.catch_up"))
        wait_for_workers(three)
        assert three.up() == [MAINTENANCE, OK, OK]
        back = three.run(playbook="recover")
        assert back.code == 0, back.text
        assert (three.up(), three.left_behind()) == ([OK] * 3, "")
    noticed_nothing(load, three.couches())


def test_a_member_without_ssh_is_returned_to_service(three: Cluster) -> None:
    kill_at(three.start(), step("cloudant_db.catch_up"))
    wait_for_workers(three)
    assert three.up() == [MAINTENANCE, OK, OK]
    closed_port = "{{ 9 if inventory_hostname == 'db1' else 22 }}"
    for accept, status in (([], MAINTENANCE), (["verification-partial"], OK)):
        run = three.run("--limit", "db1", playbook="recover", ansible_port=closed_port, fleet_accept=accept)
        assert three.up() == [status, OK, OK], run.text


def test_check_upgrade_and_rollback_with_packages_that_edit_the_configuration(three: Cluster) -> None:
    """The packages remove db1's maintenance flag, reset db2's cookie and rename db3. Each would still respond as healthy."""
    effects = {node: three.effects(node) for node in NODES}
    check = three.run("--check")
    assert (check.code, check.planned()) == (0, {"db1": (NEW, 1), "db2": (NEW, 2), "db3": (NEW, 3)}), check.text
    assert {node: three.effects(node) for node in NODES} == effects

    vm_args = {node: three.vm_args(node) for node in NODES}
    with three.load() as load:
        with Watch(three.couch("db1")) as watch:
            run = three.run(
                faults={"db1": "noconf", "db2": "cookie", "db3": "name"},
                fleet_package=package(NEW, "{{ faults[inventory_hostname] | default('.') }}"),
            )
        done(three, run)
        assert watch.seen == [OK, "nolb", MAINTENANCE, "nolb", OK]
        assert {node: three.vm_args(node) for node in NODES} == vm_args

        back = three.run(playbook="rollback", fleet_hosts="cloudant_db")
        assert (back.code, back.plan["waves"]) == (0, [["db1"], ["db2"], ["db3"]]), back.text
        assert set(back.statuses().values()) == {"done"}
        is_whole(three, OLD)
    noticed_nothing(load, three.couches())

    three.set("db1", "chttpd", "max_dbs_open", "321")
    again = three.run(fleet_hosts="db1")
    assert (again.code, three.versions()) == (0, [NEW, OLD, OLD]), again.text
    assert three.couch("db1").get("_node", "_local", "_config", "chttpd", "max_dbs_open") == "321"


def test_a_cluster_that_fails_does_not_stop_another(cluster: Start) -> None:
    six = cluster("--nodes", "6", "--cluster", "a,a,a,b,b,b", "--balancers", "1")
    inventory = yaml.safe_load(six.inventory.read_text(encoding="utf-8"))
    for host in inventory["cloudant_db"]["hosts"].values():
        host["own_package"] = package(NEW, "bad" if host["fleet_cluster"] == "a" else ".")["file"]
    six.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
    with six.load(PORT) as a, six.load(PORT + 1) as b:
        run = six.run(fleet_canary=0, fleet_package={"file": "{{ own_package | default('') }}"})
    assert run.code != 0
    assert run.statuses() == {
        "db1": "rolled_back", "db2": "held", "db3": "held", "db4": "done", "db5": "done", "db6": "done",
    }  # fmt: skip
    assert six.versions() == [OLD] * 3 + [NEW] * 3
    assert six.up() == [OK] * 6
    noticed_nothing(a, six.couches(NODES))
    noticed_nothing(b, six.couches(["db4", "db5", "db6"]))


def test_failed_comparison_stays_failed_until_it_is_accepted(one: Cluster) -> None:
    """The view needs a query server that the running process has, and the next one lacks."""
    couch, ini = one.couch("db1"), "/opt/couchdb/etc/local.ini"
    one.sh(
        "db1",
        f"printf '[native_query_servers]\\nenable_erlang_query_server = true\\n' >> {ini}; systemctl restart couchdb",
    )
    wait_until("CouchDB responds", lambda: couch.up()["status"] == OK)
    one.sh("db1", f"sed -i /enable_erlang_query_server/d {ini}")
    couch.put("shop")
    couch.put(
        "shop", "_design", "app", body={"language": "erlang", "views": {"all": {"map": "fun(_) -> Emit(1, 1) end."}}}
    )
    run = one.run(fleet_accept=["service-changed"])
    assert run.code != 0 and "shop/_design/app/_view/all" in run.nodes["db1"]["outcome"]["reason"]
    assert one.versions() == [OLD] and one.up() == [OK]
    assert run.statuses() == {"db1": "rollback_unverified"}
    accepted = one.run(playbook="recover", fleet_accept=["service-changed", "views-changed"])
    assert accepted.code == 0, accepted.text
    assert accepted.nodes["db1"]["fingerprint"]["differences_accepted"]
    assert (one.up(), one.left_behind()) == ([OK], "")


def test_limit_with_busy_applications_shows_no_secret(three: Cluster) -> None:
    stop = Event()
    couch, before = three.couch("db2"), three.version("db2")
    couch.put("shop")
    couch.put("shop", "order")
    couch.put("shop", "_design", "app", body={"views": {"all": {"map": "function (d) { emit(d._id, 1); }"}}})
    three.set("db3", "couchdb", "maintenance_mode", "true")
    blocked = three.run("--limit", "db1")
    assert blocked.code != 0 and blocked.findings("in-maintenance")
    three.set("db3", "couchdb", "maintenance_mode", "false")

    def application() -> None:
        for number in range(600):
            with suppress(*FAILED):
                couch.put("shop", "_security", body={"members": {"names": [str(number)]}})
                couch.put(f"tenant{number}")
                couch._call("DELETE", [f"tenant{number - 1}"], tolerate=[404])
            if stop.wait(2):
                break

    thread = Thread(target=application)
    thread.start()
    try:
        run = three.run("--limit", "db1", "-vvv", "--diff", cloudant_db_host="{{ ansible_host }}")
    finally:
        stop.set()
        thread.join()
    assert run.statuses() == {"db1": "done"}, run.report["verdict"]
    assert (three.versions(), three.up()) == ([NEW, before, before], [OK] * 3)
    verified = run.nodes["db1"]["fingerprint"]["after"]
    assert verified["pairs"] > 0 and verified["views"] > 0
    assert int(three.couch("db1").get("shop", "_security")["members"]["names"][0]) > 0
    cookie = three.sh("db1", "sed -n 's/^-setcookie //p' /opt/couchdb/etc/vm.args")
    assert not run.exposed(ADMIN[1], "lab-stats-pw", "-pbkdf2-", cookie)
