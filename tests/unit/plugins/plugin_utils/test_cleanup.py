# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import (
    Cleanup,
    cleanup_refusal,
    measure,
    remove,
    survey_peer,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

BACKUP = {"kind": "backup", "path": "/b", "bytes": 0, "freed_bytes": 0}
NEWER_DATA = {"kind": "newer-data", "path": "/n", "bytes": 0, "reason": "it has writes"}
RESULT = {"removed": [BACKUP], "kept": [NEWER_DATA], "rollback_removed": ["c"], "bytes": 0, "freed_bytes": 0}


@pytest.mark.parametrize(
    "survey", [{"unreachable": True, "msg": "why"}, {"removed": [], "blockers": ["x"], "msg": "why"}]
)
@pytest.mark.parametrize("cluster", [{"fleet_cluster": "east"}, {"group_names": ["influxdb_enterprise"]}])
def test_blocked_host_blocks_only_its_own_cluster(survey, cluster):
    ready = {"cleanup_survey": {"removed": []}}
    hosts = {
        "a": {**cluster, "cleanup_survey": survey},
        "b": {**cluster, **ready},
        "c": ready,
        "d": {"cleanup_survey": survey},
    }
    assert cleanup_refusal("a", hosts, list(hosts)) == "why"
    assert "blocked on a in the same cluster" in cleanup_refusal("b", hosts, list(hosts))
    assert cleanup_refusal("c", hosts, list(hosts)) == ""


def cleanup_of(**variables):
    known = {"fleet_cluster": "east", "ansible_play_hosts_all": ["a"], "__cleanup_outside": [], **variables}
    return scripted(Cleanup, {"node_cleanup": RESULT}, **known)


def test_a_blocked_member_outside_the_run_prevents_the_removal():
    peers = {"results": [{"item": "b", "removed": [], "blockers": ["x"]}, {"item": "c", "removed": []}]}
    cleanup, modules = cleanup_of(cleanup_survey=RESULT, cleanup_peer_surveys=peers)
    with pytest.raises(FleetError, match="blocked on b in the same cluster"):
        remove(cleanup)
    assert modules.calls == []


def test_the_survey_removes_nothing_and_finds_the_members_outside_the_run():
    others = {"b": {"fleet_cluster": "east", "fleet_state_dir": "/own"}, "c": {"fleet_cluster": "west"}}
    cleanup, modules = cleanup_of(others=others, **{"__cleanup_outside": ["b", "c"]})
    result = measure(cleanup)
    assert (result["lines"], result["state_dirs"]) == ([], {"b": "/own"})
    assert [call["dry_run"] for call in modules.arguments("node_cleanup")] == [True]


def test_a_dry_run_lists_what_a_real_one_removes():
    dry, modules = cleanup_of(check_mode=True)
    assert measure(dry)["lines"][0].startswith("would remove backup /b: ")
    assert (remove(dry), modules.names) == ({"lines": []}, ["node_cleanup"])

    lines = remove(cleanup_of(cleanup_survey=RESULT)[0])["lines"]
    assert [line.split()[0] for line in lines] == ["removed", "kept", "Total:", "Rollback", "Entries"]
    assert lines[3] == "Rollback is now unavailable for c."


@pytest.mark.parametrize(
    ("settings", "products"),
    [
        ({"ansible_limit": "a"}, ["influxdb", "couchdb"]),
        ({"ansible_limit": "couchdb"}, ["couchdb"]),
        ({"ansible_limit": "documents", "fleet_product": "couchdb"}, ["couchdb"]),
        ({"ansible_limit": "documents"}, None),
    ],
)
def test_a_shared_host_is_cleaned_only_of_the_products_that_are_meant(settings, products):
    own_groups = ["influxdb", "couchdb", "documents"]
    groups = {name: ["a"] for name in ("all", *own_groups)}
    cleanup, modules = cleanup_of(group_names=own_groups, groups=groups, **settings)
    measure(cleanup)
    if products:
        remove(cleanup)
        assert modules.arguments("node_cleanup")[-1]["products"] == products
    else:
        with pytest.raises(FleetError, match="fleet_product=influxdb,couchdb"):
            remove(cleanup)


def test_a_peer_is_surveyed_in_its_own_directory_with_what_is_accepted_for_it():
    variables = {"item": "b", "__cleanup_measured": {"state_dirs": {"b": "/own"}}}
    cleanup, modules = cleanup_of(fleet_accept=["data-missing@a", "values-differ@b"], **variables)
    assert survey_peer(cleanup) == RESULT
    (call,) = modules.arguments("node_cleanup")
    assert (call["state_dir"], call["accept"], call["dry_run"]) == ("/own", ["values-differ"], True)
