# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A new package revision of the running version."""

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.reference import NOT_PULLED
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import target_version
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import changes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import same
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import back, node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

UPGRADE, REVISION = "influxdb-1.3.9-1.4.3", "influxdb-1.4.3_1-1.4.3_1+u4"
CHANGE = {"id": REVISION, "source": "1.4.3", "target": "1.4.3"}


def installed(version, manager="dpkg"):
    return {
        "version": "1.4.3",
        "package": {"version": version, "manager": manager},
        "state": {"backups": [UPGRADE, REVISION]},
    }


@pytest.mark.parametrize(
    ("package", "version"),
    [
        ("2.4.22-3.el9_3", "2.4.22"),
        ("2.4.22-3.el9_5.1", "2.4.22"),
        ("3.2.1.1-1.el8", "3.2.1"),
        ("3.3.2.1.1~jammy", "3.3.2"),
        ("3.5.2.1", "3.5.2"),
        ("1.0.0.5-512", "1.0.0.5"),
    ],
)
def test_vendors_spellings(package, version):
    assert same(package, version)


@pytest.mark.parametrize(
    ("offered", "is_update"),
    [("1.4.3-10", True), ("1.4.3-2", False), ("1.4.3-1", False), ("1.8.10-1", False), ("", False)],
)
def test_only_a_newer_package_of_the_version_counts(offered, is_update):
    assert bool(changes.revision(installed("1.4.3-2"), {"package_version": offered})) == is_update


@pytest.mark.parametrize(
    ("present", "offered", "is_update"),
    [
        ("1.4.3~bullseye", "1.4.3~bookworm", True),
        ("1.4.3~bookworm", "1.4.3~bullseye", False),
        ("1.4.3-1+deb12u1", "1.4.3-1+deb11u3", False),
        ("1.4.3-1+deb12u1", "1.4.3-2~bpo11+1", False),
        ("1.4.3-1~bpo11+1", "1.4.3-1+deb12u1", True),
        ("1.4.3-1.el9", "1.4.3-2.el8", False),
        ("1.4.3-1.el9", "1.4.3-1.el10", True),
        ("1.4.3~jammy", "1.4.3~bookworm", False),
        ("1.4.3-2~bullseye", "1.4.3-1~bookworm", True),
        ("1.4.3", "1.4.3~bookworm", True),
        ("1.4.3-2.el8", "1.4.3-1.el9", True),
        ("1.4.3~bookworm", "1.4.3~bookworm", False),
        ("1.4.3.1~bookworm", "1.4.3~bookworm", False),
        ("1.4.3-1+deb12u3", "1.4.3-1+deb12u2", False),
        ("1.4.3-1+deb12u3", "1.4.3-1", False),
    ],
)
def test_a_build_for_another_distribution_counts(present, offered, is_update):
    assert bool(changes.revision(installed(present), {"package_version": offered})) == is_update


@pytest.mark.parametrize(
    ("present", "offered", "host", "is_update"),
    [
        ("1.4.3~jammy", "1.4.3~bookworm", ["bookworm", "deb12"], True),
        ("1.4.3~bookworm", "1.4.3~jammy", ["bookworm", "deb12"], False),
        ("1.4.3~trixie", "1.4.3~duke", ["duke", "deb15"], True),
        ("1.4.3~duke", "1.4.3~trixie", ["duke", "deb15"], False),
        ("1.4.3~bookworm", "1.4.3~bullseye", ["bullseye", "deb11"], False),
    ],
)
def test_the_host_decides_between_releases_without_an_order(present, offered, host, is_update):
    record = {**installed(present), "machine": {"distribution": host}}
    assert bool(changes.revision(record, {"package_version": offered})) == is_update


def test_it_is_planned_as_an_upgrade_with_a_backup_of_its_own():
    [one] = plan(node("a", version="1.4.3", revision=["1.4.3-1", "1.4.3-1+u4"])).nodes
    assert (one.state, one.backup_id, one.reason) == (
        "upgrade",
        REVISION,
        "New package revision: 1.4.3-1 to 1.4.3-1+u4",
    )


@pytest.mark.parametrize(("offered", "verdict"), [("1.4.3-1+u4", "go"), ("1.4.3-1+u5", "refused")])
def test_an_interrupted_one_resumes_with_its_own_package(offered, verdict):
    assert plan(node("a", version="1.4.3", revision=["1.4.3-1+u4", offered], unfinished=CHANGE)).verdict == verdict


@pytest.mark.parametrize(("package", "last"), [("1.4.3-1+u4", REVISION), ("1.4.3-1", UPGRADE)])
def test_rollbacks_undo_one_change_after_the_other(package, last):
    assert changes.last_change(installed(package), changes.swap_id("influxdb"), "1.4.3")["id"] == last


def test_a_clusters_rollback_leaves_the_nodes_that_never_got_it():
    older = {"id": UPGRADE, "source": "1.3.9", "target": "1.4.3"}
    made = back(node("a", "c", version="1.4.3", last=CHANGE), node("b", "c", version="1.4.3", last=older))
    assert {one.name: one.state for one in made.nodes} == {"a": "upgrade", "b": "nothing"}


def test_it_is_refused_if_no_path_starts_and_ends_at_the_version():
    made = plan(node("a", version="0.13.0", revision=["0.13.0-1", "0.13.0-2"]), target_version="0.13.0")
    assert (made.verdict, made.nodes[0].reason) == ("refused", "No path stays on 0.13.0")


@pytest.mark.parametrize(
    ("offered", "reason"),
    [
        ("bbbb", "Another image of 1.4.3"),
        (NOT_PULLED, "Another image of 1.4.3, unless the pull shows that it is the running one"),
    ],
)
def test_another_image_of_the_version(offered, reason):
    made = plan(node("a", version="1.4.3", revision=["aaaa", offered]), package={"image": "influxdb:1.4.3"})
    assert (made.verdict, made.nodes[0].reason) == ("go", reason)


@pytest.mark.parametrize("offered", ["", NOT_PULLED])
def test_an_interrupted_one_resumes_if_the_package_is_not_known_yet(offered):
    made = plan(node("a", version="1.4.3", revision=["1.4.3-1+u4", offered], unfinished=CHANGE))
    assert (made.verdict, made.nodes[0].backup_id) == ("go", REVISION)


@pytest.mark.parametrize(("given", "target"), [("3.5.2.1", "3.5.2"), ("1.0.0.5", "1.0.0.5"), ("1.4.3-2", "1.4.3-2")])
def test_the_target_of_a_rebuild_is_the_version_that_its_server_reports(given, target):
    fleet, _modules = scripted(Fleet, {}, fleet_target_version=given)
    assert fleet.target_version == target
    assert target_version({"fleet_request": {"target_version": given}}) == target
