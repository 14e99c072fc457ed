# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the stored password hashes that CouchDB before 3.4 cannot check."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cloudant.paging import documents
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import url_path

try:
    from typing import Any, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNREADABLE = u"hashed with {0}, which needs CouchDB 3.4"


def of_administrators(settings):
    # type: (Dict[Tuple[str, str], str]) -> Dict[str, str]
    """An old version takes such a hash for the password itself. The rollback respells those of SHA-1."""
    found = {key: re.match(r"-pbkdf2:(sha\d+)-", value) for (section, key), value in settings.items() if section == "admins"}
    return {name: UNREADABLE.format(match.group(1)) for name, match in found.items() if match}


def of_users(client, database):
    # type: (Any, str) -> Dict[str, str]
    if client.find(url_path(database)) is None:
        return {}
    found = {}
    for user in documents(client, database):
        scheme, function = user.get("password_scheme"), user.get("pbkdf2_prf", "sha")
        if scheme == "simple+pbkdf2" or (scheme == "pbkdf2" and function != "sha"):
            found[user["_id"].partition(":")[2]] = UNREADABLE.format(function if scheme == "pbkdf2" else scheme)
    return found
