# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.container_checks import of_container
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import _plan_node, is_in_container
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.package_files import _image
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.container import check, require_same_image
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import containers, images
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import package_facts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.saved import plan_differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import files
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan import test_planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

MOUNT = {"source": "/srv", "target": "/data", "is_writable": True, "problem": ""}
SELECTION = {
    "name": "db",
    "engine": "docker",
    "root": "/run/v",
    "mounts": [MOUNT],
    "updaters": [],
    "package": "influxdb",
}
FOUND = {
    **{
        key: []
        for key in ("pending", "pending_others", "pending_defaults", "pending_variables", "edited", "dependents")
    },
    "selection": SELECTION,
    "running": "1.8.10",
    "reference": "influxdb:1.8.10",
    "obstacle": "",
    "not_compared": "",
    "stranded_udp_ports": [],
    "moving_address": {"networks": [], "neighbors": []},
    "changing": {},
    "account": [0, 0],
}
PACKAGES = {"new": {"image": "influxdb:1.12.4"}, "old": {}}


@pytest.mark.parametrize(
    ("changes", "written", "expected"),
    [
        ({}, "/srv/wal", ""),
        ({}, "/run/v/data/wal", ""),
        ({"edited": ["/wal/x"]}, "/run/v/wal", "container-storage error"),
        ({"selection": {**SELECTION, "mounts": [{**MOUNT, "is_writable": False}]}}, "/srv", "container-storage error"),
        ({"edited": ["/etc/a"]}, "/srv", "container-edited blocker"),
        ({"pending": ["the user"]}, "/srv", "container-pending error"),
        ({"pending_others": ["more"]}, "/srv", "container-pending blocker"),
        ({"pending_defaults": ["more"]}, "/srv", "container-defaults warning"),
        ({"moving_address": {"networks": ["n"], "neighbors": []}}, "/srv", "container-dependents warning"),
        ({"moving_address": {"networks": ["n"], "neighbors": ["proxy"]}}, "/srv", "container-dependents blocker"),
        ({"stranded_udp_ports": ["8089"]}, "/srv", "container-dependents blocker"),
        ({"not_compared": "a script"}, "/srv", "not-checked info"),
        ({"changing": {"name": True}}, "/srv", "container-identity error"),
        ({"changing": {"cookie": True}}, "/srv", "container-identity error"),
        ({"reference": "influxdb"}, "/srv", "image-moving warning"),
    ],
)
def test_findings(changes, written, expected):
    found = of_container({**FOUND, **changes}, {"write": [written], "read": ["/run/v/etc/a"]}, True)
    assert ", ".join(f"{one['id']} {one['severity']}" for one in found) == expected


@pytest.mark.parametrize(
    ("variables", "reason"),
    [
        ({"fleet_target_version": "2.7.12"}, "container-path"),
        ({"fleet_packages": {"new": {}, "old": {}}}, "image-required"),
        ({"fleet_role": "influxdb_enterprise"}, "container-unsupported"),
    ],
)
def test_what_a_container_cannot_do_is_refused(variables, reason):
    settings = {"fleet_role": "influxdb", "fleet_packages": PACKAGES, **variables}
    fleet, _modules = scripted(Fleet, {"node_container": FOUND}, **settings)
    with pytest.raises(FleetError) as error:
        containers.select(fleet)
    assert error.value.facts["reason"] == reason


def test_a_variable_is_named_in_the_remedy_of_a_difference():
    (found,) = of_container({**FOUND, "pending": ["the user"], "pending_variables": ["UID"]}, {}, False)
    assert found["remedy"].startswith("if a start script sets UID, give") and "fleet_accept" not in found["remedy"]


def test_start_variables_reach_the_node_as_text():
    fleet, _modules = scripted(Fleet, fleet_container_variables={"UID": 5})
    assert containers._start_variables(fleet) == {"UID": "5"}


@pytest.mark.parametrize("given", ["A=1", {"A B": "1"}, {"A": True}, {"A": 1.10}, {"A": None}])
def test_start_variables_that_yaml_may_have_changed_are_refused(given):
    with pytest.raises(FleetError, match="fleet_container_variables"):
        containers._start_variables(scripted(Fleet, fleet_container_variables=given)[0])


def test_the_fleet_needs_one_digest():
    def node(*digests):
        return {"fleet_packages": PACKAGES, "fleet_new_package": {"digests": digests}}

    others = {"b": node("list", "arm64"), "c": node("rebuilt")}
    same, fleet = (
        scripted(Fleet, run={"fleet_planned": [first, "a"]}, others=others, **node("list", "amd64"))[0]
        for first in "bc"
    )
    require_same_image(same)
    with pytest.raises(FleetError, match="is list here, but rebuilt on c"):
        require_same_image(fleet)


