# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A CouchDB node is the same service after an upgrade and after a rollback: settings, logins and listeners.

The tests across 3.4 need Apache's packages of 3.4.3 and 3.5.2 in DBFLEET_LAB_PACKAGES, and one also that of 3.3.1.
"""

from __future__ import annotations

import base64
import hmac
import itertools
import shlex
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from threading import Event, Thread
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from conftest import wait_for_workers
from couchdb_actions import ETC, logs_in, passed, restart, roll_back, sign_up, start, upgrade
from couchdb_fleet import MAINTENANCE, NEW, OK, OLD, Cluster, Start, Watch, is_whole, noticed_nothing, package
from runs import FindingId, phrase
from swaps import SwapStep, kill_run_and_swap, swap
from triggers import kill_at, step
from vendor_versions import FIRST, LAST, MIDDLE, needs

from dbfleet_lab.clients.couch_load import FAILED
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until


def settings(one: Cluster) -> dict[str, dict[str, str]]:
    return one.couch("db1").get("_node", "_local", "_config")


def as_package_script(one: Cluster, script: str) -> None:
    """Run a script at the end of every installation. dpkg also runs the hook in a dry run, during which the server is up."""
    hook = f"pgrep -x beam.smp && exit; {script}"
    one.sh("db1", f"echo {shlex.quote(hook)} > /usr/local/lib/hook")
    one.sh("db1", "echo 'post-invoke=sh /usr/local/lib/hook' > /etc/dpkg/dpkg.cfg.d/hook")


def epmd(one: Cluster) -> str:
    return one.sh("db1", "ss -Hltn 'sport = 4369' | awk '{print $4}' | sort")


def status(one: Cluster, path: str, **headers: str) -> int:
    """Return the status of a request without a password."""
    try:
        with build_opener(ProxyHandler({})).open(Request(f"http://{one.address('db1')}:5984{path}", headers=headers)):
            return 200
    except HTTPError as error:
        return error.code


def test_files_and_listeners_are_those_of_today_whatever_a_package_script_does(fleet: Start) -> None:
    one = start(fleet, OLD)
    drop_in = "/etc/systemd/system/couchdb.service.d"
    unit = "printf '[Service]\\nEnvironmentFile=-/etc/default/couchdb\\n'"
    restart(one, f"mkdir -p {drop_in}; {unit} > {drop_in}/default.conf; systemctl daemon-reload")
    as_package_script(
        one,
        "echo ERL_EPMD_ADDRESS=127.0.0.1 > /etc/default/couchdb; "
        f"echo \"-kernel inet_dist_use_interface '{{127,0,0,1}}'\" >> {ETC}/vm.args",
    )
    before = epmd(one), one.vm_args("db1")
    assert "0.0.0.0:4369" in before[0]
    run = upgrade(one, NEW)
    passed(one, run, NEW)
    assert (epmd(one), one.vm_args("db1")) == before
    assert {"settings", "listeners", "anonymous", "administrators", "jobs"} <= set(
        run.nodes["db1"]["service"]["compared"]
    )
    restart(one, "echo '# since' >> vm.args")
    one.set("db1", "admins", "second", "pw-second")
    one.set("db1", "chttpd", "require_valid_user", "true")
    before = epmd(one), one.vm_args("db1")
    passed(one, roll_back(one), OLD)
    assert (epmd(one), one.vm_args("db1")) == before
    assert logs_in(one, "second") and status(one, "/") == 401


def test_an_editors_lock_is_kept_and_is_refused_where_it_prevents_the_start(fleet: Start) -> None:
    one = start(fleet, OLD)
    one.sh("db1", f"cd {ETC} && mkdir -p local.d && ln -s ann .#vm.args && ln -s ann local.d/.#local.ini")
    [blocker] = upgrade(one, NEW).findings("start-needs")
    assert "local.d/.#local.ini" in blocker["message"]
    one.sh("db1", f"rm {ETC}/local.d/.#local.ini")
    passed(one, upgrade(one, NEW), NEW)
    passed(one, roll_back(one), OLD)
    one.sh("db1", f"test -L {ETC}/.#vm.args")


def test_a_node_with_wider_access_is_stopped_until_that_is_accepted(fleet: Start) -> None:
    one = start(fleet, OLD)
    as_package_script(one, f"sed -i 's/^; *admin_only_all_dbs = true/admin_only_all_dbs = false/' {ETC}/default.ini")
    for _attempt in range(2):
        run = upgrade(one, NEW, fleet_rollback="manual")
        reason = run.nodes["db1"]["reason"]
        assert run.code != 0 and FindingId("access-anonymous") in reason and "GET /_all_dbs" in reason, run.text
        assert one.sh("db1", "pgrep -x beam.smp || true") == ""
    passed(one, upgrade(one, NEW, fleet_accept=["access-anonymous", "service-changed"]), NEW)


def test_a_member_that_differs_after_a_rollback_stays_out_of_its_balancer(fleet: Start) -> None:
    three = start(fleet, OLD, nodes=3)
    with three.load() as load:
        with Watch(three.couch("db1")) as watch:
            run = upgrade(three, NEW, "--limit", "db1")
        assert run.code == 0, run.text[-6000:]
        assert watch.seen == [OK, "nolb", MAINTENANCE, "nolb", OK]
        as_package_script(
            three, f"sed -i 's/^; *max_document_size = .*/max_document_size = 9000000/' {ETC}/default.ini"
        )
        with Watch(three.couch("db1")) as watch:
            back = roll_back(three, "--limit", "db1", fleet_accept=["clients-unchecked"])
        assert back.code != 0 and "max_document_size" in back.nodes["db1"]["reason"], back.text[-6000:]
        assert watch.seen == [OK, "nolb", MAINTENANCE, "nolb", MAINTENANCE]
        passed(three, three.run("--limit", "db1", playbook="recover", fleet_accept=["service-changed"]), OLD)
    noticed_nothing(load, three.couches())


def test_an_interrupted_single_node_resumes_in_both_directions(fleet: Start) -> None:
    """The first run dies with its swap, and the second during the verification."""
    one = start(fleet, OLD)
    one.variables.update(fleet_target_version=NEW, fleet_package=package(NEW), fleet_hosts="cloudant_db")
    for playbook, version, swap_step in (
        ("cloudant_db", NEW, SwapStep("install")),
        ("rollback", OLD, SwapStep("undo_install")),
    ):
        one.sh("db1", "rm -f /var/lib/dbfleet/swap.json")  # the watcher ends at a finished swap
        kill_run_and_swap(one, partial(one.start, playbook=playbook), swap_step, "db1")
        kill_at(one.start(playbook=playbook), step("cloudant_db.verify_cluster"))
        wait_for_workers(one)
        again = one.run(playbook=playbook)
        passed(one, again, version)
        assert "settings" in again.nodes["db1"]["service"]["compared"]
        assert one.sh("db1", f"grep -r ^maintenance_mode {ETC} || true") == ""


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_failed_rollback_returns_the_node_to_service(fleet: Start, nodes: int) -> None:
    one = start(fleet, OLD, nodes)
    passed(one, upgrade(one, NEW), NEW)
    unit = "/etc/systemd/system/couchdb.service.d"
    check = f'ExecStartPre=/bin/sh -c "dpkg-query -W couchdb | grep -q {NEW}"'
    one.sh("db1", f"mkdir -p {unit}; printf '[Service]\\n%s\\n' '{check}' > {unit}/site.conf; systemctl daemon-reload")
    failed = roll_back(one, "--limit", "db1")
    assert failed.statuses() == {"db1": "rollback_failed"}, failed.text[-6000:]
    assert swap(one, "db1")["outcome"] == "swapped" and phrase("serves again") in failed.report["verdict"]
    assert phrase("out of service") not in failed.report["verdict"]
    is_whole(one, NEW)
    one.sh("db1", f"rm {unit}/site.conf; systemctl daemon-reload")
    passed(one, roll_back(one), OLD)


def test_a_setting_that_became_an_administrator_is_named_on_a_node_with_nothing_to_do(fleet: Start) -> None:
    one = start(fleet, NEW)
    restart(one, "mkdir /var/lib/dbfleet; sed -i '/^.admins.$/a timeout = 3600' local.ini")
    run = upgrade(one, NEW)
    assert run.message("administrator-stray").endswith(": timeout") and "administrator-stray" in run.console


@needs(MIDDLE, LAST)
def test_settings_and_logins_survive_two_upgrades_and_two_rollbacks(fleet: Start) -> None:
    one = start(fleet, FIRST)
    one.sh("db1", f"install -d -o couchdb -g couchdb {ETC}/local.d")
    restart(one, "printf '[admins]\\nfirst = pw-first\\n' > local.d/10-admins.ini; chown couchdb local.d/*")
    vm_args = one.vm_args("db1")
    passed(one, upgrade(one, MIDDLE), MIDDLE)
    one.set("db1", "couchdb", "max_document_size", "7000000")
    one.set("db1", "chttpd_auth", "timeout", "3600")
    sign_up(one, "ann")
    passed(one, upgrade(one, LAST), LAST)
    one.set("db1", "admins", "second", "pw-second")
    sign_up(one, "bob")
    for version in (LAST, MIDDLE, FIRST):
        if version != LAST:
            passed(one, roll_back(one, fleet_rollback_version=version), version)
        now = settings(one)
        assert (now["couchdb"]["max_document_size"], now["chttpd_auth"]["timeout"]) == ("7000000", "3600")
        assert sorted(now["admins"]) == ["admin", "first", "second"]
        assert [name for name in ("first", "second", "ann", "bob") if not logs_in(one, name)] == []
        assert one.vm_args("db1") == vm_args
    leftovers = f"grep -r 'dbfleet\\|^maintenance_mode' {ETC} | grep -v 'dbfleet contributors'"  # the lab's own files
    assert one.sh("db1", f"{leftovers} || true") == ""


def token() -> str:
    """Return a JSON web token without an expiry."""
    parts = [b'{"alg":"HS256","typ":"JWT"}', b'{"sub":"ann"}']
    signed = b".".join(base64.urlsafe_b64encode(part).rstrip(b"=") for part in parts)
    return (signed + b"." + base64.urlsafe_b64encode(hmac.digest(b"key", signed, "sha256")).rstrip(b"=")).decode()


@needs(FIRST, LAST)
def test_the_plan_names_what_would_break_in_both_directions(fleet: Start) -> None:
    """The script that fails is in Apache's package of the old version."""
    one = start(fleet, FIRST)
    second_address = f"printf '[prometheus]\\nbind_address = 127.0.0.1\\n' >> {ETC}/local.ini"
    one_address = f"sed -i '/^bind_address = 127/d' {ETC}/local.ini"
    handlers = "{chttpd_auth, jwt_authentication_handler}, {chttpd_auth, default_authentication_handler}"
    one.set("db1", "chttpd", "authentication_handlers", handlers)
    one.set("db1", "jwt_keys", "hmac:_default", base64.b64encode(b"key").decode())
    restart(one, second_address)
    wait_until("the token is accepted", lambda: status(one, "/_session", Authorization=f"Bearer {token()}") == 200)
    refused = upgrade(one, LAST)
    assert "bind_address" in refused.message("package-script-fails")
    assert '[jwt_auth] required_claims: "" -> exp' in refused.message("defaults-differ")
    assert "[chttpd_auth_lockout] mode: off -> enforce" in refused.message("defaults-differ")

    one.sh("db1", one_address)
    one.set("db1", "jwt_auth", "required_claims", "sig")
    passed(one, upgrade(one, LAST), LAST)
    assert status(one, "/_session", Authorization=f"Bearer {token()}") == 200

    one.set("db1", "chttpd_auth", "pbkdf2_prf", "sha256")
    one.set("db1", "admins", "second", "pw-second")
    sign_up(one, "ann")
    one.sh("db1", second_address)
    refused = roll_back(one)
    assert refused.code != 0 and one.versions() == [LAST] and refused.findings("package-script-fails")
    assert '"ann"' in refused.message("logins-lost") and '"second"' in refused.message("logins-lost")
    assert refused.message("settings-unsupported").endswith(": [chttpd_auth] pbkdf2_prf")


