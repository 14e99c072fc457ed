# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import dependencies as rpm_dependencies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file

# rpm 4.18.0
SAID = "error: Failed dependencies:\n" + "".join(
    "\t{0}\n".format(line)
    for line in (
        "nosuch >= 4.2 is needed by influxdb-1.4.3-1.x86_64",
        "shadow-utils is needed by influxdb-1.4.3-1.x86_64",
        "/usr/bin/influxd is needed by influxdb-1.4.3-1.x86_64",
        "system < 99 conflicts with influxdb-1.4.3-1.x86_64",
        "influxdb = 1.3.9 is needed by (installed) other-1-1.noarch",
    )
)


class Node(object):
    """Answers for rpm, and keeps what it was shown."""

    def __init__(self, said="", rc=0, installed=(), owners=""):
        self.said, self.rc, self.installed, self.owners = said, rc, installed, owners
        self.shown = None

    def __call__(self, argv):
        if "--test" in argv:
            self.shown = rpm_file.read_metadata(argv[-1])
            return Result(self.rc, "", self.said)
        if "-qf" in argv:
            return Result(0, self.owners, "")
        if "-ql" in argv:
            return Result(0, "/etc/passwd\n/usr/share/other\n", "")
        return Result(0, argv[-1] + "-1-1.noarch\n", "") if argv[-1] in self.installed else Result(1, "", "")


def package(**changes):
    made = {
        "name": "influxdb",
        "version": "0:1.4.3-1",
        "arch": "x86_64",
        "relations": {"Requires": "nosuch >= 4.2"},
        "files": [],
    }
    return dict(made, **changes)


def relations(node, **changes):
    return [(one["relation"], one["found"]) for one in rpm_dependencies.obstacles(package(**changes), node)["unmet"]]


def test_missing_dependencies_and_conflicts():
    node = Node(SAID, rc=5)
    assert relations(node, files=["/usr/bin/influxd"]) == [
        ("depends on nosuch", "no installed package provides nosuch >= 4.2"),
        ("depends on shadow-utils", "no installed package provides shadow-utils"),
        ("conflicts with system", "system is installed"),
        ("", "other-1-1.noarch needs influxdb = 1.3.9, which the new version does not provide"),
    ]
    assert (node.shown.version, node.shown.relations) == ("0:1.4.3-1", {"Requires": "nosuch >= 4.2"})


def test_suse_dependency_names():
    assert "depends on shadow-utils" not in [one[0] for one in relations(Node(SAID, rc=5, installed=["shadow"]))]


def test_a_conflict_declared_by_an_installed_package():
    said = "error: Failed dependencies:\n\tinfluxdb conflicts with (installed) influxdb-data-1.2.0-1.x86_64\n"
    assert relations(Node(said, rc=1)) == [
        ("conflicts with influxdb-data-1.2.0-1.x86_64", "influxdb-data-1.2.0-1.x86_64 is installed")
    ]


def test_other_rpm_errors_are_reported():
    said = "\tpackage influxdb-1.4.3-1.aarch64 is intended for a different architecture\n"
    assert relations(Node(said, rc=1)) == [
        ("", "package influxdb-1.4.3-1.aarch64 is intended for a different architecture")
    ]


def test_a_file_of_another_package():
    node = Node(owners="other\ninfluxdb\nfile /x is not owned by any package\n")
    assert relations(node, files=["/etc/passwd", "/usr/bin/no-such-file"]) == [
        ("conflicts with other", "other has /etc/passwd")
    ]


@pytest.mark.parametrize("installed, status", [((), ""), (("influxdb",), "influxdb-1-1.noarch")])
def test_status(installed, status):
    assert rpm_dependencies.obstacles(package(), Node(installed=installed))["status"] == status