@pytest.mark.parametrize(
    ("image", "target", "error"),
    [
        ("--privileged", "", "not a valid"),
        ("influxdb:2.9", "2.9.1", "moving tag"),
        ("a:prod", "", "does not show"),
        ("a:2.9.1", "2.9.0", "is 2.9.1"),
    ],
)
def test_bad_images_are_refused_on_the_controller(image, target, error):
    with pytest.raises(FleetError, match=error):
        _image(image, target)


def test_what_the_new_user_cannot_open_is_named_by_its_host_path():
    mounts = [MOUNT, {**MOUNT, "source": "/logs", "target": "/log"}, {**MOUNT, "source": "/tls", "target": "/etc/ssl"}]
    staged = {
        "name": "influxdb",
        "account": [1500, 1500],
        "unwritable": ["/srv", "/logs", "/tls"],
        "start_problem": "/etc/ssl/k: permission denied",
    }
    fleet, _modules = scripted(
        Fleet, fleet_new_package=staged, fleet_runtime={**FOUND, "selection": {"mounts": mounts, "root": "/run/v"}}
    )
    (start,) = images.start_findings(fleet)
    (owner,) = images.owner_findings(fleet, {"write": ["/srv/wal"]})
    assert start["remedy"].endswith("chown 1500 /tls/k") and "chown -R 1500:1500 /logs;" in owner["remedy"]


def test_a_package_does_not_use_the_state_of_a_container():
    node = {"state": {"container": "db"}}
    fleet, _modules = scripted(Fleet, fleet_role="influxdb", fleet_node={"version": "1.8.10"}, influxdb_node=node)
    check(fleet)
    assert [one["id"] for one in fleet.findings] == ["container-ambiguous"]


@pytest.mark.parametrize(
    ("role", "bound", "serving", "expected"),
    [
        ("", "", "", True),
        ("influxdb", "", "", False),
        ("influxdb", "db", "", True),
        ("influxdb", "db", "influxdb", False),
    ],
)
def test_a_container_beside_a_package_is_chosen_if_the_state_is_its_own(role, bound, serving, expected):
    own = {
        "containers": ["db"],
        "state": {"container": bound},
        "service": {"name": serving},
        "processes": [{}] if serving else [],
        "package": {"installed": bool(role)},
    }
    assert is_in_container({"node": own, "others": []}, role) is expected


def planned(reference, **changes):
    return test_planner.plan(test_planner.node("a"), package={**package_facts(_image(reference, None)), **changes})


def test_a_saved_plan_approves_one_image():
    assert plan_differences(planned("influxdb:1.4.3"), planned("influxdb:1.4.3")) == []
    assert plan_differences(planned("influxdb:1.4.3"), planned("other/influxdb:1.4.3")) == [
        "The image of a changed from influxdb:1.4.3 to other/influxdb:1.4.3"
    ]


@pytest.mark.parametrize(("source", "differences"), [("repository", 0), ("file", 1), ("url", 1)])
def test_a_saved_plan_that_names_no_package_approves_only_a_repository(source, differences):
    node = test_planner.node("a")
    saved = test_planner.plan(node, package=None)
    package = package_facts({**test_planner.PACKAGE, "source": source})
    assert len(plan_differences(saved, test_planner.plan(node, package=package))) == differences


def test_a_saved_plan_that_names_no_image_still_matches():
    assert plan_differences(planned("influxdb:1.4.3", image=""), planned("influxdb:1.4.3")) == []


def test_the_plan_and_the_report_name_the_image():
    made, old = (
        planned("influxdb:1.4.3@sha256:" + "a" * 64),
        {"path": "/s/old.image", "source": "image", "version": "1.3.9"},
    )
    assert table(made).startswith("Plan: upgrade to 1.4.3, image influxdb:1.4.3\n")
    pages = files.rendered(build({}, made.to_dict(), [{"name": "a", "rollback_package": old}]))
    assert "Image: influxdb:1.4.3 for a" in pages[files.MARKDOWN]
    assert "<dt>Image</dt><dd>influxdb:1.4.3 <" in pages[files.HTML] and "Old image" in pages[files.HTML]


def test_the_plan_counts_the_space_for_the_old_image():
    facts = {
        "fleet_role": "influxdb",
        "fleet_request": {"accept": [], "target_version": "1.12.4"},
        "fleet_runtime": {"unsaved_bytes": 300},
    }
    assert _plan_node("a", facts, "upgrade")["disk"]["needed"] == 300


def test_the_plan_of_an_image_has_no_note_about_package_scripts():
    node = test_planner.node("a", version="1.8.10", target_version="1.12.4")
    plans = [test_planner.plan(node, package=package) for package in (None, _image("influxdb:1.12.4", None))]
    assert ["start scripts" in " ".join(one.notes) for one in plans] == [True, False]
