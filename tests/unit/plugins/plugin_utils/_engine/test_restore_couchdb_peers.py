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
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

PLAIN = {"jobs": [], "job_count": 0, "own_ids": [], "peer_ids": [], "databases": {}, "unchecked": 0}
JOB = {"name": "_replicator/in", "source": "http://peer/own", "target": "http://a/own"}
OWN = {**PLAIN, "jobs": [JOB], "job_count": 1, "databases": {"own": ["job"]}}
FOREIGN = {**PLAIN, "peer_ids": ["0123abcd"], "databases": {"far": ["couchdb"], "app": ["pouchdb"]}}
NONE = {"count": 0, "first": []}
RESYNCED = {"changed": True, "survey": PLAIN, "kept": 0, "restarted": 0, "rejected": NONE, "lost": NONE}
RESYNCED.update(job_problems=[], uuid_error="", is_repeat=False, has_scheduler=True, unsearched=NONE)
DENIED = {"failed": True, "msg": "401", "reason": "credentials"}


STATE_DIRECTORY = {}


@pytest.fixture(autouse=True)
def state_directory(monkeypatch):
    STATE_DIRECTORY.clear()
    monkeypatch.setattr(Host, "exists", lambda _host, path: path in STATE_DIRECTORY)
    monkeypatch.setattr(Host, "read_json", lambda _host, path: STATE_DIRECTORY[path])
    monkeypatch.setattr(Host, "write_json", lambda _host, path, document: STATE_DIRECTORY.update({path: document}))


def follow_up(node):
    last = couchdb_peers.follow_up(node)
    return [*node.next_steps, *last]


def failure(node):
    with pytest.raises(FleetError) as caught:
        couchdb_peers.follow_up(node)
    return caught.value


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


@pytest.mark.parametrize(
    ("keep", "running", "stopping"),
    [
        ("", True, ["peers-skipped"]),
        ("newer", False, []),
        ("restored", True, []),
        ("restored", False, ["deletions-unlisted"]),
    ],
)
def test_replications_need_a_choice(keep, running, stopping):
    findings = couchdb_peers.expected(restore(OWN, {"survey": OWN}, running=running, keep=keep))
    assert [found["id"] for found in findings if found["severity"] == "blocker"] == stopping


def test_an_undo_that_keeps_its_documents_needs_its_decision_before_the_change(monkeypatch):
    monkeypatch.setattr(Restore, "is_undo", True)
    node = restore(OWN, {"survey": OWN}, RESYNCED, running=True, keep="restored", accept=["deletions-unlisted"])
    node.sequences = ""
    [blocker] = couchdb_peers.expected(node)
    assert (blocker["id"], blocker["severity"]) == ("deletions-unlisted", "blocker")
    assert text.NOT_IN_UNDO in follow_up(node)


def test_without_a_record_the_restored_server_decides():
    assert couchdb_peers.expected(restore(None)) == []
    assert follow_up(restore(None, {"changed": False})) == [text.CHANGES_READERS]
    due = {"changed": True, "survey": OWN}
    assert failure(restore(None, due, due)).facts["reason"] == "peers-skipped"
    assert "peers-skipped" in failure(restore(None, DENIED)).remedy
    assert text.CHOOSE_NOW in follow_up(restore(None, accept=["peers-skipped"]))


def test_a_plain_server_needs_no_login():
    assert follow_up(restore(PLAIN, DENIED)) == [text.CHANGES_READERS]


def test_jobs_within_the_server_are_restarted_unasked():
    internal = {**PLAIN, "internal_count": 1}
    due = {"changed": True, "survey": internal}
    node = restore(internal, due, due, {**RESYNCED, "restarted": 1})
    assert couchdb_peers.expected(node) == []
    assert follow_up(node) == [text.CHANGES_READERS]
    assert node.notes == ["Restarted from the beginning: 1 replication"]


def test_a_choice_that_cannot_be_applied_fails():
    with pytest.raises(FleetError, match=r"cloudant_db_admin_password .* time of the backup"):
        couchdb_peers.follow_up(restore(OWN, DENIED, keep="newer"))


def test_own_jobs_leave_no_step_on_a_peer():
    node = restore(OWN, {"survey": OWN}, RESYNCED, running=True, keep="newer")
    couchdb_peers.expected(node)
    assert follow_up(node) == [text.CHANGES_READERS]
    assert node.entered


