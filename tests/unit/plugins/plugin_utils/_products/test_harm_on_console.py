# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Harm that a run names, and cannot prevent, stays in the compact plan. Findings that stop a run always do."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import coverage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_usage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import defaults
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import routes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients import behavior
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.catalogue import finding_ids
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant.local import installer_footprint
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan

WARNINGS = {
    "clients-behavior": "a client gets other results",
    "clients-delete": "a DELETE removes less",
    "clients-ended": "a client may return",
    "clients-partial": "whole batches are dropped",
    "config-backup-address": "remote backups stop",
    "data-unserved": "stored values are not served",
    "deletes-interrupted": "a DELETE misses replicas",
    "failed-before": "the node failed last time",
    "field-conflict": "a field has two types",
    "format-one-way": "there is no rollback",
    "image-moving": "the next pull upgrades unchecked",
    "image-variant": "the image has other tools",
    "logins-failing": "a user gets locked out",
    "node-alone": "clients get errors",
    "package-locked": "the installation has to wait",
    "password-stale": "a replaced password works again",
    "password-upgrade": "a login rewrites the user",
    "queries-interrupted": "queries are incomplete",
    "replication-expires": "queued points are dropped",
    "replicators-left": "replications are not moved",
    "search-used": "search needs another service",
    "series-limits": "new series are refused",
    "sessions-end": "users are logged out",
    "subscriptions-missed": "subscribers miss points",
    "tasks-failing": "a task fails",
    "validation-exempted": "validation is suspended",
}
ROWS = {row.name: row for row in (*behavior.ROWS, *routes.BEHAVIOR)}
HARMFUL_ROWS = (
    "drop-measurement-policies",
    "drop-measurement-rights",
    "early-writes",
    "long-strings",
    "prometheus-read-rights",
    "proxy-roles",
)


def console(**facts):
    return " ".join(table(plan(node("a", **facts)), is_compact=True).split())


@pytest.mark.parametrize(("id_", "harm"), WARNINGS.items())
def test_a_warning_of_harm_is_not_routine(id_, harm):
    assert id_ in finding_ids()
    assert harm in console(findings=[{"id": id_, "severity": "warning", "message": harm, "remedy": "fix it"}])


@pytest.mark.parametrize("name", HARMFUL_ROWS)
@pytest.mark.parametrize("is_known", [False, True])
def test_a_harmful_difference_that_is_not_ruled_out_is_no_release_note(name, is_known):
    affected = {name: ["shop"]} if is_known else {}
    change = coverage.with_rows(coverage.Change("It", [], True, ()), [ROWS[name]], affected)
    assert ROWS[name].effect in console(findings=coverage.findings(new_usage(gaps=["no log"]), change))


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("[chttpd_auth_lockout] mode", "off", "enforce"),
        ("[jwt_auth] required_claims", "", "exp"),
        ("[couchdb] max_document_size", "4294967296", "8000000"),
        ("[couchdb] default_security", "admin_local", "admin_only"),
    ],
)
def test_a_default_that_refuses_requests_is_no_release_note(name, old, new):
    now = {"settings": {}, "defaults": {name: old}}
    predicted = {"settings": {}, "defaults": {name: new}, "effects": defaults.effects({name: old}, {name: new})}
    assert name in console(findings=rule.forecast(now, predicted)["findings"])


def test_a_replaced_configuration_is_no_routine_side_effect():
    assert "the configuration" in console(footprint=list(installer_footprint()))


def test_a_rollback_that_loses_writes_is_no_routine_side_effect():
    assert "as it was" in console(footprint=["A rollback restores the data as it was at the stop"])


def test_every_conversion_names_the_new_backup_command():
    shown = console(version="1.8.10", target_version="2.9.1")
    assert "influx backup --host URL DIR" in shown
    assert "influxdb2-cli" in shown