@needs(LAST)
def test_users_log_in_on_every_node_of_a_mixed_cluster(fleet: Start) -> None:
    three = start(fleet, FIRST, nodes=3)
    with three.load() as load:
        run = upgrade(three, LAST, "--limit", "db1")
        assert run.code == 0, run.text[-6000:]
        sign_up(three, "ann")
        assert Couch(three.address("db2"), ("ann", "pw-ann")).get("_session")["userCtx"]["name"] == "ann"
        passed(three, roll_back(three, "--limit", "db1"), FIRST)
    assert logs_in(three, "ann")
    noticed_nothing(load, three.couches())


@needs(MIDDLE, LAST)
def test_what_only_the_newer_version_can_do(fleet: Start) -> None:
    one = start(fleet, MIDDLE)
    passed(one, upgrade(one, LAST), LAST)
    couch, config = one.couch("db1"), ("_node", "_local", "_config")
    hashed = {
        "password_scheme": "simple+pbkdf2",
        "pbkdf2_prf": "sha256",
        "derived_key": "00",
        "salt": "s",
        "iterations": 9,
    }
    user = {"name": "old", "roles": [], "type": "user", **hashed}
    couch.put("_users", "org.couchdb.user:old", body=user)
    assert "simple+pbkdf2" in roll_back(one).message("logins-lost")

    couch.put(*config, "uuids", "algorithm", body="uuid_v7")
    failed = roll_back(one, fleet_accept=["logins-lost"])
    assert "unknown_uuid_algorithm" in failed.nodes["db1"]["reason"], failed.text[-6000:]
    assert (failed.statuses(), swap(one, "db1")["outcome"]) == ({"db1": "rollback_failed"}, "swapped")
    is_whole(one, LAST)
    couch.put(*config, "uuids", "algorithm", body="random")
    passed(one, roll_back(one, fleet_accept=["logins-lost"]), MIDDLE)


