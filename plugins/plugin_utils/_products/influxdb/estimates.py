# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rough estimates for the plan.

The rates are from the machine of docs/performance.md, where an estimate should be within a factor of two.
Another machine may differ several times. size and progress are those parts of a result of influxdb_data_check.
"""

from __future__ import annotations

from ....module_utils._influxdb.clients.routes import INPUTS
from ....module_utils._influxdb.trial import shards_to_count
from ....module_utils._text import byte_size
from ..._node.checks import finding
from ..._records import Facts, Finding

# What these take without data.
START_SECONDS = 0.3
TRIAL_SECONDS = 1
VERIFICATION_SECONDS = 2.5
MIGRATION_SECONDS = 30

SHARD_SECONDS = 0.005  # what each shard adds to a start, and again to a trial

# Each rate is per second.
INDEX_RATE = 130e6  # bytes of TSM indexes from which a start builds inmem
OPENING_RATE = 300e6  # bytes of TSM indexes that a start with tsi1 opens
WAL_RATE = 400e3  # values of the WAL that a start replays
QUERY_RATE = 16000  # series that are queried one by one
CONVERTED_QUERY_RATE = 8000  # the same after a conversion to 2.x
LOOKUP_RATE = 75000  # series of cold shards that are only looked up in a tsi1 index
CHECK_RATE = 120e6  # bytes of TSM indexes whose blocks the check examines
LISTING_RATE = 200e6  # bytes of TSM indexes whose series a later pass lists
READ_RATE = 800e6  # bytes of files of which the verification takes a checksum, unless the disk is slower
FILE_RATE = 35e6  # bytes of shards that a migration copies and compares as files
VALUE_RATE = 1.3e6  # the same by value

MINUTE = 60
HOUR = 3600
GIGABYTE = 1e9

STALLS_STOP = {INPUTS["collectd"], INPUTS["udp"]}
"""An unfinished batch of these inputs blocks the shutdown until its time limit."""


def rough(seconds: float) -> str:
    """Format a duration coarsely, so that similar nodes share a line of the plan."""
    if seconds < MINUTE:
        return f"{_round_coarsely(seconds)} s"
    minutes = seconds / MINUTE
    if minutes < 90:
        return f"{_round_coarsely(minutes)} min"
    return f"{_round_coarsely(seconds / HOUR)} h"


def _round_coarsely(amount: float) -> int:
    """Round to a whole number of at least 1, and from 10 on to a multiple of 5."""
    if amount < 10:
        return max(1, round(amount))
    return 5 * round(amount / 5)


def _gigabytes(size: float) -> str:
    if size < GIGABYTE / 10:
        return "less than 0.1 GB"
    return f"{size / GIGABYTE:.1f} GB"


def _restart_seconds(size: Facts, progress: Facts) -> float:
    seconds = START_SECONDS + SHARD_SECONDS * progress["shards_total"]
    seconds += size["inmem_index_bytes"] / INDEX_RATE + size["wal_values"] / WAL_RATE
    tsi1_index_bytes = size["index_bytes"] - size["inmem_index_bytes"]
    return float(seconds + tsi1_index_bytes / OPENING_RATE)


def _query_seconds(size: Facts, sampled: int, is_conversion: bool) -> float:
    """Return the time to show that a restarted server serves the shards. sampled: the series that a sample covers."""
    cold = size.get("cold_series", 0)
    if is_conversion:  # each shard gets an index of its own, of which the check knows nothing
        return float(cold / LOOKUP_RATE + (size["series"] - cold) / CONVERTED_QUERY_RATE)
    looked_up = max(0, cold - sampled)
    queried = size["series"] - sampled - looked_up
    listing = size.get("listed_bytes", 0) / LISTING_RATE
    return float(looked_up / LOOKUP_RATE + queried / QUERY_RATE + listing)


def _read_seconds(size: Facts, progress: Facts) -> float:
    """Return the time to read all files again."""
    own_work = size["index_bytes"] / CHECK_RATE + progress["series_done"] / QUERY_RATE
    # What the check took beyond its own work, it waited for the disk or the server.
    waiting = size["seconds"] - own_work
    return float(max(progress["bytes_total"] / READ_RATE, waiting))


def _count_seconds(size: Facts, progress: Facts) -> float:
    """Return the time that a trial takes to count the values of all shards."""
    index_seconds = size["index_bytes"] / shards_to_count.INDEX_RATE
    data_seconds = progress["bytes_total"] / shards_to_count.BYTE_RATE
    return float(index_seconds + data_seconds)


def upgrade(check: Facts, conversion_seconds: float = 0) -> list[Finding]:
    """Return the estimate for a node with a snapshot; [] if its result of influxdb_data_check lacks the sizes.

    conversion_seconds is the downtime of a conversion to 2.x. Without it, the change is a restart.
    """
    size = check.get("size")
    progress = check.get("progress")
    if not size or not progress:
        return []
    is_conversion = bool(conversion_seconds)
    downtime = conversion_seconds if is_conversion else _restart_seconds(size, progress)

    verification = VERIFICATION_SECONDS + _read_seconds(size, progress)
    verification += _query_seconds(size, size.get("sampled_after_trial", 0), is_conversion)

    trial = TRIAL_SECONDS + downtime + SHARD_SECONDS * progress["shards_total"]
    counts_all_shards = check.get("full_census") or not size.get("is_reported", True)
    if counts_all_shards:
        trial += _count_seconds(size, progress)
        possible_counting = 0.0
    else:
        trial += _query_seconds(size, size.get("sampled_series", 0), is_conversion)
        # Only the trial finds out which shards have changed since the server's start.
        possible_counting = min(_count_seconds(size, progress), shards_to_count.BUDGET_SECONDS)

    message = (
        f"For {_gigabytes(progress['bytes_total'])} of data, expect roughly {rough(downtime)} of downtime and"
        f" {rough(verification)} of verification while the server runs."
        f" A trial on a clone, if one runs, adds {rough(trial)} to staging"
    )
    if possible_counting >= 1:
        message += f", and up to {rough(possible_counting)} more for recently changed shards"
    if check.get("deferred", {}).get("shards"):
        message += ". Before a trial, and so with --check, only samples of the series are queried"
    if check.get("has_queries"):
        message += ". Comparing queries can add minutes"
    used_endpoints = {use["endpoint"] for use in check.get("usage", {}).get("uses", ())}
    if stalling_inputs := sorted(used_endpoints & STALLS_STOP):
        message += f". The stop can take 30 s longer while clients send to {' and '.join(stalling_inputs)}"
    return [finding("estimate", "info", message, "")]


def migration(due_bytes: Facts, replicas: int, joins: bool) -> Finding:
    """Return the estimate for the result due_bytes of influxdb_transfer. joins: the server becomes a data node."""
    file_bytes = due_bytes["files"]
    value_bytes = due_bytes["values"]
    amounts = []
    if file_bytes:
        amounts.append(f"{byte_size(file_bytes)} is copied as files")
    if value_bytes:
        amounts.append(f"{byte_size(value_bytes)} is copied point by point")
    duration = rough(MIGRATION_SECONDS + file_bytes / FILE_RATE + value_bytes / VALUE_RATE)
    availability = "all of it downtime" if joins else "while the server runs"
    needed = byte_size((file_bytes + value_bytes) * replicas)
    message = (
        f"Copying and comparing takes roughly {duration}, {availability}: {' and '.join(amounts)}."
        f" The data nodes need {needed} for that in all"
    )
    return finding("estimate", "info", message, "")
