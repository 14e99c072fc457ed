# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rough estimates for the plan. The rates are those of docs/performance.md, so another machine may differ several times."""

from __future__ import annotations

from ansible.module_utils.common.text.formatters import bytes_to_human

from ....module_utils._influxdb.clients.routes import INPUTS
from ....module_utils._influxdb.trial import shards_to_count
from ..._node.checks import finding
from ..._records import Facts, Finding

START_SECONDS, SHARD_SECONDS = 0.3, 0.005
TRIAL_SECONDS, VERIFICATION_SECONDS, MIGRATION_SECONDS = 1, 2.5, 30
"""What these take without data."""
INDEX_RATE, WAL_RATE = 130e6, 400e3
"""Bytes of TSM indexes from which a start builds inmem in a second, and values of the WAL that it replays."""
OPENING_RATE = 300e6
"""Bytes of TSM indexes that a start with tsi1 opens in a second."""
QUERY_RATE, CONVERTED_QUERY_RATE = 16000, 8000
"""Series per second that are queried one by one, and the same after a conversion to 2.x."""
CHECK_RATE, LISTING_RATE = 120e6, 200e6
"""Bytes of TSM indexes per second whose blocks the check examines, and whose series a later pass lists."""
READ_RATE = 800e6
"""Bytes of files per second of which the verification takes a checksum, unless the disk is slower."""
FILE_RATE, VALUE_RATE = 35e6, 1.3e6
"""Bytes of shards that a migration copies and compares in a second, as files and by value."""
STALLS_STOP = {INPUTS["collectd"], INPUTS["udp"]}
"""An unfinished batch of these inputs blocks the shutdown until its time limit."""


def rough(seconds: float) -> str:
    """Round coarsely, so that similar nodes share a line of the plan."""
    for unit, length, limit in (("s", 1, 60), ("min", 60, 90), ("h", 3600, float("inf"))):
        amount = seconds / length
        if amount < limit:
            return f"{max(1, round(amount)) if amount < 10 else 5 * round(amount / 5)} {unit}"
    return ""


def gigabytes(size: float) -> str:
    return f"{size / 1e9:.1f} GB" if size >= 1e8 else "less than 0.1 GB"


def _query_seconds(size: Facts, sampled: int, is_conversion: bool) -> float:
    """Return the time to show that a restarted server serves the shards. sampled: the series of which a sample suffices."""
    if is_conversion:  # each shard gets an index of its own, of which the check knows nothing
        return float(size["series"] / CONVERTED_QUERY_RATE)
    return float((size["series"] - sampled) / QUERY_RATE + size.get("listed_bytes", 0) / LISTING_RATE)


def _read_seconds(size: Facts, progress: Facts) -> float:
    """Return the time to read all files again. What the check took beyond its own work, it waited for the disk or the server."""
    own_work = size["index_bytes"] / CHECK_RATE + progress["series_done"] / QUERY_RATE
    return float(max(progress["bytes_total"] / READ_RATE, size["seconds"] - own_work))


def upgrade(check: Facts, downtime: float = 0) -> list[Finding]:
    """Return the estimate for a node with a snapshot, from its result of influxdb_data_check. downtime: unless it is a restart."""
    size, progress = check.get("size"), check.get("progress")
    if not size or not progress:
        return []
    start = START_SECONDS + SHARD_SECONDS * progress["shards_total"]
    start += size["inmem_index_bytes"] / INDEX_RATE + size["wal_values"] / WAL_RATE
    start += (size["index_bytes"] - size["inmem_index_bytes"]) / OPENING_RATE
    start = downtime or start
    is_conversion = bool(downtime)
    verification = VERIFICATION_SECONDS + _read_seconds(size, progress)
    verification += _query_seconds(size, size.get("sampled_after_trial", 0), is_conversion)
    trial = TRIAL_SECONDS + start + SHARD_SECONDS * progress["shards_total"]
    census = size["index_bytes"] / shards_to_count.INDEX_RATE + progress["bytes_total"] / shards_to_count.BYTE_RATE
    if check.get("full_census") or not size.get("is_reported", True):
        trial += census
        possible_counts = 0.0
    else:
        # Only the trial finds out which shards have changed since the server's start.
        possible_counts = min(census, shards_to_count.BUDGET_SECONDS)
        trial += _query_seconds(size, size.get("sampled_series", 0), is_conversion)
    message = (
        f"For {gigabytes(progress['bytes_total'])} of data, expect roughly {rough(start)} of downtime and {rough(verification)} of"
        f" verification while the server runs. A trial, where one runs, adds {rough(trial)} to staging"
    )
    if possible_counts >= 1:
        message += f", and up to {rough(possible_counts)} more for recently changed shards"
    if inputs := sorted({use["endpoint"] for use in check.get("usage", {}).get("uses", ())} & STALLS_STOP):
        message += f". The stop can take 30 s longer while clients send to {' and '.join(inputs)}"
    return [finding("estimate", "info", message, "")]


def migration(due_bytes: Facts, replicas: int, joins: bool) -> Finding:
    """Return the estimate for the result due_bytes of influxdb_transfer."""
    files, values = due_bytes["files"], due_bytes["values"]
    parts = [f"{bytes_to_human(size)} {how}" for size, how in ((files, "as files"), (values, "by value")) if size]
    duration = rough(MIGRATION_SECONDS + files / FILE_RATE + values / VALUE_RATE)
    message = (
        f"Copying and comparing takes roughly {duration}, {'all of it downtime' if joins else 'while the server runs'}:"
        f" {' and '.join(parts)}."
        f" The data nodes need {bytes_to_human((files + values) * replicas)} for that in all"
    )
    return finding("estimate", "info", message, "")
