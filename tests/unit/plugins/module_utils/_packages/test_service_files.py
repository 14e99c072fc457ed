# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a change of package does to the files of a service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import service_info, unit_start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import service_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.manager import Rpm


class Node(object):
    """A unit that starts the packaged script start.sh. A file whose text has "edited" is not as packaged."""

    def __init__(self, root, monkeypatch):
        self.root = root.realpath()
        self.script = self.write("start.sh", "#!/bin/sh\n")
        self.unit = self.write("db.service", "ExecStart=" + self.script)
        self.service = {"unit_files": [self.unit], "scripts": [], "environment_files": []}
        self.commands = [[self.script]]
        self.listed = [self.script, self.unit]
        monkeypatch.setattr(service_files, "LOGROTATE", str(self.root.mkdir("logrotate.d")) + "/")
        self.rotation = self.write("logrotate.d/db", "/var/log/db.log {}")
        monkeypatch.setattr(service_info, "init_system", lambda run: "systemd")
        monkeypatch.setattr(service_info, "service", lambda *arguments: self.service)
        monkeypatch.setattr(unit_start, "start_commands", lambda name, run: self.commands)
        monkeypatch.setattr(Rpm, "brought", lambda _self, _name, path: "edited" not in self.words(path))

    def write(self, name, text):
        self.root.join(name).write(text)
        return str(self.root.join(name))

    def words(self, path):
        return self.root.join(path, abs=True).read().split()

    def run(self, _argv):
        return Result(0, "\n".join(self.listed + [self.rotation]), "")

    def describe(self, _path):
        return {"files": []}

    def predict(self, new_files=(), keep_unit=False):
        package = {"name": "db", "service": "db", "files": list(new_files), "keep_unit": keep_unit}
        return service_files.predict(package, "rpm", self.run)


@pytest.fixture
def node(tmpdir, monkeypatch):
    return Node(tmpdir, monkeypatch)


@pytest.mark.parametrize(
    "is_edited,keep_unit,new_has_script,is_kept,is_dangling",
    [
        (False, False, False, False, False),
        (False, True, False, True, True),
        (True, False, False, True, True),
        (True, False, True, True, False),
    ],
)
def test_a_unit_that_stays_needs_its_script(node, is_edited, keep_unit, new_has_script, is_kept, is_dangling):
    if is_edited:
        node.write("db.service", "# edited\nExecStart=" + node.script)
    predicted = node.predict([node.script] if new_has_script else [], keep_unit)
    assert predicted["kept"] == ([node.unit] if is_kept else [])
    assert predicted["dangling"] == ([{"file": node.unit, "path": node.script}] if is_dangling else [])


def test_a_command_that_a_drop_in_replaces_does_not_count(node):
    node.commands = [["/nonexistent/db"]]
    assert node.predict(keep_unit=True)["dangling"] == []


@pytest.mark.parametrize("line,is_dangling", [("exec ", True), ("  # ", False)])
def test_the_script_of_the_operator_is_searched_outside_comments(node, line, is_dangling):
    wrapper = node.write("wrapper.sh", "#!/bin/sh\n# edited\n" + line + node.script)
    node.write("db.service", "# edited\nExecStart=" + wrapper)
    node.commands = [[wrapper]]
    assert node.predict()["dangling"] == ([{"file": wrapper, "path": node.script}] if is_dangling else [])


@pytest.mark.parametrize("has_unit", [True, False])
def test_an_init_script_counts_only_without_a_unit(node, has_unit):
    init = node.write("init", "# edited\n" + node.script)
    node.service.update(scripts=[init], unit_files=[node.unit] if has_unit else [])
    predicted = node.predict()
    assert predicted["kept"] == [init]
    assert predicted["dangling"] == ([] if has_unit else [{"file": init, "path": node.script}])
    assert predicted["unrotated"] == ([] if has_unit else [node.rotation])


def test_an_edited_packaged_script_is_overwritten(node):
    assert node.predict()["overwritten"] == []
    node.write("start.sh", "#!/bin/sh\n# edited")
    assert node.predict()["overwritten"] == [node.script]


def test_a_unit_that_logs_to_a_file_loses_its_rotation(node):
    node.write("db.service", "# edited\nStandardOutput=append:/var/log/db.log")
    assert node.predict()["unrotated"] == [node.rotation]
    assert node.predict([node.rotation])["unrotated"] == []
    assert node.predict([node.rotation + "-renamed"])["unrotated"] == []


def test_an_edited_rotation_is_in_use(node):
    node.write("logrotate.d/db", "# edited")
    assert node.predict()["unrotated"] == [node.rotation]


def test_a_script_in_place_of_a_diverted_one_stays(node):
    node.write("start.sh", "#!/bin/sh\n# edited")
    node.listed.insert(1, "locally diverted to: " + node.script + ".distrib")
    assert node.predict()["overwritten"] == []


def test_a_rollback_overwrites_an_edited_script_too(node):
    node.write("start.sh", "#!/bin/sh\n# edited")
    assert service_files.check_rollback("old.rpm", node, "db", "db") == [node.script]


def test_a_rollback_package_without_the_script_is_refused(node):
    service_files.check_rollback("old.rpm", node, "db", "db")
    node.write("db.service", "# edited\nExecStart=" + node.script)
    with pytest.raises(FleetError) as caught:
        service_files.check_rollback("old.rpm", node, "db", "db")
    assert caught.value.facts["reason"] == "service-file-dangling"
