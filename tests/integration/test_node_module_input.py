# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The public modules that run on a node fail for a wrong directory, and do not report that they found nothing."""

import getpass
import os
import tempfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import execution
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.rehearsal import Sandbox
from ansible_collections.dbfleet.upgrade.plugins.modules import influxdb_data_check, influxdb_data_verify, node_copies


@pytest.fixture
def options(server, tmp_path):
    server.query("CREATE DATABASE db")
    server.write("db", "m v=1 1")
    defaults = {name: spec.get("default") for name, spec in influxdb_data_check.SPEC["argument_spec"].items()}
    own = {name: str(getattr(server, name)) for name in ("meta_dir", "data_dir", "wal_dir", "url")}
    return defaults | own | {"backup_dir": str(tmp_path / "backup")}


def test_the_data_check_refuses_directories_without_the_servers_shards(options, tmp_path):
    assert list(influxdb_data_check.check(options, False)["baseline"]["files"]) == ["db/autogen/1"]
    for option in ("data_dir", "wal_dir"):
        for wrong in (tmp_path / "missing", tmp_path):
            with pytest.raises(FleetError, match=f"correct {option}"):
                influxdb_data_check.check(options | {option: str(wrong)}, False)


def test_the_verification_refuses_a_backup_directory_that_does_not_exist(options):
    with pytest.raises(FleetError, match="does not exist"):
        influxdb_data_verify.verify(options, False)
    os.mkdir(options["backup_dir"])
    assert influxdb_data_verify.verify(options, False)["needs_fingerprint"]


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_backup_of_other_paths_does_not_count(tmp_path, check_mode):
    for name in ("etc/a", "etc2/b"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(name)
    (tmp_path / "empty").mkdir()
    saved = {"paths": [str(tmp_path / name) for name in ("etc2", "absent", "empty")], "dest": str(tmp_path / "dest")}
    assert node_copies.back_up(saved, False)["changed"]
    assert not node_copies.back_up(saved, check_mode)["changed"]
    with pytest.raises(FleetError, match=r"without \S+/etc\b"):
        node_copies.back_up(saved | {"paths": [str(tmp_path / "etc")]}, check_mode)


def test_a_rehearsal_without_root_leaves_no_directory(tmp_path, monkeypatch):
    def deny(*_arguments):
        raise PermissionError

    monkeypatch.setattr(execution, "shared_temporary_directory", lambda _prefix: tempfile.mkdtemp(dir=tmp_path))
    monkeypatch.setattr(os, "chown", deny)
    with pytest.raises(PermissionError):
        Sandbox("/bin/true", getpass.getuser())
    assert os.listdir(tmp_path) == []
