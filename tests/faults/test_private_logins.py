# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Without TLS, a server's log shows the collection's logins only from the node itself."""

from __future__ import annotations

import re

import couchdb_fleet as couchdb
import pytest

from dbfleet_lab.shell import wait_until

LOOPBACK = "127.0.0.1"
INFLUXDB_LOG = "journalctl -u influxdb -o cat"
INFLUXDB_LOGIN = re.compile(r"\[httpd\] (\S+) - admin ")
COUCHDB_LOG = "cat /var/log/couchdb/couchdb.log"
COUCHDB_LOGIN = re.compile(r" (\S+) admin (?:GET|HEAD|POST|PUT|DELETE) ")


class Logins:
    """The administrator's logins that a node logs from now on."""

    def __init__(self, one, node, log, pattern):
        self._read = lambda: pattern.findall(one.sh(node, log))
        self._skipped = len(self._read())
        self._own = {LOOPBACK, one.address(node)}

    def from_elsewhere(self):
        wait_until("a login is logged", lambda: self._read()[self._skipped :])
        return set(self._read()[self._skipped :]) - self._own


@pytest.mark.sample
def test_influxdb(fleet):
    one = fleet("--auth")
    logins = Logins(one, "influx1", INFLUXDB_LOG, INFLUXDB_LOGIN)
    for playbook in ("status", "influxdb"):
        run = one.run(playbook=playbook)
        assert run.code == 0, run.text[-4000:]
    assert logins.from_elsewhere() == set()

    run = one.run(playbook="status", influxdb_api_host=one.address("influx1"))
    assert run.code == 0, run.text[-4000:]
    assert len(logins.from_elsewhere()) == 1


def test_couchdb_with_peers_outside_the_run(fleet):
    options = ("--product", "couchdb", "--nodes", "3", "--balancers", "1")
    three = fleet(*options, kind=couchdb.Cluster, fleet_rollback_package=couchdb.package(couchdb.OLD))
    for node in three.hosts:
        three.set(node, "log", "level", "notice")
    logins = {node: Logins(three, node, COUCHDB_LOG, COUCHDB_LOGIN) for node in three.hosts}
    run = three.run("--limit", "db1")
    assert (run.code, run.statuses()) == (0, {"db1": "done"}), run.text[-4000:]
    for node in three.hosts:
        assert logins[node].from_elsewhere() == set(), node
