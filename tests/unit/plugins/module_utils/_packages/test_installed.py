# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.installed import dpkg_conffiles, owner_of


def test_the_path_of_a_conffile_may_have_spaces(tmpdir):
    tmpdir.join("a  b.conf").write("text")
    field = " /a  b.conf {0}\n /c d.conf {0} obsolete\n".format(hashlib.md5(b"text").hexdigest())
    assert dpkg_conffiles(field, str(tmpdir)) == [{"path": "/a  b.conf", "modified": False}]


@pytest.mark.parametrize("prefix", ["", "/usr"])
@pytest.mark.parametrize(("listed", "owner"), [("/lib/a", "haproxy"), ("/usr/lib/a", "haproxy"), ("/etc/a", None)])
def test_dpkg_names_the_owner_of_a_file_under_either_name(prefix, listed, owner):
    def run(argv):
        listing = "local diversion from: {0}\nhaproxy:amd64: {0}\n".format(listed)
        return Result(1, listing if listed in argv else "", "no path found")

    assert owner_of(prefix + "/lib/a", "dpkg", run) == owner
