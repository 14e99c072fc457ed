# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits, on the node, until a member that has started empty has built its views.

A query with update=false gets the rows that the fastest replica has, so the member must not answer before that.
In maintenance mode, no request shows or starts the build of its indexes. So their files are read.

CouchDB's background indexer (ken_server.erl) forgets a shard if it cannot list the design documents at that moment, as when
the member is just joining. Only the shard's next change wakes it. The least change is a purge of no revisions.
A query cannot replace that: the member refuses a clustered one, and a shard's own needs the design document in that shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools
import os

from ..._errors import FleetError
from ..._host.paths import list_dir, os_path
from ..._text import plural
from ..api.database_api import document_path
from . import header

try:
    from typing import Any, Callable, Dict, Iterable, List, Set  # noqa: F401 (read by type comments)

    from ..._backup.meter import Meter  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

INTERVAL = 1
WAKE_INTERVAL = 70
"""Seconds without progress until a shard counts as forgotten. The indexer postpones one by 60 if it changes in a build."""
PATIENCE = 2 * WAKE_INTERVAL + 20
"""Seconds without progress, after which the remaining indexes are given up."""
SHARDS = ".shards"
EMPTY_PURGE = {"_design/dbfleet-start-indexer": []}  # type: Dict[str, List[str]]
"""The id must be valid in a partitioned database. From 3.3.3, every sync of the shard hashes the ids of its purges, and
crashes on one that has no partition and no leading underscore (mem3_rep.erl, couch_partition.erl)."""

Index = collections.namedtuple("Index", ["database", "design", "shard", "file", "goal", "is_automatic"])
"""That of one design document in one shard. file: below view_index_dir. goal: the sequence that it must reach."""


def index_dirs(data_dirs):
    # type: (Iterable[str]) -> List[str]
    """Return the directories that may be view_index_dir, given those of a backup's data."""
    found = []
    for directory in data_dirs:
        if os.path.basename(directory) == SHARDS:
            found.append(os.path.dirname(directory))
        else:
            inner = [os.path.join(directory, name) for name in list_dir(directory)]
            found += [directory] + [path for path in inner if os.path.isdir(path)]
    return found


class ViewBuilds(object):
    """node: the member's Erlang name. directories: the result of index_dirs()."""

    def __init__(self, client, node, directories, meter):
        # type: (Any, str, List[str], Meter) -> None
        self._client = client
        self._node = node
        self._directories = directories
        self._meter = meter
        self._unreadable = set()  # type: Set[str]

    def wait(self, clock, sleep):
        # type: (Callable[[], float], Callable[[float], Any]) -> List[str]
        """Wait for the indexes of what the member has now. Return the design documents not seen to be built."""
        indexes = self._indexes()
        lags = self._lags([index for index in indexes if index.is_automatic])
        progressed_at = clock()
        woken_at = progressed_at
        while lags and clock() - progressed_at < PATIENCE:
            self._meter.begin("building the views, with {0} left".format(plural(len(lags), "file")))
            if clock() - max(woken_at, progressed_at) > WAKE_INTERVAL:
                self._wake(lags)
                woken_at = clock()
            sleep(INTERVAL)
            earlier = lags
            lags = self._lags(earlier)
            if lags != earlier:
                progressed_at = clock()
        return sorted(self._unreadable.union(self._names_behind(indexes)))

    def _names_behind(self, indexes):
        # type: (List[Index]) -> List[str]
        behind = self._lags(indexes)
        if not behind:
            return []
        # Clients may have deleted or replaced some since.
        wanted = {index.file for index in self._indexes()}
        return sorted({u"{0}/{1}".format(index.database, index.design) for index in behind if index.file in wanted})

    def _indexes(self):
        # type: () -> List[Index]
        self._meter.begin("listing the views")
        indexes = []  # type: List[Index]
        for database, ranges in sorted(self._client.shard_maps().items()):
            self._meter.add()
            shards = [shard for shard, nodes in ranges.values() if self._node in nodes]
            # A database that only this member has cannot be read in maintenance mode.
            is_readable = all(nodes != [self._node] for _shard, nodes in ranges.values())
            if shards and is_readable:
                indexes += self._client.unless_deleted(database, functools.partial(self._of_database, shards)) or []
        return indexes

    def _of_database(self, shards, database):
        # type: (List[str], str) -> List[Index]
        designs = {name: design for name, design in self._client.designs(database).items() if design.get("views")}
        if not designs:
            return []
        goals = {shard: self._client.shard_last_seq(self._node, shard) for shard in shards}
        indexes = []
        for name, design in sorted(designs.items()):
            signature = self._signature(database, name)
            if not signature:
                continue
            for shard in shards:
                file_name = os_path(u".{0}_design/mrview/{1}.view".format(shard, signature))
                indexes.append(Index(database, name, shard, file_name, goals[shard], _is_automatic(design)))
        return indexes

    def _signature(self, database, design):
        # type: (str, str) -> str
        """Return the name of a design document's index files, or "" if there are none to wait for."""
        try:
            info = self._client.request("GET", document_path(database, design, "_info"))["view_index"]
        except FleetError as error:
            if error.facts["reason"] == "server":  # as after a timeout, which says nothing about the member's files
                self._unreadable.add(u"{0}/{1}".format(database, design))
            elif error.facts["reason"] != "not-found":
                raise
            return ""
        # Without a sequence, the peers have not built it either.
        return str(info["signature"]) if info["update_seq"] else ""

    def _lags(self, indexes):
        # type: (Iterable[Index]) -> Dict[Index, int]
        lags = {index: index.goal - self._sequence(index) for index in indexes}
        return {index: lag for index, lag in lags.items() if lag > 0}

    def _sequence(self, index):
        # type: (Index) -> int
        for directory in self._directories:
            try:
                return header.indexed_sequence(os.path.join(directory, index.file))
            except EnvironmentError:
                continue
        return 0

    def _wake(self, indexes):
        # type: (Iterable[Index]) -> None
        for shard in sorted({index.shard for index in indexes}):
            try:
                self._client.node_local("POST", self._node, [shard, "_purge"], body=EMPTY_PURGE)
            except FleetError:  # it may have been deleted. Otherwise its index stays behind, and is named
                continue


def _is_automatic(design):
    # type: (Dict[str, Any]) -> bool
    setting = design.get("autoupdate")
    if isinstance(setting, dict):
        setting = setting.get("views")
    return setting is not False
