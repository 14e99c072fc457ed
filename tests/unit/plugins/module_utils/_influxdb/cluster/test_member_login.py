# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import member


class Members(object):
    """One member and a joining node. Each requires a login, does not, or does not respond (None)."""

    def __init__(self, old, new):
        self.data_nodes = self
        self.requires_login = {"old:8088": old, "new:8088": new}.get

    def addresses(self, _kind):
        return ["old:8088"]


@pytest.mark.parametrize("old", [True, None])
def test_an_open_node_needs_force_unless_the_members_are_open_too(old):
    with pytest.raises(FleetError, match="without a login"):
        member._require_login(Members(old, False), "new:8088", force=False)
    assert len(member._require_login(Members(old, False), "new:8088", force=True)) == 1


@pytest.mark.parametrize("requires_login", [True, False])
def test_a_node_like_the_members_joins(requires_login):
    assert member._require_login(Members(requires_login, requires_login), "new:8088", force=False) == []