def test_the_peers_command_has_the_jobs_and_no_secret():
    node = restore(FOREIGN, RESYNCED, keep="restored", accept=["deletions-unlisted"])
    at_peer, in_pouchdb, _unlisted, repeat, _readers = follow_up(node)
    arguments = json.loads(shlex.split(at_peer.splitlines()[1])[-1])
    assert (arguments["job_ids"], arguments["former_sources"]) == (["0123abcd"], ["http://a.example:5984"])
    assert "secret" not in at_peer
    assert "PouchDB sync with app" in in_pouchdb
    assert repeat.startswith(text.REPEAT)
    assert "-e fleet_backup_name=r1 -e fleet_restore_keep=restored" in repeat


def test_deletions_that_cannot_be_listed_are_announced_and_fetched_from_the_peers():
    node = restore(OWN, DENIED, RESYNCED, running=True, keep="restored", accept=["deletions-unlisted"])
    (blocker,) = couchdb_peers.expected(node)
    assert "cannot be listed (401)" in blocker["message"]
    assert text.UNLISTED in follow_up(node)


def test_listed_deletions_need_no_second_run():
    listed = {"deleted": {"documents": {}, "complete": True}}
    node = restore(FOREIGN, {"survey": FOREIGN}, listed, RESYNCED, running=True, keep="restored")
    couchdb_peers.expected(node)
    couchdb_peers.list_deletions(node)
    assert text.REPEAT_IF_MISSING in " ".join(follow_up(node))


def test_the_second_run_does_not_ask_for_a_third():
    node = restore(FOREIGN, {**RESYNCED, "is_repeat": True}, keep="restored")
    assert text.REPEAT not in " ".join(follow_up(node))


@pytest.mark.parametrize("is_due", [False, True])
def test_a_retried_job_applies_the_choice_only_if_the_first_has_not(is_due):
    node = restore(FOREIGN, {"changed": is_due}, RESYNCED, keep="newer", accept=["restore-replaces"])
    steps = follow_up(node)
    assert (node.entered, steps != [text.CHANGES_READERS]) == (is_due, is_due)


def test_all_that_was_not_done_is_named():
    problems = {
        "rejected": {"count": 1, "first": ["own/frozen"]},
        "lost": {"count": 9, "first": ["own/gone"]},
        "job_problems": [{**JOB, "problem": "fails with db_not_found", "error": "db_not_found", "is_done": False}],
        "uuid_error": "erofs",
    }
    node = restore(OWN, {**RESYNCED, **problems}, keep="restored", sequences={"failed": True, "msg": "gone"})
    error = failure(node)
    for part in ("own/frozen", "own/gone and 8 more", "Create the missing database", "erofs", "/b/r1 cannot be read"):
        assert part in error.problem
    assert error.facts["reason"] == "peers-incomplete"
    # Nothing less makes a finished restore begin again.
    assert "-e fleet_accept=restore-replaces,restore-repeated:19700101T000009Z" in error.problem


@pytest.mark.parametrize(
    ("keep", "shortfall", "named"),
    [
        ("restored", {"lost": {"count": 1, "first": ["own/gone"]}}, "own/gone"),
        ("restored", {"unsearched": {"count": 1, "first": ["resharded"]}}, "resharded"),
        (
            "newer",
            {"has_scheduler": False, "job_problems": [{**JOB, "problem": "", "error": "", "is_done": False}]},
            "_active",
        ),
    ],
)
def test_a_retry_fails_like_the_first_run_until_that_is_accepted(keep, shortfall, named):
    result = {**RESYNCED, "is_repeat": True, **shortfall}
    assert named in failure(restore(OWN, result, keep=keep)).problem
    assert named in failure(restore(OWN, result, keep=keep, accept=["restore-replaces"])).problem
    assert named in str(follow_up(restore(OWN, result, keep=keep, accept=["restore-replaces", "peers-incomplete"])))


def test_a_retry_finishes_the_choice_of_a_run_that_was_killed_while_it_waited():
    killed = restore(OWN, DENIED, keep="newer")
    killed.result = killed.found
    failure(killed)
    retry = restore(OWN, RESYNCED, keep="newer", accept=["restore-replaces"])
    follow_up(retry)
    assert retry.notes == [] and retry.entered


@pytest.mark.parametrize(
    ("is_done", "write_failures", "fails"), [(False, 0, True), (True, 1, True), (True, 0, False)], ids=str
)
def test_a_job_fails_the_run_unless_it_is_only_filtered(is_done, write_failures, fails):
    job = {**JOB, "problem": "may be behind", "error": "", "is_done": is_done, "write_failures": write_failures}
    assert bool(text.problems({**RESYNCED, "job_problems": [job]}, has_sequences=True, how_to_repeat="")) == fails
