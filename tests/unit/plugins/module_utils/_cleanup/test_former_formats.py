# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import footprint, former_formats, removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import live_formats
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config.own_settings import (
    EMPTIED_TEXT,
    FORMATS,
    FORMATS_FILE,
    FORMATS_TEXT,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_cleanup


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


class UpgradedNode(object):
    def __init__(self, tmpdir):
        self.file = tmpdir.ensure("elsewhere", FORMATS_FILE)
        self.file.write(FORMATS_TEXT)
        self.state = tmpdir.join("state")
        self.state.ensure("journal.jsonl")
        self.state.ensure("backup/couchdb-3.3.3-3.5.0/files", str(tmpdir), "elsewhere/default.ini")

    def clean(self, check_mode=False, **options):
        params = {"state_dir": str(self.state), "data_dirs": [], "accept": [], "remove_newer_data": False}
        params.update(username=None, password=None)
        return node_cleanup.execute(dict(params, **options), check_mode)


@pytest.fixture
def node(tmpdir, monkeypatch):
    monkeypatch.setattr(removal.blockers, "find", lambda *_arguments: [])
    return UpgradedNode(tmpdir)


def test_the_file_ends_with_the_rollback(node):
    predicted = node.clean(check_mode=True)
    assert node.file.read() == FORMATS_TEXT
    assert node.clean()["removed"] == predicted["removed"]
    assert node.file.read() == EMPTIED_TEXT
    assert str(node.file) not in names_in_status(node.state)
    assert not node.clean()["changed"]


class Server(object):
    """Holds the settings of the former formats in memory. A deletion reads the operator's value, as from 3.4."""

    def __init__(self, **in_files):
        self.settings = {key: value for (_section, key), value in FORMATS}
        self._in_files = in_files

    def api(self):
        return (3, 5, 2)

    def config(self, _node, _section, key):
        return self.settings[key]

    def set_config(self, _node, _section, key, value, persist):
        assert value is None and not persist
        self.settings[key] = self._in_files.get(key)


def test_a_later_cleanup_with_a_login_ends_the_settings_in_the_running_server(node, monkeypatch):
    server = Server(iterations="10")
    server.settings["upgrade_hash_on_auth"] = "only in memory"
    monkeypatch.setattr(live_formats, "connect_locally", lambda _params: server)
    node.file.dirpath().dirpath().ensure("default.ini")
    assert "are not set" in node.clean()["former_formats_error"]

    result = node.clean(username="admin", password="secret")
    assert result["changed"] and "former_formats_error" not in result
    assert server.settings == {
        "write_xxhash_checksums": None,
        "upgrade_hash_on_auth": "only in memory",
        "pbkdf2_prf": None,
        "iterations": "10",
    }
    assert not node.clean(username="admin", password="secret")["changed"]


def test_a_running_server_does_not_begin_to_rewrite_its_users():
    server = Server()
    assert live_formats.end(server)
    assert (server.settings["upgrade_hash_on_auth"], server.settings["iterations"]) == ("false", None)


def test_the_login_goes_to_no_guessed_address(node, monkeypatch):
    monkeypatch.setattr(live_formats, "connect_locally", None)
    assert "configuration" in node.clean(username="admin", password="secret")["former_formats_error"]


def test_the_file_stays_for_another_member_until_a_later_cleanup(node):
    result = node.clean(former_formats_needed_by=["db2"])
    assert result["rollback_removed"]
    assert [entry["reason"] for entry in result["kept"]] == [former_formats.NEEDED.format("db2")]
    assert str(node.file) in names_in_status(node.state)
    assert [entry["path"] for entry in node.clean()["removed"]] == [str(node.file)]


def test_a_file_with_the_operators_settings_stays(node):
    node.file.write(FORMATS_TEXT.replace("iterations = 10", "iterations = 50000"))
    assert [entry["reason"] for entry in node.clean()["kept"]] == [former_formats.EDITED]
    assert node.file.check()


def test_the_cleanup_of_another_product_leaves_the_file(node):
    assert "couchdb" not in node.clean(products=["influxdb"])
    assert node.file.check()


def test_the_versions_of_a_member_are_reported(node, monkeypatch):
    monkeypatch.setattr(former_formats.installed, "package", lambda _name, _run: {"upstream": "3.5.0~bookworm"})
    assert node.clean()["couchdb"] == {"installed": "3.5.0", "rollbacks": ["3.3.3"]}
    assert node.clean()["couchdb"] == {"installed": "3.5.0", "rollbacks": []}
    node.state.remove()
    assert node.clean()["couchdb"] == {"installed": "3.5.0", "rollbacks": []}
