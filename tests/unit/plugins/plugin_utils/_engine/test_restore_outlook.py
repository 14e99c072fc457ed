# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore says about retention and credentials. faults/test_after_restore.py runs the commands."""

import shlex
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import logins
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import outlook
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.products.influxdb import InfluxDB2
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore.scope import Restore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

DAY = 86400
UNREMARKABLE = {"retention": [], "logins": {}, "opens": False, "will_be_rejected": False, "checks_logins": False}
UNREMARKABLE.update(can_lengthen=True, hold={}, sending={"senders": [], "count": 0})
POLICY = {"name": "it's/rp", "database": "it's", "policy": "rp", "duration": 7 * DAY, "shards": []}
RUN = {"fleet_settings": {"plan_only": False}}


def node_with(found, product="influxdb", **variables):
    """Return a node whose module returns an outlook with these fields, or calls found."""
    result = found if callable(found) else {"changed": False, "outlook": {**UNREMARKABLE, **found}}
    node, _modules = scripted(Restore, {"node_restore": result}, direction="restore", run=RUN, **variables)
    manifest = {"product": product, "began": 0, "server": {"role": product, "members": ["a"]}}
    node.found = {"name": "r1", "manifest": manifest, "machine": {"is_original": True}}
    node.found_by_member = {"a": node.found}
    return node


def stopping(node):
    """Return the ids that a run with restore-replaces still has to accept."""
    return [found["id"] for found in outlook.expected(node) if found["severity"] != "warning"]


def test_a_restore_that_has_just_finished_needs_no_further_call():
    node = node_with(lambda _options: pytest.fail("a further call"))
    node.result = {"review": {"hold": {}, "retention": [{"policy": POLICY, "usual": DAY, "duration": DAY}]}}
    [step] = outlook.follow_up(node)
    assert "keeps its points for 1 d" in step


def test_a_plain_server_gets_no_sentence():
    assert [*outlook.expected(node_with({})), *outlook.follow_up(node_with({}))] == []


@pytest.mark.parametrize(
    ("found", "ids"),
    [
        ({"opens": True}, ["access-anonymous"]),
        ({"logins": {logins.RETURNING: ["a"]}}, ["access-users"]),
        ({"logins": {logins.CHANGED: ["a"]}}, ["access-users"]),
        ({"logins": {logins.PROMOTED: ["a"]}}, ["access-privileges"]),
        ({"logins": {logins.LOST: ["a"], logins.DEMOTED: ["b"], logins.REHASHED: ["c"]}, "will_be_rejected": True}, []),
        ({"comparison_problem": "It is damaged"}, ["access-unchecked"]),
        ({"problem": "It is damaged"}, ["access-unchecked"]),
    ],
)
def test_each_wider_access_is_a_decision_of_its_own(found, ids):
    assert stopping(node_with(found)) == ids


@pytest.mark.parametrize(
    ("found", "ids"),
    [
        ({"will_be_rejected": True}, ["connections-unchecked"]),
        ({"checks_logins": True}, ["connections-unchecked"]),
        ({}, []),
    ],
)
def test_a_cluster_that_will_reject_the_run_needs_its_decision_before_any_change(monkeypatch, found, ids):
    monkeypatch.setattr(Restore, "members", ["a", "b"])
    monkeypatch.setattr(Restore, "_options", lambda _node, _name: {"host": "a"})
    assert stopping(node_with(found, "couchdb")) == ids
    about_undo = outlook.about_undo(node_with(found, "couchdb"))
    assert [finding["id"] for finding in about_undo if finding["severity"] == "blocker"] == ids


@pytest.mark.parametrize(("can_lengthen", "ids"), [(True, []), (False, ["retention-shortened"])])
def test_a_shorter_duration_needs_a_decision_only_if_it_cannot_be_lengthened(can_lengthen, ids):
    forecast = {"policy": POLICY, "usual": 60 * DAY, "duration": 60 * DAY}
    assert stopping(node_with({"retention": [forecast], "can_lengthen": can_lengthen})) == ids


def test_points_that_expire_anyway_are_only_named():
    shards = [{"start": 0, "end": DAY}, {"start": DAY, "end": 2 * DAY}]
    forecast = {"policy": {**POLICY, "shards": shards}, "usual": 7 * DAY, "duration": 7 * DAY}
    [warning] = outlook.expected(node_with({"retention": [forecast]}))
    assert warning["severity"] == "warning"
    assert warning["message"].endswith('"rp" from 1970-01-01 00:00:00 UTC to 1970-01-03 00:00:00 UTC')
    assert "fleet_restore_keep=restored" in warning["remedy"]


def test_a_late_decision_to_keep_that_cannot_be_applied_fails():
    node = node_with(lambda _options: {"failed": True, "msg": "401"}, fleet_restore_keep="restored")
    with pytest.raises(FleetError, match="could not be applied"):
        list(outlook.follow_up(node))


def test_only_restored_keeps_and_only_the_products_credentials_travel():
    calls = []

    def module(options):
        calls.append((options["keep_expired"], options["credentials"]))
        return {"outlook": {**UNREMARKABLE, "changed": options["keep_expired"]}}

    variables = {"influxdb_token": "t", "influxdb_admin_user": "u"}
    nodes = [node_with(module, "influxdb2", fleet_restore_keep=keep, **variables) for keep in ("newer", "restored")]
    for node in nodes:
        list(outlook.follow_up(node))
    assert calls == [(False, {"token": "t"}), (True, {"token": "t"})]
    assert [node.entered for node in nodes] == [False, True]


@pytest.mark.parametrize(("user", "will_be_rejected"), [("admin", True), ("", False)])
def test_couchdbs_choice_is_refused_beforehand_without_a_valid_login(user, will_be_rejected):
    found = {"checks_logins": True, "will_be_rejected": will_be_rejected}
    stopping(node_with(found, "couchdb", cloudant_db_admin_user=user))
    with pytest.raises(FleetError, match="needs an administrator of the restored server"):
        stopping(node_with(found, "couchdb", cloudant_db_admin_user=user, fleet_restore_keep="newer"))
    stopping(node_with(found, "influxdb", influxdb_admin_user=user, fleet_restore_keep="restored"))


def test_credentials_that_are_undefined_count_as_missing():
    def undefined(_name):
        raise AnsibleUndefinedVariable("vault_token is undefined")

    node = SimpleNamespace(variables=SimpleNamespace(get=undefined))
    assert InfluxDB2(node).credentials() == {}


def test_an_infinite_duration_comes_with_the_command_that_ends_it():
    forecast = {"policy": POLICY, "usual": DAY, "duration": 0}
    [step] = outlook.follow_up(node_with({"retention": [forecast]}))
    statement = 'ALTER RETENTION POLICY "rp" ON "it\'s" DURATION 86400s'
    assert shlex.split(step.splitlines()[1]) == ["influx", "-execute", statement]
    [step] = outlook.follow_up(node_with({"retention": [{**forecast, "usual": 0}]}))
    assert "\n" not in step
