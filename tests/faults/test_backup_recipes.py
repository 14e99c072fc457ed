# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The recipes of docs/backup_recipes.md, command for command. Only the servers' APIs and the shell judge."""

from __future__ import annotations

import base64
import time
from contextlib import closing

import pytest
from couchdb_documents import database_state, request
from couchdb_fleet import NODES, Cluster
from drill_originals import Original1, Original2
from influxdb2_fleet import NODE, SETUP, V1, Fleet2
from manual import blocks
from mounted_backups import back_up_to_the_mount
from new_machine import COUCH_LOGIN, NEW_NODE, empty_machines
from reader import DIRECTORY, Controller, as_root, attempt_as_root, filled_in, share_backups
from vendor_versions import COUCHDB

from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.clients.couch_load import Load, missing
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

PAGE = "backup_recipes.md"
HOUR = 3600 * 10**9
YEAR_HOURS = 8760
needs_influxdb2 = pytest.mark.skipif(
    OLD not in vendor_packages.versions("influxdb2"), reason=f"needs {OLD} in DBFLEET_LAB_PACKAGES"
)


def recipe(heading, backup):
    """Return the blocks that get a database back. The first begins with the check of the backup."""
    [check] = blocks(PAGE, "Getting one database back")
    first, *others = blocks(PAGE, heading)
    return [filled_in(check, {"HOST/NAME": backup}) + first, *others]


# One database of InfluxDB


def sales(shop):
    """Return points in several shards, with a string that line-by-line tools would cut."""
    now = time.time_ns()
    fields = 'total=1.5,items=3i,paid=true,note="two\nlines, \\"quoted\\""'
    return [f"orders\\ taken,shop={shop} {fields} {now - day * 24 * HOUR}" for day in range(30)]


def points(one, database, policy="autogen"):
    with closing(one.client()) as client:
        client.wait(120)
        return client.query(f'SELECT * FROM "{database}"."{policy}"./.*/ GROUP BY *', db=database)


def shops(series):
    return [each["tags"]["shop"] for each in series]


def back_up_with_pending_deletes(original, delete):
    """Take a backup of "sales" in which one shop is deleted only by tombstones, and another only in the WAL.

    delete: the command that deletes the shop $shop. The server is left stopped.
    """
    one = original.one
    with closing(one.client()) as client:
        client.write("sales", "autogen", sales("kept") + sales("tombstone"))
        if influxdb2_api.is_v2(client):
            shards = one.sh(NODE, "basename -a /var/lib/influxdb/engine/data/*/autogen/*")
            influxdb2_api.flush(client, shards.split())
        else:
            one.sh(NODE, "influxd backup -portable -db sales /root/flushed")
        client.write("sales", "autogen", sales("kept-in-wal") + sales("deleted-in-wal"))
    # A running server would apply the tombstones within seconds.
    one.sh(NODE, f"set -e; for shop in deleted-in-wal tombstone; do {delete}; done; systemctl stop influxdb")
    name = back_up_to_the_mount(one)
    assert one.sh(NODE, f"find {DIRECTORY} -name '*.tombstone'")
    return f"{NODE}/{name}"


def export_in_silence(original, export, secret=""):
    """Export while the original is stopped, so that any request would be the copy's. Return what resumes that shell."""
    one = original.one
    one.sh(NODE, "systemctl stop influxdb; : > /root/requests")
    as_root(one, NODE, f"{export}\ndeclare -px > /root/shell; declare -p work >> /root/shell", secret)
    assert one.sh(NODE, "cat /root/requests; pgrep -x influxd || true") == ""
    one.restart("true")
    return ". /root/shell; cd $work\n"


