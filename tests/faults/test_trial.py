# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial in an upgrade and a rollback. With DBFLEET_LAB_PACKAGES, the servers are the vendor's."""

from __future__ import annotations

import base64
import os
import re
from pathlib import Path

from conftest import BAD
from influxdb2_fleet import SETUP, Fleet2
from influxdb_fleet import NODE, ROLLBACK
from runs import phrase
from series_indexes import DATA, RESTART, post, query, write
from trials import leftovers, node, staging

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.production_model import Model

FLUSH = "influxd backup -portable $(mktemp -d) > /dev/null"
TSI1 = r"""sed -i '/^ *index-version/d; s/^\[data\]/&\nindex-version = "tsi1"/' /etc/influxdb/influxdb.conf"""


def total(one):
    return query(one, "SELECT count(v) FROM cpu")["series"][0]["values"][0][1]


def test_a_healthy_node_under_load_passes_in_both_directions(fleet, tmp_path):
    one = node(fleet, tmp_path, "--data", "production")
    client, model = Influx(one.address(NODE)), Model.read(Path(one.hosts[NODE]["lab_model"]))
    with Clients(client, model, interval=0.05):
        runs = {"1.12.4": one.run(), "1.8.10": one.run(**ROLLBACK)}
    for version, run in runs.items():
        assert run.code == 0, run.text
        assert phrase("trial of ") + version in staging(run)
    assert (production.differences(client, model), leftovers(one)) == ([], "")


def fill_a_segment(one, first):
    for moment in range(first, first + 230, 10):
        blobs = (base64.b64encode(os.urandom(36000)).decode() for _blob in range(10))
        post(one, "write?db=app", "\n".join(f'blob s="{blob}" {moment + at}' for at, blob in enumerate(blobs)))


def test_points_in_memory_only_refuse_the_node_until_they_are_saved(fleet, tmp_path):
    """Once another segment is closed, the files no longer show that the first is missing. Only the trial does."""
    one = node(fleet, tmp_path, "--data", "none")
    query(one, "CREATE DATABASE app")
    write(one, "prod", range(3000))
    fill_a_segment(one, 0)
    write(one, "prod", range(3000, 4000))
    process = one.sh(NODE, one.processes)
    one.sh(NODE, "rm /var/lib/influxdb/wal/app/autogen/*/_00001.wal")
    assert "_00001.wal" in one.run("--check").message("data-damaged")
    fill_a_segment(one, 1000)
    refused = one.run()
    assert refused.statuses() == {NODE: "refused"}, refused.text
    assert "3000 of 3000" in refused.message("trial-loss"), refused.text
    assert (one.sh(NODE, one.processes), leftovers(one)) == (process, "")
    one.sh(NODE, FLUSH)
    saved = one.run()
    assert (saved.code, total(one)) == (0, 4000), saved.text


def test_a_shard_with_a_field_in_two_types_survives_the_rollback(fleet, tmp_path):
    one = node(fleet, tmp_path, "--data", "none")
    one.sh(NODE, f"{TSI1}; {RESTART}")
    query(one, "CREATE DATABASE app; CREATE DATABASE other")
    write(one, "prod", range(500))
    post(one, "write?db=other&precision=s", "\n".join(f"cpu,host=i{host} v=1i 1" for host in range(150)))
    one.sh(
        NODE, f"{FLUSH}; cp -p {DATA}/other/*/*/*.tsm $(ls -d {DATA}/app/autogen/*)/000000009-000000001.tsm; {RESTART}"
    )
    run = one.run()
    assert (run.code, run.findings("field-conflict")[-1]["severity"]) == (0, "warning"), run.text
    post(one, "write?db=app&precision=s", "cpu,env=prod,host=h0 later=1 1")
    back = one.run(**ROLLBACK)
    assert back.code == 0, back.text
    assert (one.version(NODE), total(one), "651 values" in staging(back)) == ("1.8.10", 500, True)
    assert query(one, "SELECT later FROM cpu")["series"]


def test_a_killed_trial_does_not_block_the_next_run(fleet):
    one = fleet("--nodes", "1", "--image", "oldhost")
    assert "influxdb_trial" in one.run("--check", influxdb_trial="never").message("trial-skipped")
    broken = one.run(**BAD | {"influxdb_trial": "auto"})
    assert (broken.statuses(), broken.is_stopped_by("trial-failed")) == ({NODE: "refused"}, True), broken.text
    killed = one.start()
    one.act_when(killed, NODE, "test -e /var/lib/dbfleet/trial/lease")
    killed.kill()
    run = one.run()
    assert run.code == 0, run.text
    assert (phrase("matches the live server") in staging(run), leftovers(one)) == (True, "")


def limit_open_files(one, number):
    directory = "/etc/systemd/system/influxdb.service.d"
    one.sh(NODE, f"mkdir -p {directory}; printf '[Service]\\nLimitNOFILE={number}\\n' > {directory}/limit.conf")
    one.sh(NODE, "systemctl daemon-reload")


def test_a_conversion_that_exceeds_the_limit_on_open_files_is_refused_until_it_is_raised(fleet):
    one = fleet("--version", "1.8.10", "--nodes", "1", "--data", "none", kind=Fleet2, **SETUP)
    query(one, "CREATE DATABASE app")
    lines = "\n".join(f"cpu v=1 {week * 604800}" for week in range(60))
    one.sh(NODE, f"curl -sf -A dbfleet 'http://127.0.0.1:8086/write?db=app&precision=s' --data-binary '{lines}'")
    limit_open_files(one, 400)
    one.sh(NODE, RESTART)
    process = one.sh(NODE, one.processes)
    accepted = ["anonymous-clients", "clients-unchecked", "passwords-unchecked"]
    refused = one.run(fleet_accept=accepted)
    assert refused.statuses() == {NODE: "refused"}, refused.text
    assert re.search(r"400 \(LimitNOFILE .*/etc/systemd", refused.message("trial-limit")), refused.text
    assert (one.sh(NODE, one.processes), leftovers(one)) == (process, "")
    limit_open_files(one, 4000)
    converted = one.run(fleet_accept=accepted)
    assert converted.code == 0, converted.text
    assert phrase("the service's limits") in staging(converted)
