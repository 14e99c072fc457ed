# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's rollbacks without Ansible, command for command. They keep the later writes, and allow another upgrade."""

from __future__ import annotations

import pytest
from couchdb_fleet import MAINTENANCE, Cluster, is_whole, package
from influxdb2_fleet import NODE, V1, needs_real_servers, start, verified
from manual import blocks
from vendor_versions import needs

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

COUCHDB_OLD, COUCHDB_NEW = "3.3.1", "3.5.2"


@needs_real_servers
@pytest.mark.parametrize(
    ("old", "headings"),
    [(OLD, ["To an earlier 2.x"]), (V1, ["To 1.x", "Copying points from 2.x to 1.x"])],
    ids=["to_2", "to_1"],
)
def test_influxdb2(fleet, old, headings):
    one = start(fleet, old)
    with one.load():
        verified(one.run(influxdb_trial="never"))
    login = f"export INFLUX_TOKEN={TOKEN} INFLUX_ORG={ORG} INFLUX_USERNAME={ADMIN[0]} INFLUX_PASSWORD={ADMIN[1]}"
    commands = [block for heading in headings for block in blocks("influxdb2.md", heading)]

    print(one.sh(NODE, "\n".join(["set -e", login, *commands])))

    one.require(old)
    assert one.run(playbook="status").drift("change-undone")
    verified(one.run(influxdb_trial="never"))
    one.require(NEW)


@needs(COUCHDB_NEW)
def test_couchdb(fleet):
    options = ("--product", "couchdb", "--version", COUCHDB_OLD, "--nodes", "1", "--balancers", "0")
    one = fleet(*options, kind=Cluster, fleet_target_version=COUCHDB_NEW, fleet_package=package(COUCHDB_NEW))
    verified(one.run())
    couch, vm_args = one.couch("db1"), one.vm_args("db1")
    couch.put("later")
    couch.put("later", "document", body={"value": 1})
    one.set("db1", "admins", "later", "later-password")
    wait_until("the password is hashed", lambda: "later = -pbkdf2" in one.sh("db1", "grep -r ^later /opt/couchdb/etc"))
    one.sh("db1", "echo machine 127.0.0.1 login {} password {} > ~/.netrc".format(*couch_fixture.ADMIN))
    *restart, return_to_service = blocks("cloudant_db.md", "Manual rollback")

    one.sh("db1", "\n".join(["set -e", *restart]))
    wait_until("CouchDB is in maintenance mode", lambda: one.up() == [MAINTENANCE])
    wait_until("it has caught up", lambda: couch.get("_node", "_local", "_system")["internal_replication_jobs"] == 0)
    one.sh("db1", return_to_service)

    is_whole(one, COUCHDB_OLD)
    assert one.vm_args("db1") == vm_args
    assert Couch(one.address("db1"), ("later", "later-password")).get("later", "document")["value"] == 1
    assert one.run(playbook="status").drift("change-undone")
    verified(one.run())
    is_whole(one, COUCHDB_NEW)
