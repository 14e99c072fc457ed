# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Waits, on the node, until a member that has started empty has built its views.

A query with update=false gets the rows that the fastest replica has, so the member must not answer before that.
In maintenance mode, no request shows or starts the build of its indexes. So their files are read.

CouchDB's background indexer (ken_server.erl) forgets a shard if it cannot list the design documents at that moment, as when
the member is just joining. Only the shard's next change wakes it. The least change is a purge of no revisions.
A query cannot replace that: the member refuses a clustered one, and a shard's own needs the design document in that shard.
Nor can a write that changes nothing, which ends before the indexer is told (couch_db.erl, couch_db_updater.erl).

Once the member serves, queries do reach it. They build what the indexer has left, such as views without autoupdate.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import functools
import os

from ... import _annotations as t  # noqa: F401
from ..._backup.meter import Meter  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import list_dir, os_path
from ..._text import plural
from ..api.api import url_path
from ..api.database_api import document_path
from . import header

INTERVAL = 1
WAKE_INTERVAL = 70
"""Seconds without progress until a shard counts as forgotten. The indexer postpones one by 60 if it changes in a build."""
PATIENCE = 2 * WAKE_INTERVAL + 20
"""Seconds without progress, after which the remaining indexes are given up."""
QUERY_INTERVAL = 3
"""A replica can miss a query, because the server ends it with the first response."""
SHARDS = ".shards"
EMPTY_PURGE = {"_design/dbfleet-start-indexer": []}  # type: dict[str, list[str]]
"""The id must be valid in a partitioned database. From 3.3.3, every sync of the shard hashes the ids of its purges, and
crashes on one that has no partition and no leading underscore (mem3_rep.erl, couch_partition.erl)."""

Index = collections.namedtuple("Index", ["database", "design", "view", "shard", "file", "goal", "is_automatic"])
"""That of one design document in one shard.

view: any of its views. file: below view_index_dir. goal: the sequence that it must reach."""


