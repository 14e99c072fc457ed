# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds views ahead of the first query. Replication carries design documents, but not their indexes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api import pair
from ..api.client import (
    ARGUMENTS,
    Client,  # noqa: F401
)
from ..api.database_api import IndexState  # noqa: F401
from .index_reader import IndexReader
from .metadata import sequence_number
from .view_digest import (
    VIEW,
    Index,  # noqa: F401
    index_path,
    is_timeout,
)

OPTIONS = {
    "databases": {"type": "list", "elements": "str", "required": True},
    "parallel": {"type": "int", "default": 4},
    "limit": {"type": "int", "default": 600},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}
PAUSE = 2.0
"""Seconds between two requests for the state of a build."""
WITHOUT_ROWS = "?limit=0&reduce=false"


def build(params, connect, check_mode, clock, sleep, report):
    # type: (dict[str, t.Any], pair.Connect, bool, pair.Clock, pair.Sleep, pair.Report) -> dict[str, t.Any]
    """Return the result of couchdb_views."""

    def build_database(options, report):
        # type: (dict[str, t.Any], pair.Report) -> dict[str, t.Any]
        views = Views(connect(options), options["database"], options["limit"], clock, sleep, report)
        return views.build(check_mode)

    return pair.for_each(params, build_database, report)


class Views(object):
    """The views of one database. limit is how many seconds a build may make no progress."""

    def __init__(self, client, database, limit, clock, sleep, report):
        # type: (Client, str, float, pair.Clock, pair.Sleep, pair.Report) -> None
        self._client = client
        self._database = database
        self._limit = limit
        self._clock = clock
        self._sleep = sleep
        self._report = report
        self._position = None  # type: t.Optional[int]
        self._last_progress = 0.0

    def build(self, check_mode):
        # type: (bool) -> dict[str, t.Any]
        """Build the views that lag behind. Return how many design documents have views, and why some failed."""
        views = self._one_view_per_design()
        changed = False
        failures = {}
        for design, view in sorted(views.items()):
            try:
                # A server that does not report the lag (None) is queried anyway.
                if self._client.index_state(self._database, design).lag == 0:
                    continue
                if not check_mode:
                    self.wait_until_built(view)
                changed = True
            except FleetError as error:
                failures[design] = str(error)
        return {"changed": changed, "design_documents": len(views), "failures": failures}

    def _one_view_per_design(self):
        # type: () -> dict[str, Index]
        """Return the last view of each design document. A query of one view builds all views of its design document."""
        indexes = IndexReader(self._client, self._database).indexes()
        return {index.design: index for _name, index in sorted(indexes.items()) if index.endpoint == VIEW}

    def wait_until_built(self, view):
        # type: (Index) -> None
        """Query a view until it responds. Raise the timeout once the build has made no progress for the limit."""
        self._position = None
        self._last_progress = self._clock()
        while True:
            try:
                self._query(view)
                return
            except FleetError as error:
                if not is_timeout(error) or not self._outwait_query(view.design):
                    raise error

    def _outwait_query(self, design):
        # type: (str) -> bool
        """Wait until the server has dealt with a query that timed out. Return False if the build stalls first."""
        # The server keeps the query and goes on building, so further queries would only pile up.
        state = self._client.index_state(self._database, design)
        goal = self._goal(state)
        while self._is_progressing(state):
            self._report({"design": design, "left": state.lag})
            self._sleep(PAUSE)
            state = self._client.index_state(self._database, design)
            # Beyond the goal, the waiting queries are those of clients.
            if not state.waiting or sequence_number(state.sequence) >= goal:
                return True
        return False

    def _goal(self, state):
        # type: (IndexState) -> int
        """Return the sequence at which an index has all changes that were made until now."""
        if state.lag is None:
            return sequence_number(self._client.database(self._database).get("update_seq"))
        return sequence_number(state.sequence) + state.lag

    def _is_progressing(self, state):
        # type: (IndexState) -> bool
        """Return whether the index has moved within the limit."""
        # The lag is the second choice, because clients' writes change it too.
        position = state.lag if state.sequence is None else state.sequence
        if position != self._position:
            self._position = position
            self._last_progress = self._clock()
        return self._clock() - self._last_progress < self._limit

    def _query(self, view):
        # type: (Index) -> None
        """Send the queries that make the server build a view in every shard."""
        self._client.request("GET", index_path(self._database, view, None) + WITHOUT_ROWS)
        if not view.partitioned:
            return
        # A partition query builds only the shard that holds the partition.
        for path in IndexReader(self._client, self._database).paths(view):
            if self._client.index_state(self._database, view.design).lag == 0:
                return
            self._client.request("GET", path + WITHOUT_ROWS)
