# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Digests of what views, Mango indexes and search indexes return, to compare two servers or one server over time.

A digest is JSON: ``error`` if the index cannot be queried, and otherwise

    rows     the number of rows
    content  the sum of the row hashes (id, key and value)
    order    a checksum of the keys in order, which exposes a change of collation
    reduce   a checksum of the grouped reduce results, or None
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import struct
from zlib import crc32

from ..._errors import problem_of
from ..._text import plural
from ..api.api import url_path
from ..api.client import release

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)

    from ..._errors import FleetError  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

HASH_RANGE = 1 << 48
"""Hashes and their sums stay exact in every JSON parser."""
SERVICES = {"search": "Clouseau", "nouveau": "Nouveau"}
"""The search services, by the feature that a server lists for them. Their endpoints have the same names."""
SEARCH_QUERY = "?q=*:*&limit=1"

_encode = json.JSONEncoder(sort_keys=True, separators=(",", ":")).encode

Index = collections.namedtuple("Index", ["design", "name", "endpoint", "reduce", "partitioned"])


def indexes(designs, partitioned):
    # type: (Dict[str, Any], bool) -> Dict[str, Index]
    """Return the indexes of design documents by a name such as _design/app/_view/by_date."""
    found = {}
    for design, body in designs.items():
        by_partition = bool(partitioned and members(body, "options").get("partitioned", True))
        for field, endpoint in (("views", "_view"), ("indexes", "_search"), ("nouveau", "_nouveau")):
            for name, definition in members(body, field).items():
                # views.lib holds shared code.
                if isinstance(definition, dict) and (endpoint != "_view" or ("map" in definition and name != "lib")):
                    found[u"/".join([design, endpoint, name])] = Index(
                        design, name, endpoint, definition.get("reduce"), by_partition
                    )
    return found


def members(body, field):
    # type: (Dict[str, Any], str) -> Dict[str, Any]
    """Old versions store design documents of any shape."""
    return body[field] if isinstance(body.get(field), dict) else {}


def is_partitioned(info):
    # type: (Dict[str, Any]) -> bool
    return bool((info.get("props") or {}).get("partitioned"))


def index_path(database, index, partition):
    # type: (str, Index, Optional[str]) -> str
    scope = ["_partition", partition or "any"] if index.partitioned else []
    return url_path(database, *(scope + ["_design", index.design[len("_design/") :], index.endpoint, index.name]))


def hashed(value):
    # type: (Any) -> int
    """Return the hash of a JSON value."""
    return int(hashlib.sha256(_encode(value).encode("ascii")).hexdigest()[:12], 16)


