# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores on machines with other names, user ids and systems. Only the servers' APIs and the shell judge."""

from __future__ import annotations

import base64
import re
from contextlib import closing

import engines
import pytest
from backups import ACCEPTED, RESTORE, accepting, back_up, blockers, causes, column, start_couchdb, step_with
from conftest import lab, packages
from couchdb_actions import sign_up
from couchdb_fleet import NODES, Cluster
from influxdb2_fleet import NODE, V1, Fleet2, start
from new_machine import COUCH_LOGIN, DIRECTORY, NEW_NODE, carry_backups, empty_machines, set_host_variables
from outcomes import succeeded
from runs import phrase
from server_state import influx_metadata

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb2_fixture import TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import OLD
from dbfleet_lab.shell import wait_until

DEBIAN_13 = ("--image", "debian13")
MOVED = accepting("copy-sends")
"""The lab's InfluxDB has a subscription."""


def take_ids(old, old_node, new, user):
    """Give the ids of a server's user to another user of the new machine."""
    uid, gid = old.sh(old_node, f"id -u {user}; id -g {user}").split()
    new.sh(NEW_NODE, f"groupadd -r -o -g {gid} other && useradd -r -o -u {uid} -g other other")


def require_same_influxdb(new, model, metadata):
    with closing(Influx(new.address(NEW_NODE), ADMIN, token=TOKEN)) as client:
        client.wait(60)
        assert production.differences(client, model) == []
    assert influx_metadata(new) == metadata
    with closing(Influx(new.address(NEW_NODE), ("grafana", production.USERS["grafana"]))) as dashboard:
        assert dashboard.query("SHOW MEASUREMENTS", db=production.DATABASES[0])
    with closing(Influx(new.address(NEW_NODE), ("grafana", "wrong"))) as stranger:
        assert stranger.request("GET", "/query", {"q": "SHOW DATABASES"}).status == 401


class NewInflux(Fleet2):
    def client(self, node=NEW_NODE):
        return super().client(node)


@pytest.mark.parametrize("version", [V1, OLD])
def test_influxdb_moves_to_an_empty_debian_13(fleet, version):
    old = start(fleet, version)
    old.variables["fleet_backup_dir"] = DIRECTORY
    model = old.models[NODE]
    metadata = influx_metadata(old)
    name = back_up(old)
    login = {key: old.hosts[NODE][key] for key in ("influxdb_token",) if key in old.hosts[NODE]}
    new = empty_machines(fleet, *DEBIAN_13, kind=NewInflux, **{**old.variables, **login})
    take_ids(old, NODE, new, "influxdb")
    carry_backups(old, NODE, new, NEW_NODE)
    lab("down", old.name)

    effects = new.effects(NEW_NODE)
    for unknown in ({}, {"fleet_backup_host": "influx2"}):
        run = new.run(**ACCEPTED, **unknown)
        assert causes(run) == ["directory"]
        assert phrase("It has backups of") + f" {NODE}" in column(run, "reason")[0]
    assert NODE in blockers(new.run(**{**RESTORE, "fleet_accept": []}, fleet_backup_host=NODE))["machine"]
    succeeded(new.run("--check", **MOVED, fleet_backup_host=NODE))
    assert new.effects(NEW_NODE) == effects

    run = succeeded(new.run(**MOVED, fleet_backup_host=NODE))
    assert (column(run, "backup"), column(run, "backup_host")) == ([name], [NODE])
    assert column(new.run(**ACCEPTED, fleet_backup_host=NODE), "status") == ["nothing"]
    new.sh(NEW_NODE, "systemctl is-enabled influxdb && systemctl restart influxdb")
    require_same_influxdb(new, model, metadata)
    assert not new.sh(NEW_NODE, "find /etc /var/lib/influxdb /var/log -user other -o -group other")

    set_host_variables(new, NEW_NODE, fleet_backup_host=NODE)
    own = back_up(new)
    assert "-e fleet_backup_host=\n" in new.latest.console  # the command that restores this backup
    new.sh(NEW_NODE, "systemctl stop influxdb; rm -r /var/lib/influxdb/*")
    stale = new.run(**MOVED)
    assert causes(stale) == ["backup-foreign"]
    assert own in blockers(stale)["backup-foreign"]
    assert not new.sh(NEW_NODE, "ls /var/lib/influxdb")


def couch_state(couch):
    state = {}
    for database in couch.get("_all_dbs"):
        if database != "_global_changes":
            rows = couch.post(database, "_all_docs", body={"include_docs": True, "attachments": True})["rows"]
            state[database] = (rows, couch.get(database, "_security"))
    return state


