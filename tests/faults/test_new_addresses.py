# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A CouchDB cluster with addresses as Erlang names is restored at new ones, with the manual's commands."""

from __future__ import annotations

import difflib
import json

from couchdb_documents import database_state, request
from couchdb_documents import names as document_ids
from couchdb_fleet import NODES, Cluster
from manual import blocks
from mounted_backups import back_up_to_the_mount
from new_machine import empty_machines
from reader import as_root, attempt_as_root, filled_in, share_backups
from vendor_versions import COUCHDB, needs

from dbfleet_lab.datasets import couch_fixture
from dbfleet_lab.shell import LabError, wait_until

pytestmark = needs("3.5.2")

PAGE = "restore_by_hand.md"
LOGIN = ":".join(couch_fixture.ADMIN)
COOKIE = "NewCookie4711"
SECONDS = 120


def erlang_names(one):
    return sorted(f"couchdb@{one.address(node)}" for node in one.hosts)


def is_connected(one):
    names = erlang_names(one)
    return one.members() == [(names, names)] * len(names)


def cluster_named_by_addresses(fleet):
    """The lab's clusters have host names, so this one is set up again."""
    one = fleet(*COUCHDB, "--nodes", "3", "--data", "none", "--tidy", kind=Cluster)
    for node in NODES:
        one.sh(node, "systemctl stop couchdb; find /var/lib/couchdb -mindepth 1 -delete")
    for node in NODES:
        one.sh(node, f"sed -i 's/^-name .*/-name couchdb@{one.address(node)}/' /opt/couchdb/etc/vm.args")
        one.sh(node, "systemctl start couchdb")
    wait_until("the members respond", one.members, SECONDS)
    couch = one.couch("db1")
    for node in NODES[1:]:
        couch.put("_node", "_local", "_nodes", f"couchdb@{one.address(node)}")
    wait_until("the members are connected", lambda: is_connected(one), SECONDS)
    for database in couch_fixture.SYSTEM_DATABASES:
        couch.put(database)
    couch_fixture.load(couch)
    # Its documents are found only if each new name stands for the right old one.
    request(couch, "PUT", ["one_replica"], n=1, q=3)
    couch.post("one_replica", "_bulk_docs", body={"docs": [{"number": number} for number in range(30)]})
    # CouchDB writes this document some seconds after the database is created.
    wait_until("_users has its design document", lambda: "_design/_auth" in document_ids(couch, "_users"), SECONDS)
    one.wait_for_replicas(*(name for name in couch.get("_all_dbs") if name not in ("one_replica", "_global_changes")))
    return one


def cluster_state(couch):
    databases = [database for database in couch.get("_all_dbs") if database != "_global_changes"]
    return {database: database_state(couch, database) for database in databases}


def serves(one, node, state):
    """Raise the error that wait_until retries and reports, so that a failure shows the difference."""
    found = cluster_state(one.couch(node))
    if found == state:
        return True
    texts = [json.dumps(each, indent=0, sort_keys=True).splitlines() for each in (state, found)]
    difference = list(difflib.unified_diff(*texts, "original", node, lineterm=""))
    raise LabError("\n".join(difference[:100]))


def test_a_cluster_is_renamed_beside_the_running_original(fleet):
    old = cluster_named_by_addresses(fleet)
    state = cluster_state(old.couch("db1"))
    name = back_up_to_the_mount(old)
    new = empty_machines(fleet, "--product", "couchdb", "--nodes", "3", "--tidy", kind=Cluster)
    successors = dict(zip(NODES, reversed(new.hosts), strict=True))
    headings = ("1. Check the backup", "CouchDB", "3. Put the files in place")
    restore = "".join(block for heading in headings for block in blocks(PAGE, heading))
    [start] = blocks(PAGE, "4. Start the server")
    set_name, rename, check = blocks(PAGE, "A cluster at new addresses")

    for old_node, node in successors.items():
        share_backups(old, old_node, new, node)
        as_root(new, node, filled_in(restore, {"HOST/NAME": f"{old_node}/{name}"}))
    for node in new.hosts:
        as_root(new, node, filled_in(set_name, {"10.0.1.1": new.address(node)}), COOKIE)
        as_root(new, node, f"service=couchdb\n{start}")
    wait_until("all have started", new.members, SECONDS)

    example = "10.0.0.1=10.0.1.1 10.0.0.2=10.0.1.2 10.0.0.3=10.0.1.3"
    moves = [f"{old.address(old_node)}={new.address(node)}" for old_node, node in successors.items()]
    incomplete = attempt_as_root(new, "new1", filled_in(rename, {example: " ".join(moves[1:])}), LOGIN)
    assert old.address("db1") in incomplete.stderr
    rename = filled_in(rename, {example: " ".join(moves)})
    as_root(new, "new1", rename, LOGIN)

    def passes_check(node):
        membership, *in_shard_maps = as_root(new, node, check, LOGIN).splitlines()
        lists = [*json.loads(membership).values(), in_shard_maps]
        return [sorted(names) for names in lists] == [erlang_names(new)] * 3

    wait_until("every machine passes the check", lambda: all(map(passes_check, new.hosts)), SECONDS)
    # The check shows the stored shard maps, not that every member already serves by them.
    wait_until("all serve the data", lambda: all(serves(new, node, state) for node in new.hosts), SECONDS)

    as_root(new, "new1", rename, LOGIN)
    for node in new.hosts:
        new.sh(node, "systemctl restart couchdb")
    wait_until("the members are connected again", lambda: is_connected(new), SECONDS)
    assert cluster_state(new.couch("new2")) == state
    new.couch("new1").put("only_on_the_copy")
    new.couch("new2").put("only_on_the_copy", "document")
    assert new.couch("new3").get("only_on_the_copy", "document")
    assert is_connected(old)
    assert cluster_state(old.couch("db1")) == state
