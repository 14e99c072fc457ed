# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What status predicts about the next restart is what a restart does."""

from __future__ import annotations

import pytest
from couchdb_fleet import Cluster
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target, verified
from runs import phrase

from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.provisioning.influxdb import TLS_FOLDER

KEY = f"{TLS_FOLDER}/server.key"
PING = "-k https://127.0.0.1:8086/ping"


def drop_in(text):
    directory = "/etc/systemd/system/influxdb.service.d"
    script = f"mkdir -p {directory}; printf '{text}\\n' > {directory}/site.conf; systemctl daemon-reload"
    return script, f"rm {directory}/site.conf; systemctl daemon-reload"


def taken_by_root(path, user):
    return f"chown root: {path}; chmod go= {path}", f"chown {user}: {path}"


def drift(one):
    run = one.run(playbook="status", fleet_status_strict=True)
    [node] = run.status_nodes
    assert node["survives_restart"] is (run.code == 0), run.text
    return " ".join(found["message"] for found in node["drift"])


def restarts(one, node, service, request, seconds):
    script = (
        f"systemctl stop {service}; systemctl reset-failed; systemctl start --no-block {service};"
        f" for _ in $(seq {seconds}); do sleep 1; curl -sfo /dev/null {request} && echo serves && break; done; true"
    )
    return one.sh(node, script) == "serves"


def compare(one, node, service, request, cases):
    """cases: a script and its reversal, by what status must name."""
    for named, (damage, repair) in cases.items():
        one.sh(node, damage)
        assert named in drift(one)
        assert not restarts(one, node, service, request, 8), named
        one.sh(node, repair)
        assert restarts(one, node, service, request, 60), named
        one.sh(node, f"systemctl start {service}")
    assert not drift(one)


def test_units(fleet):
    cases = {
        "/srv/prepare": drop_in("[Service]\nExecStartPre=/srv/prepare"),
        "/srv/home": drop_in("[Service]\nWorkingDirectory=/srv/home"),
        "vault.service": drop_in("[Unit]\nRequires=vault.service"),
        "invalid": drop_in("[Service]\nExecStart=/usr/bin/influxd"),
    }
    one = fleet("--data", "none")
    compare(one, NODE, "influxdb", "127.0.0.1:8086/ping", cases)
    one.sh(NODE, drop_in("[Unit]\nWants=vault.service\n[Service]\nExecStartPre=-/none\nWorkingDirectory=-/none")[0])
    assert not drift(one)


@needs_real_servers
@pytest.mark.parametrize(("version", "file", "later"), [(V1, "meta/meta.db", OLD), (OLD, "influxd.bolt", NEW)])
def test_influxdb(fleet, version, file, later):
    one = start(fleet, version, "--https")
    cases = {
        KEY: taken_by_root(KEY, "influxdb"),
        phrase("is not the key of"): (f"cp -p {KEY} /srv; openssl genrsa > {KEY}", f"cp -p /srv/server.key {KEY}"),
        file: taken_by_root(f"/var/lib/influxdb/{file}", "influxdb"),
    }
    compare(one, NODE, "influxdb", PING, cases)
    one.sh(NODE, f"groupadd keys; chown root:keys {KEY}; chmod 640 {KEY}")
    assert KEY in one.run(**target(later)).message("start-needs")
    one.sh(NODE, drop_in("[Service]\nSupplementaryGroups=keys")[0])
    assert not drift(one)
    verified(one.run(**target(later)))


def test_couchdb(fleet):
    one = fleet("--product", "couchdb", "--nodes", "1", "--balancers", "0", "--data", "none", kind=Cluster)
    paths = ("/opt/couchdb/etc/vm.args", "/opt/couchdb/data/_dbs.couch", "/var/log/couchdb/couchdb.log")
    compare(one, "db1", "couchdb", "127.0.0.1:5984/_up", {path: taken_by_root(path, "couchdb") for path in paths})
