# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A repository's package reaches the checks as its file does. faults/test_package_sources.py compares their findings."""

import subprocess
from dataclasses import asdict

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import Debs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.description import DEFAULTS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import of_installation, of_repositories
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.packages import describe_target
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources.reading import read_package
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.rpm_node import Node
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.test_staging import (
    CONTROL,
    needs_dpkg,
    write,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

REQUESTED = {"source": "repository", "name": "couchdb"}
OF_THE_FILE = ("path", "sha256", "size", "system", "deb_members")


def on_the_controller(path):
    return {name: value for name, value in asdict(read_package(path)).items() if name not in OF_THE_FILE}


@needs_dpkg
def test_a_node_describes_a_deb_as_the_controller_does(tmp_path):
    tree = tmp_path / "tree"
    path = str(tmp_path / "p.deb")
    write(f"{tree}/DEBIAN/control", f"{CONTROL}Depends: adduser,\n libmozjs-78-0\n".encode())
    write(f"{tree}/DEBIAN/postinst", b"#!/bin/sh\n", 0o755)
    write(f"{tree}{DEFAULTS}", b"[chttpd]\n")
    (tree / "DEBIAN").chmod(0o755)
    subprocess.run(["dpkg-deb", "-b", tree, path], check=True)
    described = Debs().describe(path)
    assert described == on_the_controller(path)
    assert (described["defaults"], described["scripts"]) == ("[chttpd]\n", ["", "#!/bin/sh\n"])
    assert described["relations"] == {"Depends": "adduser, libmozjs-78-0"}


def test_a_node_describes_an_rpm_as_the_controller_does(tmp_path, monkeypatch):
    path = str(tmp_path / "p.rpm")
    defaults = tmp_path / "default.ini"
    defaults.write_text("[chttpd]\n")
    header = {"NAME": "couchdb", "VERSION": "3.3.1", "RELEASE": "1", "ARCH": "x86_64"}
    rpm_file.write(path, header, [rpm_file.File(DEFAULTS, str(defaults), 0, 0, "root", "root", "")])
    described = Node(tmp_path / "root", monkeypatch).packages().describe(path)
    assert described == on_the_controller(path)
    assert described["defaults"] == "[chttpd]\n"


def node(result):
    packages = {"new": REQUESTED, "old": {}}
    fleet, _modules = scripted(
        Fleet, {"node_package_info": result}, fleet_packages=packages, fleet_target_version="3.3.1"
    )
    return fleet


@pytest.mark.parametrize(
    ("result", "severities"),
    [
        ({"defaults": "[chttpd]"}, []),
        ({"failed": True, "why": "dnf failed"}, ["error"]),
        ({"why": "dnf failed"}, ["info"]),
    ],
)
def test_the_repositorys_answer_becomes_the_target(result, severities):
    fleet = node(result)
    describe_target(fleet)
    assert fleet.packages["new"] == {**REQUESTED, **result}
    assert [finding["severity"] for finding in of_repositories(fleet.packages["new"])] == severities


def test_a_node_cannot_name_a_file_of_the_controller(monkeypatch):
    fleet = node({})
    monkeypatch.setattr(fleet.host, "attempt", lambda *_module, **_options: {"path": "/file", "image": "other:1"})
    assert describe_target(fleet) == REQUESTED


@pytest.mark.parametrize(("trait", "expected"), [("md5", ["package-refused"]), ("unsigned", [])])
def test_only_the_rule_for_signatures_is_the_repositorys_own(trait, expected):
    survey = {"manager": "rpm", "status": "", "unmet": [], "displaced": [], "diverted": [], "fixed": []}
    package = {**REQUESTED, "package_version": "3.3.1-1", "rpm_traits": [trait]}
    findings = of_installation({**survey, "refused": {trait: "a rule"}}, package)
    assert [finding["id"] for finding in findings] == expected
