# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lab fleets of CouchDB, and checks of their members and clients."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from threading import Event, Thread
from typing import Any, ClassVar

import pytest
import yaml
from conftest import Fleet, packages
from runs import Run
from triggers import step

from dbfleet_lab.clients.couch_load import FAILED, Load
from dbfleet_lab.clients.couchdb_api import PORT, Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

OLD, NEW = "3.2.2", "3.3.1"
NODES = ("db1", "db2", "db3")
MAINTENANCE, OK = "maintenance_mode", "ok"
INSTALL = step("cloudant_db.install", "db1")


def package(version: str, folder: str = ".") -> dict[str, str]:
    return {"file": str(packages() / folder / f"couchdb_{version}_amd64.deb")}


@dataclass
class Cluster(Fleet):
    """Nodes of CouchDB, and balancers."""

    playbook: ClassVar[str] = "cloudant_db"
    release: ClassVar[tuple[str, str]] = (NEW, f"couchdb_{NEW}_amd64.deb")
    processes: ClassVar[str] = "pgrep -x beam.smp"
    # After a lost request, CouchDB's internal replication waits 600 seconds before it retries.
    patience: ClassVar[float] = Fleet.patience + 600

    def couch(self, node: str) -> Couch:
        return Couch(self.address(node), ADMIN)

    def couches(self, nodes: Sequence[str] = NODES) -> list[Couch]:
        return [self.couch(node) for node in nodes]

    def version(self, node: str) -> str:
        return self.couch(node).version()

    def versions(self) -> list[str]:
        return [self.version(node) for node in self.hosts]

    def up(self) -> list[str]:
        """Return the nodes' health check responses."""
        return [self.couch(node).up()["status"] for node in self.hosts]

    def members(self) -> list[Any]:
        """Return each node's view of the membership. They are equal in a healthy cluster."""
        return [self.couch(node).members() for node in self.hosts]

    def wait_for_replicas(self, *databases: str) -> None:
        """Wait until every node has the same revisions. Two replicas acknowledge a write, and a read can get the third."""
        first, *others = self.couches(list(self.hosts))
        wait_until(
            "the replicas agree",
            lambda: all(_own_shards(other, databases) == _own_shards(first, databases) for other in others),
        )

    def load(self, port: int = PORT) -> Load:
        inventory = yaml.safe_load(self.inventory.read_text(encoding="utf-8"))
        balancer = inventory["cloudant_lb"]["hosts"]["lb1"]["ansible_host"]
        return Load(Couch(balancer, ADMIN, port), interval=0.5)  # a write costs each member about 20 ms of CPU

    def set(self, node: str, section: str, key: str, value: str) -> None:
        self.couch(node).put("_node", "_local", "_config", section, key, body=value)

    def vm_args(self, node: str) -> str:
        return self.sh(node, "cat /opt/couchdb/etc/vm.args")

    def installed(self, node: str) -> str:
        """Return what is installed and configured on a node, and the processes of its server."""
        return self.sh(
            node,
            "dpkg-query -W; find /opt/couchdb -printf '%p %T@ %s %m %u\\n' | sort; systemctl show couchdb -P MainPID",
        )

    def left_behind(self) -> str:
        """Return the locks and markers of unfinished runs."""
        return "".join(
            self.sh(node, "cd /var/lib/dbfleet && ls -d lock 2>/dev/null; grep -so cloudant_db change.json || true")
            for node in self.hosts
        )


def _own_shards(couch: Couch, databases: Sequence[str]) -> dict[str, Any]:
    """Return the documents' revisions in each shard of some databases that a node has."""
    shards = {}
    for name in couch.get("_node", "_local", "_all_dbs"):
        file_name = name.split("/", 2)[-1]  # shards/RANGE/DATABASE.SUFFIX
        if file_name.rpartition(".")[0] in databases:
            shards[name] = couch.get("_node", "_local", name, "_all_docs")["rows"]
    return shards


Start = Callable[..., Cluster]


@pytest.fixture
def cluster(fleet: Start) -> Start:
    """Start clusters for one test."""

    def start(*options: str, **variables: Any) -> Cluster:
        usual = {"fleet_rollback_package": package(OLD), "cloudant_db_ready_timeout": 40}
        options = ("--product", "couchdb", *(options or ("--nodes", "3", "--balancers", "1")))
        return fleet(*options, kind=Cluster, **{**usual, **variables})

    return start


@dataclass
class Watch:
    """Records each change of a node's health check response during the block. The entry is empty if it did not respond."""

    couch: Couch
    seen: list[str] = field(default_factory=list)
    _stop: Event = field(default_factory=Event)

    def __enter__(self) -> Watch:
        self._thread = Thread(target=self._look_on, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(10)

    def _look_on(self) -> None:
        while not self._stop.wait(0.01):
            status = self._status()
            if status and status not in self.seen[-1:]:
                self.seen.append(status)

    def _status(self) -> str:
        try:
            return str(self.couch.up()["status"])
        except FAILED:
            return ""


def noticed_nothing(load: Load, nodes: Sequence[Couch]) -> None:
    """Assert that all requests through the balancer succeeded, and that every node has every write."""
    assert load.writes > 100
    assert load.failures == []
    assert load.stale == []
    assert load.lost(nodes) == []


def is_whole(one: Cluster, version: str) -> None:
    """Assert that all nodes run a version as members of one cluster, with no leftovers from a run."""
    assert one.versions() == [version] * len(one.hosts)
    assert one.up() == [OK] * len(one.hosts)
    names = sorted(f"couchdb@{node}.{one.name}.test" for node in one.hosts)
    assert one.members() == [(names, names)] * len(one.hosts)
    assert one.left_behind() == ""


def done(one: Cluster, run: Run) -> None:
    assert run.code == 0, run.text
    assert set(run.statuses().values()) <= {"done", "nothing"}
    is_whole(one, NEW)


def documents(node: Couch) -> dict[str, Any]:
    """Return each database's document count and security object. CouchDB itself writes to those that begin with _."""
    names = [name for name in node.get("_all_dbs") if not name.startswith("_")]
    return {name: (node.get(name)["doc_count"], node.get(name, "_security")) for name in names}