def index_dirs(data_dirs):
    # type: (t.Iterable[str]) -> list[str]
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
        # type: (t.Any, str, list[str], Meter) -> None
        self._client = client
        self._node = node
        self._directories = directories
        self._meter = meter
        self._unreadable = set()  # type: set[str]
        self._known_in_use = set()  # type: set[str]

    def wait(self, clock, sleep):
        # type: (t.Callable[[], float], t.Callable[[float], t.Any]) -> list[str]
        """Wait for the indexes of what the member has now. Return the design documents not seen to be built."""
        indexes = self._indexes()
        automatic = [index for index in indexes if index.is_automatic]
        self._await(automatic, self._wake, WAKE_INTERVAL, clock, sleep)
        return self._names_behind(indexes)

    def build(self, names, clock, sleep):
        # type: (list[str], t.Callable[[], float], t.Callable[[float], t.Any]) -> list[str]
        """Build these design documents of a result of wait() on a member that serves. Return those still not built."""
        self._known_in_use = set(names)
        indexes = [index for index in self._indexes() if _name(index.database, index.design) in names]
        indexes = [index for index in self._lags(indexes) if self._any_id(index.shard)]  # the others have no rows
        self._await(indexes, self._query, QUERY_INTERVAL, clock, sleep)
        return [name for name in self._names_behind(indexes) if name in names]

    def _await(self, indexes, wake, wake_interval, clock, sleep):
        # type: (list[Index], t.Callable[[t.Any], None], float, t.Callable[[], float], t.Callable[[float], t.Any]) -> None
        lags = self._lags(indexes)
        progressed_at = clock()
        woken_at = progressed_at
        while lags and clock() - progressed_at < PATIENCE:
            self._meter.begin("building the views, with {0} left".format(plural(len(lags), "file")))
            if clock() - max(woken_at, progressed_at) > wake_interval:
                wake(lags)
                woken_at = clock()
            sleep(INTERVAL)
            earlier = lags
            lags = self._lags(earlier)
            if lags != earlier:
                progressed_at = clock()

    def _names_behind(self, indexes):
        # type: (list[Index]) -> list[str]
        names = set(self._unreadable)
        behind = self._lags(indexes)
        if behind:
            # Clients may have deleted or replaced some since.
            wanted = {index.file for index in self._indexes()}
            names.update(_name(index.database, index.design) for index in behind if index.file in wanted)
        return sorted(names)

    def _indexes(self):
        # type: () -> list[Index]
        self._meter.begin("listing the views")
        indexes = []  # type: list[Index]
        for database, ranges in sorted(self._client.shard_maps().items()):
            self._meter.add()
            shards = [shard for shard, nodes in ranges.values() if self._node in nodes]
            # A database that only this member has cannot be read in maintenance mode.
            is_readable = all(nodes != [self._node] for _shard, nodes in ranges.values())
            if shards and is_readable:
                indexes += self._client.unless_deleted(database, functools.partial(self._of_database, shards)) or []
        return indexes

    def _of_database(self, shards, database):
        # type: (list[str], str) -> list[Index]
        designs = {name: design for name, design in self._client.designs(database).items() if design.get("views")}
        if not designs:
            return []
        goals = {shard: self._client.shard_last_seq(self._node, shard) for shard in shards}
        indexes = []
        for name, design in sorted(designs.items()):
            signature = self._signature(database, name)
            if not signature:
                continue
            view = min(design["views"])
            for shard in shards:
                file_name = os_path(u".{0}_design/mrview/{1}.view".format(shard, signature))
                indexes.append(Index(database, name, view, shard, file_name, goals[shard], _is_automatic(design)))
        return indexes

    def _signature(self, database, design):
        # type: (str, str) -> str
        """Return the name of a design document's index files, or "" if there are none to wait for."""
        try:
            info = self._client.request("GET", document_path(database, design, "_info"))["view_index"]
        except FleetError as error:
            if error.facts["reason"] == "server":  # as after a timeout, which says nothing about the member's files
                self._unreadable.add(_name(database, design))
            elif error.facts["reason"] != "not-found":
                raise
            return ""
        # Without a sequence, the peers have not built it either. But a member that serves may have responded itself.
        if info["update_seq"] or _name(database, design) in self._known_in_use:
            return str(info["signature"])
        return ""

    def _lags(self, indexes):
        # type: (t.Iterable[Index]) -> dict[Index, int]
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
        # type: (t.Iterable[Index]) -> None
        for shard in sorted({index.shard for index in indexes}):
            try:
                self._client.node_local("POST", self._node, [shard, "_purge"], body=EMPTY_PURGE)
            except FleetError:  # it may have been deleted. Otherwise its index stays behind, and is named
                continue

    def _query(self, indexes):
        # type: (t.Iterable[Index]) -> None
        for index in indexes:
            try:
                self._client.request("GET", self._view_path(index) + "?limit=0&update=lazy")
            except FleetError:  # as in _wake()
                continue

    def _view_path(self, index):
        # type: (Index) -> str
        """Return the path of a query that reaches the index's shard."""
        view = ["_design", index.design[len("_design/") :], "_view", index.view]
        if not self._is_partitioned(index):
            return url_path(index.database, *view)
        partition = self._any_id(index.shard).partition(":")[0]
        return url_path(index.database, "_partition", partition, *view)

    def _any_id(self, shard):
        # type: (str) -> str
        """Return the id of a document in a shard, or "" if it has only design documents."""
        feed = self._client.node_local("GET", self._node, [shard, "_changes"], "?limit=1000")
        ids = [change["id"] for change in feed["results"] if not change["id"].startswith("_design/")]
        return ids[0] if ids else ""

    def _is_partitioned(self, index):
        # type: (Index) -> bool
        if not self._client.database(index.database).get("props", {}).get("partitioned"):
            return False
        design = self._client.request("GET", document_path(index.database, index.design))
        return design.get("options", {}).get("partitioned") is not False


def _name(database, design):
    # type: (str, str) -> str
    return u"{0}/{1}".format(database, design)


def _is_automatic(design):
    # type: (dict[str, t.Any]) -> bool
    setting = design.get("autoupdate")
    if isinstance(setting, dict):
        setting = setting.get("views")
    return setting is not False
