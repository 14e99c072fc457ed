# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the metadata that replication does not copy: a database's properties, security object and _local documents."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import CLUSTERED_PURGE, CREATION_TIME, LOCAL_DOCS, SHARD_UUIDS
from ..api.api import url_path
from ..api.client import Client  # noqa: F401
from ..api.names import FINISH_MARKER
from .view_digest import hashed, is_partitioned

EVERY_VERSION = ()

LIMITS = (("_revs_limit", EVERY_VERSION), ("_purged_infos_limit", CLUSTERED_PURGE.at))
"""The limits of a database, each with the version that introduced it."""
INTERNAL = re.compile(r"_local/(shard-sync-|purge-(mem3|mrview|dreyfus|nouveau|hastings)-)")
"""Ids of the _local documents that a server keeps for its own replicas and indexes."""
CHECKPOINT = re.compile(r"_local/([0-9a-f]{32}(\+.*)?|[\w.]{22}==)$")
"""Ids of replication checkpoints of CouchDB and PouchDB. They hold sequences, which mean nothing in another cluster."""


class Metadata(object):
    """The metadata of one database, read once. info is the database's info, if the caller has it already.

    local holds the hashes of the _local documents by id, or is None if the server cannot list them.
    """

    def __init__(self, client, database, info=None):
        # type: (Client, str, t.Optional[dict[str, t.Any]]) -> None
        self.info = info or client.database(database)
        self.properties = properties(client, database, self.info)
        self.security = client.security(database)
        self.local = local_hashes(client, database)
        self._created = 0
        if CREATION_TIME.applies_to(client.api()):
            self._created = int(self.info.get("instance_start_time") or 0)
        first_rows = []  # type: list[dict[str, t.Any]]
        if not SHARD_UUIDS.applies_to(client.api()):
            # Only the content shows that the database was recreated.
            first_rows = list(client.rows(url_path(database, "_all_docs") + "?limit=100"))
        self._first_rows_hash = hashed(first_rows)

    def mark(self):
        # type: () -> dict[str, t.Any]
        """Return a small record by which a later run detects any change of the database.

        Compare seq through the changes feed: in a cluster, its text depends on which replicas responded.
        """
        return {
            "seq": self.info["update_seq"],
            "documents": self.info["doc_count"] + self.info["doc_del_count"],
            "purges": sequence_number(self.info.get("purge_seq")),
            "created": self._created,
            "head": self._first_rows_hash,
            "properties": self.properties,
            "security": hashed(effective_security(self.security)),
            "local": None if self.local is None else hashed(self.local),
        }


def properties(client, database, info):
    # type: (Client, str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return those LIMITS of a database that its server has, and whether it is partitioned."""
    values = {}
    for limit, first_version in LIMITS:
        if client.api() >= first_version:
            values[limit] = client.request("GET", url_path(database, limit))
    values["partitioned"] = is_partitioned(info)
    return values


def differing_properties(source, target):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the names of the properties that both sides have, with different values."""
    return sorted(name for name in source if name in target and source[name] != target[name])


def layout(info):
    # type: (dict[str, t.Any]) -> dict[str, int]
    """Return a database's numbers of shards (q) and replicas (n). Old versions do not report them."""
    cluster = info.get("cluster") or {}
    return {key: cluster[key] for key in ("q", "n") if key in cluster}


def local_documents(client, database):
    # type: (Client, str) -> t.Iterator[dict[str, t.Any]]
    """Yield the _local documents of applications, without _rev."""
    for row in client.rows(url_path(database, "_local_docs") + "?include_docs=true"):
        # CouchDB 2.1 leaves _id out of the body.
        body = dict(row.get("doc") or {}, _id=row["id"])
        body.pop("_rev", None)
        is_checkpoint = CHECKPOINT.match(row["id"]) and ("session_id" in body or "last_seq" in body)
        is_internal = INTERNAL.match(row["id"]) or row["id"] == FINISH_MARKER
        if not is_checkpoint and not is_internal:
            yield body


def local_hashes(client, database):
    # type: (Client, str) -> t.Optional[dict[str, int]]
    """Return the hashes of the _local documents by id, or None if the server cannot list them."""
    try:
        return {body["_id"]: hashed(body) for body in local_documents(client, database)}
    except FleetError as error:
        # Servers without the endpoint take _local_docs for an illegal or missing document id.
        if not LOCAL_DOCS.applies_to(client.api()) and error.facts.get("http_status") in (400, 404):
            return None
        raise


def effective_security(security):
    # type: (t.Any) -> t.Any
    """Return a security object without empty members and with sorted lists, which grants the same access."""
    if isinstance(security, dict):
        members = {name: effective_security(value) for name, value in security.items()}
        return {name: value for name, value in members.items() if value not in ({}, [])}
    if isinstance(security, list):
        return sorted(security, key=repr)
    return security


def sequence_number(sequence):
    # type: (t.Any) -> int
    """Return the counter at the start of a sequence of any version, or the generation of a revision. Otherwise 0."""
    digits = re.search(r"\d+", str(sequence))
    return int(digits.group(0)) if digits else 0
