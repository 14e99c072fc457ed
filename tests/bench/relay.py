# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the verifications that the controller runs, through the SSH relay and on a direct route. See README.md."""

from __future__ import annotations

import argparse
import json
import shutil
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from conftest import fleets
from couchdb_fleet import Cluster
from rebuild import DATABASES, add_documents

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.datasets.telegraf import Telegraf

TARGET = 1.25
ACTION_PLUGINS = Path(__file__).parents[1] / "tools" / "action_plugins"


def compare_routes(label, one, module, options, route_variable, repeat):
    """Print the median seconds of a playbook that only calls a module. route_variable names the direct route."""
    [node] = one.hosts
    task = {"operation": {"name": module, "options": options}, "delegate_to": "localhost"}
    shutil.copytree(ACTION_PLUGINS, one.folder / "action_plugins", dirs_exist_ok=True)
    playbook = one.folder / f"{module}.yml"
    playbook.write_text(json.dumps([{"hosts": node, "gather_facts": False, "tasks": [task]}]))

    def seconds(**variables):
        began = time.monotonic()
        run = one.run(playbook=str(playbook), **variables)
        assert run.code == 0, run.text
        return time.monotonic() - began

    rounds = [(seconds(**{route_variable: one.address(node)}), seconds()) for _round in range(repeat)]
    direct, relayed = map(median, zip(*rounds, strict=True))
    print(f"{label}: relay {relayed:.1f} s, direct {direct:.1f} s, ratio {relayed / direct:.2f} (target: {TARGET})")


def influxdb(fleet, options):
    one = fleet("--version", "1.8.10", "--data", "none", "--tidy")
    address = one.address("influx1")
    arguments = {"host": address, "values": True}
    compare_routes("empty InfluxDB", one, "influxdb_fingerprint", arguments, "influxdb_api_host", options.repeat)
    data = Telegraf(hosts=options.hosts)
    data.load(Influx(address))
    label = f"{data.hosts * data.measurements * data.fields * data.points:,} values"
    compare_routes(label, one, "influxdb_fingerprint", arguments, "influxdb_api_host", options.repeat)


def couchdb(fleet, options):
    one = fleet("--product", "couchdb", "--version", "3.3.1", "--data", "none", "--tidy", kind=Cluster)
    couch = one.couch("db1")
    names = [f"data{number}" for number in range(DATABASES)]
    for name in names:
        couch.put(name)
    add_documents(couch, options.documents)
    username, password = ADMIN
    server = {"host": one.address("db1"), "username": username, "password": password}
    arguments = {"source": server, "target": server, "databases": names}
    label = f"{options.documents:,} documents"
    compare_routes(label, one, "couchdb_compare", arguments, "cloudant_db_host", options.repeat)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hosts", type=int, default=1000, help="each writes 3,600 values to InfluxDB; 0 skips it")
    parser.add_argument("--documents", type=int, default=100_000, help="of 500 bytes each; 0 skips CouchDB")
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    for measure, size in ((influxdb, options.hosts), (couchdb, options.documents)):
        if not size:
            continue
        with tempfile.TemporaryDirectory() as folder, contextmanager(fleets)(Path(folder), "bench-") as fleet:
            measure(fleet, options)


if __name__ == "__main__":
    main()
