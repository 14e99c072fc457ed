# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.users import UserApi, copy_users
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import metastore_files as files

USER = files.message((1, b"root"), (2, b"$2a$10$hash"), (3, 1))


class Leader(UserApi):
    def __init__(self, version, obeys=True):
        self.hashed = "$2a$10$hash"
        self.url, self.version, self.obeys, self.commands = "meta", version, obeys, []

    def status(self):
        return {"leader": "a", "raft_address": "a"}

    def members(self):
        return [{"version": self.version}, {"version": None}]

    def _exchange(self, method, path, form):
        self.commands += [form] if method == "POST" else []
        return 200, json.dumps(
            {"users": [{"name": "root", "hash": self.hashed}] if self.commands and self.obeys else None}
        )


def copy(tmp_path, leader, check_mode=False, users=None):
    (tmp_path / "meta.db").write_bytes(files.metastore((6, USER)))
    params = {"meta_dir": str(tmp_path), "users": users, "meta_nodes": [{"host": "meta", "port": 8091}]}
    return copy_users(params, check_mode, lambda _target: leader)


def test_a_user_is_created_once(tmp_path):
    leader = Leader("1.8.11-c1.2.0")
    assert [copy(tmp_path, leader, check_mode)["created"] for check_mode in (True, False, False)] == [
        ["root"],
        ["root"],
        [],
    ]
    assert leader.commands == [files.message((1, 13), (113, USER))]


@pytest.mark.parametrize("version", ["1.8.10-c1.8.10", "1.2.4-c1.2.5", None])
def test_enterprise_is_not_sent_the_internal_call(tmp_path, version):
    leader = Leader(version)
    assert (copy(tmp_path, leader)["supported"], leader.commands) == (False, [])


@pytest.mark.parametrize("users,message", [(None, "did not create root"), (["nobody"], "has no user nobody")])
def test_failures_name_the_user(tmp_path, users, message):
    with pytest.raises(FleetError, match=message):
        copy(tmp_path, Leader("1.8.11-c1.2.0", obeys=False), users=users)


def test_a_user_with_another_hash_was_not_copied(tmp_path):
    leader = Leader("1.8.11-c1.2.0")
    leader.hashed = ""
    with pytest.raises(FleetError, match="did not create root with the server's password hash"):
        copy(tmp_path, leader)


def test_a_namesake_is_identical_only_with_the_same_hash(tmp_path):
    leader = Leader("1.8.11-c1.2.0")
    assert [copy(tmp_path, leader)["identical"] for _run in range(2)] == [[], ["root"]]
    leader.hashed = "$2a$10$other"
    assert copy(tmp_path, leader)["identical"] == []
