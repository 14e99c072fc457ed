# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure on loopback how much memory each check adds to a live InfluxDB 1.x. Run "make dev" first.

.venv/bin/python tests/bench/live_memory.py INFLUXD

The server has the usual downsampling query, but does not run it, so that all growth is due to the checks.
"""

from __future__ import annotations

import argparse
import tempfile
import time
from functools import partial
from multiprocessing import get_context
from pathlib import Path

from live_checks import LiveChecks

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.resources import process_memory
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify.index_coverage import LIVE_MOST_SERIES
from dbfleet_lab.datasets import telegraf
from dbfleet_lab.loopback.influxd import Influxd

TARGET_MB = 200
SHAPES = {
    "telegraf": telegraf.Telegraf(),
    "one_measurement": telegraf.Telegraf(hosts=20000, measurements=1),
    "largest_lookup": telegraf.Telegraf(hosts=LIVE_MOST_SERIES, measurements=1, fields=1, points=2),
    "full_blocks": telegraf.Telegraf(hosts=10000, measurements=1, fields=1, points=1000),
}


def peak_during(check, pid):
    """Return the most MB that a process has while a check runs, without mapped files."""
    child = get_context("fork").Process(target=check)
    child.start()
    peak = 0
    while child.is_alive():
        peak = max(peak, process_memory(pid))
        time.sleep(0.01)
    if child.exitcode:
        raise SystemExit("The check has failed.")
    return peak / 1e6


def measure(binary, shape, index, directory):
    config = {"data": {"index-version": index}, "continuous_queries": {"enabled": False}}
    with Influxd(directory / "server", binary, config) as server:
        SHAPES[shape].load(server.client())
        telegraf.add_downsampling(server.client())
        server.flush()
        server.restart()  # the heap that the loading has left would hide the growth
        idle = process_memory(server.process.pid) / 1e6
        checks = LiveChecks(server, directory)
        steps = {
            "lookups": partial(checks.data_check, query_all=False),
            "data check": checks.data_check,
            "trial": partial(checks.trial, full_census=True),
            "baseline": checks.service_baseline,
        }
        for name, check in steps.items():
            begun = time.monotonic()
            peak = peak_during(check, server.process.pid)
            verdict = "met" if peak - idle <= TARGET_MB else "MISSED"
            print(
                f"{shape:16}{index:6}{name:11}{time.monotonic() - begun:5.0f} s  idle {idle:4.0f} MB  "
                f"added {peak - idle:5.0f} MB  {peak / idle:5.1f} x idle  target {verdict}",
                flush=True,
            )


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("influxd", type=Path)
    parser.add_argument("--shapes", nargs="+", choices=SHAPES, default=list(SHAPES))
    parser.add_argument("--indexes", nargs="+", default=["inmem", "tsi1"])
    options = parser.parse_args()
    for shape in options.shapes:
        for index in options.indexes:
            with tempfile.TemporaryDirectory() as directory:
                measure(options.influxd.absolute(), shape, index, Path(directory))


if __name__ == "__main__":
    main()
