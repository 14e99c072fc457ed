# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long other clusters delay a node at risk, in whole playbooks on simulated nodes with steps of different lengths.

Run it with PYTHONPATH=tests/tools. A node's delay is the time between its first and its last step, less the time that
those steps sleep. It includes Ansible's time between tasks, which the case "alone" shows.
"""

import argparse
import random
import statistics
import sys
import tempfile
from pathlib import Path

import defaults
import simulated
from fleet_cost import NODE, SETTINGS

STEPS = 9
"""As many as a CouchDB member has between its drain and its return."""
NOTE_TIME = "date +%s.%N >> times"


def cases(nodes):
    """Return the seconds of each node's steps."""
    generator = random.Random(1)
    quick = [1] * STEPS
    return {
        "alone": [quick],
        "slow-start": [[1, 90, *quick[2:]]] + [quick] * (nodes - 1),
        "slow-link": [[10] * STEPS] + [quick] * (nodes - 1),
        "uneven": [[generator.expovariate(1 / 6) for _step in range(STEPS)] for _node in range(nodes)],
    }


def delays(installation, durations, forks, directory):
    python = directory / "python"
    python.write_text(NODE)
    python.chmod(0o755)
    hosts = {}
    for number, steps in enumerate(durations):
        hosts[f"node{number}"] = {"commands": [f"{NOTE_TIME}; sleep {seconds}; {NOTE_TIME}" for seconds in steps]}
    extra = {
        "fleet_report_dir": str(directory / "report"),
        "ansible_python_interpreter": str(python),
        "fleet_canary": 0,
        "fleet_wave_limit": 0,
    }
    inventory = simulated.inventory(directory, hosts)
    command = installation.command("influxdb", inventory, {**SETTINGS, **extra}, "--forks", str(forks))
    if installation.start(command, directory / "output").wait():
        sys.exit((directory / "output").read_text()[-3000:])
    for host, steps in zip(hosts, durations, strict=True):
        times = [float(line) for line in (directory / host / "times").read_text().split()]
        yield times[-1] - times[0] - sum(steps)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", default=list(cases(1)))
    parser.add_argument("--nodes", type=int, default=5)
    parser.add_argument("--forks", type=int, default=10)
    parser.add_argument("--core", default=defaults.CORE, help="the version of ansible-core")
    options = parser.parse_args()
    installation = simulated.install(options.core, "batch-delay")
    for name in options.cases:
        with tempfile.TemporaryDirectory() as scratch:
            seconds = list(delays(installation, cases(options.nodes)[name], options.forks, Path(scratch)))
        print(
            f"{name}: median {statistics.median(seconds):.0f} s, at most {max(seconds):.0f} s (target: 60)", flush=True
        )


if __name__ == "__main__":
    main()
