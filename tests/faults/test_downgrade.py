# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The package manager has upgraded a server, and the playbook rollback takes it back with its data."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from conftest import PODMAN, Fleet, packages, refused, succeed, wait_for_workers
from couchdb_fleet import Cluster, is_whole, noticed_nothing, package
from influxdb2_fleet import NODE, V1, accepts, create_token, needs_real_servers, start, target, verified
from manual import blocks
from outcomes import changes_nothing
from runs import Run
from swaps import kill_run_in_swap
from triggers import after, kill_at, step
from vendor_versions import needs

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.containers.node import container_name
from dbfleet_lab.datasets import couch_fixture, influxdb2_fixture
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import LabError, wait_until

LATEST_V1 = "1.12.4"
OLD_COUCHDB, NEW_COUCHDB = "3.3.1", "3.5.2"
DPKG = "DEBIAN_FRONTEND=noninteractive dpkg --force-confold -i"
LOGIN = ("later", "later-password")
POINTS = [f'room,floor={floor} temperature=2{floor}.5,open=true,note="new" {floor + 1}000000000' for floor in range(5)]


def install(one: Fleet, node: str, file: str | Path, service: str, command: str = DPKG, then: str = "true") -> None:
    """Upgrade a server as a system update does. The package file does not stay on the node."""
    copy = f"/root/update{Path(file).suffix}"
    succeed(PODMAN.argv("cp", str(Path(file).resolve()), f"{container_name(one.name, node)}:{copy}"))
    one.sh(node, f"{command} {copy} && rm {copy} && {then} && systemctl daemon-reload && systemctl restart {service}")


def before_each_start(one: Fleet, node: str, service: str, script: str) -> None:
    """Let root run a script before the service starts. A trial does not run it."""
    drop_in = f"/etc/systemd/system/{service}.service.d"
    one.sh(
        node,
        f"cat > /root/before-start <<'END'\n{script}\nEND\nmkdir -p {drop_in}\n"
        f"[ -e {drop_in}/fault.conf ] || printf '[Service]\\nExecStartPre=+/bin/sh /root/before-start\\n' > {drop_in}/fault.conf\n"
        "systemctl daemon-reload",
    )


def to(version: str, file: dict[str, str]) -> dict[str, Any]:
    return {"playbook": "rollback", "fleet_rollback_version": version, "fleet_rollback_package": file}


def has_returned(run: Run) -> None:
    assert (run.code, list(run.statuses().values())) == (2, ["rollback_failed"]), run.text


def later_points(influx: Influx) -> list[dict[str, Any]]:
    return influx.query("SELECT * FROM room", db="later")


@pytest.mark.skipif(
    not {V1, LATEST_V1} <= {*vendor_packages.versions("influxdb")},
    reason=f"needs the real packages of {V1} and {LATEST_V1} in DBFLEET_LAB_PACKAGES",
)
def test_influxdb_1(fleet):
    """influx1 is upgraded by dpkg, and influx2 by the collection."""
    one = start(fleet, V1, "--nodes", "2", "--index", "tsi1")
    one.variables["fleet_accept"] = []
    upgrade = target(LATEST_V1, f"influxdb_{LATEST_V1}_amd64.deb")
    downgrade = to(V1, target(V1, f"influxdb_{V1}_amd64.deb")["fleet_package"])
    only_first = ("--limit", NODE)
    before_each_start(one, NODE, "influxdb", "true")
    verified(one.run("--limit", "influx2", **upgrade))
    install(one, NODE, upgrade["fleet_package"]["file"], "influxdb")
    assert one.client().wait(60).lstrip("v") == LATEST_V1
    one.client().query("CREATE DATABASE later")
    one.client().query(f"CREATE USER {LOGIN[0]} WITH PASSWORD '{LOGIN[1]}'")
    one.client().query(f"GRANT READ ON later TO {LOGIN[0]}")
    one.client().write("later", "", POINTS)
    points = later_points(one.client())

    def serves(version: str) -> None:
        one.require(version)
        assert later_points(Influx(one.address(NODE), LOGIN)) == points

    before = one.effects(NODE)
    assert set(one.run("--check", **downgrade).planned()) == {"influx1", "influx2"}
    old_package = downgrade["fleet_rollback_package"]
    without_version = one.run(*only_first, playbook="rollback", fleet_rollback_package=old_package)
    assert without_version.is_stopped_by("rollback-version"), without_version.text
    assert one.effects(NODE) == before

    is_old = "influxd version | grep -q v1.8"
    shard = "/var/lib/influxdb/data/later/autogen"
    with one.load():
        before_each_start(one, NODE, "influxdb", f"! {is_old}")
        has_returned(one.run(*only_first, **downgrade))
        hide = (
            f"if {is_old}; then mv {shard}/* /root/shard; else [ ! -e /root/shard ] || mv /root/shard {shard}/$id; fi"
        )
        shard_id = one.sh(NODE, f"ls {shard}")
        before_each_start(one, NODE, "influxdb", f"id={shard_id}; {hide}")
        has_returned(one.run(*only_first, **downgrade))
    serves(LATEST_V1)

    before_each_start(one, NODE, "influxdb", "true")
    with one.load():
        kill_run_in_swap(one, one.start(*only_first, fleet_hold=True, **downgrade), step("influxdb.restore", NODE))
        wait_for_workers(one)
        verified(one.run(fleet_hold=True, **downgrade))
    serves(V1)
    assert one.sh(NODE, "dpkg --get-selections influxdb").split() == ["influxdb", "hold"]
    changes_nothing(one, **downgrade)
    status = one.run(playbook="status", fleet_status_strict=True)
    assert (status.code, [node["state"] for node in status.status_nodes]) == (0, ["consistent"] * 2), status.text