@needs(LAST)
def test_a_client_in_the_journal_that_the_old_version_refuses_is_named(fleet: Start) -> None:
    one = start(fleet, FIRST)
    one.set("db1", "log", "writer", "journald")
    one.set("db1", "log", "level", "info")
    restart(one, "true")
    run = upgrade(one, LAST)
    passed(one, run, LAST)
    assert "dreyfus" not in run.message("defaults-differ") and run.message("clients-seen").endswith(": none")
    one.couch("db1").get("_node", "_local", "_smoosh", "status")
    back = roll_back(one, fleet_accept=["clients-unsupported"])
    passed(one, back, FIRST)
    assert "/_node/NODE/_smoosh" in back.message("clients-unsupported")


@dataclass
class DatabaseChurn:
    """A client that creates a database with one document every second, and deletes most of them soon afterwards."""

    couch: Couch
    kept: set[str] = field(default_factory=set)
    deleted: set[str] = field(default_factory=set)
    _stop: Event = field(default_factory=Event)

    def __enter__(self) -> DatabaseChurn:
        self._thread = Thread(target=self._work, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(150)

    def _work(self) -> None:
        for turn in itertools.count():
            if self._stop.wait(1):
                return
            with suppress(*FAILED):
                self.couch.put(f"brief-{turn}")
                self.couch.put(f"brief-{turn}", "one")
                self.kept.add(f"brief-{turn}")
            if turn >= 3 and turn % 20:
                self._delete(f"brief-{turn - 3}")

    def _delete(self, name: str) -> None:
        self.kept.discard(name)  # a request that fails may still have an effect
        with suppress(*FAILED):
            self.couch.delete(name)
            self.deleted.add(name)


@needs(LAST)
def test_a_users_replication_and_deleted_databases_need_no_decision_in_either_direction(fleet: Start) -> None:
    one = start(fleet, FIRST)
    couch = one.couch("db1")
    # The replicator then always makes its first attempt just after the start.
    one.set("db1", "replicator", "cluster_start_period", "0")
    sign_up(one, "bob")
    couch.put("app")
    couch.put("app", "_security", body={"members": {"names": ["bob"]}})
    couch.put("app", "_design/a", body={"filters": {"f": "function (doc) { return true; }"}})
    copies = {"filtered": {"filter": "a/f"}, "plain": {}}  # CouchDB reports their failed logins differently
    for name, options in copies.items():
        couch.put(name)
        source, target = "http://bob:pw-bob@127.0.0.1:5984/app", f"http://{':'.join(ADMIN)}@127.0.0.1:5984/{name}"
        couch.put("_replicator", name, body={"source": source, "target": target, "continuous": True, **options})

    def replicates(document: str) -> None:
        Couch(one.address("db1"), ("bob", "pw-bob")).put("app", document)
        wait_until(f"{document} is replicated", lambda: all(couch.get(name, document) for name in copies))

    replicates("before")
    with DatabaseChurn(couch) as client:
        passed(one, upgrade(one, LAST), LAST)
        replicates("upgraded")
        passed(one, roll_back(one), FIRST)
    replicates("rolled-back")
    assert client.kept and client.deleted
    assert [name for name in client.kept if couch.get(name)["doc_count"] != 1] == []
    assert client.deleted.isdisjoint(couch.get("_all_dbs"))
