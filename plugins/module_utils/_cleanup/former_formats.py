# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the file with which an upgrade keeps CouchDB's former formats (_couchdb/config/own_settings.py).

A cleanup ends the rollback that the file serves, but leaves it: its removal takes a restart, and another member may
still need the password hashes that this one writes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host.binding import Binding
from .._host.paths import os_path
from .._host.store import read_json
from .._product_names import COUCHDB
from .._runtime.layout import Layout
from . import leftovers

try:
    from typing import List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NAME = "00-dbfleet-rollback.ini"
DEFAULT_ETC = "/opt/couchdb/etc"
ADVICE = (
    "It keeps the weak password hashing of CouchDB 3.3."
    " Once no node needs a rollback to 3.3 or earlier, delete it on every node, and restart the nodes in turn."
    " Then set each server administrator's password again, and give all members of a cluster the same new hash"
)


def find(state_dir, root=""):
    # type: (str, str) -> List[str]
    """Return the host's paths of the file. root prefixes the default directory in tests."""
    layout = Layout.of(Binding(state_dir, COUCHDB).read())
    candidates = read_json(os.path.join(state_dir, leftovers.RECORD)).get("former_formats", [])
    for subdirectory in ("default.d", "local.d"):
        candidates.append(layout.host_path(os.path.join(root + DEFAULT_ETC, subdirectory, NAME)))
        candidates += [os.path.join(etc, subdirectory, NAME) for etc in _backed_up_directories(state_dir)]
    paths = {os.path.realpath(os_path(path)) for path in candidates}
    return sorted(path for path in paths if os.path.isfile(path))


def _backed_up_directories(state_dir):
    # type: (str) -> List[str]
    """Return CouchDB's configuration directories. A backup has their files under the original paths."""
    directories = []
    for backup in leftovers.backups(state_dir):
        copies = os.path.join(backup, "files")
        for directory, _subdirectories, names in os.walk(copies):
            if "default.ini" in names:
                directories.append(directory[len(copies) :])
    return directories
