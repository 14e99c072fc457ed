# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every PouchDB client that survives a plain restart survives an upgrade and a rollback.

Three installations get the same users and clients, which connect to the nodes directly. One is undisturbed, one is
upgraded, and one is stopped by hand for as long. Only the clients and CouchDB's API judge. SEEDS varies the clients.
"""

from __future__ import annotations

import os
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import pytest
from couchdb_actions import passed, roll_back, sign_up, upgrade
from couchdb_fleet import OK, Cluster, Start
from vendor_versions import FIRST, LAST, MIDDLE, needs

from dbfleet_lab.clients import pouchdb
from dbfleet_lab.clients.couchdb_api import PORT
from dbfleet_lab.shell import wait_until

pytestmark = needs(LAST)

USERS = [f"user{number}" for number in range(8)]
DATABASE_OF = {user: f"team{number // 2}" for number, user in enumerate(USERS)}


@dataclass
class Twin:
    cluster: Cluster
    send: pouchdb.Command

    def harmed(self) -> dict[str, list[str]]:
        """Return the clients that were refused or have given up, once the others are in sync. All then rest."""
        written = self.send("write")

        def all_have_written() -> bool:
            return all(state["written"] != written[user]["written"] for user, state in self.send("write").items())

        wait_until("every client has written", all_have_written)
        wait_until("the remaining clients are in sync", self._is_in_sync)
        harmed = {}
        for user, state in self.send("rest").items():
            if state["refusals"] or state["ended"]:
                harmed[user] = state["refusals"][:3] or [state["ended"]]
        return harmed

    def _is_in_sync(self) -> bool:
        for user, state in self.send("rest").items():
            if state["ended"]:
                continue
            for node in self.cluster.hosts:
                served = {row["id"] for row in self.cluster.couch(node).get(DATABASE_OF[user], "_all_docs")["rows"]}
                if served != {*state["stored"], *state["written"]}:
                    return False
        return True

    def restart(self, node: str, seconds: float) -> None:
        self.cluster.sh(node, "systemctl stop couchdb")
        time.sleep(seconds)
        self.cluster.sh(node, "systemctl start couchdb")
        wait_until(f"{node} serves", lambda: self.cluster.couch(node).up()["status"] == OK)


@contextmanager
def twin(fleet: Start, nodes: int) -> Iterator[Twin]:
    cluster = fleet("--product", "couchdb", "--version", FIRST, "--nodes", str(nodes), "--balancers", "0", kind=Cluster)
    couch = cluster.couch("db1")
    for database in sorted(set(DATABASE_OF.values())):
        couch.put(database)
        couch.put(database, "_security", body={"members": {"names": USERS}})
    choices = random.Random(os.environ.get("SEEDS", "1"))
    clients = []
    for number, user in enumerate(USERS):
        sign_up(cluster, user)
        address = cluster.address(f"db{number % nodes + 1}")
        url = f"http://{address}:{PORT}/{DATABASE_OF[user]}"
        clients.append({"name": user, "password": f"pw-{user}", "url": url, "interval": choices.randint(3000, 9000)})
    with pouchdb.syncing(clients) as send:
        started = Twin(cluster, send)
        assert started.harmed() == {}
        yield started


@pytest.mark.parametrize(
    ("nodes", "new"),
    [(1, LAST), (3, LAST), pytest.param(1, MIDDLE, marks=needs(MIDDLE))],
    ids=["single", "cluster", "middle"],
)
def test_clients_fare_no_worse_than_in_a_plain_restart(fleet: Start, nodes: int, new: str) -> None:
    with twin(fleet, nodes) as undisturbed, twin(fleet, nodes) as restarted, twin(fleet, nodes) as ours:
        for version in (new, FIRST):
            ours.send("write")
            run = upgrade(ours.cluster, new) if version == new else roll_back(ours.cluster)
            passed(ours.cluster, run, version)
            harmed = ours.harmed()
            restarted.send("write")
            for node in restarted.cluster.hosts:
                restarted.restart(node, run.nodes[node]["downtime"])
            unavoidable = restarted.harmed()
            assert undisturbed.harmed() == {}
            print(f"{version}: harmed by a restart: {unavoidable}; by the run: {harmed}")
            assert len(unavoidable) < len(USERS)
            assert harmed.keys() <= unavoidable.keys()
