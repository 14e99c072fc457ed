# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB Enterprise's part in the playbooks backup and restore."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.scope import ClusterNode
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.steps import (
    cluster_restore,
    full_backup,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

FOUND = {
    "name": "r1",
    "path": "/backups/a/r1",
    "manifest": {"version": "1.2.5", "server": {"influxd_ctl": {"host": "a", "program": None}}},
    "current": {"version": "1.2.4_c1.2.5-1"},
}


def test_influxdb_cluster_is_refused():
    db, _modules = scripted(ClusterNode, influxdb_enterprise_node={"installed": "1.8.11-c1.2.0"})
    with pytest.raises(FleetError, match="InfluxDB Cluster has no full backup"):
        full_backup.contents(db)


def test_a_restore_needs_the_backups_version():
    fleet, _modules = scripted(Fleet)
    with pytest.raises(FleetError, match="rollback first"):
        cluster_restore.is_needed(fleet, {**FOUND, "current": {"version": "1.3.9-c1.3.9"}})


def test_a_cluster_with_data_is_refused_by_a_dry_run():
    refusal = {"failed": True, "msg": "The cluster has databases: metrics", "reason": "not-empty"}
    fleet, modules = scripted(Fleet, {"influxdb_cluster_restore": refusal})
    with pytest.raises(FleetError, match=r"metrics.*fleet_backup_name=r1"):
        cluster_restore.is_needed(fleet, FOUND)
    assert [arguments["dry_run"] for _name, arguments in modules.calls] == [True]
