# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which revision of a version is staged, and what apt's preferences say about it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_package
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import repository, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.policy import pins
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.listing import Listing

WANTED = staging.Wanted("db", "1.3.9", "amd64", None, False)


class Packages(object):
    ending = ".deb"

    def __init__(self, installed, available=()):
        self._installed = installed
        self._available = list(available)

    def installed(self, _name):
        if not self._installed:
            raise FleetError("not installed")
        return {"version": self._installed}

    def available(self, _name):
        return Listing(self._available, error="", has_failed=False)

    def file_name(self, _record):
        return "db.deb"


@pytest.mark.parametrize(
    "recorded,installed,outcome,expected",
    [
        (None, "1.3.9-2", "", "1.3.9-2"),
        ("1.3.9-1", "1.3.9-2", "swapped", "1.3.9-1"),
        ("1.3.9-1", "1.3.9-2", "restored", "1.3.9-2"),
        ("1.3.9-1", "1.4.3-1", "restored", "1.3.9-1"),
        ("1.3.9-1", None, "failed", "1.3.9-1"),
        (None, "1.4.3-1", "", None),
    ],
)
def test_a_rollback_gets_the_revision_that_the_change_began_with(
    tmpdir, monkeypatch, recorded, installed, outcome, expected
):
    if recorded:
        tmpdir.join("backup/id/swap/before.json").write(json.dumps({"package": {"version": recorded}}), ensure=True)
    monkeypatch.setattr(run_state, "swap", lambda *_arguments: {"id": "id", "outcome": outcome} if outcome else None)
    narrowed = staging.for_rollback(WANTED, str(tmpdir.join("stage")), "id", Packages(installed))
    assert narrowed == (WANTED._replace(version=expected, is_exact=True) if expected else WANTED)


@pytest.mark.parametrize(
    "installed,available,expected",
    [
        ("1.3.9-1", ["1.4.3-1", "1.3.9-2"], True),
        ("1:1.3.9-1", ["1.3.9-2"], True),
        ("1.3.9-2", ["1.4.3-1", "1.3.9-2"], False),
        ("1.3.9-1", ["1.4.3-1"], False),
        (None, ["1.3.9-2"], False),
    ],
)
def test_a_newer_revision_is_one_of_the_wanted_version(installed, available, expected):
    assert repository.has_newer_revision(WANTED, Packages(installed, available)) is expected


@pytest.mark.parametrize(
    "candidate,priority,expected",
    [
        ("1.4.3-1", 100, []),
        ("1.8.10-1", 100, []),
        ("1.3.9-1", 100, ["an apt pin selects 1.3.9-1, so the next apt-get upgrade would downgrade it"]),
        ("(none)", -1, ["an apt pin gives it a negative priority"]),
    ],
)
def test_apt_pins(monkeypatch, candidate, priority, expected):
    policy = "db:\n  Candidate: {0}\n  Version table:\n *** 1.4.3-1 {1}\n".format(candidate, priority)
    package = {"name": "db", "version": "1.4.3-1", "arch": "amd64"}
    monkeypatch.setattr(glob, "glob", lambda pattern: [pattern] if pattern.endswith("*") else [])
    assert pins(package, lambda argv: Result(0, policy, "")) == expected


@pytest.mark.parametrize("available,source", [(["1.3.9-2", "1.3.9-1"], "repository"), (["1.3.9-2"], "rebuilt")])
def test_only_the_installed_revision_replaces_a_rebuild(tmpdir, monkeypatch, available, source):
    packages = Packages("1.3.9-1", available)
    packages.cache = "/cache"
    packages.cached = lambda _name: []
    monkeypatch.setattr(staging, "wanted_here", lambda *_arguments, **_options: (packages, WANTED))
    monkeypatch.setattr(staging.Installed, "locate", lambda *_arguments: {"source": "rebuilt", "version": "1.3.9-1"})
    options = dict(dict.fromkeys(node_package.ARGUMENTS), dest=str(tmpdir), sources=node_package.ORIGINAL_OR_REBUILT)
    found = node_package.execute(options, check_mode=True)
    assert (found["source"], found["version"]) == (source, "1.3.9-1")


def test_a_resumed_change_takes_its_own_build_although_the_rollback_package_sorts_later(tmpdir):
    for version in ("1.3.9~bookworm", "1.3.9~bullseye"):
        tmpdir.join("db_{0}.deb.json".format(version)).write(
            json.dumps({"name": "db", "version": version, "arch": "amd64"})
        )
    wanted = staging.as_staged(WANTED, str(tmpdir), "bookworm")
    assert (wanted.version, wanted.is_exact) == ("1.3.9~bookworm", True)


def test_the_repositories_build_for_another_distribution_is_an_update():
    assert repository.has_newer_revision(WANTED, Packages("1.3.9~bullseye", ["1.3.9~bookworm"]))
