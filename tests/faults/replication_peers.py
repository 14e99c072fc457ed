# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored CouchDB and its replication peers."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass

from backups import DIRECTORY, RESTORE, back_up, column
from conftest import installation
from couchdb_documents import delete, names, write
from couchdb_fleet import Cluster, Start
from runs import Run

from dbfleet_lab.clients.couchdb_api import PORT, Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

OWN, FAR, APP = "own", "far", "app"
"""Databases whose jobs run on the restored server, on its peer, and in PouchDB."""


def servers(fleet: Start, version: str, nodes: int = 1) -> Cluster:
    options = ("--product", "couchdb", "--version", version, "--nodes", str(nodes), "--balancers", "0")
    return fleet(*options, kind=Cluster, fleet_backup_dir=DIRECTORY)


@dataclass
class Sites:
    restored: Cluster
    other: Cluster

    def __post_init__(self) -> None:
        self.server = self.restored.couch("db1")
        self.peer = self.other.couch("db1")
        self.expected: set[str] = set()
        for database, runner in ((OWN, self.server), (FAR, self.peer)):
            urls = []
            for couch in (self.server, self.peer):
                couch.put(database)
                host = "127.0.0.1" if couch is runner else couch.address  # a container cannot reach its published port
                urls.append(f"http://{':'.join(ADMIN)}@{host}:{PORT}/{database}")
            for direction, (source, target) in (("out", urls), ("in", urls[::-1])):
                job = {"source": source, "target": target, "continuous": True, "checkpoint_interval": 1000}
                runner.put("_replicator", f"{database}-{direction}", body={**job, "connection_timeout": 10000})

    def write(self, couch: Couch, prefix: str, count: int) -> None:
        for database in (OWN, FAR):
            self.expected |= write(couch, database, prefix, count)

    def settle(self) -> None:
        """Wait until both sites have the same revisions, also deleted ones, and the jobs have recorded that."""

        def leaves(couch: Couch, database: str) -> set[tuple[str, str]]:
            rows = couch.get(database, "_changes")["results"]
            return {(row["id"], row["changes"][0]["rev"]) for row in rows}

        def is_recorded() -> bool:
            jobs = [job for couch in (self.server, self.peer) for job in couch.get("_scheduler", "docs")["docs"]]
            infos = [job["info"] or {} for job in jobs if job["doc_id"].startswith((OWN, FAR))]
            return all(info.get("through_seq", 0) == info.get("checkpointed_source_seq") for info in infos)

        wait_until(
            "both sites are equal", lambda: all(leaves(self.server, db) == leaves(self.peer, db) for db in (OWN, FAR))
        )
        wait_until("the jobs have checkpoints", is_recorded)

    def follow(self, run: Run, cause: str | None = None) -> None:
        """Run the printed commands, with the variables that their step names."""
        assert column(run, "cause")[0] == cause, run.text
        assert not run.exposed(ADMIN[1])
        there = installation(self.restored.core)
        login = {"PEER_HOST": self.peer.address, "PEER_USER": ADMIN[0], "PEER_PASSWORD": ADMIN[1]}
        environment = {**os.environ, **there.settings, **login, "PATH": f"{there.tools}:{os.environ['PATH']}"}
        at_peer = [step for step in column(run, "next_steps")[0] if "PEER_HOST" in step]
        commands = [line for step in at_peer for line in step.splitlines()[1:]]
        assert commands
        for command in commands:
            assert command in run.console
            done = subprocess.run(
                ["sh", "-c", command],
                env=environment,
                cwd=there.folder,
                input="",
                capture_output=True,
                text=True,
                check=False,
            )
            assert done.returncode == 0, done.stdout + done.stderr
            assert ADMIN[1] not in done.stdout + done.stderr

    def require_in_step(self, prefix: str) -> None:
        """Restart the peer with its jobs, and require the expected documents and new writes on both sites."""
        self.other.sh("db1", "systemctl restart couchdb")
        self.write(self.server, prefix, 20)
        self.settle()
        for couch in (self.server, self.peer):
            assert names(couch, OWN) == names(couch, FAR) == self.expected


def steps(run: Run) -> str:
    return " ".join(column(run, "next_steps")[0])


def choose_afterwards(one: Cluster, other: Cluster) -> None:
    """Keep the restored documents in a later run, so that the deletions arrive first."""
    sites = Sites(one, other)
    sites.write(sites.server, "doomed", 100)
    for database in (OWN, FAR):
        write(sites.server, database, "earlier", 3)
        delete(sites.server, database, "earlier")
    sites.settle()
    back_up(one)
    for database in (OWN, FAR):
        delete(sites.server, database, "doomed")
    sites.settle()

    selected = {**RESTORE, "fleet_hosts": one.playbook}
    assert "fleet_restore_keep=restored" in steps(one.run(**selected, fleet_accept="restore-replaces,peers-skipped"))
    refused = one.run(**selected, fleet_restore_keep="restored", cloudant_db_admin_user="unknown")
    assert refused.code != 0
    assert "cloudant_db_admin_password" in column(refused, "reason")[0]
    run = one.run(**selected, fleet_restore_keep="restored")
    sites.follow(run, cause="peers-incomplete")
    (repeat,) = [step for step in column(run, "next_steps")[0] if step.startswith("REQUIRED")]
    assert "fleet_accept" not in repeat
    assert one.run(**selected, fleet_restore_keep="restored").code == 0
    sites.require_in_step("new")
    # A job that pulls from the restarted peer can still time out, and the restore would report that.
    sites.write(sites.peer, "pulled", 5)
    sites.settle()
    assert set(column(one.run(**selected, fleet_restore_keep="restored"), "status")) == {"nothing"}
