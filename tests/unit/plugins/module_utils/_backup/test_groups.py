# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import groups
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result

MEMBERSHIP = {"user": "influxdb", "group": "ssl-cert"}


def entry(path, user, group):
    return {
        "path": "files" + path,
        "user": user,
        "uid": int(user != "root"),
        "group": group,
        "gid": int(group != "root"),
    }


def test_only_the_services_groups_that_own_a_file_are_recorded():
    entries = [
        entry("/etc", "root", "root"),
        entry("/etc/key.pem", "root", "ssl-cert"),
        entry("/etc/types.db", "ann", "staff"),
        entry("/var/log/influxdb", "influxdb", "influxdb"),
        entry("/data/1.tsm", "influxdb", "influxdb"),
    ]
    members = {"root": ["influxdb"], "docker": ["influxdb"], "ssl-cert": ["ann", "influxdb"], "staff": ["ann"]}
    members["influxdb"] = ["influxdb"]
    assert groups.memberships(entries, ["/data"], members.get) == [MEMBERSHIP]


@pytest.mark.parametrize(
    ("members", "programs"), [(["influxdb"], []), (["ann"], ["usermod"]), (None, ["groupadd", "usermod"])]
)
def test_only_what_is_missing_is_created(members, programs):
    commands = []
    notes = []

    def run(command):
        commands.append(command)
        return Result(0, "", "")

    groups.restore([MEMBERSHIP], run, notes.append, lambda _group: members)
    assert [command[0] for command in commands] == programs
    assert bool(notes) == bool(programs)


def test_a_failure_names_the_membership():
    with pytest.raises(FleetError, match="influxdb cannot be added to the group ssl-cert: locked"):
        groups.restore([MEMBERSHIP], lambda _command: Result(1, "", "locked"), [].append, lambda _group: [])
