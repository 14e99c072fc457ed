# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an upgrade costs a server that is in use."""

import statistics
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import partial
from http.client import HTTPException
from pathlib import Path
from typing import Any

from common import ToolError

from dbfleet_bench import fleet_data
from dbfleet_bench.cost import descendants
from dbfleet_bench.fleet_data import DATABASE, Shape
from dbfleet_bench.fleets import Bench
from dbfleet_bench.steps import cpu_seconds
from dbfleet_bench.whole.figure import Figure
from dbfleet_bench.whole.server import Server, Upgrade, server
from dbfleet_lab.shell import LabError

BASELINE_SECONDS, QUERY_PAUSE, SAMPLE_PAUSE, MEMORY_PAUSE = 10, 0.5, 0.1, 1
BACKUP_TARGET, CPU_TARGET, MEMORY_TARGET, GROWTH_TARGET = 10, 11.8, 150, 200


@dataclass(frozen=True)
class Measurement:
    upgrade: Upgrade
    figures: list[Figure]
    server_cpu: float
    backup_ratio: float = 0


def sized(shape: Shape, small: bool) -> Shape:
    return replace(shape, hosts=20) if small else shape


@contextmanager
def sampling(read: Callable[[], Any], pause: float) -> Iterator[list[Any]]:
    """Collect readings in a thread. A stopped server gives none."""
    samples, done = [read()], threading.Event()

    def collect() -> None:
        while not done.wait(pause):
            with suppress(LabError, OSError, HTTPException):
                samples.append(read())

    thread = threading.Thread(target=collect)
    thread.start()
    try:
        yield samples
    finally:
        done.set()
        thread.join()


def usage_of(pid: int) -> tuple[float, float, float]:
    """Return the time, the CPU seconds, and the resident MB without mapped files."""
    anonymous = Path(f"/proc/{pid}/status").read_text("utf-8").partition("RssAnon:")[2].split() or [0]
    return time.monotonic(), cpu_seconds(pid), int(anonymous[0]) * 1024 / 1e6


def _dashboard(one: Server, shape: Shape) -> float:
    """Return the milliseconds of a panel that shows the last 15 minutes of a twentieth of the hosts."""
    where = f"role = 'role1' AND time >= {shape.end} - 15m AND time < {shape.end}"
    begun = time.monotonic()
    if not one.client.query(f"SELECT mean(usage0) FROM metric0 WHERE {where} GROUP BY time(1m)", db=DATABASE):
        raise ToolError("The dashboard query returned no rows")
    return 1000 * (time.monotonic() - begun)


def collection_megabytes(init_pid: int) -> float:
    """Return the peak resident memory of the largest module process on a node, including its workers."""
    largest = 0.0
    for pid in descendants(init_pid):
        with suppress(OSError, IndexError):
            if b"AnsiballZ" in Path(f"/proc/{pid}/cmdline").read_bytes():
                kilobytes = Path(f"/proc/{pid}/status").read_text("utf-8").partition("VmHWM:")[2].split()[0]
                largest = max(largest, int(kilobytes) * 1024 / 1e6)
    return largest


def upgrade_in_use(one: Server, shape: Shape) -> Measurement:
    """Upgrade a server while a dashboard queries it."""
    usage = partial(usage_of, one.pid)
    query = partial(_dashboard, one, shape)
    memory = partial(collection_megabytes, one.init_pid)
    query()
    with sampling(usage, SAMPLE_PAUSE) as idle, sampling(query, QUERY_PAUSE) as before:
        time.sleep(BASELINE_SECONDS)
    with (
        sampling(usage, SAMPLE_PAUSE) as used,
        sampling(query, QUERY_PAUSE) as during,
        sampling(memory, MEMORY_PAUSE) as megabytes,
    ):
        upgrade = one.measure_upgrade()
    if not any(megabytes):
        raise ToolError("No process of the collection was seen on the node")
    figures = list(_durations(upgrade))
    figures.append(Figure("The collection's largest process on the node", max(megabytes), "MB", MEMORY_TARGET))
    figures += [*_server(idle, used), *_latency("before", before), *_latency("during", during), *upgrade.estimates()]
    return Measurement(upgrade, figures, server_cpu=used[-1][1] - used[0][1])


def upgrade_when_idle(one: Server) -> Measurement:
    """Upgrade a server without clients, whose queries would leave more garbage in a large heap than the checks do."""
    with sampling(partial(usage_of, one.pid), SAMPLE_PAUSE) as used:
        upgrade = one.measure_upgrade()
    cpu = used[-1][1] - used[0][1]
    figures = [*_durations(upgrade), Figure("Live server's CPU before its stop", cpu, "s", CPU_TARGET)]
    return Measurement(upgrade, [*figures, *memory_growth(used), *upgrade.estimates()], cpu)


def _durations(upgrade: Upgrade) -> Iterator[Figure]:
    yield Figure("Whole run", upgrade.seconds, "s")
    for name, seconds in upgrade.measured.items():
        yield Figure(name.capitalize(), seconds, "s")


def measure(bench: Bench, label: str, shape: Shape, backs_up: bool = True, writes: bool = False) -> Measurement:
    with server(bench, label, shape) as one, fleet_data.writing(one, shape) if writes else nullcontext() as _writer:
        backup = _backup(one) if backs_up else 0
        measured = upgrade_in_use(one, shape)
    if not backup:
        return measured
    ratio = measured.upgrade.seconds / backup
    figure = Figure(f"Whole run against influxd backup -portable ({backup:.1f} s)", ratio, "times", BACKUP_TARGET)
    return replace(measured, figures=[*measured.figures, figure], backup_ratio=ratio)


def _backup(one: Server) -> float:
    script = "date +%s.%N && influxd backup -portable /root/portable >&2 && date +%s.%N && rm -r /root/portable"
    begun, ended = map(float, one.ssh(script).split())
    return ended - begun


def _server(idle: list[tuple[float, float, float]], used: list[tuple[float, float, float]]) -> Iterator[Figure]:
    (idle_seconds, idle_cpu), (seconds, cpu) = (
        (one[-1][0] - one[0][0], one[-1][1] - one[0][1]) for one in (idle, used)
    )
    yield Figure("Live server's CPU before its stop", cpu, "s", CPU_TARGET)
    yield Figure("The clients' share, at the rate before the run", seconds * idle_cpu / idle_seconds, "s")
    yield from memory_growth(used)


def memory_growth(used: list[tuple[float, float, float]]) -> Iterator[Figure]:
    before = used[0][2]
    peak = max(megabytes for _time, _cpu, megabytes in used)
    yield Figure(f"Live server's memory grows from {before:.0f} MB by", peak - before, "MB", GROWTH_TARGET)


def _latency(when: str, samples: list[float]) -> Iterator[Figure]:
    yield Figure(f"Dashboard query {when} the run, median of {len(samples)}", statistics.median(samples), "ms")
    yield Figure(f"Dashboard query {when} the run, slowest", max(samples), "ms")
