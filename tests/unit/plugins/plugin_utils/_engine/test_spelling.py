# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Misspelled variables, against the real argument specs."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.spelling import misspelled


def test_the_nearest_name():
    expected = {
        "fleet_canery": "fleet_canary",
        "fleet_canaries": "fleet_canary",
        "flet_canary": "fleet_canary",
        "FLEET_CANARY": "fleet_canary",
        "fleet_version": "fleet_target_version",
        "influxdb_admin_pasword": "influxdb_admin_password",
        "influxdb_bakcup": "influxdb_backup",
        "cloudant_db_balancer": "cloudant_db_balancers",
        "cleanup_data_dir": "cleanup_data_dirs",
    }
    assert misspelled(expected) == expected


def test_other_roles_and_our_own_facts_cause_no_warning():
    foreign = "version http_port admin_username admin_port packages data_dir backup_path service_name config_file users"
    names = [f"influxdb_{name}" for name in foreign.split()]
    assert not misspelled([*names, "fleet_canary", "fleet_packages", "fleet_timeline", "fleet_server_url", "groups"])
