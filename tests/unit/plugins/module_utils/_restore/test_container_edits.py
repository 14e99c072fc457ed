# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore loses no configuration that only the replaced container has."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.container import ContainerHost
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents

CHANGES = "C /etc\nC /etc/db\nC /etc/db/local.ini\nA /etc/db/mounted.ini\nD /etc/db/gone.ini\nA /tmp/log"


class Edited(ContainerHost):
    """Is also its own container and engine."""

    name = "db"

    def __init__(self, tmpdir, text, pid, accepted=()):  # pylint: disable=super-init-not-called
        self.container = self.engine = self
        self.state_dir = str(tmpdir)
        self._workspace = str(tmpdir / "workspace")
        self.manifest = {"server": {"container": {"edited": accepted}}}
        self.selection = {"configuration": ["/etc/db"]}
        self.layout = Layout([], str(tmpdir / "view"))
        self.text = text
        self.pid = pid

    def inspect(self):
        state = {"Running": bool(self.pid), "Pid": self.pid}
        return {"State": state, "Config": {"Env": []}, "Mounts": [{"Destination": "/etc/db/mounted.ini"}]}

    def described(self):
        return self.inspect(), {"Id": "image"}

    def attempt(self, _arguments, data):
        return Result(0, "default", "")

    def call(self, arguments):
        if arguments[0] == "cp":
            with open(arguments[-1], "w") as copy:
                copy.write(self.text)
        return CHANGES

    def saved(self):
        self._copy_edits()
        return [contents(path) for path in self.save_volatile_files()]


def test_the_edits_of_a_running_container_are_refused(tmpdir):
    with pytest.raises(FleetError, match=r"changes to /etc/db/local\.ini"):
        Edited(tmpdir, "admins", pid=7).saved()


@pytest.mark.parametrize("pid, accepted", [(0, []), (7, ["/etc/db/local.ini"])])
def test_other_edits_are_saved(tmpdir, pid, accepted):
    assert Edited(tmpdir, "admins", pid, accepted).saved() == [{"etc/db/local.ini": b"admins"}]


def test_a_touched_file_is_no_edit(tmpdir):
    assert Edited(tmpdir, "default", pid=7).saved() == []
