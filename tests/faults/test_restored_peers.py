# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored CouchDB gets in step with its peers by the printed steps alone. Only the servers and PouchDB judge."""

from __future__ import annotations

import json
import os
import re
import subprocess
from dataclasses import dataclass

import pytest
from conftest import installation
from runs import Run, phrase
from test_cloudant_db import Cluster, Start
from test_couchdb_lockout import needs
from test_couchdb_service import FIRST, LAST, sign_up
from test_restore import ACCEPTED, DIRECTORY, RESTORE, accepting, back_up, causes, column

from dbfleet_lab.clients import pouchdb
from dbfleet_lab.clients.couchdb_api import PORT, Couch
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until

OWN, FAR, APP = "own", "far", "app"
"""Databases whose jobs run on the restored server, on its peer, and in PouchDB."""


def names(couch: Couch, database: str) -> set[str]:
    return {row["id"] for row in couch.get(database, "_all_docs")["rows"]}


def write(couch: Couch, database: str, prefix: str, count: int) -> set[str]:
    written = {f"{prefix}{number}" for number in range(count)}
    couch.post(database, "_bulk_docs", body={"docs": [{"_id": name} for name in written]})
    return written


def delete(couch: Couch, database: str, prefix: str) -> None:
    rows = [row for row in couch.get(database, "_all_docs")["rows"] if row["id"].startswith(prefix)]
    tombstones = [{"_id": row["id"], "_rev": row["value"]["rev"], "_deleted": True} for row in rows]
    couch.post(database, "_bulk_docs", body={"docs": tombstones})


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


@needs(LAST)
@pytest.mark.parametrize("version", [FIRST, LAST])
def test_both_choices_with_jobs_on_either_side_and_pouchdb(fleet: Start, version: str) -> None:
    one = servers(fleet, version)
    sites = Sites(one, servers(fleet, version))
    server = sites.server
    server.put(APP)
    server.put(APP, "_security", body={"members": {"names": ["app"]}})
    sign_up(one, "app")
    client = {"name": "app", "password": "pw-app", "url": f"http://{server.address}:{PORT}/{APP}", "interval": 100}
    with pouchdb.syncing([client]) as send:

        def push(count: int) -> None:
            goal = len(send("write")["app"]["written"]) + count
            wait_until("PouchDB has written", lambda: len(send("write")["app"]["written"]) >= goal)
            wait_until("that has arrived", lambda: send("rest")["app"]["written"][-1] in names(server, APP))

        def wait_for_pouchdb(others: set[str]) -> None:
            def is_complete() -> bool:
                state = send("rest")["app"]
                return names(server, APP) == set(state["stored"]) == {*state["written"], *others}

            wait_until("PouchDB and the server are complete", is_complete)

        sites.write(sites.peer, "doomed", 100)
        in_app = write(server, APP, "doomed", 100)
        push(1)
        wait_for_pouchdb(in_app)
        sites.settle()
        back_up(one)
        sites.write(sites.peer, "newer", 50)
        push(50)
        sites.settle()

        one.sh("db1", "systemctl stop couchdb && rm -rf /var/lib/couchdb/*")
        blocked = one.run(**ACCEPTED)
        assert causes(blocked) == ["peers-skipped"]
        (forecast,) = [found for found in column(blocked, "findings")[0] if "fleet_restore_keep" in found["remedy"]]
        for subject in (
            f"{sites.peer.address}:{PORT}/{OWN}",
            f"checkpoints in {FAR}",
            f"PouchDB replicates with {APP}",
        ):
            assert subject in forecast["message"]
        assert not blocked.exposed(ADMIN[1])
        assert ADMIN[1] not in one.sh("db1", f"cat {DIRECTORY}/db1/*/manifest.json")
        run = one.run(**ACCEPTED, fleet_restore_keep="newer")
        assert phrase("Restart each PouchDB sync") in steps(run), run.text
        in_app |= write(server, APP, "early", 5)
        sites.write(server, "early", 5)
        push(1)
        sites.follow(run)
        send("restart")
        sites.require_in_step("first")
        wait_for_pouchdb(in_app)

        second = back_up(one)
        for couch, database in ((server, OWN), (sites.peer, FAR), (server, APP)):
            delete(couch, database, "doomed")
        sites.settle()
        wait_for_pouchdb({name for name in in_app if "doomed" not in name})
        run = one.run(**ACCEPTED, fleet_backup_name=second, fleet_restore_keep="restored")
        sites.follow(run)
        send("restart")
        sites.require_in_step("second")
        wait_for_pouchdb(in_app)

        sites.follow(one.run(**ACCEPTED, fleet_backup_name="undo", fleet_restore_keep="newer"))
        send("restart")
        sites.require_in_step("third")
        wait_for_pouchdb(in_app)


