# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare an upgrade under Compose with `compose up`, and its verification with that of a package. See README.md."""

from __future__ import annotations

import argparse
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path
from statistics import median

import engines
from conftest import fleets, packages
from influxdb2_fleet import NODE, SETUP, Fleet2, verified

VERSIONS = {"1": ("1.8.10", "1.12.4"), "2": ("2.7.12", "2.9.1")}
PACKAGE_SETUPS = {"1": ("--auth",), "2": ("--product", "influxdb2")}
FILE = "/srv/influxdb/compose.yml"


def downtime(one, action):
    time.sleep(5)
    with one.prober(NODE) as prober:
        result = action()
        one.client().wait(120)
        time.sleep(0.5)
    return sum(end - start for start, end in prober.outages), result


def verification(run):
    phase = next(one for one in verified(run).nodes[NODE]["timeline"] if one["phase"] == "verify")
    return phase["ended"] - phase["started"]


def by_hand(one, old, new):
    """Time `compose up` with the new tag, after a clean stop. As root, the new version needs no change of owners."""
    one.sh(NODE, f"cp {FILE} /srv/saved; sed -i '/image:/a\\    stop_signal: SIGINT' {FILE}; {one.definition.again}")
    one.client().wait(120)
    one.sh(NODE, f"sed -i 's/{old}.*/{new}\\n    user: root/' {FILE}")
    seconds, _output = downtime(one, lambda: one.sh(NODE, one.definition.again))
    return seconds


def measure(start, major, size):
    """Measure one round, on fresh hosts: InfluxDB 2 cannot go back by hand."""
    old, new = VERSIONS[major]
    container = engines.influxdb(start, old, new, engines.compose, size=size)
    seconds, run = downtime(container, container.run)
    print(", ".join(f"{one['name']} {one['seconds']:.2f}" for one in run.nodes[NODE]["swap"]["steps"]), flush=True)
    verified(container.roll_back())
    baseline = by_hand(container, old, new)

    package = start("--version", old, *PACKAGE_SETUPS[major], "--data", "production", "--size", size, kind=Fleet2)
    file = min(packages().glob(f"influxdb*_{new}*.deb"))
    package_run = package.run(fleet_target_version=new, fleet_package=str(file), influxdb_token=SETUP["influxdb_token"])
    row = seconds, baseline, verification(run), verification(package_run)
    print("round: " + ", ".join(f"{value:.2f} s" for value in row), flush=True)
    return row


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--size", default="2m", help="of the lab's production data")
    parser.add_argument("--repeat", type=int, default=3)
    parser.add_argument("--major", choices=VERSIONS, default="1", help="InfluxDB's major version")
    options = parser.parse_args()
    rounds = []
    for _round in range(options.repeat):
        with tempfile.TemporaryDirectory() as folder, contextmanager(fleets)(Path(folder), "bench-") as start:
            rounds.append(measure(start, options.major, options.size))
    ours, compose, container, package = map(median, zip(*rounds, strict=True))
    print(f"downtime: {ours:.2f} s, compose up: {compose:.2f} s, ratio {ours / compose:.2f} (target: 1.25)")
    print(
        f"verification: {container:.2f} s, of a package: {package:.2f} s, ratio {container / package:.2f} (target: 1)"
    )


if __name__ == "__main__":
    main()