@needs_real_servers
def test_influxdb_2(fleet):
    """2.9 replaces every token with its hash, but first copies its bolt file."""
    one = start(fleet, OLD)
    downgrade = to(OLD, target(OLD)["fleet_package"])
    influx = one.client()
    org = influxdb2_fixture.set_up(influx)
    bucket = api.create_policy(influx, org, "earlier", "autogen")
    stays, revoked = (create_token(influx, org, bucket, name) for name in ("stays", "revoked"))
    install(one, NODE, target(NEW)["fleet_package"]["file"], "influxdb")
    influx = one.client()
    assert influx.wait(60).lstrip("v") == NEW
    created = create_token(influx, org, bucket, "created since")
    api.call(influx, "DELETE", f"authorizations/{revoked['id']}")
    api.call(influx, "POST", "users", {"name": LOGIN[0]})
    api.create_policy(influx, org, "later", "autogen")
    influx.write("later", "", POINTS)
    points = later_points(influx)
    metadata = api.metadata(influx)
    del metadata["authorizations"][created["id"]]

    lost = refused(one, "tokens-lost", **downgrade).message("tokens-lost")
    assert ("created since" in lost, "stays" in lost) == (True, False)
    one.variables["fleet_accept"] = ["tokens-lost"]
    with one.load():
        kill_at(one.start(**downgrade), after(step("influxdb2.prepare_rollback")))
        wait_for_workers(one)
        verified(one.run(**downgrade))
    one.require(OLD)
    influx = one.client()
    assert (api.metadata(influx), later_points(influx)) == (metadata, points)
    assert [accepts(influx, token["token"]) for token in (stays, revoked, created)] == [True, False, False]
    changes_nothing(one, **downgrade)
    cleanup = one.run("--check", playbook="cleanup")
    assert cleanup.code == 0, cleanup.text

    # An upgrade of ours has the same versions as the downgrade, and a plain rollback undoes it.
    verified(one.run(influxdb_trial="never"))
    verified(one.run(playbook="rollback", influxdb_trial="never"))
    one.require(OLD)


def add_user(couch: Couch, name: str) -> None:
    couch.put("_users", f"org.couchdb.user:{name}", body={"name": name, "password": "pw", "type": "user", "roles": []})


def can_log_in(one: Cluster, name: str) -> bool:
    try:
        return bool(Couch(one.address("db1"), (name, "pw")).get("_session")["userCtx"]["name"] == name)
    except LabError:
        return False


def upgrade_couchdb(one: Cluster, file: str | Path, version: str, command: str = DPKG) -> None:
    for node in one.hosts:
        one.sh(
            node,
            "! command -v debconf-set-selections || echo 'couchdb couchdb/mode select none' | debconf-set-selections",
        )
        # The package's own environment file binds epmd to loopback, which would split the cluster.
        install(one, node, file, "couchdb", command, then=": > /etc/default/couchdb")
        one.sh(node, "timeout 120 sh -c 'until curl -so /dev/null 127.0.0.1:5984; do sleep 0.5; done'")
    wait_until(
        "all have rejoined", lambda: all(len(connected) == len(one.hosts) for connected, _all in one.members()), 90
    )
    assert one.versions() == [version] * len(one.hosts)


def follow_the_manual(one: Cluster) -> None:
    [script] = blocks("rollback.md", "Downgrading CouchDB")
    user, password = couch_fixture.ADMIN
    for node in one.hosts:
        one.sh(node, f"echo 'machine 127.0.0.1 login {user} password {password}' > ~/.netrc; set -e\n{script}")


