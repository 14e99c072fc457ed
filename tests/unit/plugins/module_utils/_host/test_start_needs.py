# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server needs at its next start, on real files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import shutil
import subprocess
import tempfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import sentences_of, subjects_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import account, start_needs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.node_start_info import ARGUMENTS

NEEDS = dict({name: spec.get("default") for name, spec in ARGUMENTS.items()}, service="db", user="nobody")
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture
def unmet(monkeypatch):
    """Run a script in a directory that every user can write to, and return the problems."""
    directory = tempfile.mkdtemp(dir="/tmp")
    os.chmod(directory, 0o777)
    monkeypatch.chdir(directory)
    monkeypatch.setattr(account.unit_environment, "show", lambda _name, _run: {"SupplementaryGroups": ["54321"]})

    def check(script, **needs):
        subprocess.check_call(["sh", "-ec", "umask 022; " + script])
        return sentences_of(start_needs.unmet(dict(NEEDS, **needs)))

    yield check
    shutil.rmtree(directory)


@needs_root
@pytest.mark.parametrize(
    ("script", "needs", "expected"),
    [
        (":", {"read": ["a"]}, ["a does not exist"]),
        ("install -m 640 /dev/null 'a $b'", {"read": ["a $b"]}, ["its user nobody cannot read a $b"]),
        ("install -m 640 -g 54321 /dev/null a", {"read": ["a"]}, []),
        ("install -m 600 /dev/null a", {"read": ["a"], "process": "self"}, []),
        (":", {"write": ["./new/log"]}, []),
        ("mkdir d", {"write": ["d/new/log"]}, ["its user nobody cannot write to d"]),
        ("ln -s unmounted d", {"write": ["./d"]}, ["its user nobody cannot write to ./d"]),
        (
            "mkdir lost+found; touch a.couch a.bak",
            {"write": ["."], "suffixes": [".couch"]},
            ["its user nobody cannot write to ./a.couch"],
        ),
    ],
)
def test_files_are_tried_as_the_services_user(unmet, script, needs, expected):
    assert unmet(script, **needs) == expected


def test_a_full_file_system(unmet, monkeypatch):
    monkeypatch.setattr(start_needs, "free_space", lambda _path: {"total": 1, "free": 0})
    assert unmet(":", write=["."]) == ["the file system of . is full"]


def test_an_address_that_the_host_no_longer_has(unmet):
    [problem] = unmet(":", hosts=["127.0.0.1", "203.0.113.77"])
    assert problem.startswith("it cannot listen on 203.0.113.77: ")


def test_a_certificate_needs_its_own_key(unmet):
    create = (
        "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=x -keyout $n.key -out $n.crt"
    )
    assert unmet("for n in a b; do " + create + "; done; chmod 644 *", certificate="a.crt", key="a.key") == []
    assert unmet("cat a.key a.crt > both", certificate="both") == []
    assert unmet(":", certificate="b.crt", key="a.key") == ["a.key is not the key of b.crt"]
    assert unmet(": > a.crt", certificate="a.crt", key="a.key") == ["a.crt has no certificate"]


def test_the_subjects_have_the_paths_that_the_message_only_counts(monkeypatch):
    monkeypatch.setattr(start_needs, "account_for", lambda *_arguments: None)
    monkeypatch.setattr(start_needs, "_denied_paths", lambda _account, test, _paths: list("abcde") * (test == "-w"))
    assert subjects_of(start_needs.unmet(NEEDS)) == ["denied-w|" + path for path in "abcde"]
