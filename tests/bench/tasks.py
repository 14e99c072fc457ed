# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare a conversion whose 20 continuous queries become verified tasks with one that translates none. See README.md."""

from __future__ import annotations

import argparse
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from conftest import fleets
from influxdb2_fleet import NODE, verified
from task_translation import ID, OTHER_BLOCKERS, start, without_own_queries

from dbfleet_lab.datasets import downsampling

TARGET = 0.25


def convert(translates):
    """Return the seconds of a whole run on a fresh node, of its phase stage, and of its downtime."""
    with tempfile.TemporaryDirectory() as folder, contextmanager(fleets)(Path(folder), "bench-") as fleet:
        one = start(fleet)
        del one.variables["influxdb_catch_up_delay"]
        without_own_queries(one)
        downsampling.create(one.client(), downsampling.PLAIN)
        with downsampling.writing(one.client, int(time.time()) - 600):
            began = time.monotonic()
            run = verified(one.run(influxdb_translate_queries=translates, fleet_accept=[*OTHER_BLOCKERS, ID]))
            seconds = time.monotonic() - began
        created = [name for finding in run.findings("tasks-created") for name in finding["subjects"]]
        assert len(created) == (len(downsampling.PLAIN) if translates else 0), run.text
        node = run.nodes[NODE]
        stage = sum(entry["ended"] - entry["started"] for entry in node["timeline"] if entry["phase"] == "stage")
        return seconds, stage, node["swap"]["downtime"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    samples = {False: [], True: []}
    for turn in range(options.repeat):
        for translates in (False, True) if turn % 2 == 0 else (True, False):
            samples[translates].append(convert(translates))
            print(
                "tasks: {}, run {:.1f} s, stage {:.1f} s, downtime {:.2f} s".format(
                    translates, *samples[translates][-1]
                )
            )
    (run, stage, downtime), (own_run, own_stage, own_downtime) = (
        map(median, zip(*samples[translates], strict=True)) for translates in (False, True)
    )
    added = own_stage - stage
    print(f"The trial of the tasks adds {added:.1f} s, {added / run:.2f} of {run:.1f} s (target: {TARGET})")
    print(f"The whole run takes {own_run:.1f} s, with the wait for the writers and the backfill")
    print(f"Downtime: {own_downtime:.2f} s with tasks, {downtime:.2f} s without")


if __name__ == "__main__":
    main()
