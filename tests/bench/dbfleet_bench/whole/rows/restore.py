# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The whole restore of a small server, against an earlier release. With little data, the collection's own work shows."""

import statistics
import time
from collections.abc import Iterator
from dataclasses import replace

import user
from common import ToolError

from dbfleet_bench.fleets import Bench
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.rows import backup
from dbfleet_bench.whole.rows.empty import SHAPE
from dbfleet_bench.whole.server import STORAGE, Server, server

RELEASE = "96a06ce9"
PAIRS = 3
ELAPSED = "Elapsed time"
CPU = "Controller's CPU"


def _restore(one: Server) -> dict[str, float]:
    """Restore the node's backup as if for the first time, and return the seconds by measure."""
    moved_aside = f"{STORAGE}/*.dbfleet-newer-*"
    one.ssh(f"rm -rf /var/lib/dbfleet {moved_aside}")
    settings = {"fleet_backup_dir": backup.DIRECTORY, "fleet_accept": "restore-replaces", "ansible_pipelining": False}
    settings["fleet_report_dir"] = str(one.bench.folder / "reports" / one.label)
    command = one.bench.installation.command("restore", one.inventory, settings)
    begun = time.monotonic()
    finished = one.run([*command, "--limit", "influx1"], "restore")
    seconds = time.monotonic() - begun
    if not one.ssh(f"find {moved_aside} -maxdepth 0 || true"):
        raise ToolError(f"{one.label}: the run has replaced no data")
    return {ELAPSED: seconds, CPU: finished.cpu_seconds}


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    benches = {RELEASE: replace(bench, installation=user.release(bench.installation, RELEASE)), "checkout": bench}
    samples: dict[str, list[dict[str, float]]] = {version: [] for version in benches}
    with server(benches[RELEASE], "restore", SHAPE) as one:
        backup.play(one)
        for pair in range(1 if small else PAIRS):
            for version in sorted(benches, reverse=pair % 2 == 1):
                samples[version].append(
                    _restore(replace(one, bench=benches[version], label=f"restore-{version}-{pair}"))
                )
    for name in (ELAPSED, CPU):
        before = statistics.median(sample[name] for sample in samples[RELEASE])
        now = statistics.median(sample[name] for sample in samples["checkout"])
        yield Figure(f"{name}: {now:.1f} s against {before:.1f} s", now / before, "times", at_most=1)
