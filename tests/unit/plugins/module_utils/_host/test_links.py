# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files, links

SERVICE = 12345
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture
def site(tmpdir):
    """The service's directory has a link to one of root's."""
    tmpdir.ensure("etc/shadow").write("root's")
    tmpdir.ensure("source/shadow").write("the backup's")
    tmpdir.ensure("data", dir=True).chown(SERVICE, SERVICE)
    link(tmpdir, "data/meta", "etc")
    return tmpdir


def link(site, name, target, owner=SERVICE):
    os.symlink(str(site.join(target)), str(site.join(name)))
    os.lchown(str(site.join(name)), owner, owner)


def state(site):
    return [(one.basename, one.read(), one.stat().uid, one.stat().mode) for one in site.join("etc").listdir()]


WRITES = {
    "write": lambda source, dest: files.write_file(io.BytesIO(b"x"), dest, (SERVICE, SERVICE, 0o666)),
    "replace": lambda source, dest: files.replace_file(source, dest, SERVICE, SERVICE, 0o666),
    "copy": lambda source, dest: files.copy_entry(source, dest + ".copy"),
    "mirror": files.mirror_entry,
    "remove": lambda source, dest: files.remove_entry(dest),
    "unlink": lambda source, dest: files.remove_file(dest),
    "create": lambda source, dest: links.create(dest),
    "mkdir": lambda source, dest: links.make_dirs(dest + ".d", 0o777),
    "chown": lambda source, dest: links.chown_tree(dest, SERVICE, SERVICE),
}


@pytest.mark.parametrize("write", sorted(WRITES))
def test_no_write_follows_the_link(site, write):
    before = state(site)
    with pytest.raises(FleetError, match="chown -h root"):
        WRITES[write](str(site.join("source/shadow")), str(site.join("data/meta/shadow")))
    assert state(site) == before


def test_a_link_at_the_temporary_name_is_replaced(site):
    before = state(site)
    link(site, "data/file" + files.NEW, "etc/shadow")
    files.write_file(io.BytesIO(b"new"), str(site.join("data/file")), (SERVICE, SERVICE, 0o666))
    assert (site.join("data/file").read(), state(site)) == ("new", before)


def test_links_below_a_tree_are_not_followed(site):
    before = state(site)
    links.chown_tree(str(site.join("data")), SERVICE + 1, SERVICE)
    files.remove_entry(str(site.join("data")))
    assert (site.join("data").exists(), state(site)) == (False, before)


def test_a_directory_that_is_replaced_after_the_check(site):
    before = state(site)
    site.ensure("data/real", dir=True)
    with links.inside(str(site.join("data/real/shadow"))) as safe:
        site.join("data/real").rename(site.join("data/moved"))
        link(site, "data/real", "etc")
        with open(safe, "w") as stream:
            stream.write("written")
    assert (site.join("data/moved/shadow").read(), state(site)) == ("written", before)


def test_links_of_root_and_links_to_own_files_are_followed(site):
    site.ensure("disk", dir=True).chown(SERVICE, SERVICE)
    link(site, "data/own", "disk")
    link(site, "data/roots", "etc", owner=0)
    link(site, "disk/deeper", "etc/shadow")
    link(site, "data/loop", "data/loop")
    assert links.resolve(str(site.join("data/own/new"))) == site.join("disk/new").realpath()
    assert links.resolve(str(site.join("data/roots"))) == site.join("etc").realpath()
    assert [error.facts["link"] for error in links.unsafe([str(site.join("data"))])] == [
        site.join("data/meta"),
        site.join("disk/deeper"),
    ]


def test_directories_get_their_mode_whatever_the_umask(tmpdir):
    previous = os.umask(0o077)
    try:
        links.make_dirs(str(tmpdir.join("a/b")), 0o755)
    finally:
        os.umask(previous)
    assert [stat.S_IMODE(tmpdir.join(name).stat().mode) for name in ("a", "a/b")] == [0o755, 0o755]
