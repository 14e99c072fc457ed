# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that write, update and read documents through a load balancer during an upgrade.

Each request uses a new connection and is retried once. Acknowledged writes are recorded, to be checked on every node
afterwards.
"""

from __future__ import annotations

import http.client
import itertools
import random
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.shell import PATIENCE, LabError

EXISTS, CONFLICT = 412, 409
FAILED = (LabError, OSError, http.client.HTTPException, ValueError)
NEW_EVERY = 3
"""Every Nth write creates a document; the others update an earlier one."""
LIST_EVERY = 5
"""Intervals between two listings of all documents, which cost a server much more than the other requests."""
SETTLING = 8.0
"""Seconds after which an acknowledged write must be on all serving replicas.

A node that has just left maintenance mode gets it by internal replication, which takes CouchDB about five seconds.
"""

Answer = TypeVar("Answer")


@dataclass(frozen=True)
class Write:
    """The revision and time of an acknowledged write."""

    revision: str
    at: float = field(default_factory=time.monotonic)

    def is_newer_than(self, revision: str) -> bool:
        """Return whether the given revision is older than this write."""
        return generation(self.revision) > generation(revision)


def generation(revision: str) -> int:
    return int(revision.partition("-")[0])


@dataclass
class Load:
    """Runs readers and writers against a load balancer for the duration of the block."""

    balancer: Couch
    database: str = field(default_factory=lambda: f"load-{time.time_ns()}")
    writers: int = 2
    interval: float = 0.25
    """Seconds for which a writer pauses after each write. With much less, a cluster takes the CPU from the playbook."""
    hurries: Callable[[], bool] = bool
    """While this is true, the writers do not pause."""
    acknowledged: dict[str, Write] = field(default_factory=dict)
    """The last acknowledged write of every document."""
    writes: int = 0
    reads: int = 0
    retried: list[str] = field(default_factory=list)
    """Requests that failed once."""
    failures: list[str] = field(default_factory=list)
    """Requests that failed twice."""
    stale: list[str] = field(default_factory=list)
    """Reads that returned an outdated revision."""
    _stop: threading.Event = field(default_factory=threading.Event)
    _threads: list[threading.Thread] = field(default_factory=list)

    def __enter__(self) -> Load:
        self.balancer.put(self.database, tolerate=[EXISTS])
        targets = [(self._write_loop, (client,)) for client in range(self.writers)] + [(self._read_loop, ())]
        self._threads = [threading.Thread(target=target, args=given, daemon=True) for target, given in targets]
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join(timeout=150)
            assert not thread.is_alive(), "a client never got a response"

    def _write_loop(self, client: int) -> None:
        """Write this client's own documents and read each back immediately."""
        chance, own = random.Random(client), list[str]()
        for turn in itertools.count():
            if self._stop.is_set():
                return
            if turn % NEW_EVERY == 0:
                own.append(f"client {client}/{turn}")
            name = own[-1] if turn % NEW_EVERY == 0 else chance.choice(own)
            self._write(name, turn)
            self._read_back(name)
            self._stop.wait(0 if self.hurries() else self.interval)

    def _write(self, name: str, turn: int) -> None:
        known = self.acknowledged.get(name)
        document = {"turn": turn, **({"_rev": known.revision} if known else {})}
        revision = self._with_retry(
            f"PUT {name}", lambda: self._put(name, document), lambda: self.put_again(name, document)
        )
        if revision:
            self.acknowledged[name] = Write(revision)
            self.writes += 1

    def _put(self, name: str, document: dict[str, Any]) -> str:
        return str(self.balancer.put(self.database, name, body=document)["rev"])

    def put_again(self, name: str, document: dict[str, Any]) -> str:
        """Retry a write. A conflict with the same content means that the first attempt succeeded."""
        answer = self.balancer.put(self.database, name, body=document, tolerate=[CONFLICT])
        if "rev" in answer:
            return str(answer["rev"])
        held = self.balancer.get(self.database, name)
        if held["turn"] != document["turn"]:
            raise LabError(f"conflict: the document has turn {held['turn']}")
        return str(held["_rev"])

    def _read_back(self, name: str) -> None:
        """Read with a quorum, which must return the acknowledged write."""
        wanted = self.acknowledged.get(name)
        found = self._ask(f"GET {name}", self.database, name)
        if wanted and found and wanted.is_newer_than(found["_rev"]):
            self.stale.append(f"{name}: {found['_rev']} instead of {wanted.revision}")

    def _read_loop(self) -> None:
        """List all documents. This reads one replica per range, preferably on the coordinating node."""
        while not self._stop.wait(LIST_EVERY * self.interval):
            settled = time.monotonic() - SETTLING
            wanted = {name: write for name, write in self.acknowledged.copy().items() if write.at < settled}
            found = self._ask("GET _all_docs", self.database, "_all_docs")
            if found:
                self.stale += missing(wanted, found["rows"])

    def _ask(self, what: str, *path: str) -> Any:
        self.reads += 1
        return self._with_retry(what, lambda: self.balancer.get(*path))

    def _with_retry(
        self, what: str, request: Callable[[], Answer], again: Callable[[], Answer] | None = None
    ) -> Answer | None:
        """Send a request and retry once. Return None if both attempts fail."""
        try:
            return request()
        except FAILED as error:
            self.retried.append(f"{what}: {error!r}")
        try:
            return (again or request)()
        except FAILED as error:
            self.failures.append(f"{what}: {error!r}")
            return None

    def lost(self, nodes: Sequence[Couch], limit: float = PATIENCE) -> list[str]:
        """Return the acknowledged writes that local replicas lack after internal replication has settled.

        Raises LabError or OSError if a node is unreachable.
        """
        end = time.monotonic() + limit
        while True:
            found = [f"{node.address}: {one}" for node in nodes for one in self._missing_at(node)]
            if not found or time.monotonic() > end:
                return found
            time.sleep(0.5)

    def _missing_at(self, node: Couch) -> list[str]:
        return missing(self.acknowledged, node.get(self.database, "_all_docs")["rows"])


def missing(wanted: dict[str, Write], rows: Sequence[dict[str, Any]]) -> list[str]:
    """Return the writes that are missing or stale in a document list."""
    held = {row["id"]: row["value"]["rev"] for row in rows}
    return [
        f"{name}: {held.get(name, 'nothing')} instead of {write.revision}"
        for name, write in wanted.items()
        if name not in held or write.is_newer_than(held[name])
    ]
