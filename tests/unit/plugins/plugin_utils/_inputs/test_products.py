# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which products the inventory and the host patterns name on the host db1."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs import products
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.inventory import possible_peers

GROUPS = {
    "all": ["db1", "db2", "ts1", "lb1"],
    "couchdb": ["db1", "db2"],
    "couchdb_east": ["db1"],
    "influxdb": ["db1", "ts1"],
    "influxdb_clients": ["db1", "db2"],
    "haproxy": ["lb1"],
    "prod": ["db1", "ts1"],
}


def variables(**settings):
    own = [group for group, hosts in GROUPS.items() if "db1" in hosts and group != "all"]
    return {"inventory_hostname": "db1", "groups": GROUPS, "group_names": own, **settings}


@pytest.mark.parametrize("source", ["ansible_limit", "fleet_hosts"])
@pytest.mark.parametrize(
    ("pattern", "expected"),
    [
        ("couchdb", ["couchdb"]),
        ("couchdb[0]", ["couchdb"]),
        ("couchdb[0:1]", ["couchdb"]),
        ("couch*", ["couchdb"]),
        ("~couch.b$", ["couchdb"]),
        ("couchdb_east", ["couchdb"]),
        ("couchdb:&prod", ["couchdb"]),
        ("prod:&couchdb", ["couchdb"]),
        ("db1,&influxdb", ["influxdb"]),
        ("couchdb:!db2", ["couchdb"]),
        ("couchdb,ts1,haproxy", ["couchdb"]),
        (["couchdb", "ts1"], ["couchdb"]),
        ("couchdb,influxdb", ["influxdb", "couchdb"]),
        ("influxdb:&couchdb", ["influxdb", "couchdb"]),
        ("db1", []),
        ("all", []),
        ("*", []),
        ("!ts1", []),
        ("prod", []),
        ("influxdb_clients", []),
        ("couchdb,db1", []),
        ("couchdb,prod", []),
        ("couchdb,@retry.txt", []),
    ],
)
def test_a_pattern_names_a_product_only_through_its_groups(source, pattern, expected):
    assert products.requested(variables(**{source: pattern})) == expected


def test_the_groups_list_the_products():
    assert products.listed(variables()) == ["influxdb", "couchdb"]


@pytest.mark.parametrize("value", ["couchdb", ["couchdb"]])
def test_the_variable_narrows_the_selection(value):
    assert products.requested(variables(fleet_product=value, ansible_limit="couchdb,influxdb")) == ["couchdb"]


def test_a_variable_of_the_inventory_does_not_overrule_the_selected_group():
    with pytest.raises(FleetError, match="fleet_product selects InfluxDB, and --limit selects CouchDB"):
        products.requested(variables(fleet_product="influxdb", ansible_limit="couchdb"))


def test_an_unknown_product_is_refused():
    with pytest.raises(FleetError, match="fleet_product is 'couch'"):
        products.requested(variables(fleet_product="couch"))


def test_a_playbook_for_all_products_looks_for_members_in_the_products_groups():
    assert possible_peers(["db1"], variables(), "couchdb") == ["db1", "db2"]
    assert possible_peers(["lb1"], variables(), "couchdb") == GROUPS["all"]


def test_the_variable_may_name_all_products():
    assert len(products.requested(variables(fleet_product="influxdb,couchdb,haproxy"))) == 3


@pytest.mark.parametrize(
    ("pattern", "expected"),
    [("prod", {"influxdb": "prod"}), ("all:&prod", {"influxdb": "prod"}), ("db1", {}), ("*", {}), ("!prod", {})],
)
def test_a_group_within_a_products_hosts_may_be_its_subgroup(pattern, expected):
    assert products.possible_subgroups(variables(ansible_limit=pattern)) == expected
