# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import footprint, former_formats, removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config.own_settings import FORMATS_FILE
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result


def names_in_status(state, root=""):
    return [item["name"] for item in footprint.find(str(state), lambda _argv: Result(0, "", ""), str(root))]


def test_the_file_of_a_package_is_found(tmpdir):
    path = tmpdir.ensure("opt/couchdb/etc", FORMATS_FILE)
    assert names_in_status(tmpdir.join("state"), tmpdir) == [str(path)]


def test_the_file_of_a_container_is_found_in_its_mount(tmpdir):
    path = tmpdir.ensure("volume", former_formats.NAME)
    mount = {"source": path.dirname, "target": "/opt/couchdb/etc/local.d"}
    tmpdir.ensure("state/container.json").write(json.dumps({"root": str(tmpdir.join("view")), "mounts": [mount]}))
    assert str(path) in names_in_status(tmpdir.join("state"))


def test_the_container_of_influxdb_does_not_hide_the_file_of_a_package(tmpdir):
    path = tmpdir.ensure("opt/couchdb/etc", FORMATS_FILE)
    binding = {"program": "influxd", "root": str(tmpdir.join("view")), "mounts": []}
    tmpdir.ensure("state/container.json").write(json.dumps(binding))
    assert names_in_status(tmpdir.join("state"), tmpdir) == [str(path)]


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_cleanup_names_the_file_until_it_is_deleted(tmpdir, monkeypatch, check_mode):
    monkeypatch.setattr(removal.blockers, "find", lambda *_arguments: [])
    path = tmpdir.ensure("elsewhere", FORMATS_FILE)
    state = tmpdir.join("state")
    state.ensure("journal.jsonl")
    state.ensure("backup/couchdb-3.3.3-3.5.0/files", str(tmpdir), "elsewhere/default.ini")
    params = {"state_dir": str(state), "data_dirs": [], "accept": [], "remove_newer_data": False}
    result = removal.clean(params, check_mode)
    assert result["rollback_removed"]
    assert [(entry["path"], entry["reason"]) for entry in result["kept"]] == [(str(path), former_formats.ADVICE)]
    assert str(path) in names_in_status(state)
    path.remove()
    assert not removal.clean(params, check_mode)["kept"]
