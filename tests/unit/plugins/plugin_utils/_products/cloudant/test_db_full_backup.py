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
    "service": {"active": True},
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
        ({"server": None, "service": {"active": False}}, "is not running.* cp -a"),
    ],
)
def test_refusals(change, message):
    with pytest.raises(FleetError, match=message):
        contents(**change)


@pytest.mark.parametrize(("feature", "has_search"), [("search", True), ("nouveau", True), ("reshard", False)])
def test_a_search_service_is_recorded(feature, has_search):
    assert contents(server={**NODE["server"], "features": [feature]})["server"]["has_search"] == has_search


@pytest.mark.parametrize(
    ("saved", "damage"), [(["shards/0/a.100"], []), ([], ["These shards have no file: shards/0/a.100"])]
)
def test_without_a_trial_the_shard_map_shows_a_missing_file(saved, damage):
    maps = {
        "a": {"0": ("shards/0/a.100", ["couchdb@b"]), "1": ("shards/1/a.100", ["couchdb@a"])},
        "later": {"0": ("shards/00000000-ffffffff/later.201", ["couchdb@b"])},
    }
    responses = [{"copies": {"name": "couchdb@b", "maps": maps}}, {"sequences": dict.fromkeys(saved, 1)}]
    assert [found["message"] for found in proof_without_trial(responses).get("damage", ())] == damage


def test_a_shard_map_that_cannot_be_read_is_named_as_unchecked():
    assert "It hangs" in proof_without_trial({"failed": True, "msg": "It hangs"})["unchecked"]


def proof_without_trial(responses):
    results = {"cloudant_copies_info": responses}
    db, _modules = scripted(CloudantDb, results, cloudant_db_local_address={}, cloudant_db_node=NODE)
    return full_backup.prove(db, {"proof": {"method": "read"}, "began": 200.0, "data": {"database": "/copy"}})
