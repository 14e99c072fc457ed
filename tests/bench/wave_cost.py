# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU time per wave on simulated nodes, one node per wave. Run it with PYTHONPATH=tests/tools."""

import os
import sys
import tempfile
from pathlib import Path

import defaults
import simulated

SETTINGS = {"fleet_target_version": "1.4.3", "fleet_package": {"repository": "influxdb"}, "fleet_wave_limit": 1}


def cpu_per_wave(installation, waves, directory):
    inventory = simulated.inventory(directory, {f"node{number}": {} for number in range(waves)})
    command = installation.command("influxdb", inventory, {**SETTINGS, "fleet_report_dir": str(directory / "report")})
    _pid, status, usage = os.wait4(installation.start(command, directory / "output").pid, 0)
    output = (directory / "output").read_text()
    if status or f"Wave {waves} of {waves}" not in output:
        sys.exit(output[-3000:])
    return (usage.ru_utime + usage.ru_stime) / waves


if __name__ == "__main__":
    collection, costs = simulated.install(defaults.CORE, "waves"), []
    for count in (3, 30):
        with tempfile.TemporaryDirectory() as scratch:
            costs.append(cpu_per_wave(collection, count, Path(scratch)))
        print(f"{count} waves: {costs[-1]:.2f} CPU seconds per wave, ratio {costs[-1] / costs[0]:.2f}", flush=True)
