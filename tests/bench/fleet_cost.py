# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's CPU per host and its largest process, in whole playbooks on simulated nodes with health checks.

Run it with PYTHONPATH=tests/tools. Modules are built and sent as usual, but a script answers in place of the nodes' Python,
whose CPU time is not the controller's.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

import defaults
import simulated

SETTINGS = {"fleet_target_version": "1.4.3", "fleet_package": {"repository": "influxdb"}}
NODE = r"""#!/bin/sh
# A bundle's calls are JSON inside a JSON string, so their quotes are escaped.
arguments=$(grep -a state_dir | tr -d '\\')
state_dir=$(expr "$arguments" : '.*"state_dir": "\([^"]*\)')
test -e "$state_dir/lock" || echo "$arguments" > "$state_dir/lock"
fields='"changed": true, "lock": {"run_id": "this"}, "problem": ""'
# A bundle has a response for each call, and each call has the key stops_at.
responses=$(echo "$arguments" | grep -o stops_at | sed "s/.*/{$fields}/" | paste -s -d ,)
echo "{$fields, \"responses\": [$responses]}"
"""


def measure(installation, count, directory):
    """Return the CPU seconds per host, and the megabytes of the largest process."""
    python = directory / "python"
    python.write_text(NODE)
    python.chmod(0o755)
    inventory = simulated.inventory(directory, {f"node{number}": {} for number in range(count)})
    extra = {"fleet_report_dir": str(directory / "report"), "ansible_python_interpreter": str(python), "ping_url": ""}
    command = installation.command("influxdb", inventory, {**SETTINGS, **extra})
    _pid, status, usage = os.wait4(installation.start(command, directory / "output").pid, 0)
    if status or len((directory / "events").read_text().splitlines()) != count:
        sys.exit((directory / "output").read_text()[-3000:])
    return (usage.ru_utime + usage.ru_stime) / count, usage.ru_maxrss / 1000


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hosts", type=int, nargs="*", default=[50, 500])
    parser.add_argument("--core", default=defaults.CORE, help="the version of ansible-core")
    options = parser.parse_args()
    installation = simulated.install(options.core, "fleet-cost")
    costs = []
    for count in options.hosts:
        with tempfile.TemporaryDirectory() as scratch:
            cost, megabytes = measure(installation, count, Path(scratch))
        costs.append(cost)
        print(f"{count} hosts: {cost:.2f} CPU seconds per host, ratio {cost / costs[0]:.2f} (target: 1.25)", flush=True)
        print(f"  largest process: {megabytes:.0f} MB (target: 500)", flush=True)


if __name__ == "__main__":
    main()
