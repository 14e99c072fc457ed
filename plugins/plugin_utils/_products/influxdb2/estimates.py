# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The downtime of a conversion and of its rollback. The rates are measured with 1.8.10 and 2.9.1 on two cores."""

from __future__ import annotations

from ..._node.checks import finding
from ..._records import Facts, Finding
from ..influxdb.estimates import WAL_RATE, rough

START_SECONDS, INSTALL_SECONDS, DATABASE_SECONDS = 0.6, 2.2, 0.001
TSI1, INMEM = (0.016, 100e3, 35e6), (0.002, 150e3, 120e6)
"""What building an index takes: seconds per shard, series per second, and bytes of TSM indexes per second."""
CARRY_SECONDS = 0.006
"""Per shard: a rollback compares its files, and moves those of 2.x aside."""


def size_of(check: Facts, databases: int) -> Facts:
    """Return what the downtime depends on, from a result of influxdb_data_check."""
    size, progress = check.get("size"), check.get("progress")
    return {**size, "shards": progress["shards_total"], "databases": databases} if size and progress else {}


def _indexing(size: Facts, rates: tuple[float, float, float]) -> float:
    return float(size["shards"] * rates[0] + size["series"] / rates[1] + size["index_bytes"] / rates[2])


def _start(size: Facts) -> float:
    return float(START_SECONDS + size["databases"] * DATABASE_SECONDS + size["wal_values"] / WAL_RATE)


def conversion(size: Facts) -> float:
    """2.x builds the index of every shard."""
    return _start(size) + _indexing(size, TSI1)


def rollback(then: Facts, now: Facts, index_version: str) -> list[Finding]:
    """then: the size at the conversion. now: that under 2.x, if it is known and carried back.

    1.x is installed during the downtime. With tsi1 it rebuilds only the changed shards: the new ones, and one in each database.
    """
    if not (size := now or then):
        return []
    changed = max(0, now["shards"] - then.get("shards", 0)) + now["databases"] if now else 0
    share = min(1, changed / max(1, size["shards"]))
    seconds = share * _indexing(size, TSI1) if index_version == "tsi1" else _indexing(size, INMEM)
    seconds += INSTALL_SECONDS + _start(size) + size["shards"] * CARRY_SECONDS
    message = f"Expect roughly {rough(seconds)} of downtime, including the installation of 1.x"
    return [finding("estimate", "info", message, "")]
