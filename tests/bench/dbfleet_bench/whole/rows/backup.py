# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The full backup, against copying the files and checksumming both copies."""

import json
import statistics
import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from common import ToolError

from dbfleet_bench.fleets import Bench
from dbfleet_bench.size import FLEET
from dbfleet_bench.whole import production
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import STORAGE, Server, server

DIRECTORY = "/mnt/backups"
SETTING = ["-e", f"fleet_backup_dir={DIRECTORY}"]
TIME_TARGET = 1.5
BANDWIDTH = 20
TENTH = replace(FLEET, hosts=FLEET.hosts // 10)


def by_hand_seconds(one: Server) -> float:
    """Return the median seconds of three copies, each with the package, as a backup has it."""
    sources = f"{STORAGE}/meta {STORAGE}/data {STORAGE}/wal {DIRECTORY}/*/*/package"
    work = f"cp -a {sources} /mnt/copy && find {sources} /mnt/copy -type f -exec sha256sum {{}} + > /dev/null"
    samples = []
    for _run in range(3):
        script = f"mkdir /mnt/copy && sync && date +%s.%N && {work} && date +%s.%N && rm -r /mnt/copy"
        begun, ended = map(float, one.ssh(script).split())
        samples.append(ended - begun)
    return statistics.median(samples)


def play(one: Server, *options: str) -> float:
    """Run the playbook into an empty directory, and return its seconds."""
    one.ssh(f"rm -rf {DIRECTORY} && mkdir {DIRECTORY} && sync")
    command = [word.replace("dbfleet.upgrade.influxdb", "dbfleet.upgrade.backup") for word in map(str, one.upgrade())]
    begun = time.monotonic()
    one.run([*command, *SETTING, *options, "-e", "ansible_pipelining=false"], "backup")
    return time.monotonic() - begun


def _back_up(one: Server, *options: str) -> tuple[float, float, float]:
    """Return the seconds of copying and reading back, the MB of the backup, and those of the largest process."""
    with production.sampling(partial(production.collection_megabytes, one.init_pid), 0.5) as megabytes:
        play(one, *options)
    if not any(megabytes):
        raise ToolError("No process of the collection was seen on the node")
    manifest = json.loads(one.ssh(f"cat {DIRECTORY}/*/*/manifest.json"))
    return manifest["ended"] - manifest["began"], manifest["bytes"] / 1e6, max(megabytes)


def _cost(one: Server) -> Iterator[Figure]:
    seconds, size, memory = _back_up(one)
    by_hand = by_hand_seconds(one)
    label = f"{size:.0f} MB in {seconds:.1f} s, against cp and sha256sum ({by_hand:.1f} s)"
    yield Figure(label, seconds / by_hand, "times", TIME_TARGET)
    yield Figure("The collection's largest process on the node", memory, "MB", production.MEMORY_TARGET)


def measure(bench: Bench, small: bool) -> Iterator[Figure]:
    with server(bench, "backup-tenth", production.sized(TENTH, small)) as one:
        yield from _cost(one)
        seconds, size, _memory = _back_up(one, "-e", f"fleet_bandwidth={BANDWIDTH}")
        yield Figure("Copied and read back with fleet_bandwidth", 2 * size / seconds, "MB/s", BANDWIDTH)
    with server(bench, "backup", production.sized(FLEET, small)) as one:
        yield from _cost(one)
