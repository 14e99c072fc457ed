# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The downtime of a conversion and of its rollback. The rates are measured with 1.8.10 and 2.9.1 on two cores."""

from __future__ import annotations

from typing import NamedTuple

from ....module_utils._host import clean_stop
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..influxdb.estimates import WAL_RATE, rough


class IndexRates(NamedTuple):
    """What building an index takes."""

    seconds_per_shard: float
    series_per_second: float
    bytes_per_second: float  # of TSM indexes


TSI1 = IndexRates(seconds_per_shard=0.016, series_per_second=100e3, bytes_per_second=35e6)
INMEM = IndexRates(seconds_per_shard=0.002, series_per_second=150e3, bytes_per_second=120e6)

START_SECONDS = 0.6
INSTALL_SECONDS = 2.2
DATABASE_SECONDS = 0.001
"""What each database adds to a start."""
CARRY_SECONDS = 0.006
"""Per shard: a rollback compares its files, and moves those of 2.x aside."""


def size_of(check: Facts, databases: int) -> Facts:
    """Return what the downtime depends on, from a result of influxdb_data_check; {} if that does not have it."""
    size = check.get("size")
    progress = check.get("progress")
    if not size or not progress:
        return {}
    return {**size, "shards": progress["shards_total"], "databases": databases}


def _indexing_seconds(size: Facts, rates: IndexRates) -> float:
    shard_seconds = size["shards"] * rates.seconds_per_shard
    series_seconds = size["series"] / rates.series_per_second
    reading_seconds = size["index_bytes"] / rates.bytes_per_second
    return float(shard_seconds + series_seconds + reading_seconds)


def _start_seconds(size: Facts) -> float:
    return float(START_SECONDS + size["databases"] * DATABASE_SECONDS + size["wal_values"] / WAL_RATE)


def conversion_seconds(size: Facts) -> float:
    """Return the downtime of a conversion, in which 2.x builds the index of every shard."""
    return _start_seconds(size) + _indexing_seconds(size, TSI1)


def rollback_findings(size_at_conversion: Facts, size_now: Facts, index_version: str) -> list[Finding]:
    """Return the estimate for a rollback to 1.x, or [] if neither size is known.

    size_now is the size under 2.x, or {} unless it is known and carried back. index_version is that of 1.x.
    """
    size = size_now or size_at_conversion
    if not size:
        return []
    if index_version == "tsi1":  # only the changed shards are rebuilt
        seconds = _changed_share(size_at_conversion, size_now) * _indexing_seconds(size, TSI1)
    else:
        seconds = _indexing_seconds(size, INMEM)
    # 1.x is installed during the downtime.
    seconds += INSTALL_SECONDS + _start_seconds(size) + size["shards"] * CARRY_SECONDS
    message = f"Expect roughly {rough(seconds)} of downtime, including the installation of 1.x"
    return [finding("estimate", "info", message, "")]


def stop_findings(server: Facts | None) -> list[Finding]:
    """Return the estimate for the stop of a 2.x server, if that may take more than a few seconds."""
    if not server or not server.get("unsaved_deletion"):
        return []
    message = (
        f"Slow queries, scrapers or tasks can add {rough(clean_stop.LIMIT)} of downtime,"
        " because only a clean stop saves the deletion of a measurement"
    )
    return [finding("estimate", "info", message, "")]


def _changed_share(size_at_conversion: Facts, size_now: Facts) -> float:
    """Return the share of the shards that have changed under 2.x: the new ones, and one in each database."""
    if not size_now:
        return 0
    new_shards = max(0, size_now["shards"] - size_at_conversion.get("shards", 0))
    changed_shards = new_shards + size_now["databases"]
    return min(1, changed_shards / max(1, size_now["shards"]))
