# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the role cloudant_db asks a full backup to hold."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import full_backup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.scope import CloudantDb
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

NODE = {
    "name": "couchdb@b",
    "running": "3.2.2",
    "hosts": ["b", "a"],
    "server": {"membership": {"cluster_nodes": ["couchdb@a", "couchdb@b"]}},
}
LOCATIONS = {
    "data": {"database": "/opt/couchdb/data"},
    "configuration": ["/opt/couchdb/etc"],
    "supporting": [],
    "bind_address": "0.0.0.0",
    "port": None,
    "log_file": "",
}


def contents(flavour="couchdb", **node):
    db, _modules = scripted(
        CloudantDb,
        {"cloudant_config_info": {"locations": LOCATIONS}},
        cloudant_db_flavour=flavour,
        cloudant_db_service="couchdb",
        cloudant_db_etc_dir="/opt/couchdb/etc",
        cloudant_db_node={**NODE, **node},
    )
    return full_backup.contents(db)


def test_the_server_is_described_for_a_restore():
    server = contents()["server"]
    assert server["members"] == ["a", "b"]
    assert server["ready"]["url"] == "http://127.0.0.1:5984/"


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"flavour": "cloudant"}, "Cloudant Local is not supported"),
        ({"hosts": ["b"]}, "has 2 members .* gives it 1 host"),
        ({"server": None, "api": {"message": "refused"}}, "cannot be listed: refused"),
    ],
)
def test_refusals(change, message):
    with pytest.raises(FleetError, match=message):
        contents(**change)


@pytest.mark.parametrize(("feature", "has_search"), [("search", True), ("nouveau", True), ("reshard", False)])
def test_a_search_service_is_recorded(feature, has_search):
    assert contents(server={**NODE["server"], "features": [feature]})["server"]["has_search"] == has_search
