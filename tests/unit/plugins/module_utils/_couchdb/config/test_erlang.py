# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments of a node's Erlang runtime."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import erlang


def test_the_next_start_takes_vm_args_and_the_variables():
    vm_args = "# -name old\n-name couchdb@db1 # note\n-setcookie 'a b'\n-kernel inet_dist_listen_min 9100\n+A 16\n"
    arguments = erlang.next_arguments(vm_args, {"ERL_FLAGS": "-kernel error_logger silent -proto_dist inet6_tcp"})
    assert erlang.settings(arguments) == {
        "vm.args -name": "couchdb@db1",
        "vm.args -setcookie": "a b",
        "vm.args -kernel inet_dist_listen_min": "9100",
        "vm.args -proto_dist": "inet6_tcp",
    }


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["beam", "-name", "a"], []),
        (["-couch_ini", "a.ini", "b.d/", "-name", "a"], ["a.ini", "b.d"]),
        (["-couch_ini", "a.ini", "+A", "16"], ["a.ini"]),
        (["-couch_ini", "a.ini", "", "b.ini"], ["a.ini"]),
        (["-couch_ini", "a.ini"], ["a.ini"]),
    ],
)
def test_the_ini_sources_end_at_the_next_flag(arguments, expected):
    assert erlang.ini_sources(arguments) == expected


def test_couch_ini_replaces_the_usual_files(tmp_path):
    etc = tmp_path / "etc"
    (etc / "own.d").mkdir(parents=True)
    for name in ("local.ini", "own.d/b.ini", "own.d/a.ini", "own.d/README"):
        (etc / name).write_bytes(b"")
    assert erlang.ini_files(str(etc), []) == [str(etc / "local.ini")]
    assert erlang.ini_files(str(etc), ["-couch_ini", "etc/own.d", "/other.ini"]) == [
        str(etc / "own.d/a.ini"),
        str(etc / "own.d/b.ini"),
        "/other.ini",
    ]
