# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what would fail the migration after 0.8 has admitted clients, when there is no automatic rollback.

Three things would: series whose names 0.8 cannot migrate, points with future times, and too low a limit of open files.
The need for open files is an estimate, which assumes that shards are spread evenly over the servers. If the series or
the limit cannot be read, that is a blocker too.
Throughout this file, result is that of influxdb_legacy_info with the part migration, failed or not.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ....module_utils._errors import error_in, name_list
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.legacy.shard_space import MICROSECONDS, shard_duration
from ....module_utils._text import plural
from ..._node.checks import finding
from ..._records import Facts, Finding
from .node import LegacyNode
from .spaces import Space, planned_spaces

FILES_PER_SHARD = 4
"""LevelDB keeps its lock, its manifest and two logs open."""
OTHER_FILES = 100
"""For the clients, the WAL and the old shard that is being read."""
MOST_LISTED = 50
"""The operator must deal with each series, and has no query that finds them all."""
OPEN_FILES = re.compile(r"^Max open files +(\d+)", re.MULTILINE)
NO_FILE_LIMIT = re.compile(r"^Max open files +unlimited", re.MULTILINE)


class _TimeRange(NamedTuple):
    start: int  # Unix time
    end: int


def check_data(result: Facts) -> Iterator[Finding]:
    """Yield the findings about series and points that 0.8 does not migrate."""
    if "migration" not in result:
        cause = error_in(result).problem
        message = f"The series of 0.7 could not be inspected: {cause}"
        yield finding(
            "migration-unchecked",
            "blocker",
            message,
            "fix the cause, or accept that the migration may fail",
            subjects=["series"],
        )
        return
    if unmigratable := result["migration"]["unmigratable"]:
        names = _list_series(unmigratable)
        message = f"0.8 cannot migrate these series, which have \\, \" or ~ in their name, or ~ in a column's: {names}"
        remedy = 'copy their points to other names, then run: delete from /REGEX/, or for a ~: drop series "NAME"'
        yield finding("series-names", "error", message, remedy)
    if future := result["migration"]["future"]:
        count = sum(series["points"] for series in future)
        points = plural(count, "point")
        message = f"0.8 does not migrate points with future times: {points} in {_list_series(future)}"
        remedy = "export them and write them again after the upgrade; accept this finding to leave them behind"
        subjects = [f"{series['database']}/{series['series']}" for series in future]
        yield finding("future-points", "blocker", message, remedy, subjects=subjects, amount=count)


def _list_series(entries: Sequence[Facts]) -> str:
    return name_list([f"{entry['series']} (database {entry['database']})" for entry in entries], MOST_LISTED)


def check_open_files(node: LegacyNode, result: Facts, requested_spaces: Facts, limits: str) -> Iterator[Finding]:
    """Yield a blocker if 0.8 would need more open files than the server may have. limits: its /proc/PID/limits."""
    if "migration" not in result or NO_FILE_LIMIT.search(limits):
        return
    match = OPEN_FILES.search(limits)
    if not match:
        yield unknown(
            "limits-unchecked",
            "whether 0.8 may open enough files for its shards",
            "the limits of the server's process cannot be read",
            f"make sure that the service may open {FILES_PER_SHARD} files for each shard, then add limits-unchecked to fleet_accept",
            subjects=[],
        )
        return
    limit = match[1]

    server = node["server"]
    metadata = server["metadata"]
    spaces = planned_spaces(metadata["databases"], requested_spaces, node["settings"], metadata["servers"])
    new_shards = _estimate_new_shards(server, result["migration"]["contents"], spaces, requested_spaces)
    shards = new_shards + len(server["storage"]["old_shards"])
    open_shards = shards
    if node["settings"]["max_open_shards"]:
        open_shards = min(shards, node["settings"]["max_open_shards"])

    needed = FILES_PER_SHARD * open_shards + OTHER_FILES
    if needed > int(limit):
        message = (
            f"0.8 will have about {shards} shards here and need {needed} open files, but the service's limit is {limit}"
        )
        remedy = "raise the limit and restart InfluxDB, or set max-open-shards in [storage]"
        yield finding("open-files", "blocker", message, remedy, subjects=[])


def _estimate_new_shards(
    server: Facts, contents: Facts, spaces: Mapping[str, Sequence[Space]], requested_spaces: Facts
) -> int:
    """Return this node's share of the shards that the migration creates.

    0.7 shares a shard between all databases, while 0.8 has one for each database, space and period. contents lists for
    each old shard its pairs of database and term (short_term or long_term).
    """
    time_ranges = {shard["id"]: _TimeRange(shard["start"], shard["end"]) for shard in server["shards"]}
    shards_per_period = {}
    for directory_name, pairs in contents.items():
        shard_id = int(directory_name) if directory_name.isdigit() else 0
        time_range = time_ranges.get(shard_id, _TimeRange(0, 0))
        for database, term in pairs:
            for space in spaces.get(database, ()):
                # Any of the requested spaces may get series, while the derived ones are named after the terms.
                if database not in requested_spaces and space["name"] != term:
                    continue
                for period in _periods(time_range, space):
                    shards_per_period[database, space["name"], period] = space["split"] * space["replicationFactor"]
    return math.ceil(sum(shards_per_period.values()) / server["metadata"]["servers"])


def _periods(time_range: _TimeRange, space: Space) -> range:
    """Return the numbers of a space's shard periods that overlap a time range, counted from 1970."""
    seconds = shard_duration(space["shardDuration"]) / MICROSECONDS["s"]
    return range(time_range.start // seconds, math.ceil(time_range.end / seconds))