@pytest.mark.skipif(
    not vendor_packages.for_debian_13("couchdb"), reason="needs CouchDB for Debian 12 and 13 in DBFLEET_LAB_PACKAGES"
)
def test_couchdb_moves_to_an_empty_debian_13_with_that_systems_package(fleet):
    package = vendor_packages.for_debian_13("couchdb")[-1]
    old = fleet("--product", "couchdb", "--version", package.version, kind=Cluster, fleet_backup_dir=DIRECTORY)
    attachment = {"content_type": "image/png", "data": base64.b64encode(bytes(range(256))).decode()}
    old.couch("db1").put("pictures")
    old.couch("db1").put("pictures", "one", body={"_attachments": {"one.png": attachment}})
    old.couch("db1").put("pictures", "_security", body={"members": {"names": ["ann"]}})
    sign_up(old, "ann")
    state = couch_state(old.couch("db1"))
    back_up(old)
    given = {"fleet_package": str(package.file)}

    def replacement(*options):
        variables = {"fleet_backup_host": "db1", **COUCH_LOGIN}
        new = empty_machines(fleet, "--product", "couchdb", *DEBIAN_13, *options, kind=Cluster, **variables)
        carry_backups(old, "db1", new, NEW_NODE)
        return new

    refused = replacement().run(**ACCEPTED, **given)
    assert causes(refused) == ["package-needs"]
    [libraries] = re.findall(r"apt-get install ([\w .+-]*\w)", column(refused, "findings")[0][0]["remedy"])
    new = replacement("--with", ",".join(libraries.split()))  # a node cannot reach a mirror
    take_ids(old, "db1", new, "couchdb")
    lab("down", old.name)

    assert causes(new.run(**ACCEPTED)) == ["package"]  # with the target of an upgrade in fleet_package
    assert step_with(succeeded(new.run(**ACCEPTED, **given)), "Erlang name")

    new.sh(NEW_NODE, "systemctl restart couchdb")
    wait_until("it serves its databases", lambda: couch_state(new.couch(NEW_NODE)) == state)
    assert state["pictures"][0][0]["doc"]["_attachments"]["one.png"]["data"] == attachment["data"]
    assert Couch(new.address(NEW_NODE), ("ann", "pw-ann")).get("pictures", "one")
    assert not new.sh(NEW_NODE, "find /opt/couchdb /var/lib/couchdb /var/log -user other -o -group other")


def test_a_given_package_takes_the_place_of_one_that_does_not_install(fleet):
    old = fleet("--version", V1, fleet_backup_dir=DIRECTORY)
    old.sh(
        NODE,
        "sed -i '/^Package: influxdb$/,/^$/{/^Depends:/d; s/^Package.*/&\\nDepends: libpython3.11-minimal/}' /var/lib/dpkg/status",
    )
    back_up(old)
    new = empty_machines(fleet, *DEBIAN_13, fleet_backup_host=NODE)
    carry_backups(old, NODE, new, NEW_NODE)
    given = {"fleet_package": str(packages() / f"influxdb_{V1}_amd64.deb")}

    effects = new.effects(NEW_NODE)
    run = new.run(**ACCEPTED)
    assert causes(run) == ["package"]
    assert phrase("cannot take its place, because it is") + " influxdb 1.4.3" in column(run, "reason")[0]
    succeeded(new.run("--check", **MOVED, **given))
    assert new.effects(NEW_NODE) == effects

    succeeded(new.run(**MOVED, **given))
    assert new.version(NEW_NODE).strip() == V1
    assert column(new.run(**ACCEPTED), "status") == ["nothing"]


def test_an_address_of_the_old_machine_stops_the_restore_before_the_start(fleet):
    old = fleet("--version", V1, "--data", "none", fleet_backup_dir=DIRECTORY)
    config = "/etc/influxdb/influxdb.conf"
    listen = f"""sed -i '/^ *bind-address *= *":8086"/d; /^\\[http\\]/a bind-address = "{old.address(NODE)}:8086"' {config}"""
    old.sh(NODE, f"{listen}; echo SITE={NODE} >> /etc/default/influxdb; systemctl restart influxdb")
    with closing(Influx(old.address(NODE))) as client:
        client.wait(60)
        client.query("CREATE DATABASE moved")
    back_up(old)
    new = empty_machines(fleet, fleet_backup_host=NODE)
    carry_backups(old, NODE, new, NEW_NODE)

    found = blockers(new.run(**RESTORE))
    assert re.search(rf"{config} line \d+ \(bind-address\)$", found["settings-foreign"])
    assert causes(new.run(**accepting("settings-foreign"))) == ["settings"]
    assert not new.sh(NEW_NODE, "systemctl start influxdb; pgrep -x influxd || true")

    new.sh(NEW_NODE, f"sed -i s/{old.address(NODE)}/{new.address(NEW_NODE)}/ {config}")
    succeeded(new.run(**RESTORE, fleet_backup_host=""))
    with closing(Influx(new.address(NEW_NODE))) as client:
        assert ["moved"] in client.query("SHOW DATABASES")[0]["values"]
    assert f"{new.address(NEW_NODE)} " not in old.sh(NODE, "journalctl -u influxdb")


