# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.order import is_newer

VERSIONS = ["1.0-1", "1.0-2", "1.0-10", "1.0-1+deb12u3", "1.0-1+deb12u10", "1.0-1~bpo1", "1.0~rc1-1", "1:0.9-1"]
VERSIONS += ["1.0a-1", "1.0.1-1", "1.00-1", "1.0-1.el8"]
ASK = {
    "dpkg": lambda first, second: run_command(["dpkg", "--compare-versions", first, "gt", second]).rc == 0,
    "rpm": lambda first, second: run_command(
        ["rpm", "--eval", '%[ v"{0}" > v"{1}" ]'.format(first, second)]
    ).out.strip()
    == "1",
}
MORE = {"dpkg": ["1.0", "1.0~bookworm"], "rpm": ["1.0-3.el9_3", "1.0-3.el9_5.1", "1.0^git1-1"]}


@pytest.mark.parametrize("manager", sorted(ASK))
@pytest.mark.slow
def test_the_order_is_that_of_the_package_manager(manager):
    if not ASK[manager]("2-1", "1-1"):
        pytest.skip("needs " + manager)
    pairs = itertools.permutations(VERSIONS + MORE[manager], 2)
    assert [pair for pair in pairs if is_newer(pair[0], pair[1], manager) != ASK[manager](*pair)] == []
