# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data of hosts with Telegraf's system inputs: nine series with 100 fields in all, up to the current week."""

import random
import time
from collections.abc import Iterator
from dataclasses import dataclass

from dbfleet_bench.fleet_data import MONDAY, WEEK, Shape


@dataclass(frozen=True)
class Input:
    """series: a template for the host. The others have the names of the fields."""

    series: str
    integers: str = ""
    floats: str = ""
    strings: str = ""


INPUTS = (
    Input(
        "cpu,cpu=cpu-total,host={}",
        floats="usage_guest usage_guest_nice usage_idle usage_iowait usage_irq usage_nice usage_softirq usage_steal"
        " usage_system usage_user",
    ),
    Input("disk,host={},path=/", "free inodes_free inodes_total inodes_used total used", "used_percent"),
    Input(
        "diskio,host={},name=sda",
        "io_time iops_in_progress merged_reads merged_writes read_bytes read_time reads weighted_io_time write_bytes"
        " write_time writes",
    ),
    Input("kernel,host={}", "boot_time context_switches entropy_avail interrupts processes_forked"),
    Input(
        "mem,host={}",
        "active available buffered cached commit_limit committed_as dirty free high_free high_total huge_page_size"
        " huge_pages_free huge_pages_total inactive low_free low_total mapped page_tables shared slab sreclaimable"
        " sunreclaim swap_cached swap_free swap_total total used vmalloc_chunk vmalloc_total vmalloc_used write_back"
        " write_back_tmp",
        "available_percent used_percent",
    ),
    Input(
        "net,host={},interface=eth0", "bytes_recv bytes_sent drop_in drop_out err_in err_out packets_recv packets_sent"
    ),
    Input("processes,host={}", "blocked dead idle paging running sleeping stopped total total_threads unknown zombies"),
    Input("swap,host={}", "free in out total used", "used_percent"),
    Input("system,host={}", "n_cpus n_unique_users n_users uptime", "load1 load15 load5", "uptime_format"),
)


@dataclass(frozen=True)
class Telegraf(Shape):
    """hot_week: the number of weeks from MONDAY to the hot shard."""

    measurements: int = len(INPUTS)
    hot_week: int = (time.time_ns() - MONDAY) // WEEK

    @property
    def start(self) -> int:
        return MONDAY + (self.hot_week - len(self.cold)) * WEEK

    def series(self, measurement: int, host: int) -> str:
        return INPUTS[measurement].series.format(f"web{host:04d}")

    def values(self, measurement: int, number: int, rng: random.Random) -> Iterator[str]:
        for name in INPUTS[measurement].integers.split():
            yield f"{name}={number * 1000 + rng.randrange(1000)}i"
        for name in INPUTS[measurement].floats.split():
            yield f"{name}={rng.uniform(0, 100):.2f}"
        for name in INPUTS[measurement].strings.split():
            yield f'{name}="9 days, 3:{number // 6 % 60:02d}"'