def test_one_database_of_influxdb_1(fleet):
    one = fleet("--version", V1, "--data", "none", "--auth", kind=Fleet2, **SETUP)
    original = Original1(one)
    with closing(one.client()) as client:
        client.query(f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
        client.query("CREATE DATABASE sales")
        client.query("CREATE DATABASE other")
        client.query(f"CREATE RETENTION POLICY year ON sales DURATION {YEAR_HOURS}h REPLICATION 1")
        client.query(f"CREATE SUBSCRIPTION alerts ON sales.year DESTINATIONS ALL 'http://{original.peer}/subscriber'")
        client.write("sales", "year", sales("yearly"))
        policies = client.query("SHOW RETENTION POLICIES ON sales")
        subscriptions = client.query("SHOW SUBSCRIPTIONS")
    delete = f"""curl -fsS -u {":".join(ADMIN)} localhost:8086/query?db=sales -d "q=DELETE WHERE shop = '$shop'" """
    backup = back_up_with_pending_deletes(original, delete)
    one.restart("true")
    expected = points(one, "sales"), points(one, "sales", "year")
    assert [shops(series) for series in expected] == [["kept", "kept-in-wal"], ["yearly"]]
    with closing(one.client()) as client:
        client.query("DROP DATABASE sales")
        client.write("other", "autogen", sales("newer"))

    export, load = recipe("InfluxDB 1.x", backup)
    shell = export_in_silence(original, export)
    as_root(one, NODE, shell + load)

    assert (points(one, "sales"), points(one, "sales", "year")) == expected
    assert shops(points(one, "other")) == ["newer"]
    with closing(one.client()) as client:
        assert client.query("SHOW RETENTION POLICIES ON sales") == policies
        assert client.query("SHOW SUBSCRIPTIONS") == subscriptions
    assert attempt_as_root(one, NODE, shell + load).returncode != 0
    as_root(one, NODE, f"{shell}target=beside\n{load}")
    one.restart("true")
    assert points(one, "beside") == points(one, "sales") == expected[0]


@needs_influxdb2
def test_one_bucket_of_influxdb_2(fleet):
    one = fleet("--product", "influxdb2", "--version", OLD, "--data", "none", "--with", "jq", kind=Fleet2)
    original = Original2(one)
    original.prepare()
    original.await_all(one.address(NODE))
    with closing(one.client()) as client:
        [org] = influxdb2_api.listing(client, "orgs", org=ORG)
        lost = influxdb2_api.create_bucket(client, org["id"], "sales", YEAR_HOURS, shard_hours=168)
        rules = influxdb2_api.call(client, "GET", f"buckets/{lost}")["retentionRules"]
        influxdb2_api.create_bucket(client, org["id"], "other")
    body = """{"start": "2000-01-01T00:00:00Z", "stop": "2200-01-01T00:00:00Z", "predicate": "shop=\\"'$shop'\\""}"""
    url = f"localhost:8086/api/v2/delete?org={ORG}&bucket=sales"
    delete = f"curl -fsS -H 'Authorization: Token {TOKEN}' '{url}' -d '{body}'"
    backup = back_up_with_pending_deletes(original, delete)
    one.restart("true")
    expected = points(one, "sales")
    assert shops(expected) == ["kept", "kept-in-wal"]
    with closing(one.client()) as client:
        influxdb2_api.call(client, "DELETE", f"buckets/{lost}")
        client.write("other", "autogen", sales("newer"))

    export, load = recipe("InfluxDB 2", backup)
    shell = export_in_silence(original, filled_in(export, {"org=example": f"org={ORG}"}), TOKEN)
    as_root(one, NODE, shell + load, TOKEN)

    assert points(one, "sales") == expected
    assert shops(points(one, "other")) == ["newer"]
    with closing(one.client()) as client:
        [bucket] = influxdb2_api.listing(client, "buckets", name="sales")
    assert bucket["retentionRules"] == rules
    assert attempt_as_root(one, NODE, shell + load).returncode != 0
    as_root(one, NODE, f"{shell}target=beside\n{load}")
    one.restart("true")
    assert points(one, "beside") == points(one, "sales") == expected


# One database of CouchDB


def test_one_database_of_a_couchdb_cluster(fleet):
    one = fleet(*COUCHDB, "--nodes", "3", kind=Cluster)
    couch = one.couch("db1")
    # With one replica, no member's backup has all shards.
    request(couch, "PUT", ["sales"], n=1, q=3, partitioned="true")
    attachment = {"content_type": "image/png", "data": base64.b64encode(bytes(range(256)) * 400).decode()}
    documents = [{"_id": f"shop{number}:order", "_attachments": {"a.png": attachment}} for number in range(30)]
    couch.post("sales", "_bulk_docs", body={"docs": documents})
    couch.put("sales", "_design/closed", body={"validate_doc_update": "function () { throw({forbidden: 'no'}); }"})
    couch.put("sales", "_security", body={"members": {"names": ["ann"]}})
    couch.put("sales", "_revs_limit", body=77)
    with_conflicts = couch_fixture.DATABASES[0].name
    expected = {database: database_state(couch, database) for database in ("sales", with_conflicts)}
    assert len(expected["sales"][0]) == 31
    name = back_up_to_the_mount(one)
    couch.delete("sales")
    couch.put("accounts", "newer")
    [commands] = recipe("CouchDB", f"db1/{name}")
    login = ":".join(couch_fixture.ADMIN)

    assert "db2" in attempt_as_root(one, "db1", commands, login).stderr
    assert "sales" not in couch.get("_all_dbs")
    for node in NODES[1:]:
        share_backups(one, node, one, "db1")
    as_root(one, "db1", commands, login)
    assert database_state(one.couch("db2"), "sales") == expected["sales"]
    assert couch.get("accounts", "newer")

    assert "412" in attempt_as_root(one, "db1", commands, login).stderr
    beside = {"database=sales target=sales": f"database={with_conflicts} target=be/side"}
    as_root(one, "db1", filled_in(commands, beside), login)
    assert database_state(couch, "be/side") == expected[with_conflicts]
    assert not one.sh("db1", "find /var/lib/couchdb -name 'from-backup*'")


# Deleting old backups


def test_old_backups_are_deleted_but_no_last_whole_one(fleet):
    one = fleet(*COUCHDB, "--beside", f"influxdb={V1}", "--tidy", kind=Cluster)
    controller = Controller({"db1": (one, "db1")})
    commands = "".join(blocks(PAGE, "Deleting old backups"))
    all_are_old = filled_in(commands, {"days=14": "days=0"})
    first = back_up_to_the_mount(one)
    second = back_up_to_the_mount(one)
    unfinished = "20200101T000000Z-1-influxdb"
    one.sh("db1", f"mkdir {DIRECTORY}/db1/{unfinished}")

    def backups():
        return set(one.sh("db1", f"ls {DIRECTORY}/db1").split())

    everything = backups()
    assert len(everything) == 5
    controller.run(commands)
    assert backups() == everything

    one.sh("db1", f"rm -r {DIRECTORY}/db1/{second}-couchdb/package")
    controller.run(all_are_old)
    assert backups() == everything - {f"{first}-influxdb"}

    third = back_up_to_the_mount(one)
    being_written = "20990101T000000Z-1-influxdb"
    one.sh("db1", f"mkdir {DIRECTORY}/db1/{being_written}")
    controller.run(all_are_old)
    assert backups() == {unfinished, f"{second}-influxdb", f"{third}-influxdb", being_written, f"{third}-couchdb"}
    one.sh("db1", f"set -e; cd {DIRECTORY}/db1/{third}-couchdb; sha256sum --quiet -c SHA256SUMS")


# Moving to new hardware


def move(old, old_node, new, on_old_before, on_old_after):
    """Follow the recipe's steps 1 to 3, with a product's commands before and after the last backup."""
    _stop, _block, take_backup, _disable, _stop_couchdb, restore = blocks(PAGE, "Moving to new hardware")
    controller = Controller({"old.example.com": (old, old_node), "new.example.com": (new, NEW_NODE)})
    as_root(old, old_node, on_old_before)
    controller.run(take_backup)
    as_root(old, old_node, on_old_after)
    share_backups(old, old_node, new, NEW_NODE)
    controller.run(restore)


@pytest.mark.parametrize(
    "server",
    [
        pytest.param(("--version", V1, "--auth"), id="influxdb1"),
        pytest.param(("--product", "influxdb2", "--version", OLD), id="influxdb2", marks=needs_influxdb2),
    ],
)
def test_influxdb_moves_without_losing_a_write(fleet, server):
    old = fleet(*server, "--tidy", kind=Fleet2)
    new = empty_machines(fleet, "--tidy", kind=Fleet2)
    stop, _block, _take_backup, disable, *_others = blocks(PAGE, "Moving to new hardware")
    login = (ADMIN[0], TOKEN) if OLD in server else ADMIN

    with Writer(old.address(NODE), user=login[0], password=login[1]) as writer:
        wait_until("the old server acknowledges writes", lambda: len(writer.acknowledged) > 20, 60)
        move(old, NODE, new, stop, disable)

    writer.host = new.address(NEW_NODE)
    assert writer.lost() == []
    assert old.sh(NODE, "systemctl is-enabled influxdb || true") == "disabled"
    assert new.sh(NEW_NODE, "systemctl is-enabled influxdb || true") == "enabled"


def test_couchdb_moves_without_losing_a_write(fleet):
    old = fleet(*COUCHDB, "--tidy", "--net-admin", kind=Cluster)
    new = empty_machines(fleet, "--product", "couchdb", "--tidy", kind=Cluster, **COUCH_LOGIN)
    _stop, block, _take_backup, _disable, stop, _restore = blocks(PAGE, "Moving to new hardware")

    with Load(old.couch("db1"), writers=1) as load:
        wait_until("the old server acknowledges writes", lambda: load.writes > 20, 60)
        move(old, "db1", new, block, stop)
        old.sh("db1", block.replace(" add ", " del "))  # so that the waiting clients get their error

    assert missing(load.acknowledged, new.couch(NEW_NODE).get(load.database, "_all_docs")["rows"]) == []
    assert old.sh("db1", "systemctl is-enabled couchdb || true") == "disabled"
