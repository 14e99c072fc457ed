# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts outside the run whose variables cannot be read. The run has the host "a" of the cluster "one"."""

from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleParserError

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils import _cleanup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import peers
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import inspection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import gates, inventory
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_lb.peers import peer_names
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster import hosts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.inventory import hosts_of
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import LazyHosts
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

CAUSE = "no vault secrets found"
ALL = ["a", "b", "vaulted"]


class Inventory(dict):
    def __getitem__(self, name):
        if name == "vaulted":
            raise AnsibleParserError(f"{CAUSE}\nThe offending line appears to be: password")
        return super().__getitem__(name)


def hostvars(cluster="one", members=(), b="one"):
    own = {"fleet_cluster": cluster, "fleet_request": {"cluster_members": list(members)}}
    return LazyHosts(Inventory(a=own, b={"fleet_cluster": b}, vaulted={}), dict)


def unreadable(groups, **variables):
    selection = {"group": ALL, "matched": ALL, "awx_sliced": False, "groups": {"all": ALL, **groups}}
    found = peers.outside_peers(["a"], hostvars(**variables), selection).get("a", [])
    return {peer["name"]: peer["unreadable"] for peer in found if "unreadable" in peer}


@pytest.mark.parametrize(
    ("groups", "variables", "expected"),
    [
        ({"couchdb": ALL}, {}, {"vaulted": CAUSE}),
        ({"couchdb": ALL, "dc1": ["a", "b"]}, {}, {"vaulted": CAUSE}),
        ({"couchdb": ["a", "b"], "production": ALL, "influxdb": ["vaulted"]}, {}, {}),
        ({"our_databases": ALL}, {}, {"vaulted": CAUSE}),
        ({"our_databases": ["a", "b"], "production": ALL}, {}, {}),
        ({"couchdb": ALL}, {"cluster": ""}, {}),
        ({"couchdb": ALL}, {"members": ["a", "b"]}, {}),
        ({"couchdb": ["a"]}, {"members": ["a", "vaulted"]}, {"vaulted": CAUSE}),
        ({"couchdb": ["a", "b"]}, {"b": "{{ site }}"}, {"b": "fleet_cluster uses an undefined variable"}),
    ],
)
def test_only_a_possible_member_counts(groups, variables, expected):
    assert unreadable(groups, **variables) == expected


@pytest.mark.parametrize(("direction", "severity"), [("upgrade", "blocker"), ("rollback", "warning")])
def test_it_is_a_finding_and_nothing_connects_to_it(direction, severity):
    peer = {"name": "vaulted", "required": True, "unreadable": CAUSE}
    results = {"__fleet_peer_locks": {"results": []}, "__fleet_peer_states": {"skipped": True}}
    variables = {"fleet_peers": [peer], "fleet_node": {"version": "1.3.9"}, "fleet_target_version": "1.4.3"}
    fleet, _modules = scripted(Fleet, direction=direction, **variables, **results)
    inspection.select_peers(fleet)
    inspection.judge_peers(fleet)
    [found] = fleet.findings
    assert (fleet.checked_peers, found["id"], found["severity"]) == ([], "peer-unhealthy", severity)
    assert "vaulted" in found["message"] and CAUSE in found["message"]


def test_a_peer_whose_login_fails_the_whole_task_is_unchecked():
    failure = {"failed": True, "msg": "'login' is undefined"}
    results = {"__fleet_peer_locks": failure, "__fleet_peer_states": failure}
    fleet, _modules = scripted(Fleet, fleet_checked_peers=[{"name": "b", "required": True}], **results)
    inspection.judge_peers(fleet)
    assert [found["message"] for found in fleet.findings] == ["b could not be checked: 'login' is undefined"]


def test_a_list_of_members_is_not_taken_for_complete():
    start = {"peers": {"a": [{"name": "vaulted", "required": True, "unreadable": CAUSE}]}}
    with pytest.raises(FleetError, match=f"vaulted may be a member.*{CAUSE}"):
        gates.require_readable_peers(SimpleNamespace(run=SimpleNamespace(start=start), host=SimpleNamespace(name="a")))


@pytest.mark.parametrize(
    ("group", "members", "is_refused"), [(ALL, [], True), (["a"], [], False), (ALL, ["a"], False), (["a"], ALL, True)]
)
def test_a_cleanup_keeps_the_backups_of_its_cluster(group, members, is_refused):
    variables = {"groups": {"couchdb": group}, "ansible_play_hosts_all": ["a"], "__cleanup_outside": ["vaulted"]}
    survey = {"node_cleanup": {"removed": []}}
    cleanup, _modules = scripted(_cleanup.Cleanup, survey, fleet_cluster_members=members, **variables)
    cleanup.host.hostvars = hostvars()
    _cleanup.measure(cleanup)
    refusal = _cleanup.cleanup_refusal("a", {"a": {"cleanup_survey": cleanup.survey}}, ["a"])
    assert (CAUSE in refusal, bool(refusal)) == (is_refused, is_refused)


def test_the_products_and_the_slices_pass_over_it():
    assert inventory.members("a", hostvars(), ALL) == ["a", "b"]
    assert inventory.in_slice(ALL, hostvars(), "1/2") == ["a", "b"]
    assert hosts.cluster_hosts("a", hostvars(), ALL) == ["a", "b"]
    assert hosts_of(ALL, hostvars(), "one") == ["a", "b"]
    assert peer_names(hostvars(), "a", "one") == []


def test_an_error_names_the_host_that_is_needed():
    with pytest.raises(FleetError, match=rf"^The variables of vaulted cannot be read: {CAUSE}\.?$"):
        hosts.new_server(["vaulted"], hostvars())
    with pytest.raises(FleetError, match="The variables of vaulted cannot be read"):
        hosts_of(ALL, hostvars(), "")
