# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Per-product queries and writers that do not use the collection's code."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import number
from dbfleet_lab.clients import couchdb_api, influxdb_api
from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_legacy_clients import LegacyWriter
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.containers.node import Node
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.datasets.influxdb_legacy_fixture import LegacyInflux

OWN = "rehearsal"
"""The client's own database."""
PAUSE = 0.2
"""Seconds between a client's requests. Many clients and nodes share one machine."""

Problems = Callable[[], list[str]]
"""Returns the problems that a client has found. Can be called repeatedly."""


@dataclass(frozen=True)
class Server:
    """One product."""

    playbook: str
    version: Callable[[str], str]
    """Returns the version that serves at an address."""
    holdings: str
    """The Molecule script that prints a server's data."""
    client: Callable[[Sequence[Node]], AbstractContextManager[Problems]]
    """Writes for the duration of the block."""
    service: str = "influxdb"
    """The name of the service and its user."""
    port: int = influxdb_api.PORT
    ping: tuple[str, int] = ("/ping", 204)
    """The path and expected status of the health check."""
    accept: Sequence[str] = ()
    """The findings that must be accepted for a rollback."""
    keeps: bool = True
    """Whether writes to the new version survive a rollback."""
    settings: Mapping[str, Any] = field(default_factory=dict)
    """The variables that the upgrade needs besides the package."""


def entry_node(nodes: Sequence[Node]) -> Node:
    """Return the node that clients connect to: the load balancer, if there is one."""
    asked = [node for node in nodes if node.product != "influxdb-meta"]
    return next((node for node in asked if node.product == "haproxy"), asked[0])


@contextmanager
def _influxdb(nodes: Sequence[Node]) -> Iterator[Problems]:
    Influx(nodes[0].address).query(f"CREATE DATABASE {OWN}", tolerate="already exists")
    with Writer(nodes[0].address, database=OWN, interval=PAUSE) as writer:
        yield lambda: _lost(len(writer.lost()), len(writer.acknowledged))


@contextmanager
def _influxdb_data(nodes: Sequence[Node]) -> Iterator[Problems]:
    """Write through every data node, and expect all writes on each."""
    hosts = [node.address for node in nodes if node.product == "influxdb-data"]
    with ExitStack() as stack:
        writers = []
        for place, host in enumerate(hosts):
            Influx(host).query(f"CREATE DATABASE {OWN}{place}", tolerate="already exists")
            writers.append(stack.enter_context(Writer(host, database=f"{OWN}{place}", interval=PAUSE)))
        yield lambda: [
            complaint
            for writer in writers
            for host in hosts
            for complaint in _lost(len(replace(writer, host=host).lost()), len(writer.acknowledged))
        ]


@contextmanager
def _influxdb_legacy(nodes: Sequence[Node]) -> Iterator[Problems]:
    with LegacyWriter(LegacyInflux(nodes[0].address), OWN, PAUSE) as writer:
        yield lambda: _lost(len(writer.lost()), writer.acknowledged)


@contextmanager
def _couchdb(nodes: Sequence[Node]) -> Iterator[Problems]:
    members = [Couch(node.address, ADMIN) for node in nodes if node.product == "couchdb"]
    with Load(Couch(entry_node(nodes).address, ADMIN), interval=PAUSE) as load:
        # Without a load balancer, requests fail while the only node is upgraded.
        yield lambda: [
            *_lost(len(load.lost(members)), load.writes),
            *load.stale[:3],
            *(load.failures[:3] if len(members) > 1 else []),
        ]


def _lost(lost: int, acknowledged: int) -> list[str]:
    if not acknowledged:
        return ["the client could not write at all"]
    return [f"{lost} of {acknowledged} acknowledged writes are lost"] if lost else []


SERVERS = {
    "influxdb": Server(
        playbook="influxdb",
        version=lambda address: Influx(address).wait(),
        holdings="influxdb/holdings.py",
        client=_influxdb,
        accept=["metadata-since", "access-network"],
        settings={"influxdb_convert_shards": True},
    ),
    "influxdb-data": Server(
        playbook="influxdb_enterprise",
        version=lambda address: number(Influx(address).wait()),
        holdings="influxdb/holdings.py",
        client=_influxdb_data,
    ),
    "influxdb_legacy": Server(
        playbook="influxdb_legacy",
        version=lambda address: LegacyInflux(address).version(),
        holdings="influxdb_legacy/holdings.py",
        client=_influxdb_legacy,
        ping=("/ping", 200),
        accept=["writes-since"],
        keeps=False,
    ),
    "couchdb": Server(
        playbook="cloudant_db",
        version=lambda address: Couch(address, ADMIN).version(),
        holdings="shared/holdings.py",
        client=_couchdb,
        service="couchdb",
        port=couchdb_api.PORT,
        ping=("/_up", 200),
    ),
}
"""By the lab's name of the product."""