def test_another_server_is_refused_until_it_is_stopped_and_an_undo_brings_it_back(fleet):
    one = fleet("--nodes", "2", "--data", "none", fleet_backup_dir=DIRECTORY)
    for node in one.hosts:
        with closing(Influx(one.address(node))) as client:
            client.query(f"CREATE DATABASE of_{node}")
    back_up(one)
    one.sh("influx2", f"rm -r {DIRECTORY}/influx2")  # a newer backup of its own would need another decision
    carry_backups(one, NODE, one, "influx2")
    onto_second = {**ACCEPTED, "fleet_hosts": "influx2", "fleet_backup_host": NODE}

    def databases():
        with closing(Influx(one.address("influx2"))) as client:
            return [name for [name] in client.query("SHOW DATABASES")[0]["values"] if name != "_internal"]

    effects = one.effects("influx2")
    assert causes(one.run(**onto_second)) == ["other-server"]
    assert one.effects("influx2") == effects

    one.sh("influx2", "systemctl disable --now influxdb")
    run = succeeded(one.run(**onto_second))
    assert one.sh("influx2", "systemctl is-enabled influxdb || true") == "enabled"
    assert databases() == ["of_influx1"]
    assert "fleet_hosts=influx2" in step_with(run, "undo")

    succeeded(one.run(**onto_second, fleet_backup_name="undo"))
    assert databases() == ["of_influx2"]
    assert causes(one.run(**onto_second)) == ["other-server"]


def test_a_cluster_needs_its_erlang_names_on_the_new_machines(fleet):
    old = start_couchdb(fleet)
    state = couch_state(old.couch("db1"))
    members = old.members()
    back_up(old)
    new = empty_machines(fleet, "--product", "couchdb", "--nodes", "3", kind=Cluster, **COUCH_LOGIN)
    for old_node, new_node in zip(NODES, reversed(new.hosts), strict=True):
        carry_backups(old, old_node, new, new_node)
        set_host_variables(new, new_node, fleet_backup_host=old_node)
        new.sh(new_node, f"echo '{old.sh(old_node, 'grep -F .test /etc/hosts')}' >> /etc/hosts")  # as DNS would
    effects = [new.effects(node) for node in new.hosts]

    run = new.run(**ACCEPTED)
    assert causes(run) == ["member-unknown"] * 3
    assert [new.effects(node) for node in new.hosts] == effects

    lines = "\n".join(re.findall(r'"([^"]+)"', column(run, "reason")[0]))
    for node in new.hosts:
        new.sh(node, f"kept=$(grep -v ' db[123]' /etc/hosts); printf '%s\\n' \"$kept\" '{lines}' > /etc/hosts")
    succeeded(new.run(**ACCEPTED))
    assert new.members() == members
    assert couch_state(new.couch(NEW_NODE)) == state
    new.couch(NEW_NODE).put("only_on_the_copy")
    assert "only_on_the_copy" in new.couch("new3").get("_all_dbs")
    assert "only_on_the_copy" not in old.couch("db1").get("_all_dbs")


@engines.needs_engines
def test_a_cluster_with_addresses_as_erlang_names_is_refused_at_new_ones(fleet):
    old = engines.couchdb(fleet, "3.5.2", "3.5.2", nodes=2)
    old.variables["fleet_backup_dir"] = DIRECTORY
    back_up(old)
    new = empty_machines(fleet, "--image", "engines", "--product", "couchdb", "--nodes", "2", kind=Cluster)
    for old_node, new_node in zip(old.hosts, new.hosts, strict=True):
        carry_backups(old, old_node, new, new_node)
        set_host_variables(new, new_node, fleet_backup_host=old_node)

    run = new.run(**ACCEPTED)
    assert causes(run) == ["member-unknown"] * 2
    assert "a-cluster-at-new-addresses" in column(run, "reason")[0]
    assert [new.sh(node, "docker ps -aq") for node in new.hosts] == [""] * 2


@engines.needs_engines
def test_a_container_moves_to_a_machine_with_only_docker(fleet):
    old = engines.influxdb(fleet, V1, V1, engines.compose)
    old.variables["fleet_backup_dir"] = DIRECTORY
    model = old.models[NODE]
    metadata = influx_metadata(old)
    back_up(old)
    new = empty_machines(fleet, "--image", "engines", kind=NewInflux, fleet_backup_host=NODE, **old.variables)
    new.sh(NEW_NODE, "systemctl stop docker-registry")
    carry_backups(old, NODE, new, NEW_NODE)
    lab("down", old.name)

    succeeded(new.run(**MOVED))
    new.sh(NEW_NODE, old.definition.again)
    require_same_influxdb(new, model, metadata)
