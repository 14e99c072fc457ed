# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The selection of a run's hosts, and the validation of its input."""

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.start import start
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.values import target_version
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.host import Host

SETTINGS = {"report_dir": "/r", "plan_only": False, "slice": "", "soak_time": "2m", "deadline": "1h"}
SELECTION = {
    "matched": ["a", "b"],
    "limit": [],
    "group": ["a", "b"],
    "named": True,
    "awx_sliced": False,
    "report_dir": "/fallback",
}


def started(direction="upgrade", selection=None, settings=None, **request):
    request = {
        "run": {**SETTINGS, **(settings or {})},
        "cluster_members": [],
        "package": "/p.deb",
        "rollback_package": "",
        "target_version": "1.4.3",
        **request,
    }
    hostvars = {name: {"fleet_request": request, "fleet_cluster": name} for name in "ab"}
    run = {"path": "influxdb", "direction": direction, "started": 1000.0}
    return start(run, hostvars, {**SELECTION, **(selection or {})})


def test_an_upgrade_has_packages_and_a_schedule():
    result = started()
    assert (result["error"], result["hosts"]) == ("", ["a", "b"])
    assert result["packages"] == [{"package": {"file": "/p.deb"}, "version": "1.4.3"}]
    assert (result["settings"]["soak_time"], result["settings"]["deadline"]) == (120, 4600)


@pytest.mark.parametrize("direction", ["rollback", "recover"])
def test_other_directions_ignore_packages_and_the_schedule(direction):
    result = started(direction, settings={"soak_time": "soon", "deadline": "soon"}, package="")
    assert (result["error"], result["packages"]) == ("", [])
    assert (result["settings"]["soak_time"], result["settings"]["deadline"]) == (0, 0)


@pytest.mark.parametrize(("limit", "hosts"), [([], ["b"]), (["b"], ["b"]), (["a"], [])])
def test_a_limit_does_not_move_hosts_between_slices(limit, hosts):
    assert started(selection={"limit": limit}, settings={"slice": "2/2"})["hosts"] == hosts


@pytest.mark.parametrize(("direction", "has_peers"), [("upgrade", True), ("rollback", True), ("recover", False)])
def test_only_a_recovery_ignores_the_peers(direction, has_peers):
    assert bool(started(direction, cluster_members=["c"])["peers"]) is has_peers


@pytest.mark.parametrize(
    ("arguments", "error", "report_dir"),
    [
        ({"selection": {"matched": [], "default_group": "db"}}, "The group db matches no host", "/fallback"),
        ({"selection": {"previous_run": "r0"}}, "The settings of a were not collected", "/fallback"),
        ({"direction": "rollback", "selection": {"named": False}}, "No nodes were selected for the rollback", "/r"),
        ({"settings": {"soak_time": "soon"}}, "fleet_soak_time is 'soon'", "/r"),
        ({"settings": {"waves": "1,0"}}, "fleet_waves has a wave without nodes", "/r"),
        ({"settings": {"max_failures": "few"}}, "fleet_max_failures is 'few'", "/r"),
        ({"settings": {"skip_refused": True}}, "fleet_skip_refused is 'True'", "/r"),
        ({"settings": {"canary": -1}}, "fleet_canary is -1", "/r"),
        ({"settings": {"rollback_run": "report.json"}}, "fleet_rollback_run is set, but this is no rollback", "/r"),
        ({"direction": "rollback", "settings": {"rollback_run": ""}}, "fleet_rollback_run is empty", "/r"),
        ({"hooks": {"always": "no-such-hook.yml"}}, "fleet_hook_always was not found", "/r"),
        ({"target_version": 1.10}, "fleet_target_version of a is the number 1.1, not a version", "/r"),
        ({"target_version": 2}, "fleet_target_version of a is the number 2, not a version", "/r"),
        ({"package": ""}, "fleet_package is not set for a", "/r"),
    ],
)
def test_bad_input_is_returned_with_a_directory_for_the_report(arguments, error, report_dir):
    result = started(**arguments)
    assert result["error"].startswith(error)
    assert result["settings"]["report_dir"] == report_dir


@pytest.mark.parametrize(
    ("given", "version"), [("v1.12.4", "1.12.4"), (" V1.12.4 ", "1.12.4"), ("v3.5.2.1", "3.5.2"), ("vier", "vier")]
)
def test_the_package_the_plan_and_the_steps_get_a_version_without_its_v(given, version):
    assert started(target_version=given)["packages"][0]["version"] == version
    assert target_version({"fleet_request": {"target_version": given}}) == version
    variables = {"inventory_hostname": "a", "hostvars": {}, "fleet_target_version": given}
    assert Fleet(Host(variables, lambda value: value, None, False)).requested_version == version


def test_a_hook_is_found_at_its_path(tmp_path):
    hook = tmp_path / "hook.yml"
    hook.touch()
    assert started(hooks={"always": hook, "preflight": ""})["hooks"]["b"] == {"always": str(hook)}


def test_a_hook_that_cannot_be_read_is_bad_input(tmp_path, monkeypatch):
    hook = tmp_path / "hook.yml"
    hook.touch()
    monkeypatch.setattr(os, "access", lambda path, mode: (path, mode) != (hook, os.R_OK))  # root can read any file
    error = started(hooks={"after_node": hook})["error"]
    assert error.startswith("fleet_hook_after_node cannot be read")
    assert str(hook) in error


@pytest.mark.parametrize(("limit", "waves", "expected"), [(None, [], 10), (None, [20], 0), (0, [], 0)])
def test_a_null_wave_limit_is_the_default(limit, waves, expected):
    settings = started(settings={"wave_limit": limit, "waves": waves})["settings"]
    assert (settings["wave_limit"] or 0) == expected
