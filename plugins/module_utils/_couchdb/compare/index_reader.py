# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the indexes of one database, and hashes their results for the digests of view_digest.py.

Equal results get equal hashes on any server: 1.0 counts as 1, and reduce results may differ in the order of lists and
by rounding errors. A partitioned index is read for every partition that has a document.

Of a search index it sees only the number of hits, and of a built-in reducer only the first groups.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..api.api import url_path
from ..api.client import (
    Client,  # noqa: F401
    release,
)
from .view_digest import (  # noqa: F401
    HASH_RANGE,
    VIEW,
    Digest,
    Index,
    canonical_json,
    hashed,
    index_path,
    indexes,
    is_partitioned,
)

SEARCH_QUERY = "?q=*:*&limit=1"
ROUNDING_ERROR = 1e-6
"""A reduce result this close to a whole number counts as that number."""
SIGNIFICANT_DIGITS = "%.9g"
"""The precision at which other reduce results are compared."""


class IndexReader(object):
    """Queries the indexes of one database."""

    def __init__(self, client, database):
        # type: (Client, str) -> None
        self._client = client
        self._database = database
        self._partitions = None  # type: t.Optional[list[str]]

    def indexes(self):
        # type: () -> dict[str, Index]
        """Return the database's indexes by name."""
        designs = self._client.designs(self._database)
        if not designs:
            return {}
        return indexes(designs, is_partitioned(self._client.database(self._database)))

    def paths(self, index):
        # type: (Index) -> t.Iterable[str]
        """Return the path of an index, or one path per partition."""
        if not index.partitioned:
            return [index_path(self._database, index, None)]
        if self._partitions is None:
            ids = (row["id"] for row in self._client.rows(url_path(self._database, "_all_docs")))
            # An id is PARTITION:NAME, except that of a design document.
            self._partitions = sorted({name.partition(":")[0] for name in ids if not name.startswith("_")})
        return (index_path(self._database, index, partition) for partition in self._partitions)

    def rows(self, index):
        # type: (Index) -> t.Iterator[tuple[int, int, int]]
        """Yield the hashes of id, key and whole row. Search indexes have no rows to list."""
        if index.endpoint != VIEW:
            return
        for path in self.paths(index):
            for row in self._all_rows(path + "?reduce=false"):
                key = _normalized(row["key"])
                yield hashed(row["id"]), hashed(key), hashed([row["id"], key, _normalized(row["value"])])

    def _all_rows(self, path):
        # type: (str) -> t.Iterator[dict[str, t.Any]]
        """Yield the rows of a query. Continue where query_limit or partition_query_limit cut a response short."""
        count = 0
        page_path = path
        while True:
            count_before = count
            header = {}  # type: dict[str, t.Any]
            for row in self._client.rows(page_path, header):
                count += 1
                yield row
            if count == count_before or count >= (header.get("total_rows") or 0):
                return
            page_path = path + "&skip={0}".format(count)

    def totals(self, index):
        # type: (Index) -> Digest
        """Return the members of a digest that do not come from rows()."""
        if index.endpoint == VIEW:
            return self._reduce_totals(index)
        return self._search_totals(index)

    def _reduce_totals(self, index):
        # type: (Index) -> Digest
        # The result of _count follows from the rows.
        if not index.reduce or index.reduce == "_count":
            return {}
        query = "?group=true"
        is_built_in = canonical_json(index.reduce).startswith('"_')
        if is_built_in:
            # These do not depend on the query server, so a few groups show that they accept the values.
            query += "&limit=10"
        checksum = 0
        for path in self.paths(index):
            for group in self._client.rows(path + query):
                checksum += hashed([_normalized(group["key"]), _normalized(group["value"], is_reduced=True)])
        return {"reduce": checksum % HASH_RANGE}

    def _search_totals(self, index):
        # type: (Index) -> Digest
        feature = index.endpoint[len("_") :]
        # A search query hangs if the service is not running.
        if not self._has_service(feature):
            return {"error": "no {0} service".format(feature)}
        hits = 0
        for path in self.paths(index):
            response = self._client.request("GET", path + SEARCH_QUERY)
            # Clouseau reports total_rows, and Nouveau total_hits.
            hits += response.get("total_rows", response.get("total_hits", 0))
        return {"rows": hits}

    def _has_service(self, feature):
        # type: (str) -> bool
        welcome = self._client.welcome()
        # Cloudant always has the service, and does not list it.
        return feature in welcome.get("features", ()) or release(welcome)["product"] == "cloudant"


def _normalized(value, is_reduced=False):
    # type: (t.Any, bool) -> t.Any
    """Return a JSON value in which 1.0 is 1.

    A reduce result also loses what depends on the shape of the B-tree: the order of lists, and rounding errors.
    """
    if isinstance(value, float):
        if is_reduced:
            if abs(value - round(value)) < ROUNDING_ERROR:
                value = round(value, 0)
            else:
                value = float(SIGNIFICANT_DIGITS % value)
        return int(value) if value.is_integer() else value
    if isinstance(value, list):
        elements = [_normalized(element, is_reduced) for element in value]
        return sorted(elements, key=canonical_json) if is_reduced else elements
    if isinstance(value, dict):
        return {name: _normalized(member, is_reduced) for name, member in value.items()}
    return value
