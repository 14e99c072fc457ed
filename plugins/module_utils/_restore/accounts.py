# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translates the owners in a backup to the accounts of this machine, whose numbers may differ. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import pwd

from .._host.paths import os_path
from .._product_names import product_of
from . import listing
from .relocation import MACHINE

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ROOT = 0


def owner_of(entry):
    # type: (Dict[str, Any]) -> Tuple[int, int]
    """Return the current uid and gid of an entry's owner."""
    uid = _number(entry["user"], entry["uid"], pwd.getpwnam, pwd.getpwuid)
    return uid, _number(entry["group"], entry["gid"], grp.getgrnam, grp.getgrgid)


def _number(name, former, by_name, by_number):
    # type: (str, int, Callable[[str], Any], Callable[[int], Any]) -> int
    if not name:
        return former
    if _exists(by_name, name):
        return int(by_name(name)[2])
    if _exists(by_number, former):  # another account must not get the file
        return ROOT
    return former


def _exists(look_up, key):
    # type: (Callable[[Any], Any], Any) -> bool
    try:
        look_up(key)
    except KeyError:
        return False
    return True


def missing_users(backup, manifest):
    # type: (str, Dict[str, Any]) -> List[str]
    """Return the owners of the data that another machine lacks, and that the package does not create."""
    server = manifest["server"]
    if server.get("container") or manifest.get(MACHINE, {}).get("is_original"):
        return []
    data = [os_path(path) for path in manifest["data"].values()]
    users = {entry["user"] for path, entry in listing.entries(backup) if path in data and entry["user"]}
    if not server.get("binary"):
        users.discard(product_of(manifest["product"]))  # the package creates it
    return sorted(user for user in users if not _exists(pwd.getpwnam, user))
