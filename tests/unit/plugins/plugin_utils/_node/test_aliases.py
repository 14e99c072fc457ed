# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.inventory import name_for


@pytest.mark.parametrize(
    ("selected", "own", "others", "name", "expected"),
    [
        ("haproxy", "haproxy cloudant_lb", "", "cloudant_lb", "haproxy"),
        ("cloudant_lb", "haproxy", "", "cloudant_lb", "cloudant_lb"),
        ("couchdb[0]", "couchdb", "cloudant_new", "cloudant_new", "couchdb_new"),
        ("cloudant_db[0]", "couchdb", "couchdb_new", "cloudant_new", "cloudant_new"),
        ("all", "haproxy", "cloudant_lb", "cloudant_lb", "haproxy"),
        ("all", "haproxy cloudant_lb", "", "cloudant_lb", "cloudant_lb"),
        ("all", "balancers couchdb", "haproxy", "cloudant_lb", "cloudant_lb"),
        ("all", "couchdb", "cloudant_new couchdb_new", "cloudant_new", "couchdb_new"),
        ("all", "couchdb", "cloudant_new", "cloudant_new", "cloudant_new"),
        ("all", "couchdb cloudant_db", "couchdb_new", "cloudant_new", "couchdb_new"),
        ("all", "cloudant_db", "couchdb couchdb_new", "cloudant_new", "cloudant_new"),
        ("all", "couchdb", "", "cloudant_to_new_cluster", "couchdb_to_new_cluster"),
        ("all", "couchdb", "", "influxdb", "influxdb"),
    ],
)
def test_an_alias_applies_only_to_its_playbook_and_its_hosts(selected, own, others, name, expected):
    groups = {group: ["host"] for group in f"{own} {others}".split()}
    assert name_for(name, {"fleet_group": selected, "group_names": own.split(), "groups": groups}) == expected
