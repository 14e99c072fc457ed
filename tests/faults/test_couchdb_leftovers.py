# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection leaves in CouchDB 3.5: the settings for a rollback, and the purge that wakes an indexer."""

from __future__ import annotations

import pytest
from backups import back_up
from couchdb_fleet import NODES, Cluster, Start
from influxdb2_fleet import target
from rebuild_fleet import ACCEPTED, LOST, start

from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages
from dbfleet_lab.shell import wait_until

VERSION = "3.5.2"
CONFIG = ("_node", "_local", "_config")
FORMATS_FILE = "find /opt/couchdb/etc -name 00-dbfleet-rollback.ini -exec grep -l pbkdf2_prf {} \\;"
LOG = "/var/log/couchdb/couchdb.log"

pytestmark = pytest.mark.skipif(
    VERSION not in vendor_packages.versions("couchdb"), reason="needs the real packages in DBFLEET_LAB_PACKAGES"
)


def start_again(one: Cluster, node: str) -> None:
    one.sh(node, "systemctl start couchdb; until curl -so /dev/null 127.0.0.1:5984; do sleep 1; done")
    wait_until("it has rejoined", lambda: len(one.couch(node).members()[0]) == len(one.hosts), 120)


def test_the_weak_password_hashes_end_with_the_rollback_of_the_last_member(fleet: Start) -> None:
    options = ("--product", "couchdb", "--version", "3.3.1", "--nodes", "2", "--balancers", "0", "--data", "none")
    one = fleet(*options, kind=Cluster, **target(VERSION, f"couchdb_{VERSION}_amd64.deb"))

    def succeeds(*arguments: str, playbook: str = "") -> None:
        run = one.run(*arguments, playbook=playbook, fleet_hosts="db1,db2")
        assert run.code == 0, run.text

    def have_settings() -> list[bool]:
        return [bool(one.sh(node, FORMATS_FILE)) for node in one.hosts]

    succeeds()
    succeeds("--limit", "db1", playbook="cleanup")
    assert have_settings() == [True, True]
    succeeds(playbook="cleanup")
    assert have_settings() == [False, False]
    succeeds(playbook="status")

    couch = one.couch("db1")
    couch.put("_users", "org.couchdb.user:ann", body={"name": "ann", "password": "secret", "type": "user", "roles": []})
    user = couch.get("_users", "org.couchdb.user:ann")
    assert (user["pbkdf2_prf"], user["iterations"]) == ("sha256", 600_000)
    assert one.sh("db1", f"grep -c 'find server configuration file' {LOG} || true").strip() == "0"


class PartitionedDatabase:
    """A database with one shard, which the member LOST fails to keep up with after a bad purge."""

    def __init__(self, one: Cluster) -> None:
        self._one = one
        self.written = 0
        one.sh("db1", f"curl -sf -u {':'.join(ADMIN)} -X PUT 'http://127.0.0.1:5984/orders?partitioned=true&q=1'")
        [self._shard] = [name for name in one.couch(LOST).get("_node", "_local", "_all_dbs") if "/orders." in name]

    def purge(self, document: str) -> None:
        self._one.couch(LOST).post("_node", "_local", self._shard, "_purge", body={document: []})

    def write_during_outage(self) -> None:
        self._one.sh(LOST, "systemctl stop couchdb")
        documents = [{"_id": f"shop:{self.written + number}"} for number in range(20)]
        self._one.couch("db1").post("orders", "_bulk_docs", body={"docs": documents})
        self.written += len(documents)
        start_again(self._one, LOST)
        self._one.couch("db1").post("orders", "_sync_shards", body={})

    def is_complete(self) -> bool:
        return bool(self._one.couch(LOST).get("_node", "_local", self._shard)["doc_count"] == self.written)


def test_a_member_with_the_purge_of_an_earlier_release_is_repaired(fleet: Start) -> None:
    """Follow the porting guide."""
    one = start(fleet, "--data", "none", version=VERSION)
    orders = PartitionedDatabase(one)
    orders.purge("dbfleet-start-indexer")
    orders.write_during_outage()
    wait_until("the sync has crashed", lambda: one.sh("db1", f"grep -m1 illegal_docid {LOG} || true"))
    assert not orders.is_complete()
    assert one.couch("db1").get("orders", "_purged_infos")["purged_infos"][0]["id"] == "dbfleet-start-indexer"

    back_up(one)
    for node in NODES:
        one.couch(node).put(*CONFIG, "mem3", "replicate_purges", body="false")
    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    for node in NODES:
        one.couch(node).put(*CONFIG, "mem3", "replicate_purges", body="true")
    assert orders.is_complete()
    assert one.couch("db1").get("orders", "_purged_infos")["purged_infos"] == []

    orders.purge("_design/dbfleet-start-indexer")
    orders.write_during_outage()
    wait_until("the member has caught up", orders.is_complete)
