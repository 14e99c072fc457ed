# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the stored password hashes that CouchDB before 3.4 cannot check."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ..api.api import url_path
from ..api.paging import documents
from ..config.own_settings import READS_BOTH

try:
    from typing import Any, Dict, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

WRAPPED_SINCE = (3, 5)
"""The first version that reads the scheme simple+pbkdf2."""
UNREADABLE = u"hashed with {0}, which needs CouchDB {1[0]}.{1[1]}"


def reads_fewer(version, other):
    # type: (Tuple[int, ...], Tuple[int, ...]) -> bool
    return any(version < since <= other for since in (READS_BOTH, WRAPPED_SINCE))


def of_administrators(settings, version):
    # type: (Dict[Tuple[str, str], str], Tuple[int, ...]) -> Dict[str, str]
    """An old version takes such a hash for the password itself. The rollback respells those of SHA-1."""
    found = {
        key: re.match(r"-pbkdf2:(sha\d+)-", value) for (section, key), value in settings.items() if section == "admins"
    }
    return {
        name: UNREADABLE.format(match.group(1), READS_BOTH)
        for name, match in found.items()
        if match and version < READS_BOTH
    }


def of_users(client, database, version):
    # type: (Any, str, Tuple[int, ...]) -> Dict[str, str]
    if client.find(url_path(database)) is None:
        return {}
    found = {}
    for user in documents(client, database):
        name, scheme, function = (
            user["_id"].partition(":")[2],
            user.get("password_scheme"),
            user.get("pbkdf2_prf", "sha"),
        )
        if scheme == "simple+pbkdf2" and version < WRAPPED_SINCE:
            found[name] = UNREADABLE.format(scheme, WRAPPED_SINCE)
        elif scheme == "pbkdf2" and function != "sha" and version < READS_BOTH:
            found[name] = UNREADABLE.format(function, READS_BOTH)
    return found
