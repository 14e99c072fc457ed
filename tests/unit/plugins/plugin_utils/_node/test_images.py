# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import changes, images
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


def findings(**staged):
    fleet, _modules = scripted(
        Fleet,
        fleet_new_package={"name": "influxdb2", **staged},
        fleet_runtime={"reference": "influxdb:2.7-alpine"},
        fleet_packages={"new": {"image": "influxdb:2.9.1"}},
    )
    return list(images.start_findings(fleet))


@pytest.mark.parametrize(
    ("staged", "id_", "severity", "remedy"),
    [
        ({"start_unchecked": "x"}, "image-unchecked", "blocker", "fleet_accept"),
        ({"health_problem": "x"}, "health-failed", "blocker", "give influxdb:2.9.1-alpine,"),
        ({"health_unchecked": "x"}, "not-checked", "info", ""),
        (
            {"differences": [{"what": "shards", "running": "/a", "new": "/b", "variable": "INFLUXD_ENGINE_PATH"}]},
            "image-layout",
            "error",
            "INFLUXD_ENGINE_PATH=/a,",
        ),
    ],
)
def test_each_result_of_the_test_start_has_a_finding(staged, id_, severity, remedy):
    (finding,) = findings(**staged)
    assert (finding["id"], finding["severity"]) == (id_, severity)
    assert remedy in finding["remedy"]


@pytest.mark.parametrize(
    ("running", "target", "expected"),
    [
        ("influxdb:2.7-alpine", "influxdb:2.9.1", "The variant changes from alpine to the default one"),
        ("influxdb", "influxdb:2.9.1-alpine", "The variant changes from the default one to alpine"),
        ("vendor/influxdb:2.7.12", "influxdb:2.9.1", "The repository changes from vendor/influxdb to influxdb"),
        ("docker.io/library/influxdb:alpine", "influxdb:2.9.1-alpine", ""),
        ("influxdb:prod", "influxdb:2.9.1-alpine", ""),
    ],
)
def test_the_plan_names_another_kind_of_image(running, target, expected):
    messages = [finding["message"].partition(" (")[0] for finding in images.variant_findings(running, target)]
    assert "".join(messages) == expected


@pytest.mark.parametrize(("target", "expected"), [("b", ["a", "b"]), ("a", []), ("", [])])
def test_another_image_of_the_version_is_a_change(target, expected):
    package = {"manager": "image", "version": "3.5.2", "revision": "a", "target_revision": target}
    assert changes.revision({"package": package, "version": "3.5.2"}, {}) == expected


@pytest.mark.parametrize(("running", "expected"), [("b", "couchdb-3.5.2_a-3.5.2_b"), ("a", "couchdb-3.3.1-3.5.2")])
def test_a_rollback_undoes_the_rebuild_first(running, expected):
    node = {
        "package": {"version": "3.5.2", "revision": running},
        "state": {"backups": ["couchdb-3.3.1-3.5.2", "couchdb-3.5.2_a-3.5.2_b"]},
    }
    assert changes.last_change(node, changes.swap_id("couchdb"), "3.5.2")["id"] == expected
