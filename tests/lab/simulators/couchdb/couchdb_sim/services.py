# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls that a node serves for cluster members, including itself.

Maintenance mode rejects client requests but not internal replication.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from couchdb_sim import backdoor, diagnostics, replication
from couchdb_sim.documents import Leaf, Update
from couchdb_sim.errors import CouchError, MaintenanceMode, NodeDown
from couchdb_sim.shardfile import Reply, ShardFile
from couchdb_sim.system import system

if TYPE_CHECKING:
    from couchdb_sim.node import Node

Json = dict[str, Any]
Revisions = dict[str, list[tuple[int, str]]]
TIMEOUT = 60


class Services:
    """Each public method but `answer` is one service, called by its name with JSON for arguments and result."""

    def __init__(self, node: Node) -> None:
        self._node = node

    def answer(self, function: str, arguments: list[Any]) -> Any:
        return getattr(self, function)(*arguments)

    # Called by a coordinator on behalf of a client.

    def open_shard(self, shard: str) -> Json | None:
        """The security object, None if none was ever set."""
        return self._serving(shard).security

    def db_info(self, shard: str) -> Json:
        return self._serving(shard).info()

    def document(self, shard: str, doc_id: str) -> list[Any]:
        """The leaves of a document."""
        document = self._serving(shard).document(doc_id)
        return [leaf.pack() for leaf in document.leaves] if document else []

    def local_document(self, shard: str, doc_id: str) -> Json | None:
        return self._serving(shard).local_document(doc_id)

    def local_documents(self, shard: str) -> list[Json]:
        return self._serving(shard).local_documents()

    def edit(self, shard: str, updates: list[Any]) -> list[Reply]:
        replies = self._serving(shard).edit([Update.unpack(update) for update in updates])
        self._node.replication.updated(shard)
        return replies

    def take(self, shard: str, leaves: list[Any]) -> list[Reply]:
        """Store replicated revisions. The result lists rejected ones, so it is always empty."""
        self._serving(shard)
        self.merge(shard, leaves)
        return []

    def all_docs(self, shard: str, start: str, end: str) -> list[Any]:
        """The number of documents, and the winners of those in a range of ids."""
        file = self._serving(shard)
        rows = [[document.id, document.winner.pack()] for document in file.documents() if start <= document.id <= end]
        return [file.doc_count, rows]

    def changes(self, shard: str, uuid: str, since: int, limit: int) -> Json:
        """Return the changes after a sequence, or all of them if it belongs to another replica."""
        file = self._serving(shard)
        begin = since if uuid == file.uuid else 0
        found, last, pending = file.feed(begin, limit)
        rows = [[seq, document.id, [leaf.pack() for leaf in document.leaves]] for seq, document in found]
        return {"uuid": file.uuid, "begin": begin, "rows": rows, "last": last, "pending": pending}

    # Cluster-internal calls, also served in maintenance mode.

    def create_shard(self, shard: str) -> None:
        self._node.files.open(shard, create=True)

    def delete_shard(self, shard: str) -> None:
        self._node.files.delete(shard)

    def write_shard_map(self, database: str, body: Json | None) -> None:
        """Write a database's shard map, or delete it if there is no body. It may already have arrived by replication."""
        maps = self._node.files.open(self._node.shards_database)
        document = maps.document(database)
        current = document.winner if document and not document.deleted else None
        if (current.body if current else None) == body:
            return
        parent = current.key if current else None
        maps.edit([Update(database, body is None, body or {}, parent)])
        self._node.replication.updated(self._node.shards_database)

    def get_security(self, shard: str) -> Json | None:
        return self._file(shard).security

    def set_security(self, shard: str, security: Json) -> None:
        self._file(shard).set_security(security)

    def load_checkpoint(self, shard: str, source_uuid: str) -> Json:
        file = self._file(shard)
        checkpoint = replication.checkpoint_id(source_uuid, file.uuid)
        return {"id": checkpoint, "doc": file.local_document(checkpoint), "security": file.security}

    def save_checkpoint(self, shard: str, checkpoint: str, entry: Json, history: Json) -> Json:
        return replication.save_checkpoint(self._file(shard), self._node.name, checkpoint, entry, history)

    def missing_revisions(self, shard: str, wanted: Revisions) -> Revisions:
        return self._file(shard).missing(wanted)

    def merge(self, shard: str, leaves: list[Any]) -> None:
        self._file(shard).merge((doc_id, Leaf.unpack(packed)) for doc_id, *packed in leaves)
        if shard == self._node.shards_database:
            self._node.create_shards()
        self._node.replication.updated(shard)

    # Called by /_node/{node} and weatherreport.

    def config(self) -> dict[str, dict[str, str]]:
        return self._node.config.everything()

    def set_config(self, section: str, key: str, value: str, persist: bool) -> list[Any]:
        """Returns the former value, and whether the file could be written."""
        former = self._node.config.get(section, key)
        stored = self._node.auth.stored(section, value)
        return [former, _could(lambda: self._node.config.set(section, key, stored, persist))]

    def delete_config(self, section: str, key: str, persist: bool) -> list[Any]:
        former = self._node.config.find(section, key)
        return [former, former is None or _could(lambda: self._node.config.delete(section, key, persist))]

    def system(self) -> Json:
        return system(self._node)

    def backdoor(self, method: str, parts: list[str], query: dict[str, str], body: str) -> list[Any]:
        """Return the status and body from the node-local API."""
        return list(backdoor.respond(self._node, method, parts, query, body))

    def diagnose(self, check: str) -> list[list[str]]:
        return [list(message) for message in diagnostics.run(self._node, check)]

    def diagnose_all(self, check: str, everywhere: bool) -> dict[str, list[list[str]] | None]:
        """Run a check on this node or on all members, skipping unreachable ones."""
        found: dict[str, list[list[str]] | None] = {}
        for name in self._node.members() if everywhere else [self._node.name]:
            try:
                found[name] = self._node.distribution.call(name, "diagnose", check).result(TIMEOUT)
            except (NodeDown, TimeoutError):
                found[name] = None
        return found

    def _serving(self, shard: str) -> ShardFile:
        if self._node.maintenance == "true":
            raise MaintenanceMode(self._node.name)
        return self._file(shard)

    def _file(self, shard: str) -> ShardFile:
        """Return a shard's file, creating it if it belongs on this node."""
        try:
            return self._node.files.open(shard)
        except CouchError:
            if self._node.name not in self._node.copies_of(shard):
                raise
            return self._node.files.open(shard, create=True)


def _could(write: Callable[[], None]) -> bool:
    try:
        write()
    except OSError:
        return False
    return True
