# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Methods of upgrading one CouchDB node. Steps that need no downtime are not timed."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import ClassVar

from common import ToolError

from dbfleet_bench.comparison import FLOOR, Method
from dbfleet_bench.fleets import Fleet
from dbfleet_bench.gate import PROGRAMS, Gate
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN

RELEASES: Mapping[str, Sequence[str]] = {"3.2.2": ("--balancers", "1")}
STAGED_PACKAGE, CREDENTIALS = "/root/couchdb.deb", "/root/couchdb.curl"
INSTALL = f"{Fleet.install} {STAGED_PACKAGE}"
MEMBERS = 3
SLOW_START = 60
"""Seconds by which the other cluster's member starts later. Waiting for it would miss the target."""


@dataclass(frozen=True)
class Cluster(Fleet):
    """A cluster behind a load balancer."""

    product: ClassVar[str] = "couchdb"
    playbook_name: ClassVar[str] = "cloudant_db"
    package_name: ClassVar[str] = "couchdb"
    new: ClassVar[str] = "3.3.1"
    releases: ClassVar[Mapping[str, Sequence[str]]] = RELEASES


@dataclass(frozen=True)
class TwoClusters(Cluster):
    """The measured cluster, followed by the members of another one."""

    releases: ClassVar[Mapping[str, Sequence[str]]] = {
        release: (*options, "--cluster", "measured," * MEMBERS + "slow") for release, options in RELEASES.items()
    }


@dataclass(frozen=True)
class Member:
    """One node, upgraded while the others keep serving."""

    cluster: Cluster
    gate: Gate
    index: int

    @property
    def address(self) -> str:
        return self.cluster.addresses[self.index]

    @property
    def couch(self) -> Couch:
        return Couch(self.address, ADMIN)

    @property
    def neighbor(self) -> Member:
        """The member at the same position in the other one of TwoClusters."""
        return Member(self.cluster, self.gate, self.index + MEMBERS)

    def ssh(self, script: str, given: bytes = b"") -> str:
        return self.cluster.ssh(script, given, self.index)

    def set_maintenance(self, value: str) -> None:
        self.couch.put("_node", "_local", "_config", "couchdb", "maintenance_mode", body=value)

    def wait_until_healthy(self) -> None:
        """Wait until all nodes are serving, connected and in sync."""
        self._wait(None)

    def wait_until_synced(self, name: str) -> None:
        """Wait until the node, in maintenance mode, is in sync with its peers in both directions."""
        self._wait(name)

    def _wait(self, name: str | None) -> None:
        user, password = ADMIN
        nodes = [{"host": address} for address in self.cluster.addresses[:MEMBERS]]
        self.gate.wait(nodes=nodes, port=self.couch.port, node=name, username=user, password=password)


def stage(member: Member) -> None:
    """Copy the package to the node."""
    member.ssh(f"cat > {STAGED_PACKAGE}", member.cluster.package(member.cluster.new).read_bytes())


def prepare_by_hand(member: Member) -> None:
    stage(member)
    member.ssh(f"umask 077; cat > {CREDENTIALS}", f'user = "{":".join(ADMIN)}"\n'.encode())


def by_hand(member: Member) -> None:
    member.ssh((PROGRAMS / "couchdb_by_hand.sh").read_text(encoding="utf-8"))


def floor(member: Member) -> None:
    """Perform only the unavoidable steps, with the same sync check as the collection."""
    name = member.couch.get("_node", "_local")["name"]
    member.set_maintenance("true")
    member.ssh(f"systemctl stop couchdb && {INSTALL} && systemctl start couchdb")
    member.wait_until_synced(name)
    member.set_maintenance("false")


def nothing(_member: Member) -> None:
    """Prepare nothing: the collection does its own staging."""


def collection(member: Member) -> None:
    _upgrade(member.cluster, [member.index])


def slow_down_neighbor(member: Member) -> None:
    """Delay the start of the neighbor, without using the CPU that all nodes share."""
    directory = "/etc/systemd/system/couchdb.service.d"
    drop_in = f"[Service]\nExecStartPre=/bin/sleep {SLOW_START}\n"
    script = f"mkdir -p {directory} && cat > {directory}/slow.conf && systemctl daemon-reload"
    member.neighbor.ssh(script, drop_in.encode())


def prepare_both_by_hand(member: Member) -> None:
    prepare_by_hand(member)
    prepare_by_hand(member.neighbor)
    slow_down_neighbor(member)


def both_by_hand(member: Member) -> None:
    """Run both scripts at once. Neither waits for the other, but they share the CPU, as the collection's swaps do."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(by_hand, [member, member.neighbor]))


def collection_with_neighbor(member: Member) -> None:
    _upgrade(member.cluster, [member.index, member.neighbor.index])


def _upgrade(cluster: Cluster, indexes: list[int]) -> None:
    """Upgrade only these nodes, in one wave. The collection requires a rollback package."""
    hosts = ",".join(f"db{index + 1}" for index in indexes)
    old_package = {"file": str(cluster.package(cluster.release))}
    cluster.run(cluster.upgrade(fleet_hosts=hosts, fleet_canary=0, fleet_rollback_package=old_package))
    report = json.loads((cluster.bench.folder / "reports" / cluster.label / "report.json").read_bytes())
    waves = {node["wave"] for node in report["nodes"] if node["status"] == "done"}
    if len(waves) != 1:
        raise ToolError(f"{hosts} changed in {len(waves)} waves; expected one")


BY_HAND = "by_hand"
COLLECTION = Method("collection", "dbfleet.upgrade.cloudant_db", nothing, collection)
METHODS = [
    Method(BY_HAND, "by hand: maintenance on, stop, install, start, wait, maintenance off", prepare_by_hand, by_hand),
    Method(FLOOR, "maintenance on, stop, install, start, sync check, maintenance off (lower bound)", stage, floor),
    COLLECTION,
]
BESIDE_SLOW = Method(
    "beside_slow",
    f"the same, while a member of another cluster starts {SLOW_START} s late",
    slow_down_neighbor,
    collection_with_neighbor,
)
BY_HAND_BESIDE_SLOW = Method("by_hand_beside_slow", "those two members by hand", prepare_both_by_hand, both_by_hand)
METHODS_BESIDE_SLOW = [BESIDE_SLOW, BY_HAND_BESIDE_SLOW]
