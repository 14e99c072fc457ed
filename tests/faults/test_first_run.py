# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the upgrade of a healthy server prints with our callback."""

import re

import pytest
import transcript
from conftest import packages
from couchdb_actions import upgrade
from couchdb_fleet import Cluster
from influxdb2_fleet import NEW, NODE, OLD, SETUP, V1, needs_real_servers
from vendor_versions import FIRST, LAST, needs_influxdb

from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.packaging import vendor_packages

pytestmark = pytest.mark.vendor


def words(run, node):
    """Count the words from the plan on, without the progress lines."""
    progress = re.compile(rf"{node}  (\S.*: | +\w+ +ok )")
    lines = run.console[run.console.index("Plan: ") :].splitlines()
    return sum(len(line.split()) for line in lines if not progress.match(line))


@needs_real_servers
@needs_influxdb
@pytest.mark.parametrize(("source", "target", "most_words"), [(V1, "1.12.4", 250), (OLD, NEW, 250), (V1, NEW, 500)])
def test_a_healthy_server_prints_little(fleet, monkeypatch, source, target, most_words):
    options = ["--auth"] if source == V1 else ["--product", "influxdb2"]
    one = fleet("--version", source, "--nodes", "1", "--data", "none", *options, **SETUP)
    if source == V1:
        curl = f"curl -sf -u {':'.join(ADMIN)} localhost:8086"
        create_admin = f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES"
        one.sh(NODE, f'{curl}/query -d "q={create_admin}"')
        one.sh(NODE, f"{curl}/query -d 'q=CREATE DATABASE db' && {curl}/write?db=db -d 'm v=1'")
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    run = one.run(fleet_target_version=target, fleet_package=str(min(packages().glob(f"influxdb*_{target}*.deb"))))
    assert run.code == 0, run.text

    assert words(run, NODE) <= most_words, run.text
    if source[0] == target[0]:
        assert {finding["severity"] for finding in run.nodes[NODE]["findings"]} == {"info"}, run.text


@needs_influxdb
def test_one_past_write_is_only_in_the_report(fleet, monkeypatch):
    one = fleet("--version", V1, "--nodes", "1", "--data", "none")
    one.sh(NODE, "curl -sf localhost:8086/query -d 'q=CREATE DATABASE db'")
    one.sh(NODE, "curl -sf localhost:8086/write?db=db -d 'm v=1'")
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    run = one.run(fleet_target_version="1.12.4", fleet_package=str(min(packages().glob("influxdb_1.12.4*.deb"))))
    assert run.code == 0, run.text

    # This also counts the results of the phases.
    _title, printed = transcript.of_runs({"Success": run.console}, []).split("\n", 1)
    assert len(printed.split()) <= 250, run.text
    assert "Not checked" not in run.console
    [note] = run.nodes[NODE]["clients"]["notes"]
    assert re.match(r"Not seen yet: .*curl.*/write to db", note)


@pytest.mark.skipif(
    LAST not in vendor_packages.versions("couchdb"), reason=f"needs Apache's package of {LAST} in DBFLEET_LAB_PACKAGES"
)
def test_a_healthy_couchdb_prints_little(fleet, monkeypatch):
    options = ("--product", "couchdb", "--version", FIRST, "--nodes", "1", "--balancers", "0", "--data", "none")
    one = fleet(*options, kind=Cluster, cloudant_db_ready_timeout=60)
    one.set("db1", "log", "level", "info")  # CouchDB's default, which the lab overrides
    couch = one.couch("db1")
    couch.put("shop")
    couch.put("shop", "order", body={"total": 1})
    couch.put("shop", "_design", "app", body={"views": {"totals": {"map": "function (doc) { emit(doc.total); }"}}})
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    run = upgrade(one, LAST)
    assert run.code == 0, run.text

    assert words(run, "db1") <= 250, run.text
    [warning] = [finding for finding in run.nodes["db1"]["findings"] if finding["severity"] != "info"]
    assert (warning["severity"], warning["message"].count("->")) == ("warning", 1), run.text
    assert "[chttpd_auth_lockout] mode" in warning["message"]  # 3.4 brings it to every server
