# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which password hashes an older CouchDB cannot check."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import logins

USERS = [
    {"_id": "org.couchdb.user:old", "password_scheme": "pbkdf2"},
    {"_id": "org.couchdb.user:new", "password_scheme": "pbkdf2", "pbkdf2_prf": "sha256"},
    {"_id": "org.couchdb.user:wrapped", "password_scheme": "simple+pbkdf2"},
]
SETTINGS = {
    ("admins", "old"): "-pbkdf2:sha-1,2,10",
    ("admins", "new"): "-pbkdf2:sha256-1,2,10",
    ("other", "key"): "-pbkdf2:sha256-1,2,10",
}


class Server(object):
    def find(self, _path):
        return {}


@pytest.mark.parametrize(
    ("version", "users", "administrators"),
    [((3, 3, 3), ["new", "wrapped"], ["new"]), ((3, 4, 0), ["wrapped"], []), ((3, 5, 0), [], [])],
)
def test_unreadable_hashes(monkeypatch, version, users, administrators):
    monkeypatch.setattr(logins, "documents", lambda _client, _database: USERS)
    assert sorted(logins.of_users(Server(), "_users", version)) == users
    assert sorted(logins.of_administrators(SETTINGS, version)) == administrators
    assert logins.reads_fewer(version, (3, 5, 2)) is bool(users)
