# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a node's _security is overwritten with that of its peers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.security_sync import SecuritySync


class Member(object):
    def __init__(self, security, names, status, version):
        self.object = security
        self.names = names
        self.status = status
        self.version = version
        self.actions = set()

    def api(self):
        return self.version

    def up(self):
        return {"status": self.status}

    def all_dbs(self):
        return ["shop"]

    def shards(self, _database):
        return {"00-ff": self.names}

    def shard_maps(self):
        return {"shop": {"00-ff": ("shards/00-ff/shop.1", self.names)}}

    def unless_deleted(self, database, read):
        return read(database)

    def security(self, _database):
        return self.object

    def node_local(self, method, _node, _path, body=None):
        if method == "PUT":
            self.actions.add("write")
            self.object = body
        return self.object

    def sync_shards(self, _database):
        self.actions.add("sync")


def run(objects, status="maintenance_mode", version=(3, 3), check_mode=False, disputed=()):
    """Return what was done to the first member, and whether it still differs. objects has a letter per member."""
    names = [str(number) for number in range(len(objects))]
    members = {name: Member(security, names, status, version) for name, security in zip(names, objects)}
    result = SecuritySync(members, "0", check_mode, disputed).run(0, lambda: 0, lambda _seconds: None)
    assert not any(members[name].actions for name in names[1:])
    return sorted(members["0"].actions), bool(result["differences"])


@pytest.mark.parametrize(
    ("objects", "options", "expected"),
    [
        ("a", {}, ([], False)),
        ("aaa", {}, ([], False)),
        ("aab", {}, ([], False)),
        ("abb", {}, (["write"], False)),
        ("ab", {}, (["write"], False)),
        ("abc", {}, (["sync"], True)),
        ("aabb", {}, (["sync"], True)),
        ("abb", {"status": "ok"}, (["sync"], True)),
        ("abb", {"version": (2, 3)}, (["sync"], True)),
        ("abb", {"disputed": ["shop"]}, (["sync"], True)),
        ("abb", {"check_mode": True}, ([], True)),
        ("abc", {"check_mode": True}, ([], True)),
    ],
)
def test_only_a_node_in_maintenance_mode_gets_the_object_of_unanimous_peers(objects, options, expected):
    assert run(objects, **options) == expected
