# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import inspection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores

UNLISTED = "the open files of the service's process cannot be listed"


class Runtime(object):
    """A host, and its layout."""

    def __init__(self, root, open_files):
        self.layout, self.root = self, str(root)
        self._descriptors = {number: str(root / name) for number, name in enumerate(open_files)}

    def account(self, _program, _service):
        return None

    def host_path(self, path):
        return path

    def descriptors(self, _pid):
        return self._descriptors


def describe(monkeypatch, root, open_files, server):
    stores.real(stores.OLD, root / "bolt")
    values = {"http-bind-address": ":8086", "engine-path": str(root)}
    values.update({"bolt-path": str(root / "bolt"), "sqlite-path": str(root / "sqlite")})
    for module in (inspection, inspection.settings):
        monkeypatch.setattr(module, "runtime", lambda: Runtime(root, open_files))
    monkeypatch.setattr(inspection.settings, "next_environment", lambda _service: {"INFLUXD_CONFIG_PATH": str(root)})
    monkeypatch.setattr(inspection.settings, "read", lambda *_arguments: values)
    monkeypatch.setattr(inspection, "survey", lambda _params: {})
    monkeypatch.setattr(inspection, "_query", lambda *_arguments: dict(server))
    monkeypatch.setattr(inspection.procfs, "process", lambda _pid: None)
    return inspection.describe_server({"program": "influxd", "state_dir": str(root)}, {"pid": 7, "user": "influxdb"})


@pytest.mark.parametrize(
    "open_files,server,other_bolt,storage_error,reads_metadata",
    [
        (["bolt"], {"version": "v2.7.12"}, False, "", True),
        (["another"], {"version": "v2.7.12"}, True, "", False),
        ([], {"version": "2.7.12"}, False, UNLISTED, True),
        (["bolt"], {"msg": "refused", "running": "2.7.12"}, False, "", False),
    ],
)
def test_the_metadata_is_read_unless_the_server_has_another_bolt_file_open(
    monkeypatch, tmpdir, open_files, server, other_bolt, storage_error, reads_metadata
):
    described = describe(monkeypatch, tmpdir, open_files, server)
    assert (described["other_bolt"], described["storage_error"]) == (other_bolt, storage_error)
    assert ("start_obstacles" in described["server"]) is reads_metadata


@pytest.mark.parametrize(
    "contents,name,has_config",
    [({}, "config.json", False), ({"config.toml": "", "config.yml": "a: 1"}, "config.toml", False)]
    + [({"config.yml": "a: 1"}, "config.yml", True)],
)
def test_the_configuration_is_the_first_file_that_exists(monkeypatch, tmpdir, contents, name, has_config):
    for written, content in contents.items():
        tmpdir.join(written).write(content)
    described = describe(monkeypatch, tmpdir, ["bolt"], {})
    assert (described["config_path"], described["has_config"]) == (str(tmpdir / name), has_config)


@pytest.mark.parametrize("token,loses_token", [(stores.OPERATOR, False), ("later", True)])
def test_a_restore_names_its_losses_and_the_tokens_that_return(monkeypatch, tmpdir, token, loses_token):
    saved = snapshot.Snapshot(str(tmpdir), 1)
    saved.dirs = {part: str(tmpdir / "saved" / part) for part in ("bolt", "sqlite")}
    stores.real(stores.OLD, tmpdir / "saved" / "bolt")
    monkeypatch.setattr(snapshot, "before_upgrade", lambda _backup_dir: saved)
    live = stores.real(stores.OLD, tmpdir / "bolt")
    stores.add_token(live, "02", "later", token="later")
    stores.change(live, store.TOKENS, stores.SENSORS_TOKEN, status="inactive")
    live.write(live.path, stores.OWNER)
    params = {snapshot.option(part): str(tmpdir / part) for part in ("bolt", "sqlite", "data", "wal")}
    revoked = 'Token "sensors" ({0})'.format(stores.SENSORS_TOKEN)
    assert inspection.rollback_losses(dict(params, backup_dir=str(tmpdir), restore=True, token=token)) == {
        "lost": ['Token "later" (02)', revoked],
        "regain_access": [revoked],
        "loses_token": loses_token,
    }
