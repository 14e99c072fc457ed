# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a server allows without credentials."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import access
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule


class Server(object):
    url = "http://db"

    def __init__(self, root_status):
        self.statuses = {"/?limit=1": root_status, "/_all_dbs?limit=1": 403}

    def anonymous_status(self, path):
        return self.statuses.get(path, 404)


def test_missing_paths_and_unknown_settings_are_left_out():
    assert access.observe(Server(200), None) == {
        "anonymous": {"GET /": rule.ALLOWED, "GET /_all_dbs": rule.REFUSED},
        "tls": {"the client port": rule.OFF},
    }


@pytest.mark.parametrize(
    ("root_status", "default_security", "expected"),
    [(200, "everyone", rule.ALLOWED), (401, "everyone", rule.REFUSED), (200, "admin_only", rule.REFUSED)],
)
def test_a_later_database_is_public_only_on_an_open_server(root_status, default_security, expected):
    settings = {"couchdb/default_security": default_security, "admins/root": "set"}
    observation = access.observe(Server(root_status), settings)
    assert observation["anonymous"]["using a database that is created later"] == expected
    assert observation["administrators"] == {"root": rule.ADMINISTRATOR}
