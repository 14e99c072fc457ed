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
SAME_LOGINS = logins.differences({}, None, None)
UNREMARKABLE = {"threats": [], "outcomes": [], "logins": SAME_LOGINS, "will_be_rejected": False, "login": ""}
UNREMARKABLE.update(checks_logins=False, hold={}, sending={"senders": [], "count": 0})
POLICY = {"name": "it's/rp", "database": "it's", "policy": "rp"}
THREAT = {
    "policy": {**POLICY, "duration": 7 * DAY},
    "former_duration": 0,
    "keeping": 0,
    "expired": {"start": 0, "end": DAY, "first_end": DAY},
    "expiring": {"start": DAY, "end": 3 * DAY, "first_end": 2 * DAY},
}
RUN = {"fleet_settings": {"plan_only": False}}
SCHEDULE = {"check_interval": 1800, "was_disabled": False}


def node_with(found, product="influxdb", container=None, **variables):
    """Return a node whose module returns an outlook with these fields, or calls found."""
    result = found if callable(found) else {"changed": False, "outlook": {**UNREMARKABLE, **found}}
    node, _modules = scripted(Restore, {"node_restore": result}, direction="restore", run=RUN, **variables)
    server = {
        "role": product,
        "service": "influxdb",
        "ready": {"url": "https://[::1]:8086/ping"},
        "container": container,
    }
    manifest = {"product": product, "began": 0, "server": server, "data": {"bolt": "/db/influxd.bolt"}}
    node.found = {"name": "r1", "manifest": manifest, "machine": {"is_original": True}}
    return node


def test_a_plain_server_gets_no_sentence():
    assert outlook.expected(node_with({})) == []
    assert outlook.follow_up(node_with({})) == []


def test_a_failure_is_one_sentence():
    node = node_with(lambda _options: {"failed": True, "msg": "It broke"})
    assert [finding["kind"] for finding in outlook.expected(node)] == ["unknown"]
    assert len(outlook.follow_up(node)) == 1


def test_the_forecast_has_both_durations_and_the_times():
    [blocker] = outlook.expected(node_with({"threats": [THREAT], **SCHEDULE}))
    assert blocker["message"] == (
        'Retention will delete restored data. The policy "it\'s"."rp" has the duration 7 d in the backup, and infinite now.'
        " The backup's duration deletes the points from 1970-01-01 00:00:00 UTC to 1970-01-02 00:00:00 UTC at the first"
        " check, 30 min after the start. Later points begin to expire at 1970-01-10 00:00:00 UTC"
    )
    assert "fleet_restore_keep=restored" in blocker["remedy"]


def test_only_restored_keeps_and_only_the_products_credentials_travel():
    calls = []

    def module(options):
        calls.append((options["keep_expired"], options["credentials"]))
        return {"outlook": {**UNREMARKABLE, "changed": options["keep_expired"]}}

    variables = {"influxdb_token": "t", "influxdb_admin_user": "u"}
    nodes = [node_with(module, "influxdb2", fleet_restore_keep=keep, **variables) for keep in ("newer", "restored")]
    for node in nodes:
        outlook.follow_up(node)
    assert calls == [(False, {"token": "t"}), (True, {"token": "t"})]
    assert [node.entered for node in nodes] == [False, True]


@pytest.mark.parametrize(("user", "will_be_rejected"), [("admin", True), ("", False)])
def test_couchdbs_choice_is_refused_beforehand_without_a_valid_login(user, will_be_rejected):
    found = {"checks_logins": True, "will_be_rejected": will_be_rejected}
    outlook.expected(node_with(found, "couchdb", cloudant_db_admin_user=user))
    with pytest.raises(FleetError, match="needs an administrator of the restored server"):
        outlook.expected(node_with(found, "couchdb", cloudant_db_admin_user=user, fleet_restore_keep="newer"))
    outlook.expected(node_with(found, "influxdb", influxdb_admin_user=user, fleet_restore_keep="restored"))


def test_credentials_that_are_undefined_count_as_missing():
    def undefined(_name):
        raise AnsibleUndefinedVariable("vault_token is undefined")

    node = SimpleNamespace(variables=SimpleNamespace(get=undefined))
    assert InfluxDB2(node).credentials() == {}


def test_an_infinite_duration_comes_with_the_command_that_ends_it():
    outcome = {"policy": {**POLICY, "duration": 0}, "usual": DAY, "is_lengthened": True, "deleted": None}
    [step] = outlook.follow_up(node_with({"outcomes": [outcome], "checks_logins": False}))
    statement = 'ALTER RETENTION POLICY "rp" ON "it\'s" DURATION 86400s'
    expected = ["influx", "-host", "::1", "-port", "8086", "-ssl", "-unsafeSsl", "-execute", statement]
    assert shlex.split(step.splitlines()[1]) == expected
    [step] = outlook.follow_up(node_with({"outcomes": [{**outcome, "usual": 0}]}))
    assert "\n" not in step


@pytest.mark.parametrize(
    ("unit", "is_removed_at_stop", "first_commands"),
    [("", False, ["docker stop db"]), ("db.service", True, ["systemctl stop db.service"]), ("", True, [])],
)
def test_the_recovery_never_removes_a_container_for_good(unit, is_removed_at_stop, first_commands):
    recovery = {"user": "u", "organization": "o", "image": "sha256:1", "is_removed_at_stop": is_removed_at_stop}
    container = {"selection": {"engine": "docker", "name": "db", "unit": unit}}
    [step] = outlook.follow_up(node_with({"login": logins.REJECTED, "recovery": recovery}, "influxdb2", container))
    assert step.splitlines()[1:2] == first_commands
