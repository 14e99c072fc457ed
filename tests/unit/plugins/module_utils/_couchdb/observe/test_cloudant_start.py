# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import cloudant_start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule

NOW = {"listeners": {"TCP port 5984": "127.0.0.1"}, "anonymous": {"GET /": rule.REFUSED}}
SAVED = {("chttpd", "port"): "5984", ("chttpd", "bind_address"): "127.0.0.1", ("admins", "ops"): "-pbkdf2-a,b,10"}


@pytest.mark.parametrize(
    ("edits", "is_open", "ids"),
    [
        ({}, False, []),
        ({}, True, ["access-anonymous"]),
        ({("chttpd", "bind_address"): "any"}, False, ["access-network"]),
        ({("admins", "guest"): "plain"}, False, ["access-administrators"]),
    ],
)
def test_wider_access_is_found_without_the_servers_settings(tmpdir, edits, is_open, ids):
    saved = dict(list(SAVED.items()) + list(edits.items()))
    found = cloudant_start.differences(NOW, saved, {"GET /": is_open}, str(tmpdir), os.getpid())
    assert [rule.finding_id(difference) for difference in found] == ids


@pytest.mark.parametrize(
    ("before", "after", "is_same"),
    [
        ({}, {("couchdb", "maintenance_mode"): "false"}, True),
        ({("admins", "ops"): "plain"}, {("admins", "ops"): "-pbkdf2-a,b,10"}, True),
        ({("admins", "ops"): "-pbkdf2-a,b,10"}, {("admins", "ops"): "-pbkdf2-c,d,10"}, False),
        ({}, {("couchdb", "max_dbs_open"): "7"}, False),
    ],
)
def test_what_the_server_writes_itself_is_no_edit(before, after, is_same):
    assert (cloudant_start.digests(before)[0] in cloudant_start.digests(after)) is is_same
