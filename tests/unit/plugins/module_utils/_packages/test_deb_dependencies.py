# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import dependencies as deb_dependencies

# dpkg 1.21.23, asked with a dry run that is forced to go on.
SAID = """dpkg: regarding s.deb containing influxdb, pre-dependency problem:
 influxdb pre-depends on curlx
  curlx is not installed.

dpkg: warning: ignoring pre-dependency problem!
dpkg: regarding s.deb containing influxdb, pre-dependency problem:
 influxdb pre-depends on tzdata (>= 9999)
  tzdata is installed, but is version 2026b-0+deb12u1.

dpkg: warning: ignoring pre-dependency problem!
dpkg: regarding s.deb containing influxdb, pre-dependency problem:
 influxdb pre-depends on gnupgx | gnupgy
  gnupgx is not installed.
  gnupgy is not installed.

dpkg: warning: ignoring pre-dependency problem!
dpkg: regarding s.deb containing influxdb:
 influxdb conflicts with influxdb-client
  influxdb-client (version 1.6.7~rc0-1+b13) is present and installed.

dpkg: warning: ignoring conflict, may proceed anyway!
dpkg: regarding s.deb containing influxdb:
 influxdb breaks openssh-client
  openssh-client (version 1:9.2p1-2+deb12u10) is present and installed.

dpkg: warning: ignoring breakage, may proceed anyway!
(Reading database ... 11793 files and directories currently installed.)
Preparing to unpack s.deb ...
"""
PROBLEMS = [
    ("depends on curlx", "curlx is not installed"),
    ("depends on tzdata (>= 9999)", "tzdata is installed, but is version 2026b-0+deb12u1"),
    ("depends on gnupgx | gnupgy", "gnupgx is not installed; gnupgy is not installed"),
    ("conflicts with influxdb-client", "influxdb-client (version 1.6.7~rc0-1+b13) is present and installed"),
    ("breaks openssh-client", "openssh-client (version 1:9.2p1-2+deb12u10) is present and installed"),
]
SEARCHED = """influxdb: /usr/bin/influxd
influxdb-client: /usr/bin/influx
influxdb-client, influxdb: /usr/share/man/influx.1.gz
local diversion from: /usr/bin/influxd
local diversion to: /usr/bin/influxd.real
diversion by other from: /usr/bin/foreign
diversion by other to: /usr/bin/foreign.distrib
lib:amd64: /usr/lib/lib.so
replaced: /usr/bin/influx_tsm
"""


def package(**changes):
    made = {
        "name": "influxdb",
        "version": "1.8.10-1",
        "arch": "amd64",
        "relations": {"Depends": "curl"},
        "files": ["/usr/bin/influx"],
    }
    return dict(made, **changes)


DONE = Result(0, "", "")


class Node(object):
    """Answers for dpkg, and keeps what it was asked."""

    def __init__(self, said="", rc=0, removal=DONE):
        self.said, self.rc, self.removal = said, rc, removal
        self.control = ""

    def __call__(self, argv):
        if argv[0] == "dpkg-deb":
            with io.open(os.path.join(argv[2], "DEBIAN", "control")) as control:
                self.control = control.read()
            return Result(0, "", "")
        if "--install" in argv:
            assert {"--dry-run", "--log=/dev/null"} <= set(argv)
            return Result(self.rc, "", self.said)
        if "--remove" in argv:
            assert {"--dry-run", "--log=/dev/null"} <= set(argv)
            return self.removal
        return Result(0, "1.0", "")


def test_all_unmet_dependencies_are_reported():
    found = deb_dependencies.unmet(package(), [], Node(SAID))
    assert [(one["relation"], one["found"]) for one in found] == PROBLEMS


def test_a_displaced_package_is_no_conflict():
    found = deb_dependencies.unmet(package(), ["influxdb-client"], Node(SAID))
    assert (
        "conflicts with influxdb-client" not in [one["relation"] for one in found] and len(found) == len(PROBLEMS) - 1
    )


def test_other_dpkg_errors_are_reported():
    said = "dpkg: error processing archive s.deb (--install):\n package architecture (armhf) does not match system (amd64)\n"
    expected = [{"relation": "", "found": "package architecture (armhf) does not match system (amd64)"}]
    assert deb_dependencies.unmet(package(), [], Node(said, rc=1)) == expected


def test_depends_is_tested_as_pre_depends():
    node = Node()
    relations = {"Pre-Depends": "a", "Depends": "b (>= 2), c | d", "Conflicts": "e", "Replaces": "f"}
    assert deb_dependencies.unmet(package(relations=relations), [], node) == []
    assert "Pre-Depends: a, b (>= 2), c | d\nConflicts: e\n" in node.control and "Replaces" not in node.control


def test_a_displaced_package_loses_the_programs_that_the_new_one_lacks(tmpdir):
    modes = {"influx": 0o755, "backup": 0o755, "README": 0o644}
    for name, mode in modes.items():
        tmpdir.ensure(name).chmod(mode)
    listing = "\n".join([str(tmpdir)] + [str(tmpdir.join(name)) for name in modes])
    shared = str(tmpdir.join("influx"))
    (owner,) = deb_dependencies.owners(
        package(files=[shared]), ["tools: " + shared], lambda _argv: Result(0, listing, "")
    )
    assert owner["programs"] == [str(tmpdir.join("backup"))]


def test_packages_with_the_same_files():
    relations = {"Replaces": "other, replaced (<< 2)"}
    found = deb_dependencies.owners(package(relations=relations), SEARCHED.splitlines(), Node())
    assert [(one["name"], one["files"], one["needed"]) for one in found] == [
        ("influxdb-client", ["/usr/bin/influx", "/usr/share/man/influx.1.gz"], ""),
        ("lib:amd64", ["/usr/lib/lib.so"], ""),
    ]


def test_diverted_files():
    found = deb_dependencies.diverted(["/usr/bin/influx", "/usr/bin/influxd"], SEARCHED.splitlines())
    assert found == [{"path": "/usr/bin/influxd", "to": "/usr/bin/influxd.real"}]


def test_a_package_that_others_need():
    said = """dpkg: dependency problems prevent removal of influxdb-client:
 dashboards depends on influxdb-client.

dpkg: error processing package influxdb-client (--remove):
 dependency problems - not removing
"""
    [found] = deb_dependencies.owners(
        package(), ["influxdb-client: /usr/bin/influx"], Node(removal=Result(1, "", said))
    )
    assert found["needed"] == "dashboards depends on influxdb-client; dependency problems - not removing"


@pytest.mark.skipif(run_command(["dpkg", "--version"]).rc != 0, reason="needs dpkg")
def test_the_real_dpkg():
    relations = {"Depends": "dpkg (>= 1.0), no-such-package-at-all"}
    asked = package(
        name="dbfleet-question", arch=run_command(["dpkg", "--print-architecture"]).out.strip(), relations=relations
    )
    assert deb_dependencies.unmet(asked, [], run_command) == [
        {"relation": "depends on no-such-package-at-all", "found": "no-such-package-at-all is not installed"}
    ]
