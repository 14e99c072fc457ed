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
from influxdb2_fleet import NODE, Fleet2, verified

OLD, NEW = "1.8.10", "1.12.4"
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


def by_hand(one):
    """The new version runs as root here, which saves the change of owners."""
    one.sh(NODE, f"cp {FILE} /srv/saved; sed -i 's/{OLD}.*/{NEW}\\n    user: root/' {FILE}")
    seconds, _output = downtime(one, lambda: one.sh(NODE, one.definition.again))
    one.sh(NODE, f"cp /srv/saved {FILE}; {one.definition.again}")
    one.client().wait(120)
    return seconds


def measure(start, size, repeat):
    container = engines.influxdb(start, OLD, NEW, engines.compose, size=size)
    package = start("--version", OLD, "--auth", "--data", "production", "--size", size, kind=Fleet2)
    target = {"fleet_target_version": NEW, "fleet_package": str(min(packages().glob(f"influxdb_{NEW}*.deb")))}
    for _round in range(repeat):
        seconds, run = downtime(container, container.run)
        print(", ".join(f"{one['name']} {one['seconds']:.2f}" for one in run.nodes[NODE]["swap"]["steps"]), flush=True)
        verified(container.roll_back())
        row = seconds, by_hand(container), verification(run), verification(package.run(**target))
        verified(package.roll_back())
        print("round: " + ", ".join(f"{value:.2f} s" for value in row), flush=True)
        yield row


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--size", default="2m", help="of the lab's production data")
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextmanager(fleets)(Path(folder), "bench-") as start:
        ours, compose, container, package = map(median, zip(*measure(start, options.size, options.repeat), strict=True))
    print(f"downtime: {ours:.2f} s, compose up: {compose:.2f} s, ratio {ours / compose:.2f} (target: 1.25)")
    print(
        f"verification: {container:.2f} s, of a package: {package:.2f} s, ratio {container / package:.2f} (target: 1)"
    )


if __name__ == "__main__":
    main()
