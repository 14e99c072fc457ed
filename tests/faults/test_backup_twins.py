# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored server is the twin of the one that was backed up. Only the servers' APIs and the shell judge.

Each test backs up under writes, deletes and compactions; upgrades; destroys the data, the configuration and the state
directory; and restores.
"""

from __future__ import annotations

from contextlib import closing

import pytest
from couchdb_actions import logs_in, sign_up
from couchdb_fleet import Cluster, package
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target
from manual import recipe
from mounted_backups import back_up_and_upgrade, manifests
from reader import DIRECTORY
from server_state import configuration, influx_metadata
from vendor_versions import needs

from dbfleet_lab.clients.churn import CouchChurn, InfluxChurn
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor

FLUSH_OFTEN = {
    V1: "sed -i '/^\\[data\\]/a cache-snapshot-memory-size = 100\\nindex-version = \"tsi1\"' /etc/influxdb/influxdb.conf",
    OLD: "echo storage-cache-snapshot-memory-size = 100 >> /etc/influxdb/config.toml",
}


def destroy_and_restore(one, service, paths):
    for node in one.hosts:
        one.sh(node, f"systemctl stop {service}; rm -rf {paths} /var/lib/dbfleet")
    run = one.run(playbook="restore", fleet_hosts=one.playbook, fleet_accept=["restore-replaces"])
    assert run.code == 0, run.text
    for node in one.hosts:
        one.sh(node, f"cd {DIRECTORY}/*/*/ && sha256sum --quiet -c SHA256SUMS")


@needs_real_servers
@pytest.mark.parametrize(
    ("old", "new"),
    [(V1, target("1.12.4", "influxdb_1.12.4_amd64.deb")), (OLD, target(NEW)), (V1, target(NEW))],
    ids=["within_1", "within_2", "conversion"],
)
def test_influxdb(fleet, old, new):
    one = start(fleet, old)
    one.restart(FLUSH_OFTEN[old])
    churn = InfluxChurn(one.client())
    before = influx_metadata(one), configuration(one, "/etc/influxdb")
    period = back_up_and_upgrade(one, churn, **new)
    assert one.sh(NODE, f"find {DIRECTORY} -name '*-000000002.tsm'"), "nothing was compacted"
    assert manifests(one)[0]["proof"]["method"] == "started"

    destroy_and_restore(one, "influxdb", "/var/lib/influxdb /etc/influxdb /etc/default/influxdb*")

    one.require(old)
    assert churn.violations(*period) == []
    assert (influx_metadata(one), configuration(one, "/etc/influxdb")) == before
    with closing(Influx(one.address(NODE), ("grafana", production.USERS["grafana"]))) as dashboard:
        assert dashboard.query("SHOW MEASUREMENTS", db=production.DATABASES[0])
    churn.step()


@needs_real_servers
@pytest.mark.parametrize(
    "new", [target("1.12.4", "influxdb_1.12.4_amd64.deb"), target(NEW)], ids=["within_1", "conversion"]
)
def test_a_restore_by_hand(fleet, new):
    one = start(fleet, V1)
    churn = InfluxChurn(one.client())
    before = influx_metadata(one)
    period = back_up_and_upgrade(one, churn, **new)

    one.sh(NODE, "set -e\n" + recipe("InfluxDB 1.x and 2.x"))

    one.client().wait(60)
    one.require(V1)
    assert churn.violations(*period) == []
    assert influx_metadata(one) == before


def couch_contents(one):
    """Return what each node serves of the database "kept", with the bodies of attachments."""
    paths = ["_all_docs?include_docs=true", "invoice?revs=true", "invoice/scan", "_local/checkpoint", "_security"]
    urls = " ".join(f"'http://127.0.0.1:5984/kept/{path}'" for path in paths)
    return {node: one.sh(node, f"curl -sSf --fail-early -u {':'.join(ADMIN)} {urls}") for node in one.hosts}


@pytest.mark.parametrize(
    ("nodes", "old", "new"),
    [
        pytest.param(1, "3.3.1", "3.5.2", marks=needs("3.5.2"), id="single"),
        pytest.param(3, "3.2.2", "3.3.1", id="cluster"),
        pytest.param(1, "2.3.1", "3.5.2", marks=needs("2.3.1", "3.5.2"), id="one_way"),
    ],
)
def test_couchdb(fleet, nodes, old, new):
    one = fleet("--product", "couchdb", "--version", old, "--nodes", str(nodes), "--balancers", "0", kind=Cluster)
    couch = one.couch("db1")
    sign_up(one, "earlier")
    couch.put("kept")
    couch.put("kept", "_security", body={"members": {"names": ["earlier"]}})
    couch.put("kept", "invoice", body={"_attachments": {"scan": {"content_type": "text/plain", "data": "c2Nhbg=="}}})
    couch.put("kept", "_local", "checkpoint", body={"sequence": 7})
    one.wait_for_replicas("kept")
    churn = CouchChurn(one.couches(list(one.hosts)))
    one.variables["fleet_accept"] = ["clients-unchecked"]  # the lab logs no requests
    before = couch_contents(one), configuration(one, "/opt/couchdb/etc"), one.members()
    period = back_up_and_upgrade(one, churn, fleet_target_version=new, fleet_package=package(new))
    sign_up(one, "later")

    destroy_and_restore(one, "couchdb", "/var/lib/couchdb /opt/couchdb/data /opt/couchdb/etc")

    assert (one.versions(), one.up()) == ([old] * nodes, ["ok"] * nodes)
    assert (couch_contents(one), configuration(one, "/opt/couchdb/etc"), one.members()) == before
    assert (logs_in(one, "earlier"), logs_in(one, "later")) == (True, False)
    # A write is acknowledged by two of three replicas, and a view reads one.
    wait_until("the replicas have what was acknowledged", lambda: churn.violations(*period) == [], 60)
    churn.step()
