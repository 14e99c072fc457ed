# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Routes writes and queries to local and remote shards."""

from __future__ import absolute_import, division, print_function, unicode_literals

__metaclass__ = type

import re
from collections import OrderedDict

from influxdb_sim import durations
from influxdb_sim.cluster import call
from influxdb_sim.configuration import LONG, SHORT, go_date
from influxdb_sim.errors import ApiError
from influxdb_sim.query import FOREVER

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    from influxdb_sim.leveldb import Point  # noqa: F401 (read by type comments)
    from influxdb_sim.node import Node  # noqa: F401 (read by type comments)

LONG_TERM_SERIES = re.compile("^[A-Z]")
# The real 0.7.3 did not list a database with one series among 19 shards, but listed one with two series among 13. The
# actual rule is unknown.
LISTED_SHARDS = 16


class Coordinator:
    """The data operations of the API and the migration."""

    def __init__(self, node):
        # type: (Node) -> None
        self._node = node
        self._configuration = node.configuration

    def write(self, database, series, points):
        # type: (str, str, List[Point]) -> None
        """Write points to their shards, newest first, creating missing shards."""
        batches = OrderedDict()  # type: Dict[int, List[Point]]
        for point in sorted(points, key=lambda point: -point[0]):
            batches.setdefault(self._shard(database, series, point[0])["id"], []).append(point)
        for number, batch in batches.items():
            content = {"shards": [number], "series": [database, series], "points": batch}
            for server in self._configuration.shards[number]["servers"]:
                self._call(server, "/write", content)

    def names(self, database):
        # type: (str) -> List[str]
        """The series of a database, those of the latest shards first."""
        listed = self._call_all(self._configuration.shards_of(database), "/names", {"database": database})
        return list(OrderedDict.fromkeys(name for names in listed for name in names))

    def listed_names(self, database):
        # type: (str) -> List[str]
        """Return the result of `list series` in 0.7.3, which is wrongly empty for some databases."""
        names = self.names(database)
        return [] if len(names) == 1 and len(self._configuration.shards) > LISTED_SHARDS else names

    def points(self, database, series, names, start, end):
        # type: (str, str, List[str], int, int) -> List[Point]
        """Return a series' points, newest first. `names` lists all series in the query."""
        found = self._call_all(
            self.shards_between(database, names, start, end), "/points", {"series": [database, series]}
        )
        return sorted((point for points in found for point in points), key=lambda point: (-point[0], -point[1]))

    def columns(self, database, series, names):
        # type: (str, str, List[str]) -> Set[str]
        """Return every column that a series has ever had."""
        return {column for point in self.points(database, series, names, -FOREVER, FOREVER) for column in point[2]}

    def shards_between(self, database, names, start, end):
        # type: (str, List[str], int, int) -> List[Dict[str, Any]]
        """Return the shards that a query for these series and times reads.

        0.8 uses a binary search, which misses some shards if their durations differ.
        """
        shards = self._readable(database, names)
        if not self._node.release.has_spaces:
            return [shard for shard in shards if _begins(shard, end) and not _is_over(shard, start)]
        shards = shards[_first(shards, lambda shard: _begins(shard, end)) :]
        return shards[: _first(shards, lambda shard: _is_over(shard, start))]

    def _readable(self, database, names):
        # type: (str, List[str]) -> List[Dict[str, Any]]
        """Return the shards to read. 0.8 reads only the first matching space, even if others have points."""
        shards = self._configuration.shards_of(database)
        if not self._node.release.has_spaces:
            return shards
        spaces = [self._configuration.matching_space(database, name) for name in names]
        wanted = [(database, space["name"]) for space in spaces if space]
        return [shard for shard in shards if (shard["database"], shard["space"]) in wanted]

    def delete(self, database, series=None, start=-FOREVER, end=FOREVER):
        # type: (str, Optional[str], int, int) -> None
        """Remove points of one series or of all, on all servers."""
        content = {"database": database, "name": series, "start": start, "end": end}
        for server in self._configuration.servers:
            self._call(server["id"], "/delete", content)

    def answer(self, path, content):
        # type: (str, Dict[str, Any]) -> Any
        """Handle a call to this server's shards."""
        store = self._node.datastore
        if path == "/delete":
            return store.delete(content["database"], content["name"], content["start"], content["end"])
        if any(number not in store for number in content["shards"]):
            self._node.raft.wait_until_applied()
        shards = [store[number] for number in content["shards"]]
        if path == "/names":
            return [shard.names(content["database"]) for shard in shards]
        database, name = content["series"]
        if path == "/points":
            return [shard.points((database, name)) for shard in shards]
        for shard in shards:
            shard.write((database, name), content["points"], self._node.id)
        return None

    def _shard(self, database, series, moment):
        # type: (str, str, int) -> Dict[str, Any]
        owner, space, duration, copies = self._place(database, series)
        shard = self._configuration.shard_at(owner, space, moment)
        if not shard:
            log, cluster = self._node.log, "cluster.(*ClusterConfiguration)."
            text = "No matching shards for write at time %du, creating..." % moment
            log.info(cluster + "GetShardToWriteToBySeriesAndTime:796", text)
            start = moment // duration * duration // durations.SECOND
            end = start + duration // durations.SECOND
            span = "start: %s. end: %s" % (go_date(start), go_date(end))
            log.info(cluster + "createShards:825", "createShards for space %s: %s" % (space, span))
            self._node.raft.propose("add_shard", database=owner, space=space, start=start, end=end, copies=copies)
            shard = self._configuration.shard_at(owner, space, moment)
        if not shard:
            raise ApiError(400, "no shard for the time %du" % moment)
        return shard

    def _place(self, database, series):
        # type: (str, str) -> Tuple[Optional[str], str, int, int]
        """Return a series' database, space (before 0.8, kind), shard duration and replication factor."""
        if not self._node.release.has_spaces:
            kind = LONG if LONG_TERM_SERIES.match(series) else SHORT
            copies = self._node.config.get("sharding", "replication-factor", 1)
            return None, kind, self._node.config.shard_duration(kind), copies
        space = self._configuration.matching_space(database, series)
        if not space:
            self._node.raft.propose("create_space", space=default_space(database))
            space = self._configuration.matching_space(database, series)
        if not space:
            raise ApiError(400, "no shard space for %s" % series)
        duration = durations.microseconds(space["shardDuration"] or "7d")
        return database, space["name"], duration, space["replicationFactor"]

    def _call(self, server, path, content):
        # type: (int, str, Dict[str, Any]) -> Any
        if server == self._node.id:
            return self.answer(path, content)
        [address] = [known["protobuf"] for known in self._configuration.servers if known["id"] == server]
        return call(address, path, content)

    def _call_all(self, shards, path, content):
        # type: (List[Dict[str, Any]], str, Dict[str, Any]) -> List[Any]
        """Read each shard from one replica, preferably the local one, with one call per server."""
        asked = OrderedDict()  # type: Dict[int, List[int]]
        for shard in shards:
            owner = min(shard["servers"], key=lambda server: server != self._node.id)
            asked.setdefault(owner, []).append(shard["id"])
        found = {}  # type: Dict[int, Any]
        for server, numbers in asked.items():
            found.update(zip(numbers, self._call(server, path, dict(content, shards=numbers))))
        return [found[shard["id"]] for shard in shards]


def _begins(shard, end):
    # type: (Dict[str, Any], int) -> bool
    return shard["start"] * durations.SECOND <= end


def _is_over(shard, start):
    # type: (Dict[str, Any], int) -> bool
    return shard["end"] * durations.SECOND <= start


def _first(shards, holds):
    # type: (List[Dict[str, Any]], Callable[[Dict[str, Any]], bool]) -> int
    """Return the index of the first matching shard by binary search, like Go's sort.Search."""
    low, high = 0, len(shards)
    while low < high:
        middle = (low + high) // 2
        low, high = (low, middle) if holds(shards[middle]) else (middle + 1, high)
    return low


def default_space(database):
    # type: (str) -> Dict[str, Any]
    """Return the space that 0.8 creates for the first unmatched write."""
    return {
        "name": "default",
        "database": database,
        "regex": "/.*/",
        "retentionPolicy": "inf",
        "shardDuration": "7d",
        "replicationFactor": 1,
        "split": 1,
    }