class Reader(object):
    """Queries the indexes of one database."""

    def __init__(self, client, database):
        # type: (Any, str) -> None
        self._client = client
        self._database = database
        self._partitions = None  # type: Optional[List[str]]

    def indexes(self):
        # type: () -> Dict[str, Index]
        designs = self._client.designs(self._database)
        return indexes(designs, bool(designs) and is_partitioned(self._client.database(self._database)))

    def rows(self, index):
        # type: (Index) -> Iterator[Tuple[int, int, int]]
        """Yield the hashes of id, key and whole row. Search indexes have no rows to list."""
        for path in self.paths(index) if index.endpoint == "_view" else ():
            for row in self._pages(path + "?reduce=false"):
                key = _normalized(row["key"])
                yield hashed(row["id"]), hashed(key), hashed([row["id"], key, _normalized(row["value"])])

    def totals(self, index):
        # type: (Index) -> Dict[str, Any]
        """Return the members of a digest that do not come from rows()."""
        if index.endpoint != "_view":
            if not self._has_service(index.endpoint[1:]):
                return {"error": "no {0} service".format(index.endpoint[1:])}
            results = (self._client.request("GET", path + SEARCH_QUERY) for path in self.paths(index))
            return {"rows": sum(result.get("total_rows", result.get("total_hits", 0)) for result in results)}
        if not index.reduce or index.reduce == "_count":
            return {}
        # Built-in reducers do not depend on the query server, so a few groups show that they accept the values.
        query = "?group=true" + ("&limit=10" if _encode(index.reduce).startswith('"_') else "")
        groups = (row for path in self.paths(index) for row in self._client.rows(path + query))
        return {
            "reduce": sum(hashed([_normalized(row["key"]), _normalized(row["value"], True)]) for row in groups)
            % HASH_RANGE
        }

    def _has_service(self, feature):
        # type: (str) -> bool
        """A search query hangs if the service is not running. Cloudant always has it, and does not list it."""
        welcome = self._client.welcome()
        return feature in welcome.get("features", ()) or release(welcome)["product"] == "cloudant"

    def _pages(self, path):
        # type: (str) -> Iterator[Dict[str, Any]]
        """Continue where query_limit or partition_query_limit cut a response short."""
        count = 0
        while True:
            skip = count
            header = {}  # type: Dict[str, Any]
            for row in self._client.rows(path + ("&skip={0}".format(skip) if skip else ""), header):
                count += 1
                yield row
            if count == skip or count >= (header.get("total_rows") or 0):
                return

    def paths(self, index):
        # type: (Index) -> Iterable[str]
        """Return the path of an index, or one path per partition."""
        if not index.partitioned:
            return [index_path(self._database, index, None)]
        if self._partitions is None:
            ids = (row["id"] for row in self._client.rows(url_path(self._database, "_all_docs")))
            self._partitions = sorted({name.partition(":")[0] for name in ids if not name.startswith("_")})
        return (index_path(self._database, index, partition) for partition in self._partitions)


def _normalized(value, reduced=False):
    # type: (Any, bool) -> Any
    """Make 1.0 equal 1. In reduce results, also drop what depends on the shape of the B-tree: list order and rounding errors."""
    if isinstance(value, float):
        if reduced:
            value = round(value, 0) if abs(value - round(value)) < 1e-6 else float("%.9g" % value)
        return int(value) if value.is_integer() else value
    if isinstance(value, list):
        items = [_normalized(item, reduced) for item in value]
        return sorted(items, key=_encode) if reduced else items
    if isinstance(value, dict):
        return {name: _normalized(item, reduced) for name, item in value.items()}
    return value


def summarize(rows):
    # type: (Iterable[Tuple[int, int, int]]) -> Dict[str, Any]
    """Return the digest of hashed rows."""
    count = content = order = 0
    for _document, key, row in rows:
        count += 1
        content = (content + row) % HASH_RANGE
        order = crc32(struct.pack(">Q", key), order)
    return {"rows": count, "content": content, "order": order & 0xFFFFFFFF, "reduce": None}


def is_timeout(error):
    # type: (FleetError) -> bool
    """Return whether a query got no response in time, which says nothing about the index."""
    status = error.facts.get("http_status")
    return (
        error.facts["reason"] == "unreachable"
        or status in (502, 504)
        or (status == 500 and "timeout" in str(error).split(": ", 1)[-1])
    )


def failure(error):
    # type: (FleetError) -> Dict[str, Any]
    """Return the digest of an index that the server cannot query. Raise errors that are not about the index."""
    if is_timeout(error) or error.facts["reason"] not in ("server", "not-found") or "http_status" not in error.facts:
        raise error
    return {"error": problem_of(error).split(": ", 1)[-1][:200]}


def difference(before, after):
    # type: (Dict[str, Any], Dict[str, Any]) -> str
    """Describe how an index's second digest differs from its first, or return "". An index that already failed cannot differ."""
    if "error" in before:
        return ""
    if "error" in after:
        return "fails with {0}".format(after["error"])
    checks = (
        ("rows", "returns {0} instead of {1}".format(plural(after["rows"], "row"), before["rows"])),
        ("content", "returns different keys or values"),
        ("order", "returns its rows in a different order"),
        ("reduce", "returns different reduce results"),
    )
    return next((text for member, text in checks if before[member] != after[member]), "")
