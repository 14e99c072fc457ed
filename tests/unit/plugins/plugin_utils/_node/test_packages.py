# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an upgrade and a rollback do with the files that their package would remove or replace."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import packages
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

STAGED = {"path": "/stage/db.rpm", "name": "db", "version": "2", "sha256": "0"}
PLANNED = {"from": "1", "backup_id": "db-1-2"}


def test_an_upgrade_preserves_the_rotation_that_its_package_lacks(monkeypatch):
    monkeypatch.setattr(packages, "_swap", lambda _fleet, options: options)
    survey = {"unrotated": ["/etc/logrotate.d/db"]}
    fleet, _modules = scripted(Fleet, fleet_installation=survey, fleet_new_package=STAGED)
    assert packages.swap_to_new(fleet, preserve=["/etc/db.conf"])["preserve"] == ["/etc/db.conf", "/etc/logrotate.d/db"]


@pytest.mark.parametrize(("recovery", "subjects"), [({}, [["/start.sh"]]), ({"unfinished": {"id": "db-1-2"}}, [])])
def test_an_edited_script_blocks_a_rollback_that_has_not_begun(recovery, subjects):
    results = {"node_package": {**STAGED, "overwritten": ["/start.sh"]}}
    fleet, _modules = scripted(Fleet, results, direction="rollback", fleet_plan_node=PLANNED, fleet_recovery=recovery)
    packages.locate_rollback_package(fleet, "db", "db")
    assert [finding["subjects"] for finding in fleet.findings] == subjects
