# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the update sequence at which a server opens each shard of a backup.

A restored server cannot be asked for it, because its peers write to it as soon as it listens.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import FleetError
from ..._host.paths import os_path, path_text
from . import header

SUFFIX = ".couch"


def sequences(database_dir):
    # type: (str) -> dict[str, int]
    """Return the sequences by shard name, such as shards/00000000-ffffffff/orders.1700000000."""
    root = os_path(database_dir)
    if not os.path.isdir(root):
        raise FleetError("There is no directory {0}".format(path_text(root)), reason="directory")
    found = {}
    for directory, _directories, names in os.walk(os.path.join(root, "shards")):
        for name in names:
            path = os.path.join(directory, name)
            if not name.endswith(SUFFIX) or not os.path.isfile(path):
                continue
            last = header.read(path)
            if last:
                shard = os.path.relpath(path, root)[: -len(SUFFIX)]
                found[path_text(shard)] = last.updates
    return found
