# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored CouchDB gets in step with its peers by the printed steps alone. Only the servers and PouchDB judge."""

from __future__ import annotations

import json
import re

import pytest
from backups import ACCEPTED, DIRECTORY, RESTORE, accepting, back_up, causes, column
from couchdb_actions import sign_up
from couchdb_documents import delete, names, write
from couchdb_fleet import Start
from replication_peers import APP, FAR, OWN, Sites, choose_afterwards, servers, steps
from runs import phrase
from vendor_versions import FIRST, LAST, needs

from dbfleet_lab.clients import pouchdb
from dbfleet_lab.clients.couchdb_api import PORT
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import wait_until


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
    file = one.sh("db1", "grep -rlx --include='*.ini' '.admins.' /opt/couchdb/etc/local.* | sort -r | grep -m1 .")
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
