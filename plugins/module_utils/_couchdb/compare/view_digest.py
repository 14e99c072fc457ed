# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists a database's views, Mango indexes and search indexes, and compares digests of what they return.

A digest has ``error`` if the index cannot be queried, and otherwise

    rows     the number of rows
    content  the sum of the row hashes (id, key and value)
    order    a checksum of the keys in order, which exposes a change of collation
    reduce   a checksum of the grouped reduce results, or None

It shows that an index differs and in which respect, but not in which row. index_reader.py supplies the rows.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import struct
from zlib import crc32

from ... import _annotations as t
from ..._errors import FleetError  # noqa: F401
from ..._text import plural
from ..api.api import url_path

Digest = t.Dict[str, t.Any]

HASH_RANGE = 1 << 48
"""Hashes and their sums stay exact in every JSON parser."""
HASH_DIGITS = 12
"""The hexadecimal digits of a hash within HASH_RANGE."""
SERVICES = {"search": "Clouseau", "nouveau": "Nouveau"}
"""The search services, by the feature that a server lists for them. Their endpoints have the same names."""
VIEW = "_view"
ENDPOINTS = (("views", VIEW), ("indexes", "_search"), ("nouveau", "_nouveau"))
"""The members of a design document that define indexes, each with the endpoint that queries them."""
ANY_PARTITION = "any"
"""A made-up partition, for a query whose rows do not matter."""
LONGEST_ERROR = 200

Index = collections.namedtuple("Index", ["design", "name", "endpoint", "reduce", "partitioned"])
"""design is the id of the design document. reduce is the reduce function, or None."""

canonical_json = json.JSONEncoder(sort_keys=True, separators=(",", ":")).encode


def hashed(value):
    # type: (t.Any) -> int
    """Return the hash of a JSON value."""
    return int(hashlib.sha256(canonical_json(value).encode("ascii")).hexdigest()[:HASH_DIGITS], 16)


def indexes(designs, partitioned):
    # type: (dict[str, t.Any], bool) -> dict[str, Index]
    """Return the indexes of design documents by a name such as _design/app/_view/by_date.

    partitioned says whether the database is. A design document can opt out of that.
    """
    by_name = {}
    for design, body in designs.items():
        is_by_partition = bool(partitioned and members(body, "options").get("partitioned", True))
        for field, endpoint in ENDPOINTS:
            for name, definition in members(body, field).items():
                if not _defines_index(endpoint, name, definition):
                    continue
                index = Index(design, name, endpoint, definition.get("reduce"), is_by_partition)
                by_name[u"/".join([design, endpoint, name])] = index
    return by_name


def _defines_index(endpoint, name, definition):
    # type: (str, str, t.Any) -> bool
    if not isinstance(definition, dict):
        return False
    if endpoint != VIEW:
        return True
    # views.lib holds shared code.
    return "map" in definition and name != "lib"


def members(body, field):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return the object in a field of a design document, or {} if there is none."""
    # Old versions store design documents of any shape.
    if isinstance(body.get(field), dict):
        return body[field]
    return {}


def is_partitioned(info):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a database is partitioned, given its info."""
    props = info.get("props") or {}
    return bool(props.get("partitioned"))


def index_path(database, index, partition):
    # type: (str, Index, t.Optional[str]) -> str
    """Return the path that queries an index. partition matters only if the index is partitioned."""
    segments = [database]
    if index.partitioned:
        segments += ["_partition", partition or ANY_PARTITION]
    segments += ["_design", index.design[len("_design/") :], index.endpoint, index.name]
    return url_path(*segments)


def summarize(rows):
    # type: (t.Iterable[tuple[int, int, int]]) -> Digest
    """Return the digest of the rows of IndexReader.rows()."""
    count = 0
    content = 0
    order = 0
    for _id_hash, key_hash, row_hash in rows:
        count += 1
        content = (content + row_hash) % HASH_RANGE
        order = crc32(struct.pack(">Q", key_hash), order)
    # The CRC is signed on Python 2.
    return {"rows": count, "content": content, "order": order & 0xFFFFFFFF, "reduce": None}


def is_timeout(error):
    # type: (FleetError) -> bool
    """Return whether a query got no response in time, which says nothing about the index."""
    if error.facts["reason"] == "unreachable":
        return True
    status = error.facts.get("http_status")
    if status in (502, 504):
        return True
    return status == 500 and "timeout" in server_words(error)


def failure(error):
    # type: (FleetError) -> Digest
    """Return the digest of an index that the server cannot query. Raise errors that are not about the index."""
    if is_timeout(error):
        raise error
    is_servers_response = error.facts["reason"] in ("server", "not-found") and "http_status" in error.facts
    if not is_servers_response:
        raise error
    return {"error": server_words(error)[:LONGEST_ERROR]}


def server_words(error):
    # type: (FleetError) -> str
    """Return what the server has said, without its address and the request."""
    words = error.facts.get("server_error", error.problem)  # type: str
    return words.rstrip(".")


def difference(before, after):
    # type: (Digest, Digest) -> str
    """Describe how an index's second digest differs from its first, or return "".

    An index that already failed cannot differ.
    """
    if "error" in before:
        return ""
    if "error" in after:
        return "fails with {0}".format(after["error"])
    if before["rows"] != after["rows"]:
        return "returns {0} instead of {1}".format(plural(after["rows"], "row"), before["rows"])
    if before["content"] != after["content"]:
        return "returns different keys or values"
    if before["order"] != after["order"]:
        return "returns its rows in a different order"
    if before["reduce"] != after["reduce"]:
        return "returns different reduce results"
    return ""
