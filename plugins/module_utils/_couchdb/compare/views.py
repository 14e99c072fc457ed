# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds views ahead of the first query. Replication carries design documents, but not their indexes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from ..api import pair
from ..api.client import ARGUMENTS
from .view_digest import Reader, index_path, is_timeout

try:
    from typing import Any, Callable, Dict, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = {
    "databases": {"type": "list", "elements": "str", "required": True},
    "parallel": {"type": "int", "default": 4},
    "limit": {"type": "int", "default": 600},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}
PAUSE = 2.0


class Views(object):
    """The views of one database. limit is how many seconds a build may make no progress."""

    def __init__(self, client, database, limit, clock, sleep, report):
        # type: (Any, str, float, Callable[[], float], Callable[[float], Any], pair.Report) -> None
        self._client = client
        self._database = database
        self._limit = limit
        self._clock = clock
        self._sleep = sleep
        self._report = report

    def build(self, check_mode):
        # type: (bool) -> Dict[str, Any]
        """Return how many design documents have views, and why some could not be built."""
        indexes = sorted(Reader(self._client, self._database).indexes().items())
        # A query of one view builds all views of its design document.
        views = {index.design: index for _name, index in indexes if index.endpoint == "_view"}
        changed, failures = False, {}
        for design, index in sorted(views.items()):
            try:
                if self._client.unindexed(self._database, design) != 0:
                    if not check_mode:
                        self._wait(index)
                    changed = True
            except FleetError as error:
                failures[design] = str(error)
        return {"changed": changed, "design_documents": len(views), "failures": failures}

    def _wait(self, index):
        # type: (Any) -> None
        """Query a view until it responds. The server keeps building after a timeout."""
        seen = None  # type: Optional[int]
        since = self._clock()
        while True:
            try:
                self._client.request("GET", index_path(self._database, index, None) + "?limit=0&reduce=false")
                # A partition query builds only the shard that holds the partition.
                if index.partitioned:
                    for path in Reader(self._client, self._database).paths(index):
                        if self._client.unindexed(self._database, index.design) == 0:
                            break
                        self._client.request("GET", path + "?limit=0&reduce=false")
                return
            except FleetError as error:
                if not is_timeout(error):
                    raise
                left = self._client.unindexed(self._database, index.design)
                if left != seen:
                    seen, since = left, self._clock()
                if self._clock() - since >= self._limit:
                    raise error
            self._report({"design": index.design, "left": seen})
            self._sleep(PAUSE)


def build(params, connect, check_mode, clock, sleep, report):
    # type: (Dict[str, Any], Callable[[Any], Any], bool, Callable[[], float], Callable[[float], Any], pair.Report) -> Dict[str, Any]
    """Return the result of couchdb_views."""

    def build_one(one, report):
        # type: (Dict[str, Any], pair.Report) -> Dict[str, Any]
        return Views(connect(one), one["database"], one["limit"], clock, sleep, report).build(check_mode)

    return pair.for_each(params, build_one, report)
