# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the stored password hashes that an older CouchDB cannot check, so that a rollback would lock their users out."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t
from ..._version_rules.couchdb import READS_BOTH, TABLE, WRAPPED_HASHES
from ..api.api import url_path
from ..api.paging import documents

Version = t.Tuple[int, ...]

UNREADABLE = u"hashed with {0}, which needs CouchDB {1[0]}.{1[1]}"
SHA2_HASH = re.compile(r"-pbkdf2:(sha\d+)-")
"""The prefix of an administrator's SHA-2 hash. One of SHA-1, "-pbkdf2:sha-", is respelled by the rollback."""


def reads_fewer(version, other):
    # type: (Version, Version) -> bool
    """Return whether a version reads fewer kinds of hash than another."""
    return TABLE.is_crossed("new_password_hash", version, other)


def of_administrators(settings, version):
    # type: (dict[tuple[str, str], str], Version) -> dict[str, str]
    """Return the reason for each administrator whose hash a version cannot check."""
    if READS_BOTH.applies_to(version):
        return {}
    unreadable = {}
    for (section, name), value in settings.items():
        if section != "admins":
            continue
        # An old version takes such a hash for the password itself.
        match = SHA2_HASH.match(value)
        if match:
            unreadable[name] = UNREADABLE.format(match.group(1), READS_BOTH.at)
    return unreadable


def of_users(client, database, version):
    # type: (t.Any, str, Version) -> dict[str, str]
    """Return the reason for each user whose hash a version cannot check. A missing database has no users."""
    if client.find(url_path(database)) is None:
        return {}
    reads_wrapped = WRAPPED_HASHES.applies_to(version)
    reads_sha2 = READS_BOTH.applies_to(version)
    unreadable = {}
    for user in documents(client, database):
        name = user["_id"].partition(":")[2]  # org.couchdb.user:NAME
        scheme = user.get("password_scheme")
        hash_function = user.get("pbkdf2_prf", "sha")
        if scheme == "simple+pbkdf2" and not reads_wrapped:
            unreadable[name] = UNREADABLE.format(scheme, WRAPPED_HASHES.at)
        elif scheme == "pbkdf2" and hash_function != "sha" and not reads_sha2:
            unreadable[name] = UNREADABLE.format(hash_function, READS_BOTH.at)
    return unreadable
