# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A damaged manifest or list is refused by name, and stands in the way of no other backup."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import listing, manifest
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import choice
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.record import Record
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._backup.test_full_backup import Site


def grow(path):
    with open(str(path), "ab") as stream:
        stream.truncate(1 << 40)


def replace_with(create):
    def damage(path):
        path.remove()
        create(str(path))

    return damage


def reseal(path):
    manifest.write(path.dirname, dict(json.loads(path.read()), server=[]), path.basename)


DAMAGE = {
    "long": (grow, "exceeds the limit of 4 MiB"),
    "nested": (lambda path: path.write('{"a":[' * 100000), "exceeds the limit of 32 levels"),
    "nested after a quote": (lambda path: path.write('["\\"]]",' + "[" * 100000), "exceeds the limit of 32 levels"),
    "pipe": (replace_with(os.mkfifo), "is not a regular file"),
    "device": (replace_with(lambda path: os.symlink("/dev/zero", path)), "is not a regular file"),
    "directory": (replace_with(os.mkdir), "is not a regular file"),
    "dangling link": (replace_with(lambda path: os.symlink("gone", path)), "cannot be read"),
    "binary": (lambda path: path.write_binary(b"\xff\xfe"), "is not valid JSON"),
    "list": (lambda path: path.write("[1]"), "is not a JSON object"),
    "other types": (lambda path: path.write('{"product": [1], "began": {}}'), "has no valid field format"),
    "resealed": (reseal, "has no valid field server"),
}


@pytest.fixture
def site(tmpdir):
    written = Site(tmpdir)
    written.write()
    return written


def choose(site, name):
    return choice.choose(
        dict(site.options, name=name, state="inspected", package=None), Record(site.options["state_dir"])
    )


@pytest.mark.parametrize("kind", sorted(DAMAGE))
def test_a_damaged_manifest(site, kind):
    damage, problem = DAMAGE[kind]
    damage(site.backup / manifest.FINISHED)
    with pytest.raises(FleetError, match="manifest.json " + problem):
        choose(site, "first")

    site.write(name="second")
    listed = listing.inspect(site.options["directory"], "db1", site.options["state_dir"], {})
    assert [backup["name"] for backup in listed["backups"]] == ["second"]
    assert choose(site, "second")["manifest"]["name"] == "second"


@pytest.mark.parametrize("kind", ["long", "nested", "pipe", "device", "directory", "binary", "list"])
def test_a_damaged_list(site, kind):
    damage, _problem = DAMAGE[kind]
    damage(site.backup / manifest.ENTRIES)
    with pytest.raises(FleetError, match=r"damaged: entries\.jsonl"):
        choose(site, "first")


def test_an_old_backup_does_not_become_the_newest_by_its_damage(site):
    site.write(name="second")
    site.backup.join(manifest.SUMS).setmtime(1000)
    grow(site.backup / manifest.FINISHED)
    assert choose(site, None)["name"] == "second"


def test_brackets_in_a_text_are_no_nesting(site):
    site.write(name="second", server={"service": '\\"' + "[" * 100})
    assert choose(site, "second")["name"] == "second"