@needs(NEW_COUCHDB)
def test_a_couchdb_cluster(fleet):
    one = fleet("--product", "couchdb", "--version", OLD_COUCHDB, "--nodes", "3", "--balancers", "1", kind=Cluster)
    downgrade = {**to(OLD_COUCHDB, package(OLD_COUCHDB)), "fleet_hosts": ",".join(one.hosts)}
    couch = one.couch("db1")
    add_user(couch, "earlier")
    upgrade_couchdb(one, package(NEW_COUCHDB)["file"], NEW_COUCHDB)
    add_user(couch, "later")
    couch.put("later")
    couch.put("later", "one", body={"new": "field"})

    plan = one.run("--check", **downgrade)
    assert all(plan.is_stopped_by(id_) for id_ in ("downgrade-settings", "downgrade-unreadable", "logins-lost"))
    assert ("later" in plan.message("logins-lost"), "earlier" in plan.message("logins-lost")) == (True, False)
    assert "later" in plan.message("downgrade-unreadable")

    follow_the_manual(one)
    one.variables["fleet_accept"] = ["logins-lost"]
    with one.load() as load:
        kill_run_in_swap(one, one.start(**downgrade), step("cloudant_db.undo", "db1"))
        wait_for_workers(one)
        run = one.run(**downgrade)
    assert (run.code, set(run.statuses().values())) == (0, {"done"}), run.text
    is_whole(one, OLD_COUCHDB)
    noticed_nothing(load, one.couches())
    assert couch.get("later", "one")["new"] == "field"
    assert (can_log_in(one, "earlier"), can_log_in(one, "later")) == (True, False)
    changes_nothing(one, **downgrade)


@needs(NEW_COUCHDB)
def test_a_single_couchdb(fleet):
    options = ("--product", "couchdb", "--version", OLD_COUCHDB, "--nodes", "1", "--balancers", "0", "--tidy")
    one = fleet(*options, kind=Cluster, fleet_accept=["logins-lost"], fleet_hosts="db1")
    downgrade = to(OLD_COUCHDB, package(OLD_COUCHDB))
    couch = one.couch("db1")
    add_user(couch, "earlier")
    before_each_start(one, "db1", "couchdb", "true")
    upgrade_couchdb(one, package(NEW_COUCHDB)["file"], NEW_COUCHDB)
    add_user(couch, "later")
    follow_the_manual(one)

    # The last header of the file gets an MD5 checksum, so only the trial meets the first document's xxHash.
    one.sh("db1", "curl -sfn -X PUT http://127.0.0.1:5984/later?q=1")
    for is_xxhash in ("true", "false"):
        one.set("db1", "couchdb", "write_xxhash_checksums", is_xxhash)
        couch.put("later", is_xxhash, body={"new": "field"})
    run = one.run(**downgrade)
    assert (run.statuses(), "later" in run.message("downgrade-unreadable")) == ({"db1": "refused"}, True), run.text
    assert ("later" in run.message("logins-lost"), "earlier" in run.message("logins-lost")) == (True, False)

    follow_the_manual(one)
    is_old = f"grep -q {OLD_COUCHDB} /opt/couchdb/releases/start_erl.data"
    before_each_start(one, "db1", "couchdb", f"! {is_old} || chmod 0 /opt/couchdb/bin/couchjs")
    has_returned(one.run(**downgrade))
    is_whole(one, NEW_COUCHDB)

    before_each_start(one, "db1", "couchdb", "true")
    with Load(couch) as load:
        verified(one.run(**downgrade))
    is_whole(one, OLD_COUCHDB)
    assert (bool(load.writes), load.lost([couch])) == (True, [])
    assert couch.get("later", "true")["new"] == "field"
    assert (can_log_in(one, "earlier"), can_log_in(one, "later")) == (True, False)


def test_rpm(fleet):
    rpms = packages("couchdb-rpm")
    old, new = (str(rpms / f"couchdb-{version}-1.el8.x86_64.rpm") for version in ("3.2.2", "3.3.1"))
    one = fleet("--product", "couchdb", "--image", "rhel8", "--nodes", "1", "--balancers", "0", kind=Cluster)
    upgrade_couchdb(one, new, "3.3.1", "rpm -U")
    one.couch("db1").put("later")
    one.couch("db1").put("later", "one", body={"new": "field"})
    refused(one, "package-version", **to("3.2.1", {"file": old}))
    verified(one.run(**to("3.2.2", {"file": old})))
    is_whole(one, "3.2.2")
    assert one.couch("db1").get("later", "one")["new"] == "field"