def test_a_choice_needs_the_backups_password_or_a_new_one(fleet: Start) -> None:
    one = servers(fleet, FIRST)
    sites = Sites(one, servers(fleet, FIRST))
    sites.write(sites.server, "old", 10)
    sites.settle()
    back_up(one)
    sites.write(sites.peer, "newer", 50)
    sites.settle()
    one.sh("db1", "systemctl stop couchdb && rm -rf /var/lib/couchdb/*")

    later_login = {"cloudant_db_admin_user": "later", "cloudant_db_admin_password": "later-pw"}
    assert causes(one.run(**ACCEPTED, **later_login, fleet_restore_keep="newer")) == ["credentials"]
    assert one.sh("db1", "ls /var/lib/couchdb") == ""
    assert one.run(**accepting("peers-skipped"), **later_login).code == 0
    file = one.sh("db1", "grep -rlx '.admins.' /opt/couchdb/etc/local.* | sort -r | grep -m1 .")
    one.sh("db1", f"sed -i '/^\\[admins\\]/a later = later-pw' {file} && systemctl restart couchdb")
    wait_until("it responds", lambda: one.sh("db1", "curl -s localhost:5984 || true"))
    sites.follow(one.run(**RESTORE, **later_login, fleet_restore_keep="newer"))
    sites.require_in_step("new")


def test_a_peer_that_only_receives_gets_the_documents_of_a_server_that_was_down(fleet: Start) -> None:
    one = servers(fleet, FIRST)
    server = one.couch("db1")
    peer = servers(fleet, FIRST).couch("db1")
    here, there = (f"http://{':'.join(ADMIN)}@{couch.address}:{PORT}/{OWN}" for couch in (server, peer))
    for couch in (server, peer):
        couch.put(OWN)
    server.put("_replicator", "out", body={"source": here, "target": there, "continuous": True})
    written = write(server, OWN, "doomed", 100)
    wait_until("they have arrived", lambda: names(peer, OWN) == written)
    back_up(one)
    delete(server, OWN, "doomed")
    wait_until("the deletions have arrived", lambda: not names(peer, OWN))
    write(peer, OWN, "local", 1)
    one.sh("db1", "systemctl stop couchdb")

    assert causes(one.run(**ACCEPTED, fleet_restore_keep="restored")) == ["deletions-unlisted"]
    run = one.run(**accepting("deletions-unlisted"), fleet_restore_keep="restored")
    (selector,) = re.findall(r'with ("selector": \{.*?\})', steps(run))
    server.post("_replicate", body={"source": there, "target": here, **json.loads(f"{{{selector}}}")})
    assert one.run(**RESTORE, fleet_restore_keep="restored").code == 0
    wait_until("they are back", lambda: names(peer, OWN) == written | {"local0"})
    assert names(server, OWN) == written


def test_a_pull_needs_a_choice_and_documents_that_are_not_kept_fail_each_retry(fleet: Start) -> None:
    one = servers(fleet, FIRST)
    server = one.couch("db1")
    peer = servers(fleet, FIRST).couch("db1")
    here, there = (f"http://{':'.join(ADMIN)}@{couch.address}:{PORT}/{OWN}" for couch in (server, peer))
    for couch in (server, peer):
        couch.put(OWN)
    server.put(
        "_replicator", "in", body={"source": there, "target": here, "continuous": True, "checkpoint_interval": 1000}
    )
    frozen = "function(doc) { if (doc._id == 'frozen0' && doc._rev && doc._rev[0] != '1' && !doc._deleted) throw {forbidden: 'no'} }"
    server.put(OWN, "_design", "rules", body={"validate_doc_update": frozen})
    written = write(peer, OWN, "frozen", 2) | {"_design/rules"}
    wait_until("they have arrived", lambda: names(server, OWN) == written)
    back_up(one)
    written |= write(peer, OWN, "newer", 50)
    wait_until("the newer ones have arrived", lambda: names(server, OWN) == written)

    assert causes(one.run(**ACCEPTED)) == ["peers-skipped"]
    assert names(server, OWN) == written
    run = one.run(**ACCEPTED, fleet_restore_keep="newer")
    assert run.code == 0, run.text
    wait_until("the newer ones are back", lambda: names(server, OWN) == written)

    name = back_up(one)
    delete(peer, OWN, "frozen")
    wait_until("the deletions have arrived", lambda: "frozen0" not in names(server, OWN))
    for _attempt in range(2):
        run = one.run(**ACCEPTED, fleet_backup_name=name, fleet_restore_keep="restored")
        assert causes(run) == ["peers-incomplete"]
        assert f"{OWN}/frozen0" in column(run, "reason")[0]
    wait_until("only the rejected one is gone", lambda: names(server, OWN) == written - {"frozen0"})


def test_a_clusters_choice_is_made_after_the_restore(fleet: Start) -> None:
    choose_afterwards(servers(fleet, FIRST, nodes=3), servers(fleet, FIRST))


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
    assert set(column(one.run(**selected, fleet_restore_keep="restored"), "status")) == {"nothing"}
