# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore says about CouchDB's replications, and only where it applies."""

import json
import shlex

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import couchdb_peers
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import couchdb_wording as text
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import FOUND, Restore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

PLAIN = {"jobs": [], "job_count": 0, "own_ids": [], "peer_ids": [], "databases": {}, "unchecked": 0}
JOB = {"name": "_replicator/in", "source": "http://peer/own", "target": "http://a/own"}
OWN = {**PLAIN, "jobs": [JOB], "job_count": 1, "databases": {"own": ["job"]}}
FOREIGN = {**PLAIN, "peer_ids": ["0123abcd"], "databases": {"far": ["couchdb"], "app": ["pouchdb"]}}
NONE = {"count": 0, "first": []}
RESYNCED = {"changed": True, "survey": PLAIN, "kept": 0, "restarted": 0, "rejected": NONE, "lost": NONE}
RESYNCED.update(job_problems=[], uuid_error="", is_repeat=False)
DENIED = {"failed": True, "msg": "401", "reason": "credentials"}


def restore(recorded, *responses, running=False, keep="", sequences=None, accept=()):
    server = {"role": "cloudant_db", "members": ["a"], "node": "couchdb@a", "container": {}}
    if recorded:
        server["replications"] = recorded
    manifest = {"server": server, "hostname": "a.example", "data": {"database": "/data"}}
    found = {"name": "r1", "path": "/b/r1", "manifest": manifest, "current": {"running": running}, "stopped_at": 9.0}
    replies = [response if response is DENIED else {"restore": response} for response in responses]
    results = {"couchdb_replication": replies, "cloudant_copies_info": sequences or {"sequences": {}}}
    variables = {FOUND: found, "fleet_restore_keep": keep, "cloudant_db_admin_password": "secret"}
    node, _modules = scripted(Restore, results, direction="restore", fleet_accept=list(accept), **variables)
    couchdb_peers.read_sequences(node)
    return node


def test_plain_servers_get_no_blocker():
    assert couchdb_peers.expected(restore(PLAIN)) == []
    assert couchdb_peers.expected(restore(None, {"survey": PLAIN}, running=True)) == []


def test_the_blocker_has_the_replications_of_the_backup_and_later_ones():
    (blocker,) = couchdb_peers.expected(restore(OWN, {"survey": FOREIGN}, running=True))
    for part in ("_replicator/in (http://peer/own to http://a/own)", "checkpoints in far", "replicates with app"):
        assert part in blocker["message"]
    assert "fleet_restore_keep=newer" in blocker["remedy"]
    assert "fleet_restore_keep=restored" in blocker["remedy"]


@pytest.mark.parametrize(("running", "cause"), [(False, "not running"), (True, "401")])
def test_an_earlier_releases_backup_without_a_server_is_no_pass(running, cause):
    (blocker,) = couchdb_peers.expected(restore(None, DENIED, running=running))
    assert blocker["message"].startswith("Could not check")
    assert cause in blocker["message"]


@pytest.mark.parametrize(
    ("recorded", "response", "is_offered"),
    [
        (OWN, {"changed": False}, False),
        (None, {"changed": True}, True),
        (PLAIN, DENIED, False),
        (OWN, DENIED, True),
        (None, DENIED, True),
    ],
)
def test_without_a_choice_it_is_offered_where_it_is_due(recorded, response, is_offered):
    node = restore(recorded, response)
    steps = couchdb_peers.follow_up(node)
    assert (text.CHOOSE_NOW in steps, steps[-1], node.entered) == (is_offered, text.CHANGES_READERS, False)


def test_a_choice_that_cannot_be_applied_fails():
    with pytest.raises(FleetError, match=r"cloudant_db_admin_password .* time of the backup"):
        couchdb_peers.follow_up(restore(OWN, DENIED, keep="newer"))


def test_own_jobs_leave_no_step_on_a_peer():
    node = restore(OWN, {"survey": OWN}, RESYNCED, running=True, keep="newer")
    couchdb_peers.expected(node)
    assert couchdb_peers.follow_up(node) == [text.CHANGES_READERS]
    assert node.entered


def test_the_peers_command_has_the_jobs_and_no_secret():
    node = restore(FOREIGN, RESYNCED, keep="restored")
    at_peer, in_pouchdb, _unlisted, repeat, _readers = couchdb_peers.follow_up(node)
    assert text.NOT_IN_STEP in node.notes
    arguments = json.loads(shlex.split(at_peer.splitlines()[1])[-1])
    assert (arguments["job_ids"], arguments["former_sources"]) == (["0123abcd"], ["http://a.example:5984"])
    assert "secret" not in at_peer
    assert "PouchDB sync with app" in in_pouchdb
    assert repeat.startswith(text.REPEAT)
    assert "-e fleet_backup_name=r1 -e fleet_restore_keep=restored" in repeat


def test_deletions_that_cannot_be_listed_are_announced_and_fetched_from_the_peers():
    node = restore(OWN, DENIED, RESYNCED, running=True, keep="restored")
    (blocker,) = couchdb_peers.expected(node)
    assert "cannot be listed (401)" in blocker["message"]
    assert text.UNLISTED in couchdb_peers.follow_up(node)


def test_listed_deletions_need_no_second_run():
    listed = {"deleted": {"documents": {}, "complete": True}}
    node = restore(FOREIGN, {"survey": FOREIGN}, listed, RESYNCED, running=True, keep="restored")
    couchdb_peers.expected(node)
    couchdb_peers.list_deletions(node)
    assert text.REPEAT_IF_MISSING in " ".join(couchdb_peers.follow_up(node))


def test_the_second_run_does_not_ask_for_a_third():
    node = restore(FOREIGN, {**RESYNCED, "is_repeat": True}, keep="restored")
    assert text.REPEAT not in " ".join(couchdb_peers.follow_up(node))
    assert text.NOT_IN_STEP not in node.notes


@pytest.mark.parametrize("is_due", [False, True])
def test_a_retried_job_applies_the_choice_only_if_the_first_has_not(is_due):
    node = restore(FOREIGN, {"changed": is_due}, RESYNCED, keep="restored", accept=["restore-replaces"])
    steps = couchdb_peers.follow_up(node)
    assert (node.entered, steps != [text.CHANGES_READERS]) == (is_due, is_due)


def test_all_that_was_not_done_is_named():
    problems = {
        "rejected": {"count": 1, "first": ["own/frozen"]},
        "lost": {"count": 9, "first": ["own/gone"]},
        "job_problems": [{**JOB, "problem": "fails with db_not_found", "error": "db_not_found", "is_done": False}],
        "uuid_error": "erofs",
    }
    node = restore(OWN, {**RESYNCED, **problems}, keep="restored", sequences={"failed": True, "msg": "gone"})
    steps = " ".join(couchdb_peers.follow_up(node))
    for part in ("own/frozen", "own/gone and 8 more", "Create the missing database", "erofs", "/b/r1 cannot be read"):
        assert part in steps
    assert "NOT kept: 10 deleted documents" in " ".join(node.notes)


@pytest.mark.parametrize(
    ("outcome", "asks_to_repeat"),
    [({"is_done": False}, True), ({"is_done": True, "may_lag": True}, True), ({"is_done": True}, False)],
)
def test_a_job_that_may_be_behind_needs_a_second_run(outcome, asks_to_repeat):
    job = {"name": "_replicator/in", "problem": "has a problem", "error": "", **outcome}
    result = {"job_problems": [job], "rejected": {"count": 0}, "lost": {"count": 0}, "uuid_error": ""}
    [step] = text.problems(result, "restored")
    assert ("Once they have caught up" in step) == asks_to_repeat
